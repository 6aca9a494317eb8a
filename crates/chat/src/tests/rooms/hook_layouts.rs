//! The layouts of webhooks across upgrades.

use super::World;
use super::rules::{ALICE, OPS};
use crate::command::{AccountCommand, ChangeUser, Command, UserAction};
use crate::ids::Format;
use crate::push::HookCalls;
use crate::refusal::Refusal;
use crate::rows::HookLayout::{self, Headline, Json, List};
use crate::rows::Write;
use crate::scripts::{device, user};

const HOOK: u8 = 99;

/// Also returns the number of the webhook's bot.
fn with_hook(format: u32) -> (World, u64) {
    let mut world = World::of_format(Format(format));
    world.create(ALICE, "ops", false).unwrap();
    let bot = world.add_bot();
    world.add_token(bot, HOOK, Some(OPS), HookCalls::default());
    (world, bot)
}

fn set_layout(world: &mut World, owner: u64, hook: u8, layout: HookLayout) -> Result<(), Refusal> {
    let version = world.state.user(user(owner)).unwrap().account.version;
    let action = UserAction::SetHookLayout { hook: device(hook), layout };
    let change = ChangeUser { user: user(owner), version, action };
    world.apply(&Command::Account(AccountCommand::ChangeUser(change.clone())));
    world.state.user_change_outcome(&change).unwrap()
}

#[test]
fn only_an_upgrade_that_skips_format_7_stores_the_old_layout() {
    for (from, before, to, after) in
        [(5, Json, 8, Json), (6, List, 8, List), (6, List, 7, Headline), (7, Headline, 8, Headline)]
    {
        let (mut world, bot) = with_hook(from);
        assert_eq!(world.state.hook_layout(device(HOOK)), Some(before));
        let writes = world.state.apply(0, &[Command::SetFormat(Format(to))]).writes;
        let is_stored = writes.iter().any(|write| matches!(write, Write::Device(_)));
        assert_eq!(is_stored, after != Headline, "{from} to {to}");
        assert_eq!(world.state.hook_layout(device(HOOK)), Some(after), "{from} to {to}");
        world.add_token(bot, 98, Some(OPS), HookCalls::default());
        assert_eq!(world.state.hook_layout(device(98)), Some(Headline));
    }
}

#[test]
fn the_layout_of_a_hook_can_be_changed_from_format_8_on() {
    let (mut world, bot) = with_hook(7);
    assert_eq!(set_layout(&mut world, bot, HOOK, List), Err(Refusal::OldServers));
    world.apply(&Command::SetFormat(Format(8)));
    for other in [1, HOOK] {
        assert_eq!(set_layout(&mut world, ALICE, other, List), Err(Refusal::NoSuchDevice));
    }
    for layout in [Json, List, Headline] {
        assert_eq!(set_layout(&mut world, bot, HOOK, layout), Ok(()));
        assert_eq!(world.state.hook_layout(device(HOOK)), Some(layout));
    }
}

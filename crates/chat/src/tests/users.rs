//! User administration, tokens and hooks.

mod files;
mod new_users;
mod room_deletion;

use super::{founded, loaded};
use crate::command::{
    AccountCommand, AddDevice, AddToken, Attach, ChangeRoom, ChangeUser, Command, HookPost,
    RemoveDevice, Requester, RoomAction, RoomSetting, SessionRef, UserAction,
};
use crate::event::Event;
use crate::feature::Feature;
use crate::ids::{ChangeId, ConversationId, DeviceId, Format, LoginId};
use crate::messages::Body;
use crate::messages::hook_posts::RECENT_POSTS;
use crate::refusal::Refusal;
use crate::rooms::Switch;
use crate::rows::RoomRole;
use crate::scripts::{self, device, seeds, user};
use crate::state::State;
use crate::users::tokens::USER_DEVICES;
use rand::RngExt;
use rand::seq::IndexedRandom;

const OPS: ConversationId = ConversationId(1);
/// The number of the bot, and of its hook's device.
const BOT: u8 = 4;
const WINDOW_MS: u64 = 300_000;

/// Alice owns `#ops`; Bob and then Carol joined. The bot `alerts` has a hook there.
fn team(format: Format) -> State {
    let mut state = State::default();
    state.apply(0, &[founded().1, vec![Command::SetFormat(format)]].concat());
    in_room(
        &mut state,
        RoomAction::Create { name: "ops".into(), topic: String::new(), private: true },
    );
    for number in 1..=3 {
        in_room(&mut state, RoomAction::SetRole { user: user(number), role: RoomRole::Member });
    }
    apply(&mut state, AccountCommand::AddBot { name: "alerts".into(), after: 3 });
    apply(&mut state, AccountCommand::AddToken(token(BOT.into(), BOT, Some(OPS))));
    state
}

fn apply(state: &mut State, command: AccountCommand) -> Vec<Event> {
    state.apply(0, &[Command::Account(command)]).events
}

fn in_room(state: &mut State, action: RoomAction) {
    let change = ChangeId(u128::from(state.meta.last_at_ms).to_le_bytes());
    let request = ChangeRoom { by: Requester::Operator, change, room: OPS, action };
    state.apply(0, &[Command::ChangeRoom(request)]);
}

fn token(owner: u64, number: u8, hook: Option<ConversationId>) -> AddToken {
    AddToken {
        by: Requester::Operator,
        change: ChangeId::default(),
        user: user(owner),
        device: device(number),
        token_hash: [number; 32],
        label: "phone".into(),
        no_replay: false,
        calls: Default::default(),
        hook,
        code: None,
        operator_device: None,
    }
}

fn change(state: &mut State, number: u64, action: UserAction) -> Result<(), Refusal> {
    let version = state.user(user(number)).unwrap().account.version;
    let request = ChangeUser { user: user(number), version, action };
    apply(state, AccountCommand::ChangeUser(request.clone()));
    state.user_change_outcome(&request).unwrap()
}

fn log_in(state: &mut State, number: u8) -> Result<(), Refusal> {
    let device = device(number);
    let token_hash = [number; 32];
    let after = state.device(device).unwrap().row.epoch;
    let attach = Attach { device, token_hash, session: LoginId([99; 16]), after };
    match &state.apply(0, &[Command::Attach(attach)]).events[..] {
        [Event::Attached { .. }] => Ok(()),
        [Event::DeviceRefused { refusal, .. }] => Err(*refusal),
        other => panic!("{other:?}"),
    }
}

/// Returns whether the post was appended to the room.
fn post(state: &mut State, id: u64, subject: u64, key: u64) -> Result<bool, Refusal> {
    let device = device(BOT);
    let token_hash = [BOT; 32];
    let bodies = vec![Body::text("disk full")];
    let post = HookPost {
        device,
        token_hash,
        id,
        subject,
        key,
        window_ms: WINDOW_MS,
        only_if_first: false,
        alert: None,
        report: None,
        bodies,
    };
    let before = state.last_seq(OPS);
    apply(state, AccountCommand::HookPost(post.clone()));
    state.hook_outcome(&post).unwrap().map(|()| state.last_seq(OPS) > before)
}

fn has_effect(state: &State, command: &AccountCommand) -> bool {
    let mut after = state.clone();
    apply(&mut after, command.clone());
    after.meta.last_at_ms = state.meta.last_at_ms;
    after != *state
}

#[test]
fn nothing_changes_before_all_servers_know_the_format() {
    let state = team(Feature::Edits.since());
    assert!(state.free_name("nickserv").is_ok());
    assert_eq!(state.room(OPS).unwrap().row.created_at_ms, 0);
    seeds(500, |rng| assert!(!has_effect(&state, &scripts::accounts::command(rng, &state))));
}

#[test]
#[ignore = "slow: tests/all"]
fn late_copies_change_nothing_and_locked_out_users_keep_no_way_in() {
    seeds(100, |rng| {
        let mut state = team(Format::CURRENT);
        let mut applied = Vec::new();
        for _ in 0..80 {
            if rng.random_bool(0.3) {
                state.apply(0, &[scripts::rooms::change(rng, &state)]);
            }
            let command = scripts::accounts::command(rng, &state);
            applied.extend(has_effect(&state, &command).then(|| command.clone()));
            apply(&mut state, command);
            let late = applied.choose(rng);
            assert!(!late.is_some_and(|late| has_effect(&state, late)), "{late:?}");
            assert_eq!(loaded(state.rows()), state);
            check_locked_out(&state);
        }
    });
}

fn check_locked_out(state: &State) {
    for row in state.users.values().filter(|row| !row.is_active()) {
        assert!(!state.is_operator(row.id));
        for known in state.devices_of(row.id).filter(|known| !known.row.revoked) {
            assert!(state.exists(row.id) && known.row.token.is_some(), "{known:?}");
            assert!(state.hook_room(known.row.id, known.row.token_hash).is_err());
        }
        if !state.exists(row.id) {
            assert!(row.password_hash.is_empty() && state.user_named(&row.name).is_none());
            assert!(state.rooms.values().all(|room| room.role(row.id) <= RoomRole::None));
        }
    }
}

#[test]
fn tokens_are_suspended_while_their_user_is_disabled() {
    let mut state = team(Format::CURRENT);
    apply(&mut state, AccountCommand::AddToken(token(1, 11, None)));
    assert_eq!(log_in(&mut state, 11), Ok(()));
    change(&mut state, 1, UserAction::Disable).unwrap();
    assert_eq!(state.device(device(11)).unwrap().row.epoch, 2, "the session is fenced");
    assert_eq!(log_in(&mut state, 11), Err(Refusal::Disabled));
    change(&mut state, 1, UserAction::Enable).unwrap();
    assert_eq!(log_in(&mut state, 11), Ok(()));
    assert_eq!(log_in(&mut state, 1), Err(Refusal::UnknownDevice), "it needs the password");
}

#[test]
fn a_link_becomes_an_ordinary_device_but_not_in_earlier_formats() {
    let reset = UserAction::ResetPassword { password_hash: "new".into(), keep_devices: false };
    for (format, action, is_revoked) in [
        (Format::CURRENT, reset, true),
        (Format::CURRENT, UserAction::Disable, true),
        (Feature::Shards.since(), UserAction::Disable, false),
    ] {
        let mut state = team(format);
        apply(&mut state, AccountCommand::AddToken(token(1, 11, None)));
        let pair = AddDevice {
            user: user(1),
            device: device(11),
            token_hash: [12; 32],
            device_key: Default::default(),
            session: LoginId([12; 16]),
            after: 0,
            passwords: 0,
            proof: Default::default(),
        };
        state.apply(0, &[Command::AddDevice(pair)]);
        assert_eq!(state.may_attach(device(11), &[12; 32]), Ok(()));
        change(&mut state, 1, action).unwrap();
        assert_eq!(state.device(device(11)).unwrap().row.revoked, is_revoked, "format {format}");
    }
}

#[test]
fn links_add_only_a_bounded_number_of_devices() {
    let mut state = team(Format::CURRENT);
    let epoch = state.device(device(1)).unwrap().row.epoch;
    let by = Requester::User { user: user(1), by: SessionRef { device: device(1), epoch } };
    for number in 1..=2 * USER_DEVICES as u128 {
        let device = DeviceId((number << 8).to_be_bytes());
        let link = AddToken { by, device, ..token(1, 11, None) };
        let pair = AddDevice {
            user: user(1),
            device,
            token_hash: [12; 32],
            device_key: Default::default(),
            session: LoginId([12; 16]),
            after: 0,
            passwords: 0,
            proof: Default::default(),
        };
        if let Some(outcome) = state.token_outcome(&link) {
            assert_eq!(outcome, Err(Refusal::TooManyTokens));
            break;
        }
        let add = Command::Account(AccountCommand::AddToken(link));
        state.apply(0, &[add, Command::AddDevice(pair)]);
    }
    assert_eq!(state.devices_of(user(1)).count(), USER_DEVICES);
}

#[test]
fn the_room_of_a_deleted_owner_goes_to_somebody_who_can_act() {
    let mut state = team(Format::CURRENT);
    change(&mut state, 2, UserAction::Disable).unwrap();
    change(&mut state, 1, UserAction::Delete).unwrap();
    let roles = [1, 2, 3].map(|number| state.room(OPS).unwrap().role(user(number)));
    assert_eq!(roles, [RoomRole::None, RoomRole::Member, RoomRole::Owner]);
    assert_eq!(change(&mut state, 1, UserAction::Enable), Err(Refusal::NoSuchUser));
    for taken in ["bob", "deleted-1", "nickserv"] {
        assert_eq!(
            change(&mut state, 3, UserAction::Rename(taken.into())),
            Err(Refusal::NameTaken)
        );
    }
    assert_eq!(change(&mut state, 3, UserAction::Rename("alice".into())), Ok(()));
}

#[test]
fn an_alert_is_posted_once_and_again_after_it_was_resolved() {
    let mut state = team(Format::CURRENT);
    let firing = 1;
    let resolved = 2;
    let posts = [
        (1, 7, firing, true),
        (2, 8, firing, true),
        (3, 7, firing, false),
        (4, 7, resolved, true),
        // The commands of the first alert are submitted again.
        (1, 7, firing, false),
        (3, 7, firing, false),
        (5, 7, firing, true),
    ];
    for (id, subject, key, stands) in posts {
        assert_eq!(post(&mut state, id, subject, key), Ok(stands), "post {id}");
    }
    state.apply(WINDOW_MS - 1000, &[]);
    assert_eq!(post(&mut state, 6, 7, firing), Ok(false));
    state.apply(WINDOW_MS + 1000, &[]);
    assert_eq!(post(&mut state, 7, 7, firing), Ok(true));
    (100..1000).for_each(|id| assert_eq!(post(&mut state, id, id, id), Ok(true)));
    let token = state.device(device(BOT)).unwrap().row.token.as_ref().unwrap();
    assert_eq!(token.posts.len(), RECENT_POSTS);
}

#[test]
fn a_hook_only_posts_and_only_while_it_may() {
    let mut state = team(Format::CURRENT);
    assert_eq!(log_in(&mut state, BOT), Err(Refusal::UnknownDevice));
    assert_eq!(state.hook_room(device(BOT), [0; 32]), Err(Refusal::UnknownDevice));
    assert_eq!(state.token_outcome(&token(1, 11, Some(OPS))), Some(Err(Refusal::NotBot)));
    in_room(&mut state, RoomAction::SetRole { user: user(BOT.into()), role: RoomRole::Banned });
    assert_eq!(post(&mut state, 1, 1, 1), Err(Refusal::Banned));
    change(&mut state, BOT.into(), UserAction::Revoke(vec![device(BOT)])).unwrap();
    assert_eq!(post(&mut state, 2, 2, 2), Err(Refusal::UnknownDevice));
}

#[test]
fn a_voice_counts_in_a_moderated_room_until_its_member_leaves() {
    let mut state = team(Format::CURRENT);
    let user = user(2);
    in_room(
        &mut state,
        RoomAction::Set { setting: RoomSetting::Switch(Switch::Moderated, true), version: 0 },
    );
    in_room(&mut state, RoomAction::SetVoice { user, on: true });
    assert_eq!(state.may_post(user, OPS), Ok(()));
    in_room(&mut state, RoomAction::Remove { user, reason: "spam".into() });
    in_room(&mut state, RoomAction::SetRole { user, role: RoomRole::Member });
    assert_eq!(state.may_post(user, OPS), Err(Refusal::NotAllowed));
}

#[test]
fn a_token_creates_no_token_and_revokes_no_hook() {
    let mut state = team(Format::CURRENT);
    let bot = user(BOT.into());
    apply(&mut state, AccountCommand::AddToken(token(BOT.into(), 11, None)));
    log_in(&mut state, 11).unwrap();
    let by = SessionRef { device: device(11), epoch: 1 };
    let another = AddToken { by: Requester::User { user: bot, by }, ..token(BOT.into(), 12, None) };
    assert_eq!(state.token_outcome(&another), Some(Err(Refusal::NotAllowed)));
    let remove = RemoveDevice {
        user: bot,
        device: device(BOT),
        by,
        change: ChangeId::default(),
        with_descendants: false,
    };
    state.apply(0, &[Command::RemoveDevice(remove)]);
    assert_eq!(post(&mut state, 1, 1, 1), Ok(true));
}

#[test]
fn a_room_with_a_hook_outlives_its_members() {
    let mut state = team(Format::CURRENT);
    (1..=3).for_each(|number| change(&mut state, number, UserAction::Delete).unwrap());
    assert_eq!(post(&mut state, 1, 1, 1), Ok(true));
}

#[test]
fn an_identity_is_bounded_and_ends_when_the_account_is_deleted_or_gives_up_its_name() {
    let set = |digest: &str, count| UserAction::SetIdentity(vec![digest.to_owned(); count]);
    assert_eq!(change(&mut team(Format(7)), 2, set("a", 1)), Err(Refusal::OldServers));
    for end in [UserAction::Delete, UserAction::Rename("robert-old".into())] {
        let mut state = team(Format::CURRENT);
        assert_eq!(change(&mut state, 2, set("a", 9)), Err(Refusal::NotAllowed));
        assert_eq!(change(&mut state, 2, set(&"a".repeat(33), 1)), Err(Refusal::NotAllowed));
        for action in [set("a", 1), UserAction::Rename("robert".into()), UserAction::Disable] {
            change(&mut state, 2, action).unwrap();
            assert_eq!(state.user(user(2)).unwrap().account.identity, ["a"]);
        }
        change(&mut state, 2, end).unwrap();
        assert!(state.user(user(2)).unwrap().account.identity.is_empty());
    }
}

#[test]
fn an_account_has_the_facts_for_an_import_only_from_their_format_on() {
    for format in [Format(6), Format::CURRENT] {
        let is_supported = format.supports(Feature::Leavers);
        let mut state = team(format);
        assert_eq!(change(&mut state, 2, UserAction::SetEmergency(true)).is_ok(), is_supported);
        change(&mut state, 2, UserAction::SetOperator(true)).unwrap();
        change(&mut state, 2, UserAction::SetOperator(false)).unwrap();
        change(&mut state, 2, UserAction::Rename("robert".into())).unwrap();
        let account = &state.user(user(2)).unwrap().account;
        assert_eq!([account.emergency, account.was_operator], [is_supported; 2]);
        assert_eq!(account.former_names.len(), usize::from(is_supported));

        change(&mut state, 2, UserAction::Disable).unwrap();
        change(&mut state, 2, UserAction::Rename("robert-old".into())).unwrap();
        assert!(state.user(user(2)).unwrap().account.former_names.is_empty());
    }
}

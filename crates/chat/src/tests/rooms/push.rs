//! Subscriptions, and what is due for them.

use super::rules::{ALICE, BOB, CAROL, OPS, three};
use super::{World, result_of};
use crate::command::{
    AccountCommand, AddToken, Attribute, ChangeUser, Command, Requester, RoomAction, SessionRef,
    SetAttribute, UserAction,
};
use crate::event::Event;
use crate::ids::{ChangeId, ConversationId, Format, Seq};
use crate::limits;
use crate::push::{
    Endpoint, HookCalls, Occasion, PagingWarning, PushCommand, PushKey, PushKind, Report, Secret,
    Status,
};
use crate::refusal::Refusal;
use crate::rows::{Notify, RoomRole};
use crate::scripts::{device, user};

pub(super) fn topic(name: impl std::fmt::Display) -> Attribute {
    let url = Secret(format!("https://ntfy.example/{name}"));
    Attribute::Subscribe(Endpoint { kind: PushKind::Ntfy, url, ..Endpoint::default() })
}

impl World {
    pub(super) fn ask(&mut self, by: u64, attribute: Attribute) -> Result<(), Refusal> {
        let request = self.request(by, attribute);
        result_of(&self.unchecked(request))
    }

    pub(super) fn push(&mut self, command: PushCommand) {
        self.unchecked(Command::Push(command));
    }

    pub(super) fn occasions(&self, number: u8) -> Vec<Occasion> {
        self.state.due(device(number)).iter().map(|due| due.occasion).collect()
    }

    /// Reports all that is due for a device, and returns the command.
    pub(super) fn report(&mut self, number: u8, status: Status) -> PushCommand {
        let device = device(number);
        let since_ms = self.state.subscription(device).unwrap().1.since_ms;
        let report = |occasion| Report { device, since_ms, occasion, status };
        let command =
            PushCommand::Reports(self.occasions(number).into_iter().map(report).collect());
        self.push(command.clone());
        command
    }

    pub(super) fn administer(&mut self, number: u64, action: UserAction) {
        let version = self.state.user(user(number)).unwrap().account.version;
        let change = ChangeUser { user: user(number), version, action };
        self.unchecked(Command::Account(AccountCommand::ChangeUser(change)));
    }

    pub(super) fn add_token(
        &mut self,
        of: u64,
        number: u8,
        hook: Option<ConversationId>,
        calls: HookCalls,
    ) {
        self.unchecked(Command::Account(AccountCommand::AddToken(AddToken {
            by: Requester::Operator,
            change: ChangeId::default(),
            user: user(of),
            device: device(number),
            token_hash: [1; 32],
            label: String::new(),
            no_replay: false,
            hook,
            calls,
            code: None,
            operator_device: None,
        })));
    }

    /// Subscribes a new token of Bob.
    fn further_device(&mut self, number: u8, attribute: Attribute) -> Result<(), Refusal> {
        self.add_token(BOB, number, None, HookCalls::default());
        let by = Requester::User {
            user: user(BOB),
            by: SessionRef { device: device(number), epoch: 0 },
        };
        let request = SetAttribute { by, change: ChangeId([number; 16]), attribute };
        result_of(&self.unchecked(Command::SetAttribute(request)))
    }

    fn says(&mut self, text: &str) -> Occasion {
        assert_eq!(self.say(ALICE, OPS, text), Ok(()));
        Occasion::Unread { conversation: OPS, upto: self.last() }
    }

    pub(super) fn last(&self) -> Seq {
        self.state.last_seq(OPS).unwrap()
    }
}

/// Bob's device has a subscription.
pub(super) fn subscribed() -> World {
    let mut world = World { has_no_model: true, ..three() };
    assert_eq!(world.ask(BOB, topic("bob")), Ok(()));
    world
}

#[test]
fn the_level_of_a_room_decides_what_is_due() {
    let mut world = subscribed();
    let mention = world.says("@bob look");
    let plain = world.says("hello");
    for (level, due) in
        [(Notify::All, Some(plain)), (Notify::Nothing, None), (Notify::Mentions, Some(mention))]
    {
        assert_eq!(world.change(BOB, OPS, RoomAction::SetNotify(level)), Ok(()));
        assert_eq!(world.occasions(2), Vec::from_iter(due), "{level:?}");
    }
}

#[test]
fn a_mention_stays_due_until_one_of_these() {
    let ends: [fn(&mut World); 8] = [
        |world| world.reads(BOB, OPS, world.last()),
        |world| drop(world.report(2, Status::Accepted)),
        |world| drop(world.report(2, Status::Gone)),
        |world| drop(world.cut(world.last())),
        |world| world.role(ALICE, OPS, BOB, RoomRole::None).unwrap(),
        |world| world.ask(BOB, Attribute::Unsubscribe { device: device(2) }).unwrap(),
        |world| world.administer(BOB, UserAction::Revoke(vec![device(2)])),
        |world| world.push(PushCommand::Pause { on: true, since_ms: 0 }),
    ];
    for (index, end) in ends.iter().enumerate() {
        let mut world = subscribed();
        let mention = world.says("@bob look");
        assert_eq!(world.ask(BOB, topic("bob")), Ok(()));
        let foreign = world.ask(CAROL, Attribute::Unsubscribe { device: device(2) });
        assert_eq!((foreign, world.occasions(2)), (Err(Refusal::NoSuchDevice), vec![mention]));
        end(&mut world);
        assert_eq!(world.occasions(2), [], "end {index}");
    }
}

#[test]
fn each_device_has_its_own_progress_and_disabling_ends_those_of_tokens_too() {
    let mut world = subscribed();
    assert_eq!(world.further_device(20, topic("tablet")), Ok(()));
    let mention = world.says("@bob look");
    world.report(2, Status::Accepted);
    assert_eq!([world.occasions(2), world.occasions(20)], [vec![], vec![mention]]);
    world.administer(BOB, UserAction::Disable);
    assert_eq!(world.state.subscriptions().count(), 0);
}

#[test]
fn subscriptions_are_limited_and_an_endpoint_has_one() {
    let mut world = subscribed();
    for number in 21..20 + limits::SUBSCRIPTIONS as u8 {
        assert_eq!(world.further_device(number, topic(number)), Ok(()));
    }
    assert_eq!(world.further_device(50, topic("more")), Err(Refusal::TooManySubscriptions));
    assert_eq!(world.further_device(51, topic("bob")), Ok(()));
    assert!(world.state.subscription(device(2)).is_none());
    assert_eq!(world.ask(CAROL, topic("a b")), Err(Refusal::EndpointInvalid));
    assert!(!format!("{:?}", world.state).contains("ntfy.example"));
}

#[test]
fn a_url_keeps_its_progress_with_other_options_and_on_another_device() {
    let mut world = subscribed();
    world.says("[!urgent] @bob one");
    let round = world.occasions(2)[0];
    world.report(2, Status::Rejected(403));
    let mention = world.says("@bob two");
    let Attribute::Subscribe(mut endpoint) = topic("bob") else { unreachable!() };
    endpoint.with_text = true;
    assert_eq!(world.ask(BOB, Attribute::Subscribe(endpoint.clone())), Ok(()));
    assert_eq!(world.occasions(2), [mention]);

    endpoint.auth = Secret(b"tk_new".to_vec());
    assert_eq!(world.further_device(20, Attribute::Subscribe(endpoint.clone())), Ok(()));
    assert_eq!([world.occasions(2), world.occasions(20)], [vec![], vec![round, mention]]);
    let (_, moved) = world.state.subscription(device(20)).unwrap();
    assert_eq!((&moved.endpoint, moved.rejection), (&endpoint, 0));
}

#[test]
fn late_commands_undo_nothing_and_earlier_messages_stay_silent() {
    let mut world = subscribed();
    world.says("@bob one");
    let gone = world.report(2, Status::Gone);
    assert_eq!(world.ask(BOB, topic("bob")), Ok(()));
    assert_eq!(world.occasions(2), []);
    let pause = PushCommand::Pause { on: true, since_ms: 0 };
    world.push(pause.clone());
    world.says("@bob two");
    world.push(PushCommand::Pause { on: false, since_ms: world.state.meta().push.since_ms });
    assert_eq!(world.occasions(2), []);
    let third = world.says("@bob three");
    let key = |byte| PushCommand::SetKey(Secret(vec![byte]));
    [gone, pause, key(1), key(2)].into_iter().for_each(|command| world.push(command));
    assert_eq!(world.occasions(2), [third]);
    assert_eq!(world.state.meta().push.key.0, [1]);
}

#[test]
fn a_mention_after_many_unread_ones_is_pushed_with_the_usual_gap() {
    let mut world = subscribed();
    for _ in 0..30 {
        world.says("@bob wake up");
        assert_eq!(world.state.due(device(2))[0].gap_ms, limits::PUSH_GAP_MS);
        world.report(2, Status::Accepted);
    }
}

#[test]
fn format_6_has_no_push_and_reads_the_marker_as_text() {
    let mut world = World::of_format(Format(6));
    assert_eq!(world.create(ALICE, "ops", false), Ok(()));
    assert_eq!(world.role(BOB, OPS, BOB, RoomRole::Member), Ok(()));
    assert_eq!(world.ask(BOB, topic("bob")), Err(Refusal::OldServers));
    world.push(PushCommand::SetKey(Secret(vec![1])));
    for text in ["[!urgent] nobody", "[!urgent] bob: look", "[!urgent] @bob look"] {
        world.says(text);
    }
    assert_eq!(world.unread(OPS, BOB), (3, 1));
    assert_eq!(world.state.open_urgent().count(), 0);
    assert_eq!(world.state.meta().push, Default::default());
}

#[test]
fn a_subscription_that_someone_else_ends_is_lost_until_the_user_subscribes_again() {
    let mut world = subscribed();
    world.administer(BOB, UserAction::SetOperator(true));
    assert_eq!(world.state.login_warning(user(BOB)), None);
    world.says("@bob hello");
    world.report(2, Status::Rejected(403));
    assert_eq!(world.state.login_warning(user(BOB)), Some(PagingWarning::PushRejected));
    world.says("@bob hello again");
    world.report(2, Status::Gone);
    assert_eq!(world.state.login_warning(user(BOB)), Some(PagingWarning::PushLost));
    world.ask(BOB, topic("new")).unwrap();
    assert_eq!(world.state.login_warning(user(BOB)), None);
    world.administer(BOB, UserAction::Disable);
    world.administer(BOB, UserAction::Enable);
    assert_eq!(world.state.login_warning(user(BOB)), Some(PagingWarning::PushLost));
}

fn browser(name: impl std::fmt::Display) -> Attribute {
    Attribute::Subscribe(Endpoint {
        url: Secret(format!("https://push.example/{name}")),
        public_key: vec![4; 65],
        auth: Secret(vec![1; 16]),
        page: "https://chat.example".to_owned(),
        ..Endpoint::default()
    })
}

/// The key's only byte is its number.
fn rotation(number: u8) -> PushCommand {
    PushCommand::RotateKey(PushKey { number: number.into(), key: Secret(vec![number]) })
}

fn signing_key(world: &World, number: u8) -> Option<u8> {
    let (_, subscription) = world.state.subscription(device(number))?;
    Some(world.state.push_key_of(subscription).0[0])
}

#[test]
fn an_endpoint_keeps_its_key_until_it_is_replaced_or_the_key_is_ended() {
    let mut world = subscribed();
    let keys = |world: &World| [1, 2, 3].map(|number| signing_key(world, number));
    world.push(PushCommand::SetKey(Secret(vec![0])));
    world.ask(ALICE, browser("alice")).unwrap();
    world.ask(CAROL, browser("carol")).unwrap();
    [1, 1, 3].into_iter().for_each(|number| world.push(rotation(number)));
    world.ask(ALICE, browser("renewed")).unwrap();
    world.ask(CAROL, browser("carol")).unwrap();
    assert_eq!(keys(&world), [Some(1), Some(1), Some(0)]);

    world.push(rotation(2));
    // It was proposed before the second rotation, so it spares that rotation's old key.
    world.push(PushCommand::EndKeys { before: 1 });
    world.push(PushCommand::EndKeys { before: 3 });
    assert_eq!(keys(&world), [Some(1), Some(2), None]);
    assert_eq!(world.state.meta().push.old_keys.len(), 1);
    assert_eq!(world.state.login_warning(user(CAROL)), Some(PagingWarning::PushLost));
}

#[test]
fn a_device_is_told_that_its_key_has_ended_even_if_its_user_has_another_subscription() {
    let mut world = subscribed();
    world.add_token(BOB, 100, None, HookCalls::default());
    let Attribute::Subscribe(endpoint) = browser("bob") else { unreachable!() };
    world.state.subscribe(&mut Default::default(), user(BOB), device(100), &endpoint).unwrap();
    world.push(rotation(1));
    let applied = world.state.apply(0, &[Command::Push(PushCommand::EndKeys { before: 1 })]);
    let warning = Event::PagingWarning { device: device(100), warning: PagingWarning::PushLost };
    assert!(applied.events.contains(&warning), "{:?}", applied.events);
}

#[test]
fn a_rotation_never_drops_a_key_that_is_in_use() {
    let mut world = subscribed();
    let most = u8::try_from(limits::OLD_PUSH_KEYS).unwrap();
    for number in 0..=most {
        let Attribute::Subscribe(endpoint) = browser(number) else { unreachable!() };
        world.add_token(ALICE, 100 + number, None, HookCalls::default());
        let changes = &mut Default::default();
        world.state.subscribe(changes, user(ALICE), device(100 + number), &endpoint).unwrap();
        world.push(rotation(number + 1));
    }
    assert_eq!(world.state.meta().push.key_number, u32::from(most));
    world.ask(ALICE, Attribute::Unsubscribe { device: device(100) }).unwrap();
    world.push(rotation(most + 1));
    let kept = world.state.meta().push.old_keys.iter().map(|old| old.number);
    assert!(kept.eq(1..=u32::from(most)));
}

#[test]
fn format_7_keeps_its_push_key() {
    let mut world = World::of_format(Format(7));
    world.push(PushCommand::SetKey(Secret(vec![0])));
    world.push(rotation(1));
    assert_eq!(world.state.meta().push.key.0, [0]);
}

//! Permissions: each kind of command, proposed by each kind of actor. Servers check commands
//! earlier, too, but apply decides.

use super::founded;
use crate::command::{
    AccountCommand, AddDevice, AddToken, Advance, Attach, Attribute, ChangeRoom, Command, Import,
    ObserveCluster, Register, RemoveDevice, Requester, RoomAction, RoomSetting, Send, SessionRef,
    SetAttribute, SetPassword, Target,
};
use crate::event::{Event, Outcome};
use crate::ids::{ChangeId, ClusterId, ConversationId, DeviceId, Format, LoginId, Seq, UserId};
use crate::messages::Body;
use crate::refusal::Refusal::{
    self, DeviceTaken, NoSuchDevice, NotAllowed, NotMember, Overtaken, UnknownDevice,
};
use crate::rooms::Switch;
use crate::rows::{Invitation, Registration, RoomRole};
use crate::scripts::{CLUSTER, device, user};
use crate::space::SpaceCommand;
use crate::state::State;
use bytes::Bytes;

/// The conversation of Alice and Bob.
const TALK: ConversationId = ConversationId(1);
/// Alice's room. Bob is a member.
const ROOM: ConversationId = ConversationId(2);

/// Another cluster.
const EAST: ClusterId = ClusterId([0xe1; 16]);

/// The session in whose name a command is proposed.
#[derive(Clone, Copy, Debug)]
struct Actor {
    user: UserId,
    device: DeviceId,
    epoch: u64,
    /// The token that the actor presents.
    token: [u8; 32],
}

/// The columns of [`expected`]: Alice with an unknown device, with a revoked device and with a
/// session that a later login has replaced; Carol, who is not in the conversation; Alice; Bob; and
/// Alice with a device of Carol's.
const COLUMNS: [&str; 7] = [
    "no such device",
    "revoked",
    "fenced",
    "stranger",
    "member",
    "other member",
    "another's device",
];

fn actors() -> [Actor; 7] {
    let actor = |who: u64, number: u8, epoch, token: u8| Actor {
        user: user(who),
        device: device(number),
        epoch,
        token: [token; 32],
    };
    [
        actor(1, 99, 1, 99),
        actor(1, 12, 1, 12),
        actor(1, 1, 1, 1),
        actor(3, 3, 1, 3),
        actor(1, 1, 2, 1),
        actor(2, 2, 1, 2),
        actor(1, 3, 1, 1),
    ]
}

/// The effect of a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Effect {
    Changes,
    /// Changes nothing and emits no event.
    Nothing,
    Refused(Refusal),
}

/// The rows of the table: kinds of commands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Row {
    InitCluster,
    Register,
    AddDevice,
    Attach,
    RemoveDevice,
    SetPassword,
    SetRegistration,
    Invite,
    Send,
    Marks,
    SetFormat,
    ChangeRoom,
    Recover,
    ObserveCluster,
    Import,
    Account,
    Space,
    SetAttribute,
    MentionAll,
}

fn mention_all() -> RoomAction {
    RoomAction::Set { setting: RoomSetting::Switch(Switch::MentionAll, true), version: 0 }
}

/// The next row. Does not compile if a row is missing.
fn after(row: Row) -> Option<Row> {
    Some(match row {
        Row::InitCluster => Row::Register,
        Row::Register => Row::AddDevice,
        Row::AddDevice => Row::Attach,
        Row::Attach => Row::RemoveDevice,
        Row::RemoveDevice => Row::SetPassword,
        Row::SetPassword => Row::SetRegistration,
        Row::SetRegistration => Row::Invite,
        Row::Invite => Row::Send,
        Row::Send => Row::Marks,
        Row::Marks => Row::SetFormat,
        Row::SetFormat => Row::ChangeRoom,
        Row::ChangeRoom => Row::Recover,
        Row::Recover => Row::ObserveCluster,
        Row::ObserveCluster => Row::Import,
        Row::Import => Row::Account,
        Row::Account => Row::Space,
        Row::Space => Row::SetAttribute,
        Row::SetAttribute => Row::MentionAll,
        Row::MentionAll => return None,
    })
}

/// The row of a command. Does not compile if a command has none.
fn row(command: &Command) -> Row {
    match command {
        Command::InitCluster { .. } => Row::InitCluster,
        Command::Register(_) => Row::Register,
        Command::AddDevice(_) => Row::AddDevice,
        Command::Attach(_) => Row::Attach,
        Command::RemoveDevice(_) => Row::RemoveDevice,
        Command::SetPassword(_) => Row::SetPassword,
        Command::SetRegistration(_)
        | Command::SetLoginPolicy(_)
        | Command::SetBackupRecipients(_)
        | Command::SetBackupCopying { .. } => Row::SetRegistration,
        Command::Invite(_) => Row::Invite,
        Command::Send(_) => Row::Send,
        Command::Marks(_) => Row::Marks,
        Command::SetFormat(_) => Row::SetFormat,
        Command::ChangeRoom(change) if change.action == mention_all() => Row::MentionAll,
        Command::ChangeRoom(_) => Row::ChangeRoom,
        Command::Account(_) => Row::Account,
        Command::Space(_) | Command::Shards(_) => Row::Space,
        Command::SetAttribute(_) => Row::SetAttribute,
        Command::Recover { .. } => Row::Recover,
        Command::ObserveCluster(_) => Row::ObserveCluster,
        // These all refer to an unknown cluster or conversation.
        Command::Forget { .. }
        | Command::ResolveDeletions(_)
        | Command::DeleteRoom { .. }
        | Command::Files(_)
        | Command::Push(_)
        | Command::Trust(_)
        | Command::Distrust { .. }
        | Command::Resume { .. }
        | Command::Rekey { .. }
        | Command::StopLink { .. }
        | Command::Rewind { .. }
        | Command::AddRemoteUser(_)
        | Command::SetLinkFeatures { .. }
        | Command::AddFormerIds { .. }
        | Command::Import(_) => Row::Import,
    }
}

/// The permissions in a row, by column.
fn expected(row: Row) -> [Effect; 7] {
    use Effect::{Changes, Nothing, Refused};
    let all = |effect| [effect; 7];
    let taken = Refused(DeviceTaken);
    let unknown = Refused(UnknownDevice);
    match row {
        // Proposed by servers; no client can cause them.
        Row::InitCluster | Row::SetFormat => all(Nothing),
        Row::Recover | Row::ObserveCluster => all(Changes),
        Row::Import => all(Nothing),
        // Proposed by administrators, on the server's own machine.
        Row::SetRegistration | Row::Invite | Row::Space => all(Changes),
        // Adds a token for Alice.
        Row::Account => [unknown, unknown, Nothing, unknown, Changes, unknown, unknown],
        // With a new name and the actor's device.
        Row::Register => [Changes, taken, taken, taken, taken, taken, taken],
        // Proposed after the password was verified, which brings a revoked device back.
        Row::AddDevice => [Changes, Changes, Refused(Overtaken), Changes, Changes, Changes, taken],
        Row::Attach => {
            let wrong = Refused(Refusal::BadCredentials);
            [unknown, unknown, Refused(Overtaken), Changes, Changes, Changes, wrong]
        }
        // Removes another device of Alice's.
        Row::RemoveDevice => {
            let other = Refused(NoSuchDevice);
            [unknown, unknown, Nothing, other, Changes, other, unknown]
        }
        // Each user changes their own password.
        Row::SetPassword => [unknown, unknown, Nothing, Changes, Changes, Changes, unknown],
        // Sends to the conversation of Alice and Bob.
        Row::Send => {
            [unknown, Nothing, Nothing, Refused(NotMember), Changes, Changes, Refused(NotMember)]
        }
        Row::SetAttribute => [unknown, unknown, Nothing, Changes, Changes, Changes, unknown],
        // Set the topic of Alice's room, and let its members mention everybody.
        Row::ChangeRoom | Row::MentionAll => {
            [unknown, unknown, Nothing, Refused(NotAllowed), Changes, Refused(NotAllowed), unknown]
        }
        // Markers belong to a user, not to a device, and only move forward. The session has checked
        // the device and filled in its user before it proposes them.
        Row::Marks => [Changes, Changes, Changes, Nothing, Changes, Changes, Changes],
    }
}

/// The command of a row, proposed by `actor`.
fn command(row: Row, actor: Actor) -> Command {
    let Actor { user, device: own, epoch, token: token_hash } = actor;
    let by = SessionRef { device: own, epoch };
    let change = ChangeId([1; 16]);
    let session = LoginId([200; 16]);
    let device_key = Bytes::new();
    match row {
        Row::InitCluster => Command::InitCluster { cluster: CLUSTER, name: "east".to_owned() },
        Row::Register => {
            let name = "dave".to_owned();
            let password_hash = String::new();
            let invite = None;
            Command::Register(Register {
                name,
                password_hash,
                device: own,
                token_hash: [50; 32],
                device_key,
                session,
                invite,
                proof: Default::default(),
            })
        }
        Row::AddDevice => Command::AddDevice(AddDevice {
            user,
            device: own,
            token_hash: [50; 32],
            device_key,
            session,
            // The revocation raised the epoch, and a login with the password starts from there.
            after: if own == device(12) { 2 } else { epoch },
            passwords: 0,
            proof: Default::default(),
        }),
        Row::Attach => Command::Attach(Attach { device: own, token_hash, session, after: epoch }),
        Row::RemoveDevice => Command::RemoveDevice(RemoveDevice {
            user,
            device: device(11),
            by,
            change,
            with_descendants: false,
        }),
        Row::SetPassword => Command::SetPassword(SetPassword {
            user,
            by,
            passwords: 0,
            password_hash: "another".to_owned(),
            keep_devices: true,
            change,
        }),
        Row::SetRegistration => Command::SetRegistration(Registration::Closed),
        Row::Invite => Command::Invite(Invitation {
            code_hash: [1; 32],
            expires_at_ms: u64::MAX,
            ..Default::default()
        }),
        Row::Send => Command::Send(Send {
            device: own,
            epoch,
            group: 0,
            first_number: if own == device(1) || own == device(2) { 2 } else { 1 },
            confirmed: 0,
            to: Target::Conversation(TALK),
            bodies: vec![Body::text("hi")],
        }),
        Row::Marks => Command::Marks(vec![Advance {
            user,
            conversation: TALK,
            delivered: Seq(2),
            read: Seq(2),
            notes: None,
        }]),
        Row::Account => add_token(Requester::User { user, by }, change),
        Row::Space => Command::Space(SpaceCommand::SetQuota { settings: 0, user: None, quota: 1 }),
        Row::SetFormat => Command::SetFormat(Format::CURRENT),
        Row::ChangeRoom => set_topic(Requester::User { user, by }, change),
        Row::MentionAll => Command::ChangeRoom(ChangeRoom {
            by: Requester::User { user, by },
            change,
            room: ROOM,
            action: mention_all(),
        }),
        Row::SetAttribute => {
            let attribute = Attribute::Away("at lunch".to_owned());
            Command::SetAttribute(SetAttribute {
                by: Requester::User { user, by },
                change,
                attribute,
            })
        }
        Row::ObserveCluster => observe_east(),
        Row::Import => {
            let generation = 1;
            let first = 1;
            let before = [0; 32];
            Command::Import(Import { cluster: EAST, generation, first, before, items: vec![] })
        }
        Row::Recover => Command::Recover { generation: 2, skip: 1 },
    }
}

fn set_topic(by: Requester, change: ChangeId) -> Command {
    let setting = RoomSetting::Topic("deploys".to_owned());
    let action = RoomAction::Set { setting, version: 0 };
    Command::ChangeRoom(ChangeRoom { by, change, room: ROOM, action })
}

/// Alice (1) with devices 1, 11 and 12, of which 12 is revoked, Bob (2) and Carol (3). Alice and
/// Bob have written to each other and are in a room, and Alice has logged in again.
fn state() -> State {
    let mut state = State::default();
    let (at_ms, commands) = founded();
    state.apply(at_ms, &commands);
    let add = |number: u8| {
        Command::AddDevice(AddDevice {
            user: user(1),
            device: device(number),
            token_hash: [number; 32],
            device_key: Bytes::new(),
            session: LoginId([100 + number; 16]),
            after: 0,
            passwords: 0,
            proof: Default::default(),
        })
    };
    let say = |number: u8, to: u64| {
        let group = 0;
        let first_number = 1;
        let confirmed = 0;
        let to = Target::User(user(to));
        let device = device(number);
        let bodies = vec![Body::text("hello")];
        Command::Send(Send { device, epoch: 1, group, first_number, confirmed, to, bodies })
    };
    let by = SessionRef { device: device(1), epoch: 1 };
    let change = ChangeId([9; 16]);
    let change_room = |change, action| {
        let by = Requester::Operator;
        let change = ChangeId([change; 16]);
        Command::ChangeRoom(ChangeRoom { by, change, room: ROOM, action })
    };
    let name = "ops".to_owned();
    let topic = String::new();
    let create = RoomAction::Create { name, topic, private: false };
    let role = |number, role| RoomAction::SetRole { user: user(number), role };
    let remove =
        RemoveDevice { user: user(1), device: device(12), by, change, with_descendants: false };
    let attach =
        Attach { device: device(1), token_hash: [1; 32], session: LoginId([60; 16]), after: 1 };
    state.apply(
        0,
        &[
            add(11),
            add(12),
            say(1, 2),
            say(2, 1),
            Command::RemoveDevice(remove),
            Command::Attach(attach),
            Command::SetFormat(Format::CURRENT),
            change_room(10, create),
            change_room(11, role(1, RoomRole::Owner)),
            change_room(12, role(2, RoomRole::Member)),
        ],
    );
    assert_eq!(state.conversation(TALK).unwrap().row.last_seq, Seq(2));
    state
}

fn observe_east() -> Command {
    let name = "east".to_owned();
    let address = "127.0.0.1:7101".to_owned();
    Command::ObserveCluster(ObserveCluster { cluster: EAST, name, key: [1; 32], address })
}

fn add_token(by: Requester, change: ChangeId) -> Command {
    let user = user(1);
    let device = device(77);
    let token_hash = [77; 32];
    let label = String::new();
    let add = AddToken {
        by,
        change,
        user,
        device,
        token_hash,
        label,
        no_replay: false,
        calls: Default::default(),
        hook: None,
        code: None,
        operator_device: None,
    };
    Command::Account(AccountCommand::AddToken(add))
}

fn refusal(event: &Event) -> Option<Refusal> {
    match event {
        Event::DeviceRefused { refusal, .. }
        | Event::Outcome { outcome: Outcome::Refused(refusal), .. }
        | Event::Changed { result: Err(refusal), .. } => Some(*refusal),
        _ => None,
    }
}

fn effect_of(command: &Command) -> Effect {
    let mut state = state();
    let mut before = state.clone();
    let events = state.apply(0, std::slice::from_ref(command)).events;
    if let Some(refusal) = events.iter().find_map(refusal) {
        return Effect::Refused(refusal);
    }
    before.meta.last_at_ms = state.meta.last_at_ms;
    match (state == before, events.is_empty()) {
        (false, _) => Effect::Changes,
        (true, true) => Effect::Nothing,
        (true, false) => panic!("{command:?} changed nothing but emitted events: {events:?}"),
    }
}

#[test]
fn everybody_may_do_what_the_table_says_and_nothing_else() {
    let mut next = Some(Row::InitCluster);
    let mut wrong = Vec::new();
    while let Some(current) = next {
        for ((actor, column), expected_result) in
            actors().into_iter().zip(COLUMNS).zip(expected(current))
        {
            let command = command(current, actor);
            assert_eq!(row(&command), current);
            let found = effect_of(&command);
            if found != expected_result {
                wrong.push(format!("{current:?} by {column}: {found:?}, not {expected_result:?}"));
            }
        }
        next = after(current);
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// A refusal changes only the sender's own device, which remembers it for a resend.
#[test]
fn refused_commands_do_not_affect_other_users() {
    let before = state();
    let carol = actors()[3];
    for row in [Row::RemoveDevice, Row::Send, Row::Marks, Row::ChangeRoom] {
        let mut state = before.clone();
        state.apply(0, &[command(row, carol)]);
        assert_eq!(state.conversations, before.conversations, "{row:?}");
        assert_eq!(state.rooms, before.rooms, "{row:?}");
        assert_eq!(state.users, before.users, "{row:?}");
        let others = |state: &State| {
            let mut devices = state.devices.clone();
            devices.remove(&carol.device);
            devices
        };
        assert_eq!(others(&state), others(&before), "{row:?}");
    }
}

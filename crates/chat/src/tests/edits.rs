//! Who may change messages in direct conversations, and from which format on. Rooms have tests of
//! their own.

use super::founded;
use crate::command::{ChangeRoom, Command, Requester, RoomAction, RoomSetting, Send, Target};
use crate::event::{Event, Outcome};
use crate::feature::Feature;
use crate::ids::{ChangeId, ConversationId, Format, Group, MessageId, Seq};
use crate::limits;
use crate::messages::Body;
use crate::refusal::Refusal;
use crate::rooms::Switch;
use crate::rows::RoomRole;
use crate::scripts::{CLUSTER, device, user};
use crate::state::State;

const ALICE: u8 = 1;
const BOB: u8 = 2;

/// Alice, Bob and Carol in a state of this format.
fn at(format: Format) -> State {
    let mut state = State::default();
    let (at_ms, commands) = founded();
    state.apply(at_ms, &commands);
    state.apply(at_ms, &[Command::SetFormat(format)]);
    state
}

fn message(by: u8, number: u64) -> MessageId {
    MessageId { origin: CLUSTER, device: device(by), group: 0, number }
}

fn last_number(state: &State, by: u8) -> u64 {
    state.sent(device(by), 0).map_or(0, |sent| sent.last_number)
}

/// Sends the next message of a user.
fn post(state: &mut State, from: u8, to: u8, body: Body) -> Result<(), Refusal> {
    post_to(state, from, Target::User(user(to.into())), body)
}

fn post_to(state: &mut State, from: u8, to: Target, body: Body) -> Result<(), Refusal> {
    let device = device(from);
    let confirmed = last_number(state, from);
    let first_number = confirmed + 1;
    let bodies = vec![body];
    let send = Send { device, epoch: 1, group: 0, first_number, confirmed, to, bodies };
    let events = state.apply(0, &[Command::Send(send)]).events;
    let outcome = events.iter().find_map(|event| match event {
        Event::Outcome { outcome: Outcome::Refused(refusal), .. } => Some(Err(*refusal)),
        Event::Outcome { .. } => Some(Ok(())),
        _ => None,
    });
    outcome.unwrap()
}

#[test]
fn only_the_author_edits_and_deletes() {
    let mut state = at(Format::CURRENT);
    assert_eq!(post(&mut state, ALICE, BOB, Body::text("helo")), Ok(()));
    let helo = message(ALICE, 1);
    let changes = [Body::edit("hello", helo), Body::deletion(helo)];
    for change in &changes {
        assert_eq!(post(&mut state, BOB, ALICE, change.clone()), Err(Refusal::NotAuthor));
    }
    for change in changes {
        assert_eq!(post(&mut state, ALICE, BOB, change), Ok(()));
    }
    assert_eq!(post(&mut state, BOB, ALICE, Body::reaction("👍", helo)), Ok(()));
    let long = Body::reaction("x".repeat(limits::REACTION_BYTES + 1), helo);
    assert_eq!(post(&mut state, BOB, ALICE, long), Err(Refusal::BodySize));
    let left = Body::edit("hello", helo).deleted();
    assert_eq!(post(&mut state, ALICE, BOB, left), Err(Refusal::Protocol), "servers write that");
}

#[test]
fn a_nonexistent_message_cannot_be_changed() {
    let mut state = at(Format::CURRENT);
    let itself = message(ALICE, last_number(&state, ALICE) + 1);
    for missing in [itself, message(BOB, 1), message(9, 1)] {
        let result = post(&mut state, ALICE, BOB, Body::deletion(missing));
        assert_eq!(result, Err(Refusal::NoSuchMessage), "{missing}");
    }
}

#[test]
fn a_change_does_not_make_a_conversation_the_latest() {
    let mut state = at(Format::CURRENT);
    let mut latest = |body| {
        assert_eq!(post(&mut state, ALICE, BOB, body), Ok(()));
        let id = state.direct(user(ALICE.into()), user(BOB.into())).unwrap();
        let row = &state.conversation(id).unwrap().row;
        (row.last_seq, row.last_at_ms)
    };
    let (_, before) = latest(Body::text("helo"));
    assert_eq!(latest(Body::edit("hello", message(ALICE, 1))), (Seq(2), before));
    let (_, after) = latest(Body::reply("again", message(ALICE, 1)));
    assert!(after > before);
}

/// Servers without support for the format treat such a body as an ordinary message.
#[test]
fn before_the_format_a_change_is_a_message_as_any_other() {
    let mut state = at(Feature::Rooms.since());
    assert_eq!(post(&mut state, ALICE, BOB, Body::text("hello")), Ok(()));
    let forged = Body::edit("bye", message(ALICE, 1));
    assert_eq!(post(&mut state, BOB, ALICE, forged.clone()), Ok(()));
    state.apply(0, &[Command::SetFormat(Format::CURRENT)]);
    assert_eq!(post(&mut state, BOB, ALICE, forged), Err(Refusal::NotAuthor));
}

#[test]
fn earlier_formats_delete_neither_notes_nor_messages_of_archived_rooms() {
    let mut state = at(Feature::Shards.since());
    let room = ConversationId(1);
    let change = |state: &mut State, count: u8, action| {
        let by = Requester::Operator;
        let change = ChangeId([count; 16]);
        state.apply(0, &[Command::ChangeRoom(ChangeRoom { by, change, room, action })]);
    };
    let name = "ops".to_owned();
    let topic = String::new();
    let to = Target::Conversation(room);
    change(&mut state, 1, RoomAction::Create { name, topic, private: false });
    change(&mut state, 2, RoomAction::SetRole { user: user(ALICE.into()), role: RoomRole::Owner });
    assert_eq!(post_to(&mut state, ALICE, to, Body::text("hello")), Ok(()));
    let note =
        MessageId { device: state.note_device(room), group: Group::MAX, ..message(ALICE, 1) };
    let delete = |state: &mut State, id| post_to(state, ALICE, to, Body::deletion(id));
    assert_eq!(delete(&mut state, note), Err(Refusal::NoSuchMessage));
    change(
        &mut state,
        3,
        RoomAction::Set { setting: RoomSetting::Switch(Switch::Archived, true), version: 0 },
    );
    assert_eq!(delete(&mut state, message(ALICE, 1)), Err(Refusal::Archived));
    state.apply(0, &[Command::SetFormat(Format::CURRENT)]);
    assert_eq!([note, message(ALICE, 1)].map(|id| delete(&mut state, id)), [Ok(()); 2]);
    let elsewhere = MessageId { device: state.note_device(ConversationId(2)), ..note };
    assert_eq!(delete(&mut state, elsewhere), Err(Refusal::NoSuchMessage));
    let edit = Body::edit("bye", message(ALICE, 1));
    assert_eq!(post_to(&mut state, ALICE, to, edit), Err(Refusal::Archived));
}

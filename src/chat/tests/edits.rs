//! Who may change messages in direct conversations, and from which format on. Rooms have tests of
//! their own.

use super::founded;
use crate::chat::command::{Command, Send, Target};
use crate::chat::event::{Event, Outcome};
use crate::chat::ids::MessageId;
use crate::chat::message::Body;
use crate::chat::refusal::Refusal;
use crate::chat::scripts::{CLUSTER, device, user};
use crate::chat::state::{FORMAT, ROOMS_FORMAT, State};
use crate::limits;

const ALICE: u8 = 1;
const BOB: u8 = 2;

/// Alice, Bob and Carol in a state of this format.
fn at(format: u32) -> State {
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
    let (device, confirmed) = (device(from), last_number(state, from));
    let (first_number, to, bodies) = (confirmed + 1, Target::User(user(to.into())), vec![body]);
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
    let mut state = at(FORMAT);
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
    let mut state = at(FORMAT);
    let itself = message(ALICE, last_number(&state, ALICE) + 1);
    for missing in [itself, message(BOB, 1), message(9, 1)] {
        let result = post(&mut state, ALICE, BOB, Body::deletion(missing));
        assert_eq!(result, Err(Refusal::NoSuchMessage), "{missing}");
    }
}

#[test]
fn a_change_does_not_make_a_conversation_the_latest() {
    let mut state = at(FORMAT);
    let mut latest = |body| {
        assert_eq!(post(&mut state, ALICE, BOB, body), Ok(()));
        let id = state.direct(user(ALICE.into()), user(BOB.into())).unwrap();
        let row = &state.conversation(id).unwrap().row;
        (row.last_seq, row.last_at_ms)
    };
    let (_, before) = latest(Body::text("helo"));
    assert_eq!(latest(Body::edit("hello", message(ALICE, 1))), (2, before));
    let (_, after) = latest(Body::reply("again", message(ALICE, 1)));
    assert!(after > before);
}

/// Servers without support for the format treat such a body as an ordinary message.
#[test]
fn before_the_format_a_change_is_a_message_as_any_other() {
    let mut state = at(ROOMS_FORMAT);
    assert_eq!(post(&mut state, ALICE, BOB, Body::text("hello")), Ok(()));
    let forged = Body::edit("bye", message(ALICE, 1));
    assert_eq!(post(&mut state, BOB, ALICE, forged.clone()), Ok(()));
    state.apply(0, &[Command::SetFormat(FORMAT)]);
    assert_eq!(post(&mut state, BOB, ALICE, forged), Err(Refusal::NotAuthor));
}

//! A session's timers.

use super::login::server;
use super::reads::{Caller, session};
use crate::session::Output;
use rustchat_chat::command::Target;
use rustchat_chat::ids::ConversationId;
use rustchat_chat::messages::Body;
use rustchat_raft::SubmitError;
use rustchat_wire::message::{Request, SendRun};
use tokio::time::Instant;

/// A timer that is still due after its tick would keep the session's task spinning.
#[test]
fn no_timer_stays_due_while_sends_pause_for_a_leader() {
    let server = server(Vec::new());
    let mut session = session(&server, Caller::Resumed(1));
    let to = Target::Conversation(ConversationId(1));
    let runs = vec![SendRun { group: 0, first_number: 1, to, bodies: vec![Body::text("hi")] }];
    session.on_frame(Request::Send { runs, confirmed: 0 }, Instant::now());
    let outputs = session.outputs();
    let [Output::Submit(send)] = &outputs[..] else { panic!("{outputs:?}") };
    let due = session.next_tick().unwrap();
    session.on_submit_failed(send, SubmitError::NoLeader, due);
    session.on_tick(due);
    let next = session.next_tick().unwrap();
    assert!(next > due);
    session.on_tick(next);
    assert_eq!(session.outputs(), outputs, "it submits again after the pause");
}

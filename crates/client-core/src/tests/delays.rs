//! Tests that a frame says how long its messages have waited.

use super::frames::DIRECT;
use crate::Recipient;
use crate::outbox::Outbox;
use rustchat_chat::command::Target;
use rustchat_chat::messages::Body;
use rustchat_wire::message::SendRun;

#[test]
fn each_attempt_has_its_own_delay() {
    let to = Target::Conversation(DIRECT);
    let mut outbox = Outbox::memory(true);
    outbox.write(&Recipient::Known(to), vec![Body::text("restart db2")], 1_000, Some(to)).unwrap();
    let bodies = outbox.take().into_iter().map(|message| message.body).collect();
    let mut runs = [SendRun { group: 0, first_number: 1, to, bodies }];
    for (now_ms, waited_ms) in [(1_000, 0), (91_000, 90_000), (500, 0)] {
        outbox.add_delays(&mut runs, now_ms);
        assert_eq!(runs[0].bodies[0].metadata().waited_ms, Some(waited_ms));
    }
}

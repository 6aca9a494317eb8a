//! What the protocols have in common: messages, runs, targets and addresses.

mod attributes;
mod presence;
mod rooms;

use crate::address::ServerAddress;
use crate::convert::with::narrow;
use crate::convert::{conversion, range};
use crate::{WireError, pb};
use rustchat_chat::command::Target;
use rustchat_chat::ids::MessageId;
use rustchat_chat::messages::{Body, Run};
use rustchat_chat::rows::Kind;

conversion!(struct MessageId = pb::MessageId {
    origin: _,
    device: _,
    group: narrow("group"),
    number,
});
conversion!(struct Body = pb::Body { kind, data, refers_to: _ });
conversion!(struct Run = pb::Run {
    conversation: _,
    first_seq,
    at_ms,
    sender: _,
    sender_name,
    origin: _,
    device: _,
    group: narrow("group"),
    first_number,
    bodies: _,
} before(check_run));

fn check_run(run: &pb::Run) -> Result<(), WireError> {
    if run.bodies.is_empty() {
        return Err(WireError::Field("run without bodies"));
    }
    let count = run.bodies.len() as u64;
    range(run.first_seq, count, "seq")?;
    range(run.first_number, count, "send number")
}

conversion!(numbers Kind, "kind of conversation" { Direct = 1, Room = 2 });

conversion!(enum Target = pb::send_run::To {
    Conversation(id: _) = Conversation,
    User(id: _) = User,
});
conversion!(enum Target = pb::send_messages::To {
    Conversation(id: _) = Conversation,
    User(id: _) = User,
});

conversion!(struct ServerAddress = pb::ServerAddress {
    seat,
    host,
    client: narrow("port"),
    peer: narrow("port"),
});

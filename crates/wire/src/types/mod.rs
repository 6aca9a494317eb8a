//! The types that the protocols share: messages, runs, targets and addresses.

mod attributes;
mod metadata;
mod presence;
mod rooms;

pub(crate) use rooms::mention_all_attribute;

use crate::address::ServerAddress;
use crate::convert::with::narrow;
use crate::convert::{Convert, conversion, range};
use crate::{WireError, pb};
use rustchat_chat::command::Target;
use rustchat_chat::ids::MessageId;
use rustchat_chat::messages::{Body, BodyKind, Run};
use rustchat_chat::rows::Kind;

conversion!(struct MessageId = pb::MessageId {
    origin: _,
    device: _,
    group: narrow("group"),
    number,
});

impl Convert<pb::Body> for Body {
    fn to_pb(&self) -> pb::Body {
        pb::Body {
            kind: self.kind.code(),
            data: self.data().clone(),
            refers_to: self.refers_to.to_pb(),
            must_page: None,
            metadata: self.has_metadata().then(|| Box::new(self.metadata().to_pb())),
        }
    }

    fn from_pb(
        pb::Body { kind, data, refers_to, must_page: _, metadata }: pb::Body,
    ) -> Result<Self, WireError> {
        let body = Self::new(BodyKind::from_code(kind), data, Option::from_pb(refers_to)?);
        Ok(match metadata {
            Some(metadata) => body.with_metadata(Convert::from_pb(*metadata)?),
            None => body,
        })
    }
}

/// The bodies of a send. Only these carry `must_page`, so the flag cannot reach a stored row, where
/// older servers would drop it and diverge.
pub(crate) mod outgoing {
    use super::{Body, Convert, WireError, pb};

    pub(crate) fn to_pb(bodies: &[Body]) -> Vec<pb::Body> {
        let encode =
            |body: &Body| pb::Body { must_page: body.must_page.then_some(true), ..body.to_pb() };
        bodies.iter().map(encode).collect()
    }

    pub(crate) fn from_pb(bodies: Vec<pb::Body>) -> Result<Vec<Body>, WireError> {
        let mut decoded = Vec::with_capacity(bodies.len());
        for body in bodies {
            let must_page = body.must_page == Some(true);
            decoded.push(Body::from_pb(body)?.with_must_page(must_page));
        }
        Ok(decoded)
    }
}

conversion!(struct Run = pb::Run {
    conversation: _,
    first_seq: _,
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
    node_id as seat: _,
    host,
    client: narrow("port"),
    peer: narrow("port"),
});

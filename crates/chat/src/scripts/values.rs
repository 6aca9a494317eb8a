//! Users, devices, conversations and bodies from a small set, so that random commands meet.

use crate::command::SessionRef;
use crate::ids::{ClusterId, ConversationId, DeviceId, MessageId, UserId};
use crate::limits;
use crate::messages::{Body, BodyKind};
use crate::state::State;
use rand::RngExt;
use rand::rngs::StdRng;

/// The cluster of every log.
pub const CLUSTER: ClusterId = ClusterId([0xc1; 16]);

/// One of a few devices, so that commands often share one.
pub fn device(number: u8) -> DeviceId {
    DeviceId([number; 16])
}

/// One of a few users.
pub fn user(number: u64) -> UserId {
    UserId { cluster: CLUSTER, number }
}

/// The value with this probability, else `None`.
pub(super) fn mostly<T>(rng: &mut StdRng, value: Option<T>, probability: f64) -> Option<T> {
    if value.is_some() && rng.random_bool(probability) { value } else { None }
}

/// Mostly the current session of a device.
pub(super) fn session(rng: &mut StdRng, state: &State) -> SessionRef {
    let device = device(rng.random_range(0..9));
    let epoch = state.device(device).map_or(0, |known| known.row.epoch);
    SessionRef { device, epoch: if rng.random_bool(0.8) { epoch } else { rng.random_range(0..4) } }
}

pub(super) fn conversation(rng: &mut StdRng, state: &State) -> ConversationId {
    let known = state.meta().last_conversation;
    ConversationId::new(0, rng.random_range(0..known + 2))
}

/// A reply to one of a few messages, or a change of it.
pub fn referring(rng: &mut StdRng, text: &str) -> Body {
    let device = device(rng.random_range(0..8));
    let number = rng.random_range(1..15);
    let id = MessageId { origin: CLUSTER, device, group: 0, number };
    match rng.random_range(0..5) {
        0 => Body::reply(text, id),
        1 => Body::edit(text, id),
        2 => Body::reaction(text, id),
        _ => Body::deletion(id),
    }
}

pub(super) fn body(rng: &mut StdRng) -> Body {
    if rng.random_bool(0.2) {
        return referring(rng, "@alice look");
    }
    let data = match rng.random_range(0..40) {
        0 => Vec::new(),
        1 => vec![b'x'; limits::BODY_BYTES + 1],
        2..12 => {
            let texts = ["@alice look", "bob: look", "@carol, @dave.", "@all", "erin@example.org"];
            texts[rng.random_range(0..texts.len())].into()
        }
        _ => vec![b'x'; rng.random_range(1..20)],
    };
    // Clients may send anything, also what looks like a note.
    let kind = if rng.random_bool(0.03) { BodyKind::Note } else { BodyKind::Text };
    Body::new(kind, data, None)
}

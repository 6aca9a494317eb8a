//! The parts of the rows that hold push subscriptions.

use crate::ids::{ConversationId, Seq};
use crate::limits;
use crate::push::occasion::QueuedPush;
use crate::refusal::Refusal;

pub use crate::secret::Secret;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClusterPush {
    /// The VAPID key in PKCS #8; empty until a server has turned push on.
    pub key: Secret<Vec<u8>>,
    pub is_paused: bool,
    /// Log time of the last pause or resumption. Earlier messages are not pushed.
    pub since_ms: u64,
    /// The number of `key`, which counts the rotations.
    pub key_number: u32,
    /// The replaced keys that subscriptions may still be bound to.
    pub old_keys: Vec<PushKey>,
}

/// A VAPID key in PKCS #8, with its [`ClusterPush::key_number`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PushKey {
    pub number: u32,
    pub key: Secret<Vec<u8>>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum PushKind {
    #[default]
    Web,
    Ntfy,
    /// Web Push with an IRC line as its payload.
    Irc,
}

/// The place to which a device's pushes go.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Endpoint {
    pub kind: PushKind,
    /// For ntfy, it ends with the topic.
    pub url: Secret<String>,
    /// An uncompressed P-256 point; empty for ntfy.
    pub public_key: Vec<u8>,
    /// The 16 bytes of RFC 8291. For ntfy, an access token or nothing.
    pub auth: Secret<Vec<u8>>,
    /// The origin of the page that a tap opens; may be empty, except for [`PushKind::Web`].
    pub page: String,
    /// Pushes name the sender and the room, and quote the message.
    pub with_text: bool,
}

impl Endpoint {
    /// Checks its form. Each server has its own list of allowed hosts.
    pub fn check(&self) -> Result<(), Refusal> {
        let fits = |text: &[u8], most| text.len() <= most && text.iter().all(u8::is_ascii_graphic);
        let has_keys = self.public_key.len() == 65 && self.auth.0.len() == 16;
        let suits_kind = match self.kind {
            PushKind::Web => has_keys && !self.page.is_empty(),
            PushKind::Irc => has_keys,
            PushKind::Ntfy => {
                self.public_key.is_empty() && fits(&self.auth.0, limits::ENDPOINT_FIELD_BYTES)
            }
        };
        let is_valid = suits_kind
            && self.url.0.starts_with("https://")
            && fits(self.url.0.as_bytes(), limits::ENDPOINT_BYTES)
            && fits(self.page.as_bytes(), limits::ENDPOINT_FIELD_BYTES);
        if is_valid { Ok(()) } else { Err(Refusal::EndpointInvalid) }
    }
}

/// Progress is kept for each subscription, so that a failing service causes no repeats on the
/// user's other devices. Times are log times, and 0 means never.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Subscription {
    pub endpoint: Endpoint,
    /// Identifies the subscription among those that its device has had. Earlier messages are not
    /// pushed.
    pub since_ms: u64,
    /// Sorted by conversation. An entry is dropped once the user has read past it.
    pub pushed: Vec<Pushed>,
    /// The last round that was sent of each open urgent message.
    pub rung: Vec<(ConversationId, Seq, u32)>,
    /// When the user asked for a test that has not been sent yet.
    pub test_ms: u64,
    pub accepted_ms: u64,
    /// Only tests and urgent messages ask the device for a receipt.
    pub shown_ms: u64,
    /// The HTTP status with which the service has rejected the last push; 0 if it accepted it.
    pub rejection: u32,
    /// A page was overdue, and the service has not answered a push since.
    pub is_delayed: bool,
    /// The pushes that are due, but do not follow from the rest of the state.
    pub queued: Vec<QueuedPush>,
    /// The [`ClusterPush::key_number`] when the endpoint was first subscribed. A Web Push service
    /// accepts no other key for it.
    pub key_number: u32,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Pushed {
    pub conversation: ConversationId,
    /// Messages up to this seq were pushed or skipped.
    pub upto: Seq,
    /// Log time of the last push.
    pub at_ms: u64,
    /// Pushes since the user last read up to them.
    pub count: u32,
}

impl Subscription {
    pub(crate) fn pushed_in(&self, conversation: ConversationId) -> Pushed {
        let index = self.pushed.binary_search_by_key(&conversation, |it| it.conversation).ok();
        let known = index.and_then(|index| self.pushed.get(index)).copied();
        known.unwrap_or(Pushed { conversation, ..Pushed::default() })
    }

    pub(crate) fn record_pushed(&mut self, pushed: Pushed) {
        match self.pushed.binary_search_by_key(&pushed.conversation, |it| it.conversation) {
            Ok(index) => self.pushed[index] = pushed,
            Err(index) => self.pushed.insert(index, pushed),
        }
    }

    /// The last round of an open urgent message that was sent; 0 if none was.
    pub fn rung_round(&self, conversation: ConversationId, seq: Seq) -> u32 {
        let entry = self.rung.iter().find(|(id, at, _)| (*id, *at) == (conversation, seq));
        entry.map_or(0, |(.., round)| *round)
    }

    pub(crate) fn record_round(&mut self, conversation: ConversationId, seq: Seq, round: u32) {
        if round > self.rung_round(conversation, seq) {
            self.rung.retain(|(id, at, _)| (*id, *at) != (conversation, seq));
            self.rung.push((conversation, seq, round));
        }
    }
}

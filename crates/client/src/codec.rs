//! The functions of `rustchat::wire` that have types of the library in their signatures.

use crate::connection::WireError;
use crate::convert::Convert;
use crate::frames::{ClientMsg, DeviceCertificate, ServerMsg};
use crate::messages::Run;
use crate::shared::{Pattern, Seq, UserId};
use crate::status::Status;
use bytes::Bytes;
use rustchat_wire as wire;
use rustchat_wire::history_filter::HistoryFilter;
use rustchat_wire::message::Request;

/// Decodes a message from a client; bodies share `payload`. A message of a newer protocol is
/// [`WireError::Unknown`].
pub fn decode_client(payload: Bytes) -> Result<ClientMsg, WireError> {
    let request = wire::client::decode_request(payload).map_err(Convert::<WireError>::convert)?;
    request.convert().ok_or(WireError::Unknown("client message"))
}

#[must_use]
pub fn encode_client(message: &ClientMsg) -> Bytes {
    encode_request(message, false)
}

/// Like [`encode_client`]. With `with_changes`, a fetch also asks for later changes.
#[must_use]
pub fn encode_request(message: &ClientMsg, with_changes: bool) -> Bytes {
    let mut request: Request = message.clone().convert();
    match &mut request {
        Request::Fetch(fetch) => fetch.with_changes = with_changes,
        Request::FetchMessage { with_changes: field, .. } => *field = with_changes,
        _ => {}
    }
    wire::client::encode_request(&request)
}

/// Decodes a message from a server; bodies share `payload`. A message of a newer protocol is
/// [`WireError::Unknown`].
pub fn decode_server(payload: Bytes) -> Result<ServerMsg, WireError> {
    let reply = wire::client::decode_reply(payload).map_err(Convert::<WireError>::convert)?;
    reply.convert().ok_or(WireError::Unknown("server message"))
}

#[must_use]
pub fn encode_server(message: &ServerMsg) -> Bytes {
    wire::client::encode_reply(&message.clone().convert())
}

/// The part of a run within `from..=to`.
#[must_use]
pub fn cut(run: Run, from: Seq, to: Seq) -> Option<Run> {
    wire::client::cut(run.convert(), from, to).convert()
}

/// The bytes that a server signs for a certificate.
#[must_use]
pub fn certificate(certificate: &DeviceCertificate) -> Vec<u8> {
    wire::proof::certificate(&certificate.clone().convert())
}

/// Decodes whether a leader has taken forwarded commands.
pub fn decode_taken(payload: Bytes) -> Result<bool, WireError> {
    wire::raft::decode_forward_answer(payload).convert()
}

/// Whether the history is placed as the members and their settings require, judging by the statuses
/// of all servers that are up.
#[must_use]
pub fn is_settled(statuses: &[&Status]) -> bool {
    let statuses: Vec<wire::status::Status> =
        statuses.iter().map(|&status| status.clone().convert()).collect();
    wire::status::is_settled(&Vec::from_iter(&statuses))
}

/// Selects stored messages by their text and their sender.
#[derive(Clone, Debug, Default)]
pub struct Probe {
    inner: HistoryFilter,
}

impl Probe {
    /// Looks for texts that contain all words, of this sender or of everybody.
    #[must_use]
    pub fn new(pattern: Pattern, sender: Option<UserId>) -> Self {
        Self { inner: HistoryFilter::new(pattern, sender) }
    }

    #[must_use]
    pub const fn pattern(&self) -> &Pattern {
        self.inner.pattern()
    }

    #[must_use]
    pub fn sender(&self) -> Option<UserId> {
        self.inner.sender()
    }

    /// The messages of an encoded `Runs` that match, each as a run of its own, in order. Reuse
    /// `scratch` for the next value.
    pub fn find(&self, value: &[u8], scratch: &mut String) -> Result<Vec<Run>, WireError> {
        self.inner.find(value, scratch).convert()
    }

    /// The messages of a run that match, each as a run of its own.
    #[must_use]
    pub fn matches(&self, run: Run, scratch: &mut String) -> Vec<Run> {
        self.inner.matches(run.convert(), scratch).convert()
    }
}

//! Records of the audit trail, as servers store them and send them to operators.

use rustchat_chat::ids::NodeId;
use rustchat_wire::code::EventKind;
use rustchat_wire::status::Event;
use serde::{Deserialize, Serialize};
use std::net::IpAddr;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum AuditKind {
    /// An authorized command, or a user's change to access or roles, whatever its result.
    Admin,
    Login,
    /// A login, registration or command that was not allowed.
    Refused,
}

impl AuditKind {
    pub const fn event(self) -> EventKind {
        match self {
            Self::Admin => EventKind::Admin,
            Self::Login => EventKind::Login,
            Self::Refused => EventKind::Refused,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub struct Record {
    /// Microseconds of UNIX time, raised where needed so that it rises with every record.
    pub id: u64,
    pub at_ms: u64,
    pub kind: AuditKind,
    pub granted: bool,
    /// An account, or a user of the server's machine if `via` is `local`.
    pub user: Option<String>,
    pub from: Option<IpAddr>,
    /// `chat`, `irc`, `hook`, `operator` or `local`.
    pub via: Option<String>,
    /// The ID of the acting device, if known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub device: Option<String>,
    /// More than 1 if the record summarizes a burst of similar events.
    pub count: u64,
    pub text: String,
}

impl Record {
    /// The record as an event of the server with this node ID.
    pub fn event(&self, node_id: NodeId) -> Event {
        Event {
            id: self.id,
            at_ms: self.at_ms,
            node_id,
            kind: self.kind.event().into(),
            granted: Some(self.granted),
            text: self.text.clone(),
            ..Event::default()
        }
    }
}

/// The answer to `GET /v1/audit`.
#[derive(Debug, Deserialize, Serialize)]
pub struct Page {
    pub cluster: String,
    /// Oldest first.
    pub records: Vec<Record>,
    pub more: bool,
}

//! The part of a server's report about itself that [`Status`](super::status::Status) cannot
//! hold, because the client library has frozen that type.

use crate::additions::IrcServer;
use crate::code::{Code, GatewayFault, GatewayKind, GatewayState};
use crate::convert::conversion;
use crate::pb;
use rustchat_chat::ids::{ClusterId, NodeId};

/// Travels with a status. Servers that do not report a field leave it at its default.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StatusDetails {
    pub links: Vec<LinkDetails>,
    /// Directories or collections that were moved aside from the server's store.
    pub old_data: Vec<String>,
    /// How long the server has lacked an entry that another one has applied.
    pub lag_ms: Option<u64>,
    /// It lacks at least this much of the log.
    pub lag_bytes: Option<u64>,
    /// `None` if IRC is turned off.
    pub irc: Option<IrcServer>,
    /// The addresses at which browsers reach this server; empty if its page is turned off.
    pub web_urls: Vec<String>,
    /// Also those that are off.
    pub gateways: Vec<GatewayStatus>,
    /// The newest that the server knows of, from any server.
    pub last_backup: Option<BackupNote>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GatewayStatus {
    pub kind: Code<GatewayKind>,
    pub state: Code<GatewayState>,
    /// `None` if it is off.
    pub listen: Option<String>,
    /// The earliest expiry of `tls_cert` and `web.pem`, as far as it shows them.
    pub certificate_until_ms: Option<u64>,
    pub problems: Vec<GatewayProblem>,
}

impl GatewayStatus {
    pub fn has(&self, fault: GatewayFault) -> bool {
        self.problems.iter().any(|problem| problem.cause == fault)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GatewayProblem {
    pub cause: Code<GatewayFault>,
    pub text: String,
}

/// When a verified backup was taken, and from which server. Ordered by time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct BackupNote {
    pub at_ms: u64,
    pub node_id: NodeId,
}

/// Adds to the [`LinkView`](super::status::LinkView) of a cluster. The fields are those of
/// [`Link`](rustchat_chat::links::Link).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkDetails {
    pub cluster: ClusterId,
    pub refused: u64,
    pub undelivered_ms: u64,
}

conversion!(struct StatusDetails = pb::StatusDetails {
    links: _,
    old_data,
    lag_ms,
    lag_bytes,
    irc: _,
    web_urls,
    gateways: _,
    last_backup: _,
});
conversion!(struct GatewayStatus = pb::GatewayStatus {
    kind: _,
    state: _,
    listen,
    certificate_until_ms,
    problems: _,
});
conversion!(struct GatewayProblem = pb::GatewayProblem { cause: _, text });
conversion!(struct BackupNote = pb::BackupNote { at_ms, node_id as seat: _ });
conversion!(struct LinkDetails = pb::LinkDetails { cluster: _, refused, undelivered_ms });

//! The messages between `rustchat irc` and a server.

use crate::convert::conversion;
use crate::convert::with::{fixed, narrow};
use crate::pb;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::secret::Secret;

/// A device of the user that logs in with a token alone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewToken {
    pub device: DeviceId,
    /// BLAKE3 hash of the token.
    pub token_hash: [u8; 32],
    pub label: String,
    /// An IRC client with this token gets no replay of missed messages.
    pub no_replay: bool,
    /// A code of the second factor; empty if the user has none.
    pub code: Secret<String>,
}

/// How a user's IRC clients connect.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct IrcAccess {
    /// The answering server first; empty if it has IRC turned off.
    pub hosts: Vec<String>,
    pub port: u16,
    pub tls: bool,
    /// SHA-256 of the server's certificate if clients must pin it, else empty.
    pub fingerprint: Vec<u8>,
    /// The user's valid tokens, each with its label.
    pub tokens: Vec<(DeviceId, String)>,
}

/// How IRC clients connect to one server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IrcServer {
    pub host: String,
    pub port: u16,
    pub tls: bool,
    /// SHA-256 of the server's certificate if clients must pin it, else empty.
    pub fingerprint: Vec<u8>,
}

conversion!(struct IrcServer = pb::IrcServer { host, port: narrow("port"), tls, fingerprint: _ });
conversion!(struct NewToken = pb::NewToken {
    device: _,
    token_hash: fixed("token hash"),
    label,
    no_replay,
    code: _,
} except { request: 0 });

conversion!(struct IrcAccess = pb::IrcAccess {
    hosts,
    port: narrow("port"),
    tls,
    fingerprint: _,
    tokens: _,
} except { request: 0 });
conversion!(struct (DeviceId, String) = pb::TokenLabel (device: _, label));

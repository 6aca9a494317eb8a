//! The messages between `rustchat irc` and a server.

use super::convert::{bytes, device, fixed, port};
use super::{WireError, pb};
use rustchat_chat::ids::DeviceId;

/// A device of the user that logs in with a token alone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewToken {
    pub device: DeviceId,
    /// BLAKE3 hash of the token.
    pub token_hash: [u8; 32],
    pub label: String,
    /// An IRC client with this token gets no replay of missed messages.
    pub no_replay: bool,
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

impl NewToken {
    pub(super) fn encode(&self, request: u32) -> pb::NewToken {
        let device = bytes(&self.device.0);
        let token_hash = bytes(&self.token_hash);
        pb::NewToken {
            request,
            device,
            token_hash,
            label: self.label.clone(),
            no_replay: self.no_replay,
        }
    }
}

impl TryFrom<pb::NewToken> for NewToken {
    type Error = WireError;

    fn try_from(token: pb::NewToken) -> Result<Self, WireError> {
        let device = device(&token.device)?;
        let token_hash = fixed(&token.token_hash, "token hash")?;
        Ok(Self { device, token_hash, label: token.label, no_replay: token.no_replay })
    }
}

impl IrcAccess {
    pub(super) fn encode(&self, request: u32) -> pb::IrcAccess {
        let token = |(id, label): &(DeviceId, String)| pb::TokenLabel {
            device: bytes(&id.0),
            label: label.clone(),
        };
        pb::IrcAccess {
            request,
            hosts: self.hosts.clone(),
            port: self.port.into(),
            tls: self.tls,
            fingerprint: bytes(&self.fingerprint),
            tokens: self.tokens.iter().map(token).collect(),
        }
    }
}

impl TryFrom<pb::IrcAccess> for IrcAccess {
    type Error = WireError;

    fn try_from(access: pb::IrcAccess) -> Result<Self, WireError> {
        let token = |token: pb::TokenLabel| Ok((device(&token.device)?, token.label));
        Ok(Self {
            hosts: access.hosts,
            port: port(access.port)?,
            tls: access.tls,
            fingerprint: access.fingerprint.to_vec(),
            tokens: access.tokens.into_iter().map(token).collect::<Result<_, WireError>>()?,
        })
    }
}

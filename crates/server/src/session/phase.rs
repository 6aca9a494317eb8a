//! The phases of a session, and what it remembers in each.

use super::delivery::Delivery;
use super::login_attempt::LoginResult;
use super::pending_sends::PendingSends;
use bytes::Bytes;
use rustchat_chat::command::{Command, Requester, SessionRef};
use rustchat_chat::ids::{ConversationId, DeviceId, LoginId, Seq, UserId};
use rustchat_chat::name::UserName;
use rustchat_chat::refusal::Refusal;
use rustchat_wire::message::{Credentials, FactorInput, PublicKey};
use rustchat_wire::web::{DeviceLink, Pairing};
use std::collections::BTreeMap;
use tokio::time::Instant;

/// The progress of a session, with the data of each step.
#[derive(Debug)]
pub(super) enum Phase {
    /// Waits for the hello.
    Hello,
    /// Waits for the choice of the client's server. A guest has no `device` here: it logs in to its
    /// home cluster.
    Locating {
        device: Option<DeviceId>,
    },
    /// Waits for the login, or for its result.
    Login {
        device: DeviceId,
        attempt: Attempt,
    },
    /// Logged in. Waits for `Resume`.
    Authenticated(Account),
    /// The client has seen more than this server: waits until the server has caught up.
    Waiting {
        account: Account,
        received: BTreeMap<ConversationId, Seq>,
    },
    /// Sends the list of conversations.
    Starting {
        account: Account,
        delivery: Box<Delivery>,
    },
    /// Sends and receives messages.
    Live(Box<Live>),
    Closed,
}

impl Phase {
    pub(super) fn account(&self) -> Option<Account> {
        match self {
            Self::Hello | Self::Locating { .. } | Self::Login { .. } | Self::Closed => None,
            Self::Authenticated(account)
            | Self::Waiting { account, .. }
            | Self::Starting { account, .. } => Some(*account),
            Self::Live(live) => Some(live.account),
        }
    }

    pub(super) fn delivery(&mut self) -> Option<&mut Delivery> {
        match self {
            Self::Starting { delivery, .. } => Some(delivery),
            Self::Live(live) => Some(&mut live.delivery),
            _ => None,
        }
    }
}

/// The device that a session is logged in as.
#[derive(Clone, Copy, Debug)]
pub(super) struct Account {
    pub user: UserId,
    pub device: DeviceId,
    pub epoch: u64,
}

impl Account {
    pub(super) const fn session(self) -> SessionRef {
        SessionRef { device: self.device, epoch: self.epoch }
    }

    pub(super) const fn requester(self) -> Requester {
        Requester::User { user: self.user, by: self.session() }
    }
}

/// The data of a session in [`Phase::Live`].
#[derive(Debug)]
pub(super) struct Live {
    pub account: Account,
    pub sends: PendingSends,
    pub delivery: Delivery,
    /// Nothing is submitted to Raft before this time.
    pub paused_until: Option<Instant>,
    /// Outcomes that were not found are looked up again after this time.
    pub look_again: Option<Instant>,
    /// Pages that were not in the store yet are read again after this time.
    pub read_again: Option<Instant>,
    /// Pages whose holders did not answer are read again after this time.
    pub ask_holders_again: Option<Instant>,
}

impl Live {
    pub(super) fn next_tick(&self) -> Option<Instant> {
        [
            // Nothing is submitted during a pause, however overdue it is.
            self.paused_until.or(self.sends.next()),
            self.look_again,
            self.read_again,
            self.ask_holders_again,
        ]
        .into_iter()
        .flatten()
        .min()
    }
}

/// An attempt to log in or register.
#[derive(Debug)]
pub(super) enum Attempt {
    /// None is in progress.
    None,
    /// This server would refuse the registration, or it has a password link. Waits for a quorum
    /// read, since the server's state may be behind.
    Registering { name: UserName, credentials: Credentials },
    /// The registration is refused. Only a client with the right password learns that the name is
    /// taken, and then logs in.
    Refusing(Refusal),
    /// Hashes a new user's password.
    Hashing { name: UserName, credentials: Credentials },
    /// Checks a known user's password. `wrong` is the answer if it is wrong.
    Verifying { name: UserName, key: Option<PublicKey>, factor: Box<FactorInput>, wrong: Refusal },
    /// This server does not accept the token. Waits for a quorum read, since its state may be
    /// behind.
    Token(TokenProof),
    /// Waits for a quorum read before it checks a link.
    Pairing(Pairing),
    /// The command was submitted to Raft.
    Proposed(Box<ProposedLogin>),
}

/// A login with a token instead of a password.
#[derive(Debug)]
pub(super) struct TokenProof {
    pub name: String,
    /// The hash of the token.
    pub hash: blake3::Hash,
    /// Made with the device's key, if it has one.
    pub signature: Bytes,
}

/// A registration or login that was submitted to Raft.
#[derive(Debug)]
pub(super) struct ProposedLogin {
    /// For the audit trail, if it succeeds.
    pub result: LoginResult,
    pub command: Command,
    pub session: LoginId,
    /// The device's new token; empty after a login with a token.
    pub token: Bytes,
    pub name: UserName,
    /// Set for a registration: if the name is taken, it may be the client's own.
    pub credentials: Option<Credentials>,
    /// When to submit the command again.
    pub again: Instant,
}

/// A change that was submitted to Raft.
#[derive(Debug)]
pub(super) struct PendingChange {
    pub request: u32,
    pub command: Command,
    /// Replaces `Done` as the answer.
    pub link: Option<DeviceLink>,
    /// When to submit it again.
    pub again: Instant,
    pub until: Instant,
}

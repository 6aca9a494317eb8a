//! The client of the screen, the scripts and the benchmarks. Start at [`Client::start`].

pub mod security;
pub mod status;

// The parts of a client. Programs for earlier releases may use them, so they do not change.
#[doc(hidden)]
pub mod device;
#[doc(hidden)]
pub mod key;
#[doc(hidden)]
pub mod outbox;
#[doc(hidden)]
pub mod session;
#[doc(hidden)]
pub use rustchat_net::{dial, dns as names};

// For the other crates of rustchat; not part of the library.
#[doc(hidden)]
pub mod export;
#[doc(hidden)]
pub use handle::Saved;
#[doc(hidden)]
pub use search::point_in_time;
#[doc(hidden)]
pub use server_finder::{StandIn, stand_in};

mod backoff;
mod config;
mod connecting;
mod driver;
mod error;
mod event;
mod event_queue;
mod feeds;
mod files;
mod guest_access;
mod handle;
mod inbox;
mod journal;
mod keepalive;
mod live;
mod log_entries;
mod login;
mod marks;
mod options;
mod presence;
mod reachability;
mod recent;
mod requests;
mod search;
mod send_queue;
mod sends;
mod server_finder;
mod server_selector;
mod shared;
mod timer;
mod waiting;

#[cfg(test)]
mod tests;

pub use config::{Account, ClientConfig, Finding};
pub use error::ClientError;
pub use event::{ClientEvent, Connection, Outgoing, Via};
pub use files::{FileError, NewFile};
pub use handle::{Client, Download, Search, SearchError};
pub use options::StartOptions;
pub use presence::{Presence, PresenceSettings};
pub use requests::{FoundUser, NewPassword, SearchPart};
pub use search::{QueryError, SearchQuery};
pub use waiting::{
    LocalId, Recipient, WaitingFile, WaitingMessage, WaitingState, Withdrawal, WrittenFile,
};

// The types of other crates that stand in the signatures.
pub use bytes::Bytes;
pub use jiff::tz::TimeZone;
pub use rustchat_chat::command::{RoomAction, RoomSetting, Target};
pub use rustchat_chat::files::{FileInfo, FileLine, FileRefusal, safe_name};
pub use rustchat_chat::ids::{
    ClusterId, ConversationId, DeviceId, Group, LogIndex, MessageId, NodeId, Seq, SeqRange, UserId,
};
pub use rustchat_chat::messages::{
    Body, KIND_DELETED, KIND_DELETION, KIND_EDIT, KIND_NOTE, KIND_REACTION, KIND_TEXT, Run,
};
pub use rustchat_chat::name::{NameError, UserName};
pub use rustchat_chat::refusal::Refusal;
pub use rustchat_chat::rows::{Kind, Notify, Pin, RoomRole, UnreadMark};
pub use rustchat_chat::text::printable;
pub use rustchat_net::security::Security;
pub use rustchat_net::tls::Fingerprint;
pub use rustchat_wire::additions::{Details, Person};
pub use rustchat_wire::message::{
    ClusterState, ConversationInfo, DeviceInfo, MarkEntry, Member, RoomInfo, ServerAddress, Status,
};

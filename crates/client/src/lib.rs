//! The client library of rustchat, for bots and other programs. It finds the cluster, logs in,
//! reconnects by itself, and sends each message exactly once.
//!
//! Start at [`Client::start`], which takes a [`ClientConfig`] and returns the client with a channel
//! of [`ClientEvent`]s. It needs a tokio runtime, and no other crate of rustchat.
//!
//! ```no_run
//! use rustchat_client::{Account, Body, Client, ClientConfig, ClientEvent, Connection, Finding};
//!
//! # async fn example() -> Result<(), Box<dyn std::error::Error>> {
//! let (client, mut events) = Client::start(ClientConfig {
//!     finding: Finding { servers: vec!["127.0.0.1:7101".into()], ..Finding::default() },
//!     account: Account {
//!         name: "helper".into(),
//!         password: Some(std::fs::read_to_string("helper.token")?.trim_end().into()),
//!         register: false,
//!         invite: None,
//!     },
//!     state_dir: Some("helper-state".into()),
//!     device: None,
//! })?;
//! client.write("#ops", Body::text("the build is green")).await?;
//! while let Some(event) = events.recv().await {
//!     match event {
//!         ClientEvent::Messages(run) => println!("{} new in {}", run.count(), run.conversation),
//!         ClientEvent::Connection(Connection::Failed(error)) => return Err(error.into()),
//!         _ => {}
//!     }
//! }
//! # Ok(())
//! # }
//! ```
//!
//! `examples/echo_bot.rs` is a whole program, and `docs/reference/library.md` in the repository is
//! the guide.

// This crate is an adapter: it has the released types, and converts them to those of
// `rustchat-client-core`, which may change. `convert.rs` says how. A new public type is
// `#[non_exhaustive]` or opaque.

pub mod security;
pub mod status;

// The parts of a client and their helpers, for programs of earlier releases.
#[doc(hidden)]
pub mod codec;
#[doc(hidden)]
pub mod connection;
#[doc(hidden)]
pub mod device;
#[doc(hidden)]
pub mod dial;
#[doc(hidden)]
pub mod frames;
#[doc(hidden)]
pub mod key;
#[doc(hidden)]
pub mod names;
#[doc(hidden)]
pub mod note;
#[doc(hidden)]
pub mod outbox;
#[doc(hidden)]
pub mod parsing;
#[doc(hidden)]
pub mod session;
#[doc(hidden)]
pub mod stream;

mod client;
mod config;
mod conversations;
mod convert;
mod error;
mod event;
mod factor;
mod files;
mod messages;
mod refusal;
mod rooms;
mod search;
mod servers;
mod shared;
mod unnamed;
mod update;
mod users;
mod waiting;
mod watched;

#[cfg(test)]
mod tests;

pub use bytes::Bytes;
pub use client::Client;
pub use config::{Account, ClientConfig, Finding, StartOptions};
pub use conversations::{ConversationInfo, Details, Kind, MarkEntry, Member, Pin, UnreadMark};
pub use error::ClientError;
pub use event::{ClientEvent, Connection, Outgoing, Via};
pub use factor::FactorError;
pub use files::{Download, FileError, FileInfo, FileLine, FileRefusal, NewFile, safe_name};
pub use jiff::tz::TimeZone;
pub use messages::{
    Body, KIND_DELETED, KIND_DELETION, KIND_EDIT, KIND_NOTE, KIND_REACTION, KIND_TEXT, Run, Target,
};
pub use refusal::Refusal;
pub use rooms::{Notify, RoomAction, RoomInfo, RoomRole, RoomSetting};
pub use search::{QueryError, Search, SearchError, SearchPart, SearchQuery};
pub use security::Security;
pub use servers::{ClusterState, ServerAddress};
pub use shared::*;
pub use status::Status;
pub use update::Update;
pub use users::{
    DeviceInfo, FoundUser, NameError, NewPassword, Person, Presence, PresenceSettings, UserName,
};
pub use waiting::{Recipient, WaitingFile, WaitingMessage, WaitingState, Withdrawal, WrittenFile};

/// Returns `text` on one line, without characters that a terminal interprets. Control characters
/// become their symbols (`␛` for escape, `␊` for a line feed), tabs become spaces, and `\u{fffd}`
/// replaces characters that reorder or hide text and joiners that join nothing. Only a few
/// marks stay on one character. Applying it twice gives the same result as applying it once.
///
/// ```
/// # use rustchat_client::printable;
/// assert_eq!(printable("\u{1b}[31mred"), "␛[31mred");
/// ```
#[must_use]
pub fn printable(text: &str) -> std::borrow::Cow<'_, str> {
    rustchat_chat::text::printable(text)
}

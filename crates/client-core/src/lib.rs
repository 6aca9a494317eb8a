//! The client of the screen, the scripts and the benchmarks. Start at [`Client::start`].

pub mod device;
pub mod export;
pub mod key;
pub mod outbox;
pub mod recent;
pub mod security;
pub mod session;

mod backoff;
mod config;
mod connecting;
mod discovery;
mod driver;
mod error;
mod event;
mod event_queue;
mod factor;
mod feeds;
mod files;
mod guest_access;
mod handle;
mod inbox;
mod journal;
mod keepalive;
mod log_entries;
mod marks;
mod move_timers;
mod options;
pub mod paging;
mod presence;
mod reachability;
mod requests;
mod search;
mod send_queue;
mod sends;
mod server_finder;
mod server_selector;
mod shared;
mod sites;
mod timer;
mod waiting;

#[cfg(test)]
mod tests;

pub use config::{Account, ClientConfig, Finding};
pub use discovery::discover_servers;
pub use error::{ClientError, MEMBERS_ONLY};
pub use event::{ClientEvent, Connection, Outgoing, Via};
pub use factor::LoginFactor;
pub use feeds::{AllDetails, DetailsUpdate, PeopleUpdate};
pub use files::{FileError, NewFile};
pub use handle::{Client, Download, Saved, Search, SearchError};
pub use options::StartOptions;
pub use presence::{Presence, PresenceSettings};
pub use requests::{FactorRequest, FoundUser, NewPassword, SearchPart};
pub use search::{QueryError, SearchQuery, point_in_time};
pub use server_finder::{StandIn, stand_in};
pub use waiting::{
    LocalId, Recipient, WaitingFile, WaitingMessage, WaitingState, Withdrawal, WrittenFile,
};

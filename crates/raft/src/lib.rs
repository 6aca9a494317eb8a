//! Consensus: a Raft node on top of openraft, the connections between the servers, batching,
//! forwarding, quorum reads and snapshots. Only this crate uses openraft. Log items are opaque
//! bytes here.
//!
//! Start at [`Node::start`], which takes the application's [`Machine`]. An item goes from
//! [`Node::submit`] through `batching`, `log_storage` and `network` to `state_machine`. `peers` has
//! the connections, and [`recovery`] works on the store of a stopped node.

pub mod recovery;
pub mod snapshot_source;

mod addresses;
mod batching;
mod bootstrap;
mod campaign;
mod clock;
mod compaction;
mod conditions;
mod config;
mod consensus;
mod context;
mod data_check;
mod election;
mod election_state;
mod errors;
mod event_files;
mod events;
mod flow;
mod format;
mod forwarding;
mod founding;
mod handshake;
mod inbound;
mod intake;
mod lag;
mod leader_transfer;
mod leadership;
mod lifecycle;
mod liveness;
mod log_size;
mod log_storage;
mod machine;
mod membership;
mod membership_change;
mod membership_requests;
mod network;
mod node;
mod node_status;
mod orders;
mod peer_checks;
mod peers;
mod pipeline;
mod preference;
mod presence;
mod proposals;
mod quorum_read;
mod read_index;
mod requests;
mod slow_leader;
mod snapshot_space;
mod snapshot_transfer;
mod speed;
mod speed_meter;
mod state_machine;
mod status;
mod stop;
mod submissions;
#[cfg(test)]
mod tests;
mod timing;
mod trial_commit;
mod type_config;

pub use config::{Founders, RaftConfig};
pub use errors::{ReadError, StartError, StopReason, SubmitError};
pub use lag::Lag;
pub use machine::{Committed, Machine};
pub use network::APPEND_TIMEOUT;
pub use node::Node;
pub use node_status::{ElectionCauses, NodeStatus};
pub use peers::CallError;
pub use presence::PresenceMessage;
pub use requests::{PeerRequest, Topic};
pub use submissions::Submission;
pub use timing::TimingSummary;

/// Log filter for openraft, which warns about ordinary events such as an unreachable peer.
pub const LOG_FILTER: &str = "openraft=error";

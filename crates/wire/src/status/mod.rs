//! [`Status`], a server's report about itself, and its parts by subject.

mod backup;
mod consensus;
mod gateways;
mod links;
mod placement;
mod push;
mod search;
mod server;
mod shards;
mod space;

pub use backup::BackupJobStatus;
pub use consensus::{Elections, Event, LastLeader, MemberView, PeerView};
pub use gateways::{GatewayProblem, GatewayStatus};
pub use links::{LinkView, Undelivered};
pub use placement::is_settled;
pub use push::{FailingHost, PagingGap, PushStatus};
pub use search::SearchIndexStatus;
pub use server::{BackupNote, Load, Status};
pub use shards::{HolderView, ShardStatus};
pub use space::SpaceStatus;

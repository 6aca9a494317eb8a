//! The point at which administration is plugged into a server. The server accepts the connections
//! and checks logins; an [`Administration`] speaks HTTP on them.

pub(crate) mod access;
pub(crate) mod http;
mod services;
mod state;

pub use crate::federation::remnants::Remnant;
pub use crate::files::FileError;
pub use crate::presence::Recipients;
pub use crate::status::backup_job::{BackupJob, JobRecord};
pub use crate::status::last_backup::LastBackup;
pub use crate::status::paging::PagingCheck;
pub use crate::status::readiness::span;
pub use crate::unavailable::LastKnown;
pub use access::catch_up;
pub use services::AdminServices;
pub use state::{AdminState, NotReady, ServerPhase};

use async_trait::async_trait;
use rustchat_chat::ids::{DeviceId, UserId};
use rustchat_net::tls::Stream;
use std::net::SocketAddr;

#[async_trait]
pub trait Administration: Send + Sync {
    /// Serves one connection. The server drops this future, like the others, when it stops.
    async fn serve(&self, stream: Stream, peer: SocketAddr, login: AdminLogin, state: AdminState);

    /// Runs while the admin port is open.
    async fn run_with_port(&self);

    /// Runs while the server has a node.
    async fn run_with_node(&self, services: &AdminServices);
}

/// Who has logged in on a connection.
pub enum AdminLogin {
    /// The admin port has no login.
    None,
    Operator(OperatorAccount),
    /// Another server of the cluster.
    Server,
}

/// The operator who has logged in on a connection to the client port.
#[derive(Clone, Debug)]
pub struct OperatorAccount {
    pub user: UserId,
    pub name: String,
    /// How often the password had been changed when it was checked.
    pub passwords: u64,
    /// The device that signed the login, if any.
    pub device: Option<DeviceId>,
}

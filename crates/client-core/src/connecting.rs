//! The connection to a server as a state machine: waiting, searching, connecting, connected. Each
//! step can be cancelled in a `select!` and resumed.

use super::guest_access::{GuestError, GuestPass, HomeConnection, connect_home};
use super::server_finder::{FindError, FoundServer, ServerFinder};
use super::sites::Nearest;
use futures::future::BoxFuture;
use rustchat_net::connection::{Arrival, ConnError};
use rustchat_net::dial::{self, Conn, Patience};
use rustchat_net::security::Security;
use std::io;
use std::net::IpAddr;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

const DNS_TIMEOUT: Duration = Duration::from_secs(1);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// State of the connection.
pub(super) enum LinkState {
    /// Idle until this time.
    Waiting(Instant),
    /// Searching for the leader.
    Finding(BoxFuture<'static, Result<FoundServer, FindError>>),
    /// Finding out which servers are near.
    Measuring {
        /// `host:port`, if a search has found it.
        leader: Option<String>,
        nearest: BoxFuture<'static, Nearest>,
    },
    Dialling {
        /// `host:port`.
        to: String,
        /// The client asks to stay at this server.
        no_redirect: bool,
        conn: BoxFuture<'static, io::Result<Conn>>,
    },
    /// Asking a server of another cluster to relay a connection to the home cluster.
    Visiting {
        /// `host:port`.
        to: String,
        /// The client asks to stay at this server.
        no_redirect: bool,
        relayed: BoxFuture<'static, Result<HomeConnection, GuestError>>,
    },
    Up(Box<Conn>),
}

/// Result of a step.
pub(super) enum LinkEvent {
    Waited,
    Found(Result<FoundServer, FindError>),
    Measured {
        leader: Option<String>,
        nearest: Nearest,
    },
    Dialled {
        /// `host:port`.
        to: String,
        /// The client asks to stay at this server.
        no_redirect: bool,
        conn: io::Result<Conn>,
    },
    /// Result of asking the server at `to` to relay a connection to the home cluster.
    Visited {
        /// `host:port`.
        to: String,
        /// The client asks to stay at this server.
        no_redirect: bool,
        relayed: Result<HomeConnection, GuestError>,
    },
    Read(Result<Arrival, ConnError>),
    /// Number of bytes written to the socket.
    Wrote(io::Result<usize>),
}

impl LinkState {
    pub(super) fn find(finder: ServerFinder) -> Self {
        Self::Finding(Box::pin(finder.find()))
    }

    pub(super) fn dial(
        to: String,
        no_redirect: bool,
        from: Option<IpAddr>,
        security: Security,
        patience: Patience,
    ) -> Self {
        let address = to.clone();
        let conn = Box::pin(async move {
            dial::dial_with(patience, from, &address, DNS_TIMEOUT, CONNECT_TIMEOUT, security).await
        });
        Self::Dialling { to, no_redirect, conn }
    }

    /// Asks a server of another cluster, to which `conn` leads, to relay a connection to the home
    /// cluster.
    pub(super) fn visit(
        to: String,
        no_redirect: bool,
        conn: Conn,
        pass: GuestPass,
        finder: ServerFinder,
    ) -> Self {
        let relayed = Box::pin(connect_home(to.clone(), conn, no_redirect, pass, finder));
        Self::Visiting { to, no_redirect, relayed }
    }

    /// Waits for the next step. `read` says whether to read frames. Cancel-safe.
    pub(super) async fn step(&mut self, read: bool) -> LinkEvent {
        match self {
            Self::Waiting(until) => {
                sleep_until(*until).await;
                LinkEvent::Waited
            }
            Self::Finding(find) => LinkEvent::Found(find.await),
            Self::Measuring { leader, nearest } => {
                LinkEvent::Measured { leader: leader.clone(), nearest: nearest.await }
            }
            Self::Dialling { to, no_redirect, conn } => {
                LinkEvent::Dialled { to: to.clone(), no_redirect: *no_redirect, conn: conn.await }
            }
            Self::Visiting { to, no_redirect, relayed } => LinkEvent::Visited {
                to: to.clone(),
                no_redirect: *no_redirect,
                relayed: relayed.await,
            },
            Self::Up(conn) => {
                let Conn { reader, writer, .. } = &mut **conn;
                tokio::select! {
                    wrote = writer.flush_some(), if writer.pending() > 0 => LinkEvent::Wrote(wrote),
                    arrival = reader.next_arrival(), if read => LinkEvent::Read(arrival),
                    else => std::future::pending().await,
                }
            }
        }
    }

    /// The connection, if it is established.
    pub(super) fn conn(&mut self) -> Option<&mut Conn> {
        match self {
            Self::Up(conn) => Some(conn),
            _ => None,
        }
    }
}

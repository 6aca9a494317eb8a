//! Both ends of a connection to the admin port of another host, over SSH.

use super::lineage::Lineage;
use super::session::Session;
use super::ssh::{ANSWER, CONNECT_TIME, SshLogin};
use crate::config::Node;
use crate::console::progress;
use crate::machine::installed::{Machine, PROGRAM};
use crate::outcome::{End, Failure, Kind, Outcome};
use rustchat_chat::ids::NodeId;
use rustchat_net::admin::Connection;
use rustchat_net::tls;
use std::time::Duration;
use tokio::io::{self, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::Mutex;

/// A login takes many round trips, and may need a touch of the user's key.
static LAST: Mutex<Option<Session>> = Mutex::const_new(None);

#[derive(Clone)]
pub struct Tunnel {
    pub host: String,
    pub(super) node_id: NodeId,
    connect_time: Duration,
    login: SshLogin,
    /// The host may have been given to another cluster since.
    cluster_key: String,
    pub(super) is_left_behind: bool,
}

/// Empty if this machine has no keys.
fn cluster_key(machine: &Machine) -> String {
    let key = machine.keys().and_then(|keys| tls::authority_of(&keys).ok());
    key.map(|key| key.to_string()).unwrap_or_default()
}

impl Tunnel {
    /// One for each server, starting with the one that answered most recently.
    pub(super) async fn to_all(machine: &Machine, login: &SshLogin) -> Result<Vec<Self>, Failure> {
        let left_behind = Lineage::beside(machine)?.map(|it| it.left_behind).unwrap_or_default();
        let mut nodes = machine.nodes()?.nodes;
        if let Some(last) = &*LAST.lock().await {
            nodes.sort_by_key(|node| node.host != last.address);
        }
        let key = cluster_key(machine);
        let to = |Node { node_id, host, .. }| Self {
            is_left_behind: left_behind.contains(&host),
            host,
            node_id,
            connect_time: CONNECT_TIME,
            login: login.clone(),
            cluster_key: key.clone(),
        };
        Ok(nodes.into_iter().map(to).collect())
    }

    pub(super) fn with_connect_time(&self, connect_time: Duration) -> Self {
        Self { connect_time, ..self.clone() }
    }

    pub(super) async fn session(&self) -> Result<Session, Failure> {
        if self.is_left_behind {
            let text = "it has not joined since the recovery or restore, so it is not used";
            return Err(Failure::text(Kind::Refused, text));
        }
        if let Some(session) = Session::reuse(&mut *LAST.lock().await, &self.host).await {
            return Ok(session);
        }
        // `ssh` and `sudo` may prompt for a password.
        let _hidden = progress::hide();
        let script = format!("exec {PROGRAM} setup relay");
        let (ssh, key) = self.login.run_within(self.connect_time, &self.host, &script).await?;
        if !self.cluster_key.is_empty() && key != self.cluster_key {
            return Err(Failure::text(Kind::Auth, "its server belongs to another cluster"));
        }
        Ok(Session::new(Connection::over(io::join(ssh.output, ssh.input)).await?, &self.host))
    }

    /// Keeps a session for the next request.
    pub(super) async fn keep(session: Session) {
        session.keep_in(&mut *LAST.lock().await);
    }
}

/// Connects standard input and output to the admin port of this machine's server.
pub async fn relay() -> Outcome {
    let machine = Machine::find(None)?;
    let address = machine.admin_addresses()?.into_iter().next().unwrap_or_default();
    let mut stream = TcpStream::connect(&address).await.map_err(|why| {
        Failure::text(Kind::NoAnswer, format!("its server does not answer at {address}: {why}"))
    })?;
    let (mut from_server, mut to_server) = stream.split();
    let mut input = io::stdin();
    let mut output = io::stdout();
    output.write_all(format!("{ANSWER}{}\n", cluster_key(&machine)).as_bytes()).await?;
    output.flush().await?;
    // An error is left to the other end, which would read its text as a part of the answer.
    tokio::select! {
        _ = io::copy(&mut input, &mut to_server) => Ok(End::Done),
        _ = io::copy(&mut from_server, &mut output) => Ok(End::Done),
    }
}

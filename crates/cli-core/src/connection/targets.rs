//! Finds the servers that an administrator's command talks to, and the key that they must have:
//! from options, the operator's variables, this machine's files or the network, in that order.

use super::own_server;
use super::ssh::SshLogin;
use crate::config;
use crate::machine::installed::{Machine, named_file};
use crate::outcome::{Failure, Kind};
use crate::shared_args::{AdminArgs, SeekArgs, TargetArgs, TrustArgs};
use rustchat_client_core::security::Pins;
use rustchat_net::security::Security;
use rustchat_net::tls::{self, Fingerprint, KeysError};
use rustchat_wire::message::host_port;
use std::path::{Path, PathBuf};

const SERVERS: &str = "RUSTCHAT_OPERATOR_SERVER";
const KEY: &str = "RUSTCHAT_OPERATOR_FINGERPRINT";
const ADMIN_ADDRESS: &str = "RUSTCHAT_ADMIN_ADDRESS";

/// The servers and the key, as far as options and variables name them.
pub struct Target {
    /// Client ports, as `host:port`.
    pub servers: Vec<String>,
    nodes: Option<PathBuf>,
    pub trust: TrustArgs,
}

fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

impl AdminArgs {
    fn without_variables(&self) -> Target {
        let fingerprint = self.server_fingerprint.or(self.trust.fingerprint);
        let trust = TrustArgs { fingerprint, ..self.trust };
        Target { servers: self.server.clone(), nodes: self.nodes.clone(), trust }
    }

    pub fn target(&self) -> Result<Target, Failure> {
        let mut target = self.without_variables();
        if let (true, Some(list)) = (target.servers.is_empty(), variable(SERVERS)) {
            target.servers = list.split(',').map(|server| server.trim().to_owned()).collect();
        }
        if let (None, Some(text)) = (target.trust.fingerprint, variable(KEY)) {
            let key = text.parse().map_err(|why| Failure::usage(format!("{KEY}: {why}")))?;
            target.trust.fingerprint = Some(key);
        }
        Ok(target)
    }

    /// The login for the servers' hosts, if the command goes over SSH.
    pub(crate) fn ssh_login(&self) -> Result<Option<SshLogin>, Failure> {
        if self.operator.is_some() || !self.admin.is_empty() || variable(ADMIN_ADDRESS).is_some() {
            return Ok(None);
        }
        let file = named_file(self.nodes.as_deref());
        file.as_deref().and_then(Path::parent).map_or(Ok(None), SshLogin::read)
    }

    /// Whether the command is meant for a server on another machine.
    pub fn is_remote(&self) -> bool {
        self.operator.is_some() || matches!(self.ssh_login(), Ok(Some(_)))
    }

    /// The admin ports of the servers that may run on this machine.
    pub fn admin_addresses(&self) -> Result<Vec<String>, Failure> {
        match (self.admin.as_slice(), variable(ADMIN_ADDRESS)) {
            ([], Some(address)) => Ok(vec![address]),
            ([], None) => Machine::find(self.nodes.as_deref())?.admin_addresses(),
            (given, _) => Ok(given.to_vec()),
        }
    }
}

impl TargetArgs {
    /// With `--node` or `--nodes`, another cluster than the operator's may be meant.
    pub fn target(&self) -> Result<Target, Failure> {
        if !self.node.is_empty() {
            return Ok(Target { servers: self.node.clone(), ..self.admin.without_variables() });
        }
        if self.admin.nodes.is_some() {
            return Ok(self.admin.without_variables());
        }
        self.admin.target()
    }

    pub fn names_a_server(&self) -> bool {
        !self.node.is_empty() || !self.admin.server.is_empty()
    }
}

impl Target {
    pub fn security(&self) -> Result<Security, Failure> {
        // A server that is named by its address need not belong to the installed cluster.
        if !self.servers.is_empty() && named_file(self.nodes.as_deref()).is_none() {
            return Ok(self.trust.security());
        }
        self.trust.of_operator(self.nodes.as_deref())
    }

    /// The named servers, else those that this [`Machine`] knows.
    pub fn addresses(&self) -> Result<Vec<String>, Failure> {
        own_server::add_configured(self.nodes.as_deref());
        if !self.servers.is_empty() {
            return Ok(self.servers.clone());
        }
        let nodes = Machine::find(self.nodes.as_deref())?.nodes()?;
        Ok(nodes.nodes.iter().map(|node| host_port(&node.host, node.client)).collect())
    }
}

impl TrustArgs {
    /// Like [`Self::security`], for administrators: if no key is given, expects the cluster whose
    /// keys are stored beside `nodes.conf`.
    pub fn of_operator(&self, nodes: Option<&Path>) -> Result<Security, Failure> {
        let machine = Machine::find(nodes)?;
        let plain = self.insecure_plain || (machine.is_plain() && self.fingerprint.is_none());
        let given = Security { plain, ..self.security() };
        if given.plain || given.expected.is_some() {
            return Ok(given);
        }
        let Some(keys) = machine.keys() else { return Ok(given) };
        match tls::authority_of(&keys) {
            Ok(key) => Ok(given.expecting(Some(key))),
            Err(KeysError::Missing(_)) => Ok(given),
            Err(why) => Err(why.into()),
        }
    }
}

/// The addresses and the security of a [`Target`]. If nothing names a server, finds a cluster on
/// the network.
///
/// # Errors
///
/// Several clusters answer, or the named one does not.
pub async fn find_targets(
    args: &TargetArgs,
    seek: &SeekArgs,
) -> Result<(Vec<String>, Security), Failure> {
    let is_sought = seek.cluster.is_some() && !args.names_a_server();
    let target = if is_sought { args.admin.without_variables() } else { args.target()? };
    let is_installed = || -> Result<bool, Failure> {
        let machine = Machine::find(None)?;
        let nodes = machine.nodes()?;
        let is_meant = seek.cluster.as_ref().is_none_or(|name| *name == nodes.cluster);
        Ok(machine.settings.is_some() && is_meant)
    };
    let is_named = !target.servers.is_empty() || named_file(target.nodes.as_deref()).is_some();
    if is_named || is_installed()? {
        return Ok((target.addresses()?, target.security()?));
    }
    let security = target.trust.security().expecting(known_key(seek.cluster.as_deref()));
    let found =
        rustchat_client_core::discover_servers(seek.discovery, seek.cluster.as_deref(), security)
            .await?;
    if !found.is_empty() {
        return Ok((found, security));
    }
    match &seek.cluster {
        None => Ok((target.addresses()?, security)),
        Some(name) => {
            let text = format!(
                "no leader of cluster {name} answers on this network: name a server with --server, \
                 or a file with --nodes"
            );
            Err(Failure::text(Kind::Unavailable, text))
        }
    }
}

/// The key under which this user's clients know the cluster of this name, if any.
fn known_key(cluster: Option<&str>) -> Option<Fingerprint> {
    let state = std::env::var_os("RUSTCHAT_STATE").map(PathBuf::from);
    let state = state.or_else(|| config::dirs::state().ok())?;
    let pins = Pins::load(Some(&state)).ok()?;
    pins.named(cluster?).next()
}

//! `rustchat serve`: loads the configuration, starts the server, and handles signals while it runs.

use super::open_admin_port;
use super::prerequisites::{Start, keys};
use super::reload;
use super::systemd::Manager;
use crate::page;
use crate::telemetry::{self, Log};
use clap::Args;
use rustchat_chat::ids::ClusterId;
use rustchat_chat::limits;
use rustchat_cli_core::config::settings::LogFormat;
use rustchat_cli_core::config::{ConfigError, Node, StoreUrl};
use rustchat_cli_core::connection::own_server;
use rustchat_cli_core::console::signals::Signals;
use rustchat_cli_core::machine::data::{self, Data};
use rustchat_cli_core::machine::effective_config::Effective;
use rustchat_cli_core::machine::installed::reachable;
use rustchat_cli_core::machine::service;
use rustchat_cli_core::machine::setting_args::SettingArgs;
use rustchat_cli_core::machine::unready::Unready;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_net::listener::{HostName, ListenAddress};
use rustchat_net::security::Security;
use rustchat_net::survey;
use rustchat_net::tls::TlsIdentity;
use rustchat_raft as raft;
use rustchat_report::NodeReport;
use rustchat_report::health::is_joined;
use rustchat_server as server;
use rustchat_server::{Liveness, ServeError, ServerConfig, ShardSettings, StoreSpec};
use std::io::{Read, Write};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{oneshot, watch};
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep_until};
use tokio_util::sync::CancellationToken;

/// How often to check for a leader until there is one.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// How often to check whether the server has joined, which may take hours.
const JOIN_POLL_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Clone, Debug, Args)]
pub struct ServeArgs {
    /// Move this server's data aside (only once) and rejoin the cluster as a new member. Use this
    /// if the data is corrupt or the other servers reject it
    #[arg(long)]
    pub rejoin: bool,
    /// Exit once the server has joined, so that you can start it as a service
    #[arg(long, requires = "rejoin")]
    pub until_joined: bool,
    /// Start a new, empty cluster even though this server already belongs to a cluster. Use this
    /// option on all servers
    #[arg(long, conflicts_with = "rejoin")]
    pub new: bool,
    /// Stop when standard input closes, so that the server does not outlive its parent process
    #[arg(long, hide = true)]
    pub until_stdin_closes: bool,
    /// Size of one log file in bytes, for tests
    #[arg(long, hide = true, value_name = "BYTES")]
    pub log_file_bytes: Option<usize>,
    /// Serve the web UI with this release number, for upgrade tests
    #[arg(long, hide = true, value_name = "NUMBER")]
    pub page_release: Option<u64>,
    #[command(flatten)]
    pub settings: SettingArgs,
}

/// Runs one server until a signal stops it, or with `--until-joined` until it has joined.
pub(crate) async fn run(args: &ServeArgs) -> Outcome {
    if args.rejoin {
        service::rejoin_as_service(&args.settings)?;
    }
    let mut has_joined = false;
    let end = serve(args, &mut has_joined).await?;
    if args.until_joined && !has_joined {
        return Err(Failure::text(Kind::Again, "stopped before it had joined: run this again"));
    }
    Ok(end)
}

async fn serve(args: &ServeArgs, has_joined: &mut bool) -> Outcome {
    // Before anything else, so that SIGHUP does not kill the process from here on.
    let mut signals = Signals::for_a_server()?;
    let hangups = Signals::hangups()?;
    let stop = CancellationToken::new();
    let mut manager = Manager::new();
    if args.until_stdin_closes {
        stop_with_stdin(stop.clone());
    }
    let mut start =
        Start { manager: &mut manager, signals: &mut signals, stop: &stop, logs: false };
    let sources = args.settings.sources();
    let read = move || Effective::load(&sources).map_err(unready);
    let Some(running) = start.until("looking up the servers' names", read).await? else {
        return Ok(End::Done);
    };
    let log = start_log(&running)?;
    start.logs = true;
    if let Err(why) = rustchat_admin::install_metrics() {
        tracing::warn!(why, "cannot set up metrics");
    }
    for warning in running.settings.warnings.iter().chain(&open_admin_port::warning(&running)) {
        tracing::warn!("{warning}");
    }
    let file = running.settings.file.as_ref().map(|file| file.display().to_string());
    tracing::info!(file, settings = running.line(), "settings in force");
    if !args.new
        && let Some(warning) = running.compare_store()?
    {
        tracing::warn!("{warning}");
    }
    let mut web = running.web(|| page::page(args.page_release.unwrap_or_else(page::release)))?;
    if let Some(warning) = web.as_ref().and_then(|web| running.hsts_warning(web)) {
        tracing::warn!("{warning}");
    }
    if args.until_joined
        && let Some(web) = &mut web
    {
        // The exit would cut an order off, so the service makes it.
        web.acme = None;
    }
    open_files();
    let is_added = !args.new
        && rustchat_setup::is_added_later(&running.keys.value)
        && !data::has_record(&running);
    let args = &ServeArgs { rejoin: args.rejoin || is_added, ..args.clone() };
    let Some((data, keys)) = prepare(&mut start, args, &running).await? else {
        return Ok(End::Done);
    };
    let security = match &keys {
        Some(identity) => Security::of(Some(identity.keys().fingerprint)),
        None => {
            tracing::warn!("no TLS: anybody on the network can read and change everything");
            Security::PLAIN
        }
    };
    let first_commands = rustchat_setup::invitations::commands(&running.keys.value)?;
    own_server::add(&running.own);
    let shards = watch::Sender::new(running.shards());
    let reload_failed = watch::Sender::new(false);
    let config =
        server_config(args, &running, &data, shards.subscribe(), reload_failed.subscribe())?;
    let config = ServerConfig { keys, first_commands, web: web.map(Arc::new), ..config };
    let (ready, listening) = oneshot::channel();
    let (pulse, pulses) = watch::channel(Liveness::default());
    let started = print_start(running.clone(), security, data.pristine, listening);
    let own = running.client_listen;
    let stop_joined = stop.clone();
    let announcement = Box::pin(async move {
        started.await;
        if args.rejoin {
            print_joined(own, security).await;
            *has_joined = true;
        }
        if args.until_joined {
            print_line("next: start its service");
            stop_joined.cancel();
        }
    });
    let served = Box::pin(server::run(
        config,
        Some(Arc::new(rustchat_admin::Admin::default())),
        stop.clone(),
        ready,
        pulse.clone(),
    ));
    let attend = ServerLoop {
        args,
        running,
        shards,
        reload_failed,
        log,
        manager,
        liveness: pulses,
        signals,
        hangups,
        stop,
    };
    let end = attend.run(served, announcement).await;
    drop(pulse);
    end.map_err(|failure| with_options(failure, &args.settings))
}

/// Errors about the data advise `rustchat serve --rejoin`, which needs the same options.
fn with_options(failure: Failure, settings: &SettingArgs) -> Failure {
    let options = settings.shell_options();
    if failure.kind != Kind::Data || options.is_empty() {
        return failure;
    }
    Failure::text(Kind::Data, format!("{failure}. Start it with these options again: {options}"))
}

/// Waits for the data (unless this is a first start) and then for the keys, before anything on disk
/// is changed. Returns `None` if the server is told to stop.
async fn prepare(
    start: &mut Start<'_>,
    args: &ServeArgs,
    running: &Effective,
) -> Result<Option<(Data, Option<Arc<TlsIdentity>>)>, Failure> {
    let ServeArgs { new, rejoin, .. } = *args;
    let of_data = running.clone();
    // A service manager gives up on a process that it cannot kill, and starts this one beside it.
    // Anybody else has started a second server by mistake, and gets an error.
    let is_service = start.manager.exists();
    let find = move || {
        if is_service {
            data::check_released(&of_data)?;
        }
        data::find(&of_data, new, rejoin)
    };
    let Some(data) = start.until("looking for the data", find).await? else { return Ok(None) };
    let had_data = !data.pristine;
    let of_keys = running.clone();
    let read = move || keys::of_server(&of_keys, had_data);
    let keys = start.until("reading the keys", read).await?;
    Ok(keys.map(|keys| (data, keys)))
}

/// Classifies configuration errors: only unresolved host names are worth a retry.
fn unready(errors: Vec<ConfigError>) -> Unready {
    let mut lines: Vec<_> = errors.iter().map(ToString::to_string).collect();
    lines.dedup();
    match errors.iter().all(ConfigError::is_temporary) {
        true => Unready::Late(lines.join("; ")),
        false => Unready::Wrong(errors.into()),
    }
}

/// Raises the limit of open files as far as the system allows: each client and each table of the
/// store needs one.
fn open_files() {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
    let limits = getrlimit(Resource::Nofile);
    if limits.current == limits.maximum {
        return;
    }
    if let Err(why) = setrlimit(Resource::Nofile, Rlimit { current: limits.maximum, ..limits }) {
        tracing::warn!(%why, "cannot raise the limit of open files (`ulimit -n`)");
    }
}

/// State of the main task while the server runs.
struct ServerLoop<'a> {
    args: &'a ServeArgs,
    running: Effective,
    shards: watch::Sender<ShardSettings>,
    reload_failed: watch::Sender<bool>,
    log: Log,
    manager: Manager,
    liveness: watch::Receiver<Liveness>,
    signals: Signals,
    hangups: Signals,
    stop: CancellationToken,
}

impl ServerLoop<'_> {
    /// Runs until the server has stopped, or the time for an orderly shutdown is over.
    async fn run(
        mut self,
        mut served: impl Future<Output = Result<(), ServeError>> + Unpin,
        mut announcement: impl Future<Output = ()> + Unpin,
    ) -> Outcome {
        let mut announced = false;
        let mut signalled = false;
        let mut reading: Option<JoinHandle<_>> = None;
        let mut deadline = None;
        loop {
            tokio::select! {
                end = &mut served => return Ok(end.map(|()| End::Done)?),
                () = &mut announcement, if !announced => announced = true,
                // `changed` fails only without a sender, and the caller keeps one.
                Ok(()) = self.liveness.changed() => {
                    let liveness = self.liveness.borrow_and_update().clone();
                    self.manager.on_liveness(&liveness);
                }
                () = self.hangups.next(), if reading.is_none() => {
                    self.manager.reloading();
                    let sources = self.args.settings.sources();
                    reading = Some(tokio::task::spawn_blocking(move || Effective::load(&sources)));
                }
                read = finished(&mut reading) => {
                    reading = None;
                    self.reload_failed.send_replace(read.is_err());
                    reload::apply(&mut self.running, read, &self.log);
                    self.shards.send_replace(self.running.shards());
                    self.manager.reloaded();
                }
                () = self.signals.next() => {
                    // `stop` has other causes too, so it does not show that a signal came before.
                    if std::mem::replace(&mut signalled, true) {
                        tracing::warn!("second signal, stopping at once");
                        return Ok(End::Done);
                    }
                    tracing::info!("signal received, handing over and shutting down");
                    self.stop.cancel();
                }
                () = self.stop.cancelled(), if deadline.is_none() => {
                    deadline = Some(Instant::now() + self.running.settings.shutdown_grace.value);
                    self.manager.stopping();
                }
                () = sleep_until(deadline.unwrap_or_else(Instant::now)), if deadline.is_some() => {
                    tracing::warn!("shutdown_grace is over, stopping at once");
                    return Ok(End::Done);
                }
            }
        }
    }
}

/// Waits for the new configuration; forever if none is being loaded.
async fn finished(
    reading: &mut Option<JoinHandle<Result<Effective, Vec<ConfigError>>>>,
) -> Result<Effective, Vec<ConfigError>> {
    match reading {
        None => std::future::pending().await,
        Some(task) => task.await.unwrap_or_else(|why| {
            let file = "the configuration".to_owned();
            Err(vec![ConfigError::File { file, text: format!("loading failed: {why}") }])
        }),
    }
}

fn start_log(running: &Effective) -> Result<Log, Failure> {
    let log = &running.settings.log;
    let setup = telemetry::Setup {
        level: log.level.value.clone(),
        json: match log.format.value {
            LogFormat::Auto => None,
            LogFormat::Text => Some(false),
            LogFormat::Json => Some(true),
        },
        dir: log.dir.as_ref().map(|dir| dir.value.clone()),
        keep: log.keep.value,
        quiet: raft::LOG_FILTER,
        cluster: running.nodes.cluster.clone(),
        node: running.own.node_id.0,
    };
    let dir = log.dir.as_ref().map(|dir| dir.origin.error(dir.value.display().to_string()));
    telemetry::server(setup).map_err(|why| match dir {
        Some(dir) => Failure::config(format!("{dir}: cannot write log files: {why}")),
        None => Failure::new(Kind::Io, why),
    })
}

fn server_config(
    args: &ServeArgs,
    running: &Effective,
    data: &Data,
    shards: watch::Receiver<ShardSettings>,
    reload_failed: watch::Receiver<bool>,
) -> Result<ServerConfig, ServeError> {
    let name = HostName::new(&running.own.listen);
    // Only the default admin address is derived from the host name.
    let admin_name =
        name.clone().filter(|_| running.settings.admin.is_none()).map(HostName::local_only);
    Ok(ServerConfig {
        cluster_name: running.nodes.cluster.clone(),
        cluster: data.cluster,
        founders: data.founders,
        founding_id: data.id,
        first_commands: Vec::new(),
        node_id: running.own.node_id,
        nodes: running.nodes.nodes.iter().map(Node::address).collect(),
        client_listen: ListenAddress::new(running.client_listen, name.clone()),
        peer_listen: ListenAddress::new(running.peer_listen, name),
        admin_listen: running.admin.value.map(|address| ListenAddress::new(address, admin_name)),
        irc_listen: running.settings.irc.value,
        irc_name: running.irc_name().value,
        hooks_listen: running.settings.hooks.value,
        web: None,
        public_certificate: running.public_certificate().map(Arc::new),
        gateways_off: running.gateways_off(),
        audit_days: running.settings.audit_days.value,
        keys: None,
        discovery_port: Some(running.nodes.discovery).filter(|port| *port > 0),
        links: running.settings.links.value.clone(),
        trust_new_links: running.settings.trust_new_links.value,
        data: running.data.value.clone(),
        store: match &running.store.value {
            StoreUrl::Embedded => StoreSpec::Embedded,
            StoreUrl::Mongo(url) => {
                StoreSpec::Mongo { url: url.clone(), driver: rustchat_cli_core::stores::mongo()? }
            }
        },
        rejoin: args.rejoin,
        snapshot_log_bytes: running.settings.snapshot_log_bytes.value,
        preferred_leader: running.settings.preferred_leader.value,
        file_rate: running.settings.file_rate.value,
        log_file_bytes: args.log_file_bytes.unwrap_or(limits::LOG_FILE_BYTES),
        shards,
        reload_failed,
        push: running.push(),
    })
}

/// Cancels `stop` when standard input closes, which happens however the parent process ends.
fn stop_with_stdin(stop: CancellationToken) {
    std::thread::spawn(move || {
        let mut stdin = std::io::stdin().lock();
        let mut ignored = [0; 256];
        while stdin.read(&mut ignored).is_ok_and(|count| count > 0) {}
        stop.cancel();
    });
}

/// Prints the server's address, then the cluster ID if the server is new, then the leader. Records
/// that the cluster exists.
async fn print_start(
    running: Effective,
    security: Security,
    pristine: bool,
    listening: oneshot::Receiver<()>,
) {
    if listening.await.is_err() {
        return;
    }
    let own = running.client_listen;
    let node_id = running.own.node_id;
    let cluster = &running.nodes.cluster;
    print_line(&format!("server {node_id} of cluster {cluster:?} listens on {own}"));
    if let Some(key) = security.expected {
        print_line(&format!("key {key}"));
    }
    let mut ask = tokio::time::interval(POLL_INTERVAL);
    ask.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        ask.tick().await;
        let report = own_report(own, security).await;
        let Some(now) = report.status else { continue };
        let Some(leader) = now.leader else { continue };
        if now.cluster == ClusterId::default() {
            continue;
        }
        if pristine && running.nodes.cluster_id.is_none() {
            print_line(&format!("for nodes.conf: cluster_id = \"{}\"", now.cluster));
        }
        print_line(&format!("server {leader} leads in term {}", now.term));
        if let Some(url) = now.web_urls.first() {
            print_line(&format!("the page for browsers is at {url}"));
        }
        if now.registration == "open" {
            print_line(
                "registration is open: anybody may register until you run `rustchat registration invite`",
            );
        }
        // Ignored: at worst, the cluster is not recorded.
        drop(tokio::task::spawn_blocking(move || data::write_record(&running, now.cluster)).await);
        return;
    }
}

async fn print_joined(own: SocketAddr, security: Security) {
    loop {
        let report = own_report(own, security).await;
        if let Some(status) = report.status
            && is_joined(&status)
        {
            return print_line(&format!("server {} has joined", status.node_id));
        }
        tokio::time::sleep(JOIN_POLL_INTERVAL).await;
    }
}

async fn own_report(listener: SocketAddr, security: Security) -> NodeReport {
    let mut address = listener;
    address.set_ip(reachable(listener.ip()));
    survey::ask(address.to_string(), POLL_INTERVAL * 10, None, security).await
}

fn print_line(line: &str) {
    let mut out = std::io::stdout().lock();
    // Ignored: the server keeps running without a reader of its standard output.
    drop(writeln!(out, "{line}").and_then(|()| out.flush()));
}

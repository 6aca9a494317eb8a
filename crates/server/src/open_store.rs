//! Opens a server's store: at the start, again after it was unavailable, and from scratch when
//! `--rejoin` replaces rejected data.

use super::acme::files::AcmeFiles;
use super::audit;
use super::config::{ServeError, ServerConfig, StoreSpec};
use super::integrity::statuses_of_others;
use super::liveness::{Liveness, alive_during};
use rustchat_os::threads::spawn_blocking;
use rustchat_report::shell;
use rustchat_store::disk::Disk;
use rustchat_store::driver::DatabaseDriver;
use rustchat_store::embedded::{self, Embedded};
use rustchat_store::location::DatabaseLocation;
use rustchat_store::{Store, StoreError};
use rustchat_wire::message::Status;
use std::io::ErrorKind;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

/// How often the other servers are asked for their leader.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

pub(super) struct OpenedStore {
    pub store: Arc<dyn Store>,
    /// The store is new, so `--rejoin` can join with it at once. Existing data is first checked by
    /// the other servers.
    pub fresh: bool,
}

enum Unopened {
    /// `--rejoin` replaces such data.
    Corrupt(String),
    Other(ServeError),
}

impl From<ServeError> for Unopened {
    fn from(error: ServeError) -> Self {
        Self::Other(error)
    }
}

impl From<StoreError> for Unopened {
    fn from(error: StoreError) -> Self {
        match error {
            StoreError::Corrupt(why) => Self::Corrupt(why.to_string()),
            other => Self::Other(other.into()),
        }
    }
}

impl From<Unopened> for ServeError {
    fn from(error: Unopened) -> Self {
        match error {
            Unopened::Corrupt(why) => Self::Data(why),
            Unopened::Other(error) => error,
        }
    }
}

/// Opens the store. `again` means that this process had it open before.
///
/// # Errors
/// [`ServeError::Unavailable`] can be retried; other errors are permanent.
pub(super) async fn open(
    config: &ServerConfig,
    again: bool,
    liveness: &watch::Sender<Liveness>,
) -> Result<OpenedStore, ServeError> {
    match try_open(config, again).await {
        Err(Unopened::Corrupt(why)) if config.rejoin && !again => {
            tracing::warn!(why, "the data is damaged");
            wait_until_dispensable(config, liveness).await?;
            Box::pin(open_replacement(config)).await
        }
        opened => Ok(opened?),
    }
}

async fn try_open(config: &ServerConfig, again: bool) -> Result<OpenedStore, Unopened> {
    let rejoin = config.rejoin && !again;
    match &config.store {
        StoreSpec::Open(store) => {
            // A store that cannot be written to is still unavailable.
            store.persist().await?;
            Ok(OpenedStore { store: Arc::clone(store), fresh: true })
        }
        StoreSpec::Embedded => {
            let config = config.clone();
            // On a blocking thread, since it waits for the disk.
            let opened = spawn_blocking(move || {
                embedded::release_spare(&config.data);
                if again { Ok(reopen_embedded(&config)?) } else { open_embedded(&config, rejoin) }
            });
            let failed = |why| ServeError::Failed(format!("opening the store: {why}"));
            let (store, fresh) = opened.await.map_err(failed)??;
            Ok(OpenedStore { store: Arc::new(store), fresh })
        }
        StoreSpec::Mongo { url, driver } => {
            let (store, fresh) =
                open_mongo(*driver, &database_location(config, url), rejoin, again).await?;
            Ok(OpenedStore { store, fresh })
        }
    }
}

/// Waits until the other servers have a leader without this one. Until then it could not join, and
/// its damaged data may have the only copy of acknowledged messages.
///
/// # Errors
/// There is no other server.
pub(super) async fn wait_until_dispensable(
    config: &ServerConfig,
    liveness: &watch::Sender<Liveness>,
) -> Result<(), ServeError> {
    const ALONE: &str = "the data is damaged, and nodes.conf names no other server to copy it \
        from: restore a backup with `rustchat backup restore`";
    const WAITING: &str = "the damaged data stays until the other servers have a leader: start \
        them. If a majority is lost for good, see `rustchat recover --help`";
    let servers = &config.nodes;
    if servers.len() == 1 {
        return Err(ServeError::Data(ALONE.to_owned()));
    }
    let has_leader = |other: &Status| {
        other.leader.is_some_and(|leader| leader != config.node_id) && 2 * other.live > other.voters
    };
    let wait = async {
        while !statuses_of_others(servers, config.node_id, config.security())
            .await
            .iter()
            .any(has_leader)
        {
            if liveness.borrow().unavailable.is_none() {
                tracing::warn!("{WAITING}");
                liveness.send_modify(|liveness| liveness.unavailable = Some(WAITING.to_owned()));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    alive_during(liveness, wait).await;
    liveness.send_modify(|liveness| liveness.unavailable = None);
    Ok(())
}

/// Moves rejected data aside and opens an empty store in its place.
///
/// # Errors
/// See [`open`].
pub(super) async fn open_replacement(config: &ServerConfig) -> Result<OpenedStore, ServeError> {
    match &config.store {
        StoreSpec::Open(_) => {}
        StoreSpec::Embedded => {
            let dir = config.data.clone();
            let moved = spawn_blocking(move || move_aside(&dir)).await;
            moved.map_err(|why| ServeError::Failed(format!("moving the data aside: {why}")))??;
        }
        StoreSpec::Mongo { url, driver } => {
            move_documents_aside(*driver, &database_location(config, url)).await?
        }
    }
    Ok(try_open(config, false).await?)
}

pub(super) fn database_location(config: &ServerConfig, url: &str) -> DatabaseLocation {
    DatabaseLocation {
        url: url.to_owned(),
        cluster_name: config.cluster_name.clone(),
        cluster: config.cluster,
        node_id: config.node_id,
    }
}

/// With `rejoin`, data of another cluster than `nodes.conf` names is opened: the other servers know
/// which of the two is right.
async fn open_mongo(
    driver: &dyn DatabaseDriver,
    location: &DatabaseLocation,
    rejoin: bool,
    again: bool,
) -> Result<(Arc<dyn Store>, bool), StoreError> {
    if again {
        return Ok((driver.reopen(location).await?, false));
    }
    if !rejoin {
        return Ok((driver.open(location).await?, false));
    }
    let fresh = driver.is_empty(location).await?;
    match driver.open(location).await {
        Err(StoreError::NotOurs(_)) if location.cluster.is_some() => {
            let any = DatabaseLocation { cluster: None, ..location.clone() };
            Ok((driver.open(&any).await?, false))
        }
        opened => Ok((opened?, fresh)),
    }
}

async fn move_documents_aside(
    driver: &dyn DatabaseDriver,
    location: &DatabaseLocation,
) -> Result<(), StoreError> {
    if let Some(to) =
        driver.move_aside(&DatabaseLocation { cluster: None, ..location.clone() }).await?
    {
        tracing::warn!(to, "moved the old data aside; joining as a new member");
    }
    Ok(())
}

/// Like [`open_mongo`], for the embedded store.
fn open_embedded(config: &ServerConfig, rejoin: bool) -> Result<(Embedded, bool), Unopened> {
    let dir = &config.data;
    let open = |cluster| {
        embedded::open_with(dir, config.node_id, cluster, config.log_file_bytes)?.with_spare()
    };
    let fresh = !dir.join("identity").exists();
    match open(config.cluster) {
        Err(StoreError::Corrupt(why)) => Err(Unopened::Corrupt(why.to_string())),
        Err(StoreError::NotOurs(_)) if rejoin && config.cluster.is_some() => {
            Ok((open(None).map_err(|why| explained(dir, why))?, false))
        }
        opened => Ok((opened.map_err(|why| explained(dir, why))?, fresh)),
    }
}

/// Opens the embedded store after its disk was full, if there is space now.
fn reopen_embedded(config: &ServerConfig) -> Result<(Embedded, bool), ServeError> {
    let dir = &config.data;
    let full = || ServeError::Unavailable(format!("the disk of {} is full", dir.display()));
    if Disk::of(dir).is_some_and(|disk| disk.is_exhausted()) {
        return Err(full());
    }
    match open_embedded(config, false).map_err(ServeError::from) {
        Err(ServeError::Disk(_)) if Disk::is_spent(dir) => Err(full()),
        opened => opened,
    }
}

fn move_aside(dir: &Path) -> Result<(), ServeError> {
    let moved = embedded::move_aside(dir).map_err(|why| explained(dir, why))?;
    tracing::warn!(to = %moved.to.display(), "moved the old data aside; joining as a new member");
    if let Err(error) = keep_local_files(&moved.to, dir) {
        tracing::warn!(%error, "the audit trail or acme/ stays with the old data");
    }
    Ok(())
}

/// Takes over from a data directory that was moved aside what no other server and no backup has.
/// This blocks on the disk.
pub fn keep_local_files(old: &Path, new: &Path) -> std::io::Result<()> {
    let trail = audit::keep_trail(old, new);
    AcmeFiles::in_data(old).move_to(new).and(trail)
}

/// Adds to an I/O error what failed and what to do.
fn explained(dir: &Path, error: StoreError) -> ServeError {
    let StoreError::Io(error) = error else { return error.into() };
    let shown = dir.display();
    let text = match error.kind() {
        ErrorKind::PermissionDenied => {
            let uid = rustix::process::getuid().as_raw();
            let quoted = shell::word(&dir.to_string_lossy());
            format!("user {uid} cannot write to {shown}: run `chown -R {uid} {quoted}`")
        }
        _ if error.raw_os_error() == Some(rustix::io::Errno::MFILE.raw_os_error()) => format!(
            "opening the data in {shown}: {error}. Allow at least 1024 open files (`ulimit -n`, \
             LimitNOFILE= in a unit)"
        ),
        _ => format!("opening the data in {shown}: {error}"),
    };
    ServeError::Disk(text)
}

//! Finds a server's data, and decides what missing data means: a first start, a disk that is not
//! mounted, or a loss. Only a first start may initialize a cluster.

use super::effective_config::Effective;
use super::installed::STATE_DIR;
use super::unready::Unready;
use crate::config::StoreUrl;
use crate::config::founded::{self, Founded};
use crate::console::shell;
use crate::outcome::Failure;
use rustchat_chat::ids::ClusterId;
use rustchat_net::tls::{self, KeyOrigin};
use rustchat_raft::Founders;
use rustix::fs::Access;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

/// Keys older than this were most likely made for a cluster that exists already.
const NEW_KEYS: Duration = Duration::from_secs(7 * 24 * 3600);

const ADVICE: &str =
    "bring the data back, or start a new, empty cluster with `rustchat serve --new`";

/// The state of the data when a server starts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Data {
    /// There is no data: this is the first start, or the data comes from the other servers.
    pub pristine: bool,
    /// Who may initialize the cluster.
    pub founders: Founders,
    /// ID for the new cluster; `None` for a random one.
    pub id: Option<ClusterId>,
    /// ID of the cluster if it is known to exist.
    pub cluster: Option<ClusterId>,
}

/// The facts from which a server without data decides whether to initialize a cluster.
#[derive(Clone, Debug, Default)]
struct FoundingFacts {
    data: PathBuf,
    servers: usize,
    /// `serve --new`.
    new: bool,
    rejoin: bool,
    /// `cluster_id` of `nodes.conf`.
    named: Option<[u8; 16]>,
    /// The cluster that the keys were made for, and their age.
    keys: Option<(KeyOrigin, Duration)>,
    /// The record of the cluster that this server wrote when it had data, and its file.
    record: Option<(Founded, PathBuf)>,
    record_copies: Vec<PathBuf>,
    /// Mount point of the file system on which the data directory would be created now.
    mount: Option<PathBuf>,
    /// Another directory with data of this server, and the name of the cluster it belongs to.
    elsewhere: Option<(PathBuf, String)>,
    cluster_name: String,
}

impl FoundingFacts {
    fn id_in_keys(&self) -> Option<[u8; 16]> {
        self.keys.map(|(origin, _)| origin.cluster)
    }
}

/// Finds the data of the server that starts. Fails if the data is not where it was.
pub fn find(running: &Effective, new: bool, rejoin: bool) -> Result<Data, Unready> {
    let dir = &running.data.value;
    let embedded = is_embedded(running);
    let named = running.nodes.cluster_id;
    let there = embedded && holds_data(dir)?;
    // A database is opened later, so whether it holds data is not known yet. The server counts as
    // new until nodes.conf has the cluster ID, so that `serve` prints the ID for that file.
    let usual = Data {
        pristine: if embedded { !there } else { named.is_none() },
        founders: Founders::Majority,
        id: None,
        cluster: named.map(ClusterId),
    };
    if there {
        return Ok(usual);
    }
    let now = SystemTime::now();
    let data = founded::absolute(dir);
    let mut records = read_records(running).into_iter();
    let record = records.next();
    let facts = FoundingFacts {
        servers: running.nodes.nodes.len(),
        new,
        rejoin,
        named,
        keys: tls::origin_of(&running.keys.value).map(|origin| (origin, origin.age(now))),
        mount: founded::mount_of(dir),
        elsewhere: elsewhere(running, record.as_ref().map(|(record, _)| record)),
        cluster_name: running.nodes.cluster.clone(),
        record,
        record_copies: records.map(|(_, file)| file).collect(),
        data,
    };
    decide(&facts, embedded, usual)
}

/// Checks that no other process holds the embedded store.
///
/// # Errors
///
/// A process uses the data.
pub fn check_released(running: &Effective) -> Result<(), Unready> {
    if !is_embedded(running) {
        return Ok(());
    }
    rustchat_store::embedded::check_unused(&running.data.value).map_err(|in_use| {
        Unready::Late(format!("{in_use}. A process whose disk hangs exits when the disk responds"))
    })
}

fn is_embedded(running: &Effective) -> bool {
    running.store.value == StoreUrl::Embedded
}

/// Location of the data, without passwords.
fn location(running: &Effective) -> PathBuf {
    match is_embedded(running) {
        true => founded::absolute(&running.data.value),
        false => running.store.value.to_string().into(),
    }
}

/// Whether the directory holds a store.
fn holds_data(dir: &Path) -> Result<bool, Unready> {
    let shown = dir.display();
    match (fs::metadata(dir), fs::read_link(dir)) {
        (Ok(found), _) if !found.is_dir() => Err(Unready::Wrong(Failure::config(format!(
            "{shown} is a file, not a directory: name another place for the data with --data"
        )))),
        (Ok(_), _) => Ok(dir.join("identity").exists() || has_entries(&dir.join("log"))),
        (Err(_), Ok(target)) => Err(Unready::Late(format!(
            "{shown} is a link to {}, which is not there: is its disk mounted?",
            target.display()
        ))),
        (Err(why), _) if why.kind() == std::io::ErrorKind::NotADirectory => {
            Err(Unready::Wrong(Failure::config(format!(
                "the directory {shown} cannot be made: a part of that path is a file"
            ))))
        }
        (Err(_), _) => Ok(false),
    }
}

/// Returns warnings about the data, and about a missing cluster ID in `nodes.conf`. Fails if this
/// user may not access the data.
pub fn check(running: &Effective) -> Result<Vec<String>, Failure> {
    let mut warnings = Vec::new();
    let named = running.nodes.cluster_id.is_some() || running.file.is_none();
    if !named && tls::origin_of(&running.keys.value).is_none() {
        warnings.push(
            "nodes.conf has no `cluster_id`: without it, servers that lost their disks could start a \
             second, empty cluster. `rustchat status --json` prints the ID"
                .to_owned(),
        );
    }
    match find(running, false, false) {
        Ok(data) if data.founders == Founders::Nobody && is_embedded(running) => {
            warnings.push(format!(
                "the data of this server is gone: there is none in {}",
                running.data.value.display()
            ))
        }
        Ok(_) => {}
        Err(Unready::Late(why)) => warnings.push(why),
        // Only a warning: the configuration may be right, and the data in the wrong directory.
        Err(Unready::Wrong(why)) => warnings.push(why.to_string()),
    }
    let dir = &running.data.value;
    let access = Access::READ_OK | Access::WRITE_OK | Access::EXEC_OK;
    if is_embedded(running) && dir.is_dir() && rustix::fs::access(dir, access).is_err() {
        let uid = rustix::process::getuid().as_raw();
        let dir = shell::path(dir);
        let text = format!("user {uid} may not write the data in {dir}: chown -R {uid} {dir}");
        return Err(Failure::config(text));
    }
    Ok(warnings)
}

fn has_entries(dir: &Path) -> bool {
    fs::read_dir(dir).is_ok_and(|mut entries| entries.next().is_some())
}

/// The files in which this server records that its cluster exists.
fn record_files(running: &Effective) -> Vec<PathBuf> {
    let mut files = Vec::new();
    let secured = !running.settings.insecure_plain.value;
    if secured {
        files.push(founded::beside_keys(&running.keys.value, running.own.node_id));
    }
    // The directory of the keys may be read-only, or be on the data's disk and get lost with it.
    if (secured && is_embedded(running)) || running.file.is_none() {
        files.extend(founded::of_user(&running.data.value));
    }
    files
}

fn read_records(running: &Effective) -> Vec<(Founded, PathBuf)> {
    let mut files = record_files(running);
    // Root's checks must see the same records as the service.
    if is_embedded(running) {
        files.push(founded::in_home(STATE_DIR.as_ref(), &running.data.value));
        files.dedup();
    }
    let key = tls::authority_of(&running.keys.value).ok().map(|key| key.to_string());
    // A record with another key belongs to an earlier cluster.
    let ours = |record: &Founded| key.as_ref().is_none_or(|key| *key == record.key);
    let found = |file: PathBuf| Some((Founded::read(&file).filter(ours)?, file));
    files.into_iter().filter_map(found).collect()
}

/// Whether this server has ever been a member of its cluster, as far as it has recorded that.
pub fn has_record(running: &Effective) -> bool {
    !read_records(running).is_empty()
}

/// Records that the cluster exists, and where its data is.
pub fn write_record(running: &Effective, cluster: ClusterId) {
    let key = tls::authority_of(&running.keys.value).map(|key| key.to_string());
    let record = Founded {
        cluster: running.nodes.cluster.clone(),
        cluster_id: cluster.to_string(),
        key: key.unwrap_or_default(),
        data: location(running),
        mount: if is_embedded(running) { founded::mount_of(&running.data.value) } else { None },
    };
    let mut files = record_files(running);
    // Other commands find this one also if the directory of the keys is read-only.
    let of_database = founded::of_database(&running.data.value);
    if is_embedded(running) {
        drop(fs::remove_file(of_database));
    } else {
        files.push(of_database);
    }
    for file in files {
        if let Err(why) = record.write(&file) {
            // Not a warning: the directory of the keys may be read-only on purpose.
            tracing::debug!(file = %file.display(), %why, "cannot record that the cluster exists");
        }
    }
}

/// Finds data of this server in another directory: the one it recorded, or the one for the name
/// that the cluster had when its keys were made.
fn elsewhere(running: &Effective, record: Option<&Founded>) -> Option<(PathBuf, String)> {
    let own = founded::absolute(&running.data.value);
    let recorded = record.map(|record| (record.data.clone(), record.cluster.clone()));
    let named = || {
        let name = tls::cluster_of(&running.keys.value)?;
        let node_id = own.file_name()?;
        Some((own.parent()?.parent()?.join(&name).join(node_id), name))
    };
    let is_there = |(dir, _): &(PathBuf, String)| *dir != own && dir.join("identity").exists();
    recorded.filter(is_there).or_else(|| named().filter(is_there))
}

/// Decides what a server without data may do. `usual` is the answer if no fact speaks against it.
/// Only with the `embedded` store is it certain that there is no data: a database is opened later.
fn decide(facts: &FoundingFacts, embedded: bool, usual: Data) -> Result<Data, Unready> {
    if embedded && !facts.new {
        check_mounted(facts)?;
    }
    if facts.rejoin {
        return Ok(usual);
    }
    if facts.new {
        return Ok(Data { cluster: None, id: id_of_new_cluster(facts)?, ..usual });
    }
    if embedded && let Some((there, name)) = &facts.elsewhere {
        return Err(Unready::Wrong(Failure::config(moved(facts, there, name))));
    }
    // No other server could bring the data back, so this one waits for an administrator.
    let is_alone = facts.servers == 1 && embedded;
    let Some((record, _)) = &facts.record else { return first_start(facts, is_alone, usual) };
    let loss = describe_loss(facts, record);
    if is_alone {
        return Err(Unready::Late(format!("{loss}: {ADVICE}")));
    }
    if embedded {
        tracing::warn!("{loss}");
    }
    Ok(Data { founders: Founders::Nobody, ..usual })
}

/// Data on a disk that is not mounted yet is not lost, and must not be replaced.
fn check_mounted(facts: &FoundingFacts) -> Result<(), Unready> {
    if let Some((Founded { mount: Some(mount), .. }, file)) = &facts.record
        && facts.mount.as_ref().is_some_and(|now| now != mount)
    {
        let files = [file].into_iter().chain(&facts.record_copies);
        let files: Vec<_> = files.map(|file| file.display().to_string()).collect();
        return Err(Unready::Late(format!(
            "the disk with the data of this server is not mounted: {} was on {}. If that disk is \
             permanently lost, remove {}",
            facts.data.display(),
            mount.display(),
            files.join(" and ")
        )));
    }
    Ok(())
}

/// An ID that clients know is never reused for a new, empty history. `None` means a random one.
fn id_of_new_cluster(facts: &FoundingFacts) -> Result<Option<ClusterId>, Failure> {
    let id = if facts.record.is_none() { facts.id_in_keys() } else { None };
    if facts.named.is_some() && facts.named != id {
        return Err(Failure::config(
            "--new starts a new cluster, but nodes.conf has the ID of the old one: remove the \
             line with `cluster_id` on every server",
        ));
    }
    Ok(id.map(ClusterId))
}

/// For a server that has no record of earlier data.
fn first_start(facts: &FoundingFacts, is_alone: bool, usual: Data) -> Result<Data, Unready> {
    let cluster_exists = facts.named.is_some() && facts.named != facts.id_in_keys();
    if cluster_exists && is_alone {
        return Err(Unready::Late(format!(
            "nodes.conf has the ID of a cluster that exists, but there is no data of it in {}: \
             {ADVICE}",
            facts.data.display()
        )));
    }
    if cluster_exists {
        return Ok(usual);
    }
    // If the cluster may exist, only all servers together can tell that none of them has data.
    let may_exist = facts.named.is_some() || facts.keys.is_some_and(|(_, age)| age > NEW_KEYS);
    let founders = if may_exist { Founders::All } else { usual.founders };
    Ok(Data { founders, id: facts.id_in_keys().map(ClusterId), ..usual })
}

fn describe_loss(facts: &FoundingFacts, record: &Founded) -> String {
    let Founded { cluster, cluster_id, data, .. } = record;
    format!(
        "there is no data in {}, but this server belongs to cluster {cluster:?} ({cluster_id}) and \
         had its data in {}",
        facts.data.display(),
        data.display()
    )
}

fn moved(facts: &FoundingFacts, there: &Path, name: &str) -> String {
    let own = facts.data.display();
    let there = there.display();
    let now = &facts.cluster_name;
    let advice = format!(
        "move that directory to {own}, name it with --data, or start a new, empty cluster with \
         `rustchat serve --new`"
    );
    if name == now {
        return format!("the data of this server is in {there}, not in {own}: {advice}");
    }
    format!(
        "nodes.conf names the cluster {now:?}, but this server has data of cluster {name:?} in \
         {there}, and none in {own}: write cluster = {name:?} again, {advice}"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn usual() -> Data {
        Data { pristine: true, founders: Founders::Majority, id: None, cluster: None }
    }

    fn keys(days: u32) -> Option<(KeyOrigin, Duration)> {
        let dir = tempfile::tempdir().unwrap();
        tls::make_keys(dir.path(), "west", SystemTime::now()).unwrap();
        Some((tls::origin_of(dir.path()).unwrap(), days * Duration::from_secs(24 * 3600)))
    }

    fn founded_record() -> Option<(Founded, PathBuf)> {
        let record = Founded {
            cluster: "west".into(),
            cluster_id: "7".repeat(32),
            key: "k".into(),
            data: "/srv/west/1".into(),
            mount: Some("/srv".into()),
        };
        Some((record, "/keys/node-1.founded".into()))
    }

    /// The decision in one word: who may initialize the cluster, or the kind of error.
    fn judged(facts: &FoundingFacts) -> (&'static str, String) {
        let usual = Data { cluster: facts.named.map(ClusterId), ..usual() };
        match decide(facts, true, usual) {
            Ok(Data { founders: Founders::Majority, cluster: None, .. }) => ("majority", "".into()),
            Ok(Data { founders: Founders::Majority, .. }) => ("others", "".into()),
            Ok(Data { founders: Founders::All, .. }) => ("all", "".into()),
            Ok(Data { founders: Founders::Nobody, .. }) => ("nobody", "".into()),
            Err(Unready::Late(why)) => ("late", why),
            Err(Unready::Wrong(why)) => ("wrong", why.to_string()),
        }
    }

    #[test]
    fn only_a_first_start_founds_a_cluster() {
        let mount = Some(PathBuf::from("/srv"));
        let three = FoundingFacts {
            servers: 3,
            mount,
            data: "/srv/west/1".into(),
            ..FoundingFacts::default()
        };
        let one = FoundingFacts { servers: 1, ..three.clone() };
        let fresh = keys(0);
        let id = fresh.map(|(origin, _)| origin.cluster);
        let elsewhere = Some((PathBuf::from("/srv/team/1"), "team".to_owned()));
        for (what, facts, expected) in [
            ("keys of an earlier program", three.clone(), "majority"),
            ("new keys", FoundingFacts { keys: fresh, ..three.clone() }, "majority"),
            ("old keys", FoundingFacts { keys: keys(30), ..three.clone() }, "all"),
            ("new keys, id", FoundingFacts { keys: fresh, named: id, ..three.clone() }, "all"),
            (
                "another id",
                FoundingFacts { keys: fresh, named: Some([1; 16]), ..three.clone() },
                "others",
            ),
            ("it had data", FoundingFacts { record: founded_record(), ..three.clone() }, "nobody"),
            (
                "not mounted",
                FoundingFacts {
                    record: founded_record(),
                    mount: Some("/".into()),
                    ..three.clone()
                },
                "late",
            ),
            ("renamed", FoundingFacts { elsewhere: elsewhere.clone(), ..three.clone() }, "wrong"),
            ("alone", FoundingFacts { keys: fresh, ..one.clone() }, "majority"),
            ("alone, id", FoundingFacts { keys: fresh, named: id, ..one.clone() }, "all"),
            ("alone, old keys", FoundingFacts { keys: keys(30), ..one.clone() }, "all"),
            ("alone, another id", FoundingFacts { named: Some([1; 16]), ..one.clone() }, "late"),
            ("alone, had data", FoundingFacts { record: founded_record(), ..one.clone() }, "late"),
            (
                "rejoins",
                FoundingFacts { record: founded_record(), rejoin: true, ..three.clone() },
                "majority",
            ),
        ] {
            let (got, why) = judged(&facts);
            assert_eq!(got, expected, "{what}: {why}");
            let asked = judged(&FoundingFacts { new: true, ..facts.clone() }).0;
            let stale = facts.named.is_some_and(|named| Some(named) != id);
            assert_eq!(asked, if stale { "wrong" } else { "majority" }, "{what}, --new");
        }
        let (_, why) = judged(&FoundingFacts { elsewhere, ..three });
        assert!(why.contains("data of cluster \"team\" in /srv/team/1"), "{why}");
    }

    #[test]
    fn an_id_that_had_a_history_does_not_come_back() {
        let facts =
            FoundingFacts { servers: 1, new: true, keys: keys(0), ..FoundingFacts::default() };
        assert!(decide(&facts, true, usual()).unwrap().id.is_some());
        let lost = FoundingFacts { record: founded_record(), ..facts };
        assert_eq!(decide(&lost, true, usual()).unwrap().id, None);
    }
}

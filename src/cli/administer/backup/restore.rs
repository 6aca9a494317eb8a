//! `rustchat backup restore`: verifies a backup and starts a new cluster from it, without
//! overwriting any data.

use super::args::RestoreArgs;
use super::recipients;
use super::report::{document, summary};
use rustchat_backup::recovery::rollback;
use rustchat_backup::{Checked, NewCluster};
use rustchat_chat::links::Link;
use rustchat_chat::shards::SLOTS;
use rustchat_chat::state::State;
use rustchat_chat::text::time::rfc3339;
use rustchat_cli_core::backup_file::{Identities, Verified, open_with, verify};
use rustchat_cli_core::console::json::print_json_line;
use rustchat_cli_core::console::output::{print_line, warn};
use rustchat_cli_core::console::shell;
use rustchat_cli_core::machine::data_location::{ServerData, refused, with_store};
use rustchat_cli_core::machine::data_owner::KeepOwner;
use rustchat_cli_core::machine::reserve::{Reserve, check_database};
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_cli_core::runtime::wait_for;
use rustchat_cli_core::stores;
use rustchat_net::tls::{KeysError, authority_of};
use rustchat_server::{keep_local_files, succession};
use rustchat_store::check::DataLocation;
use rustchat_store::{Store, StoreError, embedded};
use rustchat_wire::message::host_port;
use serde_json::json;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tokio::task::spawn_blocking;

pub(super) fn run(args: &RestoreArgs) -> Outcome {
    let file = &args.file;
    let identities = Identities::read(&args.read.identity)?;
    let Verified { checked, bytes } = verify(file, &identities)?;
    if checked.head.is_partial() && !args.partial_ok {
        let text = format!(
            "{} has only {} of {SLOTS} slots of the history: restore a whole backup, or this one \
             with --partial-ok and then add those of the other servers with `rustchat backup merge`",
            file.display(),
            checked.head.slots().len()
        );
        return Err(Failure::text(Kind::Refused, text));
    }
    let target = target(args)?;
    let location = &target.found.location;
    let new = &target.new;
    let _owner = KeepOwner::of_data(location);
    let old = if args.move_aside { later_state(location, &checked) } else { None };
    let reserve = Reserve::of_store(location);
    let from = reserve.limit(open_with(file, &identities, "restoring")?);
    let (moved, state) = wait_for(async {
        match location {
            DataLocation::Directory(_) => reserve.check(embedded::bytes_to_import(bytes))?,
            DataLocation::Database(database) => check_database(database, |_| bytes).await?,
        }
        let moved = make_empty(location, args.move_aside).await?;
        let state = with_store(location, new.own.node_id, |store| fill(from, store, new.clone()));
        Ok((moved, state.await?))
    })?;
    let keys = recipients::choose(&checked.head, identities.opening(file), old.as_ref());
    let undone = old.map(|old| rollback::regained(&old, &state)).unwrap_or_default();
    let mut notes = notes(args, &target, &checked, &state, &undone);
    let mut warnings = warnings(args, &target);
    if !keys.is_empty() {
        let advice = recipients::advice(&keys);
        match local_dir(args, &target).and_then(|dir| recipients::record(&dir, &keys)) {
            Ok(()) => notes.insert(0, format!("nightly backups stay encrypted; {advice}")),
            Err(why) => warnings
                .push(format!("nightly backups may not be encrypted ({:#}); {advice}", why.error)),
        }
    }
    if args.read.json {
        let mut consequences = rolled_back(&checked, &state, &undone);
        if args.successor {
            consequences.extend(link_advice(&target, &state));
        }
        return print_json_line(json!({
            "backup": document(file, &checked),
            "cluster": { "copy": !args.successor, "id": new.id.to_string(), "name": new.name },
            "consequences": consequences,
            "moved_aside": moved, "node": new.own.node_id.to_string(), "notes": notes,
            "undone": undone, "warnings": warnings,
        }));
    }
    if let Some(moved) = moved {
        print_line(&format!("the old data was moved to {moved}"))?;
        print_line("no deletion reaches it: delete it once the cluster has a new backup")?;
    }
    print_line(&format!("restored {}", summary(&checked)))?;
    print_line(&format!("this is a new cluster; server {} is its only member", new.own.node_id))?;
    print_line(&format!("for nodes.conf: cluster_id = \"{}\"", new.id))?;
    warnings.iter().for_each(|text| warn(text));
    for line in notes {
        print_line(&line)?;
    }
    Ok(End::Done)
}

/// The server's data directory, which it also has with a database.
fn local_dir(args: &RestoreArgs, target: &RestoreTarget) -> Result<PathBuf, Failure> {
    match (&target.found.location, &args.location.store.data) {
        (DataLocation::Directory(dir), _) | (_, Some(dir)) => Ok(dir.clone()),
        (DataLocation::Database(_), None) => {
            let machine = args.location.machine()?;
            machine.data(&machine.nodes()?, target.new.own.node_id)
        }
    }
}

/// The problems on this machine that the first start would run into.
fn warnings(args: &RestoreArgs, target: &RestoreTarget) -> Vec<String> {
    let mut all = Vec::new();
    if target.names_another {
        let text = "nodes.conf has the ID of the old cluster: no server starts until you change it";
        all.push(text.to_owned());
    }
    if let Some(missing) = &target.keys {
        all.push(format!(
            "{} is missing: a backup has no keys. Copy the old cluster's keys there before the \
             first start: clients refuse a cluster of this name with other keys",
            missing.display()
        ));
    }
    if target.lists_others && !args.successor {
        let text =
            "nodes.conf lists other servers, which the copy would dial: remove the original's";
        all.push(text.to_owned());
    }
    all
}

/// The access that has come back, and the next steps.
fn notes(
    args: &RestoreArgs,
    target: &RestoreTarget,
    checked: &Checked,
    state: &State,
    undone: &[String],
) -> Vec<String> {
    let mut lines = Vec::new();
    if checked.head.is_partial() {
        let options = shell::words(&target.found.options);
        lines.push(format!(
            "first: add the rest of the history with `rustchat backup merge {options}FILE...`"
        ));
    }
    lines.extend(rolled_back(checked, state, undone));
    let push = &state.meta().push;
    if push.is_paused && !push.key.0.is_empty() {
        lines.push(match args.successor {
            true => "push is paused: once the cluster runs, run `rustchat push resume`".to_owned(),
            false => "push is paused; `rustchat push resume` would ring real phones".to_owned(),
        });
    }
    let own = &target.new.own;
    let address = shell::word(&host_port(&own.host, own.client));
    if !args.successor {
        let id = target.new.id;
        lines.extend([
            "next: start it".to_owned(),
            "it is a copy for inspection: clients neither find it nor switch to it".to_owned(),
            format!("to inspect it: rustchat chat --server {address} --cluster {id}"),
            "to replace the old cluster with it: restore again with --successor".to_owned(),
        ]);
        return lines;
    }
    lines.extend(link_advice(target, state));
    let others = "; then, on every other server: rustchat serve --rejoin";
    lines.push(format!("next: start it{}", if target.lists_others { others } else { "" }));
    lines.push("clients of the old cluster switch to this one by themselves".to_owned());
    lines
}

fn rolled_back(checked: &Checked, state: &State, undone: &[String]) -> Vec<String> {
    let mut lines = rollback::access(state, &rfc3339(checked.head.at_ms));
    lines.extend(undone.iter().map(|line| format!("undone: {line}")));
    lines
}

fn link_advice(target: &RestoreTarget, state: &State) -> Option<String> {
    let address = shell::word(&host_port(&target.new.own.host, target.new.own.client));
    state.links().any(Link::is_open).then(|| {
        format!(
            "the administrators of linked clusters must run `rustchat link trust {address}` again"
        )
    })
}

/// The state in the data that the restore replaces, if it is readable and later than the backup.
fn later_state(location: &DataLocation, backup: &Checked) -> Option<State> {
    let read = || {
        let survey = stores::survey(location).ok()?;
        let is_ahead = survey.meta.cluster.to_string() == backup.head.cluster
            && survey.bounds.last.is_some_and(|last| last.index > backup.head.applied.index);
        let state = rollback::latest_state(survey);
        (is_ahead || state.meta().last_at_ms > backup.head.at_ms).then_some(state)
    };
    // On a thread, because a log entry whose apply panics must not prevent the restore.
    std::thread::scope(|scope| scope.spawn(read).join().ok().flatten())
}

/// The place to restore to, and the identity of the new cluster.
struct RestoreTarget {
    found: ServerData,
    new: NewCluster,
    /// Whether `nodes.conf` has a `cluster_id`, which is that of the old cluster.
    names_another: bool,
    /// Whether `nodes.conf` lists more than this server.
    lists_others: bool,
    /// The directory where the cluster's keys should be, if they are missing.
    keys: Option<PathBuf>,
}

fn target(args: &RestoreArgs) -> Result<RestoreTarget, Failure> {
    let machine = args.location.machine()?;
    let nodes = machine.nodes()?;
    let own = machine.own(&nodes, args.location.node)?;
    let mut found = args.location.find()?;
    let new = NewCluster {
        id: if args.successor { succession::successor() } else { succession::copy() },
        name: nodes.cluster.clone(),
        own: own.address(),
        skip: args.bump,
    };
    if let DataLocation::Database(database) = &mut found.location {
        // The new cluster gets another ID, so none is expected in the database.
        database.cluster = None;
    }
    // Without a nodes.conf, the server creates its own keys.
    let keys = machine.keys();
    let keys = keys.filter(|dir| matches!(authority_of(dir), Err(KeysError::Missing(_))));
    let names_another = nodes.cluster_id.is_some();
    let lists_others = nodes.nodes.len() > 1;
    Ok(RestoreTarget { found, new, names_another, lists_others, keys })
}

/// Fails unless `location` is empty or may be moved aside. Returns the new name of the old data.
async fn make_empty(location: &DataLocation, move_aside: bool) -> Result<Option<String>, Failure> {
    let (name, is_empty) = match location {
        DataLocation::Directory(dir) => (dir.display().to_string(), is_empty(dir)?),
        DataLocation::Database(database) => (
            "the database".to_owned(),
            stores::mongo().map_err(refused)?.is_empty(database).await.map_err(refused)?,
        ),
    };
    if is_empty {
        return Ok(None);
    }
    if !move_aside {
        let text = format!("{name} is not empty; --move-aside moves the old data out of the way");
        return Err(Failure::text(Kind::Refused, text));
    }
    match location {
        DataLocation::Directory(dir) => {
            let old = embedded::move_aside(dir).map_err(refused)?.to;
            if let Err(why) = keep_local_files(&old, dir) {
                warn(&format!("the audit trail or acme/ stays in {}: {why}", old.display()));
            }
            Ok(Some(old.display().to_string()))
        }
        DataLocation::Database(database) => {
            let moved =
                stores::mongo().map_err(refused)?.move_aside(database).await.map_err(refused)?;
            let foreign = "the database holds data that is not a rustchat server's";
            moved.map(Some).ok_or_else(|| Failure::text(Kind::Refused, foreign))
        }
    }
}

fn is_empty(dir: &Path) -> Result<bool, StoreError> {
    match std::fs::read_dir(dir) {
        Ok(mut files) => Ok(files.next().is_none()),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(true),
        Err(error) => Err(error.into()),
    }
}

/// Returns the restored state.
async fn fill(
    from: impl Read + Send + 'static,
    store: Arc<dyn Store>,
    new: NewCluster,
) -> Result<State, Failure> {
    let to = Arc::clone(&store);
    let restored = spawn_blocking(move || rustchat_backup::restore(from, to.as_ref(), &new)).await;
    restored.map_err(std::io::Error::other)??;
    let mut state = State::default();
    store.load().await?.into_iter().for_each(|row| state.load(row));
    Ok(state)
}

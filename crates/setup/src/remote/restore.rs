//! `rustchat setup restore`: installs a cluster from a backup on the administrator's machine.

use super::cluster::Cluster;
use super::host::Host;
use super::latest::Known;
use super::newcomer::{self, Newcomer};
use super::proposal::{Proposal, interrupted};
use super::rebuild::{self, Consequences};
use super::{backup_key, checks};
use crate::args::RestoreArgs;
use crate::configuration::{Installation, Snapshot};
use crate::directory::ClusterDirectory;
use crate::nodes_text;
use crate::protocol::{ClusterView, Repair, Request};
use rustchat_backup::Checked;
use rustchat_chat::ids::NodeId;
use rustchat_chat::text::time::rfc3339;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use serde::Deserialize;

/// The JSON of `backup restore`.
#[derive(Deserialize)]
struct Restored {
    cluster: RestoredCluster,
    /// The revocations that the restore has undone, if it could read the old data.
    undone: Vec<String>,
    #[serde(flatten)]
    consequences: Consequences,
}

#[derive(Deserialize)]
struct RestoredCluster {
    id: String,
}

pub(crate) async fn run(args: &RestoreArgs) -> Outcome {
    let mut dir = ClusterDirectory::find(args.dir.as_deref())?;
    let checked = rebuild::verify(&dir.path, &args.backup, &args.rebuild)?;
    let mut proposal = Proposal::default();
    let (mut known, settings_warning) = configuration(&mut dir, &checked, &mut proposal)?;
    check_backup(&dir, &checked, args, &mut proposal);
    proposal.check()?;

    let mut cluster = Cluster::connect(dir, &args.rebuild.remote, &args.rebuild.host).await?;
    cluster.check_identities(&mut proposal)?;
    let backup = format!("{} {}", checked.head.cluster, checked.head.hash);
    let first = choose_first(&cluster, &backup)?;
    let progress = cluster.host(first)?.state.repair.clone().filter(|it| it.is_restore_of(&backup));
    let restored_id = match &progress {
        Some(Repair::Restore { cluster, .. }) => cluster.clone(),
        _ => None,
    };
    if restored_id.is_none() {
        check_old_cluster(&mut cluster, progress.is_some().then_some(first), args, &mut proposal)
            .await?;
    }
    let installed = cluster.installations();
    let installed_ids: Vec<_> = installed.iter().map(|it| it.node_id).collect();
    if installed.iter().any(|it| cluster.view.is_ready(it.node_id)) {
        known.current = installed;
    }
    let node_ids: Vec<_> = cluster.hosts.iter().map(|host| host.node.node_id).collect();
    let mut new =
        rebuild::newcomers(&mut cluster, &node_ids, &known, &args.rebuild, &mut proposal).await?;
    if new.iter().any(|it| it.inherited.is_some()) {
        proposal.warnings.extend(settings_warning);
    }
    if progress.is_none() {
        let is_lost = |server: &&Installation| !installed_ids.contains(&server.node_id);
        rebuild::check_databases(known.all().iter().filter(is_lost), &mut proposal);
    }
    keep_encrypting(&cluster.dir, &mut new);
    rebuild::warn_of_absent(&cluster, &mut proposal);
    newcomer::check_network(&mut cluster, &new, |_| false, &mut proposal).await?;
    let with_backups = known.current.iter().any(|it| it.has_backup_timer);
    new.sort_by_key(|newcomer| newcomer.node.node_id != first);
    describe(&new, &checked, restored_id.is_some(), args, &mut proposal);
    if !proposal.confirm(&args.rebuild.remote).await? {
        return Ok(End::Done);
    }
    // A repeated run must get the same settings, although this directory then has newer ones.
    cluster.dir.saved.servers = known.all();
    cluster.save().await?;
    let execute = async {
        let (id, undone) = match restored_id {
            Some(id) => (id, Vec::new()),
            None => restore(&mut cluster, &new[0], &backup, progress.is_some(), args).await?,
        };
        cluster.dir.set_text(nodes_text::with_cluster_id(&cluster.dir.text, &id)?)?;
        cluster.note_lineage(&id, 1, first)?;
        cluster.save().await?;
        newcomer::spread_nodes(&mut cluster).await?;
        rebuild::start_first(cluster.host(first)?, with_backups).await?;
        if !args.keep_push_paused {
            cluster.host(first)?.rustchat("push resume").await?;
        }
        newcomer::admit(&mut cluster, &new[1..], first, with_backups).await?;
        let left = left_to_do(&undone, &cluster.host(first)?.survey().await?, args);
        let end = rebuild::finish(&mut cluster, &node_ids, left).await?;
        warn(rebuild::ACCESS_REMINDER);
        warn(rebuild::PAGING_REMINDER);
        cluster.host(first)?.execute(Request::RecordRepair(None)).await.map(|()| end)
    };
    Box::pin(execute).await.map_err(interrupted)
}

fn left_to_do(undone: &[String], view: &ClusterView, args: &RestoreArgs) -> Vec<String> {
    let mut left: Vec<_> =
        undone.iter().map(|change| format!("repeat this change: {change}")).collect();
    for name in &view.links {
        left.push(format!(
            "ask the administrator of {name} to trust this cluster again: see \"Restored clusters\" in docs/admin/links.md"
        ));
    }
    if args.keep_push_paused {
        left.push("if push is on, nobody is paged until you run `rustchat push resume`".to_owned());
    }
    left
}

/// Finds the latest configuration, and takes the list of hosts from it. Also returns a warning
/// if it is not the one in the backup.
fn configuration(
    dir: &mut ClusterDirectory,
    checked: &Checked,
    proposal: &mut Proposal,
) -> Result<(Known, Option<String>), Failure> {
    let read = |bytes: &Vec<u8>| serde_json::from_slice::<Snapshot>(bytes);
    let snapshot = checked.configuration.as_ref().map(read).transpose().map_err(|why| {
        Failure::text(Kind::Data, format!("the settings in the backup cannot be read: {why}"))
    })?;
    let key = dir.cluster_key()?;
    let mut of_backup = snapshot.and_then(|mut snapshot| snapshot.servers.pop());
    if of_backup.take_if(|it| it.cluster_key.as_ref() != Some(&key)).is_some() {
        let text = "the backup was made by a cluster with other keys than this directory has. \
                    Unless you have rotated the CA since, use that cluster's directory";
        proposal.failed_checks.push(text.to_owned());
    }
    let backed_up_at = of_backup.as_ref().map(|it| it.at_ms);
    let mut known = Known::newest(dir.saved.servers.clone(), of_backup);
    let warning = match known.current.iter().max_by_key(|it| it.at_ms) {
        Some(newest) if Some(newest.at_ms) == backed_up_at => {
            dir.learn(newest)?;
            dir.saved_nodes = dir.nodes.clone();
            None
        }
        Some(newest) => Some(format!(
            "the settings are those that this directory saved at {}",
            rfc3339(newest.at_ms)
        )),
        None => {
            known.current = dir.first_day_installations()?;
            let text = "neither the backup nor this directory has the servers' latest settings, so \
                        they get those of the first day. Repeat later changes with --set KEY=VALUE";
            Some(text.to_owned())
        }
    };
    Ok((known, warning))
}

fn check_backup(
    dir: &ClusterDirectory,
    checked: &Checked,
    args: &RestoreArgs,
    proposal: &mut Proposal,
) {
    let head = &checked.head;
    if head.cluster_name != dir.nodes.cluster {
        proposal.refusals.push(format!(
            "the backup is of cluster {:?}, and this directory of {:?}: name its directory with --dir",
            head.cluster_name, dir.nodes.cluster
        ));
    }
    if dir.nodes.cluster_id.is_some_and(|id| hex::encode(id) != head.cluster) {
        let text = "the backup has another cluster ID than this directory. Unless the cluster has \
                    been restored before, check that you have the right file";
        proposal.warnings.push(text.to_owned());
    }
    if head.is_partial() && !args.rebuild.partial_ok {
        let advice = "choose a whole backup, or give up the rest with --partial-ok";
        proposal.refusals.push(format!("the backup has only a part of the history: {advice}"));
    }
    if head.without_files {
        proposal.warnings.push("the backup has no uploaded files, so they are lost".to_owned());
    }
}

/// The server that gets the backup: the one that an interrupted run chose, else the first.
fn choose_first(cluster: &Cluster, backup: &str) -> Result<NodeId, Failure> {
    let has_begun =
        |host: &&Host| host.state.repair.as_ref().is_some_and(|it| it.is_restore_of(backup));
    let first = cluster.hosts.iter().find(has_begun).or(cluster.hosts.first());
    first.map(|host| host.node.node_id).ok_or_else(|| {
        let reasons: String = cluster.absent.iter().map(|(_, why)| format!("{why}\n")).collect();
        Failure::text(Kind::Again, format!("{reasons}Name new hosts with --host ID=HOST."))
    })
}

/// Rejects a restore over data, or beside a cluster that still works. The data of `begun` is that of
/// an interrupted restore.
async fn check_old_cluster(
    cluster: &mut Cluster,
    begun: Option<NodeId>,
    args: &RestoreArgs,
    proposal: &mut Proposal,
) -> Result<(), Failure> {
    let from_here = rebuild::view_from_here(cluster).await?;
    for server in &from_here.servers {
        if !cluster.hosts.iter().any(|it| it.node.node_id == server.node_id && it.state.is_running)
        {
            proposal.refusals.push(format!(
                "server {} of the old cluster still runs, and its clients would stay with it: stop it",
                server.node_id
            ));
        }
    }
    let advice = match cluster.view.leader {
        Some(_) => "to replace the data of this working cluster, add --move-aside",
        None => "run `rustchat setup recover` to keep it, or add --move-aside",
    };
    for host in cluster.hosts.iter_mut().filter(|host| host.installation.is_some()) {
        checks::program(host, proposal);
        let has_data =
            host.state.is_running || host.ask::<serde_json::Value>(Request::Plan).await.is_ok();
        if has_data && !args.move_aside && Some(host.node.node_id) != begun {
            proposal.refusals.push(format!(
                "{} still has its data, which is newer than a backup: {advice}",
                host.node.host
            ));
        }
    }
    proposal.check()
}

/// A cluster with a backup key encrypts, even if its saved settings are older than the key.
fn keep_encrypting(dir: &ClusterDirectory, newcomers: &mut [Newcomer]) {
    let Some(recipient) = backup_key::public_keys(&dir.path).into_iter().next() else { return };
    for inherited in newcomers.iter_mut().filter_map(|it| it.inherited.as_mut()) {
        let files = inherited.files.clone();
        if backup_key::recipients_of(&Installation { files, ..Installation::default() }).is_empty()
        {
            let setting = inherited.settings.entry(backup_key::SETTING.to_owned());
            setting.or_insert_with(|| vec![recipient.clone()].into());
        }
    }
}

fn describe(
    newcomers: &[Newcomer],
    Checked { head, counts, .. }: &Checked,
    is_restored: bool,
    args: &RestoreArgs,
    proposal: &mut Proposal,
) {
    let at = rfc3339(head.at_ms);
    proposal.warnings.push(format!(
        "you lose every message, user and device from after {at}. Messages that were deleted and \
         access that was revoked since then come back: see \"Revoke access again\" in \
         docs/admin/recovery.md"
    ));
    if args.move_aside && !is_restored {
        proposal.steps.push("Stop the old servers, and move their data aside.".to_owned());
    }
    let Some((first, others)) = newcomers.split_first() else { return };
    proposal.steps.extend(first.inherited.as_ref().map(|_| first.step()));
    let host = &first.node.host;
    proposal.steps.push(match is_restored {
        true => format!("Start {host}, which has the restored data."),
        false => format!(
            "Restore {} users and {} messages on {host}, and start it. The backup is decrypted on \
             this machine.",
            counts.users, counts.messages
        ),
    });
    if !args.keep_push_paused {
        proposal.steps.push("Resume push notifications, if they are on.".to_owned());
    }
    proposal.steps.extend(others.iter().map(Newcomer::step));
    proposal.steps.push("Let the other servers join, and wait until they vote.".to_owned());
    proposal.steps.push(rebuild::FINAL_STEP.to_owned());
}

/// Returns the ID of the new cluster, and the revocations that are undone.
async fn restore(
    cluster: &mut Cluster,
    first: &Newcomer,
    backup: &str,
    has_begun: bool,
    args: &RestoreArgs,
) -> Result<(String, Vec<String>), Failure> {
    for host in cluster.hosts.iter_mut().filter(|host| host.installation.is_some()) {
        host.stop().await?;
    }
    first.install(cluster, true).await?;
    let identities = rebuild::identities(&cluster.dir.path, &args.rebuild);
    let host = cluster.host(first.node.node_id)?;
    if first.inherited.is_none() {
        host.execute(Request::InstallProgram).await?;
    }
    rebuild::send_backup(host, &args.backup, &identities).await?;
    let record = |cluster| {
        Request::RecordRepair(Some(Repair::Restore { backup: backup.to_owned(), cluster }))
    };
    let move_aside = args.move_aside || has_begun;
    let flags = [
        ("--successor", true),
        ("--move-aside", move_aside),
        ("--partial-ok", args.rebuild.partial_ok),
    ];
    let flags = flags.into_iter().filter_map(|(flag, is_on)| is_on.then_some(flag));
    let command = ["restore"].into_iter().chain(flags).map(str::to_owned).collect();
    host.report("restoring")?;
    host.execute(record(None)).await?;
    let restored = match host.ask::<Restored>(Request::Consume(command)).await {
        Ok(restored) => restored,
        Err(why) => {
            // The next run must not take a database that was not empty for this run's data.
            if !move_aside && let Err(why) = host.execute(Request::RecordRepair(None)).await {
                warn(&why.to_string());
            }
            return Err(why);
        }
    };
    host.execute(record(Some(restored.cluster.id.clone()))).await?;
    restored.consequences.print();
    Ok((restored.cluster.id, restored.undone))
}

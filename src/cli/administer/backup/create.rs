//! `rustchat backup create`: writes a backup to a temporary file, verifies it, and only then moves
//! it to its final name.

use super::args::CreateArgs;
use super::copy::CopyCommand;
use super::plan::{KEYS_ADVICE, Plan};
use super::report::{document, print_verdict};
use super::rotation::{Encoding, Spared};
use super::target::BackupFile;
use super::{fetch, notify, rotation};
use rustchat_admin_api::backup_job::{CopyState, JobReport};
use rustchat_backup::{Header, of_stopped, peek_header};
use rustchat_chat::ids::NodeId;
use rustchat_chat::text::printable;
use rustchat_cli_core::backup_file::{Omissions, check_recipients, verify};
use rustchat_cli_core::connection::api::endpoints;
use rustchat_cli_core::connection::http::Endpoint;
use rustchat_cli_core::connection::selection::{Need, select};
use rustchat_cli_core::console::json::print_json_line;
use rustchat_cli_core::console::output::{print_line, warn};
use rustchat_cli_core::machine::archive::failed;
use rustchat_cli_core::machine::data_location::{
    DataLocationArgs, node_id_at, ran_with_database, with_store,
};
use rustchat_cli_core::machine::data_owner::KeepOwner;
use rustchat_cli_core::machine::reserve::{Reserve, local_data};
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_cli_core::runtime::wait_for;
use rustchat_os::priority::lower_priority_moderately;
use rustchat_server::administration::BackupJob;
use rustchat_setup::configuration::of_this_server;
use rustchat_store::check::DataLocation;
use rustchat_store::embedded;
use std::fs::DirBuilder;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

pub(super) fn run(args: &CreateArgs) -> Outcome {
    let dir = args.dir.clone().unwrap_or_default();
    DirBuilder::new().recursive(true).mode(0o700).create(&dir).map_err(|why| failed(&dir, &why))?;
    let plan = Plan::new(args)?;
    let stopped = args.is_of_stopped().then(|| stopped(args)).transpose()?;
    let location = stopped.as_ref().map(|server| &server.location);
    let reserve = reserve(args, args.out.as_ref().unwrap_or(&dir), location);
    // Before the backup, which may need their space.
    let mut deleted =
        if args.keep.is_some() { rotation::delete_abandoned(&dir)? } else { Vec::new() };
    let unnamed = dir.join(rotation::UNNAMED);
    let target = BackupFile::new(args.out.as_ref().unwrap_or(&unnamed), plan.compress, reserve)?;
    let mut download = Download::new(&plan, &dir, target)?;
    if let Some(stopped) = stopped {
        from_stopped(args, stopped, &mut download)?;
    } else {
        // The server is usually on this machine.
        lower_priority_moderately();
        if !wait_for(from_running(args, &mut download))? {
            return Ok(End::NoAnswer);
        }
    }
    let Download { mut target, server, .. } = download;
    let encoding = target.encoding();
    let verified = target.finish().and_then(|own_key| verify(target.part(), &own_key));
    let checked = verified.map(|file| file.checked).map_err(|why| {
        // The server stopped or the connection broke during the transfer. The server's data is not
        // damaged.
        let is_cut = server.is_some() && why.kind == Kind::Data;
        if is_cut { Failure { kind: Kind::Again, ..why } } else { why }
    })?;
    let prefix = rotation::prefix(&checked.head.cluster_name, &checked.head.cluster);
    let named = || dir.join(rotation::name(&prefix, jiff::Timestamp::now(), encoding));
    let file = args.out.clone().unwrap_or_else(named);
    target.persist(&file)?;
    if !args.json {
        let compressed = if encoding.is_compressed { ", compressed" } else { "" };
        let encrypted = if encoding.is_encrypted { ", encrypted" } else { "" };
        print_verdict(&file, &format!("ok{compressed}{encrypted}"), &checked)?;
    }
    if args.dir.is_some() {
        warn_of_encryption(&plan, &checked.head, encoding);
    }
    let own_server = if plan.is_job { server.as_ref() } else { None };
    wait_for(async {
        // A stale backup may lack any number of messages, so it does not silence the alert.
        if let Some(server) = &server
            && !checked.head.stale
        {
            notify::confirm(server).await;
        }
        notify::report(own_server, report_before_copy(&plan, encoding)).await;
        Ok(())
    })?;
    match args.keep {
        Some(_) if checked.head.stale => {
            warn("this backup may lack messages that earlier ones have, so none is deleted");
        }
        Some(keep) => {
            let pruned = rotation::prune(&dir, &prefix, &file, keep.get())?;
            deleted.extend(pruned.deleted);
            for (file, reason) in pruned.spared {
                let why = match reason {
                    Spared::Files => "no later backup has all its files",
                    Spared::Messages => "later backups may lack some of its messages",
                    Spared::Unknown => "it may have files or slots that later backups lack",
                };
                warn(&format!(
                    "{} is kept in addition to --keep {keep}, because {why}: delete it when you no \
                     longer need it",
                    file.display()
                ));
            }
        }
        None if args.stale_ok => warn("with --stale-ok, this backup may lack recent messages"),
        None => {}
    }
    let deleted = deleted.iter().map(|old| old.display().to_string());
    if !args.json {
        for old in deleted.clone() {
            print_line(&format!("{old}: deleted"))?;
        }
    }
    if let Some(command) = &plan.copy {
        wait_for(copy(command, &dir, &file, own_server))?;
    }
    if args.json {
        let mut document = document(&file, &checked);
        document["deleted"] = deleted.collect();
        document["compressed"] = encoding.is_compressed.into();
        document["encrypted"] = encoding.is_encrypted.into();
        document["copied"] = plan.copy.is_some().into();
        return print_json_line(document);
    }
    match plan.copy {
        Some(_) => print_line(&format!("{}: copied", file.display())),
        None => Ok(End::Done),
    }
}

/// A backup on its way into the temporary file.
struct Download<'a> {
    plan: &'a Plan,
    dir: &'a Path,
    target: BackupFile,
    /// The first bytes, until the header is complete. The encryption depends on it.
    held: Option<Vec<u8>>,
    /// The job has no keys, and must not write an unencrypted backup.
    lacks_keys: bool,
    /// The running server that sent the backup.
    server: Option<Endpoint>,
}

impl<'a> Download<'a> {
    fn new(plan: &'a Plan, dir: &'a Path, target: BackupFile) -> Result<Self, Failure> {
        if let Some(recipients) = plan.recipients() {
            check_recipients(recipients)?;
        }
        let held = plan.recipients().is_none_or(|recipients| !recipients.is_empty()).then(Vec::new);
        Ok(Self { plan, dir, target, held, lacks_keys: false, server: None })
    }

    fn encrypt(&mut self, recipients: &[String], head: &Header) -> Result<(), Failure> {
        let configuration = || {
            let found = self.plan.is_of_installed.then(of_this_server)?;
            if found.is_none() {
                warn("the backup lacks the server's configuration: see `rustchat config check`");
            }
            found
        };
        self.target.encrypt(recipients, Omissions::of(head), configuration)
    }

    fn write(&mut self, bytes: &[u8]) -> Result<(), Failure> {
        let Some(held) = &mut self.held else { return self.target.write(bytes) };
        held.extend_from_slice(bytes);
        let Some(head) = peek_header(held)? else { return Ok(()) };
        let plan = self.plan;
        let recipients = plan.recipients().map_or_else(|| plan.inherited(&head, self.dir), Ok);
        self.lacks_keys = recipients.as_ref().is_err_and(|why| why.kind == Kind::Refused);
        self.encrypt(recipients?, &head)?;
        self.target.write(&self.held.take().unwrap_or_default())
    }
}

fn warn_of_encryption(plan: &Plan, head: &Header, encoding: Encoding) {
    if !plan.has_chosen_keys() && !head.backup_recipients.is_empty() {
        warn(&match encoding.is_encrypted {
            true => format!(
                "backup_recipients is not set, so this backup is encrypted to the keys of the \
                 earlier ones, {}. {KEYS_ADVICE}",
                printable(&head.backup_recipients.join(", "))
            ),
            false => "this backup is not encrypted, unlike the cluster's nightly backups: add \
                      --recipient or --no-encryption"
                .to_owned(),
        });
    }
    if plan.copy.is_some() && !encoding.is_encrypted {
        warn("this backup is not encrypted, so anyone with the copy can read all messages");
    }
}

fn report_before_copy(plan: &Plan, encoding: Encoding) -> JobReport {
    let started = |command: &CopyCommand| {
        let limit = command.limit + notify::PATIENCE;
        CopyState::Started { limit_ms: limit.as_millis().try_into().unwrap_or(u64::MAX) }
    };
    JobReport {
        encryption: plan.encryption(encoding.is_encrypted),
        copy_setting: plan.copy_setting,
        copy: plan.copy.as_ref().map(started),
    }
}

async fn copy(
    command: &CopyCommand,
    dir: &Path,
    file: &Path,
    server: Option<&Endpoint>,
) -> Result<(), Failure> {
    let result = command.run(dir, file).await;
    let copy = Some(result.map_or_else(CopyState::Failed, |()| CopyState::Done));
    notify::report(server, JobReport { copy, ..JobReport::default() }).await;
    // systemd does not retry this exit code. Each retry would rotate an older backup away.
    result.map_err(|why| {
        let text = format!("{} is kept, but was not copied: {why}", file.display());
        Failure::text(Kind::Refused, text)
    })
}

/// On a server's machine, any disk may be its data disk unless the data is known to be on another.
fn reserve(args: &CreateArgs, to: &Path, stopped: Option<&DataLocation>) -> Reserve {
    let mut data = local_data(args.admin.nodes.as_deref());
    let is_embedded = |dir: &PathBuf| embedded::holds_data(dir) && !ran_with_database(dir);
    let is_known = match stopped {
        Some(DataLocation::Directory(dir)) => {
            data.push(dir.clone());
            true
        }
        Some(DataLocation::Database(_)) => false,
        None if args.admin.is_remote() => true,
        None => args.admin.admin.is_empty() && !data.is_empty() && data.iter().all(is_embedded),
    };
    if is_known { Reserve::if_beside(to, &data) } else { Reserve::on(to) }
}

struct StoppedServer {
    location: DataLocation,
    node_id: NodeId,
}

fn stopped(args: &CreateArgs) -> Result<StoppedServer, Failure> {
    let node = match args.node.as_slice() {
        [] => None,
        [node_id] => Some(node_id.parse().map_err(|_| {
            Failure::usage(format!("for a stopped server, --node is a node ID, not {node_id:?}"))
        })?),
        _ => return Err(Failure::usage("a backup is made of one stopped server: give one --node")),
    };
    let store = args.location.clone();
    let location =
        DataLocationArgs { store, node, nodes: args.admin.nodes.clone() }.find_to_read()?.location;
    Ok(StoppedServer { node_id: node_id_at(&location)?, location })
}

fn from_stopped(
    args: &CreateArgs,
    StoppedServer { location, node_id }: StoppedServer,
    download: &mut Download<'_>,
) -> Result<(), Failure> {
    let _owner = KeepOwner::of_data(&location);
    wait_for(with_store(&location, node_id, async |store| {
        let mut source = of_stopped(store, args.request()).await?;
        if let DataLocation::Directory(dir) = &location
            && let Some(keys) = BackupJob::load(Some(dir)).pending_recipients()
        {
            source.set_recipients(keys);
        }
        while let Some(bytes) = source.next().await? {
            download.write(&bytes)?;
        }
        Ok(())
    }))
}

/// Returns `false` if no server answers.
async fn from_running(args: &CreateArgs, download: &mut Download<'_>) -> Result<bool, Failure> {
    if args.location.config.is_some() || args.node.iter().any(|text| text.parse::<NodeId>().is_ok())
    {
        return Err(Failure::usage(
            "--node ID and --config name a stopped server: add --stopped. A running one is chosen \
             with --admin HOST:PORT, or by an operator with --server HOST:PORT",
        ));
    }
    let mut admin = args.admin.clone();
    if !args.node.is_empty() {
        admin.admin.clone_from(&args.node);
    }
    let addresses = endpoints(&admin).await?;
    let mut unavailable = None;
    for address in &select(addresses.clone(), Need::Read).await?.endpoints {
        match fetch::fetch(address, args.request(), &mut |bytes| download.write(bytes)).await {
            Ok(true) => {
                download.server = Some(address.clone());
                return Ok(true);
            }
            Err(why) if download.lacks_keys => {
                let encryption = download.plan.encryption(true);
                notify::report(Some(address), JobReport { encryption, ..JobReport::default() })
                    .await;
                return Err(why);
            }
            Ok(false) => {}
            // This server is cut off or waits for its database; another one may be fine.
            Err(why) if why.kind == Kind::Unavailable => unavailable = Some(why),
            Err(why) => return Err(why),
        }
    }
    if let Some(why) = unavailable {
        return Err(why);
    }
    let text = format!(
        "no server answers at {}: run this on a machine with a server",
        addresses.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
    );
    warn(&text);
    Ok(false)
}

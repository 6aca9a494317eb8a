//! `rustchat backup create`: writes a backup to a temporary file, verifies it, and only then moves
//! it to its final name.

use super::args::CreateArgs;
use super::report::{document, print_verdict};
use super::rotation::Encoding;
use super::target::BackupFile;
use super::{fetch, rotation};
use rustchat_admin_api::{BACKUP, Empty, Request, ResultCode};
use rustchat_backup::of_stopped;
use rustchat_chat::ids::NodeId;
use rustchat_cli_core::backup_file::verify;
use rustchat_cli_core::connection::api::{endpoints, read};
use rustchat_cli_core::connection::error::Error;
use rustchat_cli_core::connection::http::{self, Endpoint};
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
use rustchat_store::check::DataLocation;
use rustchat_store::embedded;
use std::fs::DirBuilder;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

/// Recipients separated by commas or spaces, for the nightly timer.
const RECIPIENTS_VARIABLE: &str = "RUSTCHAT_BACKUP_RECIPIENTS";

pub(super) fn run(args: &CreateArgs) -> Outcome {
    let dir = args.dir.clone().unwrap_or_default();
    DirBuilder::new().recursive(true).mode(0o700).create(&dir).map_err(|why| failed(&dir, &why))?;
    let recipients = recipients(args);
    let unnamed = dir.join(rotation::UNNAMED);
    let stopped = args.is_of_stopped().then(|| stopped(args)).transpose()?;
    let location = stopped.as_ref().map(|server| &server.location);
    let reserve = reserve(args, args.out.as_ref().unwrap_or(&dir), location);
    // Before the backup, which may need their space.
    let mut deleted =
        if args.keep.is_some() { rotation::delete_abandoned(&dir)? } else { Vec::new() };
    let mut target = BackupFile::new(
        args.out.as_ref().unwrap_or(&unnamed),
        args.compress,
        &recipients,
        reserve,
    )?;
    // The configuration has private keys and passwords.
    if args.dir.is_some()
        && !recipients.is_empty()
        && !args.admin.is_remote()
        && let Some(configuration) = None
    {
        target.add_configuration(configuration);
    }
    let server = if let Some(StoppedServer { location, node_id }) = stopped {
        let _owner = KeepOwner::of_data(&location);
        wait_for(with_store(&location, node_id, async |store| {
            let mut source = of_stopped(store, args.request()).await?;
            while let Some(bytes) = source.next().await? {
                target.write(&bytes)?;
            }
            Ok(())
        }))?;
        None
    } else {
        // The server is usually on this machine.
        lower_priority_moderately();
        let Some(server) = wait_for(from_running(args, &mut target))? else {
            return Ok(End::NoAnswer);
        };
        Some(server)
    };
    let verified = target.finish().and_then(|own_key| verify(target.part(), &own_key));
    let checked = verified.map(|file| file.checked).map_err(|why| {
        // The server stopped or the connection broke during the transfer. The server's data is not
        // damaged.
        let is_cut = server.is_some() && why.kind == Kind::Data;
        if is_cut { Failure { kind: Kind::Again, ..why } } else { why }
    })?;
    let encoding = Encoding { is_compressed: args.compress, is_encrypted: !recipients.is_empty() };
    let prefix = rotation::prefix(&checked.head.cluster_name, &checked.head.cluster);
    let named = || dir.join(rotation::name(&prefix, jiff::Timestamp::now(), encoding));
    let file = args.out.clone().unwrap_or_else(named);
    target.persist(&file)?;
    if !args.json {
        let compressed = if encoding.is_compressed { ", compressed" } else { "" };
        let encrypted = if encoding.is_encrypted { ", encrypted" } else { "" };
        print_verdict(&file, &format!("ok{compressed}{encrypted}"), &checked)?;
    }
    // A stale backup may lack any number of messages, so it does not silence the alert.
    if !checked.head.stale
        && let Some(server) = server
    {
        wait_for(confirm(&server))?;
    }
    match args.keep {
        Some(_) if checked.head.stale => {
            warn("this backup may lack messages that earlier ones have, so none is deleted");
        }
        Some(keep) => deleted.extend(rotation::prune(&dir, &prefix, &file, keep.get())?),
        None if args.stale_ok => warn("with --stale-ok, this backup may lack recent messages"),
        None => {}
    }
    let deleted = deleted.iter().map(|old| old.display().to_string());
    if args.json {
        let mut document = document(&file, &checked);
        document["deleted"] = deleted.collect();
        document["compressed"] = encoding.is_compressed.into();
        document["encrypted"] = encoding.is_encrypted.into();
        return print_json_line(document);
    }
    for old in deleted {
        print_line(&format!("{old}: deleted"))?;
    }
    Ok(End::Done)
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

/// Not read by clap: an empty variable counts as not set, but an empty argument is a mistake.
fn recipients(args: &CreateArgs) -> Vec<String> {
    if !args.recipient.is_empty() {
        return args.recipient.clone();
    }
    let text = std::env::var_os(RECIPIENTS_VARIABLE).unwrap_or_default();
    text.to_string_lossy().replace(',', " ").split_whitespace().map(str::to_owned).collect()
}

/// Tells the server that its backup is verified and stored. The backup is good even if this fails.
async fn confirm(server: &Endpoint) -> Outcome {
    let document = http::ask(server, &Request::post(BACKUP, &Empty {}), http::ANSWER).await;
    let why = match document.map(|document| read(&document)) {
        Ok(answer) if answer.result == ResultCode::Done => return Ok(End::Done),
        Ok(answer) => format!("{:?}", answer.text),
        // Version 0.1.0 does not support this request.
        Err(Error::Refused(_)) => return Ok(End::Done),
        Err(why) => why.to_string(),
    };
    warn(&format!("{server} did not record the time of this backup: {why}"));
    Ok(End::Done)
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

/// Returns the server that sent the backup; `None` if none answers.
async fn from_running(
    args: &CreateArgs,
    target: &mut BackupFile,
) -> Result<Option<Endpoint>, Failure> {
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
        match fetch::fetch(address, args.request(), target).await {
            Ok(true) => return Ok(Some(address.clone())),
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
    Ok(None)
}

//! `rustchat backup merge`: adds the messages of backups to a stopped server that lacks them.

use super::args::ReadArgs;
use rustchat_backup::{Merge, Merged};
use rustchat_cli_core::backup_file::{Identities, Verified, about, open_with, verify};
use rustchat_cli_core::console::json::print_json_line;
use rustchat_cli_core::console::output::print_line;
use rustchat_cli_core::console::progress::Meter;
use rustchat_cli_core::machine::data_location::{DataLocationArgs, node_id_at, with_store};
use rustchat_cli_core::machine::data_owner::KeepOwner;
use rustchat_cli_core::machine::reserve::{Reserve, check_database};
use rustchat_cli_core::outcome::{Failure, Outcome};
use rustchat_cli_core::runtime::wait_for;
use rustchat_store::Store;
use rustchat_store::check::DataLocation;
use serde_json::json;
use std::path::PathBuf;
use std::sync::Arc;
use tokio::task::spawn_blocking;

pub(super) fn run(files: &[PathBuf], read: &ReadArgs, args: &DataLocationArgs) -> Outcome {
    let identities = Identities::read(&read.identity)?;
    let location = args.find()?.location;
    let _owner = KeepOwner::of_data(&location);
    let node_id = node_id_at(&location)?;
    let backups = files.iter().map(|file| Ok((file.clone(), verify(file, &identities)?)));
    let backups = backups.collect::<Result<Vec<_>, Failure>>()?;
    let reserve = Reserve::of_store(&location);
    wait_for(async {
        if let DataLocation::Database(database) = &location {
            let bytes = backups.iter().map(|(_, backup)| backup.bytes).sum();
            check_database(database, |_| bytes).await?;
        }
        let merged = with_store(&location, node_id, async |store| {
            let merged = spawn_blocking(move || merge(store, &backups, &identities, &reserve));
            merged.await.map_err(std::io::Error::other)?
        });
        let Merged { added, missing, added_files, missing_files } = merged.await?;
        if read.json {
            return print_json_line(json!({
                "added": added, "added_files": added_files, "missing": missing,
                "missing_files": missing_files, "node": node_id.to_string(),
            }));
        }
        print_line(&format!("added {} to server {node_id}", in_words(added, added_files)))?;
        if missing == 0 && missing_files == 0 {
            return print_line("the history is whole");
        }
        print_line(&format!(
            "{} are still missing: merge any other backup before other servers join",
            in_words(missing, missing_files)
        ))
    })
}

fn in_words(messages: u64, files: u64) -> String {
    match files {
        0 => format!("{messages} messages"),
        _ => format!("{messages} messages and {files} files"),
    }
}

fn merge(
    store: Arc<dyn Store>,
    backups: &[(PathBuf, Verified)],
    identities: &Identities,
    reserve: &Reserve,
) -> Result<Merged, Failure> {
    let mut merge = Merge::begin(store)?;
    for (file, Verified { checked, .. }) in backups {
        merge.accepts(&checked.head).map_err(|why| about(file, why))?;
    }
    for (file, _) in backups {
        merge
            .add(reserve.limit(open_with(file, identities, "merging")?))
            .map_err(|why| about(file, why))?;
    }
    let _meter = Meter::step("counting the messages that are still missing");
    Ok(merge.finish()?)
}

//! `rustchat user export`: prints a user's data, and writes their files.

use super::args::NamedArgs;
use super::requests::{conversations, description, devices, send};
use rustchat_admin_api::progress::Progress;
use rustchat_admin_api::users::{Exported, ExportedFile, MessageEntry, Order};
use rustchat_chat::files::safe_name;
use rustchat_cli_core::console::json::print_json_line;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::console::progress::Meter;
use rustchat_cli_core::machine::reserve::Reserve;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use serde::Serialize;
use std::io::{self, Write as _};
use std::path::Path;

/// A line of `user export`.
#[derive(Serialize)]
struct ExportLine<'a, T> {
    #[serde(rename = "type")]
    kind: &'a str,
    #[serde(flatten)]
    entry: T,
}

pub(super) async fn export(who: &NamedArgs, files: Option<&Path>) -> Outcome {
    print_export("user", &[description(who).await?])?;
    print_export("device", &devices(who).await?.0)?;
    print_export("conversation", &conversations(who).await?.0)?;
    let mut is_incomplete = false;
    let mut after = None;
    let mut count = 0;
    let meter = Meter::step("exporting messages");
    loop {
        let Exported { page, incomplete } = send(who, Order::Export { after }).await?.fields;
        is_incomplete |= incomplete;
        print_export("message", &page.entries.0)?;
        count += page.entries.0.len();
        meter.set(Progress::step(format!("exporting messages: {count} so far")));
        if let Some(directory) = files {
            for message in &page.entries.0 {
                save_file(who, message, directory).await?;
            }
        }
        let Some(next) = page.next else { break };
        after = Some(next);
    }
    if is_incomplete {
        warn("messages may be missing, because history was lost: see `rustchat backup merge`");
    }
    Ok(End::Done)
}

fn print_export(kind: &str, entries: &[impl Serialize]) -> Result<(), Failure> {
    entries.iter().try_for_each(|entry| print_json_line(ExportLine { kind, entry }).map(drop))
}

/// Writes a message's file, if it has one, into a directory that is named after the message.
async fn save_file(
    who: &NamedArgs,
    message: &MessageEntry,
    directory: &Path,
) -> Result<(), Failure> {
    let Some(file) = &message.file else { return Ok(()) };
    Reserve::if_beside_server(directory).check(file.size)?;
    let directory = directory.join(safe_name(&message.id));
    let path = directory.join(safe_name(&file.name));
    let failed = |error: io::Error| {
        Failure::text(Kind::Io, format!("cannot write {}: {error}", path.display()))
    };
    std::fs::create_dir_all(&directory).map_err(failed)?;
    let mut partial = tempfile::NamedTempFile::new_in(&directory).map_err(failed)?;
    let mut offset = 0;
    while offset < file.size {
        let order = Order::ExportFile { message: message.id.clone(), offset };
        let ExportedFile { data } = send(who, order).await?.fields;
        let data = hex::decode(data).map_err(|error| Failure::new(Kind::Data, error))?;
        if data.is_empty() {
            warn(&format!("the file of message {} was removed meanwhile", safe_name(&message.id)));
            return Ok(());
        }
        partial.write_all(&data).map_err(failed)?;
        offset += data.len() as u64;
    }
    partial.persist(&path).map(drop).map_err(|error| failed(error.error))
}

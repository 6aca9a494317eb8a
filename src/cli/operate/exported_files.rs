//! Writes the files of a user's export.

use super::user_args::NamedArgs;
use super::users::send;
use crate::cli::outcome::{Failure, Kind};
use crate::cli::output::warn;
use crate::cli::reserve::Reserve;
use rustchat_chat::files::safe_name;
use rustchat_server::admin::api::users::{ExportedFile, MessageEntry, Order};
use std::io::{self, Write as _};
use std::path::Path;

/// Writes a message's file, if it has one, into a directory that is named after the message.
pub(super) async fn save(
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

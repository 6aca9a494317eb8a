//! Tells data of a newer program from damaged data. The format is checked before anything else is
//! decoded or changed, because newer rows may look damaged to this program.

use super::StoreError;
use super::record::{Row, Table};
use bytes::Bytes;
use rustchat_chat::command::Command;
use rustchat_chat::ids::{Format, LogIndex};
use rustchat_wire::{WireError, log, stored};

/// Refuses a state of a newer format.
pub fn check(format: Format) -> Result<(), StoreError> {
    if format <= Format::CURRENT {
        return Ok(());
    }
    Err(StoreError::NewerFormat(format!(
        "the state has format {format}, and this program knows formats up to {}: run the \
         newer program",
        Format::CURRENT
    )))
}

/// Like [`check`], for rows of a state.
pub fn check_rows(rows: &[Row]) -> Result<(), StoreError> {
    let meta = rows.iter().find(|row| row.table == Table::Meta);
    meta.and_then(|meta| stored::format_in(meta.value.clone())).map_or(Ok(()), check)
}

/// The error for a log entry that cannot be decoded.
pub fn undecodable_entry(index: LogIndex, error: &WireError) -> StoreError {
    match error {
        WireError::Unknown(_) => StoreError::NewerFormat(format!(
            "entry {index} of the log holds {error}: it was written by a newer program. Install \
             the version that the other servers run"
        )),
        _ => StoreError::corrupt(format!("entry {index} of the log holds {error}: it is damaged")),
    }
}

/// Decodes a command of the log entry at `index`.
pub fn decode_command(index: LogIndex, item: Bytes) -> Result<Command, StoreError> {
    log::decode_command(item).map_err(|error| undecodable_entry(index, &error))
}

/// Refuses an entry that begins a newer format. Continuing without it would make the state differ
/// from that of the other servers.
pub fn check_entry(index: LogIndex, commands: &[Command]) -> Result<(), StoreError> {
    for command in commands {
        if let Command::SetFormat(format) = *command
            && format > Format::CURRENT
        {
            return Err(StoreError::NewerFormat(format!(
                "entry {index} of the log begins format {format} of the state, and this program \
                 knows formats up to {}: install the version that the other servers run",
                Format::CURRENT
            )));
        }
    }
    Ok(())
}

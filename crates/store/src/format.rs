//! Tells data of a newer program from damaged data. The format is checked before anything else is
//! decoded or changed, because newer rows may look damaged to this program.

use super::StoreError;
use super::record::{Row, Table};
use bytes::Bytes;
use rustchat_chat::command::Command;
use rustchat_chat::ids::LogIndex;
use rustchat_chat::state::FORMAT;
use rustchat_wire::{WireError, log, stored};

/// Refuses a state of a newer format.
pub fn check(format: u32) -> Result<(), StoreError> {
    if format <= FORMAT {
        return Ok(());
    }
    Err(StoreError::NewerFormat(format!(
        "the state has format {format}, and this program knows formats up to {FORMAT}: run the \
         newer program"
    )))
}

/// Like [`check`], for rows of a state.
pub fn check_rows(rows: &[Row]) -> Result<(), StoreError> {
    let meta = rows.iter().find(|row| row.table == Table::Meta);
    check(meta.and_then(|meta| stored::format_in(meta.value.clone())).unwrap_or(0))
}

/// The error for a log entry that cannot be decoded.
pub fn undecodable_entry(index: LogIndex, error: &WireError) -> StoreError {
    match error {
        WireError::Unknown(_) => StoreError::NewerFormat(format!(
            "entry {index} of the log holds {error}: it was written by a newer program. Install \
             the version that the other servers run"
        )),
        _ => StoreError::Corrupt(format!("entry {index} of the log holds {error}: it is damaged")),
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
            && format > FORMAT
        {
            return Err(StoreError::NewerFormat(format!(
                "entry {index} of the log begins format {format} of the state, and this program \
                 knows formats up to {FORMAT}: install the version that the other servers run"
            )));
        }
    }
    Ok(())
}

//! Decodes the log entries of a stopped server. The store does not know their format.

use rustchat_chat::command::Command;
use rustchat_store::record::LogEntry;
use rustchat_store::{StoreError, format};
use rustchat_wire::raft::{Batch, Payload};

/// The time and the commands of a log entry; no commands if it is one of Raft's own entries.
pub fn commands(entry: &LogEntry) -> Result<(u64, Vec<Command>), StoreError> {
    let index = entry.id.index;
    let wrong = |why| format::undecodable_entry(index, &why);
    let Payload::Batch(batch) = Payload::decode(entry.payload.clone()).map_err(wrong)? else {
        return Ok((0, Vec::new()));
    };
    let batch = Batch::decode(batch).map_err(wrong)?;
    let commands = batch.items.into_iter().map(|item| format::decode_command(index, item));
    let commands = commands.collect::<Result<Vec<_>, _>>()?;
    format::check_entry(index, &commands)?;
    Ok((batch.at_ms, commands))
}

//! Asks other clusters for parts of files.

use super::downloads::{Fetched, PartKey};
use super::error::FileError;
use super::reading::cut;
use crate::federation::handle::Federation;
use rustchat_chat::limits::{FILE_CHUNK, FILE_PART};
use rustchat_chat::links::Link;
use rustchat_chat::refusal::Refusal;
use rustchat_federation::dial::{self, LinkConnectionError};
use rustchat_wire::files::{FilePart, FileRange};
use rustchat_wire::link::{LinkAnswer, LinkAsk, LinkReason};
use std::time::Duration;

/// Deadline for a part from another cluster, which may have to ask its holders.
const LINK_TIME: Duration = Duration::from_secs(8);

/// `ask` makes the request for an offset and a length.
pub(super) async fn fetch(
    federation: &Federation,
    link: &Link,
    ask: impl Fn(u64, u32) -> LinkAsk,
    range: FileRange,
) -> Result<FilePart, FileError> {
    if !link.is_open() {
        return Err(Refusal::NotLinked.into());
    }
    let fetch = |ask: LinkAsk| {
        let key = PartKey::Linked(link.number, ask.clone());
        federation.downloads.fetch(key, Box::pin(read(federation.clone(), link.clone(), ask)))
    };
    if range.length == 0 {
        return Ok(fetch(ask(0, 0)).await?.part);
    }
    // Older clusters give only whole chunks, and with two sizes most readers share their reads.
    let unit = if u64::from(range.length) <= FILE_CHUNK { FILE_CHUNK } else { FILE_PART };
    let skipped = range.offset % unit;
    let Fetched { part, is_cached } = fetch(ask(range.offset - skipped, unit as u32)).await?;
    // Only the other cluster knows whether it still has the file, and still gives it to this one.
    if is_cached && fetch(ask(0, 0)).await?.part.info != part.info {
        return Ok(FilePart::default());
    }
    Ok(FilePart { data: cut(&part.data, skipped, range.length), ..part })
}

async fn read(federation: Federation, link: Link, ask: LinkAsk) -> Result<FilePart, FileError> {
    request(&federation, &link, &ask).await.map_err(|why| {
        let text = format!("the file must come from {}, and {why}", link.alias);
        FileError::Refused(Refusal::Unreachable, text)
    })
}

async fn request(
    federation: &Federation,
    link: &Link,
    ask: &LinkAsk,
) -> Result<FilePart, LinkConnectionError> {
    let connections = &federation.file_connections;
    let mut idle = connections.lock().get_mut(&link.number).and_then(Vec::pop);
    idle.take_if(|connection| connection.key() != Some(link.key.into()));
    let (answer, connection) = loop {
        let is_new = idle.is_none();
        let mut connection = match idle.take() {
            Some(connection) => connection,
            None => dial::connect(federation, link).await?,
        };
        match connection.ask(ask, LINK_TIME).await {
            Ok(answer) => break (answer, connection),
            Err(error) if is_new => return Err(error),
            // The other cluster closes a connection that is idle, and the others are older.
            Err(_) => drop(connections.lock().remove(&link.number)),
        }
    };
    // There are never more of them than reads at a time.
    connections.lock().entry(link.number).or_default().push(connection);
    match answer {
        LinkAnswer::File(part) if part.data.len() as u64 <= FILE_PART => Ok(part),
        // It is too old to have files.
        LinkAnswer::Refused(refused) if refused.reason == LinkReason::Unknown => {
            Ok(FilePart::default())
        }
        other => Err(dial::unexpected_answer(&other)),
    }
}

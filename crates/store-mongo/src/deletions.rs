//! Removes the content of deleted messages from their documents. The other fields stay, such as
//! whether a message was read.

use super::documents::{exports, messages};
use super::fence;
use super::fields::{EXPORTS, MESSAGES};
use super::flush::Flush;
use mongodb::bson::{Document, doc};
use rustchat_chat::messages::Body;
use rustchat_store::record::Table;
use rustchat_store::{Cleared, StoreError, unreadable};
use rustchat_wire::stored;

/// Messages that one command changes.
const PORTION: usize = 500;

impl Flush {
    /// Writes the placeholders of deleted messages and exports, whose documents must exist.
    ///
    /// Exports come first: after a crash the deletion is applied again, and it finds the exports of
    /// an edit only while the edit has its content.
    pub(super) async fn clear(&self, cleared: &[Cleared]) -> Result<(), StoreError> {
        let mut in_exports = Vec::new();
        let mut in_changes = Vec::new();
        let mut in_messages = Vec::new();
        for one in cleared {
            if one.row.table == Table::Exports {
                in_exports.append(&mut updates_of_exports(one)?);
                continue;
            }
            for (id, body) in tombstones(one)? {
                let list = if body.is_change() { &mut in_changes } else { &mut in_messages };
                list.push((id, body));
            }
        }
        fence::update(&self.db, &self.lease, EXPORTS, in_exports).await?;
        for portion in in_changes.chunks(PORTION).chain(in_messages.chunks(PORTION)) {
            fence::update(&self.db, &self.lease, MESSAGES, updates_of_messages(portion)).await?;
        }
        Ok(())
    }
}

/// The `_id` and the new body of each message that has lost its content.
fn tombstones(cleared: &Cleared) -> Result<Vec<(String, Body)>, StoreError> {
    let (runs, _) = stored::decode_runs(cleared.row.value.clone()).map_err(unreadable)?;
    let mut all = Vec::new();
    for run in runs {
        let seqs = run.seqs().iter();
        let bodies = run.bodies.into_iter().zip(seqs);
        let changed = bodies.filter(|(_, seq)| cleared.positions.contains(&seq.0));
        all.extend(changed.map(|(body, seq)| (messages::key(run.conversation, seq), body)));
    }
    Ok(all)
}

/// Neighbours with the same body, such as the edits of one message, share a statement.
fn updates_of_messages(tombstones: &[(String, Body)]) -> Vec<Document> {
    let update = |same: &[(String, Body)]| {
        let (_, body) = same.first()?;
        let ids: Vec<String> = same.iter().map(|(id, _)| id.clone()).collect();
        Some(doc! { "q": { "_id": { "$in": ids } }, "u": messages::new_body(body), "multi": true })
    };
    tombstones.chunk_by(|(_, a), (_, b)| a == b).filter_map(update).collect()
}

fn updates_of_exports(cleared: &Cleared) -> Result<Vec<Document>, StoreError> {
    let (link, first) = stored::parse_exports_key(&cleared.row.key).map_err(unreadable)?;
    let (_, items) = stored::decode_exports(cleared.row.value.clone()).map_err(unreadable)?;
    let changed = items.iter().zip(first..);
    let changed = changed.filter(|(_, position)| cleared.positions.contains(position));
    let update = |(export, position)| {
        let change = exports::with_deleted(export)?;
        Some(doc! { "q": { "_id": exports::key(link, position) }, "u": change })
    };
    Ok(changed.filter_map(update).collect())
}

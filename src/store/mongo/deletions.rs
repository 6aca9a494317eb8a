//! Removes the content of deleted messages from their documents. The other fields stay, such as
//! whether a message was read.

use super::fence;
use super::fields::{EXPORTS, MESSAGES};
use super::flush::Flush;
use super::{exports, messages};
use crate::store::StoreError;
use crate::store::deletions::Cleared;
use crate::store::record::Table;
use crate::store::tables::unreadable;
use crate::wire::stored;
use mongodb::bson::{Document, doc};

impl Flush {
    /// Writes the placeholders of deleted messages and exports, whose documents must exist.
    ///
    /// Exports come first: after a crash the deletion is applied again, and it finds the exports of
    /// an edit only while the edit has its content.
    pub(super) async fn clear(&self, cleared: &[Cleared]) -> Result<(), StoreError> {
        let (mut in_exports, mut in_changes) = (Vec::new(), Vec::new());
        let mut in_messages = Vec::new();
        for one in cleared {
            if one.row.table == Table::Exports {
                in_exports.append(&mut updates_of_exports(one)?);
                continue;
            }
            for (is_change, update) in updates_of_messages(one)? {
                if is_change { in_changes.push(update) } else { in_messages.push(update) }
            }
        }
        fence::update(&self.db, &self.lease, EXPORTS, in_exports).await?;
        fence::update(&self.db, &self.lease, MESSAGES, in_changes).await?;
        fence::update(&self.db, &self.lease, MESSAGES, in_messages).await.map(drop)
    }
}

/// The updates of messages, and whether each is an edit or another change.
fn updates_of_messages(cleared: &Cleared) -> Result<Vec<(bool, Document)>, StoreError> {
    let (runs, _) = stored::decode_runs(cleared.row.value.clone()).map_err(unreadable)?;
    let mut updates = Vec::new();
    for run in &runs {
        let bodies = run.bodies.iter().zip(run.first_seq..);
        updates.extend(bodies.filter(|(_, seq)| cleared.places.contains(seq)).map(
            |(body, seq)| {
                let id = messages::key(run.conversation, seq);
                let update = doc! { "q": { "_id": id }, "u": messages::new_body(body) };
                (body.is_change(), update)
            },
        ));
    }
    Ok(updates)
}

fn updates_of_exports(cleared: &Cleared) -> Result<Vec<Document>, StoreError> {
    let (link, first) = stored::parse_exports_key(&cleared.row.key).map_err(unreadable)?;
    let (_, items) = stored::decode_exports(cleared.row.value.clone()).map_err(unreadable)?;
    let changed = items.iter().zip(first..);
    let changed = changed.filter(|(_, position)| cleared.places.contains(position));
    let update = |(export, position)| {
        let change = exports::with_deleted(export)?;
        Some(doc! { "q": { "_id": exports::key(link, position) }, "u": change })
    };
    Ok(changed.filter_map(update).collect())
}

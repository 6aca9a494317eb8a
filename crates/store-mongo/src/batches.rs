//! Limits how many documents are in memory at once. A parsed document takes about 4 KB, even if its
//! message has two letters, so a limit on the messages' bytes alone does not limit memory use.

use super::directory::Directory;
use super::documents::messages;
use mongodb::bson::Document;
use rustchat_store::record::{Row, Table};
use rustchat_store::{StoreError, unreadable};
use rustchat_wire::stored;

/// A batch or a page is full at this many documents. It still gets the rest of its last row.
pub(super) const DOCUMENTS: usize = 1500;

/// Tracks whether a page that is being read is full.
pub(super) struct PageBudget {
    bytes_left: usize,
    documents_left: usize,
}

impl PageBudget {
    pub(super) const fn new(max_bytes: usize) -> Self {
        Self { bytes_left: max_bytes, documents_left: DOCUMENTS }
    }

    /// Counts one document that contributes `bytes` to the page.
    pub(super) const fn add(&mut self, bytes: usize) {
        self.bytes_left = self.bytes_left.saturating_sub(bytes);
        self.documents_left = self.documents_left.saturating_sub(1);
    }

    pub(super) const fn is_full(&self) -> bool {
        self.bytes_left == 0 || self.documents_left == 0
    }
}

/// Converts rows of history into the documents of their messages, one batch at a time.
pub(super) struct MessageBatches<'a> {
    rows: std::vec::IntoIter<&'a Row>,
    /// The names of users and rooms, if they are known already.
    names: Option<&'a Directory>,
}

impl<'a> MessageBatches<'a> {
    /// Ignores the rows of other tables.
    pub(super) fn of(rows: impl Iterator<Item = &'a Row>, names: Option<&'a Directory>) -> Self {
        let rows: Vec<&Row> = rows.filter(|row| row.table == Table::History).collect();
        Self { rows: rows.into_iter(), names }
    }

    /// The documents of the first remaining rows.
    pub(super) fn next(&mut self) -> Result<Option<Vec<Document>>, StoreError> {
        let mut batch = Vec::new();
        while batch.len() < DOCUMENTS
            && let Some(row) = self.rows.next()
        {
            batch.extend(documents_of(row, self.names)?);
        }
        Ok((!batch.is_empty()).then_some(batch))
    }

    /// The documents of the last remaining rows, in reverse order.
    pub(super) fn next_back(&mut self) -> Result<Option<Vec<Document>>, StoreError> {
        let mut batch = Vec::new();
        while batch.len() < DOCUMENTS
            && let Some(row) = self.rows.next_back()
        {
            batch.extend(documents_of(row, self.names)?.into_iter().rev());
        }
        Ok((!batch.is_empty()).then_some(batch))
    }
}

fn documents_of(row: &Row, names: Option<&Directory>) -> Result<Vec<Document>, StoreError> {
    let (runs, entry) = stored::decode_runs(row.value.clone()).map_err(unreadable)?;
    let mut documents = messages::documents(&runs, entry);
    if let Some(names) = names {
        let run_of_each = runs.iter().flat_map(|run| run.bodies.iter().map(move |_| run));
        for (document, run) in documents.iter_mut().zip(run_of_each) {
            messages::address(document, run.conversation, run.sender, names);
        }
    }
    Ok(documents)
}

//! Reads the messages that a session has not pushed yet, without encoding them again.

use super::visible::VisiblePage;
use super::{History, HistoryError};
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, DeviceId, Seq, SeqRange};
use rustchat_chat::messages::Run;
use rustchat_chat::messages::visibility::Visibility;
use rustchat_wire::message::Reply;
use rustchat_wire::{client, stored};

/// A page to read from the store: seqs `from..=to`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PageRequest {
    pub conversation: ConversationId,
    pub from: Seq,
    pub to: Seq,
    pub device: DeviceId,
    /// Above this seq, values with messages of `device` only are left out.
    pub echo: Seq,
    pub visibility: Visibility,
}

/// A page of stored messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Pushes {
    pub encoded: Vec<Bytes>,
    /// The last seq that they cover. Below the first requested one: not in the store yet.
    pub upto: Seq,
    /// See [`VisiblePage::hides_edit_of_lost`].
    pub hides_edit_of_lost: bool,
}

impl History {
    /// Reads stored messages. Returns each value as a push, and the last seq they cover.
    pub(crate) async fn pushes(&self, request: PageRequest) -> Result<Pushes, HistoryError> {
        let PageRequest { conversation, from, to, device, echo, visibility } = request;
        let VisiblePage { values, hides_edit_of_lost } =
            self.visible_page(visibility, conversation, SeqRange::new(from, to)).await?;
        let mut upto = from.saturating_sub(1);
        let mut pushes = Vec::with_capacity(values.len());
        for (first_seq, value) in values {
            let (runs, index) = stored::decode_runs(value.clone())?;
            upto = runs.last().map_or(upto, Run::last_seq);
            if first_seq > echo && runs.iter().all(|run| run.device == device) {
                continue;
            }
            if first_seq >= from {
                pushes.push(client::encode_push(&value));
                continue;
            }
            let runs =
                runs.into_iter().filter_map(|run| client::cut(run, from, Seq::MAX)).collect();
            pushes.push(client::encode_reply(&Reply::Push { runs, index }));
        }
        Ok(Pushes { encoded: pushes, upto, hides_edit_of_lost })
    }
}

//! Handles messages that the server has skipped. The view loads them on demand, like any gap. The
//! newest ones are also loaded in the background, so that they can be read during an outage.

use super::pages;
use crate::chat::effect::Effect;
use crate::chat::effects::requests::History;
use crate::chat::model::unread::update_unread_line;
use crate::chat::model::{Chat, ChatKey, Model, PageRequest, Scroll};
use rustchat_chat::ids::{ConversationId, Seq, SeqRange};
use rustchat_chat::limits;
use rustchat_chat::messages::Run;
use rustchat_client_core::ClientError;

/// Messages per background request. Few, because new messages wait behind the answer.
const BACKFILL_PAGE: u64 = 25;

pub(super) fn on_skipped(model: &mut Model, id: ConversationId, seqs: SeqRange) {
    let open = model.chats.open_key();
    let Some(chat) = model.chats.by_id_mut(id) else { return };
    let key = chat.key;
    chat.last_seq = chat.last_seq.max(seqs.to);
    // The offline cache has dropped the earlier messages too.
    let earlier = chat.paging.backfill.map(|it| it.from).into_iter();
    let from = earlier.chain(chat.messages.first_seq()).fold(seqs.from, Seq::min);
    chat.paging.backfill = Some(SeqRange::new(from, seqs.to));
    // The skipped messages may have deleted loaded ones. Those that the user is working with stay,
    // and are loaded again when they are shown.
    let is_in_use = open == Some(key)
        || chat.viewport.scroll != Scroll::Bottom
        || chat.viewport.thread.is_some()
        || chat.draft.intent.is_some();
    if !is_in_use {
        chat.unload(seqs.to.next());
        chat.recount(model.me);
    }
    if open == Some(key) && chat.viewport.scroll == Scroll::Bottom {
        chat.read.on_skipped(seqs);
    }
    chat.reload_threads();
    if let Some(room) = &mut chat.room {
        // Members may have joined or left.
        room.asked = false;
    }
    model.backfill.postpone(model.now_ms);
    update_unread_line(model, key);
}

impl Chat {
    /// The messages that are still to be loaded in the background.
    fn backfill(&self) -> Option<SeqRange> {
        let wanted = self.paging.backfill.filter(|_| self.is_readable())?;
        let oldest_cached = self.last_seq.next().saturating_sub(limits::CACHED_MESSAGES);
        let from = wanted.from.max(oldest_cached).max(self.first());
        Some(SeqRange::new(from, wanted.to)).filter(|seqs| !seqs.is_empty())
    }
}

/// Requests the next page in the background, if one is due. The conversations take turns, so that
/// one whose replicas are down does not hold up the others.
pub(crate) fn request_backfill(model: &mut Model) -> Option<Effect> {
    if !model.ready() || !model.backfill.is_due(model.now_ms) {
        return None;
    }
    let waiting = model.chats.iter().filter_map(|it| Some((it, it.id?, it.backfill()?)));
    let next = waiting.min_by_key(|(chat, ..)| (chat.key <= model.backfill.turn, chat.key));
    let Some((chat, conversation, wanted)) = next else {
        model.backfill.finish();
        return None;
    };
    let key = chat.key;
    let to = wanted.to;
    let from = wanted.from.max(to.next().saturating_sub(BACKFILL_PAGE));
    let page = PageRequest { to, as_of: chat.last_seq };
    model.backfill.begin(key, model.now_ms);
    let request = History { conversation, from, to, current: false };
    Some(Effect::request(request, move |model, result, _| {
        on_backfill(model, key, from, page, &result);
    }))
}

fn on_backfill(
    model: &mut Model,
    key: ChatKey,
    from: Seq,
    page: PageRequest,
    result: &Result<Vec<Run>, ClientError>,
) {
    let runs = result.as_deref().unwrap_or_default();
    model.backfill.end(!runs.is_empty(), model.now_ms);
    // After another skip or a restore, the answer may be outdated.
    let chat = model.chats.by_key_mut(key).filter(|_| !runs.is_empty());
    let wanted = chat.and_then(|chat| chat.paging.backfill.as_mut());
    let Some(wanted) = wanted.filter(|wanted| wanted.to == page.to) else { return };
    wanted.to = from.previous();
    pages::put_page(model, key, runs, page);
}

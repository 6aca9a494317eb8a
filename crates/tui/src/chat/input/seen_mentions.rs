//! Notices which mentions the user has seen or dismissed, and reports them to the servers.

use super::{Outcome, notify};
use crate::chat::effect::Effect;
use crate::chat::effects::requests::SetAttribute;
use crate::chat::model::list::{Collection, List, ListKind, ListedMessage};
use crate::chat::model::unread::SEEN_MS;
use crate::chat::model::{ChatKey, Model};
use crate::chat::view::frame::Frame;
use crate::chat::view::layout::Layout;
use crate::editor::Edit;
use crate::keymap::Action;
use rustchat_chat::command::Attribute;
use rustchat_chat::ids::Seq;
use rustchat_chat::refusal::Refusal;
use rustchat_client_core::ClientError;

/// Precedes an unread entry in the list of mentions.
pub(super) const NEW: &str = "new · ";

/// Marks the mentions on the screen as seen: after a while, or at once if `is_attended`.
pub(super) fn watch(model: &mut Model, is_attended: bool) {
    let mut before = std::mem::take(&mut model.activity.mentions_in_view);
    let Some(chat) = model.chats.current() else { return };
    let key = chat.key;
    let is_watched = model.watched() && !model.hides_messages() && !model.navigation.is_starting;
    let unread: Vec<Seq> = chat.unread_mentions().collect();
    if model.terminal.is_plain {
        // The printer adds the mentions that it prints, and lines stay on the terminal.
        before.retain(|(chat, seq), _| *chat == key && unread.contains(seq));
        model.activity.mentions_in_view = before;
    } else if is_watched
        && !unread.is_empty()
        && let Some(layout) = Layout::of(model)
    {
        let mut shown = Frame::new(model, layout.timeline).window(chat).mentions;
        shown.retain(|seq| unread.contains(seq));
        let since = |seq| ((key, seq), before.get(&(key, seq)).copied().unwrap_or(model.now_ms));
        model.activity.mentions_in_view = shown.into_iter().map(since).collect();
    }
    // A mention stays unread until its notification was shown, and later input proves that the user
    // is present.
    if !is_watched || notify::is_due(model, chat) {
        return;
    }
    let seen = model.activity.mentions_in_view.iter().filter(|((_, seq), since_ms)| {
        *seq <= chat.attention.input_upto && (is_attended || **since_ms + SEEN_MS <= model.now_ms)
    });
    let seen: Vec<Seq> = seen.map(|((_, seq), _)| *seq).collect();
    seen.into_iter().for_each(|seq| see(model, key, seq));
}

fn see(model: &mut Model, key: ChatKey, seq: Seq) {
    model.activity.mentions_in_view.remove(&(key, seq));
    if let Some(chat) = model.chats.by_key_mut(key).filter(|chat| seq > chat.read.upto) {
        chat.attention.seen.add([seq]);
        model.mark_unsaved();
    }
}

/// Dismisses the selected entry in the list of mentions. Returns false for any other key or list.
pub(super) fn press(model: &mut Model, action: Action) -> bool {
    if !matches!(action, Action::Edit(Edit::DeleteForward) | Action::DeleteOrQuit) {
        return false;
    }
    let Some(list) = model.overlays.list_mut() else { return false };
    let chosen = list.chosen();
    let List { kind: ListKind::Messages { of: Collection::Mentions, targets }, entries, .. } = list
    else {
        return false;
    };
    if let Some(index) = chosen
        && let Some(&ListedMessage { chat, seq: Some(seq) }) = targets.get(index)
        && let Some(entry) = entries.as_mut().and_then(|entries| entries.get_mut(index))
    {
        entry.detail = entry.detail.trim_start_matches(NEW).to_owned();
        see(model, chat, seq);
    }
    true
}

/// Runs `/dismiss N`, which counts the entries of the last list of mentions.
pub(super) fn dismiss(model: &mut Model, number: usize) -> Outcome {
    let listed = number.checked_sub(1).and_then(|at| model.input.mentions_listed.get(at)).copied();
    let listed = listed.ok_or("There is no such mention. /mentions lists them")?;
    see(
        model,
        listed.chat,
        listed.seq.ok_or("That is a room, not a mention. /leave #ROOM declines an invitation")?,
    );
    model.show_info("Dismissed");
    Ok(())
}

/// Reports the seen mentions that the read marker has not passed. With old servers, they stay on
/// this device.
pub(super) fn report(model: &mut Model) -> Vec<Effect> {
    if !model.ready() || !model.has_threads {
        return Vec::new();
    }
    let reports = model.chats.iter_mut().filter_map(|chat| {
        let conversation = chat.id?;
        let key = chat.key;
        let seqs = chat.attention.seen.send(model.now_ms)?;
        let request = SetAttribute(Attribute::SeeMentions { conversation, seqs: seqs.clone() });
        Some(Effect::request(request, move |model, result, _| {
            on_answer(model, key, &seqs, &result)
        }))
    });
    reports.collect()
}

fn on_answer(model: &mut Model, key: ChatKey, seqs: &[Seq], result: &Result<(), ClientError>) {
    let Some(chat) = model.chats.by_key_mut(key) else { return };
    match result {
        Ok(()) | Err(ClientError::Refused(Refusal::NotMember | Refusal::NoSuchConversation)) => {
            chat.attention.seen.on_sent(seqs);
        }
        Err(_) => chat.attention.seen.on_failed(model.now_ms),
    }
    model.mark_unsaved();
}

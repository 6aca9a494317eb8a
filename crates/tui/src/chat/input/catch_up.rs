//! Gathers what is scattered over the history: the user's mentions, and a room's pins.

use super::{list, seen_mentions};
use crate::chat::effect::Effect;
use crate::chat::effects::requests::{Collect, PinnedTexts};
use crate::chat::model::list::{Collection, Entry, List, ListKind, ListedMessage};
use crate::chat::model::overlay::{Layer, Overlay};
use crate::chat::model::runs::body_text;
use crate::chat::model::{Chat, Content, Model};
use crate::chat::text::long::one_line;
use rustchat_chat::ids::{ConversationId, MessageId, Seq};
use rustchat_chat::messages::Run;
use rustchat_chat::rooms::note::Note;
use rustchat_chat::rows::RoomRole;
use rustchat_client_core::ClientError;
use std::cmp::Reverse;

const UNLISTED: &str = "too many unread mentions to list: the oldest may be missing";

/// A mention or a pinned message.
struct Found {
    conversation: ConversationId,
    seq: Seq,
    at_ms: u64,
    author: String,
    text: String,
}

impl Found {
    fn in_run(run: &Run) -> Option<Self> {
        Some(Self {
            conversation: run.conversation,
            seq: run.first_seq,
            at_ms: run.at_ms,
            author: run.sender_name.clone(),
            text: one_line(&body_text(run.bodies.first()?)),
        })
    }

    fn in_chat(chat: &Chat, seq: Seq) -> Option<Self> {
        let message = chat.messages.find(seq).filter(|message| !chat.is_never_unread(message))?;
        Some(Self {
            conversation: chat.id?,
            seq,
            at_ms: message.at_ms,
            author: chat.roster.name_of(message.sender),
            text: one_line(chat.text_of(message)?),
        })
    }
}

/// Opens a list of messages. The server fills it, or else the loaded messages do.
pub(super) fn open_list(model: &mut Model, of: Collection, effects: &mut Vec<Effect>) {
    let title = match (of, model.chats.current()) {
        (Collection::Pins(_), Some(chat)) => format!("pins of {}", chat.title),
        _ => "mentions and replies".to_owned(),
    };
    let kind = ListKind::Messages { of, targets: Vec::new() };
    model.overlays.open(Overlay::List(List::new(kind, title)));
    if !model.ready() && fill_with_loaded(model, of) {
        return;
    }
    if model.ready() || model.chats.details().is_some() {
        effects.push(request(model, of));
    } else {
        model.overlays.close(Layer::FullScreen);
        model.show_error("No server answers, and there are none among the loaded messages");
    }
}

fn request(model: &Model, of: Collection) -> Effect {
    let handler = move |model: &mut Model, result, _: &mut Vec<Effect>| on_list(model, of, result);
    // The client knows only the pins of the rooms whose messages are pushed.
    if let Collection::Pins(room) = of
        && let Some(chat) = model.chats.by_id(room).filter(|chat| chat.is_preview())
    {
        return Effect::request(PinnedTexts { room, pins: chat.pins.to_vec() }, handler);
    }
    Effect::request(Collect(of), handler)
}

/// Handles the answer to [`Collect`] or [`PinnedTexts`].
fn on_list(model: &mut Model, of: Collection, result: Result<Vec<Run>, ClientError>) {
    if result.is_ok() || !fill_with_loaded(model, of) {
        fill(model, of, result.map(|runs| runs.iter().filter_map(Found::in_run).collect()));
    }
}

/// Returns false if none of the messages is loaded.
fn fill_with_loaded(model: &mut Model, of: Collection) -> bool {
    let mut found = Vec::new();
    for chat in model.chats.iter().filter(|chat| chat.is_readable()) {
        let seqs: Vec<Seq> = match of {
            Collection::Mentions => chat.attention.mentioned().iter().rev().copied().collect(),
            Collection::Pins(room) if chat.id != Some(room) => continue,
            Collection::Pins(_) => {
                pinned(chat).into_iter().rev().filter_map(|id| chat.messages.seq_of(id)).collect()
            }
        };
        found.extend(seqs.into_iter().filter_map(|seq| Found::in_chat(chat, seq)));
    }
    if found.is_empty() {
        return false;
    }
    if of == Collection::Mentions {
        found.sort_by_key(|found| Reverse(found.at_ms));
    }
    let caveat = match model.ready() {
        true => " (some could not be loaded: try again later)",
        false => " (offline: some may be missing)",
    };
    if let Some(list) = fill(model, of, Ok(found)) {
        list.title.push_str(caveat);
    }
    true
}

/// The pinned messages, the newest last. Until a server reports them, the loaded notes tell.
fn pinned(chat: &Chat) -> Vec<MessageId> {
    if chat.attention.has_details {
        return chat.pins.iter().map(|pin| pin.message).collect();
    }
    let mut pinned = Vec::new();
    for (_, message) in chat.messages.shown(..) {
        let Content::Note { note: Some(note), .. } = &message.content else { continue };
        match note {
            Note::Pinned(_) => pinned.extend(message.about.filter(|id| !pinned.contains(id))),
            Note::Unpinned => pinned.retain(|id| Some(*id) != message.about),
            _ => {}
        }
    }
    pinned
}

fn fill(
    model: &mut Model,
    of: Collection,
    result: Result<Vec<Found>, ClientError>,
) -> Option<&mut List> {
    let is_invited =
        |chat: &&Chat| of == Collection::Mentions && chat.role() == Some(RoomRole::Invited);
    let invitations = model.chats.iter().filter(is_invited);
    let invitations = invitations.map(|chat| room_entry(chat, "new · you are invited"));
    let overflows =
        |chat: &&Chat| of == Collection::Mentions && chat.attention.has_unlisted_mentions;
    let overflows = model.chats.iter().filter(overflows);
    let overflows = overflows.map(|chat| room_entry(chat, UNLISTED));
    let messages = result.iter().flatten().filter_map(|found| entry(model, of, found));
    let (targets, entries): (Vec<_>, _) = invitations.chain(overflows).chain(messages).unzip();
    if of == Collection::Mentions {
        model.input.mentions_listed.clone_from(&targets);
    }
    let waiting = ListKind::Messages { of, targets: Vec::new() };
    let list = list::fill(model, &waiting, result.map(|_| entries))?;
    list.kind = ListKind::Messages { of, targets };
    Some(list)
}

fn room_entry(chat: &Chat, detail: &str) -> (ListedMessage, Entry) {
    let entry = Entry { name: chat.title.clone(), detail: detail.to_owned(), user: None };
    (ListedMessage { chat: chat.key, seq: None }, entry)
}

fn entry(model: &Model, of: Collection, found: &Found) -> Option<(ListedMessage, Entry)> {
    let chat = model.chats.by_id(found.conversation)?;
    let at = model.local(found.at_ms);
    let time = match at.date() == model.local(model.now_ms).date() {
        true => model.settings.clock.text(&at).trim_start().to_owned(),
        false => at.strftime("%-d %b").to_string(),
    };
    let (name, new) = match of {
        // `/unpin` counts the pins that a server has reported.
        Collection::Pins(_) if !chat.attention.has_details => ("-".to_owned(), ""),
        Collection::Pins(_) => (chat.pins.number_of(found.seq)?.to_string(), ""),
        Collection::Mentions
            if found.seq > chat.read.upto && !chat.attention.seen.contains(found.seq) =>
        {
            (chat.title.clone(), seen_mentions::NEW)
        }
        Collection::Mentions => (chat.title.clone(), ""),
    };
    let detail = format!("{new}{time} · {}: {}", found.author, found.text);
    Some((
        ListedMessage { chat: chat.key, seq: Some(found.seq) },
        Entry { name, detail, user: None },
    ))
}

//! Finds a conversation by a part of its name. Without a search, the most recently used come first.

use crate::chat::effect::Effect;
use crate::chat::effects::requests::Rooms;
use crate::chat::model::conversation::preview::unjoined_label;
use crate::chat::model::filter::Filter;
use crate::chat::model::list::{Entry, List, ListKind, unjoined_rooms};
use crate::chat::model::overlay::Overlay;
use crate::chat::model::{Chat, ChatKey, Model};
use crate::chat::text::names::{Rank, rank};
use rustchat_chat::ids::UserId;
use rustchat_chat::name::FullName;
use rustchat_chat::rows::RoomRole;
use rustchat_wire::message::FoundRoom;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

pub(super) fn open(model: &mut Model, search: &str) {
    let list = List::new(ListKind::Switcher { keys: Vec::new() }, "switch to".to_owned());
    model.overlays.open(Overlay::List(List { filter: Filter::new(search), ..list }));
    refill(model);
}

/// Follows the filter, if the switcher is open. Arriving messages do not change its order.
pub(super) fn refill(model: &mut Model) {
    let Some(List { kind: ListKind::Switcher { .. }, filter, unjoined, .. }) =
        model.overlays.list()
    else {
        return;
    };
    let (keys, mut entries) = found(model, filter.text());
    // These come last, so that their late arrival does not change what Enter opens.
    entries.extend(found_rooms(model, unjoined.as_deref().unwrap_or_default(), filter.text()));
    if let Some(list) = model.overlays.list_mut() {
        list.kind = ListKind::Switcher { keys };
        list.entries = Some(entries);
    }
}

/// Requests the rooms that the user is not in, once something is typed in the switcher.
pub(super) fn request_rooms(model: &mut Model) -> Option<Effect> {
    let may_ask = model.ready() && !model.terminal.is_plain;
    let list = open_list(model).filter(|list| may_ask && list.unjoined.is_none())?;
    if list.filter.text().is_empty() {
        return None;
    }
    list.unjoined = Some(Vec::new());
    Some(Effect::request(Rooms(String::new()), |model, result, _| {
        if let Some((list, rooms)) = open_list(model).zip(result.ok()) {
            list.unjoined = Some(unjoined_rooms(&rooms));
            refill(model);
        }
    }))
}

fn open_list(model: &mut Model) -> Option<&mut List> {
    model.overlays.list_mut().filter(|list| matches!(list.kind, ListKind::Switcher { .. }))
}

/// The matching rooms that are not among the conversations, best first.
fn found_rooms(model: &Model, rooms: &[FoundRoom], search: &str) -> Vec<Entry> {
    let others = rooms.iter().filter(|it| !search.is_empty() && model.chats.by_id(it.id).is_none());
    let ranked = others.filter_map(|room| {
        let name = format!("#{}", room.name);
        let detail = unjoined_label(room.is_archived).to_owned();
        Some((rank(search, &name, "")?, Entry { name, detail, user: None }))
    });
    let mut ranked: Vec<_> = ranked.collect();
    ranked.sort_by_key(|(fit, _)| Reverse(*fit));
    ranked.into_iter().map(|(_, entry)| entry).collect()
}

/// The best of the conversations whose names contain `search`. Looser matches are not taken
/// unseen.
pub(super) fn best(model: &Model, search: &str) -> Option<ChatKey> {
    let part = search.trim_start_matches(['#', '@']).to_lowercase();
    let chats = model.chats.iter().filter(|chat| !part.is_empty() && chat.title.contains(&part));
    let ranked = chats.filter_map(|chat| Some((rank(search, &chat.title, "")?, chat.key)));
    let ranked = ranked.filter(|(rank, _)| *rank >= Rank::WordPrefix || !lacks_directory(model));
    ranked.min_by_key(|(rank, _)| Reverse(*rank)).map(|(_, key)| key)
}

/// The offline cache has only the users with whom there is a conversation.
fn lacks_directory(model: &Model) -> bool {
    !model.ready() && !model.people.is_known()
}

/// The matches, best first: conversations, then people from the directory or from rooms.
fn found(model: &Model, search: &str) -> (Vec<Option<ChatKey>>, Vec<Entry>) {
    let fit = |name: &str, user: Option<UserId>| rank(search, name, model.people.full_name(user));
    let chats = if search.is_empty() { model.chats.listed() } else { &model.chats };
    let chats = chats.iter().filter_map(|chat| {
        let is_own = chat.peer.is_some() && chat.peer == model.me;
        let fit = fit(if is_own { &model.name } else { &chat.title }, chat.peer)?;
        let order = (Some(chat.key) != model.chats.previous(), Reverse(chat.listing.latest_ms));
        Some((fit, order, Some(chat.key), entry(model, chat)))
    });
    let titles: BTreeSet<&str> = model.chats.iter().map(|chat| chat.title.as_str()).collect();
    let members = model.chats.iter().flat_map(|chat| &chat.roster.members);
    let members = members.map(|member| (member.name.as_str(), member.user));
    let all = members.chain(model.colleagues().map(|person| (person.name.as_str(), person.user)));
    let others =
        all.filter(|(name, _)| !search.is_empty() && !titles.contains(name) && *name != model.name);
    let others: BTreeMap<&str, UserId> = others.collect();
    let people = others.into_iter().filter_map(|(name, user)| {
        let fit = fit(name, Some(user))?;
        let mut parts = model.about(Some(user));
        parts.push("no conversation yet".to_owned());
        let entry = Entry { name: name.to_owned(), detail: parts.join(" · "), user: Some(user) };
        Some((fit, (true, Reverse(0)), None, entry))
    });
    let mut found: Vec<_> = chats.chain(people).collect();
    // A loose match must not win against a colleague whom only the servers know.
    let best = found.iter().map(|(fit, ..)| *fit).max();
    if lacks_directory(model)
        && best.is_some_and(|best| best < Rank::WordPrefix)
        && let Ok(login) = FullName::fold(search.trim().trim_start_matches('@'))
    {
        let detail = "write to this login, which is checked when a server answers".to_owned();
        let entry = Entry { name: login.to_string(), detail, user: None };
        found.push((Rank::Exact, (true, Reverse(0)), None, entry));
    }
    found.sort_by_key(|(fit, order, key, _)| (Reverse(*fit), key.is_none(), *order));
    found.into_iter().map(|(_, _, key, entry)| (key, entry)).unzip()
}

fn entry(model: &Model, chat: &Chat) -> Entry {
    let is_invited = chat.role() == Some(RoomRole::Invited);
    let mentions = chat.mention_label(chat.mentions());
    let parts = [
        (chat.unread() > 0, format!("{} unread", chat.unread())),
        (is_invited, "invited".to_owned()),
        (chat.is_preview(), unjoined_label(chat.is_archived()).to_owned()),
        (chat.mentions() > 0 && !is_invited, format!("{mentions} mention you")),
        (chat.is_muted(), "muted".to_owned()),
        (!chat.draft.is_empty(), "draft".to_owned()),
        (chat.unsent().waiting > 0, format!("{} queued", chat.unsent().waiting)),
        (chat.unsent().failed > 0, format!("{} failed", chat.unsent().failed)),
    ];
    let parts = parts.into_iter().filter(|(is_so, _)| *is_so).map(|(_, text)| text);
    let detail = model.about(chat.peer).into_iter().chain(parts).collect::<Vec<_>>().join(" · ");
    Entry { name: chat.title.clone(), detail, user: chat.peer }
}

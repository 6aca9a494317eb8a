//! Finds a conversation by a part of its name. Without a search, the most recently used come first.

use super::navigation;
use crate::chat::model::list::{Entry, List, ListKind};
use crate::chat::model::overlay::{Layer, Overlay};
use crate::chat::model::{Chat, ChatKey, Model};
use crate::editor::Edit;
use crate::keymap::{self, Action};
use crossterm::event::KeyEvent;
use rustchat_chat::ids::UserId;
use rustchat_chat::write::RoomRole;
use rustchat_client::Recipient;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

pub(super) fn open(model: &mut Model) {
    open_with(model, String::new());
}

/// Handles a key in the switcher, except those that move in the list. Returns false if the key is
/// not for the switcher.
pub(super) fn press(model: &mut Model, key: KeyEvent, action: Option<Action>) -> bool {
    let Some(List { kind: ListKind::Switcher { search, .. }, .. }) = model.overlays.list() else {
        return false;
    };
    let mut search = search.clone();
    match (action, keymap::typed(key)) {
        (Some(Action::Send), _) => {
            choose(model, &search);
            return true;
        }
        (None, Some(c)) => search.push(c),
        (Some(Action::Edit(Edit::DeleteBack)), _) => {
            search.pop();
        }
        (Some(Action::Edit(Edit::CutToStart | Edit::CutWordBack)), _) => search.clear(),
        _ => return false,
    }
    open_with(model, search);
    true
}

/// Opens the selected conversation, or starts one with the selected person.
fn choose(model: &mut Model, search: &str) {
    let Some(Overlay::List(List {
        kind: ListKind::Switcher { keys, .. }, entries, selected, ..
    })) = model.overlays.close(Layer::FullScreen)
    else {
        return;
    };
    let entry = entries.and_then(|entries| entries.into_iter().nth(selected));
    let key = match (keys.get(selected).copied().flatten(), entry) {
        (Some(key), _) => key,
        (None, Some(entry)) => model.chat_for(&Recipient::Named(entry.name)),
        (None, None) => {
            return model
                .show_info(format!("No match for {search}. /msg NAME starts a conversation"));
        }
    };
    navigation::open(model, key);
}

pub(super) fn open_with(model: &mut Model, search: String) {
    let (keys, entries) = found(model, &search);
    let title = format!("switch to: {search}");
    let kind = ListKind::Switcher { search, keys };
    model.overlays.open(Overlay::List(List { kind, title, entries: Some(entries), selected: 0 }));
}

/// The matches, best first: conversations, then people from the directory or from rooms.
fn found(model: &Model, search: &str) -> (Vec<Option<ChatKey>>, Vec<Entry>) {
    let fit = |name: &str, user: Option<UserId>| {
        let person = user.and_then(|user| model.people.get(&user));
        fit(name, search).max(person.and_then(|person| fit(&person.full_name, search)))
    };
    let chats = if search.is_empty() { model.listed() } else { &model.chats };
    let chats = chats.iter().filter_map(|chat| {
        let order = (Some(chat.key) != model.last, Reverse(chat.latest_ms));
        Some((fit(&chat.title, chat.peer)?, order, Some(chat.key), entry(model, chat)))
    });
    let titles: BTreeSet<&str> = model.chats.iter().map(|chat| chat.title.as_str()).collect();
    let members = model.chats.iter().flat_map(|chat| &chat.members);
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
    found.sort_by_key(|(fit, order, key, _)| (Reverse(*fit), key.is_none(), *order));
    found.into_iter().map(|(_, _, key, entry)| (key, entry)).unzip()
}

fn entry(model: &Model, chat: &Chat) -> Entry {
    let is_invited = chat.role() == Some(RoomRole::Invited);
    let parts = [
        (chat.unread() > 0, format!("{} unread", chat.unread())),
        (is_invited, "invited".to_owned()),
        (chat.mentions() > 0 && !is_invited, format!("{} mention you", chat.mentions())),
        (chat.is_muted(), "muted".to_owned()),
        (chat.has_draft(), "draft".to_owned()),
        (chat.unsent().waiting > 0, format!("{} queued", chat.unsent().waiting)),
        (chat.unsent().failed > 0, format!("{} failed", chat.unsent().failed)),
    ];
    let parts = parts.into_iter().filter(|(is_so, _)| *is_so).map(|(_, text)| text);
    let detail = model.about(chat.peer).into_iter().chain(parts).collect::<Vec<_>>().join(" · ");
    Entry { name: chat.title.clone(), detail, user: chat.peer }
}

/// Whether a name is of the kind that a search asks for: `#` selects rooms, `@` users, and no sign
/// both.
pub(super) fn has_sign(name: &str, search: &str) -> bool {
    !search.starts_with(if name.starts_with('#') { '@' } else { '#' })
}

/// Fuzzy match score: all letters of the search must appear in the name, in this order. Letters at
/// the beginning of a word and next to each other count more. `None` if the name does not match.
fn fit(name: &str, search: &str) -> Option<u32> {
    if !has_sign(name, search) {
        return None;
    }
    let name: Vec<char> = name.trim_start_matches('#').to_lowercase().chars().collect();
    let mut points = 0;
    let mut at = 0;
    let mut before = None;
    for c in search.trim_start_matches(['#', '@']).to_lowercase().chars() {
        let found = at + name.get(at..)?.iter().position(|letter| *letter == c)?;
        let is_next = before.is_some_and(|before| before + 1 == found);
        let begins = found == 0 || name.get(found - 1).is_some_and(|c| !c.is_alphanumeric());
        points += 1 + 4 * u32::from(is_next) + 3 * u32::from(begins) + 2 * u32::from(found == 0);
        before = Some(found);
        at = found + 1;
    }
    Some(points)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_best_fit_comes_first() {
        let best = |search: &str, names: &[&'static str]| {
            let fits = names.iter().filter_map(|name| Some((fit(name, search)?, Reverse(*name))));
            fits.max().map(|(_, name)| name.0)
        };
        assert_eq!(best("op", &["#shop", "#ops", "#on-paper"]), Some("#ops"));
        assert_eq!(best("ca", &["alicia", "carol", "oscar"]), Some("carol"));
        assert_eq!(best("wd", &["#world", "#web-dev"]), Some("#web-dev"));
        assert_eq!(best("#OPS", &["ops-bot", "#ops"]), Some("#ops"));
        assert_eq!(best("@ops", &["ops-bot", "#ops"]), Some("ops-bot"));
        assert_eq!(best("#ops", &["ops", "#shops"]), Some("#shops"));
        assert_eq!(best("x", &["bob"]), None);
        assert_eq!(fit("bob", ""), Some(0));
    }
}

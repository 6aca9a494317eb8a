//! Completes the word before the cursor: a command, its argument, or a name.

use super::choice;
use crate::chat::effect::{Effect, RoomsFor};
use crate::chat::model::commands::{Arg, COMMANDS};
use crate::chat::model::overlay::Word;
use crate::chat::model::{Chat, Model};
use crate::chat::text::emoji;
use rustchat_chat::ids::UserId;
use rustchat_chat::name::EVERYBODY;
use std::collections::BTreeSet;

/// Number of recent messages whose senders are offered first when a name is completed.
const RECENT: usize = 200;

pub(super) fn complete(model: &mut Model, effects: &mut Vec<Effect>) {
    let editor = model.editor();
    let text = editor.text();
    if editor.cursor() != text.len() {
        return;
    }
    let (start, word) = last_word(text);
    if let Some(name) = word.strip_prefix(':').filter(|name| !name.is_empty()) {
        let before = text[..start].to_owned();
        let found = emoji::beginning(name);
        return complete_emoji(model, &before, &found);
    }
    let known: Vec<String> = match argument(text, start) {
        _ if start == 0 && word.starts_with('/') => {
            let mut names: Vec<_> = COMMANDS.iter().map(|c| format!("/{}", c.name)).collect();
            names.sort_unstable();
            names
        }
        // The servers know more rooms than this screen.
        Some(Arg::Room) if model.ready() => {
            let search = word.trim_start_matches('#').to_owned();
            let purpose = RoomsFor::Completion(text.to_owned());
            effects.push(Effect::Rooms { search, purpose });
            return;
        }
        Some(Arg::Room) => return complete_room(model, Vec::new()),
        Some(Arg::Word(words)) => words.iter().map(|word| (*word).to_owned()).collect(),
        Some(Arg::Name | Arg::Member) if word.starts_with(EVERYBODY) => clusters(model),
        Some(Arg::Member) => model.current().map(people).unwrap_or_default(),
        None if word.is_empty() && !text.ends_with('@') => return,
        Some(Arg::Name) => everybody(model),
        None => {
            let here = model.current().map(people).unwrap_or_default();
            let is_here = here.iter().any(|name| name.starts_with(word));
            if is_here { here } else { everybody(model) }
        }
    };
    finish(model, &known);
}

/// Completes the name of a room, given those that the servers know.
pub(super) fn complete_room(model: &mut Model, mut rooms: Vec<String>) {
    let own = model.chats.iter().map(|chat| &chat.title).filter(|title| title.starts_with('#'));
    rooms.extend(own.cloned());
    if !last_word(model.editor().text()).1.starts_with('#') {
        rooms.iter_mut().for_each(|name| name.replace_range(..1, ""));
    }
    finish(model, &rooms);
}

/// The last word and its position. The `@` before a name is not part of it.
fn last_word(text: &str) -> (usize, &str) {
    let blank = text.char_indices().rfind(|(_, c)| c.is_whitespace());
    let start = blank.map_or(0, |(at, c)| at + c.len_utf8());
    let word = text.get(start..).unwrap_or_default();
    match word.strip_prefix('@') {
        Some(name) => (start + 1, name),
        None => (start, word),
    }
}

/// The kind of the word at `start`, if it is an argument of a command.
fn argument(text: &str, start: usize) -> Option<Arg> {
    let mut before = text.get(..start)?.trim_end_matches('@').split_whitespace();
    let name = before.next()?.strip_prefix('/')?;
    let command = COMMANDS.iter().find(|command| command.name == name)?;
    command.args.get(before.count()).copied()
}

/// Names of the members, and of others who have written in a room: the last speakers first.
fn people(chat: &Chat) -> Vec<String> {
    let mut speakers: Vec<UserId> = Vec::new();
    for message in chat.messages.values().rev().take(RECENT).filter(|message| !message.is_note()) {
        if !speakers.contains(&message.sender) {
            speakers.push(message.sender);
        }
    }
    // Skip senders whose name is unknown, which appear as `user N`.
    let speakers = speakers.into_iter().map(|user| chat.name_of(user));
    let speakers = speakers.filter(|name| !name.contains(' '));
    let members = chat.members.iter().map(|member| member.name.clone());
    speakers.chain(members).chain(chat.names.values().cloned()).collect()
}

/// Inserts the only emoji that fits, or lets the user choose.
fn complete_emoji(model: &mut Model, before: &str, found: &[(&str, &str)]) {
    match found {
        [] => model.show_info("No emoji has this name"),
        [(_, emoji)] => model.editor_mut().complete(&format!("{before}{emoji}")),
        _ => {
            let word = |(name, emoji): &(&str, &str)| {
                let text = (*emoji).to_owned();
                let shown = format!("{emoji} {name}");
                Word { text, shown }
            };
            choice::open(model, before, found.iter().map(word).collect());
        }
    }
}

/// `*@CLUSTER` for each linked cluster that appears in a known name.
fn clusters(model: &Model) -> Vec<String> {
    let names = everybody(model).into_iter();
    names.filter_map(|name| Some(format!("{EVERYBODY}@{}", name.split_once('@')?.1))).collect()
}

fn everybody(model: &Model) -> Vec<String> {
    let titles = model.chats.iter().map(|chat| chat.title.clone());
    model.chats.iter().flat_map(people).chain(titles).collect()
}

/// Completes the last word to the common prefix of its candidates. If there are several, the user
/// may choose.
fn finish(model: &mut Model, known: &[String]) {
    let text = model.editor().text();
    let (start, word) = last_word(text);
    let fits: Vec<&String> = known.iter().filter(|k| k.starts_with(word)).collect();
    let Some(first) = fits.first() else { return };
    let same = |n: usize| fits.iter().all(|k| k.get(..n) == first.get(..n));
    let common = (word.len()..=first.len()).rev().find(|&n| first.is_char_boundary(n) && same(n));
    let whole = fits.iter().all(|k| k == first);
    let mut done = text[..start].to_owned();
    done.push_str(&first[..common.unwrap_or(word.len())]);
    if whole {
        done.push(' ');
    } else if done.len() == text.len() {
        let mut seen = BTreeSet::new();
        let names = fits.into_iter().filter(|name| seen.insert(*name));
        let words = names.map(|name| Word { text: name.clone(), shown: name.clone() }).collect();
        let before = text[..start].to_owned();
        return choice::open(model, &before, words);
    }
    model.editor_mut().complete(&done);
}

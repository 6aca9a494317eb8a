//! Completes the word before the cursor: a command, its argument, a name, a path or an emoji.

use super::choice;
use crate::chat::effect::{Effect, FileEffect, RoomsFor};
use crate::chat::model::commands::{self, Arg, COMMANDS};
use crate::chat::model::overlay::{Layer, Word};
use crate::chat::model::{Chat, Model};
use crate::chat::text::{emoji, paths};
use rustchat_chat::ids::UserId;
use rustchat_chat::markup;
use rustchat_chat::name::EVERYBODY;
use std::collections::BTreeSet;

/// Number of recent messages whose senders are offered first when a name is completed.
const RECENT: usize = 200;
/// Characters after which a word begins, besides spaces.
const BEFORE_WORD: [char; 4] = [',', '(', '[', '"'];

/// The word before the cursor.
struct Typed<'a> {
    /// The input before the word and its sign.
    before: &'a str,
    /// Whether it has an `@`.
    has_sign: bool,
    /// Without the sign.
    word: &'a str,
}

impl<'a> Typed<'a> {
    fn of(model: &'a Model) -> Self {
        let text = model.editor().before_cursor();
        let before =
            text.trim_end_matches(|c: char| !c.is_whitespace() && !BEFORE_WORD.contains(&c));
        let word = &text[before.len()..];
        let name = word.strip_prefix('@');
        Self { before, has_sign: name.is_some(), word: name.unwrap_or(word) }
    }

    /// The kind of the word, if it is an argument of a command.
    fn argument(&self) -> Option<Arg> {
        let mut words = self.before.strip_prefix('/')?.split_whitespace();
        let args = commands::find(words.next()?)?.args;
        let repeated = args.last().filter(|last| **last == Arg::Users);
        args.get(words.count()).or(repeated).copied()
    }

    /// The candidates that begin with the word, each once.
    fn matching(&self, known: impl IntoIterator<Item = String>) -> Vec<Word> {
        let word = self.word.to_lowercase();
        let mut seen = BTreeSet::new();
        let fits = known.into_iter().filter(|text| text.to_lowercase().starts_with(&word));
        let new = fits.filter(|text| seen.insert(text.clone()));
        new.map(|text| Word { shown: text.clone(), text }).collect()
    }
}

/// Handles Tab.
pub(super) fn complete(model: &mut Model, effects: &mut Vec<Effect>) {
    if let Some(typed) = typed_path(model) {
        let input = model.editor().before_cursor().to_owned();
        let path = paths::first(typed).0;
        return effects.push(Effect::File(FileEffect::Complete { input, path }));
    }
    let typed = Typed::of(model);
    if let Some(name) = typed.word.strip_prefix(':').filter(|name| !name.is_empty()) {
        let found = emoji::beginning(&name.to_lowercase());
        return complete_emoji(model, typed.word.len(), &found);
    }
    let words = match typed.argument() {
        _ if typed.before.is_empty() && typed.word.starts_with('/') => {
            let names: BTreeSet<_> = COMMANDS.iter().map(|c| format!("/{}", c.name)).collect();
            typed.matching(names)
        }
        // The servers know more rooms than this screen.
        Some(Arg::Room) if model.ready() => {
            let search = typed.word.trim_start_matches('#').to_lowercase();
            let purpose = RoomsFor::Completion(model.editor().before_cursor().to_owned());
            effects.push(Effect::Rooms { search, purpose });
            return;
        }
        Some(Arg::Room) => return complete_room(model, Vec::new()),
        None if typed.word.is_empty() && !typed.has_sign => return,
        _ => candidates(model, &typed),
    };
    finish(model, words);
}

/// Lists the names that fit while one is typed after an `@`. The input stays as it is until the
/// user chooses one.
pub(super) fn offer(model: &mut Model) {
    let typed = Typed::of(model);
    if !typed.has_sign || markup::ends_in_code(typed.before) || model.overlays.has(Layer::Search) {
        return;
    }
    let words = candidates(model, &typed);
    if words.iter().any(|word| word.text != typed.word) {
        choice::open(model, typed.word.len(), words);
    }
}

/// What the word may become, the most likely first. Names have no other source.
fn candidates(model: &Model, typed: &Typed<'_>) -> Vec<Word> {
    let here = || typed.matching(model.current().map(people).unwrap_or_default());
    let users = || {
        let peers = model.chats.iter().map(|chat| chat.title.clone());
        let peers = peers.filter(|title| !title.starts_with('#'));
        let directory = model.colleagues().map(|person| person.name.clone());
        model.chats.iter().flat_map(people).chain(peers).chain(directory)
    };
    let rooms = || (!typed.has_sign).then(|| own_rooms(model)).into_iter().flatten();
    match typed.argument() {
        Some(Arg::Word(words)) => typed.matching(words.iter().map(|word| (*word).to_owned())),
        Some(Arg::Room | Arg::Path) => Vec::new(),
        Some(_) if typed.word.starts_with(EVERYBODY) => {
            let cluster = |name: String| Some(format!("{EVERYBODY}@{}", name.split_once('@')?.1));
            typed.matching(users().chain(own_rooms(model)).filter_map(cluster))
        }
        Some(Arg::Member) => here(),
        Some(Arg::Users) => typed.matching(users()),
        Some(Arg::Name) => typed.matching(users().chain(rooms())),
        None => match here() {
            here if here.is_empty() => typed.matching(users().chain(rooms())),
            here => here,
        },
    }
}

/// Completes the name of a room, given those that the servers know.
pub(super) fn complete_room(model: &mut Model, mut rooms: Vec<String>) {
    let typed = Typed::of(model);
    rooms.extend(own_rooms(model));
    if !typed.word.starts_with('#') {
        rooms.iter_mut().for_each(|name| name.replace_range(..1, ""));
    }
    finish(model, typed.matching(rooms));
}

/// The path before the cursor, as it is typed.
fn typed_path(model: &Model) -> Option<&str> {
    let (name, rest) = model.editor().before_cursor().split_once(' ')?;
    let takes_path = commands::parse(name)?.0.args == [Arg::Path] && model.editor().is_command();
    let path = rest.trim_start();
    (takes_path && paths::first(path).1.is_empty()).then_some(path)
}

/// Handles the answer to [`FileEffect::Complete`], unless the user has typed on.
pub(super) fn complete_path(model: &mut Model, input: &str, found: &[String]) {
    let Some(typed) = typed_path(model) else { return };
    if model.editor().before_cursor() != input {
        return;
    }
    let length = typed.len();
    let known = paths::first(typed).0.len();
    let common = common_beginning(found.iter().map(String::as_str));
    match found {
        [] => model.show_info("No file begins like this"),
        [path] if !path.ends_with('/') => {
            model.editor_mut().replace_before(length, &paths::escaped(path));
            model.editor_mut().end_word();
        }
        _ if common.len() > known => {
            model.editor_mut().replace_before(length, &paths::escaped(common))
        }
        _ => {
            let name = common.rfind('/').map_or(0, |at| at + 1);
            let word =
                |path: &String| Word { text: paths::escaped(path), shown: path[name..].to_owned() };
            choice::open(model, length, found.iter().map(word).collect());
        }
    }
}

fn common_beginning<'a>(texts: impl Iterator<Item = &'a str>) -> &'a str {
    let shared = |a: &'a str, b: &'a str| {
        let same = a.bytes().zip(b.bytes()).take_while(|(a, b)| a == b).count();
        &a[..a.floor_char_boundary(same)]
    };
    texts.reduce(shared).unwrap_or_default()
}

fn own_rooms(model: &Model) -> impl Iterator<Item = String> {
    model.chats.iter().map(|chat| &chat.title).filter(|title| title.starts_with('#')).cloned()
}

/// Names of the members, and of others who have written in a room: the last speakers first.
fn people(chat: &Chat) -> Vec<String> {
    let mut speakers: Vec<UserId> = Vec::new();
    for (_, message) in chat.messages.shown(..).rev().take(RECENT).filter(|(_, it)| !it.is_note()) {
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

/// Replaces the `length` bytes before the cursor by the only emoji that fits, or lets the user
/// choose.
fn complete_emoji(model: &mut Model, length: usize, found: &[(&str, &str)]) {
    match found {
        [] => model.show_info("No emoji has this name"),
        [(_, emoji)] => model.editor_mut().replace_before(length, emoji),
        _ => {
            let word = |(name, emoji): &(&str, &str)| {
                let text = (*emoji).to_owned();
                let shown = format!("{emoji} {name}");
                Word { text, shown }
            };
            choice::open(model, length, found.iter().map(word).collect());
        }
    }
}

/// Completes the word to the common beginning of its candidates. If it is that already, the user
/// may choose.
fn finish(model: &mut Model, words: Vec<Word>) {
    let length = Typed::of(model).word.len();
    if words.is_empty() {
        return;
    }
    let common = common_beginning(words.iter().map(|word| word.text.as_str()));
    if words.len() == 1 {
        model.editor_mut().replace_before(length, common);
        model.editor_mut().end_word();
    } else if common.len() > length {
        model.editor_mut().replace_before(length, common);
    } else {
        choice::open(model, length, words);
    }
}

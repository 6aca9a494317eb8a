//! Completes the word before the cursor: a command, its argument, a name, a path or an emoji.

use super::choice;
use crate::chat::effect::Effect;
use crate::chat::effects::requests::{CompletePath, Rooms};
use crate::chat::model::commands::{self, COMMANDS, Call, Kind};
use crate::chat::model::overlay::{Layer, Word};
use crate::chat::model::{Chat, Model};
use crate::chat::text::names::rank;
use crate::chat::text::{emoji, paths};
use rustchat_chat::ids::UserId;
use rustchat_chat::name::EVERYBODY;
use rustchat_chat::text::markup;
use std::collections::BTreeSet;

/// Number of recent messages whose senders are offered first when a name is completed.
const RECENT: usize = 200;
/// Characters after which a word begins, besides spaces.
const BEFORE_WORD: [char; 4] = [',', '(', '[', '"'];

/// The word before the cursor.
struct TypedWord<'a> {
    /// The input before the word and its sign.
    before: &'a str,
    /// Whether it has an `@`.
    has_sign: bool,
    /// Without the sign.
    word: &'a str,
}

impl<'a> TypedWord<'a> {
    fn of(model: &'a Model) -> Self {
        let text = model.editor().before_cursor();
        let before =
            text.trim_end_matches(|c: char| !c.is_whitespace() && !BEFORE_WORD.contains(&c));
        let word = &text[before.len()..];
        let name = word.strip_prefix(['@', '＠']);
        Self { before, has_sign: name.is_some(), word: name.unwrap_or(word) }
    }

    /// The kind of the word. Outside of commands, it is part of a message.
    fn kind(&self) -> Option<Kind> {
        match commands::parse(self.before) {
            Some((command, rest)) => command.kind_after(rest, self.word),
            None => Some(Kind::Message),
        }
    }

    /// The candidates that begin with the word, each once, and an equal one first.
    fn matching(&self, candidates: impl IntoIterator<Item = String>) -> Vec<Word> {
        let word = self.word.to_lowercase();
        let mut seen = BTreeSet::new();
        let fits = candidates.into_iter().filter(|text| text.to_lowercase().starts_with(&word));
        let new = fits.filter(|text| seen.insert(text.clone()));
        let mut words: Vec<_> = new.map(|text| Word { shown: text.clone(), text }).collect();
        words.sort_by_key(|candidate| candidate.text != word);
        words
    }
}

/// Handles Tab.
pub(super) fn complete(model: &mut Model, effects: &mut Vec<Effect>) {
    if let Some(typed) = typed_path(model) {
        let input = model.editor().before_cursor().to_owned();
        let path = paths::first(typed).0;
        return effects.push(Effect::request(CompletePath(path), move |model, found, _| {
            complete_path(model, &input, &found)
        }));
    }
    let typed = TypedWord::of(model);
    if let Some(name) = typed.word.strip_prefix(':').filter(|name| !name.is_empty()) {
        let found = emoji::beginning(&name.to_lowercase());
        return complete_emoji(model, typed.word.len(), &found);
    }
    let words = match typed.kind() {
        _ if typed.before.is_empty() && typed.word.starts_with('/') => {
            let names: BTreeSet<_> = COMMANDS.iter().map(|c| format!("/{}", c.name)).collect();
            typed.matching(names)
        }
        // The servers know more rooms than this screen.
        Some(Kind::Room) if model.ready() => {
            let search = typed.word.trim_start_matches('#').to_lowercase();
            let input = model.editor().before_cursor().to_owned();
            effects.push(Effect::request(Rooms(search), move |model, result, _| {
                if let Ok(rooms) = result
                    && model.editor().before_cursor() == input
                {
                    complete_room(
                        model,
                        rooms.iter().map(|room| format!("#{}", room.title)).collect(),
                    );
                }
            }));
            return;
        }
        Some(Kind::Room) => return complete_room(model, Vec::new()),
        None | Some(Kind::Message | Kind::Text | Kind::Reason)
            if typed.word.is_empty() && !typed.has_sign =>
        {
            return insert_present_value(model);
        }
        Some(Kind::Message) if !typed.has_sign && may_mention(model, &typed) => {
            candidates(model, &typed).into_iter().map(as_mention).collect()
        }
        _ => candidates(model, &typed),
    };
    finish(model, words);
}

/// After `/topic ` or `/name `, inserts the text to edit.
fn insert_present_value(model: &mut Model) {
    let room = model.chats.current().and_then(|chat| chat.room.as_ref());
    let value = match (commands::call(&model.editor().as_typed()), room) {
        // Its first word would name another room.
        (Some(Call::Topic { room: "", text: "" }), Some(room))
            if room.info.topic.starts_with('#') =>
        {
            format!("{} {}", model.chats.current().map_or("", |chat| &chat.title), room.info.topic)
        }
        (Some(Call::Topic { room: "", text: "" }), Some(room)) => room.info.topic.clone(),
        (Some(Call::Name { text: "" }), _) => model.people.full_name(model.me).to_owned(),
        _ => return,
    };
    model.editor_mut().insert_text(&value);
}

/// Whether the word is outside of code, in a message for a room.
fn may_mention(model: &Model, typed: &TypedWord<'_>) -> bool {
    let recipient = match commands::call(typed.before) {
        Some(Call::Msg { name, .. }) => name,
        _ => model.chats.current().map_or("", |chat| &chat.title),
    };
    recipient.starts_with('#') && !markup::ends_in_code(typed.before)
}

fn as_mention(word: Word) -> Word {
    if word.text.starts_with('#') { word } else { Word { text: format!("@{}", word.text), ..word } }
}

/// Lists the names that fit while one is typed after an `@`. The input stays as it is until the
/// user chooses one.
pub(super) fn offer(model: &mut Model) {
    model.teams.is_needed |= TypedWord::of(model).has_sign;
    let typed = TypedWord::of(model);
    if !typed.has_sign || markup::ends_in_code(typed.before) || model.overlays.has(Layer::Search) {
        return;
    }
    let words = candidates(model, &typed);
    if words.iter().any(|word| word.text != typed.word) {
        choice::open(model, typed.word.len(), words);
    }
}

/// The completions of the word, the most likely first. Names have no other source.
fn candidates(model: &Model, typed: &TypedWord<'_>) -> Vec<Word> {
    let here = || {
        // A whole name stays, also if it is the beginning of a member's.
        let whole = Some(typed.word.to_lowercase()).filter(|name| model.user_named(name).is_some());
        let has_teams = typed.kind() == Some(Kind::Message) && may_mention(model, typed);
        let teams = model.teams.names().filter(|_| has_teams);
        typed.matching(
            model
                .chats
                .current()
                .map(people)
                .unwrap_or_default()
                .into_iter()
                .chain(teams)
                .chain(whole),
        )
    };
    let users = || {
        let peers = model.chats.iter().filter(|chat| !chat.name().starts_with('#'));
        let peers = peers.map(|chat| chat.title.clone());
        let directory = model.colleagues().map(|person| person.name.clone());
        model.chats.iter().flat_map(people).chain(peers).chain(directory)
    };
    let rooms = || (!typed.has_sign).then(|| own_rooms(model)).into_iter().flatten();
    let words = match typed.kind() {
        Some(Kind::Choice(all)) => return typed.matching(all.iter().map(|it| (*it).to_owned())),
        Some(Kind::Command) => return typed.matching(COMMANDS.iter().map(|it| it.name.to_owned())),
        None | Some(Kind::Room | Kind::Path | Kind::Number | Kind::Word) => return Vec::new(),
        Some(Kind::OtherRoom) => typed.matching(rooms()),
        Some(Kind::User | Kind::Users | Kind::Member) if typed.word.starts_with(EVERYBODY) => {
            let cluster = |name: String| Some(format!("{EVERYBODY}@{}", name.split_once('@')?.1));
            typed.matching(users().chain(own_rooms(model)).filter_map(cluster))
        }
        Some(Kind::Team) => return typed.matching(model.teams.names()),
        Some(Kind::Member) => return here(),
        Some(Kind::User | Kind::Users) => typed.matching(users()),
        Some(Kind::Name) => typed.matching(users().chain(rooms())),
        Some(Kind::Text | Kind::Message | Kind::Reason) => match here() {
            here if here.is_empty() => typed.matching(users().chain(rooms())),
            here => here,
        },
    };
    if words.is_empty() { by_full_name(model, typed.word) } else { words }
}

fn by_full_name(model: &Model, word: &str) -> Vec<Word> {
    let found = model.colleagues().filter(|person| {
        rank(word, &person.name, &person.full_name).is_some_and(|rank| rank.is_prefix())
    });
    found
        .map(|it| Word { text: it.name.clone(), shown: format!("{}  {}", it.name, it.full_name) })
        .collect()
}

/// Completes the name of a room, given those that the servers know.
fn complete_room(model: &mut Model, mut rooms: Vec<String>) {
    let typed = TypedWord::of(model);
    rooms.extend(own_rooms(model));
    if !typed.word.starts_with('#') {
        rooms.iter_mut().for_each(|name| name.replace_range(..1, ""));
    }
    finish(model, typed.matching(rooms));
}

/// The path before the cursor, as it is typed.
fn typed_path(model: &Model) -> Option<&str> {
    let input = model.editor().before_cursor();
    let (command, rest) = commands::parse(input)?;
    let takes_path =
        command.kind_after(rest, "") == Some(Kind::Path) && model.editor().is_command();
    let mut path = input.split_once(' ')?.1.trim_start();
    if let Some(Call::Save { number, .. }) = commands::call(input)
        && let Some(after) = path.strip_prefix(&format!("{number} "))
    {
        path = after.trim_start();
    }
    (takes_path && paths::first(path).1.is_empty()).then_some(path)
}

/// Handles the answer to [`CompletePath`], unless the user has typed on.
fn complete_path(model: &mut Model, input: &str, found: &[String]) {
    let Some(typed) = typed_path(model) else { return };
    if model.editor().before_cursor() != input {
        return;
    }
    let length = typed.len();
    let typed_bytes = paths::first(typed).0.len();
    let common = common_beginning(found.iter().map(String::as_str));
    match found {
        [] => model.show_info("No file begins like this"),
        [path] if !path.ends_with('/') => {
            model.editor_mut().replace_before(length, &paths::escaped(path));
            model.editor_mut().end_word();
        }
        _ if common.len() > typed_bytes => {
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
    let speakers = speakers.into_iter().map(|user| chat.roster.name_of(user));
    let speakers = speakers.filter(|name| !name.contains(' '));
    speakers.chain(chat.roster.names().cloned()).collect()
}

/// Replaces the `length` bytes before the cursor by the only emoji that fits, or lets the user
/// choose.
fn complete_emoji(model: &mut Model, length: usize, found: &[(&str, &str)]) {
    match found {
        [] => model.show_info("No emoji has this name"),
        [(_, emoji)] => model.editor_mut().replace_before(length, emoji),
        _ => {
            let word = |(name, emoji): &(&str, &str)| Word {
                text: (*emoji).to_owned(),
                shown: format!("{emoji} {name}"),
            };
            choice::open(model, length, found.iter().map(word).collect());
        }
    }
}

/// Completes the word to the common beginning of its candidates. If it is that already, the user
/// may choose.
fn finish(model: &mut Model, words: Vec<Word>) {
    let length = TypedWord::of(model).word.len();
    if words.is_empty() {
        return;
    }
    let common = common_beginning(words.iter().map(|word| word.text.as_str()));
    if words.len() == 1 {
        model.editor_mut().replace_before(length, common);
        model.editor_mut().end_word();
    } else if common.trim_start_matches('@').len() > length {
        model.editor_mut().replace_before(length, common);
    } else {
        choice::open(model, length, words);
    }
}

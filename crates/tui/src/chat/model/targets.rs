//! Finds the message, link or file that a command such as `/react` acts on.

use super::transfers::NamedFile;
use super::{At, Chat, Message, Model};
use crate::chat::text::links;
use rustchat_chat::ids::{Seq, UserId};

/// The message that a command acts on if it has no number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Usual {
    Last,
    /// The last message of somebody else, or else of the user.
    OfOthers,
    Own,
    /// The last own message that is committed.
    OwnCommitted,
}

impl Chat {
    /// Whether the message was there when the command was begun, possibly as an unsent one.
    pub(super) fn may_be_target(&self, seq: Seq) -> bool {
        self.draft.targets_upto.is_none_or(|upto| seq <= upto) || self.own.written_ms(seq).is_some()
    }

    /// The messages whose links and files a command counts; the newest first.
    fn counted(&self) -> impl Iterator<Item = &Message> {
        let messages = self.in_view(..).rev().filter(|(seq, _)| self.may_be_target(**seq));
        messages.map(|(_, message)| message)
    }

    /// The links of a message; the last first.
    fn links_of<'a>(&'a self, message: &'a Message) -> impl Iterator<Item = &'a str> {
        let text = self.text_of(message).unwrap_or_default();
        links::find(text).into_iter().rev().filter_map(|range| text.get(range))
    }

    fn selected_file(&self) -> Option<NamedFile> {
        self.file_at(self.draft.selected_before?)
    }

    /// The messages, or else the topics, that a command counts; the newest first.
    pub(crate) fn targets(&self, topics: bool) -> impl Iterator<Item = At> {
        self.selectable().filter(move |at| match at {
            At::Committed(seq) => {
                let is_topic = self.messages.get(seq).is_some_and(|message| message.is_note());
                is_topic == topics && self.may_be_target(*seq)
            }
            At::Unsent(id) => !topics && self.own.pending.get(id).is_some_and(|own| !own.is_change),
        })
    }

    /// Whether `user` wrote the message at `at`.
    fn is_by(&self, user: Option<UserId>, at: At) -> bool {
        match at {
            At::Committed(seq) => {
                self.messages.get(&seq).is_some_and(|message| Some(message.sender) == user)
            }
            At::Unsent(_) => true,
        }
    }
}

/// The N-th last message; without a number, the usual one.
pub(crate) fn find(model: &Model, nth: &str, usual: Usual) -> Result<At, String> {
    let chat = model.chats.current().ok_or("No conversation is open")?;
    let mut all = chat.targets(false);
    let is_own = |at: &At| chat.is_by(model.me, *at);
    let at = match usual {
        _ if !nth.is_empty() => all.nth(number(nth)? - 1),
        Usual::Last => all.next(),
        Usual::OfOthers => all.find(|at| !is_own(at)).or_else(|| chat.targets(false).next()),
        Usual::Own => all.find(is_own),
        Usual::OwnCommitted => all.find(|at| matches!(at, At::Committed(_)) && is_own(at)),
    };
    Ok(at.ok_or("There is no such message here")?)
}

/// The target of `/delete [topic] [N]`.
pub(crate) fn to_delete(model: &Model, topic: &str, nth: &str) -> Result<At, String> {
    if topic.is_empty() {
        return find(model, nth, Usual::OwnCommitted);
    }
    let before = number(nth)? - 1;
    let at = model.chats.current().and_then(|chat| chat.targets(true).nth(before));
    Ok(at.ok_or("There is no such topic among the loaded messages")?)
}

/// The target of `/open`.
pub(crate) enum Openable {
    Link(String),
    File(NamedFile),
}

/// The number after a command, which counts from the end; without one, 1.
pub(crate) fn number(rest: &str) -> Result<usize, String> {
    match rest.parse() {
        _ if rest.is_empty() => Ok(1),
        Ok(number @ 1..) => Ok(number),
        _ => Err(format!("There is no number {rest}: 1 is the last, 2 the one before it")),
    }
}

/// The link that a command's argument selects.
pub(crate) fn link(model: &Model, rest: &str) -> Result<String, String> {
    let number = number(rest)?;
    let links = |chat| Chat::counted(chat).flat_map(move |message| Chat::links_of(chat, message));
    let link = model.chats.current().and_then(|chat| links(chat).nth(number - 1));
    Ok(link.ok_or("There is no such link among the loaded messages")?.to_owned())
}

/// The N-th last file; without a number, that of the selected message, or else the last one.
pub(crate) fn file(model: &Model, nth: &str) -> Result<NamedFile, String> {
    let chat = model.chats.current().ok_or("No conversation is open")?;
    let mut files = chat.counted().filter_map(|message| chat.file_of(message));
    let (found, such) = match nth {
        "" => (chat.selected_file().or_else(|| files.next()), ""),
        _ => (files.nth(number(nth)? - 1), "such "),
    };
    found.ok_or(format!("There is no {such}file among the loaded messages"))
}

/// The target of `/open`. Without an argument, a file counts if it is selected, or if no
/// link follows it.
pub(crate) fn openable(model: &Model, kind: &str, nth: &str) -> Result<Openable, String> {
    let is_file_last = |chat: &Chat| {
        let has_file = |message: &Message| chat.file_of(message).is_some();
        let last = chat.counted().find(|it| has_file(it) || chat.links_of(it).next().is_some());
        chat.selected_file().is_some() || last.is_some_and(has_file)
    };
    if kind == "file" || nth.is_empty() && model.chats.current().is_some_and(is_file_last) {
        return file(model, nth).map(Openable::File);
    }
    link(model, nth).map(Openable::Link)
}

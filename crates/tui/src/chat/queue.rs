//! The command `/queue`: lists the uncommitted own messages of all conversations, and edits or
//! withdraws them.

use super::list::{Entry, List, ListKind};
use super::model::{Chat, ChatKey, Model, Pending};
use super::update::Effect;
use crate::editor::Edit;
use crate::keymap::Action;
use rustchat_client::LocalId;

/// A message that waited longer than this for the servers shows when it was written, in
/// milliseconds.
const WAITED_MS: u64 = 60_000;
/// Maximum number of committed own messages per conversation whose time of writing is kept.
const WRITTEN: usize = 1_000;

/// A queued own message: its conversation and its local ID.
pub type Waiting = (ChatKey, LocalId);

/// Lists the waiting messages. With `edit N` or `drop N`, changes or withdraws one of them.
pub(super) fn queue(
    model: &mut Model,
    rest: &str,
    effects: &mut Vec<Effect>,
) -> Result<(), String> {
    let all = waiting(model);
    if all.is_empty() {
        model.show_info("No queued messages: the servers have everything that you wrote");
        return Ok(());
    }
    if rest.is_empty() {
        let entries = all.iter().filter_map(|id| entry(model, *id)).collect();
        let title = "your queued messages".to_owned();
        model.queue_listed.clone_from(&all);
        let kind = ListKind::Waiting(all);
        model.list = Some(List { kind, title, entries: Some(entries), selected: 0 });
        return Ok(());
    }
    let usage = "/queue, /queue edit NUMBER or /queue drop NUMBER";
    let (word, number) = rest.split_once(char::is_whitespace).ok_or(usage)?;
    let number: usize = number.trim().parse().map_err(|_| usage)?;
    let listed = if model.queue_listed.is_empty() { &all } else { &model.queue_listed };
    let chosen = number.checked_sub(1).and_then(|at| listed.get(at)).copied();
    let chosen = chosen.ok_or_else(|| {
        format!("No message {number}: the list had {}. /queue lists them again", listed.len())
    })?;
    if !all.contains(&chosen) {
        return Err(format!("Message {number} no longer waits. /queue lists those that do"));
    }
    match word {
        "edit" => withdraw(model, chosen, true, effects),
        "drop" => withdraw(model, chosen, false, effects),
        _ => return Err(usage.to_owned()),
    }
    Ok(())
}

/// Handles a key in the list. Returns false if the key is not for a waiting message.
pub(super) fn press(model: &mut Model, action: Option<Action>, effects: &mut Vec<Effect>) -> bool {
    let Some(List { kind: ListKind::Waiting(all), selected, .. }) = &model.list else {
        return false;
    };
    let edits = match action {
        Some(Action::Send) => true,
        Some(Action::Edit(Edit::DeleteForward) | Action::DeleteOrQuit) => false,
        _ => return false,
    };
    if let Some(chosen) = all.get(*selected).copied() {
        withdraw(model, chosen, edits, effects);
    }
    model.list = None;
    true
}

/// Withdraws a message. Its text goes into the input if the user wants to change it.
fn withdraw(model: &mut Model, (chat, id): Waiting, edits: bool, effects: &mut Vec<Effect>) {
    if edits {
        super::keys::open(model, chat);
    }
    effects.push(Effect::Withdraw { ids: vec![id], edit: edits.then_some(chat) });
}

/// All queued messages, in the order in which they were written.
fn waiting(model: &Model) -> Vec<Waiting> {
    let ids = |chat: &Chat| {
        let waits = chat.pending.iter().filter(|(_, pending)| !pending.accepted);
        waits.map(|(id, _)| (chat.key, *id)).collect::<Vec<_>>()
    };
    let mut all: Vec<_> = model.chats.iter().flat_map(ids).collect();
    all.sort_by_key(|(_, id)| *id);
    all
}

fn entry(model: &Model, (key, id): Waiting) -> Option<Entry> {
    let chat = model.chats.iter().find(|chat| chat.key == key)?;
    let pending = chat.pending.get(&id)?;
    let written = written(model, pending.at_ms);
    let text = pending.text.split_whitespace().take(100).collect::<Vec<_>>().join(" ");
    let detail = format!("written {written} · {} · {text}", state(pending));
    Some(Entry { name: chat.title.clone(), detail, user: None })
}

/// The state of a waiting message in words.
fn state(pending: &Pending) -> String {
    match (&pending.refused, pending.sent) {
        (Some(why), _) => format!("refused: {why}"),
        (None, true) => "on its way".to_owned(),
        (None, false) => "waits here".to_owned(),
    }
}

/// The time of the day, and the date if it was not today.
fn written(model: &Model, at_ms: u64) -> String {
    let at = model.local(at_ms);
    let now = model.local(model.now_ms);
    let time = model.settings.clock.text(&at);
    if at.date() == now.date() { time } else { format!("{} {time}", at.strftime("%a %-d %b")) }
}

impl Chat {
    /// Records the time of writing of an own message that was just committed.
    pub(super) fn note_written(&mut self, seq: u64, written_ms: u64) {
        self.written.insert(seq, written_ms);
        if self.written.len() > WRITTEN {
            self.written.pop_first();
        }
    }

    /// When own message `seq` was written, if it was queued for at least [`WAITED_MS`].
    #[must_use]
    pub(crate) fn waited_since(&self, seq: u64) -> Option<u64> {
        let written_ms = *self.written.get(&seq)?;
        let message = self.messages.get(&seq)?;
        (message.at_ms.saturating_sub(written_ms) >= WAITED_MS).then_some(written_ms)
    }
}

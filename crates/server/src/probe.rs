//! Shows a simulation each entry that a server applies, so that it knows the order of the log.

use rustchat_chat::command::Command;
use rustchat_chat::ids::{LogIndex, NodeId};
use rustchat_chat::state::State;
use rustchat_chat::write::Write;
use std::cell::OnceCell;

pub struct AppliedEntry<'a> {
    pub node_id: NodeId,
    pub index: LogIndex,
    pub commands: &'a [Command],
    pub writes: &'a [Write],
    /// The state after the entry.
    pub state: &'a State,
}

type Observer = Box<dyn Fn(&AppliedEntry<'_>)>;

thread_local! {
    static OBSERVER: OnceCell<Observer> = const { OnceCell::new() };
}

/// Sets the observer of all servers on this thread, once.
pub fn observe(observer: impl Fn(&AppliedEntry<'_>) + 'static) {
    OBSERVER.with(|cell| {
        cell.get_or_init(|| Box::new(observer));
    });
}

pub(crate) fn report(entry: &AppliedEntry<'_>) {
    OBSERVER.with(|cell| cell.get().map(|observer| observer(entry)));
}

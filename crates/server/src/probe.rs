//! Shows a simulation each entry that a server applies, so that it knows the order of the log, and
//! the logins that are not in the log.

use rustchat_chat::command::Command;
use rustchat_chat::event::Event;
use rustchat_chat::ids::{LogIndex, NodeId, UserId};
use rustchat_chat::rows::Write;
use rustchat_chat::state::State;
use std::cell::OnceCell;

pub struct AppliedEntry<'a> {
    pub node_id: NodeId,
    pub index: LogIndex,
    pub commands: &'a [Command],
    pub writes: &'a [Write],
    pub events: &'a [Event],
    /// The state after the entry.
    pub state: &'a State,
}

pub enum Observed<'a> {
    Applied(&'a AppliedEntry<'a>),
    /// A user has logged in read-only, on a server with this state.
    ReadOnlyLogin {
        user: UserId,
        index: LogIndex,
        state: &'a State,
    },
}

type Observer = Box<dyn Fn(Observed<'_>)>;

thread_local! {
    static OBSERVER: OnceCell<Observer> = const { OnceCell::new() };
}

/// Sets the observer of all servers on this thread, once.
pub fn observe(observer: impl Fn(Observed<'_>) + 'static) {
    OBSERVER.with(|cell| {
        cell.get_or_init(|| Box::new(observer));
    });
}

pub(crate) fn report(observed: Observed<'_>) {
    OBSERVER.with(|cell| cell.get().map(|observer| observer(observed)));
}

//! Test support: simulates a process that ends between two commands. After a given number of writes
//! no command goes out any more.

use mongodb::bson::Document;
use parking_lot::Mutex;
use rustchat_store::StoreError;
use tokio::sync::watch;

/// Counts writes and can stop them.
#[derive(Debug, Default)]
pub(crate) struct Tap {
    left: Mutex<Option<u64>>,
    stalled: watch::Sender<Stall>,
}

/// Which commands are held back, as if the process had been suspended just before.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Stall {
    #[default]
    Nothing,
    Everything,
    Deletes,
}

const WRITES: [&str; 4] = ["insert", "update", "delete", "findAndModify"];

impl Tap {
    /// Lets `count` writes through, then no command.
    pub(crate) fn kill_after(&self, count: u64) {
        *self.left.lock() = Some(count);
    }

    pub(crate) fn is_doomed(&self) -> bool {
        self.left.lock().is_some()
    }

    /// Holds commands back until the next call.
    pub(crate) fn stall(&self, stall: Stall) {
        self.stalled.send_replace(stall);
    }

    /// Resolves when the command is not held back.
    pub(super) async fn awake(&self, command: &Document) {
        let delete = command.contains_key("delete");
        let goes = |stall: &Stall| match stall {
            Stall::Nothing => true,
            Stall::Everything => false,
            Stall::Deletes => !delete,
        };
        // The sender lives as long as `self`.
        drop(self.stalled.subscribe().wait_for(goes).await);
    }

    /// Fails if the command may not go out.
    pub(super) fn pass(&self, command: &Document) -> Result<(), StoreError> {
        let Some((name, _)) = command.iter().next() else { return Ok(()) };
        let write = WRITES.contains(&name.as_str()) && !is_beat(command);
        match &mut *self.left.lock() {
            Some(0) => return Err(StoreError::Unavailable("killed".to_owned())),
            Some(left) if write => *left -= 1,
            _ => {}
        }
        Ok(())
    }
}

/// Whether a command is a lease renewal. These are sent on a timer and do not change stored state.
pub(super) fn is_beat(command: &Document) -> bool {
    let updates = command.get_array("updates").ok();
    let first = updates.and_then(|all| all.first()).and_then(|u| u.as_document());
    first
        .and_then(|u| u.get_document("u").ok())
        .is_some_and(|u| u.get_document("$set").is_ok_and(|fields| fields.contains_key("beat")))
}

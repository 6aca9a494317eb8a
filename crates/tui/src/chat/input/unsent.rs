//! Withdraws and retries own messages that are not committed yet.

use crate::chat::effect::Effect;
use crate::chat::effects::requests::{Retry, Withdraw, Withdrawn};
use crate::chat::model::Model;
use rustchat_chat::messages::Body;
use rustchat_client_core::LocalId;

pub(super) fn retry(ids: Vec<LocalId>) -> Effect {
    Effect::request(Retry(ids), |model, result, _| {
        if let Err(why) = result {
            model.show_error(format!("Not sent again: {why}"));
        }
    })
}

pub(super) fn discard(ids: Vec<LocalId>) -> Effect {
    Effect::request(Withdraw(ids), |model, result, _| match result {
        Ok(withdrawn) => {
            forget(model, &withdrawn.taken);
            report(model, &withdrawn);
        }
        Err(why) => model.show_error(format!("A message still waits: {why}")),
    })
}

/// Withdraws a message, and passes it to `restore`.
pub(super) fn take_back(
    id: LocalId,
    restore: impl FnOnce(&mut Model, &Body) + Clone + Send + Sync + 'static,
) -> Effect {
    Effect::request(Withdraw(vec![id]), |model, result, _| match result {
        Ok(Withdrawn { taken, last: Some(body), .. }) => {
            forget(model, &taken);
            restore(model, &body);
        }
        Ok(withdrawn) => report(model, &withdrawn),
        Err(why) => model.show_error(format!("A message still waits: {why}")),
    })
}

fn forget(model: &mut Model, ids: &[LocalId]) {
    for chat in model.chats.iter_mut() {
        chat.own.pending.retain(|id, _| !ids.contains(id));
    }
}

fn report(model: &mut Model, withdrawn: &Withdrawn) {
    let count =
        |n: usize, kind: &str| format!("{n} {kind}message{}", if n == 1 { "" } else { "s" });
    let removed = count(withdrawn.taken.len(), if withdrawn.had_failed { "failed " } else { "" });
    let late = count(withdrawn.late, "");
    let shows_error = model.flash.as_ref().is_some_and(|flash| flash.error);
    match (withdrawn.taken.len(), withdrawn.late) {
        (_, 0) if shows_error => {}
        (0, _) => model.show_error(format!("Too late: {late} may have arrived")),
        (_, 0) => model.show_info(format!("{removed} removed")),
        _ => model.show_info(format!("{removed} removed; {late} may have arrived")),
    }
}

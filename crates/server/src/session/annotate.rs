//! Adds the metadata that a server derives when a client's message arrives.

use rustchat_chat::command::Target;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::UserId;
use rustchat_chat::messages::{BodyKind, NameResolver};
use rustchat_chat::state::State;
use rustchat_wire::message::SendRun;

/// Replaces whatever metadata the client has sent. `now_ms` is this server's clock.
pub(super) fn annotate(state: &State, sender: UserId, runs: &mut [SendRun], now_ms: u64) {
    let is_bot = state.is_bot(sender);
    let names = NameResolver::new(state);
    for run in runs {
        let conversation = match run.to {
            Target::Conversation(id) => Some(id),
            Target::User(other) => state.direct(sender, other),
        };
        for body in &mut run.bodies {
            body.interpret(is_bot);
            if !state.supports(Feature::Threads) {
                continue;
            }
            // Bots post logs and alerts, in which most words after an `@` are not names.
            let text = match body.kind {
                _ if is_bot => None,
                BodyKind::Text | BodyKind::Edit => Some(body.data().clone()),
                _ => body.upload().map(|(_, text)| text.data().clone()),
            };
            let text = text.as_deref().and_then(|text| str::from_utf8(text).ok());
            let mentions = text.map(|text| names.spans(conversation, text)).unwrap_or_default();
            // The session looks the root up before it submits the reply.
            let thread = if body.is_reply() { body.refers_to } else { None };
            if body.has_metadata() || thread.is_some() || !mentions.is_empty() {
                body.edit_metadata(|metadata| {
                    metadata.mentions = mentions;
                    metadata.thread = thread;
                    metadata.written_at_ms =
                        metadata.waited_ms.take().map(|waited| now_ms.saturating_sub(waited));
                });
            }
        }
    }
}

//! The details of a message: its ID, its position in the conversation and in the log, and which
//! servers have it. Unknown details are left out.

use super::selection;
use crate::chat::effect::Effect;
use crate::chat::effects::requests::Inspect;
use crate::chat::model::{At, Chat, ChatKey, Model};
use crate::chat::view::hints::message_state;
use rustchat_chat::ids::Seq;
use rustchat_client_core::Saved;

/// Shows what this screen knows about a message, and asks the servers for the rest.
pub(super) fn ask(model: &mut Model, at: At, effects: &mut Vec<Effect>) {
    let Some(chat) = model.chats.current() else { return };
    let mut details = vec![local_details(model, chat, at)];
    if model.ready()
        && let (At::Committed(seq), Some(conversation)) = (at, chat.id)
    {
        let key = chat.key;
        effects.push(Effect::request(Inspect { conversation, seq }, move |model, saved, _| {
            on_answer(model, key, seq, &saved)
        }));
        details.push("asking the servers …".to_owned());
    }
    show(model, details);
}

/// Handles the answer to [`Inspect`], unless the user has moved on.
fn on_answer(model: &mut Model, key: ChatKey, seq: Seq, saved: &Saved) {
    let selection = model.chats.current().filter(|chat| chat.key == key).and_then(Chat::selected);
    let selection = selection.filter(|selection| selection.at == At::Committed(seq));
    if let Some(local) = selection.and_then(|selection| selection.details.first().cloned()) {
        show(model, vec![local, words(saved)]);
    }
}

fn show(model: &mut Model, details: Vec<String>) {
    if let Some(selection) =
        model.chats.current_mut().and_then(|chat| chat.viewport.selection.as_mut())
    {
        selection.details = details;
    }
    selection::show(model);
}

fn local_details(model: &Model, chat: &Chat, at: At) -> String {
    let (reference, at_ms, id) = match at {
        At::Committed(seq) => {
            let message = chat.messages.get(&seq);
            let (at_ms, id) = message.map(|message| (message.at_ms, message.id)).unzip();
            (format!("{}/{seq}", chat.title), at_ms, id)
        }
        At::Unsent(id) => {
            let at_ms = chat.own.pending.get(&id).map(|pending| pending.at_ms);
            (format!("for {}", chat.title), at_ms, None)
        }
    };
    let time = at_ms.map(|ms| model.local(ms).strftime("%-d %b %Y %H:%M:%S").to_string());
    let id = id.map(|id| format!("ID {id}"));
    let parts = [Some(reference), time, Some(message_state(model, chat, at)), id];
    parts.into_iter().flatten().collect::<Vec<_>>().join(" · ")
}

/// Says where a message is saved.
fn words(saved: &Saved) -> String {
    let Saved { index, at_most, term, on, servers } = saved;
    let most = if *at_most { " at most" } else { "" };
    let names: Vec<String> = on.iter().map(|node_id| format!("n{node_id}")).collect();
    let servers = match (names.as_slice(), servers) {
        (_, 0) => "no server reports where it is saved".to_owned(),
        ([], _) => "no server that answers has it yet".to_owned(),
        (names, all) => format!("on {} of {all} servers", names.join(" ")),
    };
    let index = index.map(|index| format!("log index {index}{most}"));
    let term = term.map(|term| format!("term {term}"));
    [index, term, Some(servers)].into_iter().flatten().collect::<Vec<_>>().join(" · ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::ids::{LogIndex, NodeId};

    #[test]
    fn unknown_details_are_left_out() {
        let all = Saved {
            index: Some(LogIndex(4812)),
            at_most: false,
            term: Some(7),
            on: vec![NodeId(1), NodeId(3)],
            servers: 3,
        };
        assert_eq!(words(&all), "log index 4812 · term 7 · on n1 n3 of 3 servers");
        let own = Saved { at_most: true, term: None, ..all };
        assert_eq!(words(&own), "log index 4812 at most · on n1 n3 of 3 servers");
        assert_eq!(words(&Saved::default()), "no server reports where it is saved");
    }
}

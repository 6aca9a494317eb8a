//! Tells the writer of a message whom its mentions do not reach.

use crate::chat::model::notices::notice;
use crate::chat::model::{Chat, ChatKey, Content, Model, Scroll};
use rustchat_chat::ids::ConversationId;
use rustchat_chat::messages::{Body, BodyKind, Run};
use rustchat_chat::push::Urgency;
use rustchat_chat::text::mentions;

/// Shows the servers' report about mentions that have notified nobody.
pub(super) fn on_unnotified(
    model: &mut Model,
    id: ConversationId,
    text: &str,
    invitees: &[String],
) {
    let Some(chat) = model.chats.by_id(id) else { return model.show_error(text) };
    let room =
        if model.chats.is_open(chat.key) { String::new() } else { format!(" {}", chat.name()) };
    let remark = match invitees {
        [] => text.to_owned(),
        _ => format!("{text} /invite {}{room} invites them", invitees.join(" ")),
    };
    tell(model, chat.key, &remark);
}

/// Checks the messages of this device if the servers are older than version 0.5.0. Newer servers
/// warn the writer themselves.
pub(super) fn on_sent(model: &mut Model, run: &Run) {
    // Those that arrive before the login is complete are from an earlier start.
    if !model.ready() || model.has_threads {
        return;
    }
    for body in &run.bodies {
        let Some(chat) = model.chats.by_id(run.conversation) else { return };
        let text = String::from_utf8_lossy(body.data());
        let names = || addressed(model, &text);
        let remark = match body.kind {
            _ if is_checked_by_servers(model, chat, body) => None,
            BodyKind::Edit => added_by_edit(model, chat, body, names()),
            BodyKind::Text => outsiders(model, chat, names()),
            _ => None,
        };
        if let Some(remark) = remark {
            tell(model, chat.key, &remark);
        }
    }
}

/// Whether the servers warn of the people whom this urgent message, or this edit of one, leaves out.
fn is_checked_by_servers(model: &Model, chat: &Chat, body: &Body) -> bool {
    let is_urgent = match body.kind {
        BodyKind::Edit => body.refers_to.is_some_and(|id| model.urgent_by_id(id).is_some()),
        _ => Urgency::of(body.data()) == Some(Urgency::Urgent),
    };
    is_urgent && model.has_paging && chat.room.is_some() && !chat.name().contains('@')
}

/// The other people whom a text addresses, each once.
fn addressed(model: &Model, text: &str) -> Vec<String> {
    let own_cluster = format!("@{}", model.network.cluster_name);
    let exists = |name: &str| model.user_named(name).is_some();
    let mut names = Vec::new();
    for mention in mentions::find(text).into_iter().filter(|it| !it.is_for_all()) {
        let written = text[mention.range].trim_start_matches('@').to_lowercase();
        // A dot or a dash at the end belongs either to the name or to the sentence.
        let with_end = mention.word.to_lowercase();
        let name = match mention.cluster.is_empty() && exists(&with_end) {
            true => with_end,
            false => written.trim_end_matches(&own_cluster).to_owned(),
        };
        // "note: …" addresses nobody, and "@14:30" is a time.
        let is_name = exists(&name) || mention.has_sign && name.starts_with(char::is_alphabetic);
        names.extend(is_name.then_some(name));
    }
    names.retain(|name| *name != model.name);
    names.sort_unstable();
    names.dedup();
    names
}

fn added_by_edit(
    model: &Model,
    chat: &Chat,
    edit: &Body,
    mut names: Vec<String>,
) -> Option<String> {
    let original = chat.messages.by_id(edit.refers_to?)?;
    let Content::Text(text) = &original.content else { return None };
    let before = addressed(model, text);
    names.retain(|name| !before.contains(name));
    let names = names.join(", ");
    (!names.is_empty()).then(|| format!("An edit tells nobody: mention {names} in a new message"))
}

/// Warns of the names that are not among the loaded members.
fn outsiders(model: &Model, chat: &Chat, mut names: Vec<String>) -> Option<String> {
    names.retain(|name| chat.roster.members.iter().all(|member| member.name != *name));
    names.retain(|name| chat.room.is_none() || !model.teams.has(name));
    let names = Some(names.join(", ")).filter(|names| !names.is_empty())?;
    Some(match chat.has_all_members() {
        true => format!("Not in this conversation, and not notified: {names}"),
        false => format!("Notified only if they are members: {names}. /who lists the members"),
    })
}

/// Adds a notice to the conversation, and also shows an error if the notice is out of view.
fn tell(model: &mut Model, key: ChatKey, remark: &str) {
    let Some(chat) = model.chats.by_key_mut(key) else { return };
    notice(chat, model.now_ms, remark, false);
    let title = chat.title.clone();
    let is_at_end = chat.viewport.scroll == Scroll::Bottom;
    if !model.chats.is_open(key) {
        model.show_error(format!("{title}: {remark}"));
    } else if !model.terminal.is_plain && (!is_at_end || model.is_covered()) {
        model.show_error(remark);
    }
}

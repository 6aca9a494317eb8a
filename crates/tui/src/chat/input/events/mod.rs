//! Applies client events to the model: conversations, messages, markers and failovers.

pub(super) mod members;
pub(super) mod pages;
mod rooms;
pub(super) mod skips;
pub(super) mod waiting;

use super::{mentions, security, threads};
use crate::chat::effect::Effect;
use crate::chat::model::network::quorum;
use crate::chat::model::notices::{append_notice, notice};
use crate::chat::model::runs::put_run;
use crate::chat::model::{Chat, ChatKey, Model, unread};
use rustchat_chat::ids::{ConversationId, Seq, UserId};
use rustchat_chat::messages::{BodyKind, Run};
use rustchat_chat::rows::Kind;
use rustchat_client_core::{ClientEvent, Connection};
use rustchat_wire::message::{ClusterState, ConversationInfo, MarkEntry, Member};

/// A server reports an outage only after a timeout, so the client does not see its beginning.
const AT_LEAST: &str = "after at least";

pub(super) fn on_event(model: &mut Model, event: ClientEvent, effects: &mut Vec<Effect>) {
    match event {
        ClientEvent::Connection(connection) => {
            rooms::on_connection(model, &connection);
            on_connection(model, connection);
        }
        ClientEvent::Cluster(state) => on_cluster(model, state),
        ClientEvent::Conversation(info) => match info.kind {
            Kind::Direct => on_conversation(model, info),
            Kind::Room => rooms::on_room(model, info),
        },
        ClientEvent::Messages(run) => on_messages(model, &run),
        ClientEvent::Skipped { conversation, seqs } => skips::on_skipped(model, conversation, seqs),
        ClientEvent::Marked(mark) => on_marked(model, mark),
        ClientEvent::Restored { backup, .. } => on_restored(model, backup),
        ClientEvent::Warning(text) => on_warning(model, text),
        ClientEvent::Unnotified { conversation, text, invitees } => {
            mentions::on_unnotified(model, conversation, &text, &invitees);
        }
        ClientEvent::Details(update) => {
            for key in model.chats.update_details(update, model.now_ms) {
                unread::update_unread_line(model, key);
            }
        }
        ClientEvent::Security(state) => security::on_security(model, state, effects),
        ClientEvent::People(update) => model.people.update(update),
        ClientEvent::Presence(presence) => model.people.presence = presence,
        ClientEvent::Waiting { messages, files, overdue } => {
            model.transfers.set_uploads(files);
            waiting::on_waiting(model, messages, &overdue, effects);
        }
        // `Waiting` and `Msg::Committed` say the same by local IDs.
        ClientEvent::Queued(_)
        | ClientEvent::Committed { .. }
        | ClientEvent::Accepted { .. }
        | ClientEvent::Refused { .. }
        | ClientEvent::Renumbered(_) => {}
    }
}

/// Stays in the open conversation, below the message that was just sent. Messages that were sent
/// together share one warning.
fn on_warning(model: &mut Model, text: String) {
    let Some(chat) = model.chats.current_mut() else { return model.show_error(text) };
    if !chat.notices.iter().any(|it| it.at_ms == model.now_ms && it.parts.contains(&text)) {
        notice(chat, model.now_ms, &text, false);
    }
    // The user may not be looking at the end of the conversation, for example just after a login.
    if chat.own.pending.is_empty() {
        model.show_error(text);
    }
}

fn on_connection(model: &mut Model, connection: Connection) {
    let was_ready = model.ready();
    let away = matches!(model.network.connection, Connection::Away { .. });
    match &connection {
        Connection::Ready { node_id, cluster, user, via, .. } => {
            let again = model.network.node_id.is_some() && !was_ready;

            cluster.clone_into(&mut model.network.cluster_name);
            model.network.via.clone_from(via);
            model.network.node_id = Some(*node_id);
            model.network.is_new_device = false;
            model.identify(*user);
            threads::on_connected(model);
            if model.network.cluster.is_some_and(|state| state.leader.is_none()) {
                let text = format!("reading from server {node_id}, which may be behind");
                append_notice(model, &text);
            } else if again {
                let took = model.network.end_loss(model.now_ms, "after");
                let by =
                    via.as_ref().map(|via| format!(" via {}", via.cluster)).unwrap_or_default();
                append_notice(model, &format!("connected to server {node_id}{by}{took}"));
            }
        }
        Connection::Waiting { why, .. } => {
            reason(why).clone_into(&mut model.network.last_failure);
            lost(model, was_ready);
        }
        Connection::Failed(error) => match model.network.login_hint(error) {
            Some(hint) => {
                let text = format!("{hint}. Your unsent messages and drafts are kept");
                append_notice(model, &text);
                model.show_error(text);
            }
            None => model.show_error(error.to_string()),
        },
        Connection::Away { home, via, .. } => {
            lost(model, was_ready);
            if !away {
                let text = format!(
                    "{home} cannot be reached through {via}: you can read the messages here, and \
                     new ones are sent when it answers"
                );
                append_notice(model, &text);
            }
        }
        // Keep reporting that the home cluster is unreachable until the outcome is known.
        Connection::Discovering | Connection::Connecting { .. } if away => return,
        Connection::Discovering | Connection::Connecting { .. } => {
            lost(model, was_ready);
        }
    }
    model.network.connection = connection;
}

/// The cluster was restored: messages shown here may be gone or replaced by others.
fn on_restored(model: &mut Model, backup: bool) {
    for chat in model.chats.iter_mut() {
        chat.forget();
    }
    let how = if backup { "restored from a backup" } else { "recovered from one server" };
    append_notice(model, &format!("the cluster was {how}: the newest messages may be gone"));
}

fn lost(model: &mut Model, was_ready: bool) {
    if was_ready && let Some(node_id) = model.network.node_id {
        model.network.begin_loss(model.now_ms);
        append_notice(model, &format!("connection to server {node_id} lost"));
    }
}

fn on_cluster(model: &mut Model, state: ClusterState) {
    let Some(before) = model.network.set_cluster(state, model.now_ms) else { return };
    let ClusterState { live, voters, .. } = state;
    if quorum(before) && !quorum(state) {
        model.network.begin_loss(model.now_ms);
        append_notice(
            model,
            &format!("no majority: {live} of {voters} servers up; new messages wait here"),
        );
    }
    if !quorum(before) && quorum(state) && state.leader == before.leader {
        let took = model.network.end_loss(model.now_ms, AT_LEAST);
        append_notice(model, &format!("{live} of {voters} servers are up again{took}"));
    }
    match (before.leader, state.leader) {
        (Some(old), None) => {
            model.network.begin_loss(model.now_ms);
            append_notice(model, &format!("server {old} no longer leads"));
        }
        (_, Some(new)) if before.term != state.term || before.leader != state.leader => {
            let took = if model.ready() {
                model.network.end_loss(model.now_ms, AT_LEAST)
            } else {
                String::new()
            };
            model.network.takeover_ms = Some(model.now_ms);
            append_notice(model, &format!("server {new} leads{took}"));
        }
        _ => {}
    }
}

fn on_conversation(model: &mut Model, info: ConversationInfo) {
    members::find_user(model, &info.members);
    let me = model.me;
    let name = title(&info.members, me);
    let other = info.members.iter().find(|m| Some(m.user) != me).or(info.members.first());
    let peer = other.map(|m| m.user);
    let key = key_of(model, info.id, peer, &name);
    let read = info.members.iter().find(|m| Some(m.user) == me).map_or(Seq::ZERO, |own| own.read);
    if let Some(chat) = model.chats.by_key_mut(key) {
        chat.id = Some(info.id);
        chat.peer = peer;
        chat.unresolved = None;
        chat.title.clone_from(&name);
        chat.listing.is_untitled = false;
        chat.last_seq = chat.last_seq.max(info.last_seq);
        chat.roster.members = info.members;
        chat.listing.latest_ms = chat.listing.latest_ms.max(info.last_at_ms);
        chat.remove_upto(me, info.removed_upto);
        chat.set_read(me, read);
    }
    // The user may already have a conversation here that was started by name.
    let same = |c: &&Chat| {
        let named = c.is_unresolved_as(&name);
        c.key != key && (named || c.id.is_none() && peer.is_some() && c.peer == peer)
    };
    if let Some(other) = model.chats.iter().find(same).map(|chat| chat.key) {
        model.chats.merge(other, key);
    }
    model.recall(key);
    model.chats.apply_details(key, model.now_ms);
    unread::update_unread_line(model, key);
}

/// Finds the conversation by ID, or the direct one with this user that has no ID yet, or adds one.
fn key_of(model: &mut Model, id: ConversationId, peer: Option<UserId>, name: &str) -> ChatKey {
    if let Some(chat) = model.chats.by_id_mut(id) {
        return chat.key;
    }
    let unnamed = |c: &&Chat| {
        c.id.is_none() && peer.is_some() && (c.peer == peer || c.is_unresolved_as(name))
    };
    if let Some(chat) = model.chats.iter().find(unnamed) {
        return chat.key;
    }
    let chat = model.chats.add(name.to_owned());
    chat.id = Some(id);
    chat.key
}

fn on_messages(model: &mut Model, run: &Run) {
    let peer = (Some(run.sender) != model.me).then_some(run.sender);
    let existing = model.chats.by_id(run.conversation).map(|chat| chat.key);
    if existing.is_none() && run.is_in_room() {
        // The user has left this room.
        return;
    }
    let key = existing.unwrap_or_else(|| model.chats.add_untitled(run.conversation));
    put_run(model, key, run);
    // Messages from before the first login are replayed at every start.
    if peer.is_none() && model.network.node_id.is_some() {
        let unanswered = run.bodies.iter().filter(|body| body.metadata().is_unanswered);
        model.notifier.unanswered.extend(unanswered.map(|body| (key, body.refers_to)));
    }
    if let Some(chat) = model.chats.by_key_mut(key) {
        members::follow(chat, run);
        if run.bodies.iter().any(|body| body.is_reply() || body.kind == BodyKind::Deletion) {
            chat.thread_sizes.invalidate();
        }
        let has_mentions = chat.mentions_after(run.first_seq.previous()) > 0;
        model.teams.is_needed |= has_mentions;
        // Conversations normally arrive before their messages. If not, the other member is the
        // title.
        if chat.listing.is_untitled
            && let Some(peer) = peer
        {
            chat.title = chat.roster.name_of(peer);
            chat.listing.is_untitled = false;
        }
        if run.bodies.iter().any(|body| body.kind != BodyKind::Note && !body.is_change()) {
            chat.listing.latest_ms = chat.listing.latest_ms.max(run.at_ms);
            if peer.is_some() {
                chat.attention.arrived_ms = model.now_ms;
            }
        }
        chat.trim(model.me);
        if has_mentions {
            model.mark_unsaved();
        }
    }
    unread::update_unread_line(model, key);
}

fn on_marked(model: &mut Model, mark: MarkEntry) {
    let me = model.me;
    let open = model.chats.open_key();
    let Some(chat) = model.chats.by_id_mut(mark.conversation) else { return };
    let user = mark.user.or(me);
    let mut readers = chat.roster.members.iter_mut().chain(&mut chat.roster.invitees);
    if let Some(member) = readers.find(|m| Some(m.user) == user) {
        member.delivered = member.delivered.max(mark.delivered);
        member.read = member.read.max(mark.read);
    }
    if user == me {
        chat.set_read(me, mark.read);
        if chat.unread() == 0 && Some(chat.key) != open {
            chat.read.line = None;
        }
        let key = chat.key;
        unread::update_unread_line(model, key);
    }
}

/// The title of a direct conversation: the other member's name.
fn title(members: &[Member], me: Option<UserId>) -> String {
    let other = members.iter().find(|m| Some(m.user) != me);
    match (other, members.first()) {
        (Some(other), _) => other.name.clone(),
        (None, Some(me)) => format!("{} (you)", me.name),
        (None, None) => "nobody".to_owned(),
    }
}

/// The reason without the operating system's error number.
fn reason(why: &str) -> &str {
    why.split_once(" (os error ").map_or(why, |(words, _)| words)
}

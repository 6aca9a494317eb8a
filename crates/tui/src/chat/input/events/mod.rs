//! Applies client events to the model: conversations, messages, markers and failovers.

pub(super) mod members;
pub(super) mod pages;
mod rooms;
pub(super) mod waiting;

use crate::chat::model::network::quorum;
use crate::chat::model::notices::{self, notice};
use crate::chat::model::runs::put_run;
use crate::chat::model::{Chat, ChatKey, Model, unread};
use rustchat_chat::ids::{ConversationId, NodeId, Seq, UserId};
use rustchat_chat::messages::{KIND_NOTE, Run};
use rustchat_chat::rows::Kind;
use rustchat_client_core::{ClientEvent, Connection};
use rustchat_wire::message::{ClusterState, ConversationInfo, MarkEntry, Member};

/// A server reports an outage only after a timeout, so the client does not see its beginning.
const AT_LEAST: &str = "after at least";

pub(super) fn on_event(model: &mut Model, event: ClientEvent) {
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
        ClientEvent::Marked(mark) => on_marked(model, mark),
        ClientEvent::Restored { backup, .. } => on_restored(model, backup),
        // Own messages arrive as a complete list instead, whenever one changes.
        ClientEvent::Queued(_)
        | ClientEvent::Committed { .. }
        | ClientEvent::Refused { .. }
        | ClientEvent::Renumbered(_) => {}
    }
}

/// Stays in the open conversation, below the message that was just sent.
pub(super) fn on_warning(model: &mut Model, text: String) {
    let now_ms = model.now_ms;
    match model.current_mut() {
        Some(chat) => notice(chat, now_ms, &text, false),
        None => model.show_error(text),
    }
}

fn on_connection(model: &mut Model, connection: Connection) {
    let was_ready = model.ready();
    let away = matches!(model.network.connection, Connection::Away { .. });
    match &connection {
        Connection::Ready { seat, cluster, user, via, .. } => {
            let again = model.network.node_id.is_some() && !was_ready;

            cluster.clone_into(&mut model.network.cluster_name);
            model.network.via.clone_from(via);
            let node_id = NodeId(*seat);
            model.network.node_id = Some(node_id);
            model.identify(*user);
            if model.network.cluster.is_some_and(|state| state.leader.is_none()) {
                let text = format!("reading from server {node_id}, which may be behind");
                notices::append_notice(model, &text);
            } else if again {
                let took = duration_text(model, "after");
                let by =
                    via.as_ref().map(|via| format!(" via {}", via.cluster)).unwrap_or_default();
                notices::append_notice(model, &format!("connected to server {node_id}{by}{took}"));
            }
        }
        Connection::Waiting { why, .. } => {
            reason(why).clone_into(&mut model.network.last_failure);
            lost(model, was_ready);
        }
        Connection::Failed(error) => {
            model.show_error(error.to_string());
        }
        Connection::Away { home, via, .. } => {
            lost(model, was_ready);
            if !away {
                let text = format!(
                    "{home} cannot be reached through {via}: you can read the messages here, and \
                     new ones are sent when it answers"
                );
                notices::append_notice(model, &text);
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
    for chat in &mut model.chats {
        chat.forget();
    }
    let how = if backup { "restored from a backup" } else { "recovered from one server" };
    notices::append_notice(
        model,
        &format!("the cluster was {how}: the newest messages may be gone"),
    );
}

fn lost(model: &mut Model, was_ready: bool) {
    if was_ready && let Some(node_id) = model.network.node_id {
        model.network.lost_at_ms = Some(model.network.lost_at_ms.unwrap_or(model.now_ms));
        notices::append_notice(model, &format!("connection to server {node_id} lost"));
    }
}

/// Clears the start time of the outage, and returns its duration as text.
fn duration_text(model: &mut Model, after: &str) -> String {
    let Some(since) = model.network.lost_at_ms.take() else { return String::new() };
    let ms = model.now_ms.saturating_sub(since);
    if ms < 100 {
        return String::new();
    }
    format!(" {after} {}.{}s", ms / 1000, ms % 1000 / 100)
}

fn on_cluster(model: &mut Model, state: ClusterState) {
    model.network.cluster_reported_ms = model.now_ms;
    let before = model.network.cluster.replace(state);
    let Some(before) = before else { return };
    if quorum(before) && !quorum(state) {
        model.network.lost_at_ms = Some(model.network.lost_at_ms.unwrap_or(model.now_ms));
        let live = state.live;
        let voters = state.voters;
        notices::append_notice(
            model,
            &format!("no majority: {live} of {voters} servers up; new messages wait here"),
        );
    }
    if !quorum(before) && quorum(state) && state.leader == before.leader {
        let live = state.live;
        let voters = state.voters;
        let took = duration_text(model, AT_LEAST);
        notices::append_notice(model, &format!("{live} of {voters} servers are up again{took}"));
    }
    match (before.leader, state.leader) {
        (Some(old), None) => {
            model.network.lost_at_ms = Some(model.network.lost_at_ms.unwrap_or(model.now_ms));
            notices::append_notice(model, &format!("server {old} no longer leads"));
        }
        (_, Some(new)) if before.term != state.term || before.leader != state.leader => {
            let took = if model.ready() { duration_text(model, AT_LEAST) } else { String::new() };
            model.network.takeover_ms = Some(model.now_ms);
            notices::append_notice(model, &format!("server {new} leads{took}"));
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
    let read = info.members.iter().find(|m| Some(m.user) == me).map_or(Seq::ZERO, Member::read_seq);
    if let Some(chat) = model.chat_mut(key) {
        chat.id = Some(info.id);
        chat.peer = peer;
        chat.unresolved = None;
        chat.title.clone_from(&name);
        chat.untitled = false;
        chat.last_seq = chat.last_seq.max(info.newest_seq());
        chat.members = info.members;
        chat.latest_ms = chat.latest_ms.max(info.last_at_ms);
        chat.set_read(me, read);
    }
    // The user may already have a conversation here that was started by name.
    let same = |c: &&Chat| {
        let named = c.unresolved.as_ref().is_some_and(|unresolved| unresolved.name == name);
        c.key != key && (named || c.id.is_none() && peer.is_some() && c.peer == peer)
    };
    if let Some(other) = model.chats.iter().find(same).map(|chat| chat.key) {
        model.merge(other, key);
    }
    model.recall(key);
    model.apply_details(key);
    unread::update_unread_line(model, key);
}

/// Finds the conversation by ID, or the direct one with this user that has no ID yet, or adds one.
fn key_of(model: &mut Model, id: ConversationId, peer: Option<UserId>, name: &str) -> ChatKey {
    if let Some(chat) = model.by_id(id) {
        return chat.key;
    }
    let unresolved =
        |c: &Chat| c.unresolved.as_ref().is_some_and(|unresolved| unresolved.name == name);
    let unnamed = |c: &&Chat| c.id.is_none() && peer.is_some() && (c.peer == peer || unresolved(c));
    if let Some(chat) = model.chats.iter().find(unnamed) {
        return chat.key;
    }
    let key = model.add(name.to_owned());
    if let Some(chat) = model.chat_mut(key) {
        chat.id = Some(id);
    }
    key
}

fn on_messages(model: &mut Model, run: &Run) {
    let peer = (Some(run.sender) != model.me).then_some(run.sender);
    let known = model.by_id(run.conversation).map(|chat| chat.key);
    if known.is_none() && !run.sender_name.is_empty() {
        // The user has left this room.
        return;
    }
    let key = known.unwrap_or_else(|| model.add_untitled(run.conversation));
    put_run(model, key, run);
    let me = model.me;
    let now_ms = model.now_ms;
    if let Some(chat) = model.chat_mut(key) {
        members::follow(chat, run);
        // Conversations normally arrive before their messages. If not, the other member is the
        // title.
        if chat.untitled
            && let Some(peer) = peer
        {
            chat.title = chat.name_of(peer);
            chat.untitled = false;
        }
        if run.bodies.iter().any(|body| body.kind != KIND_NOTE && !body.is_change()) {
            chat.latest_ms = chat.latest_ms.max(run.at_ms);
            if peer.is_some() {
                chat.arrived_ms = now_ms;
            }
        }
        chat.trim(me);
    }
    unread::update_unread_line(model, key);
}

fn on_marked(model: &mut Model, mark: MarkEntry) {
    let me = model.me;
    let open = model.open;
    let Some(chat) = model.by_id(mark.conversation) else { return };
    let user = mark.user.or(me);
    if let Some(member) = chat.members.iter_mut().find(|m| Some(m.user) == user) {
        member.delivered = member.delivered.max(mark.delivered);
        member.read = member.read.max(mark.read);
    }
    if user == me {
        chat.set_read(me, mark.read_seq());
        if chat.unread() == 0 && Some(chat.key) != open {
            chat.unread_line = None;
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

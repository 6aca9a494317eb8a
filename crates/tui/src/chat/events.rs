//! Applies client events to the model: conversations, messages, markers and failovers. Related
//! failover events share one line of the timeline.

use super::model::{Chat, ChatKey, Model, Notice, title};
use super::update::put_run;
use super::{members, rooms, status};
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::message::{KIND_NOTE, Run};
use rustchat_chat::write::Kind;
use rustchat_client::{ClientEvent, Connection};
use rustchat_wire::message::{ClusterState, ConversationInfo, MarkEntry, Member};

/// Events this close together share one notice, in milliseconds.
const MERGE_WINDOW_MS: u64 = 60_000;
/// Parts shown of such a notice. Longer ones keep the first part and the newest ones.
const MERGED_PARTS: usize = 6;
/// Notices kept per conversation.
const NOTICES: usize = 50;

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
    let away = matches!(model.connection, Connection::Away { .. });
    match &connection {
        Connection::Ready { server, seat: node_id, cluster, user, via } => {
            let again = model.node_id.is_some() && !was_ready;
            server.clone_into(&mut model.server);
            cluster.clone_into(&mut model.cluster_name);
            model.via.clone_from(via);
            model.node_id = Some(*node_id);
            model.identify(*user);
            if again {
                let took = duration_text(model);
                let by = via.as_ref().map(|via| format!(" via {} n{}", via.cluster, via.seat));
                let by = by.unwrap_or_default();
                append_notice(model, &format!("connected to n{node_id}{by}{took}"));
            }
        }
        Connection::Waiting { why, .. } => {
            status::reason(why).clone_into(&mut model.why);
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
                append_notice(model, &text);
            }
        }
        // Keep reporting that the home cluster is unreachable until the outcome is known.
        Connection::Discovering | Connection::Connecting { .. } if away => return,
        Connection::Discovering | Connection::Connecting { .. } => {
            lost(model, was_ready);
        }
    }
    model.connection = connection;
}

/// The cluster was restored: messages shown here may be gone or replaced by others.
fn on_restored(model: &mut Model, backup: bool) {
    for chat in &mut model.chats {
        chat.forget();
    }
    let how = if backup { "restored from a backup" } else { "recovered from one server" };
    append_notice(model, &format!("the cluster was {how}: the newest messages may be gone"));
}

fn lost(model: &mut Model, was_ready: bool) {
    if let (true, Some(node_id)) = (was_ready, model.node_id) {
        model.lost_at_ms = Some(model.lost_at_ms.unwrap_or(model.now_ms));
        append_notice(model, &format!("connection to n{node_id} lost"));
    }
}

/// Clears the start time of the outage, and returns its duration as text.
fn duration_text(model: &mut Model) -> String {
    let Some(since) = model.lost_at_ms.take() else { return String::new() };
    let ms = model.now_ms.saturating_sub(since);
    if ms < 100 {
        return String::new();
    }
    format!(" after {}.{}s", ms / 1000, ms % 1000 / 100)
}

fn on_cluster(model: &mut Model, state: ClusterState) {
    model.heard_ms = model.now_ms;
    let before = model.cluster.replace(state);
    let Some(before) = before else { return };
    if status::quorum(before) && !status::quorum(state) {
        model.lost_at_ms = Some(model.lost_at_ms.unwrap_or(model.now_ms));
        let live = state.live;
        let voters = state.voters;
        append_notice(
            model,
            &format!("no majority: {live} of {voters} servers up; new messages wait here"),
        );
    }
    if !status::quorum(before) && status::quorum(state) && state.leader == before.leader {
        let live = state.live;
        let voters = state.voters;
        let took = duration_text(model);
        append_notice(model, &format!("{live} of {voters} servers are up again{took}"));
    }
    match (before.leader, state.leader) {
        (Some(old), None) => {
            model.lost_at_ms = Some(model.lost_at_ms.unwrap_or(model.now_ms));
            append_notice(model, &format!("n{old} no longer leads"));
        }
        (_, Some(new)) if before.term != state.term || before.leader != state.leader => {
            let took = if model.ready() { duration_text(model) } else { String::new() };
            append_notice(model, &format!("n{new} leads (term {}){took}", state.term));
        }
        _ => {}
    }
}

/// Adds a cluster event to every conversation in use.
fn append_notice(model: &mut Model, part: &str) {
    let now_ms = model.now_ms;
    let open = model.open;
    for chat in &mut model.chats {
        let used = Some(chat.key) == open || !chat.pending.is_empty() || !chat.notices.is_empty();
        if used {
            notice(chat, now_ms, part, true);
        }
    }
}

/// Adds a notice to a conversation, or appends it to the last one if both have `folds` set.
pub(super) fn notice(chat: &mut Chat, now_ms: u64, part: &str, folds: bool) {
    let after = chat.last_seq;
    let below = chat.pending.keys().next_back().copied();
    if let Some(last) = chat.notices.last_mut()
        && last.folds
        && folds
        && (last.after, last.below) == (after, below)
        && now_ms.saturating_sub(last.at_ms) < MERGE_WINDOW_MS
    {
        if last.parts.last().is_some_and(|said| said == part) {
            return;
        }
        last.parts.push(part.to_owned());
        if last.parts.len() > MERGED_PARTS {
            last.parts.remove(1);
            if let Some(second) = last.parts.get_mut(1) {
                "…".clone_into(second);
            }
        }
        last.at_ms = now_ms;
        return;
    }
    let parts = vec![part.to_owned()];
    chat.notices.push(Notice { after, below, at_ms: now_ms, parts, folds });
    if chat.notices.len() > NOTICES {
        chat.notices.remove(0);
    }
}

/// Finds the user among the members. Conversations arrive before the first `Ready`, which has the
/// user's ID.
pub(super) fn find_user(model: &mut Model, members: &[Member]) {
    let own = members.iter().find(|m| m.name == model.name).map(|m| m.user);
    if let (None, Some(me)) = (model.me, own) {
        model.identify(me);
    }
}

fn on_conversation(model: &mut Model, info: ConversationInfo) {
    find_user(model, &info.members);
    let me = model.me;
    let name = title(&info.members, me);
    let other = info.members.iter().find(|m| Some(m.user) != me).or(info.members.first());
    let peer = other.map(|m| m.user);
    let key = key_of(model, info.id, peer, &name);
    let read = info.members.iter().find(|m| Some(m.user) == me).map_or(0, |m| m.read);
    if let Some(chat) = model.chat_mut(key) {
        chat.id = Some(info.id);
        chat.peer = peer;
        chat.wanted = None;
        chat.title.clone_from(&name);
        chat.untitled = false;
        chat.members = info.members;
        chat.last_seq = chat.last_seq.max(info.last_seq);
        chat.latest_ms = chat.latest_ms.max(info.last_at_ms);
        chat.set_read(me, read);
    }
    // The user may already have a conversation here that was started by name.
    let same = |c: &&Chat| {
        let named = c.wanted.as_ref().is_some_and(|wanted| wanted.name == name);
        c.key != key && (named || c.id.is_none() && peer.is_some() && c.peer == peer)
    };
    if let Some(other) = model.chats.iter().find(same).map(|chat| chat.key) {
        model.merge(other, key);
    }
    model.recall(key);
    update_unread_line(model, key);
}

/// Finds the conversation by ID, or the direct one with this user that has no ID yet, or adds one.
fn key_of(model: &mut Model, id: ConversationId, peer: Option<UserId>, name: &str) -> ChatKey {
    if let Some(chat) = model.by_id(id) {
        return chat.key;
    }
    let wanted = |c: &Chat| c.wanted.as_ref().is_some_and(|wanted| wanted.name == name);
    let unnamed = |c: &&Chat| c.id.is_none() && peer.is_some() && (c.peer == peer || wanted(c));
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
            (chat.title, chat.untitled) = (chat.name_of(peer), false);
        }
        if run.bodies.iter().any(|body| body.kind != KIND_NOTE && !body.is_change()) {
            chat.latest_ms = chat.latest_ms.max(run.at_ms);
            if peer.is_some() {
                chat.arrived_ms = now_ms;
            }
        }
        chat.trim(me);
    }
    update_unread_line(model, key);
}

/// Sets the line `── n new ──` above unread messages that arrived unseen.
pub(super) fn update_unread_line(model: &mut Model, key: ChatKey) {
    if model.has_seen(key) {
        return;
    }
    let me = model.me;
    let Some(chat) = model.chat_mut(key) else { return };
    let unread = chat.unread();
    if unread == 0 {
        return;
    }
    let known = chat.marker.map(|(first, _)| first).filter(|first| *first > chat.read);
    let mut first = known.unwrap_or(chat.read + 1);
    if chat.messages.contains_key(&first) {
        let mut news = chat.messages.range(first..).filter(|(_, m)| m.can_be_unread(me));
        first = news.next().map_or(first, |(&seq, _)| seq);
    }
    if chat.unread_again.count > 0 {
        first = chat.unread_again.first;
    }
    chat.marker = Some((first, unread));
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
        chat.set_read(me, mark.read);
        if chat.unread() == 0 && Some(chat.key) != open {
            chat.marker = None;
        }
    }
}

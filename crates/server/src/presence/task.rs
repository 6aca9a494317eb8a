//! Sends presence to the other servers and to local sessions, and handles the other servers'
//! messages.

use super::{Presence, Recipients, audience};
use crate::handle::ServerHandle;
use crate::hub::Hub;
use bytes::Bytes;
use rustchat_chat::ids::NodeId;
use rustchat_raft::PresenceMessage;
use rustchat_wire::presence::PeerPresence;
use tokio::time::{Instant, sleep_until};

/// Runs until the server stops.
pub(crate) async fn run(server: ServerHandle, presence: Presence, hub: Hub) {
    let mut received = server.node.presence_messages();
    let work = async {
        loop {
            let next = step(&server, &presence, &hub, Instant::now());
            tokio::select! {
                Some(PresenceMessage { from, payload }) = received.recv() => on_message(&presence, from, payload),
                () = presence.shared.wake.notified() => {}
                () = sleep_until(next) => {}
            }
        }
    };
    server.stop.run_until_cancelled(work).await;
}

fn on_message(presence: &Presence, from: NodeId, payload: Bytes) {
    match PeerPresence::decode(payload) {
        Ok(message) => presence.roster().on_message(from, message, Instant::now()),
        Err(error) => {
            tracing::warn!(from = from.0, %error, "cannot read who is online at server {from}")
        }
    }
}

/// Sends everything that is due. Returns when to do so again.
fn step(server: &ServerHandle, presence: &Presence, hub: &Hub, now: Instant) -> Instant {
    let connected = server.node.presence_peers();
    let (messages, (users, writers)) = {
        let mut roster = presence.roster();
        roster.on_tick(&connected, now);
        (roster.messages(now), roster.take_changes())
    };
    for (node_id, message) in messages {
        let payload = message.encode();
        let bytes = payload.len();
        if server.node.send_presence(node_id, payload) {
            presence.add_sent(Recipients::Servers, bytes);
        } else {
            presence.roster().on_not_sent(node_id, message);
        }
    }
    users.into_iter().for_each(|(user, online)| {
        audience::publish_user(&server.state, presence, hub, user, online)
    });
    writers.into_iter().for_each(|writer| audience::publish_writer(&server.state, hub, writer));
    audience::count_rooms(&server.state, presence, hub, now);
    presence.roster().next(now)
}

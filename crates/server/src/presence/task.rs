//! Sends presence to the other servers and to local sessions, and handles the other servers'
//! messages.

use super::{Receiver, audience};
use crate::context::ServerContext;
use bytes::Bytes;
use rustchat_wire::presence::PeerPresence;
use std::sync::Arc;
use std::time::Instant;
use tokio::time::sleep_until;

/// Runs until the server stops.
pub async fn run(ctx: Arc<ServerContext>) {
    let mut received = ctx.node.presence_messages();
    let work = async {
        loop {
            let next = step(&ctx, Instant::now());
            tokio::select! {
                Some((from, payload)) = received.recv() => on_message(&ctx, from, payload),
                () = ctx.setup.presence.shared.wake.notified() => {}
                () = sleep_until(next.into()) => {}
            }
        }
    };
    ctx.stop.run_until_cancelled(work).await;
}

fn on_message(ctx: &ServerContext, from: u32, payload: Bytes) {
    match PeerPresence::decode(payload) {
        Ok(message) => ctx.setup.presence.roster().on_message(from, message, Instant::now()),
        Err(error) => tracing::warn!(from, %error, "cannot read who is online at server {from}"),
    }
}

/// Sends everything that is due. Returns when to do so again.
fn step(ctx: &ServerContext, now: Instant) -> Instant {
    let connected = ctx.node.presence_peers();
    let (messages, (users, writers)) = {
        let mut roster = ctx.setup.presence.roster();
        roster.on_tick(&connected, now);
        (roster.messages(now), roster.take_changes())
    };
    for (node_id, message) in messages {
        let payload = message.encode();
        let bytes = payload.len();
        if ctx.node.send_presence(node_id, payload) {
            ctx.setup.presence.add_sent(Receiver::Servers, bytes);
        } else {
            ctx.setup.presence.roster().on_not_sent(node_id, message);
        }
    }
    users.into_iter().for_each(|(user, online)| audience::publish_user(ctx, user, online));
    writers.into_iter().for_each(|writer| audience::publish_writer(ctx, writer));
    audience::count_rooms(ctx, now);
    ctx.setup.presence.roster().next(now)
}

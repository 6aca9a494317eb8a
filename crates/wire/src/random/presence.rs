//! Random presence updates.

use super::{conversation, list, small, some, user};
use crate::presence::{LinkPresence, PeerPresence, PresenceNews, Writer};
use rand::RngExt;
use rand::rngs::StdRng;
use rustchat_chat::ids::UserId;
use std::collections::BTreeSet;

/// Some users, most of them of one cluster.
fn users(rng: &mut StdRng) -> BTreeSet<UserId> {
    let cluster = user(rng).cluster;
    let mut users: BTreeSet<UserId> = list(rng, 0, user).into_iter().collect();
    users.extend(list(rng, 0, user).into_iter().map(|user| UserId { cluster, ..user }));
    users
}

fn writer(rng: &mut StdRng) -> Writer {
    (conversation(rng), user(rng))
}

pub(super) fn update(rng: &mut StdRng) -> PresenceNews {
    PresenceNews {
        users: users(rng).into_iter().map(|user| (user, rng.random())).collect(),
        rooms: list(rng, 0, |rng| (conversation(rng), small(rng))).into_iter().collect(),
        writing: list(rng, 0, writer).into_iter().collect(),
    }
}

pub fn peer_presence(rng: &mut StdRng) -> PeerPresence {
    PeerPresence {
        all: rng.random(),
        online: users(rng),
        offline: users(rng),
        check: some(rng, |rng| rng.random()),
        resend: rng.random(),
        writing: list(rng, 0, writer).into_iter().collect(),
    }
}

pub(super) fn link_presence(rng: &mut StdRng) -> LinkPresence {
    let writing = list(rng, 0, |rng| (user(rng), user(rng))).into_iter().collect();
    LinkPresence { online: users(rng), writing }
}

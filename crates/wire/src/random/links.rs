//! Random messages between clusters.

use super::presence::link_presence;
use super::{blob, cluster, conversation, export, list, message_id, node_id, small, text, user};
use crate::link::{Exports, LinkAnswer, LinkAsk, LinkHello, LinkReason, LinkRefused, Pull};
use rand::RngExt;
use rand::rngs::StdRng;
use rustchat_chat::links::LinkFeatures;

pub fn link_ask(rng: &mut StdRng) -> LinkAsk {
    match rng.random_range(0..8) {
        7 => {
            LinkAsk::CheckDeletions { room: conversation(rng), messages: list(rng, 0, message_id) }
        }
        5 => LinkAsk::File(super::files::range(rng)),
        6 => LinkAsk::GuestFile(super::files::guest_range(rng)),
        0 => LinkAsk::Hello(LinkHello {
            min_version: small(rng),
            max_version: small(rng),
            cluster: cluster(rng),
            name: text(rng),
            generation: rng.random(),
            features: LinkFeatures::from_bits_retain(rng.random()),
            node_id: node_id(rng),
            signature: blob(rng, 200),
        }),
        1 => LinkAsk::Pull(Pull {
            generation: rng.random(),
            position: rng.random(),
            hash: rng.random(),
            wait_ms: rng.random(),
            max_bytes: rng.random(),
        }),
        2 => LinkAsk::Resolve(text(rng)),
        3 => LinkAsk::Presence,
        _ => LinkAsk::Relay(user(rng)),
    }
}

pub fn link_answer(rng: &mut StdRng) -> LinkAnswer {
    let reasons = [
        LinkReason::Unknown,
        LinkReason::Version,
        LinkReason::NotTrusted,
        LinkReason::OtherHistory,
        LinkReason::RolledBack,
        LinkReason::Generation,
        LinkReason::Busy,
        LinkReason::NoSuchUser,
        LinkReason::Malformed,
    ];
    match rng.random_range(0..8) {
        7 => LinkAnswer::DeletionsChecked { may_remain: rng.random() },
        6 => LinkAnswer::File(super::files::part(rng)),
        0 => LinkAnswer::Hello {
            version: rng.random(),
            features: LinkFeatures::from_bits_retain(rng.random()),
        },
        1 => LinkAnswer::Exports(Exports {
            generation: rng.random(),
            first: rng.random(),
            before: rng.random(),
            items: list(rng, 0, export),
            last: rng.random(),
        }),
        2 => LinkAnswer::Resolved { user: user(rng), name: text(rng) },
        3 => LinkAnswer::Relayed,
        4 => LinkAnswer::Presence(link_presence(rng)),
        _ => LinkAnswer::Refused(LinkRefused {
            reason: reasons[rng.random_range(0..reasons.len())],
            text: text(rng),
            retry_ms: rng.random(),
            generation: rng.random(),
        }),
    }
}

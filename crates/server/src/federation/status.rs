//! The status of other clusters and of the links to them, as this server reports it.

use crate::state_reader::StateReader;
use rustchat_chat::links::{Link, Stop, Trust};
use rustchat_chat::state::State;
use rustchat_federation::{ConnectionState, LinkStatus, LinkStatuses};
use rustchat_net::tls::Fingerprint;
use rustchat_wire::code::{LinkConnection, LinkTrust};
use rustchat_wire::status::{LinkView, Undelivered};

/// All known clusters, ordered by their numbers.
pub(crate) fn link_views(state: &StateReader, link_statuses: &LinkStatuses) -> Vec<LinkView> {
    state.read(|r| {
        r.state.links().map(|l| link_view(&r.state, l, &link_statuses.of(l.number))).collect()
    })
}

fn link_view(chat: &State, link: &Link, now: &LinkStatus) -> LinkView {
    let (line, down) = match &now.connection {
        ConnectionState::Idle => (LinkConnection::Idle, ""),
        ConnectionState::Connecting => (LinkConnection::Connecting, ""),
        ConnectionState::Up => (LinkConnection::Up, ""),
        ConnectionState::Down(why) => (LinkConnection::Down, why.as_str()),
    };
    let (trust, why) = match link.trust {
        Trust::Seen => (LinkTrust::Seen, ""),
        Trust::Trusted => (LinkTrust::Trusted, down),
        Trust::Distrusted => (LinkTrust::Distrusted, ""),
        Trust::Stopped(stop) => (LinkTrust::Stopped, stop_reason(stop)),
    };
    let why = match chat.restored_as(link) {
        Some(new) if !why.is_empty() => format!(
            "it was restored from a backup, as {}: trust it again with `rustchat link trust {}`",
            new.cluster, link.alias
        ),
        _ => why.to_owned(),
    };
    LinkView {
        name: link.alias.clone(),
        announced: link.name.clone(),
        cluster: link.cluster,
        key: Fingerprint::from(link.key).to_string(),
        address: link.address.clone(),
        heard_at_ms: link.heard_ms,
        trust: trust.into(),
        line: line.into(),
        why,
        round_trip_us: now.round_trip.map(|t| u64::try_from(t.as_micros()).unwrap_or(u64::MAX)),
        imported: link.imported.position,
        theirs: now.remote_position,
        exported: link.exported.position,
        taken: now.pulled.map(|pulled| pulled.position),
        taken_ms: now
            .pulled
            .map(|pulled| u64::try_from(pulled.at.elapsed().as_millis()).unwrap_or(u64::MAX)),
        turned_down: link.turned_down,
        broken: now.broken,
        undelivered: Some(Undelivered { refused: link.refused, last_ms: link.undelivered_ms }),
    }
}

const fn stop_reason(stop: Stop) -> &'static str {
    match stop {
        Stop::OtherHistory => "its message history has changed",
        Stop::RolledBack => "it has fewer messages for this cluster than were already copied",
    }
}

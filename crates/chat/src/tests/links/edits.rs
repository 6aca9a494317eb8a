//! Edits, deletions and reactions between clusters.

use super::{Cluster, device_of, following, hash_of, messages};
use crate::command::{Command, Send, Target};
use crate::ids::{Format, MessageId, UserId};
use crate::links::{Export, LinkFeatures, Messages};
use crate::messages::{Body, BodyKind};
use crate::refusal::Refusal;

/// Two upgraded clusters that trust each other. The first one knows user 1 of the other, and that
/// cluster's feature bits.
fn linked(features: LinkFeatures) -> (Cluster, Cluster) {
    let mut west = Cluster::founded(1, 2);
    let mut east = Cluster::founded(2, 2);
    west.apply(vec![Command::SetFormat(Format::CURRENT)]);
    east.apply(vec![Command::SetFormat(Format::CURRENT)]);
    west.trust(&east);
    east.trust(&west);
    west.add_remote_user(&east, 1);
    west.apply(vec![Command::SetLinkFeatures { cluster: east.id, features }]);
    (west, east)
}

/// Message `number` of user 1.
fn message(of: &Cluster, number: u64) -> MessageId {
    MessageId { origin: of.id, device: device_of(of.id.0[0], 1), group: 0, number }
}

/// Sends the next message of user 1, and returns why it is refused.
fn post(from: &mut Cluster, to: UserId, body: Body) -> Option<Refusal> {
    let device = device_of(from.id.0[0], 1);
    let epoch = from.state.device(device).unwrap().row.epoch;
    let confirmed = from.state.sent(device, 0).map_or(0, |sent| sent.last_number);
    let first_number = confirmed + 1;
    let to = Target::User(to);
    let bodies = vec![body];
    let send = Send { device, epoch, group: 0, first_number, confirmed, to, bodies };
    from.apply(vec![Command::Send(send)]);
    let refusals = &from.state.sent(device, 0).unwrap().refusals;
    refusals.iter().find(|refused| refused.0 == first_number).map(|refused| refused.1)
}

fn kinds(cluster: &Cluster) -> Vec<BodyKind> {
    let bodies = cluster.history.iter().flat_map(|run| &run.bodies);
    bodies.map(|body| body.kind).collect()
}

#[test]
fn a_cluster_that_does_not_know_edits_gets_none() {
    let (mut west, mut east) = linked(LinkFeatures::empty());
    let bob = east.user(1);
    assert_eq!(post(&mut west, bob, Body::text("helo")), None);
    let edit = Body::edit("hello", message(&west, 1));
    assert_eq!(post(&mut west, bob, edit.clone()), Some(Refusal::NoEditsThere));
    let reply = Body::reply("again", message(&west, 1));
    assert_eq!(post(&mut west, bob, reply), None);
    assert!(
        west.exports.iter().flatten().all(|export| !export.needs().contains(LinkFeatures::EDITS))
    );
    let cluster = east.id;
    let features = LinkFeatures::EDITS;
    west.apply(vec![Command::SetLinkFeatures { cluster, features }]);
    assert_eq!(post(&mut west, bob, edit), None);
    east.pull_all(&west);
    assert_eq!(kinds(&east).last(), Some(&BodyKind::Edit));
    assert_eq!(kinds(&east), kinds(&west));
}

#[test]
fn a_late_command_takes_back_nothing_that_a_cluster_knows() {
    let (mut west, east) = linked(LinkFeatures::EDITS);
    for features in [LinkFeatures::empty(), LinkFeatures::ROOMS] {
        west.apply(vec![Command::SetLinkFeatures { cluster: east.id, features }]);
    }
    assert_eq!(west.link(&east).features, LinkFeatures::ROOMS | LinkFeatures::EDITS);
    west.agrees();
}

#[test]
fn another_cluster_changes_only_messages_of_its_own_users() {
    let (west, mut east) = linked(LinkFeatures::EDITS);
    let ours = message(&east, 1);
    let theirs = message(&west, 1);
    let bodies = vec![
        Body::text("hello"),
        Body::edit("forged", ours),
        Body::deletion(ours),
        Body::reaction("👍", ours),
        Body::deletion(theirs),
    ];
    let items = vec![Export::Messages(Messages { bodies, ..messages(&west, &east, 1, &[]) })];
    let import = following(&east, &west, items);
    east.apply(vec![Command::Import(import)]);
    assert_eq!(
        kinds(&east)[1..],
        [BodyKind::Deleted, BodyKind::Deleted, BodyKind::Reaction, BodyKind::Deletion]
    );
    east.agrees();
}

#[test]
fn deletion_before_the_pull_keeps_the_chain_intact() {
    let (mut west, mut east) = linked(LinkFeatures::EDITS);
    let bob = east.user(1);
    for text in ["one", "secret", "three"] {
        assert_eq!(post(&mut west, bob, Body::text(text)), None);
    }
    let exports = west.exports.iter_mut().find(|exports| exports.len() == 3).unwrap();
    let hash = hash_of(&exports[..2]);
    let Export::Messages(messages) = &exports[1] else { panic!("{exports:?}") };
    let bodies = messages.bodies.iter().map(Body::deleted).collect();
    let messages = Messages { bodies, ..messages.clone() };
    exports[1] = Export::Deleted { messages, hash };
    east.pull_all(&west);
    assert_eq!(east.link(&west).imported.hash, west.link(&east).exported.hash);
    assert_eq!(kinds(&east)[1], BodyKind::Deleted);
    assert_eq!(post(&mut west, bob, Body::text("four")), None);
    east.pull_all(&west);
    assert_eq!(kinds(&east).len(), 4);
}

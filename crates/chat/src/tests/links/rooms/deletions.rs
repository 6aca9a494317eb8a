//! Deletions in rooms of three clusters, and of files whose messages are out of reach.

use super::rules::{message, post};
use super::{Cluster, World, check, restored, sharing, step};
use crate::command::{
    AccountCommand, ChangeUser, Command, Erase, Send, SessionRef, Target, UserAction,
};
use crate::feature::Feature;
use crate::files::{FileCommand, FileInfo, Upload, UploadId};
use crate::ids::{ChangeId, ConversationId, DeviceId, Format, MessageId};
use crate::links::LinkFeatures;
use crate::messages::Body;
use crate::refusal::Refusal;
use crate::rows::RoomRole::{self, Banned, Invited, Member};
use crate::scripts::seeds;
use crate::space::Retention;
use rand::RngExt;
use rand::seq::IndexedRandom;

const WEST: usize = 0;
const EAST: usize = 1;
const NORTH: usize = 2;

/// User 1 of each cluster is in a room of the west, which knows of these further features.
fn three(features: LinkFeatures) -> World {
    let mut world = sharing(3);
    world.settle();
    for at in [EAST, NORTH] {
        let guest = world.clusters[at].user(1);
        world.clusters[WEST]
            .apply(vec![Command::SetLinkFeatures { cluster: guest.cluster, features }]);
        assert_eq!(world.clusters[at].set_role(1, guest, Member), Ok(()));
    }
    world.settle();
    world
}

impl Cluster {
    fn messages(&self) -> Vec<(MessageId, Body)> {
        self.lines().into_iter().filter_map(|line| line.message).collect()
    }

    /// For each message that refers to another, the position of that one.
    fn references(&self) -> Vec<usize> {
        let all = self.messages();
        let targets = all.iter().filter_map(|(_, body)| body.refers_to);
        targets.map(|target| all.iter().position(|(id, _)| *id == target).unwrap()).collect()
    }

    fn set_format(&mut self, format: Format) {
        self.state.meta.format = format;
        self.other.meta.format = format;
    }

    /// The first message of user 1.
    fn send_file(&mut self) -> MessageId {
        let device = self.own_device(1);
        let by = SessionRef { device, epoch: self.state.device(device).unwrap().row.epoch };
        let id = UploadId([1; 16]);
        let to = Target::Conversation(self.room().row.id);
        let begin = FileCommand::Begin(Upload { by, id, to, info: FileInfo::new("a", 1, [7; 32]) });
        let chunk = FileCommand::Chunk { by, upload: id, offset: 0, data: "x".into() };
        self.apply(vec![Command::Files(begin), Command::Files(chunk)]);
        assert_eq!(post(self, Body::of_upload(id, "", None)), None);
        message(self, 1)
    }

    /// Erases a message of user 1.
    fn erase(&mut self, message: MessageId) -> Erase {
        let user = self.user(1);
        let disable = ChangeUser { user, version: 0, action: UserAction::Disable };
        let erase = Erase {
            user,
            version: 1,
            change: ChangeId([9; 16]),
            device: DeviceId([9; 16]),
            conversation: self.room().row.id,
            messages: vec![message],
        };
        let commands = [AccountCommand::ChangeUser(disable), AccountCommand::Erase(erase.clone())];
        self.apply(commands.map(Command::Account).into());
        assert_eq!(self.state.erase_outcome(&erase), Some(Ok(())));
        erase
    }
}

#[test]
fn a_change_or_a_reply_refers_to_the_same_message_in_all_clusters() {
    seeds(20, |rng| {
        let mut world = three(LinkFeatures::ALL_DELETIONS);
        let mut accepted = 0;
        for _ in 0..40 {
            let (at, other) = world.two(rng);
            let recipient = world.clusters[other].user(1);
            let here = &mut world.clusters[at];
            let device = here.own_device(1);
            let target = here.messages().choose(rng).map(|(id, _)| *id);
            let is_own = target.is_some_and(|id| id.device == device);
            let (body, is_allowed) = match (target, rng.random_range(0..5)) {
                (Some(id), 0) => (Body::deletion(id), is_own || at == WEST),
                (Some(id), 1) => (Body::edit("new", id), is_own),
                (Some(id), 2) => (Body::reaction("+1", id), true),
                (Some(id), 3) => (Body::reply("yes", id), true),
                _ => (Body::text("hello"), true),
            };
            assert_eq!(post(here, body), (!is_allowed).then_some(Refusal::NotAuthor));
            accepted += usize::from(is_allowed);
            // Between guests, this overtakes the room's messages, or is overtaken by them.
            here.send(device, recipient, &["direct".to_owned()]);
            for _ in 0..4 {
                let (at, other) = world.two(rng);
                world.carry(at, other, rng);
            }
        }
        world.settle();
        let mut direct = 0;
        for cluster in &world.clusters {
            assert_eq!(cluster.messages().len(), accepted);
            assert_eq!(cluster.references(), world.clusters[WEST].references());
            direct += cluster.history.iter().filter(|run| run.bodies[0].data() == "direct").count();
            cluster.agrees();
        }
        assert_eq!(direct, 2 * 40);
    });
}

#[test]
fn relayed_messages_arrive_once_and_in_order() {
    seeds(20, |rng| {
        let mut world = three(LinkFeatures::ALL_DELETIONS);
        (0..80).for_each(|_| step(&mut world, rng));
        world.settle();
        check(&world);
    });
}

#[test]
fn a_restored_owner_leaves_no_second_copy_that_a_deletion_would_miss() {
    let mut world = three(LinkFeatures::ALL_DELETIONS);
    let west = restored(&world.clusters[WEST], 5);
    assert_eq!(post(&mut world.clusters[EAST], Body::text("secret")), None);
    world.settle();
    for guest in &mut world.clusters[EAST..] {
        guest.apply(vec![
            Command::ObserveCluster(west.announcement()),
            Command::Trust(west.trusted_as("c1")),
        ]);
    }
    world.clusters[WEST] = west;
    world.settle();
    let secret = message(&world.clusters[EAST], 1);
    assert_eq!(post(&mut world.clusters[WEST], Body::deletion(secret)), None);
    world.settle();
    for cluster in &world.clusters {
        assert_eq!(cluster.texts(), ["secret", "deleted"]);
        assert_eq!(cluster.references(), [0]);
    }
}

#[test]
fn an_erasure_removes_the_file_at_once_and_counts_only_what_the_owner_confirms() {
    for (features, count) in [(LinkFeatures::empty(), 0), (LinkFeatures::ALL_DELETIONS, 1)] {
        let mut world = three(features);
        let east = &mut world.clusters[EAST];
        let id = east.send_file();
        let erase = east.erase(id);
        assert_eq!(east.state.unplaced_of(erase.user), [(erase.conversation, vec![id])].into());
        assert_eq!(east.state.file_usage(), (0, 0));
        assert_eq!(east.state.erased_count(&erase, 0), None);
        world.settle();
        assert_eq!(world.clusters[EAST].state.erased_count(&erase, 0), Some(count));
    }
}

#[test]
fn a_file_outlasts_its_authors_stay_until_they_or_an_administrator_remove_it() {
    for (number, role) in [(0, RoomRole::None), (1, Banned)] {
        let mut world = three(LinkFeatures::ALL_DELETIONS);
        let id = world.clusters[EAST].send_file();
        world.settle();
        let guest = world.clusters[EAST].user(number);
        assert_eq!(world.clusters[WEST].set_role(1, guest, role), Ok(()));
        world.settle();
        for (format, user, conversation, is_removed) in [
            (Format::CURRENT, 1, 0, true),
            (Format::CURRENT, 2, 0, false),
            (Format::CURRENT, 1, 99, false),
            (Feature::StrictChanges.since(), 1, 0, false),
        ] {
            let mut east = world.clusters[EAST].clone();
            east.set_format(format);
            let device = east.own_device(user);
            let first_number = east.state.sent(device, 0).map_or(0, |sent| sent.last_number) + 1;
            let to = Target::Conversation(ConversationId(conversation));
            let bodies = vec![Body::deletion(id)];
            let send = Send { device, epoch: 0, group: 0, first_number, confirmed: 0, to, bodies };
            east.apply(vec![Command::Send(send)]);
            assert_eq!(east.state.file_of(id).is_none(), is_removed);
            let (_, refusal) = east.state.sent(device, 0).unwrap().refusals[0];
            assert_eq!(refusal == Refusal::NotShared, is_removed);
        }
        let east = &mut world.clusters[EAST];
        let erase = east.erase(id);
        assert_eq!(east.state.file_usage(), (0, 0));
        assert_eq!(east.state.erased_count(&erase, 0), Some(0));
    }
}

#[test]
fn the_copies_of_a_deleted_room_keep_nothing_until_a_restore_brings_it_back() {
    let keeps = |of: &Cluster| of.room().row.space.retention == Retention::default();
    for old in [None, Some(WEST), Some(EAST)] {
        let mut world = three(LinkFeatures::ALL_DELETIONS);
        if let Some(at) = old {
            world.clusters[at].set_format(Feature::StrictChanges.since());
        }
        let everybody_north = world.clusters[NORTH].user(0);
        let west = &mut world.clusters[WEST];
        assert_eq!(west.set_role(1, everybody_north, RoomRole::None), Ok(()));
        let mut earlier = restored(west, 5);
        let row = &west.room().row;
        west.apply(vec![Command::DeleteRoom { room: row.id, created_by: row.created_by }]);
        world.settle();
        assert_eq!(keeps(&world.clusters[EAST]), old == Some(EAST));
        let north = &mut world.clusters[NORTH];
        assert_eq!(keeps(north), old == Some(WEST));
        assert_eq!(earlier.set_role(1, everybody_north, Invited), Ok(()));
        north.trust(&earlier);
        north.pull_all(&earlier);
        assert!(keeps(north));
    }
}

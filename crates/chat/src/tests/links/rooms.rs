//! Rooms that clusters share: whatever the network and the servers do, all clusters have the same
//! messages in the same order, and each message once.

mod deletions;
mod ended;
mod members;
mod private;
mod restores;
mod rules;
mod threads;
mod users;

use super::crossing::{USERS, World};
use super::orders::restored;
use super::{Cluster, device_of};
use crate::command::{ChangeRoom, Command, Requester, RoomAction, RoomSetting, SessionRef, Target};
use crate::event::{Event, Outcome};
use crate::ids::{ChangeId, DeviceId, Format, MessageId, UserId};
use crate::links::LinkFeatures;
use crate::messages::{Body, BodyKind};
use crate::refusal::Refusal;
use crate::rooms::{RoomState, Switch};
use crate::rows::RoomRole::{self, Banned, Invited, Member};
use crate::scripts::{seeds, up_to};
use rand::RngExt;
use rand::rngs::StdRng;
use std::collections::BTreeSet;

/// A sender in a room, and their message unless it is a note: names in notes differ between
/// clusters.
#[derive(Clone, Debug, PartialEq)]
struct HistoryEntry {
    sender: UserId,
    message: Option<(MessageId, Body)>,
}

impl Cluster {
    /// Allows rooms here, and in the links to all clusters known so far.
    fn upgrade(&mut self) {
        let others: Vec<_> = self.state.links().map(|link| link.cluster).collect();
        let features = LinkFeatures::ROOMS | LinkFeatures::EDITS;
        let know = |cluster| Command::SetLinkFeatures { cluster, features };
        let know = others.into_iter().map(know);
        self.apply(std::iter::once(Command::SetFormat(Format::CURRENT)).chain(know).collect());
    }

    /// The device of a local user. It stays theirs when the cluster gets a new ID.
    fn own_device(&self, number: u64) -> DeviceId {
        device_of(self.key[0], number)
    }

    /// The only room.
    fn room(&self) -> &RoomState {
        self.state.rooms.values().next().unwrap()
    }

    /// A local user changes the room, or creates it.
    fn order(&mut self, by: u64, action: RoomAction) -> Result<(), Refusal> {
        let device = self.own_device(by);
        let row = &self.state.device(device).unwrap().row;
        let by = Requester::User { user: row.user, by: SessionRef { device, epoch: row.epoch } };
        let change = (u128::from(self.id.0[0]) << 64) | u128::from(self.clock);
        let change = ChangeId(change.to_be_bytes());
        let room = self.state.rooms.keys().next().copied().unwrap_or_default();
        self.apply(vec![Command::ChangeRoom(ChangeRoom { by, change, room, action })]);
        let answer = |event: &Event| match event {
            Event::Changed { change: of, result, .. } if *of == change => Some(*result),
            _ => None,
        };
        self.events.iter().rev().find_map(answer).unwrap()
    }

    fn create(&mut self, by: u64, private: bool) {
        let create = RoomAction::Create { name: "ops".to_owned(), topic: String::new(), private };
        assert_eq!(self.order(by, create), Ok(()));
    }

    fn set_role(&mut self, by: u64, user: UserId, role: RoomRole) -> Result<(), Refusal> {
        self.order(by, RoomAction::SetRole { user, role })
    }

    fn say(&mut self, number: u64, texts: &[String]) {
        let device = self.own_device(number);
        let room = self.room().row.id;
        self.send_to(device, Target::Conversation(room), texts);
    }

    /// Everything in the room, in order.
    fn lines(&self) -> Vec<HistoryEntry> {
        let mut lines: Vec<HistoryEntry> = Vec::new();
        for run in self.history.iter().filter(|run| run.conversation == self.room().row.id) {
            assert_eq!(run.first_seq.0, lines.len() as u64 + 1, "the seqs have a gap");
            lines.extend((0..).zip(&run.bodies).map(|(n, body)| {
                let is_message = body.kind != BodyKind::Note;
                let message = is_message.then(|| (run.id(n), body.clone()));
                HistoryEntry { sender: run.sender, message }
            }));
        }
        lines
    }

    fn texts(&self) -> Vec<String> {
        let bodies = self.lines().into_iter().filter_map(|line| line.message);
        bodies.map(|(_, body)| String::from_utf8(body.data().to_vec()).unwrap()).collect()
    }

    /// The accepted messages of all users, without those that the owner refused later.
    fn accepted(&self) -> BTreeSet<(DeviceId, u64)> {
        let mut all = BTreeSet::new();
        for event in &self.events {
            match event {
                Event::Outcome { outcome: Outcome::Refused(_), .. } => {}
                Event::Outcome { device, first_number, count, .. } => {
                    all.extend((0..*count).map(|n| (*device, first_number + n)));
                }
                Event::Answered { device, first_number, count, outcome: Outcome::Refused(_) } => {
                    for number in *first_number..first_number + count {
                        assert!(all.remove(&(*device, number)), "{number} was refused twice");
                    }
                }
                _ => {}
            }
        }
        all
    }
}

/// Clusters that share `#ops`, which user 1 of the first one has created. Everybody may join.
fn sharing(count: u8) -> World {
    let mut world = World::new(count);
    world.clusters.iter_mut().for_each(Cluster::upgrade);
    let others: Vec<UserId> = world.clusters[1..].iter().map(|other| other.user(0)).collect();
    let owner = &mut world.clusters[0];
    owner.create(1, false);
    for everybody in others {
        assert_eq!(owner.set_role(1, everybody, Invited), Ok(()));
    }
    world
}

/// Two clusters with user 1 of each in `#ops`, which the first one owns.
fn pair() -> (Cluster, Cluster) {
    let mut world = sharing(2);
    world.settle();
    let mut east = world.clusters.pop().unwrap();
    let mut west = world.clusters.pop().unwrap();
    assert_eq!(east.set_role(1, east.user(1), Member), Ok(()));
    west.pull_all(&east);
    east.pull_all(&west);
    (west, east)
}

/// One random step: a user writes, joins or leaves, the owner changes the room, or exports are
/// transferred.
fn step(world: &mut World, rng: &mut StdRng) {
    let (at, other) = world.two(rng);
    let number = rng.random_range(1..=USERS);
    let here = &mut world.clusters[at];
    let has_room = !here.state.rooms.is_empty();
    match rng.random_range(0..20) {
        0..6 if has_room => {
            let count = rng.random_range(1..4);
            let texts: Vec<_> = (0..count).map(|n| format!("{} {n}", world.written)).collect();
            world.written += 1;
            here.say(number, &texts);
        }
        // User 1 of the first cluster stays.
        6..9 if has_room && (at, number) != (0, 1) => {
            let role = if rng.random_bool(0.7) { Member } else { RoomRole::None };
            let user = here.user(number);
            let before = here.room().role(here.user(number));
            let result = here.set_role(number, user, role);
            assert!(result.is_ok() || before < Member, "{result:?}");
        }
        9 => decide(world, rng),
        _ => world.carry(at, other, rng),
    }
}

/// The owner changes a setting, or somebody's role.
fn decide(world: &mut World, rng: &mut StdRng) {
    let at = rng.random_range(0..world.clusters.len());
    let user = world.clusters[at].user(rng.random_range(1..=USERS));
    let owner = &mut world.clusters[0];
    let setting = match rng.random_range(0..10) {
        0 => RoomSetting::Switch(Switch::Archived, rng.random_bool(0.3)),
        1 => RoomSetting::Switch(Switch::Moderated, rng.random_bool(0.3)),
        2 => RoomSetting::Switch(Switch::SharedHistory, rng.random()),
        3 => RoomSetting::Topic(format!("after {}", world.written)),
        _ if user == owner.user(1) => return,
        _ => {
            let roles = [Banned, RoomRole::None, Invited];
            let role = roles[rng.random_range(0..roles.len())];
            let before = owner.room().role(user);
            let result = owner.set_role(1, user, role);
            assert!(result.is_ok() || before == Banned, "{before:?} to {role:?}: {result:?}");
            return;
        }
    };
    let version = owner.room().row.version;
    assert_eq!(owner.order(1, RoomAction::Set { setting, version }), Ok(()));
}

/// Checks that each copy has everything since its cluster was invited.
fn check(world: &World) {
    let owner = &world.clusters[0];
    let all = owner.lines();
    for (at, copy) in world.clusters.iter().enumerate().skip(1) {
        // The IDs of messages from a third cluster are not kept.
        let keeps = |sender: UserId| [owner.id, copy.id].contains(&sender.cluster);
        let shown = |lines: &[HistoryEntry]| {
            let each = lines.iter().cloned().map(|HistoryEntry { sender, message }| {
                let message = message.map(|(id, body)| (keeps(sender).then_some(id), body));
                (sender, message)
            });
            each.collect::<Vec<_>>()
        };
        // The clusters were invited one after the other, and there is a note about each.
        assert_eq!(shown(&copy.lines()), shown(&all[at..]));
        assert_eq!(copy.room().size(), owner.room().size());
        for user in (1..=USERS).map(|number| copy.user(number)) {
            assert_eq!(copy.room().role(user), owner.room().role(user), "{user}");
        }
    }
    let stand = all.iter().filter_map(|line| line.message.as_ref());
    let mut stand: Vec<_> = stand.map(|(id, _)| (id.device, id.number)).collect();
    stand.sort_unstable();
    let accepted: BTreeSet<_> = world.clusters.iter().flat_map(Cluster::accepted).collect();
    assert_eq!(stand, accepted.into_iter().collect::<Vec<_>>());
    for cluster in &world.clusters {
        cluster.agrees();
        assert!(cluster.state.links().all(|link| link.turned_down == 0));
        let sent = (1..=USERS).filter_map(|n| cluster.state.sent(cluster.own_device(n), 0));
        let mut unplaced = sent.flat_map(|sent| &sent.unplaced);
        assert!(unplaced.all(|stretch| stretch.refusal.is_some()), "a message still waits");
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn all_clusters_come_to_the_same_room() {
    seeds(up_to(1000), |rng| {
        let mut world = sharing(rng.random_range(2..4));
        (0..rng.random_range(20..120)).for_each(|_| step(&mut world, rng));
        world.settle();
        check(&world);
    });
}

#[test]
fn a_guest_whose_removal_a_restore_has_undone_reads_only_after_a_new_invitation() {
    let (mut west, mut east) = pair();
    let backup = west.clone();
    let guest = east.user(1);
    assert_eq!(west.set_role(1, east.user(0), RoomRole::None), Ok(()));
    east.pull_all(&west);
    let mut west = restored(&backup, 5);
    east.apply(vec![
        Command::ObserveCluster(west.announcement()),
        Command::Trust(west.trusted_as("c1")),
    ]);
    west.say(1, &["unseen".to_owned()]);
    east.pull_all(&west);
    assert_eq!((west.room().role(guest), east.room().role(guest)), (Member, RoomRole::None));

    assert_eq!(west.set_role(1, guest, Invited), Ok(()));
    east.pull_all(&west);
    assert_eq!(east.set_role(1, guest, Member), Ok(()));
    west.pull_all(&east);
    west.say(1, &["seen".to_owned()]);
    // It does not disturb a member.
    assert_eq!(west.set_role(1, guest, Invited), Ok(()));
    east.pull_all(&west);
    assert_eq!((west.room().role(guest), east.room().role(guest)), (Member, Member));
    assert_eq!(east.texts(), ["seen"]);
}

/// Guests' messages since the backup are reimported from their cluster, and appear once.
#[test]
fn an_owner_restored_from_a_backup_gets_the_messages_of_its_guests_back() {
    let (mut west, mut east) = pair();
    west.say(1, &["before".to_owned()]);
    east.pull_all(&west);
    let backup = west.clone();
    east.say(1, &["from a guest".to_owned()]);
    west.pull_all(&east);
    west.say(1, &["lost".to_owned()]);
    east.pull_all(&west);
    let mut new = restored(&backup, 5);
    let trust = Command::Trust(new.trusted_as("c1"));
    east.apply(vec![Command::ObserveCluster(new.announcement()), trust]);
    new.pull_all(&east);
    new.say(1, &["after".to_owned()]);
    east.pull_all(&new);
    east.say(1, &["at last".to_owned()]);
    new.pull_all(&east);
    east.pull_all(&new);
    assert_eq!(new.texts(), ["before", "from a guest", "after", "at last"]);
    assert_eq!(east.texts(), ["before", "from a guest", "lost", "after", "at last"]);
    for cluster in [&east, &new] {
        assert!(cluster.state.links().all(|link| link.turned_down == 0));
        cluster.agrees();
    }
}

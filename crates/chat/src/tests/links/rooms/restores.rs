//! Restores and links in any order, and messages that the other cluster turns down.

use super::super::{following, messages};
use super::{Cluster, restored};
use crate::command::{
    AccountCommand, AddDevice, AddRemoteUser, ChangeUser, Command, Register, UserAction,
};
use crate::feature::Feature;
use crate::ids::{ClusterId, DeviceId, Format, LoginId, Seq, UserId};
use crate::links::{Export, LinkFeatures};
use crate::messages::send_numbers::password_devices;
use crate::name::UserName;
use crate::rows::RoomRole::{Invited, Member};
use crate::scripts::seeds;
use bytes::Bytes;
use rand::RngExt;

fn founded(number: u8, format: Format) -> Cluster {
    let mut cluster = Cluster::founded(number, 1);
    cluster.apply(vec![Command::SetFormat(format)]);
    cluster
}

impl Cluster {
    /// Trusts another cluster, and learns what the leader does before its first pull.
    fn connect(&mut self, other: &Self) {
        self.trust(other);
        let mut features = LinkFeatures::ROOMS | LinkFeatures::EDITS | LinkFeatures::RENAMES;
        if other.state.meta().format > Feature::Shards.since() {
            features |= LinkFeatures::TURNED_DOWN;
        }
        self.apply(vec![Command::SetLinkFeatures { cluster: other.id, features }]);
        self.claim(other, other.state.meta().former.clone());
    }

    fn claim(&mut self, by: &Self, former: Vec<ClusterId>) {
        self.apply(vec![Command::AddFormerIds { cluster: by.id, former }]);
    }

    fn register(&mut self, name: &str, device: DeviceId) {
        self.apply(vec![Command::Register(Register {
            name: name.to_owned(),
            password_hash: "$argon2id$".to_owned(),
            device,
            token_hash: [7; 32],
            device_key: Bytes::new(),
            session: LoginId(device.0),
            invite: None,
            proof: Default::default(),
        })]);
    }

    fn named(&self, name: &str, cluster: Option<&str>) -> Option<UserId> {
        self.state.user_by_name(&UserName::exact(name).unwrap(), cluster)
    }

    /// Writes to a user of the other cluster, who is looked up there unless the name is known.
    fn write(&mut self, device: DeviceId, other: &Self, name: &str, text: &str) {
        if self.named(name, Some(&other.name)).is_none() {
            let cluster = other.id;
            let user = other.named(name, None).unwrap();
            let name = name.to_owned();
            self.apply(vec![Command::AddRemoteUser(AddRemoteUser { cluster, user, name })]);
        }
        self.send(device, self.named(name, Some(&other.name)).unwrap(), &[text.to_owned()]);
    }

    /// Number of stored messages that contain this text.
    fn count(&self, text: &str) -> usize {
        let bodies = self.history.iter().flat_map(|run| &run.bodies);
        bodies.filter(|body| String::from_utf8_lossy(body.data()).contains(text)).count()
    }

    fn delete(&mut self, user: UserId) {
        let order = ChangeUser { user, version: 0, action: UserAction::Delete };
        self.apply(vec![Command::Account(AccountCommand::ChangeUser(order))]);
        assert!(!self.state.exists(user));
    }
}

fn connect(west: &mut Cluster, east: &mut Cluster) {
    west.connect(east);
    east.connect(west);
}

fn exchange(west: &mut Cluster, east: &mut Cluster) {
    for _ in 0..2 {
        west.pull_all(east);
        east.pull_all(west);
    }
    west.agrees();
    east.agrees();
}

#[test]
#[ignore = "slow: tests/all"]
fn users_of_every_former_id_write_and_are_written_to() {
    seeds(100, |rng| {
        let mut clusters = [founded(1, Format::CURRENT), founded(2, Format::CURRENT)];
        let mut users = [0, 1].map(|at| vec![("user1".to_owned(), clusters[at].own_device(1))]);
        for step in 100..rng.random_range(101..130) {
            let at = rng.random_range(0..2);
            let [west, east] = &mut clusters;
            match rng.random_range(0..8) {
                0 => connect(west, east),
                1 => west.apply(vec![Command::ObserveCluster(east.announcement())]),
                _ => {
                    let name = format!("user{step}");
                    let device = DeviceId([step; 16]);
                    clusters[at] = restored(&clusters[at], step);
                    clusters[at].register(&name, device);
                    users[at].push((name, device));
                }
            }
        }
        let [mut west, mut east] = clusters;
        connect(&mut west, &mut east);
        for (name, device) in &users[0] {
            west.write(*device, &east, "user1", "from west");
            east.write(east.own_device(1), &west, name, "to west");
        }
        for (name, device) in &users[1] {
            east.write(*device, &west, "user1", "from east");
            west.write(west.own_device(1), &east, name, "to east");
        }
        exchange(&mut west, &mut east);
        assert_eq!([east.count("from west"), west.count("to west")], [users[0].len(); 2]);
        assert_eq!([west.count("from east"), east.count("to east")], [users[1].len(); 2]);
        assert_eq!((west.link(&east).turned_down, east.link(&west).turned_down), (0, 0));
        assert_eq!(west.state.links().count(), 1);
    });
}

#[test]
fn an_upgrade_delivers_what_was_turned_down_for_lack_of_a_former_id() {
    let original = founded(1, Feature::Shards.since());
    let mut west = restored(&original, 5);
    let mut east = founded(2, Feature::Shards.since());
    let alice = original.user(1);
    let device = west.own_device(1);
    let erin = east.user(1);
    connect(&mut west, &mut east);
    east.create(1, false);
    assert_eq!(east.set_role(1, west.user(0), Invited), Ok(()));
    west.pull_all(&east);
    assert_eq!(west.set_role(1, alice, Member), Ok(()));
    west.write(device, &east, "user1", "early");
    exchange(&mut west, &mut east);
    assert_eq!((east.count("early"), east.link(&west).turned_down), (0, 2));

    east.apply(vec![Command::SetFormat(Format::CURRENT)]);
    east.connect(&west);
    west.say(1, &["in the room".to_owned()]);
    exchange(&mut west, &mut east);
    assert_eq!((east.count("early"), east.link(&west).turned_down), (1, 0));
    assert_eq!([west.texts(), east.texts()], [["in the room"]; 2]);
    east.mark(erin, alice, 1, 1);
    west.pull_all(&east);
    let conversation = west.state.direct(alice, erin).unwrap();
    assert_eq!(west.state.mark(conversation, erin).map(|mark| mark.read), Some(Seq(1)));
    assert_eq!(west.link(&east).turned_down, 0);
}

#[test]
fn a_cluster_gets_no_id_of_another_one() {
    let [mut west, east, north, south] =
        [1, 2, 3, 4].map(|number| founded(number, Format::CURRENT));
    west.connect(&east);
    west.connect(&north);
    let of_north = ClusterId([8; 16]);
    let free = ClusterId([9; 16]);
    west.claim(&north, vec![of_north]);
    west.apply(vec![Command::ObserveCluster(south.announcement())]);
    west.claim(&south, vec![free]);
    let zero = ClusterId::default();
    west.claim(&east, vec![west.id, east.id, north.id, of_north, south.id, zero, free, free]);
    assert_eq!(west.link(&east).former, [free]);
    let forged = Export::Messages(messages(&north, &west, 1, &["forged"]));
    west.apply(vec![Command::Import(following(&west, &east, vec![forged]))]);
    assert_eq!((west.count("forged"), west.link(&east).turned_down), (0, 1));
    assert_eq!(west.state.links().count(), 3);
}

#[test]
fn the_sender_is_told_once_of_a_message_to_a_user_whom_a_restore_has_lost() {
    let mut west = founded(1, Format::CURRENT);
    let mut east = founded(2, Format::CURRENT);
    connect(&mut west, &mut east);
    let backup = east.clone();
    let device = west.own_device(1);
    east.register("zoe", DeviceId([70; 16]));
    west.write(device, &east, "zoe", "first");
    let mut east = restored(&backup, 5);
    east.register("zoe", DeviceId([71; 16]));
    west.connect(&east);
    exchange(&mut west, &mut east);
    assert_eq!(west.count("Not delivered: c2 turned down your message"), 1);
    let [sent, notice] = &west.history[..] else { panic!("{:?}", west.history) };
    assert_eq!(notice.conversation, sent.conversation);
    assert_eq!(notice.bodies[0].refers_to, Some(sent.id(0)));
    assert!(west.link(&east).undelivered_ms > 0 && east.link(&west).undelivered_ms > 0);

    east.apply(vec![Command::Rewind { cluster: west.id, generation: 2 }]);
    exchange(&mut west, &mut east);
    assert_eq!((west.count("Not delivered"), west.link(&east).refused), (1, 1));
    west.write(device, &east, "zoe", "second");
    exchange(&mut west, &mut east);
    assert_eq!(["first", "second", "Not delivered"].map(|text| east.count(text)), [0, 1, 0]);
}

#[test]
fn the_sender_to_a_disabled_user_is_warned_once_a_day_unless_that_cluster_is_older() {
    let older = Format(7);
    let current = Format::CURRENT;
    for formats in [[current, current], [older, current], [current, older]] {
        let mut west = founded(1, formats[0]);
        let mut east = founded(2, formats[1]);
        connect(&mut west, &mut east);
        let features = LinkFeatures::of(formats[0]);
        east.apply(vec![Command::SetLinkFeatures { cluster: west.id, features }]);
        let device = west.own_device(1);
        let user = east.user(1);
        let change = |east: &mut Cluster, action| {
            let version = east.state.user(user).unwrap().account.version;
            let order = ChangeUser { user, version, action };
            east.apply(vec![Command::Account(AccountCommand::ChangeUser(order))]);
        };
        let mut expect = |east: &mut Cluster, text: &str, warnings: usize| {
            west.write(device, east, "user1", text);
            exchange(&mut west, east);
            let warnings = if formats[1] == current { warnings } else { 0 };
            assert_eq!((east.count(text), west.count("[rustchat]")), (1, warnings), "{text}");
            // An older cluster takes the report for a rejection.
            let rejections = if formats[0] == older { warnings } else { 0 };
            assert_eq!(west.count("Not delivered"), rejections);
            assert_eq!(west.count("This account is disabled"), warnings - rejections);
            let link = west.link(east);
            assert_eq!((link.refused, link.turned_down), (rejections as u64, 0));
            assert_eq!(link.undelivered_ms > 0, rejections > 0);
        };
        expect(&mut east, "before", 0);
        change(&mut east, UserAction::Disable);
        expect(&mut east, "first", 1);
        expect(&mut east, "second", 1);
        east.clock += 86_400_000;
        expect(&mut east, "next day", 2);
        change(&mut east, UserAction::Enable);
        expect(&mut east, "enabled", 2);
        change(&mut east, UserAction::Disable);
        expect(&mut east, "disabled again", 3);
    }
}

#[test]
fn a_deleted_user_gets_no_messages_until_a_restore_brings_them_back() {
    let mut west = founded(1, Format::CURRENT);
    let mut east = founded(2, Format::CURRENT);
    connect(&mut west, &mut east);
    let erin = east.user(1);
    let device = west.own_device(1);
    east.write(east.own_device(1), &west, "user1", "hello");
    exchange(&mut west, &mut east);
    let backup = east.clone();
    east.delete(erin);
    west.write(device, &east, "user1", "too late");
    exchange(&mut west, &mut east);
    assert_eq!((east.count("too late"), west.count("Not delivered")), (0, 1));
    west.apply(vec![Command::Rewind { cluster: east.id, generation: 2 }]);
    west.apply(west.pull(&east, 1).into_iter().collect());
    assert!(!west.state.exists(erin), "a repeated message brings nobody back");

    let mut east = restored(&backup, 5);
    west.connect(&east);
    west.write(device, &east, "user1", "welcome back");
    exchange(&mut west, &mut east);
    assert_eq!(east.count("welcome back"), 1);
    assert_eq!(west.state.name_of(erin), "user1@c2");
}

#[test]
fn an_irc_client_does_not_reuse_numbers_that_a_restore_has_lost() {
    let mut west = founded(1, Format::CURRENT);
    let mut east = founded(2, Format::CURRENT);
    connect(&mut west, &mut east);
    let user = west.user(1);
    let backup = west.clone();
    let device = password_devices(west.state.user(user).unwrap()).next().unwrap();
    for (number, text) in [(5, "before"), (6, "after")] {
        let token_hash = [7; 32];
        let device_key = Bytes::new();
        let session = LoginId([number; 16]);
        let add = AddDevice {
            user,
            device,
            token_hash,
            device_key,
            session,
            after: 0,
            passwords: 0,
            proof: Default::default(),
        };
        west.apply(vec![Command::AddDevice(add)]);
        west.write(device, &east, "user1", text);
        exchange(&mut west, &mut east);
        assert_eq!(east.count(text), 1, "{text}");
        west = restored(&backup, number);
        east.connect(&west);
    }
}

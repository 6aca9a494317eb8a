//! The rules of shared rooms, one example for each.

use super::{World, pair, sharing};
use crate::command::{Attribute, Command, Requester, Send, SessionRef, SetAttribute, Target};
use crate::event::{Event, Outcome};
use crate::feature::Feature;
use crate::ids::{ChangeId, ClusterId, ConversationId, Format, Group, MessageId, Seq, UserId};
use crate::limits;
use crate::links::{Export, RoomExport, RoomUpdate, SharedSettings};
use crate::messages::{Body, BodyKind, Run};
use crate::name::RoomName;
use crate::refusal::Refusal;
use crate::rows::Pin;
use crate::rows::RoomRole::{self, Banned, Invited, Member, Moderator, Owner};
use crate::tests::links::{Cluster, device_of, following};

/// Two clusters that trust each other. User 1 of the first one has created `#ops`.
fn unshared(private: bool) -> (Cluster, Cluster) {
    let mut world = World::new(2);
    world.clusters.iter_mut().for_each(Cluster::upgrade);
    let east = world.clusters.pop().unwrap();
    let mut west = world.clusters.pop().unwrap();
    west.create(1, private);
    (west, east)
}

/// The messages that were refused after they had been accepted.
fn unplaced(of: &Cluster) -> Vec<(u64, Refusal)> {
    let refused = |event: &Event| match event {
        Event::Answered { first_number, count: 1, outcome: Outcome::Refused(refusal), .. } => {
            Some((*first_number, *refusal))
        }
        _ => None,
    };
    of.events.iter().filter_map(refused).collect()
}

#[test]
fn a_room_stays_at_home_until_its_owner_shares_it() {
    let (mut west, mut east) = unshared(false);
    assert_eq!(west.set_role(2, west.user(2), Member), Ok(()));
    west.say(1, &["at home".to_owned()]);
    // In a public room members invite local users, but nobody else.
    for guest in [east.user(0), east.user(1)] {
        assert_eq!(west.set_role(2, guest, Invited), Err(Refusal::NotAllowed));
    }
    assert_eq!(west.set_role(1, west.user(2), Moderator), Ok(()));
    assert_eq!(west.set_role(2, east.user(0), Invited), Err(Refusal::NotAllowed));
    east.pull_all(&west);
    assert!(east.state.rooms.is_empty());
    assert_eq!(west.set_role(2, east.user(1), Invited), Ok(()));
    east.pull_all(&west);
    assert_eq!(east.room().role(east.user(1)), Invited);
    assert_eq!(east.texts(), [""; 0], "what was written before the invitation");
}

#[test]
fn a_guest_alone_sees_the_private_room_to_which_they_are_invited() {
    let (mut west, mut east) = unshared(true);
    let guest = east.user(1);
    let other = east.user(2);
    assert_eq!(west.set_role(1, guest, Invited), Ok(()));
    east.pull_all(&west);
    let name = east.room().row.name.as_ref().map(ToString::to_string);
    assert_eq!(name.as_deref(), Some("#ops@c1"));
    assert!(east.room().is_visible_to(guest) && !east.room().is_visible_to(other));
    assert_eq!(east.set_role(2, other, Member), Err(Refusal::NoSuchConversation));
    assert_eq!(east.set_role(1, guest, Member), Ok(()));
    // The cluster that owns the room decides on its members.
    assert_eq!(east.set_role(1, other, Invited), Err(Refusal::LocalOnly));
    east.say(1, &["hello".to_owned()]);
    west.pull_all(&east);
    east.pull_all(&west);
    assert_eq!((west.texts(), east.texts()), (vec!["hello".to_owned()], vec!["hello".to_owned()]));
    assert_eq!((west.room().size(), east.room().size()), (2, 2));
    // Guests have no power over the room, also if its last owner leaves.
    for role in [Moderator, Owner] {
        assert_eq!(west.set_role(1, guest, role), Err(Refusal::LocalOnly));
    }
    assert_eq!(west.set_role(1, west.user(1), RoomRole::None), Ok(()));
    assert_eq!(west.room().role(guest), Member);
}

#[test]
fn a_cluster_that_does_not_know_rooms_gets_none() {
    let mut world = World::new(2);
    let east = world.clusters.pop().unwrap();
    let mut west = world.clusters.pop().unwrap();
    west.apply(vec![Command::SetFormat(Format::CURRENT)]);
    west.create(1, false);
    for guest in [east.user(0), east.user(1)] {
        assert_eq!(west.set_role(1, guest, Invited), Err(Refusal::OldCluster));
    }
    assert_eq!(west.link(&east).exported.position, 0);
}

#[test]
fn a_copy_ends_when_everybody_there_is_removed_and_goes_on_when_they_are_invited_again() {
    let (mut west, mut east) = pair();
    west.say(1, &["before".to_owned()]);
    east.pull_all(&west);
    assert_eq!(west.set_role(1, east.user(0), RoomRole::None), Ok(()));
    west.say(1, &["meanwhile".to_owned()]);
    east.say(1, &["too late".to_owned()]);
    west.pull_all(&east);
    east.pull_all(&west);
    assert_eq!((&east.room().row.name, east.room().role(east.user(1))), (&None, RoomRole::None));
    assert_eq!(unplaced(&east), [(1, Refusal::NotShared)]);
    assert_eq!(west.set_role(1, east.user(0), Invited), Ok(()));
    west.say(1, &["again".to_owned()]);
    east.pull_all(&west);
    assert_eq!(east.texts(), ["before", "again"]);
    assert_eq!(east.set_role(1, east.user(1), Member), Ok(()));
    let from = east.room().member(east.user(1)).unwrap().visible_from;
    let seen = east.lines().split_off(usize::try_from(from.previous().0).unwrap());
    assert_eq!(seen.iter().filter(|line| line.message.is_some()).count(), 1, "only \"again\"");
    west.agrees();
    east.agrees();
}

#[test]
fn removing_a_cluster_also_removes_its_individually_invited_users() {
    let (mut west, mut east) = unshared(true);
    assert_eq!(west.set_role(1, east.user(1), Invited), Ok(()));
    east.pull_all(&west);
    assert!(east.room().row.name.is_some());
    assert_eq!(west.set_role(1, east.user(0), RoomRole::None), Ok(()));
    east.pull_all(&west);
    for cluster in [&west, &east] {
        assert_eq!(cluster.room().role(east.user(1)), RoomRole::None);
        cluster.agrees();
    }
    assert_eq!(east.room().row.name, None);
}

#[test]
fn a_distrusted_cluster_never_gets_what_is_written_from_then_on() {
    let (mut west, mut east) = pair();
    west.say(1, &["before".to_owned()]);
    east.pull_all(&west);
    west.apply(vec![Command::Distrust { cluster: east.id }]);
    let exported = west.link(&east).exported;
    west.say(1, &["among us".to_owned()]);
    west.apply(vec![Command::Trust(east.trusted_as("c2"))]);
    west.say(1, &["still among us".to_owned()]);
    assert_eq!(west.link(&east).exported, exported);
    east.pull_all(&west);
    assert_eq!((east.texts(), &east.room().row.name), (vec!["before".to_owned()], &None));
    assert_eq!(west.set_role(1, east.user(0), Invited), Ok(()));
    west.say(1, &["welcome back".to_owned()]);
    east.pull_all(&west);
    assert_eq!(east.texts(), ["before", "welcome back"]);
    west.agrees();
    east.agrees();
}

#[test]
fn a_banned_guest_is_told_which_messages_came_too_late() {
    let (mut west, mut east) = pair();
    let guest = east.user(1);
    east.say(1, &["in time".to_owned()]);
    west.pull_all(&east);
    east.say(1, &["too late".to_owned()]);
    assert_eq!(west.set_role(1, guest, Banned), Ok(()));
    west.pull_all(&east);
    east.pull_all(&west);
    assert_eq!(east.texts(), ["in time"]);
    assert_eq!(unplaced(&east), [(2, Refusal::Banned)]);
    assert_eq!(east.set_role(1, guest, Member), Err(Refusal::Banned));
}

#[test]
fn a_guest_who_is_no_longer_in_the_room_is_told_that_their_message_has_its_place() {
    for (leaves, is_banned) in [(false, false), (true, false), (false, true)] {
        let (mut west, mut east) = pair();
        let guest = east.user(1);
        east.say(1, &["bye".to_owned()]);
        if leaves {
            assert_eq!(east.set_role(1, guest, RoomRole::None), Ok(()));
        }
        west.pull_all(&east);
        if is_banned {
            assert_eq!(west.set_role(1, guest, Banned), Ok(()));
        }
        east.apply(Vec::from_iter(east.pull(&west, usize::MAX)));
        let is_told = |event: &Event| {
            matches!(event, Event::Answered { outcome: Outcome::Committed { .. }, .. })
        };
        assert_eq!(east.events.iter().any(is_told), leaves || is_banned);
    }
}

#[test]
fn a_note_that_arrives_without_its_text_is_not_unread() {
    let (west, mut east) = pair();
    let unread = |of: &Cluster| of.room().unread(of.room().member(of.user(1)).unwrap());
    let before = (east.room().row.last_seq, unread(&east));
    for sender in [west.user(1), east.user(1)] {
        let bodies = vec![Body::text("a topic").deleted()];
        let note = Run { group: Group::MAX, bodies, ..run(sender, "") };
        let update =
            RoomUpdate::Posted { run: note, members: 2, may_mention_all: false, is_relayed: false };
        assert_eq!(import_update(&mut east, &west, west.room().row.id, update), 0);
    }
    assert_eq!((east.room().row.last_seq, unread(&east)), (before.0 + 2, before.1));
}

#[test]
fn a_copy_is_called_after_the_alias_of_its_cluster() {
    let (west, mut east) = pair();
    east.apply(vec![Command::Trust(west.trusted_as("home"))]);
    let name = east.room().row.name.as_ref().map(ToString::to_string);
    assert_eq!(name.as_deref(), Some("#ops@home"));
    east.agrees();
}

/// Messages that a device may have sent to a shared room.
fn run(sender: UserId, text: &str) -> Run {
    let number = u8::try_from(sender.number).unwrap();
    Run {
        conversation: ConversationId::default(),
        first_seq: Seq(1),
        at_ms: 1,
        sender,
        sender_name: format!("user{number}"),
        origin: sender.cluster,
        device: device_of(sender.cluster.0[0], sender.number),
        group: 0,
        first_number: 1,
        bodies: vec![Body::text(text)],
    }
}

/// Imports one room update. Returns how many exports were rejected.
fn import_update(
    here: &mut Cluster,
    from: &Cluster,
    room: ConversationId,
    update: RoomUpdate,
) -> u64 {
    let turned_down = here.link(from).turned_down;
    let export = Export::Room(RoomExport { began_ms: 0, room, update });
    let import = following(here, from, vec![export]);
    here.apply(vec![Command::Import(import)]);
    here.link(from).turned_down - turned_down
}

/// Like [`import_update`], and checks that no room changes.
fn import_without_effect(
    here: &mut Cluster,
    from: &Cluster,
    room: ConversationId,
    update: RoomUpdate,
) -> u64 {
    let rooms = here.state.rooms.clone();
    let what = format!("{update:?}");
    let turned_down = import_update(here, from, room, update);
    assert_eq!(here.state.rooms, rooms, "{what}");
    turned_down
}

#[test]
fn an_owner_cannot_speak_for_guests_or_give_them_power() {
    let (west, mut east) = pair();
    let ops = west.room().row.id;
    let guest = east.user(1);
    let members = 2;
    let posted =
        |run| RoomUpdate::Posted { run, members, may_mention_all: false, is_relayed: false };
    // A message that nobody here has written is not an error: after a recovery the owner may send
    // one again.
    assert_eq!(import_without_effect(&mut east, &west, ops, posted(run(guest, "forged"))), 0);
    let long = vec![Body::text("x"); limits::EXPORT_MESSAGES + 1];
    let role = |user, role| RoomUpdate::Role { user, role, answers: ChangeId::default() };
    let settings = |name: &str| {
        let name = name.to_owned();
        RoomUpdate::Settings(SharedSettings { name, ..SharedSettings::default() })
    };
    let bad = [
        posted(Run { first_number: 0, ..run(west.user(1), "no number") }),
        posted(Run { first_number: u64::MAX, ..run(west.user(1), "no next number") }),
        posted(Run { bodies: Vec::new(), ..run(west.user(1), "") }),
        posted(Run { bodies: long, ..run(west.user(1), "") }),
        role(guest, Owner),
        role(east.user(2), Member),
        role(west.user(1), Member),
        role(east.user(9), Member),
        settings("Not a name"),
        settings("ops@c3"),
    ];
    for update in bad {
        assert_eq!(import_without_effect(&mut east, &west, ops, update), 1);
    }
    let unknown = ConversationId(99);
    assert_eq!(
        import_without_effect(&mut east, &west, unknown, posted(run(west.user(1), "where?"))),
        1
    );
    assert_eq!(import_without_effect(&mut east, &west, unknown, role(guest, Member)), 1);
    east.agrees();
}

#[test]
fn only_the_owner_refuses_what_was_written_for_its_room() {
    let mut world = sharing(3);
    world.settle();
    let north = world.clusters.pop().unwrap();
    let mut east = world.clusters.pop().unwrap();
    let mut west = world.clusters.pop().unwrap();
    assert_eq!(east.set_role(1, east.user(1), Member), Ok(()));
    east.say(1, &["hello".to_owned()]);
    let device = east.own_device(1);
    let first_number = 1;
    let refused = RoomUpdate::Refused { device, first_number, count: 1, refusal: Refusal::Banned };
    assert_eq!(import_without_effect(&mut east, &north, west.room().row.id, refused), 1);
    west.pull_all(&east);
    east.pull_all(&west);
    assert_eq!((east.texts(), unplaced(&east)), (vec!["hello".to_owned()], Vec::new()));
}

#[test]
fn nobody_passes_for_a_user_of_another_cluster() {
    let (west, mut east) = pair();
    let nobody = UserId { cluster: ClusterId([9; 16]), number: 1 };
    for (sender, named, name) in [
        (west.user(1), "user1", "user1@c1"),
        (west.user(1), "user1@c2", "user1@c1"),
        (nobody, "eve@c9", "eve@c9"),
        (nobody, "eve@c2", "eve@c2.c1"),
        (nobody, "eve", "eve@c1.c1"),
    ] {
        let run = Run { sender_name: named.to_owned(), ..run(sender, "who am I?") };
        let update =
            RoomUpdate::Posted { run, members: 2, may_mention_all: false, is_relayed: false };
        assert_eq!(import_update(&mut east, &west, west.room().row.id, update), 0, "{named}");
        assert_eq!(east.history.last().unwrap().sender_name, name);
    }
    east.agrees();
}

#[test]
fn a_sender_always_has_a_name_of_their_own() {
    let (west, mut east) = pair();
    let alias = "w".repeat(32);
    east.apply(vec![Command::Trust(west.trusted_as(&alias))]);
    let nobody = UserId { cluster: ClusterId([9; 16]), number: 1 };
    let long = format!("eve@c2.{alias}");
    for (named, name) in [("eve@c2", long), ("", nobody.to_string()), ("E v e", nobody.to_string())]
    {
        let run = Run { sender_name: named.to_owned(), ..run(nobody, "who am I?") };
        let update =
            RoomUpdate::Posted { run, members: 2, may_mention_all: false, is_relayed: false };
        assert_eq!(import_update(&mut east, &west, west.room().row.id, update), 0, "{named}");
        assert_eq!(east.history.last().unwrap().sender_name, name);
    }
    east.agrees();
}

#[test]
fn a_name_without_a_cluster_mentions_a_user_of_the_writers_cluster() {
    let (mut west, mut east) = pair();
    for cluster in [&mut west, &mut east] {
        let user = cluster.user(2);
        assert_eq!(cluster.set_role(2, user, Member), Ok(()));
    }
    // How often user 2 of each cluster is mentioned, after a text from each side.
    for (from_west, from_east, mentions) in [
        ("@user2", "hello", [1, 0]),
        ("hello", "@user2", [1, 1]),
        ("@user2@c2", "@user2@c1", [2, 2]),
        ("@user2@c1", "@user2@c2", [3, 3]),
        ("@user2@c3", "@user2@c3", [3, 3]),
    ] {
        west.say(1, &[from_west.to_owned()]);
        east.say(1, &[from_east.to_owned()]);
        west.pull_all(&east);
        east.pull_all(&west);
        let count = |of: &Cluster| of.room().member(of.user(2)).unwrap().mentions.len();
        assert_eq!([count(&west), count(&east)], mentions, "{from_west}, {from_east}");
    }
    west.agrees();
    east.agrees();
}

#[test]
fn the_owner_decides_who_mentions_everybody_in_a_large_copy() {
    let (west, mut east) = pair();
    let mentions = |of: &Cluster| of.room().mentions(of.room().member(of.user(1)).unwrap());
    for (number, may_mention_all, expected) in [(1, false, 0), (2, true, 1)] {
        let run = Run { first_number: number, ..run(west.user(1), "@all failover") };
        let update = RoomUpdate::Posted { run, members: 50, may_mention_all, is_relayed: false };
        assert_eq!(import_update(&mut east, &west, west.room().row.id, update), 0);
        assert_eq!(mentions(&east), expected);
    }
}

#[test]
fn a_copy_follows_the_pins_of_its_owner() {
    let (mut west, mut east) = pair();
    west.say(1, &["the runbook".to_owned(), "and more".to_owned()]);
    let run = west.history.last().unwrap().clone();
    let pin = Pin { message: run.id(0), seq: run.first_seq };
    for on in [true, false] {
        let device = west.own_device(1);
        let by = SessionRef { device, epoch: west.state.device(device).unwrap().row.epoch };
        west.apply(vec![Command::SetAttribute(SetAttribute {
            by: Requester::User { user: west.user(1), by },
            change: ChangeId([7 + u8::from(on); 16]),
            attribute: Attribute::Pin { room: run.conversation, pin, on },
        })]);
        east.pull_all(&west);
        let copied = east.history.iter().find(|copy| copy.id(0) == pin.message).unwrap();
        let expected = on.then_some(Pin { seq: copied.first_seq, ..pin });
        assert_eq!(east.room().row.pins, Vec::from_iter(expected));
    }
    east.agrees();
}

#[test]
fn the_favourite_of_a_guest_ends_when_the_owner_deletes_the_room() {
    let (mut west, mut east) = pair();
    let user = east.user(1);
    let conversation = east.room().row.id;
    let device = east.own_device(1);
    let by = SessionRef { device, epoch: east.state.device(device).unwrap().row.epoch };
    east.apply(vec![Command::SetAttribute(SetAttribute {
        by: Requester::User { user, by },
        change: ChangeId([7; 16]),
        attribute: Attribute::Favourite { conversation, on: true },
    })]);
    assert!(east.state.is_favourite(user, conversation));
    let row = west.room().row.clone();
    west.apply(vec![Command::DeleteRoom { room: row.id, created_by: row.created_by }]);
    east.pull_all(&west);
    assert!(!east.state.is_favourite(user, conversation));
}

/// The owner was restored to a state without the room, whose name is free there.
#[test]
fn a_name_that_is_given_again_is_that_of_the_new_room() {
    let (west, mut east) = pair();
    let name = RoomName::exact("ops@c1").unwrap();
    let again = ConversationId(99);
    let before = east.state.room_named(&name).unwrap().row.id;
    let settings = SharedSettings { name: "ops".to_owned(), ..SharedSettings::default() };
    assert_eq!(import_update(&mut east, &west, again, RoomUpdate::Settings(settings)), 0);
    let now = east.state.room_named(&name).unwrap();
    assert_eq!(now.row.original.map(|original| original.id), Some(again));
    let before = east.state.room(before).unwrap();
    assert_eq!((&before.row.name, before.role(east.user(1))), (&None, RoomRole::None));
    east.agrees();
}

#[test]
fn a_guest_cluster_writes_and_moves_only_its_own_users() {
    let (mut west, east) = pair();
    let ops = west.room().row.id;
    let guest = east.user(1);
    let moved = |user, name: &str| {
        let name = name.to_owned();
        let change = ChangeId([9; 16]);
        RoomUpdate::Moved { user, name, joins: false, change }
    };
    let note = Body::new(BodyKind::Note, "{}", None);
    let bad = [
        RoomUpdate::Written(run(west.user(1), "forged")),
        RoomUpdate::Written(Run { origin: west.id, ..run(guest, "from elsewhere") }),
        RoomUpdate::Written(Run { group: Group::MAX, ..run(guest, "as a note") }),
        RoomUpdate::Written(Run { bodies: vec![note], ..run(guest, "") }),
        RoomUpdate::Written(Run { device: device_of(1, 1), ..run(guest, "from a device here") }),
        moved(west.user(1), "user1"),
        moved(guest, "No name"),
    ];
    for update in bad {
        assert_eq!(import_without_effect(&mut west, &east, ops, update), 1);
    }
    // Not an error: the room may have ended meanwhile.
    let ended = ConversationId(99);
    assert_eq!(
        import_without_effect(&mut west, &east, ended, RoomUpdate::Written(run(guest, "where?"))),
        0
    );
    west.agrees();
}

#[test]
fn news_of_rooms_are_turned_down_before_there_are_rooms() {
    let (west, _) = pair();
    let mut old = Cluster::founded(3, 1);
    old.trust(&west);
    let settings = SharedSettings { name: "ops".to_owned(), ..SharedSettings::default() };
    let update = RoomUpdate::Settings(settings);
    assert_eq!(import_without_effect(&mut old, &west, west.room().row.id, update), 1);
}

/// User 1 sends the next body to the only room. Returns why it is refused at once.
pub(super) fn post(from: &mut Cluster, body: Body) -> Option<Refusal> {
    let device = from.own_device(1);
    let room = from.room().row.id;
    let epoch = from.state.device(device).unwrap().row.epoch;
    let confirmed = from.state.sent(device, 0).map_or(0, |sent| sent.last_number);
    let first_number = confirmed + 1;
    let to = Target::Conversation(room);
    let send = Send { device, epoch, group: 0, first_number, confirmed, to, bodies: vec![body] };
    from.apply(vec![Command::Send(send)]);
    let refusals = &from.state.sent(device, 0).unwrap().refusals;
    refusals.iter().find(|refused| refused.0 == first_number).map(|refused| refused.1)
}

/// Message `number` of user 1.
pub(super) fn message(of: &Cluster, number: u64) -> MessageId {
    MessageId { origin: of.id, device: of.own_device(1), group: 0, number }
}

fn kinds(of: &Cluster) -> Vec<BodyKind> {
    of.lines().into_iter().filter_map(|line| Some(line.message?.1.kind)).collect()
}

#[test]
fn both_clusters_edit_and_delete_in_a_room_by_the_same_rules() {
    let (mut west, mut east) = pair();
    assert_eq!(post(&mut west, Body::text("helo")), None);
    east.pull_all(&west);
    let ours = message(&west, 1);
    let theirs = message(&east, 1);
    assert_eq!(post(&mut east, Body::text("hi")), None);
    assert_eq!(post(&mut east, Body::edit("hello", theirs)), None);
    assert_eq!(post(&mut east, Body::reaction("+1", ours)), None);
    assert_eq!(post(&mut east, Body::edit("forged", ours)), Some(Refusal::NotAuthor));
    assert_eq!(post(&mut east, Body::deletion(ours)), Some(Refusal::NotAuthor));
    west.pull_all(&east);
    // The owner of the room may delete what a guest has written.
    assert_eq!(post(&mut west, Body::deletion(theirs)), None);
    east.pull_all(&west);
    assert_eq!(
        kinds(&west),
        [BodyKind::Text, BodyKind::Text, BodyKind::Edit, BodyKind::Reaction, BodyKind::Deletion]
    );
    let all = west.lines();
    let copied = east.lines();
    assert_eq!(all[all.len() - copied.len()..], copied);
    for cluster in [&west, &east] {
        cluster.agrees();
        assert!(cluster.state.links().all(|link| link.turned_down == 0));
    }
}

#[test]
fn the_copy_takes_whatever_the_owner_has_accepted() {
    let (mut west, mut east) = pair();
    let long = "x".repeat(limits::REACTION_BYTES + 1);
    let body = Body::new(BodyKind::Reaction, long.clone(), None);
    assert_eq!(post(&mut west, body.clone()), None);
    assert_eq!(post(&mut east, body), None);
    assert_eq!(post(&mut east, Body::text("later")), None);
    west.pull_all(&east);
    east.pull_all(&west);
    assert_eq!(west.texts(), [long.as_str(), long.as_str(), "later"]);
    assert_eq!(east.texts(), west.texts());
}

#[test]
fn a_copy_knows_where_the_owner_has_a_message_of_a_third_cluster() {
    for format in [Format(5), Feature::StrictChanges.since()] {
        let mut world = sharing(3);
        world.clusters[2].state.meta.format = format;
        world.clusters[2].other.meta.format = format;
        world.settle();
        let guest = world.clusters[1].user(1);
        assert_eq!(world.clusters[1].set_role(1, guest, Member), Ok(()));
        world.settle();
        assert_eq!(post(&mut world.clusters[1], Body::text("a guest")), None);
        world.settle();
        let [owner, _, copy] = &world.clusters[..] else { panic!() };
        let (id, _) = copy.lines().pop().unwrap().message.unwrap();
        let room = copy.room().row.id;
        let original = &owner.room().row;
        assert!(id.number < original.last_seq.0, "the copy begins later");
        if !format.supports(Feature::StrictChanges) {
            assert_eq!(id.device, copy.state.note_device(room), "as older servers store it");
        } else {
            let (link, room, seq) = copy.state.place_at_owner(room, id).unwrap();
            assert_eq!(link.cluster, owner.state.meta.cluster);
            assert_eq!((room, seq), (original.id, original.last_seq));
        }
    }
}

#[test]
fn a_guest_who_deletes_a_note_is_not_told_to_upgrade() {
    let mut world = sharing(2);
    world.settle();
    let guest = world.clusters[1].user(1);
    assert_eq!(world.clusters[1].set_role(1, guest, Member), Ok(()));
    world.settle();
    let east = &mut world.clusters[1];
    let device = east.state.note_device(east.room().row.id);
    let note = MessageId { origin: guest.cluster, device, group: Group::MAX, number: 1 };
    assert_eq!(post(east, Body::deletion(note)), Some(Refusal::NotAuthor));
}

#[test]
fn guest_messages_cannot_be_changed_while_an_old_third_cluster_is_in_the_room() {
    let mut world = sharing(3);
    world.settle();
    for at in [1, 2] {
        let guest = world.clusters[at].user(1);
        assert_eq!(world.clusters[at].set_role(1, guest, Member), Ok(()));
    }
    world.settle();
    assert_eq!(post(&mut world.clusters[0], Body::text("at home")), None);
    assert_eq!(post(&mut world.clusters[1], Body::text("a guest")), None);
    world.settle();
    let ours = message(&world.clusters[0], 1);
    let theirs = message(&world.clusters[1], 1);
    assert_eq!(post(&mut world.clusters[0], Body::deletion(theirs)), Some(Refusal::ThirdCluster));
    assert_eq!(post(&mut world.clusters[1], Body::edit("again", theirs)), None);
    assert_eq!(post(&mut world.clusters[2], Body::reaction("+1", ours)), None);
    let seen = world.clusters[2].lines().pop().unwrap().message;
    let about = seen.unwrap().0;
    let refused = post(&mut world.clusters[2], Body::reaction("+1", about));
    assert_eq!(refused, Some(Refusal::ThirdCluster));
    world.settle();
    assert_eq!(unplaced(&world.clusters[1]), [(2, Refusal::ThirdCluster)]);
    for cluster in &world.clusters {
        assert_eq!(kinds(cluster), [BodyKind::Text, BodyKind::Text, BodyKind::Reaction]);
        cluster.agrees();
    }
}

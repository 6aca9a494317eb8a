//! Threads, resolved names, delayed messages and invitations in a shared room.

use super::super::Cluster;
use super::{World, pair};
use crate::command::{Command, RoomAction, Send, Target};
use crate::event::Event;
use crate::ids::{MessageId, Seq};
use crate::messages::{Body, MentionOutcome, MentionSpan, Metadata};
use crate::rows::Notify;
use crate::rows::RoomRole::Invited;

impl Cluster {
    fn post(&mut self, body: Body) -> MessageId {
        let device = self.own_device(1);
        let epoch = self.state.device(device).unwrap().row.epoch;
        let confirmed = self.state.sent(device, 0).map_or(0, |sent| sent.last_number);
        let first_number = confirmed + 1;
        let to = Target::Conversation(self.room().row.id);
        let bodies = vec![body];
        let send = Send { device, epoch, group: 0, first_number, confirmed, to, bodies };
        self.apply(vec![Command::Send(send)]);
        MessageId { origin: self.id, device, group: 0, number: first_number }
    }

    fn is_told_of_last(&self) -> bool {
        let room = self.room();
        room.mentioned(room.member(self.user(1)).unwrap()).contains(&room.row.last_seq)
    }

    fn last_metadata(&self) -> Metadata {
        self.history.last().unwrap().bodies[0].metadata().clone()
    }
}

fn exchange(west: &mut Cluster, east: &mut Cluster) {
    west.pull_all(east);
    east.pull_all(west);
}

#[test]
fn a_thread_notifies_its_writers_in_both_clusters() {
    let (mut west, mut east) = pair();
    let root = west.post(Body::text("Shall I drop the table?"));
    exchange(&mut west, &mut east);
    let stored = Metadata {
        thread: Some(root),
        is_unquoted: true,
        written_at_ms: Some(0),
        ..Metadata::default()
    };
    let sent = Metadata { thread_writers: vec![west.user(1)], ..stored.clone() };
    east.clock += 100_000;
    east.post(Body::reply("Is it still in use?", root).with_metadata(sent));
    exchange(&mut west, &mut east);
    assert_eq!([west.last_metadata(), east.last_metadata()], [stored.clone(), stored.clone()]);
    assert_eq!([west.is_told_of_last(), east.is_told_of_last()], [true, false]);
    west.post(Body::reply("Yes", root).with_metadata(stored));
    exchange(&mut west, &mut east);
    assert_eq!([west.is_told_of_last(), east.is_told_of_last()], [false, true]);
}

#[test]
fn a_displayed_name_in_a_copy_notifies_a_user_of_the_same_cluster() {
    let (mut west, mut east) = pair();
    assert_eq!(east.set_role(2, east.user(2), super::Member), Ok(()));
    exchange(&mut west, &mut east);
    let name = Some(east.state.user(east.user(2)).unwrap().name.clone());
    let span = MentionSpan { range: 0..8, name, outcome: MentionOutcome::Notified };
    let metadata = Metadata { mentions: vec![span], ..Metadata::default() };
    east.post(Body::text("@Jürgen look").with_metadata(metadata));
    exchange(&mut west, &mut east);
    let room = east.room();
    assert_eq!(room.mentioned(room.member(east.user(2)).unwrap()), [room.row.last_seq]);
}

#[test]
fn a_guest_reads_from_the_invitation_on_and_learns_who_sent_it() {
    let mut world = World::new(2);
    world.clusters.iter_mut().for_each(Cluster::upgrade);
    let [west, east] = &mut world.clusters[..] else { unreachable!() };
    west.create(1, true);
    west.post(Body::text("an old secret"));
    west.add_remote_user(east, 1);
    assert_eq!(west.set_role(1, east.user(1), Invited), Ok(()));
    west.post(Body::text("the briefing"));
    exchange(west, east);
    assert_eq!(east.texts(), ["the briefing"]);
    let room = east.room();
    let guest = room.reader(east.user(1)).unwrap();
    assert_eq!((guest.visible_from, room.unread(guest)), (Seq::FIRST, 1));
    assert_eq!(guest.open_invitation().unwrap().by, east.history[0].sender_name);
    assert!(!east.history[0].sender_name.is_empty());

    let text = format!("@{}", west.state.name_of(east.user(1)));
    let span = MentionSpan { range: 0..text.len(), name: None, outcome: MentionOutcome::Notified };
    let metadata = Metadata { mentions: vec![span], ..Metadata::default() };
    west.post(Body::text(text).with_metadata(metadata.clone()));
    exchange(west, east);
    assert!(east.is_told_of_last() && west.last_metadata() == metadata);
}

#[test]
fn a_guest_is_told_only_of_the_mentions_that_the_owner_could_not_notify() {
    let (mut west, mut east) = pair();
    let names = ["user1", "user2", "nobody"].map(|name| format!("{name}@{}", west.name));
    let mut text = String::new();
    let mut mentions = Vec::new();
    for name in &names {
        let range = text.len()..text.len() + 1 + name.len();
        mentions.push(MentionSpan { range, name: None, outcome: MentionOutcome::Notified });
        text += &format!("@{name} ");
    }
    east.post(Body::text(text).with_metadata(Metadata { mentions, ..Metadata::default() }));
    exchange(&mut west, &mut east);
    assert!(west.is_told_of_last());
    let told = east.events.iter().flat_map(|event| match event {
        Event::Unnotified { names, .. } => names.as_slice(),
        _ => &[],
    });
    let told: Vec<_> = told.map(|it| (it.outcome, &it.name)).collect();
    assert_eq!(told, [(MentionOutcome::Unknown, &names[2]), (MentionOutcome::Absent, &names[1])]);
}

#[test]
fn a_group_notifies_its_guest_of_every_message_and_a_private_room_does_not() {
    for (is_group, expected) in [(true, Notify::All), (false, Notify::Mentions)] {
        let mut world = World::new(2);
        world.clusters.iter_mut().for_each(Cluster::upgrade);
        let [west, east] = &mut world.clusters[..] else { unreachable!() };
        west.add_remote_user(east, 1);
        if is_group {
            assert_eq!(west.order(1, RoomAction::CreateGroup(vec![east.user(1)])), Ok(()));
        } else {
            west.create(1, true);
            assert_eq!(west.set_role(1, east.user(1), Invited), Ok(()));
        }
        exchange(west, east);
        assert_eq!(east.set_role(1, east.user(1), super::Member), Ok(()));
        assert_eq!(east.room().member(east.user(1)).unwrap().notify, expected);
    }
}

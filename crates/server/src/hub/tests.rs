//! Which sessions get which events, and when a session ends.

use super::*;
use rustchat_chat::ids::{LogIndex, LoginId, Seq};

const USER: UserId = UserId { cluster: rustchat_chat::ids::ClusterId([1; 16]), number: 1 };

fn posted(seq: u64, push: usize) -> Vec<(Audience, SessionEvent)> {
    let note = SessionEvent::Posted(Posted {
        conversation: ConversationId(1),
        first_seq: Seq(seq),
        last_seq: Seq(seq),
        only: Some(DeviceId([9; 16])),
        push: Some(Bytes::from(vec![0; push])),
        oldest_subject: None,
    });
    vec![(Audience::Users(vec![USER].into()), note)]
}

fn member(hub: &Hub, device: u8) -> Mailbox {
    let mailbox = hub.attach();
    mailbox.finish_login(USER, DeviceId([device; 16]), 1);
    mailbox
}

#[test]
fn a_session_that_is_behind_still_gets_renames() {
    let hub = Hub::default();
    let [subscribed, other] = [1, 2].map(|device| member(&hub, device));
    subscribed.watch_renames();
    hub.mark_all_behind();
    let rename = Rename { user: USER, from: "bob".into(), to: "robert".into() };
    let event = SessionEvent::Event(Event::Renamed(Box::new(rename.clone())));
    hub.publish(LogIndex(1), vec![(Audience::Users(Arc::default()), event)]);
    assert_eq!((subscribed.take_rename(), other.take_rename()), (Some(rename), None));
}

#[test]
fn a_full_session_lags_without_affecting_others() {
    let hub = Hub::default();
    let mut fast = member(&hub, 1);
    let mut slow = member(&hub, 2);
    for seq in 1..=2 * limits::SESSION_EVENTS as u64 {
        hub.publish(LogIndex(seq), posted(seq, 10));
        assert_eq!(fast.try_next().unwrap().index, LogIndex(seq));
        assert!(!fast.take_behind());
    }
    assert!(!slow.take_behind(), "what is queued comes first");
    let queued: Vec<u64> = std::iter::from_fn(|| slow.try_next()).map(|d| d.index.0).collect();
    assert_eq!(queued, (1..=limits::SESSION_EVENTS as u64).collect::<Vec<_>>());
    assert!(slow.take_behind());
    assert!(!slow.take_behind(), "only once");
    hub.publish(LogIndex(500), posted(500, 10));
    assert_eq!(slow.try_next().unwrap().index, LogIndex(500));
}

#[test]
fn pushes_that_wait_take_bounded_memory() {
    let hub = Hub::default();
    let mut slow = member(&hub, 1);
    for seq in 1..=20 {
        hub.publish(LogIndex(seq), posted(seq, limits::SESSION_QUEUE_BYTES / 4));
    }
    let pushes = |mailbox: &mut Mailbox| {
        let events = std::iter::from_fn(|| mailbox.try_next()).flat_map(|d| d.events);
        events.filter(|n| matches!(n, SessionEvent::Posted(Posted { push: Some(_), .. }))).count()
    };
    assert_eq!(pushes(&mut slow), 4);
    assert!(!slow.take_behind(), "the others are known, only without their bytes");
    hub.publish(LogIndex(21), posted(21, 3 * limits::SESSION_QUEUE_BYTES));
    assert_eq!(pushes(&mut slow), 1, "one always fits");
}

#[test]
fn a_newer_connection_of_a_device_takes_over() {
    let hub = Hub::default();
    let older = member(&hub, 1);
    let mut newer = hub.attach();
    newer.finish_login(USER, DeviceId([1; 16]), 2);
    assert_eq!((older.ending(), newer.ending()), (Some(Ending::Replaced), None));
    assert_eq!(hub.logged_in(), 1);
    drop(older);
    assert_eq!(hub.logged_in(), 1);
    let event = SessionEvent::Event(Event::Opened { conversation: ConversationId(1) });
    hub.publish(LogIndex(1), vec![(Audience::Device(DeviceId([1; 16])), event)]);
    assert_eq!(newer.try_next().unwrap().index, LogIndex(1));
    drop(newer);
    assert_eq!(hub.logged_in(), 0);
    let tables = hub.lock();
    assert!(tables.sessions.is_empty() && tables.users.is_empty());
}

#[test]
fn presence_updates_are_merged_for_subscribers() {
    let hub = Hub::default();
    let one = member(&hub, 1);
    let other = member(&hub, 2);
    one.watch_presence(true);
    let tell = |online| {
        hub.queue_presence(&[USER], |updates| {
            updates.users.insert(USER, online);
        });
    };
    tell(true);
    tell(false);
    let updates = one.take_presence().map(|updates| updates.users);
    assert_eq!(updates, Some(BTreeMap::from([(USER, false)])));
    assert_eq!((one.take_presence(), other.take_presence()), (None, None));
    one.watch_presence(false);
    tell(true);
    assert_eq!(one.take_presence(), None);
}

fn attached(device: DeviceId, epoch: u64) -> Vec<(Audience, SessionEvent)> {
    let session = LoginId([u8::try_from(epoch).unwrap(); 16]);
    let event = Event::Attached { device, user: USER, session, epoch };
    vec![(Audience::Attached(device, epoch), SessionEvent::Event(event))]
}

#[test]
fn a_login_anywhere_ends_the_older_sessions_of_the_device() {
    let hub = Hub::default();
    let device = DeviceId([1; 16]);
    let here = member(&hub, 1);
    let other = member(&hub, 2);
    hub.publish(LogIndex(7), attached(device, 1));
    assert_eq!(here.ending(), None, "its own login");
    hub.publish(LogIndex(8), attached(device, 2));
    assert_eq!((here.ending(), other.ending()), (Some(Ending::Replaced), None));
}

#[test]
fn a_superseded_login_ends_on_arrival() {
    let hub = Hub::default();
    let device = DeviceId([1; 16]);
    let mut first = hub.attach();
    let mut second = hub.attach();
    first.begin_login(device);
    second.begin_login(device);
    // Both logins are applied before either session joins.
    hub.publish(LogIndex(7), attached(device, 5));
    hub.publish(LogIndex(8), attached(device, 6));
    assert_eq!(
        (first.try_next().unwrap().index, second.try_next().unwrap().index),
        (LogIndex(7), LogIndex(7))
    );
    second.finish_login(USER, device, 6);
    first.finish_login(USER, device, 5);
    assert_eq!((first.ending(), second.ending()), (Some(Ending::Replaced), None));
    hub.publish(
        LogIndex(9),
        vec![(
            Audience::Device(device),
            SessionEvent::Event(Event::Opened { conversation: ConversationId(1) }),
        )],
    );
    assert_eq!(second.try_next().map(|d| d.index), Some(LogIndex(8)));
    assert_eq!(second.try_next().map(|d| d.index), Some(LogIndex(9)));
    drop((first, second));
    let tables = hub.lock();
    assert!(tables.sessions.is_empty() && tables.logging_in.is_empty());
    assert!(tables.devices.is_empty() && tables.users.is_empty());
}

#[test]
fn own_messages_are_told_without_their_bytes() {
    let hub = Hub::default();
    let mut own = member(&hub, 9);
    hub.publish(LogIndex(1), posted(1, 10));
    let delivery = own.try_next().unwrap();
    assert!(matches!(&delivery.events[..], [SessionEvent::Posted(Posted { push: None, .. })]));
}

#[test]
fn a_revoked_device_is_told_nothing_more_wherever_it_stands() {
    let hub = Hub::default();
    let device = DeviceId([1; 16]);
    let here = member(&hub, 1);
    let other = member(&hub, 2);
    let arriving = hub.attach();
    arriving.begin_login(device);
    let event = SessionEvent::Event(Event::Revoked { device, epoch: 3 });
    hub.publish(LogIndex(7), vec![(Audience::Revoked(device, 3), event)]);
    assert_eq!((here.ending(), other.ending()), (Some(Ending::Revoked), None));
    arriving.finish_login(USER, device, 2);
    assert_eq!(arriving.ending(), Some(Ending::Replaced), "it was let in before");
}

/// The hub looks up each member of a small room, and each connected user for a large one.
#[test]
fn the_connected_members_of_a_room_are_told_however_many_there_are() {
    let hub = Hub::default();
    let user = |number| UserId { number, ..USER };
    let mut mailboxes: Vec<Mailbox> = (0..6).map(|_| hub.attach()).collect();
    for (number, mailbox) in (1..).zip(&mailboxes) {
        mailbox.finish_login(user(number), DeviceId([number as u8; 16]), 1);
    }
    for members in [vec![2, 5], (1..100).filter(|number| number % 3 == 2).collect()] {
        let members: Vec<UserId> = members.into_iter().map(user).collect();
        let event = SessionEvent::Event(Event::RoomChanged { room: ConversationId(1) });
        hub.publish(LogIndex(1), vec![(Audience::Users(members.into()), event)]);
        let has_events: Vec<bool> = mailboxes.iter_mut().map(|m| m.try_next().is_some()).collect();
        assert_eq!(has_events, [false, true, false, false, true, false]);
    }
}

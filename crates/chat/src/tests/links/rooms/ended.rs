//! Deletions in a room that is no longer shared, and of its topics.

use super::rules::{message, post};
use super::{Cluster, pair, restored};
use crate::command::{Command, RoomAction, RoomSetting};
use crate::ids::Format;
use crate::links::{LinkFeatures, RoomMessage};
use crate::messages::{Body, BodyKind};
use crate::rooms::Switch;
use crate::rows::RoomRole::{self, Invited, Member};

impl Cluster {
    fn set(&mut self, setting: RoomSetting) {
        let version = self.room().row.version;
        assert_eq!(self.order(1, RoomAction::Set { setting, version }), Ok(()));
    }

    fn last_line(&self) -> RoomMessage {
        let run = self.history.last().unwrap();
        let id = run.id(run.count() - 1);
        RoomMessage { room: run.conversation, seq: run.last_seq(), id, at_ms: run.at_ms }
    }

    fn set_topic(&mut self, topic: &str) -> RoomMessage {
        self.set(RoomSetting::Topic(topic.to_owned()));
        self.last_line()
    }

    /// Whether the only other cluster may keep a message when it is deleted now.
    fn may_miss(&self, message: RoomMessage) -> bool {
        self.state.may_miss_deletion(self.state.links().next().unwrap().number, message, false)
    }
}

#[test]
fn a_deletion_reaches_the_copy_of_a_room_that_is_no_longer_shared() {
    for is_upgraded in [true, false] {
        let (mut west, mut east) = pair();
        let features = if is_upgraded { LinkFeatures::ERASED } else { LinkFeatures::empty() };
        west.apply(vec![Command::SetLinkFeatures { cluster: east.id, features }]);
        west.say(1, &["secret".to_owned()]);
        let secret = west.last_line();
        assert_eq!(west.set_role(1, east.user(0), RoomRole::None), Ok(()));
        assert_eq!(west.may_miss(secret), !is_upgraded);

        let deletion = Body::new(BodyKind::Deletion, "our reason", Some(message(&west, 1)));
        assert_eq!(post(&mut west, deletion), None);
        east.pull_all(&west);
        let last = east.history.last().unwrap();
        assert_eq!(last.bodies == [Body::deletion(secret.id)] && last.is_in_room(), is_upgraded);
        assert_eq!(east.link(&west).turned_down, 0);
        east.agrees();

        // Sharing the room again shows nothing of the earlier copy.
        assert_eq!(west.set_role(1, east.user(0), Invited), Ok(()));
        let end = east.room().row.last_seq;
        east.pull_all(&west);
        assert_eq!(east.set_role(1, east.user(1), Member), Ok(()));
        assert!(east.state.visibility(east.user(1), east.room().row.id).unwrap().first_seq() > end);
    }
}

#[test]
fn the_owner_knows_which_deletions_a_copy_misses() {
    let (mut west, east) = pair();
    west.apply(vec![Command::SetLinkFeatures { cluster: east.id, features: LinkFeatures::ERASED }]);
    west.say(1, &["secret".to_owned()]);
    let text = west.last_line();
    west.set(RoomSetting::Topic("first".to_owned()));
    let note = west.last_line();
    assert_eq!([text, note].map(|line| west.may_miss(line)), [false, false]);

    assert_eq!(west.set_role(1, east.user(0), RoomRole::None), Ok(()));
    assert_eq!([text, note].map(|line| west.may_miss(line)), [false, true]);

    assert_eq!(west.set_role(1, east.user(0), Invited), Ok(()));
    west.set(RoomSetting::Topic("second".to_owned()));
    let later_note = west.last_line();
    assert_eq!([text, note, later_note].map(|line| west.may_miss(line)), [false, true, false]);
    assert_eq!(west.state.clusters_with_copy(west.room().row.id).count(), 1);

    west.apply(vec![Command::Distrust { cluster: east.id }]);
    assert!(west.may_miss(text));
}

#[test]
fn a_topic_from_before_the_upgrade_may_remain_in_both_clusters() {
    let (mut west, east) = pair();
    for state in [&mut west.state, &mut west.other] {
        state.meta.format = Format(7);
    }
    west.say(1, &["secret".to_owned()]);
    let text = west.last_line();
    let old = west.set_topic("old");
    assert_eq!(west.set_role(1, east.user(0), RoomRole::None), Ok(()));
    west.say(1, &["internal".to_owned()]);
    assert_eq!(west.set_role(1, east.user(0), Invited), Ok(()));
    assert!(west.may_miss(old));

    west.upgrade();
    let new = west.set_topic("new");
    assert_eq!([text, old, new].map(|line| west.may_miss(line)), [false, true, false]);
    let is_exported = |note: RoomMessage| west.state.may_have_exported_topic(note.room, note.at_ms);
    assert_eq!([old, new].map(is_exported), [true, false]);
}

#[test]
fn a_copy_may_miss_the_deletion_of_a_note_from_before_a_restore_of_either_cluster() {
    let (mut west, mut east) = pair();
    let earlier = west.set_topic("earlier");
    assert!(!west.may_miss(earlier));
    let mut new_west = restored(&west, 5);
    let later = new_west.set_topic("later");
    assert_eq!([earlier, later].map(|line| new_west.may_miss(line)), [true, false]);

    east.clock = west.clock;
    let mut east = restored(&east, 6);
    west.apply(vec![
        Command::ObserveCluster(east.announcement()),
        Command::Trust(east.trusted_as("c2")),
    ]);
    assert!(west.may_miss(earlier));
    east.say(1, &["back again".to_owned()]);
    west.pull_all(&east);
    let later = west.set_topic("later");
    assert_eq!([earlier, later].map(|line| west.may_miss(line)), [true, false]);
}

#[test]
fn only_the_note_of_a_topic_is_stored_for_another_cluster() {
    let (mut west, mut east) = pair();
    west.set(RoomSetting::Topic("secret".to_owned()));
    west.set(RoomSetting::Switch(Switch::Moderated, true));
    assert_eq!(west.set_role(1, east.user(0), Invited), Ok(()));
    assert_eq!(format!("{:?}", west.exports).matches("secret").count(), 1);
    east.pull_all(&west);
    assert_eq!(east.room().row.topic, "secret");

    west.set(RoomSetting::Switch(Switch::Moderated, false));
    assert_eq!(west.set_role(1, east.user(0), RoomRole::None), Ok(()));
    west.set(RoomSetting::Topic("internal".to_owned()));
    assert!(!format!("{:?}", east.pull(&west, usize::MAX).unwrap()).contains("internal"));
}

#[test]
fn an_ended_copy_keeps_no_topic() {
    let (mut west, mut east) = pair();
    west.set(RoomSetting::Topic("secret".to_owned()));
    east.pull_all(&west);
    assert_eq!(west.set_role(1, east.user(0), RoomRole::None), Ok(()));
    east.pull_all(&west);
    assert_eq!(east.room().row.topic, "");
    east.agrees();
}

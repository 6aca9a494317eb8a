//! Deletions in a room that is no longer shared, and of its topics.

use super::rules::{message, post};
use super::{Cluster, pair};
use crate::command::{Command, RoomAction, RoomSetting};
use crate::ids::{MessageId, Seq};
use crate::links::LinkFeatures;
use crate::messages::{Body, BodyKind};
use crate::rooms::Switch;
use crate::rows::RoomRole::{self, Invited, Member};

impl Cluster {
    fn set(&mut self, setting: RoomSetting) {
        let version = self.room().row.version;
        assert_eq!(self.order(1, RoomAction::Set { setting, version }), Ok(()));
    }

    /// The ID and seq of the last line in the room.
    fn last_line(&self) -> (Seq, MessageId) {
        let run = self.history.last().unwrap();
        (run.last_seq(), run.id(run.count() - 1))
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
        let number = west.link(&east).number;
        assert_eq!(
            west.state.misses_deletion(number, west.room().row.id, secret, false),
            !is_upgraded
        );

        let deletion = Body::new(BodyKind::Deletion, "our reason", Some(message(&west, 1)));
        assert_eq!(post(&mut west, deletion), None);
        east.pull_all(&west);
        let last = east.history.last().unwrap();
        assert_eq!(last.bodies == [Body::deletion(secret.1)] && last.is_in_room(), is_upgraded);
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
    let number = west.link(&east).number;
    let misses =
        |west: &Cluster, line| west.state.misses_deletion(number, west.room().row.id, line, false);
    west.say(1, &["secret".to_owned()]);
    let text = west.last_line();
    west.set(RoomSetting::Topic("first".to_owned()));
    let note = west.last_line();
    assert_eq!([text, note].map(|line| misses(&west, line)), [false, false]);

    assert_eq!(west.set_role(1, east.user(0), RoomRole::None), Ok(()));
    assert_eq!([text, note].map(|line| misses(&west, line)), [false, true]);

    assert_eq!(west.set_role(1, east.user(0), Invited), Ok(()));
    west.set(RoomSetting::Topic("second".to_owned()));
    let later_note = west.last_line();
    assert_eq!([text, note, later_note].map(|line| misses(&west, line)), [false, true, false]);
    assert_eq!(west.state.interrupted_copies(west.room().row.id).count(), 1);

    west.apply(vec![Command::Distrust { cluster: east.id }]);
    assert!(misses(&west, text));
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

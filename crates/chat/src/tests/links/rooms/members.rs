//! The members of a shared room after a restore of its owner or of its copy.

use super::{Cluster, pair, restored};
use crate::command::{Command, RoomAction, RoomSetting};
use crate::links::LinkFeatures;
use crate::rooms::Switch;
use crate::rooms::note::Note;
use crate::rows::RoomRole::{self, Invited, Member};

fn features_of(other: &Cluster) -> Command {
    let features = LinkFeatures::of(other.state.meta().format);
    Command::SetLinkFeatures { cluster: other.id, features }
}

fn exchange(west: &mut Cluster, east: &mut Cluster) {
    for _ in 0..3 {
        east.pull_all(west);
        west.pull_all(east);
    }
    assert_eq!((west.link(east).turned_down, east.link(west).turned_down), (0, 0));
    west.agrees();
    east.agrees();
}

#[test]
fn an_owner_removes_a_guest_again_whose_removal_it_has_lost() {
    for is_recovery in [false, true] {
        let (mut west, mut east) = pair();
        east.apply(vec![features_of(&west)]);
        let guest = east.user(1);
        let invitee = east.user(2);
        assert_eq!(east.set_role(2, invitee, Member), Ok(()));
        assert_eq!(east.set_role(2, invitee, RoomRole::None), Ok(()));
        exchange(&mut west, &mut east);
        let mut backup = west.clone();
        assert_eq!(west.set_role(1, guest, RoomRole::None), Ok(()));
        east.pull_all(&west);

        let mut west = if is_recovery {
            backup.apply(vec![Command::Recover { generation: 2, skip: 1000 }]);
            east.apply(vec![Command::Rewind { cluster: backup.id, generation: 2 }]);
            backup
        } else {
            let west = restored(&backup, 5);
            east.trust(&west);
            east.apply(vec![features_of(&west)]);
            west
        };
        assert_eq!(west.set_role(1, invitee, Invited), Ok(()));
        exchange(&mut west, &mut east);
        for cluster in [&west, &east] {
            assert_eq!(
                [guest, invitee].map(|user| cluster.room().role(user)),
                [RoomRole::None, Invited]
            );
        }
        assert_eq!(
            west.history.last().unwrap().bodies,
            [Note::Removed("user1@c2".to_owned()).body()]
        );
    }
}

#[test]
fn an_owner_learns_of_a_join_or_leave_that_the_copy_has_lost() {
    let (mut west, mut east) = pair();
    east.apply(vec![features_of(&west)]);
    let leaver = east.user(1);
    let joiner = east.user(2);
    let backup = east.clone();
    assert_eq!(east.set_role(1, leaver, RoomRole::None), Ok(()));
    assert_eq!(east.set_role(2, joiner, Member), Ok(()));
    exchange(&mut west, &mut east);

    let mut east = restored(&backup, 5);
    west.trust(&east);
    exchange(&mut west, &mut east);
    for cluster in [&west, &east] {
        assert_eq!(
            [leaver, joiner].map(|user| cluster.room().role(user)),
            [Member, RoomRole::None]
        );
    }
}

/// Whether a push would announce the last message of the room as the user's invitation.
fn is_last_message_invitation(cluster: &Cluster, number: u64) -> bool {
    let run = cluster.history.last().unwrap();
    cluster.state.is_invitation_of(cluster.user(number), run, run.last_seq())
}

#[test]
fn a_guest_is_notified_of_an_invitation_that_the_restored_owner_already_has() {
    let (mut west, mut east) = pair();
    let guest = east.user(2);
    assert_eq!(west.set_role(1, guest, Invited), Ok(()));
    exchange(&mut west, &mut east);
    let backup = west.clone();
    assert_eq!(west.set_role(1, guest, RoomRole::None), Ok(()));
    exchange(&mut west, &mut east);

    let mut west = restored(&backup, 5);
    east.trust(&west);
    assert_eq!(west.set_role(1, guest, Invited), Ok(()));
    exchange(&mut west, &mut east);
    let invitation = east.room().member(guest).unwrap().open_invitation().unwrap();
    assert_eq!(invitation.by, "user1@c1");
    assert!(is_last_message_invitation(&east, 2));
}

#[test]
fn the_message_after_a_rejected_join_is_not_taken_for_the_invitation() {
    let (mut west, mut east) = pair();
    let guest = east.user(2);
    assert_eq!(west.set_role(1, guest, Invited), Ok(()));
    exchange(&mut west, &mut east);
    let archive = |west: &mut Cluster, on| {
        let setting = RoomSetting::Switch(Switch::Archived, on);
        let version = west.room().row.version;
        assert_eq!(west.order(1, RoomAction::Set { setting, version }), Ok(()));
    };
    archive(&mut west, true);
    assert_eq!(east.set_role(2, guest, Member), Ok(()));
    exchange(&mut west, &mut east);
    archive(&mut west, false);
    exchange(&mut west, &mut east);

    let invitation = east.room().member(guest).unwrap().open_invitation().unwrap();
    assert_eq!(invitation.seq, east.room().row.last_seq);
    assert!(!is_last_message_invitation(&east, 2));
}

//! The members of a shared room after a restore of its owner or of its copy.

use super::{Cluster, pair, restored};
use crate::command::Command;
use crate::links::LinkFeatures;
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

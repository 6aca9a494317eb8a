//! Renamed and deleted users in linked clusters.

use super::{Cluster, pair};
use crate::command::{AccountCommand, AddRemoteUser, ChangeUser, Command, UserAction};
use crate::ids::Format;
use crate::links::{LinkFeatures, Stop};
use crate::name::UserName;
use crate::refusal::Refusal;
use crate::scripts::seeds;
use rand::RngExt;

fn change(cluster: &mut Cluster, number: u64, action: UserAction) -> Result<(), Refusal> {
    let user = cluster.user(number);
    let version = cluster.state.user(user).unwrap().account.version;
    let order = ChangeUser { user, version, action };
    cluster.apply(vec![Command::Account(AccountCommand::ChangeUser(order.clone()))]);
    cluster.state.user_change_outcome(&order).unwrap()
}

#[test]
fn a_deleted_guest_leaves_the_room_once_its_cluster_can_follow() {
    let (mut west, mut east) = pair();
    assert_eq!(change(&mut east, 1, UserAction::Delete), Err(Refusal::NoRenamesThere));
    east.apply(vec![Command::SetLinkFeatures {
        cluster: west.id,
        features: LinkFeatures::RENAMES,
    }]);
    assert_eq!(change(&mut east, 1, UserAction::Delete), Ok(()));
    west.pull_all(&east);
    east.pull_all(&west);
    assert_eq!(**west.room().present(), [west.user(1)]);
    assert_eq!(west.state.name_of(east.user(1)), "deleted-1@c2");
    assert_eq!((west.link(&east).turned_down, east.link(&west).turned_down), (0, 0));
    west.agrees();
}

#[test]
fn a_former_name_is_kept_until_its_user_is_deleted_even_if_a_lookup_overtakes_the_rename() {
    for (format, expected) in [(Format(7), &[][..]), (Format::CURRENT, &["user1"])] {
        for is_overtaken in [false, true] {
            let (mut west, mut east) = pair();
            west.state.meta.format = format;
            west.other.meta.format = format;
            let features = LinkFeatures::RENAMES;
            east.apply(vec![Command::SetLinkFeatures { cluster: west.id, features }]);
            change(&mut east, 1, UserAction::Rename("zoe".to_owned())).unwrap();
            if is_overtaken {
                let name = "user1".to_owned();
                let namesake = AddRemoteUser { cluster: east.id, user: east.user(9), name };
                west.apply(vec![Command::AddRemoteUser(namesake)]);
            }
            west.pull_all(&east);
            assert_eq!(west.state.user(east.user(1)).unwrap().account.former_names, expected);
            change(&mut east, 1, UserAction::Delete).unwrap();
            west.pull_all(&east);
            assert!(west.state.user(east.user(1)).unwrap().account.former_names.is_empty());
        }
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_name_never_ends_up_with_the_wrong_user() {
    let names = ["user1", "user2", "zoe"];
    seeds(100, |rng| {
        let (mut west, mut east) = pair();
        east.apply(vec![Command::SetLinkFeatures {
            cluster: west.id,
            features: LinkFeatures::RENAMES,
        }]);
        east.add_remote_user(&west, 1);
        east.send(east.own_device(2), west.user(1), &["hello".to_owned()]);
        for _ in 0..30 {
            let cluster = east.id;
            let number = rng.random_range(1..=2);
            match rng.random_range(0..8) {
                0..4 => {
                    let rename = UserAction::Rename(names[rng.random_range(0..3)].to_owned());
                    let result = change(&mut east, number, rename);
                    assert!(matches!(result, Ok(()) | Err(Refusal::NameTaken)));
                }
                // A lookup overtakes the exports.
                4 => {
                    let user = east.user(number);
                    let name = east.state.name_of(east.user(number));
                    west.apply(vec![Command::AddRemoteUser(AddRemoteUser { cluster, user, name })]);
                }
                5 => {
                    let stop = Command::StopLink { cluster, why: Stop::RolledBack };
                    west.apply(vec![stop, Command::Resume { cluster }]);
                }
                _ => west.apply(west.pull(&east, 2).into_iter().collect()),
            }
            west.agrees();
        }
        west.pull_all(&east);
        assert_eq!(west.link(&east).turned_down, 0);
        for name in names.map(|name| UserName::exact(name).unwrap()) {
            assert_eq!(
                west.state.user_by_name(&name, Some("c2")),
                east.state.user_by_name(&name, None)
            );
        }
    });
}

//! Rooms that an administrator deletes.

use super::{BOT, OPS, team};
use crate::command::Command;
use crate::feature::Feature;
use crate::ids::{ChangeId, Format};
use crate::name::RoomName;
use crate::refusal::Refusal;
use crate::rooms::checks::Obstacle;
use crate::scripts::{device, user};
use crate::state::State;

fn delete(state: &mut State, created_by: ChangeId) -> Option<Result<(), Refusal>> {
    state.apply(0, &[Command::DeleteRoom { room: OPS, created_by }]);
    assert_eq!(state.check(), Ok(()));
    state.room_deletion_outcome(OPS, created_by)
}

#[test]
fn nobody_reads_or_posts_and_the_name_of_a_private_room_does_not_become_public() {
    let mut state = team(Format::CURRENT);
    let created_by = state.room(OPS).unwrap().row.created_by;
    assert_eq!(delete(&mut state, created_by), Some(Ok(())));
    assert!((1..=3).all(|number| state.visibility(user(number), OPS).is_err()));
    assert_eq!(state.hook_room(device(BOT), [BOT; 32]), Err(Refusal::UnknownDevice));
    let name = RoomName::exact("ops").unwrap();
    let reserved = Err(Obstacle::FormerName(name.clone()));
    assert_eq!(state.check_new_room(Some(user(1)), &name, false), reserved);
    assert_eq!(state.check_new_room(None, &name, true), Ok(()));
    let once = state.room(OPS).cloned();
    assert_eq!(delete(&mut state, created_by), Some(Ok(())));
    assert_eq!(state.room(OPS).cloned(), once);
}

#[test]
fn another_room_with_the_id_stays_and_so_does_any_before_the_upgrade() {
    let mut state = team(Format::CURRENT);
    delete(&mut state, ChangeId([9; 16]));
    assert!(state.visibility(user(1), OPS).is_ok());
    let mut state = team(Feature::Shards.since());
    let created_by = state.room(OPS).unwrap().row.created_by;
    assert_eq!(delete(&mut state, created_by), Some(Err(Refusal::OldServers)));
    assert!(state.visibility(user(1), OPS).is_ok());
}

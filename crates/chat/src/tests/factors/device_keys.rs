//! Logins that a known device signs with its key.

use super::World;
use crate::command::{AddDevice, Command, UserAction};
use crate::push::Subscription;
use crate::refusal::Refusal::{self, CodeNeeded};
use crate::scripts::{device, user};
use crate::users::factor::LoginProof;

impl World {
    /// Device 11 has given a code.
    fn with_laptop() -> Self {
        let mut world = Self::enrolled();
        world.log_in_with(11, world.code()).unwrap();
        world
    }

    fn restore(&mut self) {
        let generation = self.state.meta().generation + 1;
        let later_ms = self.state.meta().last_at_ms + 1000;
        self.state.apply(later_ms, &[Command::Recover { generation, skip: 1000 }]);
    }

    fn log_in_with_key(&mut self, number: u8, key_of: u8) -> Result<(), Refusal> {
        let login = self.login_command(number, LoginProof::DeviceKey);
        self.apply(&Command::AddDevice(AddDevice { device_key: vec![key_of].into(), ..login }))
    }
}

#[test]
fn a_key_admits_a_new_id_after_a_restore() {
    let mut world = World::with_laptop();
    assert_eq!(world.log_in_with_key(11, 11), Ok(()));
    assert_eq!(world.log_in_with_key(12, 11), Err(CodeNeeded), "without a restore");
    world.restore();
    assert_eq!(world.log_in_with_key(12, 12), Err(CodeNeeded), "an unknown key");
    assert_eq!(world.log_in_with_key(12, 11), Ok(()));
    assert_eq!(world.log_in_with_key(12, 11), Ok(()), "after a lost answer");
    assert!(!world.is_valid(11) && world.is_valid(12));
    assert_eq!(world.log_in_with_key(11, 11), Err(CodeNeeded), "a revoked ID");
    // A client whose ID is newer than the backup logs in before it learns of its lost messages.
    assert_eq!(world.log_in_with_key(13, 11), Ok(()));
    assert_eq!(world.unseen(13), [0; 0], "its own IDs are no news");
    assert_eq!(world.unseen(1), [11, 12, 13]);

    world.revoke(13, 11, false);
    assert!(world.is_valid(13), "it has revoked its own former ID");
    world.revoke(1, 11, false);
    assert!(!world.is_valid(13));
}

#[test]
fn the_key_of_a_revoked_device_admits_nobody() {
    let mut world = World::with_laptop();
    world.restore();
    world.log_in_with_key(12, 11).unwrap();
    world.administer(UserAction::Revoke(vec![device(12)]));
    world.restore();
    for number in 11..=13 {
        assert_eq!(world.log_in_with_key(number, 11), Err(CodeNeeded));
    }
}

#[test]
fn the_new_id_keeps_push_descendants_and_the_right_to_sign_for_an_operator() {
    let mut world = World::with_laptop();
    world.add_token(11, 21, Some(world.recovery(0))).unwrap();
    let subscription = Subscription { since_ms: 7, ..Subscription::default() };
    world.state.set_subscription(&mut Default::default(), device(11), Some(subscription.clone()));
    world.restore();
    world.log_in_with_key(12, 11).unwrap();

    let state = &world.state;
    let subscribed: Vec<_> =
        state.subscriptions_of(user(1)).map(|(row, it)| (row.id, it)).collect();
    assert_eq!(subscribed, [(device(12), &subscription)]);
    assert_eq!(state.unused_tokens_from(user(1), &[device(12)]), [device(21)]);
    assert_eq!(state.lineage(&[device(11)].into()), [11, 12, 21].map(device).into());
    assert!(state.is_confirmed(&state.device(device(12)).unwrap().row));
}

#[test]
fn a_key_takes_over_no_other_device() {
    let mut world = World::with_laptop();
    for (number, code) in [(12, 0), (13, 1)] {
        world.log_in_with(number, world.recovery(code)).unwrap();
    }
    world.administer(UserAction::Revoke(vec![device(13)]));
    world.restore();
    assert_eq!([12, 13].map(|number| world.log_in_with_key(number, 11)), [Err(CodeNeeded); 2]);
}

#[test]
fn the_old_id_also_ends_if_the_new_one_gives_a_code() {
    let mut world = World::with_laptop();
    world.restore();
    let login = world.login_command(12, LoginProof::Code(world.recovery(0)));
    world.apply(&Command::AddDevice(AddDevice { device_key: vec![11].into(), ..login })).unwrap();
    assert!(!world.is_valid(11) && world.is_valid(12));
}

#[test]
fn a_login_that_claims_the_key_of_a_device_is_announced_there() {
    let mut world = World::with_laptop();
    let login = world.login_command(12, LoginProof::Code(world.recovery(0)));
    world.apply(&Command::AddDevice(AddDevice { device_key: vec![11].into(), ..login })).unwrap();
    assert_eq!(world.unseen(11), [12]);
}

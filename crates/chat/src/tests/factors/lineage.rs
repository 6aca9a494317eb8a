//! Revocation along the chain of devices, and notices of new ones.

use super::World;
use crate::command::{Attribute, Command, RemoveDevice, Requester, SetAttribute, UserAction};
use crate::ids::ChangeId;
use crate::rows::Device;
use crate::scripts::{device, user};
use crate::users::factor::LoginProof;

fn numbers(rows: Vec<&Device>) -> Vec<u8> {
    rows.iter().map(|row| row.id.0[0]).collect()
}

impl World {
    /// The laptop 11 has linked the phone 12, which has linked 13. Each of the three has made a link
    /// that is unused: 21, 22 and 23.
    fn chain() -> Self {
        let mut world = Self::new();
        world.log_in(11, LoginProof::None).unwrap();
        for number in [12, 13] {
            world.add_token(number - 1, number, None).unwrap();
            world.log_in(number, LoginProof::DeviceLink).unwrap();
        }
        (11..=13).for_each(|number| world.add_token(number, number + 10, None).unwrap());
        world
    }

    pub(super) fn revoke(&mut self, by: u8, number: u8, with_descendants: bool) {
        let change = ChangeId(self.id());
        let by = self.session(by);
        let device = device(number);
        let remove = RemoveDevice { user: user(1), device, by, change, with_descendants };
        self.apply(&Command::RemoveDevice(remove)).unwrap();
    }

    fn valid(&self) -> Vec<u8> {
        numbers(self.state.valid_devices(user(1)).collect())
    }

    pub(super) fn unseen(&self, by: u8) -> Vec<u8> {
        numbers(self.state.unseen_devices(&self.state.device(device(by)).unwrap().row))
    }

    fn see(&mut self, by: u8, upto_ms: u64) {
        let change = ChangeId(self.id());
        let by = Requester::User { user: user(1), by: self.session(by) };
        let attribute = Attribute::DevicesSeen { upto_ms };
        self.apply(&Command::SetAttribute(SetAttribute { by, change, attribute })).unwrap();
    }
}

#[test]
fn a_revocation_cancels_unused_links_and_leaves_descendants_unless_asked() {
    let mut world = World::chain();
    world.revoke(1, 11, false);
    assert_eq!(world.valid(), [1, 12, 13, 22, 23]);
    world.revoke(1, 12, false);
    let lineage = world.state.lineage(&[device(11)].into());
    let rows = lineage.iter().map(|id| &world.state.device(*id).unwrap().row);
    let valid = rows.filter(|row| !row.revoked && row.id != device(11)).collect();
    assert_eq!(numbers(valid), [13, 23], "through a revoked device");
    world.revoke(1, 11, true);
    assert_eq!(world.valid(), [1]);
}

#[test]
fn a_device_that_revokes_its_ancestor_keeps_what_it_has_added() {
    let mut world = World::chain();
    world.revoke(13, 11, true);
    assert_eq!(world.valid(), [1, 13, 23]);
}

#[test]
fn a_logout_cancels_nothing_but_a_later_revocation_does() {
    let mut world = World::chain();
    world.revoke(11, 11, false);
    assert_eq!(world.valid(), [1, 12, 13, 21, 22, 23]);
    world.administer(UserAction::Revoke(vec![device(11)]));
    assert_eq!(world.valid(), [1, 12, 13, 22, 23]);
}

#[test]
fn a_revoked_device_that_logs_in_again_is_new() {
    let mut world = World::chain();
    world.revoke(1, 12, false);
    world.see(1, u64::MAX);
    let since_ms = world.state.meta().last_at_ms;
    world.log_in(12, LoginProof::None).unwrap();
    let row = &world.state.device(device(12)).unwrap().row;
    assert!(row.added_at_ms < since_ms && row.granted_at_ms() > since_ms);
    assert_eq!(row.access.added_by, None);
    assert_eq!(world.unseen(1), [12]);
}

#[test]
fn each_password_login_without_a_key_is_announced() {
    let mut world = World::new();
    for _ in 0..2 {
        world.see(1, u64::MAX);
        let mut login = world.login_command(11, LoginProof::None);
        login.device_key.clear();
        world.apply(&Command::AddDevice(login)).unwrap();
        assert_eq!(world.unseen(1), [11]);
    }
}

#[test]
fn each_device_is_told_of_later_ones_until_it_has_shown_them() {
    let mut world = World::chain();
    assert_eq!(world.unseen(1), [11, 12, 13, 21, 22, 23]);
    assert_eq!(world.unseen(12), [13, 21, 23]);
    world.revoke(13, 13, false);
    world.see(12, u64::MAX);
    assert_eq!(world.unseen(12), [0; 0]);
    assert_eq!(world.unseen(11), [12, 13, 22, 23], "an intruder cannot hide by logging out");
    world.log_in(11, LoginProof::None).unwrap();
    assert_eq!(world.unseen(12), [0; 0], "the same device with the same key");
    world.log_in(22, LoginProof::DeviceLink).unwrap();
    assert_eq!(world.unseen(12), [22]);
}

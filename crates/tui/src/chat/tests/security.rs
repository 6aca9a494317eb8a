//! Warnings of new devices, of wrong codes and of a missing second factor.

use super::*;
use crate::chat::effect::{DisplayChange, NotificationKind};
use rustchat_chat::command::Attribute;
use rustchat_chat::ids::DeviceId;
use rustchat_client_core::ClientError;
use rustchat_wire::message::{DeviceSummary, Security};

fn with_devices(times_ms: &[u64]) -> ClientEvent {
    let device = |&added_at_ms: &u64| DeviceSummary {
        id: DeviceId([0xab; 16]),
        name: format!("laptop{added_at_ms}\x1b[2J"),
        added_at_ms,
        added_by: None,
        is_token: false,
        is_unused: false,
        is_revoked: false,
    };
    let new_devices = times_ms.iter().map(device).collect();
    ClientEvent::Security(Security { new_devices, ..Security::default() })
}

fn notifications(b: &Bench) -> usize {
    let is_security = |effect: &&Effect| matches!(effect, Effect::Display(DisplayChange::Notify(it)) if it.kind == NotificationKind::Security);
    b.effects.iter().filter(is_security).count()
}

#[test]
fn a_new_device_notifies_once_and_stays_until_the_user_has_listed_it() {
    let mut b = Bench::new(80, 24, 0);
    b.tell(with_devices(&[1]));
    b.tell(with_devices(&[1]));
    assert_eq!(notifications(&b), 1);
    b.after(3_600_000);
    b.keys("alt+1 hello enter esc");
    b.shows("New on your account: device \"laptop1");
    assert!(!b.screen().contains('\x1b'));

    b.keys("/devices enter");
    b.shows("New: abababababab device");
    b.assert_requested(&requests::SetAttribute(Attribute::DevicesSeen { upto_ms: 1 }));
    b.tell(with_devices(&[1, 2]));
    b.shows("2 new on your account");
    b.answer::<requests::SetAttribute>(Ok(()));
    b.shows("New on your account: device \"laptop2");
}

#[test]
fn the_reason_for_a_logout_outlasts_the_client() {
    let mut b = Bench::new(80, 24, 0);
    let failed = Connection::Failed(ClientError::PasswordNeeded);
    b.tell(ClientEvent::Connection(failed.clone()));
    b.msg(Msg::Ended);
    assert_eq!(b.model.network.connection, failed);
    b.shows("logged out: /quit, then log in with the password");
}

#[test]
fn wrong_codes_and_a_missing_factor_say_what_to_do() {
    let mut b = Bench::new(80, 24, 0);
    b.tell(ClientEvent::Security(Security { wrong_codes: 5, ..Security::default() }));
    b.shows("5 wrong codes: somebody may have your password");
    b.tell(ClientEvent::Security(Security { is_required: true, ..Security::default() }));
    b.shows("/factor sets it up");
    assert_eq!(notifications(&b), 2);

    b.model.terminal.offers_factor_setup = true;
    b.keys("/factor enter");
    assert!(b.model.terminal.wants_factor_setup && b.effects.contains(&Effect::Quit));
}

#[test]
fn a_reset_of_the_factor_is_announced_once() {
    let mut b = Bench::new(80, 24, 0);
    let security = Security { factor_reset_at_ms: Some(5000), ..Security::default() };
    b.tell(ClientEvent::Security(security.clone()));
    b.tell(ClientEvent::Security(security));
    b.shows("An administrator removed your second factor");
    assert_eq!(notifications(&b), 1);
    b.keys("/devices enter");
    b.shows("/factor sets up a new one");
}

#[test]
fn a_reset_of_the_password_is_announced_once() {
    let mut b = Bench::new(80, 24, 0);
    let security = Security { password_reset_at_ms: Some(5000), ..Security::default() };
    b.tell(ClientEvent::Security(security.clone()));
    b.tell(ClientEvent::Security(security));
    b.shows("An administrator reset your password");
    assert_eq!(notifications(&b), 1);
    b.keys("/devices enter");
    b.shows("If you did not ask for that, report it");
}

//! Devices whose messages a restore has lost.

use super::*;

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn a_known_device_needs_no_code_after_a_restore_and_a_later_one_needs_one() {
    let (mut cluster, laptop) = start(Stores::Embedded, 1);
    let mut app = enrol(&laptop);
    let before = device_of(&laptop);
    let file = cluster.home().join("cluster.backup");
    cluster.done(&["backup", "create", "--out", file.to_str().unwrap()]);
    let desk = cluster.person("alice").elsewhere("desk").known();
    json(&desk, &format!("devices --code {}", app.recovery_code()));
    for machine in [&laptop, &desk] {
        machine.send("alice", &["lost in the restore"]);
    }
    cluster.kill(1);
    assert!(cluster.node(1).restore(&file, &["--successor", "--move-aside"]).status.success());
    cluster.up(1);
    cluster.healthy();

    laptop.send("alice", &["from the laptop"]);
    let after = device_of(&laptop);
    assert_ne!(after, before, "its send numbers must not be used again");
    assert_eq!(command(&desk, "devices").output().unwrap().status.code(), Some(AUTH));
    json(&desk, &format!("devices --code {}", app.recovery_code()));
    desk.send("alice", &["from the desk"]);
    let listed = json(&laptop, "devices")["devices"].take();
    assert_eq!(listed.as_array().unwrap().iter().filter(|it| it["revoked"] == false).count(), 2);

    // The checklist after a restore repeats revocations by the IDs that were known before.
    cluster.done(&["user", "revoke", "alice", &before.to_string()]);
    assert_eq!(command(&laptop, "devices").output().unwrap().status.code(), Some(AUTH));
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn the_public_half_of_a_known_key_does_not_replace_the_code() {
    let (cluster, laptop) = start(Stores::Embedded, 1);
    enrol(&laptop);
    let local = rustchat_client_core::device::LocalDevice::all(&laptop.state(), "alice").remove(0);
    let mut login =
        Credentials { key: Some(local.login_key().unwrap().public()), ..credentials("") };
    for signature in [vec![], vec![7; 64]] {
        login.factor.signature = signature.into();
        let mut raw = connect(&cluster, 1, local.id);
        raw.send(&Request::Login(login.clone()));
        assert_eq!(answer(&mut raw), Err(Refusal::CodeNeeded));
    }
}

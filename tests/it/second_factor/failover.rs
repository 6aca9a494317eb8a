//! Codes and guesses count for the whole cluster, across failovers and restarts.

use super::*;
use crate::factor_terminal::totp;
use crate::harness::{texts, wait_until};
use rustchat_chat::limits;

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn in_the_embedded_store() {
    a_code_works_once_and_a_login_survives_the_leader(Stores::Embedded);
}

#[cfg(feature = "mongodb")]
#[test]
#[ignore = "needs a MongoDB server and zbarimg and oathtool: tests/all"]
fn in_mongodb() {
    a_code_works_once_and_a_login_survives_the_leader(Stores::Mongo);
}

/// Sends one login to each server before reading any answer.
fn race(cluster: &Cluster, first_device: u8, code: &str) -> Vec<Result<(), Refusal>> {
    let device = |node_id| DeviceId([first_device + u8::try_from(node_id).unwrap(); 16]);
    let servers = cluster.running().into_iter();
    let mut clients: Vec<_> = servers.map(|id| connect(cluster, id, device(id))).collect();
    clients.iter_mut().for_each(|raw| raw.send(&Request::Login(credentials(code))));
    let mut results: Vec<_> = clients.iter_mut().map(answer).collect();
    results.sort();
    results
}

fn a_code_works_once_and_a_login_survives_the_leader(stores: Stores) {
    use Refusal::{CodeDelayed, CodeNeeded, CodeUsed, WrongCode};
    let (mut cluster, laptop) = start(stores, 3);
    let mut app = enrol(&laptop);
    let code = totp(&app.secret, "30 seconds");
    assert_eq!(race(&cluster, 10, &code), [Ok(()), Err(CodeUsed), Err(CodeUsed)]);

    // The leader commits a login and dies. The client never reads the answer.
    let leader = cluster.leader().node_id;
    let device = DeviceId([20; 16]);
    let recovery = app.recovery_code();
    let mut lost = connect(&cluster, leader, device);
    lost.send(&Request::Login(credentials(&recovery)));
    wait_until(SOON, "the login is committed", || {
        cluster.done(&["user", "devices", "alice"]).contains(&device.short()).then_some(())
    });
    cluster.kill(leader);
    let survivor = cluster.leader_among(&cluster.running()).node_id;
    assert_eq!(log_in(&cluster, survivor, device, &recovery), Ok(()));
    assert_eq!(log_in(&cluster, survivor, DeviceId([21; 16]), &recovery), Err(WrongCode));

    wait_until(SOON, "a revocation warns of the dead server", || {
        let revoke = format!("devices revoke {device} --with-descendants");
        let warning = texts(&command(&laptop, &revoke).output().unwrap()).1;
        warning.contains("1 of 3 servers cannot be reached").then_some(())
    });

    cluster.up(leader);
    cluster.healthy();
    let wrong = totp(&app.secret, "1 day");
    let guesses = [30, 40, 50].map(|first| race(&cluster, first, &wrong)).concat();
    let checked = guesses.iter().filter(|result| **result == Err(WrongCode)).count();
    assert_eq!(checked, limits::FREE_CODES as usize - 1, "{guesses:?}");
    assert!(guesses.iter().all(|it| matches!(it, Err(WrongCode | CodeDelayed))), "{guesses:?}");

    cluster.kill_all();
    cluster.start_all();
    cluster.healthy();
    assert_eq!(log_in(&cluster, 1, DeviceId([60; 16]), ""), Err(CodeNeeded));
    assert_eq!(json(&laptop, "factor")["wrong_codes"], limits::FREE_CODES);
    assert_eq!(log_in(&cluster, 1, DeviceId([60; 16]), &app.recovery_code()), Ok(()));
    cluster.same_state();
}

//! An administrator sets the login policy, resets factors and restores a backup.

use super::*;
use crate::harness::{ends, texts, wait_until};
use std::fs;

const REFUSED: i32 = 5;

/// Runs an admin command as root, and returns both outputs.
#[track_caller]
pub(super) fn admin(cluster: &Cluster, code: i32, line: &str) -> String {
    cluster.fails(code, &Vec::from_iter(line.split(' ')))
}

#[track_caller]
pub(super) fn admin_json(cluster: &Cluster, line: &str) -> Value {
    let words = Vec::from_iter(line.split(' ').chain(["--json"]));
    serde_json::from_str(&cluster.done(&words)).unwrap()
}

#[track_caller]
pub(super) fn assert_has(text: &str, part: &str) {
    assert!(text.contains(part), "no {part:?} in {text}");
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn the_policy_names_who_lacks_a_factor_and_root_can_restore_access() {
    let (cluster, alice) = start(Stores::Embedded, 1);
    let operator = |code, line| ends(&as_operator(&cluster, &alice, line).output().unwrap(), code);
    for line in ["user add bob", "user add carol", "user operator carol on", "bot add ci"] {
        admin(&cluster, 0, line);
    }
    assert_has(&admin(&cluster, 0, "user operator alice on"), "alice has no second factor");
    assert_eq!(admin_json(&cluster, "login-policy")["second_factor"], "off");
    assert_has(&operator(REFUSED, "login-policy --second-factor operators"), "lock you out");

    enrol(&alice);
    assert_has(&operator(0, "login-policy --second-factor operators"), "factor setup`: carol");
    let policy = admin_json(&cluster, "login-policy --second-factor all");
    assert_eq!(policy["not_enrolled"], serde_json::json!(["bob", "carol"]));
    assert_has(&admin(&cluster, 0, "login-policy --second-factor all"), "nothing was changed");
    let list = cluster.done(&["user", "list"]);
    let row = |name| list.lines().find(|row| row.starts_with(name)).unwrap();
    assert_has(row("alice"), "has a second factor");
    assert_has(row("bob"), "needs a second factor");
    assert!(!row("ci").contains("factor"), "{list}");
    wait_until(SOON, "status names the operator", || {
        let status = texts(&cluster.rustchat(&["status"])).0;
        status.contains("factor setup`: carol").then_some(())
    });

    for reset in ["user reset-password alice --keep-devices", "user reset-password alice --link"] {
        assert_has(&admin(&cluster, 0, reset), "alice keeps their second factor");
    }
    let factor = || admin_json(&cluster, "user show alice")["user"]["second_factor"].take();
    assert_eq!(factor()["recovery_codes"], 10);
    let password = alice.home().join("password");
    let file = format!("--new-password-file {}", password.display());
    admin(&cluster, 0, &format!("user reset-password alice {file}"));
    assert_has(&admin(&cluster, 0, "user reset-factor alice"), "alice can enrol first");
    assert_eq!(factor(), Value::Null);
    operator(AUTH, "user list");
    admin(&cluster, 0, "login-policy --second-factor off");
    operator(0, "user list");
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn administrators_cannot_set_a_password_below_the_minimum() {
    let (cluster, _) = start(Stores::Embedded, 1);
    // Twelve bytes, but eleven characters.
    fs::write(cluster.home().join("short"), "\u{e9}leven char\n").unwrap();
    fs::write(cluster.home().join("long"), "twelve chars\n").unwrap();
    let rows = "user,password\ndave,twelve chars\nerin,eleven char\nfrank,\n";
    fs::write(cluster.home().join("staff.csv"), rows).unwrap();
    assert_has(&admin(&cluster, 64, "login-policy --min-password-length 30"), "at most 29");
    admin(&cluster, 0, "login-policy --min-password-length 12");
    let home = cluster.home().display();
    for command in ["user add bob", "user reset-password alice"] {
        let with = |file| format!("{command} --new-password-file {home}/{file}");
        assert_has(&admin(&cluster, REFUSED, &with("short")), "at least 12 characters");
        admin(&cluster, 0, &with("long"));
    }
    let import = format!("user import {home}/staff.csv");
    assert_has(&admin(&cluster, 65, &import), "fewer than 12 characters: erin.");
    admin(&cluster, 64, "user show dave");

    admin(&cluster, 0, "login-policy --min-password-length 29");
    for line in ["user add carol", "user reset-password bob", "bot add ci", "bot token ci"] {
        admin(&cluster, 0, line);
    }
    admin(&cluster, 0, &format!("{import} --links"));
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn a_hash_of_unknown_length_is_rejected_while_there_is_a_minimum() {
    let cluster = Cluster::setup().real_hashes().start(1);
    cluster.healthy();
    cluster.newest_format();
    // What `user add` sends in releases up to 0.4.0.
    let add = |name: &str| {
        let hash = rustchat_server::hash_password("a").unwrap();
        let body = serde_json::json!({ "users": [{ "name": name, "password_hash": hash }] });
        let url = format!("http://{}/v1/users/add", cluster.admin(1));
        let mut curl = Command::new("curl");
        curl.args(["-s", "--noproxy", "*", "--json", &body.to_string(), &url]);
        serde_json::from_slice::<Value>(&curl.output().unwrap().stdout).unwrap()
    };
    assert_eq!(add("bob")["result"], "done");
    admin(&cluster, 0, "login-policy --min-password-length 12");
    assert_has(add("carol")["text"].as_str().unwrap(), "does not say how long");
    admin(&cluster, 64, "user show carol");
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn a_restore_lists_the_factors_and_the_policy_that_it_rolls_back() {
    let (mut cluster, alice) = start(Stores::Embedded, 1);
    let bob = cluster.person("bob");
    bob.register();
    let mut app = enrol(&alice);
    let file = cluster.home().join("cluster.backup");
    cluster.done(&["backup", "create", "--out", file.to_str().unwrap()]);
    assert_eq!(log_in(&cluster, 1, DeviceId([7; 16]), &app.recovery_code()), Ok(()));
    enrol(&bob.known());
    admin(&cluster, 0, "login-policy --second-factor all --min-password-length 12");
    cluster.kill(1);
    let printed = ends(&cluster.node(1).restore(&file, &["--successor", "--move-aside"]), 0);
    for part in [
        "with a second factor: alice. ",
        "undone: alice has used recovery codes that work again: 1",
        "undone: bob has no second factor",
        "login-policy --second-factor all",
        "login-policy --min-password-length 12",
    ] {
        assert_has(&printed, part);
    }

    // The restored users keep the former cluster's ID in theirs, and a sweep must still find them.
    cluster.up(1);
    cluster.healthy();
    let since = jiff::Timestamp::now();
    assert_eq!(log_in(&cluster, 1, DeviceId([8; 16]), &app.recovery_code()), Ok(()));
    let sweep = admin_json(&cluster, &format!("user revoke --everybody --added-since {since}"));
    assert_eq!(sweep["revoked"][0]["id"], DeviceId([8; 16]).to_string());
}

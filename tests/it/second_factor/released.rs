//! Released clients keep their devices, and cannot add one for a user with a second factor.

use super::*;
use crate::harness::{ends, texts};
use crate::released::{Release, V0_2_0, per_release};

per_release!(
    a_released_client_keeps_its_device_and_adds_none, since V0_1_0,
    #[ignore = "needs released programs and zbarimg and oathtool: tests/all"]
);

fn a_released_client_keeps_its_device_and_adds_none(release: Release) {
    let (cluster, laptop) = start(Stores::Embedded, 1);
    let on = |machine| cluster.person("alice").elsewhere(machine).with_program(&release.program());
    let desktop = on("desktop").known();
    desktop.send("alice", &["before"]);
    cluster.done(&["user", "operator", "alice", "on"]);
    let has_tokens_and_operators = release >= V0_2_0;
    if has_tokens_and_operators {
        ends(&as_operator(&cluster, &desktop, "user list").output().unwrap(), 0);
    }

    enrol(&laptop);
    cluster.done(&["login-policy", "--second-factor", "all", "--min-password-length", "25"]);
    desktop.send("alice", &["after"]);
    let mut attempts = vec![
        command(&on("new").known(), "chat --send alice"),
        command(&on("registering"), "chat --send alice"),
    ];
    if has_tokens_and_operators {
        attempts.push(command(&desktop, "irc add phone"));
        attempts.push(as_operator(&cluster, &desktop, "user list"));
    }
    let bob = cluster.person("bob").with_program(&release.program());
    attempts.push(command(&bob.with_password(&"long ".repeat(7)), "chat --send bob"));
    for mut attempt in attempts {
        let output = attempt.output().unwrap();
        let error = texts(&output).1;
        let asks_to_upgrade = error.contains("protocol version") || error.contains("factor");
        assert!(!output.status.success() && asks_to_upgrade, "{attempt:?}: {output:?}");
    }
    assert_eq!(json(&laptop, "devices")["devices"].as_array().unwrap().len(), 2);
    assert!(!cluster.done(&["user", "list"]).contains("bob"));
}

//! `rustchat push`, and what `status`, metrics, dumps and restores say of push.

use super::{Answer, Device, PushService, SOON, single};
use crate::harness::{Cluster, ends, wait_until};
use rustchat::stores::survey;
use rustchat_backup::recovery::rollback::latest_state;
use rustchat_store::check::DataLocation;
use rustchat_wire::message::{Reply, Request};
use std::process::Command;

#[track_caller]
fn wait_for_reason(cluster: &Cluster, code: &str, is_expected: bool) {
    wait_until(SOON, &format!("status has {code}: {is_expected}"), || {
        let has_it = cluster.status_json()["reasons"].as_array()?.contains(&code.into());
        (has_it == is_expected).then_some(())
    });
}

#[track_caller]
fn has_metric(cluster: &Cluster, line: &str) {
    let (_, page) = crate::operators::get(cluster.admin(1), "/metrics").unwrap();
    assert!(page.lines().any(|found| found == line), "{line} is not in {page}");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_pause_and_a_failing_service_are_reported_until_they_end() {
    let service = PushService::start();
    let cluster = single(service.serves(Cluster::setup()));
    let [mut alice, mut bob] = ["alice", "bob"].map(|name| Device::register(&cluster, 1, name));
    let phone = service.subscribe_on(&mut bob);
    assert!(cluster.done(&["push", "status"]).contains("a subscription: 1 of 2"));

    cluster.done(&["push", "pause"]);
    assert!(cluster.done(&["push", "pause"]).contains("nothing was changed"));
    assert!(ends(&cluster.rustchat(&["push", "status"]), 1).contains("push is paused"));
    wait_for_reason(&cluster, "push_paused", true);
    has_metric(&cluster, "rustchat_push_paused 1");
    cluster.done(&["push", "resume"]);
    wait_for_reason(&cluster, "push_paused", false);
    let trail = cluster.done(&["events", "--kind", "admin"]);
    assert!(trail.contains("`push pause`") && trail.contains("`push resume`"), "{trail}");

    service.answers(Answer::Status(503));
    alice.tell(&bob, "are you there?");
    wait_for_reason(&cluster, "push_failing", true);
    assert!(ends(&cluster.rustchat(&["status"]), 1).contains(&service.host()));
    has_metric(&cluster, "rustchat_push_failing_hosts 1");
    service.answers(Answer::Accept);
    phone.wait_for(1);
    bob.wait_for_subscriptions(|all| all[0].accepted_ms > 0);
    wait_for_reason(&cluster, "push_failing", false);
    has_metric(&cluster, "rustchat_push_requests_total{result=\"accepted\"} 1");
}

#[test]
#[ignore = "slow: tests/all"]
fn each_server_that_could_not_send_is_named() {
    let service = PushService::start();
    let host = service.host();
    let mut cluster = Cluster::setup().option("--push-hosts", &host).of(3);
    cluster.node(1).start(&["--push", "--https-roots", service.roots().to_str().unwrap()]);
    cluster.node(2).start(&["--push"]);
    cluster.node(3).start(&[]);
    cluster.newest_format();
    service.subscribe_on(&mut Device::register(&cluster, 1, "bob"));
    wait_for_reason(&cluster, "push_missing", true);
    let printed = ends(&cluster.rustchat(&["push", "status"]), 1);
    for line in ["1 reaches HOST", "2 DOES NOT REACH HOST", "3 has push off"] {
        assert!(printed.contains(&line.replace("HOST", &host)), "{printed}");
    }
    cluster.kill(3);
    assert!(ends(&cluster.rustchat(&["push", "status"]), 1).contains("3 does not answer"));
}

#[test]
#[ignore = "slow: tests/all"]
fn no_report_has_an_endpoint_or_a_key_and_a_restore_says_that_push_is_paused() {
    let service = PushService::start();
    let mut cluster = single(service.serves(Cluster::setup()));
    let [mut alice, mut bob] = ["alice", "bob"].map(|name| Device::register(&cluster, 1, name));
    let phone = service.subscribe_on(&mut bob);
    let mut topic = service.topic("SECRET-topic").endpoint;
    topic.auth.0 = b"SECRET-token".to_vec();
    alice.subscribe(&topic).unwrap();
    service.answers(Answer::Status(503));
    alice.tell(&bob, "are you there?");
    wait_for_reason(&cluster, "push_failing", true);

    alice.tell(&bob, "[!urgent] still open");

    let mut printed = ends(&cluster.rustchat(&["push", "status", "--json"]), 1);
    for line in ["user export bob", "backup create --out it", "events"] {
        printed += &cluster.done(&line.split(' ').collect::<Vec<_>>());
    }
    std::fs::write(cluster.home().join("log"), cluster.log(1)).unwrap();
    cluster.rustchat(&["support-bundle", "--within", "30s", "--log", "log", "--out", "bundle"]);
    let tar = Command::new("tar").arg("-xOzf").arg(cluster.home().join("bundle")).output();
    printed += &ends(&tar.unwrap(), 0);
    assert!(printed.contains("push_failing") && printed.contains("settings in force"));
    cluster.kill(1);
    printed += &ends(&cluster.node(1).check(&["--dump"]), 0);

    let state =
        latest_state(survey(&DataLocation::Directory(cluster.node(1).data.clone())).unwrap());
    // The private number of a P-256 key in PKCS #8.
    let private_key = &state.meta().push.key.0[36..68];
    for secret in [b"SECRET".as_slice(), &phone.endpoint.auth.0, private_key] {
        let numbers = format!("{secret:?}").replace(['[', ']'], "");
        for form in [secret.escape_ascii().to_string(), hex::encode(secret), numbers] {
            assert_eq!(printed.lines().find(|line| line.contains(&form)), None);
        }
    }

    let backup = cluster.home().join("it");
    let restored = ends(&cluster.node(1).restore(backup, &["--move-aside", "--successor"]), 0);
    assert!(restored.contains("push is paused") && restored.contains("`rustchat push resume`"));
    assert!(restored.contains("urgent messages from alice were paging"), "{restored}");
}

#[test]
#[ignore = "slow: tests/all"]
fn whoever_logs_out_a_device_with_a_subscription_is_warned() {
    let service = PushService::start();
    let cluster = single(service.serves(Cluster::setup()));
    for line in [
        "user rename ann anna",
        "user reset-password ben",
        "user reset-password cyd --link",
        "user revoke dan --all",
    ] {
        let args: Vec<_> = line.split(' ').collect();
        service.subscribe_on(&mut Device::register(&cluster, 1, args[2]));
        let warning = ends(&cluster.rustchat(&args), 0);
        assert!(warning.contains("pages may not reach them"), "{line}: {warning}");
    }
    assert!(!ends(&cluster.rustchat(&["user", "rename", "anna", "ann"]), 0).contains("warning"));

    let dan = cluster.person("dan").known();
    let is_warned =
        || ends(&dan.run(&["--send", "ann"], &["hi"]), 0).contains("subscription has ended");
    assert!(is_warned());
    ends(&dan.command("ntfy", &["off"]), 0);
    assert!(!is_warned());

    let mut laptop = Device::register_with_details(&cluster, 1, "eve");
    let eve = cluster.person("eve");
    let [first, second] = [(); 2].map(|()| {
        let mut phone = Device::log_in(&cluster, 1, &eve);
        service.subscribe_on(&mut phone);
        phone.raw.device
    });
    let warning = ends(&eve.known().command("devices", &["revoke", &first.to_string()]), 0);
    assert!(warning.contains("received your push notifications"), "{warning}");
    laptop.raw.send(&Request::Revoke { request: 1, device: second, with_descendants: false });
    laptop.raw.until("the warning", |reply| match reply {
        Reply::Warning { text, .. } => text.contains("your push notifications").then_some(()),
        _ => None,
    });
}

//! `status` names the cause of ordinary states, and commands print them as JSON.

use super::{SOON, Site};
use crate::harness::{ends, signal, wait_until};
use serde_json::json;

#[test]
#[ignore = "slow: tests/all"]
fn status_says_who_is_awaited_at_the_first_start_and_after_a_restore() {
    let mut site = Site::of(3, "0");
    for node_id in [1, 2] {
        site.spawn(node_id, site.on(node_id, "serve"));
    }
    site.shows(1, "status", "west: not created yet; 2 of 3 servers have started");
    site.shows(1, "status", "created once all servers run");
    site.shows(1, "dash --once", "not created yet");
    assert_eq!(site.json(1, 2, "status")["cause"], "not_created");
    site.spawn(3, site.on(3, "serve"));
    assert!(site.json(1, 0, "status --wait healthy")["cluster"]["id"].is_string());

    let made = site.json(1, 0, "backup create --out west.backup");
    (1..=3).for_each(|node_id| site.stop(node_id));
    let restored = site.json(1, 0, "backup restore west.backup --successor --move-aside");
    assert_eq!(restored["backup"]["cluster"], made["cluster"]);
    let [old, new] = [&made, &restored].map(|json| json["cluster"]["id"].as_str().unwrap());
    (1..=3).for_each(|node_id| site.edit(&format!("etc-{node_id}/nodes.conf"), old, new));
    site.start(&[1]);
    for node_id in [2, 3] {
        site.shows(1, "status", "west: degraded (not_joined)");
        site.spawn(node_id, site.on(node_id, "serve --rejoin"));
        site.shows(1, "status", &format!("{node_id} of {node_id} servers are up"));
    }
    site.shows(1, "status", "all is well");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_reload_that_fails_is_shown_until_one_succeeds() {
    let mut site = Site::of(1, "0");
    site.start(&[1]);
    site.append("etc-1/rustchat.toml", "capacty = 4");
    signal(site.servers[&1].id(), "HUP");
    site.shows(1, "status", "degraded (reload_failed)");
    assert!(site.run(1, 75, "status --wait settled --within 1s").contains("config check"));
    let checked = site.json(1, 78, "config check");
    assert!(checked["errors"][0].as_str().unwrap().contains("capacity"), "{checked}");

    site.edit("etc-1/rustchat.toml", "capacty", "capacity");
    signal(site.servers[&1].id(), "HUP");
    site.shows(1, "status", "all is well");
    assert_eq!(site.json(1, 0, "status")["nodes"][0]["shards"]["capacity"], 4);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_snapshot_has_its_time_and_the_tools_for_stopped_servers_print_json() {
    let mut site = Site::of(1, "0");
    site.append("etc-1/rustchat.toml", "snapshot_log_bytes = \"4KiB\"");
    site.start(&[1]);
    let before = jiff::Timestamp::now() - jiff::SignedDuration::from_secs(1);
    let long = "x".repeat(2000);
    ends(&site.person("alice").run(&["--send", "alice"], &[long.as_str(); 3]), 0);
    wait_until(SOON, "a snapshot is built", || {
        let status = site.on(1, "status --json").output().unwrap().stdout;
        let status: serde_json::Value = serde_json::from_slice(&status).unwrap();
        let at: jiff::Timestamp = status["nodes"][0]["snapshot"]["at"].as_str()?.parse().unwrap();
        (before..=jiff::Timestamp::now()).contains(&at).then_some(())
    });
    site.stop(1);

    let checked = site.json(1, 0, "store check");
    assert_eq!([&checked["messages"], &checked["damage"]], [&json!(3), &json!(null)]);
    assert!(site.run(1, 64, "backup create --node 1 --out n1.backup").contains("--stopped"));
    assert_eq!(
        site.json(1, 0, "backup create --stopped --node 1 --out n1.backup")["offline"],
        true
    );
    assert_eq!(site.json(1, 0, "backup verify n1.backup")["counts"]["messages"], 3);
    assert_eq!(site.json(1, 1, "support-bundle --out bundle --timeout 1s")["file"], "bundle");
    let cluster = site.json(1, 0, "recover plan --out n1.plan")["cluster"].clone();
    let words =
        format!("recover quorum --plan n1.plan --accept-loss {}", cluster.as_str().unwrap());
    assert_eq!(site.json(1, 0, &words)["generation"], 2);
    let made = site.json(1, 0, "setup --cluster east --hosts 127.0.0.1");
    assert!(site.path(made["servers"][0]["archive"].as_str().unwrap()).is_file());

    // Without a configuration file, commands read the variables that `serve` reads.
    let mut check = site.on(1, "store check --nodes etc-1/nodes.conf");
    check.env("RUSTCHAT_CONFIG", "/dev/null").env("RUSTCHAT_DATA", site.path("the data/west/1"));
    assert!(ends(&check.output().unwrap(), 0).contains("messages       3"));
}

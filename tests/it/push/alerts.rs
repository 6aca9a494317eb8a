//! Paging for alerts that their sender does not identify.

use super::{Device, Phone, PushService, SOON};
use crate::harness::{Cluster, Stores, ends, over_every_store, texts, wait_until};
use crate::hooks::deliver;
use rustchat_chat::command::Attribute;
use rustchat_chat::ids::ConversationId;
use serde_json::json;
use std::net::SocketAddr;
use std::time::Duration;

over_every_store!(
    #[ignore = "slow: tests/all"]
    a_recovery_ends_only_the_page_with_its_description,
    #[ignore = "slow: tests/all"]
    a_copy_of_an_alert_pages_once_more_after_a_restore
);

/// A webhook with a long deduplication window that pages Bob.
struct Pager {
    bob: Device,
    phone: Phone,
    room: ConversationId,
    path: String,
    gateways: Vec<SocketAddr>,
    cluster: Cluster,
    _service: PushService,
}

impl Pager {
    fn start(stores: Stores, servers: u32) -> Self {
        let service = PushService::start();
        let mut cluster =
            service.serves(stores.setup()).option("--urgent-interval", "20s").of(servers);
        let gateways =
            (1..=servers).map(|id| crate::web::serve_page(&mut cluster, id, &[])).collect();
        cluster.newest_format();
        let mut bob = Device::register(&cluster, 1, "bob");
        let room = bob.create("ops", &mut []);
        let phone = service.subscribe_on(&mut bob);
        let url = cluster.done(&[
            "hook",
            "add",
            "ops",
            "--name",
            "pager",
            "--mention",
            "bob",
            "--urgent",
        ]);
        let path = format!("{}?window=14000", url[url.find("/hooks/").unwrap()..].trim());
        Self { bob, phone, room, path, gateways, cluster, _service: service }
    }

    /// Sends the body to all servers at once, and then a late copy.
    fn post(&self, body: &str) {
        let path = &self.path;
        std::thread::scope(|scope| {
            for gateway in &self.gateways {
                scope.spawn(move || deliver(*gateway, path, "", body));
            }
        });
        deliver(self.gateways[0], path, "", body);
    }

    fn transcript(&self) -> String {
        texts(&self.cluster.person("bob").known().command("export", &["#ops"])).0
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn an_identical_request_with_unlisted_alerts_pages_once_after_each_acknowledgement() {
    let mut pager = Pager::start(Stores::Embedded, 3);
    let alert =
        json!({ "labels": { "alertname": "HostDown" }, "startsAt": "2030-01-01T00:00:00Z" });
    let truncated =
        json!({ "groupKey": "g", "status": "firing", "alerts": [alert], "truncatedAlerts": 4 })
            .to_string();
    let counted = "[FIRING:3] HostDown";
    let conversation = pager.room;
    for (pages, body) in (1..).zip([&truncated, &truncated, &truncated, counted, counted]) {
        let seq = pager.bob.say(conversation, "watching").next();
        pager.post(body);
        assert!(pager.phone.wait_for(pages)[pages - 1].title().starts_with("URGENT"));
        pager.bob.set(Attribute::Acknowledge { conversation, seq }).unwrap();
    }
    let transcript = pager.transcript();
    assert_eq!(transcript.matches("**pager**").count(), 5, "{transcript}");
}

#[test]
#[ignore = "slow: tests/all"]
fn an_export_quotes_an_acknowledged_alert_from_before_its_start() {
    let mut pager = Pager::start(Stores::Embedded, 1);
    let conversation = pager.room;
    let seq = pager.bob.say(conversation, "watching").next();
    pager.post("[FIRING] db1 is full");
    pager.phone.wait_for_text("db1 is full");
    let since = (jiff::Timestamp::now() + Duration::from_millis(1)).to_string();
    let bob = pager.cluster.person("bob").known();
    let export =
        || texts(&bob.command("export", &["#ops", "--since", &since, "--format", "text"])).0;
    assert!(!export().contains("db1"));
    pager.bob.set(Attribute::Acknowledge { conversation, seq }).unwrap();
    let line = wait_until(SOON, "the export has the acknowledgement", || {
        export().lines().find(|line| line.contains("bob acknowledged")).map(str::to_owned)
    });
    assert!(line.contains("db1 is full") && line.contains("(pager, "), "{line}");
}

fn a_recovery_ends_only_the_page_with_its_description(stores: Stores) {
    let pager = Pager::start(stores, 1);
    for host in ["db1", "db2"] {
        pager.post(&format!("[FIRING:1] HostDown\n{host} down"));
        assert!(pager.phone.wait_for_text(host).title().starts_with("URGENT"));
    }
    pager.post("[RESOLVED] HostDown\ndb1 down");
    assert!(!pager.transcript().contains("recovery"));
    // Only a page that is still open is stopped with a caution.
    pager.post("[RESOLVED] HostDown\nreplies to pings");
    let push = pager.phone.wait_for_text("without paging you");
    assert!(push.title().starts_with("CHECK") && push.body().ends_with("db2 down"), "{push:?}");
}

fn a_copy_of_an_alert_pages_once_more_after_a_restore(stores: Stores) {
    let mut pager = Pager::start(stores, 1);
    pager.post("[FIRING] db1 is full");
    pager.phone.wait_for_text("db1 is full");
    let cluster = &mut pager.cluster;
    cluster.done(&["backup", "create", "--out", "paging.backup"]);
    cluster.kill(1);
    ends(&cluster.node(1).restore("paging.backup", &["--move-aside", "--successor"]), 0);
    crate::web::serve_page(cluster, 1, &[]);
    cluster.leader();
    cluster.done(&["push", "resume"]);
    let before = pager.phone.pushes().len();
    pager.post("[FIRING] db1 is full");
    wait_until(SOON, "the alert pages again", || {
        let pushes = pager.phone.pushes();
        pushes[before..].iter().any(|push| push.title().starts_with("URGENT")).then_some(())
    });
    let transcript = pager.transcript();
    assert_eq!(transcript.matches("**pager**").count(), 2, "{transcript}");
}

#[test]
#[ignore = "slow: tests/all"]
fn an_escalation_pages_and_revoking_its_webhook_tells_the_administrator_and_the_owner() {
    let pager = Pager::start(Stores::Embedded, 1);
    for level in ["WARNING", "CRITICAL"] {
        pager.post(&format!("[{level}] Disk db1"));
        assert!(pager.phone.wait_for_text(level).title().starts_with("URGENT"));
    }
    let (_, warning) = texts(&pager.cluster.rustchat(&["hook", "revoke", "pager"]));
    assert!(warning.contains("have stopped paging"), "{warning}");
    let push = pager.phone.wait_for_text("Nobody has acknowledged");
    // Deleting the message would not withdraw a quote from this notification.
    assert!(push.title().starts_with("UNANSWERED") && !push.text.contains("db1"), "{push:?}");
}

#[test]
#[ignore = "slow: tests/all"]
fn every_admin_command_that_stops_a_page_says_so() {
    for command in [
        &["user", "disable", "pager"][..],
        &["user", "delete", "pager", "--yes"],
        &["user", "revoke", "pager", "--all"],
        &["rooms", "archive", "ops"],
        &["rooms", "role", "ops", "pager", "banned"],
        &["rooms", "delete", "ops", "--yes"],
    ] {
        let pager = Pager::start(Stores::Embedded, 1);
        pager.post("[FIRING] db1 is full");
        pager.phone.wait_for_text("db1 is full");
        let run = |words: &[&str]| ends(&pager.cluster.rustchat(words), 0);
        assert!(!run(&["rooms", "set", "ops", "--topic", "disks"]).contains("stopped paging"));
        let printed = run(command);
        assert!(printed.contains("from pager to #ops have stopped"), "{command:?}: {printed}");
    }
}

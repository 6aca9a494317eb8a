//! Teams and going off duty, and what scripts and `status` say about people who cannot be paged.

use super::{Device, PushService, SOON, single};
use crate::harness::{Cluster, Stores, ends, over_every_store, texts, wait_until};
use crate::hooks::request;
use serde_json::{Value, json};

over_every_store!(
    #[ignore = "slow: tests/all"]
    a_bot_changes_the_shift_and_teams_and_absences_survive_a_restart
);

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

fn a_bot_changes_the_shift_and_teams_and_absences_survive_a_restart(stores: Stores) {
    let service = PushService::start();
    let mut cluster = single(service.serves(stores.setup()));
    let [mut alice, mut bob, _] =
        ["alice", "bob", "carol"].map(|name| Device::register(&cluster, 1, name));
    alice.create("ops", &mut [&mut bob]);
    let phone = service.subscribe_on(&mut bob);
    cluster.done(&words("team set oncall alice"));
    cluster.fails(5, &words("user add oncall"));

    let token = cluster.done(&words("bot add rota"));
    let rota = cluster.person("rota").known().with_password(token.trim());
    let set = |members: &[&str]| {
        let chat = rota.chat(members);
        let mut command = cluster.program();
        command.args(["team", "set", "oncall"]).args(chat.get_args().skip(1)).output().unwrap()
    };
    ends(&set(&["bob"]), 5);
    cluster.done(&words("team allow oncall rota"));
    let warning = ends(&set(&["bob", "carol"]), 0);
    assert!(warning.contains("cannot page carol (no push)"), "{warning}");
    let error = ends(&set(&["alice", "bobb"]), 64);
    assert!(error.contains("bobb is unknown"), "{error}");
    let [alice, bob] = ["alice", "bob"].map(|name| cluster.person(name).known());
    ends(&bob.command("offduty", &["3d"]), 0);

    cluster.kill(1);
    cluster.up(1);
    cluster.leader();
    let list: Value = serde_json::from_str(&cluster.done(&words("team list --json"))).unwrap();
    assert_eq!(list["teams"][0]["members"], json!(["bob", "carol"]));
    let page = |text, code| {
        ends(&alice.run(&words("--send #ops --urgent --require-paged"), &[text]), code)
    };
    let warning = page("@oncall while you are away", 1);
    assert!(warning.contains("bob (away until "), "{warning}");
    assert!(warning.contains("carol (not in the room)"), "{warning}");
    // A user who returns while the message is still open is paged for it.
    wait_until(SOON, "the message has ended", || {
        let (transcript, _) = texts(&alice.command("export", &["#ops"]));
        transcript.contains("got no answer from bob").then_some(())
    });
    ends(&bob.command("offduty", &["off"]), 0);
    page("@bob welcome back", 0);
    phone.wait_for_text("welcome back");
    assert!(phone.pushes().iter().all(|push| !push.text.contains("while you are away")));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_webhook_that_can_page_nobody_pages_the_owner_and_is_reported() {
    let service = PushService::start();
    let mut cluster = service.serves(Cluster::setup()).of(1);
    let web = crate::web::serve_page(&mut cluster, 1, &[]);
    cluster.newest_format();
    let [mut alice, mut bob] = ["alice", "bob"].map(|name| Device::register(&cluster, 1, name));
    alice.create("ops", &mut [&mut bob]);
    let [owners_phone, _] = [&mut alice, &mut bob].map(|it| service.subscribe_on(it));
    cluster.done(&words("team set oncall bob"));
    let url = cluster.done(&words("hook add ops --name pager --mention oncall --urgent"));
    let path = url[url.find("/hooks/").unwrap()..].trim();
    let wait_for_gauge = |count: u32| {
        let line = format!("rustchat_hooks_paging_nobody {count}");
        wait_until(SOON, &line, || {
            let (_, page) = crate::operators::get(cluster.admin(1), "/metrics").unwrap();
            page.lines().any(|found| found == line).then_some(())
        });
    };
    wait_for_gauge(0);

    let warning = ends(&cluster.rustchat(&words("user disable bob")), 0);
    assert!(warning.contains("webhook pager in #ops pages nobody"), "{warning}");
    wait_for_gauge(1);
    let (status, _) = texts(&cluster.rustchat(&["status"]));
    assert!(status.contains("degraded (hook_pages_nobody)"), "{status}");
    assert!(status.contains("pages nobody: bob (disabled); it falls back on alice"), "{status}");
    request(web, &format!("POST {path}"), "Connection: close\r\n", "db1 is down").unwrap();
    assert!(owners_phone.wait_for_text("db1 is down").title().starts_with("URGENT: "));

    cluster.done(&words("team set oncall alice"));
    wait_for_gauge(0);
    cluster.done(&words("rooms archive ops"));
    wait_for_gauge(1);
    assert!(ends(&cluster.rustchat(&["status"]), 1).contains("pages nobody: it cannot post"));
    cluster.done(&words("hook revoke pager"));
    wait_for_gauge(0);
}

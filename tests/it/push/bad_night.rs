//! A bad night on call, with the real Alertmanager and the real ntfy.

use super::ntfy_server::Ntfy;
use crate::harness::{ChatProcess, Cluster, Guard, Person, Stores, ends, texts, wait_until, watch};
use crate::hooks::{create_ops, daemon, request};
use serde_json::{Value, json};
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

const ROUND: Duration = Duration::from_secs(12);
const DEADLINE: Duration = Duration::from_secs(120);

#[derive(Clone, Copy)]
enum State {
    Firing,
    Resolved,
}

#[test]
#[ignore = "needs Alertmanager and ntfy: tests/all"]
fn on_the_embedded_store() {
    every_alert_reaches_a_person(Stores::Embedded);
}

#[cfg(feature = "mongodb")]
#[test]
#[ignore = "needs a MongoDB server and Alertmanager and ntfy: tests/all"]
fn on_mongodb() {
    every_alert_reaches_a_person(Stores::Mongo);
}

/// Alice owns `#ops`, whose webhook pages `@oncall`. Each person's topic is their name.
struct Night {
    room: ChatProcess,
    _alertmanager: Guard,
    alertmanager: SocketAddr,
    alice: Person,
    bob: Person,
    carol: Person,
    carols_token: String,
    cluster: Cluster,
    ntfy: Ntfy,
}

impl Night {
    fn begin(stores: Stores) -> Self {
        let ntfy = Ntfy::start("auth-file: users.db\nauth-default-access: read-only");
        ntfy.administer(&["user", "add", "--role=admin", "chat"]);
        let interval = format!("{}s", ROUND.as_secs());
        let mut cluster = ntfy.allow(stores.setup()).option("--urgent-interval", &interval).of(3);
        let gateways = [1, 2, 3].map(|id| format!("{}:7443", cluster.host(id)));
        for (id, gateway) in (1..).zip(&gateways) {
            cluster.node(id).start(&["--hooks", gateway]);
        }
        create_ops(&cluster);
        let [(alice, _), (bob, _), (carol, carols_token)] = ["alice", "bob", "carol"].map(|name| {
            let person = cluster.person(name);
            person.send("#ops", &[]);
            let added = ntfy.administer(&["token", "add", "chat"]);
            let token = added.split_whitespace().find(|word| word.starts_with("tk_")).unwrap();
            let file = cluster.home().join("ntfy.token");
            std::fs::write(&file, token).unwrap();
            let words = [
                "subscribe",
                &ntfy.url(name),
                "--with-text",
                "--token-file",
                file.to_str().unwrap(),
            ];
            ends(&person.command("ntfy", &words), 0);
            (person, token.to_owned())
        });
        cluster.done(&["team", "set", "oncall", "bob"]);
        let url = cluster.done(&[
            "hook",
            "add",
            "ops",
            "--name",
            "pager",
            "--mention",
            "oncall",
            "--urgent",
        ]);
        let path = url[url.find("/hooks/").unwrap()..].trim();
        let hooks = gateways.map(|gateway| json!({ "url": format!("http://{gateway}{path}") }));
        let config = json!({
            "route": {
                "receiver": "chat",
                "group_by": ["alertname"],
                "group_wait": "100ms",
                "group_interval": "300ms",
            },
            "receivers": [{ "name": "chat", "webhook_configs": hooks }],
        });
        let alertmanager = SocketAddr::from((cluster.elsewhere(0), 9093));
        let listen = format!("--web.listen-address={alertmanager}");
        let options = [&listen, "--cluster.listen-address=", "--storage.path=am"];
        let process = daemon(cluster.home(), "prometheus-alertmanager", &config, &options);
        wait_until(DEADLINE, "Alertmanager listens", || TcpStream::connect(alertmanager).ok());
        Self {
            room: alice.tail(),
            _alertmanager: process,
            alertmanager,
            alice,
            bob,
            carol,
            carols_token,
            cluster,
            ntfy,
        }
    }

    /// Tells Alertmanager the state of these hosts in each group, and waits for the groups' messages.
    fn report(&self, groups: &[&str], hosts: &[&str], state: State) {
        let before = self.room.messages().len();
        let now = jiff::Timestamp::now().to_string();
        let ends_at = match state {
            State::Firing => "2100-01-01T00:00:00Z",
            State::Resolved => &now,
        };
        let alert = |group, host| {
            let labels = json!({ "alertname": group, "instance": host });
            json!({ "labels": labels, "startsAt": now, "endsAt": ends_at })
        };
        let alerts: Value = groups
            .iter()
            .flat_map(|group| hosts.iter().map(move |host| alert(group, host)))
            .collect();
        let headers = "Content-Type: application/json\r\nConnection: close\r\n";
        let answer =
            request(self.alertmanager, "POST /api/v2/alerts", headers, alerts.to_string()).unwrap();
        assert_eq!(answer.0, 200, "{answer:?}");
        wait_until(DEADLINE, "each group is posted", || {
            let new = self.room.messages().split_off(before);
            groups.iter().all(|group| new.iter().any(|it| it.text.contains(group))).then_some(())
        });
    }

    fn pages(&self, name: &str, text: &str) -> usize {
        let is_meant =
            |push: &&Value| push["priority"] == 5 && push["message"].to_string().contains(text);
        self.ntfy.messages(name).iter().filter(is_meant).count()
    }

    #[track_caller]
    fn wait_for_pages(&self, name: &str, text: &str, count: usize) {
        wait_until(DEADLINE, &format!("{name} has {count} pages about {text}"), || {
            (self.pages(name, text) >= count).then_some(())
        });
    }

    /// Replies to the newest urgent message with this text.
    fn respond(&self, person: &Person, text: &str, response: &str) {
        let page = self
            .room
            .messages()
            .into_iter()
            .rfind(|it| it.text.starts_with("[!urgent]") && it.text.contains(text));
        ends(&person.run(&["--send", "#ops", "--reply-to", &page.unwrap().id], &[response]), 0);
    }

    fn flapping(&self) {
        for _ in 0..22 {
            self.report(&["SlowPage"], &["web1"], State::Firing);
            self.report(&["SlowPage"], &["web1"], State::Resolved);
        }
        self.report(&["HostDown"], &["test1"], State::Firing);
        self.wait_for_pages("bob", "test1", 1);
        self.respond(&self.bob, "test1", "ack");
    }

    fn growing_group(&self) {
        self.report(&["HostDown"], &["db1"], State::Firing);
        self.wait_for_pages("bob", "db1", 1);
        self.respond(&self.bob, "db1", "on it");
        self.report(&["HostDown"], &["test1"], State::Resolved);
        let before = self.pages("bob", "");
        watch(ROUND + ROUND / 4, "a partial recovery pages nobody", || {
            match self.pages("bob", "") - before {
                0 => Ok(()),
                count => Err(format!("{count} pages")),
            }
        });
        self.report(&["HostDown"], &["db1"], State::Resolved);
    }

    /// 1,000 alerts in 100 groups, of which one outlasts the others.
    fn storm(&self) {
        let groups: Vec<_> = (100..200).map(|n| format!("Storm{n}")).collect();
        let mut groups: Vec<_> = groups.iter().map(String::as_str).collect();
        let hosts = ["a", "b", "c", "d", "e", "f", "g", "h", "i", "j"];
        let began = Instant::now();
        self.report(&groups, &hosts, State::Firing);
        let last = groups.remove(50);
        self.report(&groups, &hosts, State::Resolved);
        self.wait_for_pages("bob", last, self.pages("bob", last) + 1);
        let pages = self.pages("bob", "Storm") as u64;
        let rounds = began.elapsed().as_secs() / ROUND.as_secs() + 1;
        assert!(pages <= 4 + 5 * rounds, "{pages} pages in {rounds} rounds");
        self.report(&[last], &hosts, State::Resolved);
    }

    fn shift_change_and_failover(&mut self) {
        assert_eq!(self.pages("carol", ""), 0);
        self.cluster.done(&["team", "set", "oncall", "carol"]);
        self.report(&["DiskFull"], &["db2"], State::Firing);
        self.wait_for_pages("carol", "DiskFull", 1);
        let leader = self.cluster.leader().node_id;
        self.cluster.kill(leader);
        self.wait_for_pages("carol", "DiskFull", self.pages("carol", "DiskFull") + 1);
        self.respond(&self.carol, "DiskFull", "take");
        assert_eq!(self.pages("bob", "DiskFull"), 0);
    }

    fn revoked_token(&self) {
        assert_eq!(self.pages("alice", ""), 0);
        self.ntfy.administer(&["token", "remove", "chat", &self.carols_token]);
        self.report(&["SiteDown"], &["lb1"], State::Firing);
        self.wait_for_pages("alice", "SiteDown", 1);
        wait_until(DEADLINE, "status names her", || {
            texts(&self.cluster.rustchat(&["status"])).0.find("carol (push rejected)")
        });
        let (_, warning) =
            texts(&self.alice.run(&["--send", "#ops", "--urgent"], &["@oncall wake up"]));
        assert!(warning.contains("carol (push rejected)"), "{warning}");
    }
}

fn every_alert_reaches_a_person(stores: Stores) {
    let mut night = Night::begin(stores);
    night.flapping();
    night.growing_group();
    night.storm();
    night.cluster.same_state();
    night.shift_change_and_failover();
    night.revoked_token();
}

//! Raises one alert after the other, and checks that each pages the person on call until it is
//! resolved.

use super::servers::{ALL, Servers};
use super::{DEADLINE, Stop};
use crate::harness::{ends, wait_until};
use crate::hooks::request;
use crate::push::Ntfy;
use crate::web::web;
use serde_json::Value;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

/// The interval between the repeats of a page.
pub const ROUND: Duration = Duration::from_secs(4);
const TOPIC: &str = "oncall";
/// The priority that ntfy shows for a page.
const PAGE_PRIORITY: u8 = 5;

pub struct Pager<'a> {
    ntfy: &'a Ntfy,
    gateways: [SocketAddr; 3],
    path: String,
}

impl<'a> Pager<'a> {
    pub fn new(servers: &Servers, ntfy: &'a Ntfy) -> Self {
        let cluster = &servers.cluster;
        let bob = servers.person("bob");
        bob.send("#ops", &[]);
        ends(&bob.command("ntfy", &["subscribe", &ntfy.url(TOPIC), "--with-text"]), 0);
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
        let path = url[url.find("/hooks/").unwrap()..].trim().to_owned();
        Self { ntfy, gateways: ALL.map(|id| web(cluster, id)), path }
    }

    pub fn run(&self, stop: &Stop) {
        let mut alerts = 0;
        let mut longest = Duration::ZERO;
        while !stop.is_set() {
            alerts += 1;
            let text = format!("db{alerts} is down");
            self.post(&text);
            let accepted = Instant::now();
            self.wait_for_pages(&text, 1);
            longest = longest.max(accepted.elapsed());
            self.wait_for_pages(&text, 2);
            self.post(&format!("[RESOLVED] {text}"));
        }
        eprintln!("{alerts} alerts paged twice; the slowest first page took {longest:.1?}");
    }

    /// Retries on random servers until one has accepted the alert.
    fn post(&self, text: &str) {
        let response = wait_until(DEADLINE, &format!("a server accepts {text:?}"), || {
            let gateway = self.gateways[rand::random_range(..self.gateways.len())];
            let response = request(gateway, &format!("POST {}", self.path), "", text);
            response.ok().filter(|(status, _)| *status != 503)
        });
        assert_eq!(response, (200, "ok".to_owned()));
    }

    fn wait_for_pages(&self, text: &str, count: usize) {
        let is_meant = |push: &&Value| {
            push["priority"] == PAGE_PRIORITY && push["message"].to_string().contains(text)
        };
        wait_until(DEADLINE, &format!("{text:?} has paged {count} times"), || {
            let pushes = self.ntfy.messages_since(TOPIC, "10m");
            (pushes.iter().filter(is_meant).count() >= count).then_some(())
        });
    }
}

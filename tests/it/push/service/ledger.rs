//! Serves connections, and records what has arrived.

use super::http::Request;
use super::rules::{Subscriber, topic_of};
use parking_lot::{Condvar, Mutex};
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use serde_json::Value;
use std::collections::BTreeMap;
use std::io::{BufReader, Write};
use std::net::TcpStream;
use std::sync::Arc;
use std::time::Instant;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Answer {
    #[default]
    Accept,
    Status(u16),
    /// 429, with these seconds in `Retry-After`.
    RetryAfter(u64),
    Redirect(String),
    /// Neither delivers nor answers. The connection is closed when another answer is set.
    Hang,
    /// Delivers the push, but says so only when another answer is set.
    Hold,
}

#[derive(Clone, Debug)]
pub struct Push {
    /// The decrypted payload.
    pub text: String,
    /// Null for a line of IRC.
    pub json: Value,
    pub at: Instant,
    pub is_delivered: bool,
}

impl Push {
    pub fn title(&self) -> &str {
        self.json["notification"]["title"].as_str().or(self.json["title"].as_str()).unwrap()
    }

    pub fn body(&self) -> &str {
        self.json["notification"]["body"].as_str().or(self.json["message"].as_str()).unwrap()
    }

    pub fn receipt(&self) -> Option<&str> {
        self.json["notification"]["data"]["receipt"].as_str()
    }
}

/// Phones are known by the path and query of their URL, or by their topic.
#[derive(Default)]
pub struct Ledger {
    pub answer: Answer,
    pub subscribers: BTreeMap<String, Subscriber>,
    pub attempts: BTreeMap<String, Vec<Push>>,
    pub connections: usize,
    pub broken_rules: Vec<String>,
}

impl Ledger {
    /// Returns the status with which such a push is accepted.
    fn record(&mut self, request: &Request, host: &str) -> anyhow::Result<u16> {
        anyhow::ensure!(request.header("host") == Some(host), "the request names another host");
        let origin = format!("https://{host}");
        let (phone, text, status) = match self.subscribers.get_mut(&request.target) {
            Some(subscriber) => (request.target.clone(), subscriber.open(request, &origin)?, 201),
            None => (topic_of(request)?, String::from_utf8(request.body.clone())?, 200),
        };
        let json = serde_json::from_str(&text).unwrap_or_default();
        let is_delivered = matches!(self.answer, Answer::Accept | Answer::Hold);
        let push = Push { text, json, at: Instant::now(), is_delivered };
        self.attempts.entry(phone).or_default().push(push);
        Ok(status)
    }
}

#[derive(Default)]
pub struct Shared {
    pub ledger: Mutex<Ledger>,
    pub answer_changed: Condvar,
}

impl Shared {
    pub fn serve(&self, tls: Arc<ServerConfig>, socket: TcpStream) {
        self.ledger.lock().connections += 1;
        let host = socket.local_addr().unwrap().to_string();
        let mut stream =
            BufReader::new(StreamOwned::new(ServerConnection::new(tls).unwrap(), socket));
        while let Some(head) = Request::read(&mut stream).and_then(|it| self.answer(&it, &host)) {
            let answer = format!("HTTP/1.1 {head}\r\ncontent-length: 0\r\n\r\n");
            // The server may have been killed, which the next read notices.
            drop(stream.get_mut().write_all(answer.as_bytes()));
        }
    }

    /// The status with further headers; `None` closes the connection.
    fn answer(&self, request: &Request, host: &str) -> Option<String> {
        if request.method != "POST" {
            return Some("404 Not Found".to_owned());
        }
        let mut ledger = self.ledger.lock();
        let accepted = match ledger.record(request, host) {
            Ok(status) => status,
            Err(rule) => {
                ledger.broken_rules.push(rule.to_string());
                return Some("400 Bad Request".to_owned());
            }
        };
        let answer = ledger.answer.clone();
        if matches!(answer, Answer::Hang | Answer::Hold) {
            self.answer_changed.wait_while(&mut ledger, |ledger| ledger.answer == answer);
        }
        match answer {
            Answer::Accept | Answer::Hold => Some(format!("{accepted} OK")),
            Answer::Status(status) => Some(format!("{status} Refused")),
            Answer::RetryAfter(seconds) => Some(format!("429 Later\r\nretry-after: {seconds}")),
            Answer::Redirect(url) => Some(format!("307 Moved\r\nlocation: {url}")),
            Answer::Hang => None,
        }
    }
}

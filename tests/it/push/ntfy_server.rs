//! The server of the ntfy project, on loopback.

use super::SOON;
use crate::harness::{Guard, Setup, block_on, ends, texts, wait_until};
use crate::support::subnet::Subnet;
use bytes::Bytes;
use hyper::Request;
use rustchat_net::https::{HttpsClient, RequestLimits};
use serde_json::Value;
use std::net::TcpStream;
use std::process::{Command, Stdio};
use tempfile::TempDir;

pub struct Ntfy {
    pub host: String,
    pub client: HttpsClient,
    _process: Guard,
    home: TempDir,
    _subnet: Subnet,
}

impl Ntfy {
    /// `more` has further lines for its configuration file.
    pub fn start(more: &str) -> Self {
        let subnet = Subnet::take();
        let ip = subnet.host(1);
        let host = format!("{ip}:8443");
        let home = tempfile::tempdir().unwrap();
        let pem = home.path().join("ntfy.pem");
        let own = rcgen::generate_simple_self_signed([ip.to_string()]).unwrap();
        std::fs::write(&pem, own.cert.pem() + &own.signing_key.serialize_pem()).unwrap();
        let settings = format!(
            "listen-http: {ip}:8080\nlisten-https: {host}\ncert-file: ntfy.pem\n\
             key-file: ntfy.pem\nvisitor-request-limit-burst: 100000\n{more}\n"
        );
        std::fs::write(home.path().join("ntfy.yml"), settings).unwrap();
        let mut ntfy = Command::new("ntfy");
        ntfy.args(["serve", "--config", "ntfy.yml"]).current_dir(&home).stderr(Stdio::null());
        let process = Guard(ntfy.spawn().unwrap());
        wait_until(SOON, "ntfy listens", || TcpStream::connect(&host).ok());
        let client = HttpsClient::new(Some(&pem), None).unwrap();
        Self { host, client, _process: process, home, _subnet: subnet }
    }

    /// Lets a cluster push to this server.
    pub fn allow(&self, setup: Setup) -> Setup {
        let pem = self.home.path().join("ntfy.pem");
        setup
            .variable("RUSTCHAT_PUSH", "true")
            .option("--push-hosts", &self.host)
            .option("--push-delay", "300ms")
            .option("--https-roots", pem.to_str().unwrap())
    }

    pub fn url(&self, topic: &str) -> String {
        format!("https://{}/{topic}", self.host)
    }

    pub fn messages(&self, topic: &str) -> Vec<Value> {
        self.messages_since(topic, "all")
    }

    /// `since` is an age, such as `10m`.
    pub fn messages_since(&self, topic: &str, since: &str) -> Vec<Value> {
        let url = format!("{}/json?poll=1&since={since}", self.url(topic));
        let poll = Request::get(url).body(Bytes::new()).unwrap();
        let limits = RequestLimits { time: SOON, answer_bytes: 1 << 20 };
        let lines = block_on(self.client.send(poll, limits)).unwrap().into_body();
        serde_json::Deserializer::from_slice(&lines).into_iter().map(Result::unwrap).collect()
    }

    /// Runs one of ntfy's admin commands, and returns all its output.
    pub fn administer(&self, words: &[&str]) -> String {
        let mut ntfy = Command::new("ntfy");
        ntfy.args(words).env("NTFY_CONFIG_FILE", "ntfy.yml").env("NTFY_PASSWORD", "secret");
        let output = ntfy.current_dir(&self.home).output().unwrap();
        ends(&output, 0);
        let (out, error) = texts(&output);
        out + &error
    }
}

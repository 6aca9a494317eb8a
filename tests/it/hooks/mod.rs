//! Webhooks and bots. This file has a cluster with a hook and a reader of its room.

mod attachments;
mod bots;
mod calls;
mod ports;
mod posts;
mod senders;
mod settings;
mod stuck_server;

use crate::harness::{ChatProcess, Cluster, wait_until};
use crate::rooms::create;
use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

pub use senders::daemon;

const SOON: Duration = Duration::from_secs(15);
const PORT: u16 = 7443;
const ALERT: &str = include_str!("payloads/alertmanager.json");
const ALERT_TEXT: &str = include_str!("payloads/alertmanager.txt").trim_ascii_end();

/// Creates `#ops` once the cluster has the newest format.
pub fn create_ops(cluster: &Cluster) {
    wait_until(SOON, "all servers use the newest format", || {
        let mut formats = cluster.status().into_iter().map(|node| node.json["format"].clone());
        formats.all(|it| it.is_object() && it["current"] == it["known"]).then_some(())
    });
    create(cluster, &["ops"]);
}

struct Hooked {
    /// Prints `#ops`.
    reader: ChatProcess,
    cluster: Cluster,
    /// What `hook add` printed, and its path.
    url: String,
    path: String,
}

impl Hooked {
    fn start(mut cluster: Cluster) -> Self {
        cluster.node_ids().into_iter().for_each(|id| start_server(&mut cluster, id));
        create_ops(&cluster);
        let alice = cluster.person("alice");
        alice.send("#ops", &[]);
        let url = cluster.done(&["hook", "add", "#ops", "--name", "alerts"]).trim().to_owned();
        let path = url[url.find("/hooks/").unwrap()..].to_owned();
        Self { reader: alice.tail(), cluster, url, path }
    }

    fn address(&self, node_id: u32) -> SocketAddr {
        (self.cluster.host(node_id), PORT).into()
    }

    fn post(&self, node_id: u32, body: &str) -> (u16, String) {
        request(self.address(node_id), &format!("POST {}", self.path), "", body).unwrap()
    }

    fn deliver(&self, node_id: u32, body: &str) {
        deliver(self.address(node_id), &self.path, "", body);
    }

    /// All messages of the room. A last one shows that no other is on its way.
    fn texts(&self, node_id: u32) -> Vec<String> {
        self.deliver(node_id, "the end");
        wait_until(SOON, "the last post arrives", || {
            let mut messages = self.reader.messages();
            assert!(messages.iter().all(|message| message.from == "alerts"), "{messages:?}");
            messages.pop().filter(|last| last.text == "the end")?;
            Some(messages.into_iter().map(|message| message.text).collect())
        })
    }
}

fn start_server(cluster: &mut Cluster, node_id: u32) {
    let address = format!("{}:{PORT}", cluster.host(node_id));
    cluster.node(node_id).start(&["--hooks", &address]);
}

/// Returns the status and the body of the answer.
pub fn request(
    to: SocketAddr,
    line: &str,
    headers: &str,
    body: impl AsRef<[u8]>,
) -> io::Result<(u16, String)> {
    let body = body.as_ref();
    let mut stream = TcpStream::connect(to)?;
    stream.set_read_timeout(Some(4 * SOON))?;
    let headers = format!("Host: {to}\r\n{headers}Content-Length: {}", body.len());
    let head = format!("{line} HTTP/1.1\r\n{headers}\r\n\r\n");
    stream.write_all(&[head.as_bytes(), body].concat())?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer)?;
    let (head, body) = answer.split_once("\r\n\r\n").ok_or(io::ErrorKind::UnexpectedEof)?;
    Ok((head[9..12].parse().unwrap(), body.to_owned()))
}

/// Posts a body, and returns the response's warning.
pub fn warning(to: SocketAddr, path: &str, body: &str) -> String {
    let mut stream = TcpStream::connect(to).unwrap();
    stream.set_read_timeout(Some(SOON)).unwrap();
    let headers = format!("Host: chat\r\nContent-Length: {}", body.len());
    write!(stream, "POST {path} HTTP/1.1\r\n{headers}\r\n\r\n{body}").unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).unwrap();
    assert!(response.ends_with("\nok"), "{response}");
    response.lines().filter_map(|line| line.strip_prefix("rustchat-warning: ")).collect()
}

/// Repeats a request as Alertmanager does: after a 503 or a lost connection.
pub fn deliver(to: SocketAddr, path: &str, headers: &str, body: &str) {
    let answer = wait_until(SOON, "the post is taken", || {
        request(to, &format!("POST {path}"), headers, body).ok().filter(|answer| answer.0 != 503)
    });
    assert_eq!(answer, (200, "ok".to_owned()));
}

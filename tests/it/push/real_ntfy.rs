//! The server of the ntfy project receives pushes.

use super::{SOON, single};
use crate::harness::{Cluster, Guard, block_on, ends, wait_until};
use crate::support::subnet::Subnet;
use bytes::Bytes;
use hyper::Request;
use rustchat_net::https::{HttpsClient, RequestLimits};
use serde_json::Value;
use std::net::TcpStream;
use std::process::{Command, Stdio};

#[test]
#[ignore = "needs ntfy: tests/all"]
fn ntfy_receives_a_message_without_its_text_and_an_urgent_one_with_the_highest_priority() {
    let subnet = Subnet::take();
    let ip = subnet.host(1);
    let host = format!("{ip}:8443");
    let home = tempfile::tempdir().unwrap();
    let pem = home.path().join("ntfy.pem");
    let own = rcgen::generate_simple_self_signed([ip.to_string()]).unwrap();
    std::fs::write(&pem, own.cert.pem() + &own.signing_key.serialize_pem()).unwrap();
    let settings = format!(
        "listen-http: {ip}:8080\nlisten-https: {host}\ncert-file: ntfy.pem\nkey-file: ntfy.pem\n\
         visitor-request-limit-burst: 10000\n"
    );
    std::fs::write(home.path().join("ntfy.yml"), settings).unwrap();
    let mut ntfy = Command::new("ntfy");
    ntfy.args(["serve", "--config", "ntfy.yml"]).current_dir(&home).stderr(Stdio::null());
    let _ntfy = Guard(ntfy.spawn().unwrap());
    wait_until(SOON, "ntfy listens", || TcpStream::connect(&host).ok());

    let setup = Cluster::setup().variable("RUSTCHAT_PUSH", "true").option("--push-hosts", &host);
    let cluster = single(
        setup.option("--push-delay", "300ms").option("--https-roots", pem.to_str().unwrap()),
    );
    let [alice, bob] = ["alice", "bob"].map(|name| cluster.person(name));
    let topic = format!("https://{host}/a-topic-that-only-bob-knows");
    bob.register();
    ends(&bob.command("ntfy", &["subscribe", &topic]), 0);
    let client = HttpsClient::new(Some(&pem), None).unwrap();
    let received = |index| -> Value {
        wait_until(SOON, "ntfy has the message", || {
            let poll = Request::get(format!("{topic}/json?poll=1")).body(Bytes::new()).unwrap();
            let limits = RequestLimits { time: SOON, answer_bytes: 1 << 16 };
            let lines = block_on(client.send(poll, limits)).unwrap().into_body();
            serde_json::from_slice(lines.split(|byte| *byte == b'\n').nth(index)?).ok()
        })
    };

    alice.send("bob", &["the disk is full"]);
    let plain = received(0);
    assert!(!plain.to_string().contains("the disk") && plain["priority"] != 5, "{plain}");
    ends(&alice.run(&["--send", "bob", "--urgent"], &["the site is down"]), 0);
    let urgent = received(1);
    assert!(urgent["priority"] == 5 && urgent["sequence_id"].is_string(), "{urgent}");
    ends(&bob.command("ntfy", &["test"]), 0);
    assert_eq!(received(2)["title"], "rustchat test");
}

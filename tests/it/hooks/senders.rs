//! Real senders: curl over TLS, Apprise, slack_sdk, and Prometheus with Alertmanager.

use super::{Hooked, PORT, SOON};
use crate::harness::{Cluster, Guard, ends, signal, wait_until};
use crate::support::project;
use serde_json::json;
use std::fs::{self, File};
use std::path::Path;
use std::process::Command;

#[test]
#[ignore = "needs curl: tests/all"]
fn curl_posts_over_tls_before_and_after_a_renewal() {
    let cluster = Cluster::setup().option("--tls-cert", "crt").option("--tls-key", "key").of(1);
    let home = cluster.home().to_owned();
    let host = cluster.host(1);
    let issue = |name: &str| {
        let issued = rcgen::generate_simple_self_signed([host.to_string()]).unwrap();
        fs::write(home.join("key"), issued.signing_key.serialize_pem()).unwrap();
        for file in ["crt", name] {
            fs::write(home.join(file), issued.cert.pem()).unwrap();
        }
    };
    issue("first");
    let hooked = Hooked::start(cluster);
    assert!(hooked.url.starts_with(&format!("https://{host}:{PORT}/")), "{}", hooked.url);
    let post_trusting = |name: &str| {
        let mut curl = Command::new("curl");
        curl.args(["-q", "--noproxy", "*", "--cacert", name, "-d", name, &hooked.url]);
        (curl.current_dir(&home).output().unwrap().stdout == b"ok").then_some(())
    };
    wait_until(SOON, "the certificate is in use", || post_trusting("first"));
    issue("second");
    wait_until(SOON, "the new certificate is in use", || post_trusting("second"));
    let renewed = "a new certificate for IRC and webhooks is in use";
    wait_until(SOON, "it is logged", || hooked.cluster.log(1).find(renewed));
    assert_eq!(post_trusting("first"), None);
    let posts_with_tls_1_2 = |cipher: &str| {
        let mut curl = Command::new("curl");
        curl.args(["-q", "--noproxy", "*", "--cacert", "second", "--tls-max", "1.2"]);
        curl.args(["--ciphers", cipher, "-d", "old", &hooked.url]);
        curl.current_dir(&home).output().unwrap().stdout == b"ok"
    };
    assert!(posts_with_tls_1_2("ECDHE-ECDSA-AES128-GCM-SHA256"));
    assert!(!posts_with_tls_1_2("ECDHE-ECDSA-AES128-SHA256"), "it is no AEAD");
    let is_logged = || hooked.cluster.log(1).find("it needs TLS 1.3, or 1.2 with ECDHE and AEAD");
    wait_until(SOON, "the log names the reason", is_logged);
    let messages = hooked.reader.wait_for(3, SOON);
    let texts = messages.iter().map(|message| &message.text);
    assert!(texts.eq(["first", "second", "old"]), "{messages:?}");
}

/// The messages that a Python library's posts become.
fn posts_of(library: &str) -> Vec<String> {
    let hooked = Hooked::start(Cluster::of(1));
    let mut python = Command::new("python3");
    python.arg(project().join("tests/it/hooks/python_senders.py")).args([library, &hooked.url]);
    python.env_clear().env("PATH", std::env::var_os("PATH").unwrap());
    python.env("PYTHONPATH", project().join("target/tools/senders"));
    ends(&python.current_dir(hooked.cluster.home()).output().unwrap(), 0);
    hooked.texts(1)
}

#[test]
#[ignore = "needs Apprise and slack_sdk: tests/all"]
fn apprise_posts_in_six_formats() {
    let expected = [
        "[FAILURE] json\ndb1 & db2: 97% voll",
        "[FAILURE] json\ndb1 & db2: 97% voll",
        "[file: df.txt, 8 B]",
        "[FAILURE] form\ndb1 & db2: 97% voll",
        "[FAILURE] form\ndb1 & db2: 97% voll",
        "[file: df.txt, 8 B]",
        "(Apprise) mmost\ndb1 & db2: 97% voll",
        "🔴 slack\ndb1 & db2: 97% voll\nApprise",
        "🔴 discord\ndb1 & db2: 97% voll\nApprise (https://github.com/caronc/apprise)",
        "failure\nworkflows\ndb1 & db2: 97% voll",
    ];
    let mut posts = posts_of("apprise");
    let (slack, time) = posts[7].rsplit_once(" · ").unwrap();
    assert!(time.ends_with(" UTC"), "{time}");
    posts[7] = slack.to_owned();
    assert_eq!(posts, expected);
}

#[test]
#[ignore = "needs Apprise and slack_sdk: tests/all"]
fn slack_sdk_posts_texts_blocks_and_attachments() {
    let expected = [
        "@all **db1** is down",
        "Deploy failed\n❌ Run 81 (https://ci.example.org/81)\n**Branch** main",
        "🟢 mail & jobs\nLength: 0",
    ];
    assert_eq!(posts_of("slack_sdk"), expected);
}

/// Runs a program with this configuration, in JSON, which is YAML too.
pub fn daemon(home: &Path, name: &str, config: &serde_json::Value, options: &[&str]) -> Guard {
    let file = format!("{name}.yml");
    fs::write(home.join(&file), config.to_string()).unwrap();
    let log = File::create(home.join(format!("{name}.log"))).unwrap();
    let mut command = Command::new(name);
    command.args(["--config.file", &file]).args(options).current_dir(home).stderr(log);
    Guard(command.spawn().unwrap_or_else(|why| panic!("{name}: {why}")))
}

/// Notifies every server, in its own format and in Slack's. It has no peers.
fn alertmanager(hooked: &Hooked, address: &str) -> Guard {
    let urls = [1, 2, 3].map(|id| format!("http://{}{}", hooked.address(id), hooked.path));
    let slack = |url| json!({ "api_url": url, "channel": "#ops", "send_resolved": true });
    let config = json!({
        "route": { "receiver": "chat", "group_wait": "0s", "group_interval": "1s" },
        "receivers": [{
            "name": "chat",
            "webhook_configs": urls.each_ref().map(|url| json!({ "url": url })),
            "slack_configs": urls.each_ref().map(slack),
        }],
    });
    let options =
        ["--web.listen-address", address, "--cluster.listen-address=", "--storage.path=am"];
    daemon(hooked.cluster.home(), "prometheus-alertmanager", &config, &options)
}

#[test]
#[ignore = "needs Prometheus and Alertmanager: tests/all"]
fn prometheus_raises_and_resolves_an_alert() {
    let hooked = Hooked::start(Cluster::of(3));
    let home = hooked.cluster.home();
    let host = hooked.cluster.elsewhere(0);
    let set_rule = |expression: &str| {
        let rule = json!({
            "alert": "DiskFull",
            "expr": expression,
            "labels": { "severity": "page" },
            "annotations": { "summary": "{{ $value }}% used" },
        });
        let rules = json!({ "groups": [{ "name": "disks", "rules": [rule] }] });
        fs::write(home.join("rules.yml"), rules.to_string()).unwrap();
    };
    set_rule("vector(97) > 90");
    let manager = format!("{host}:9093");
    let own = format!("--web.listen-address={host}:9090");
    let _manager = alertmanager(&hooked, &manager);
    let config = json!({
        // An alert expires after four intervals, which a busy machine must not miss.
        "global": { "evaluation_interval": "3s" },
        "rule_files": ["rules.yml"],
        "alerting": { "alertmanagers": [{ "static_configs": [{ "targets": [manager] }] }] },
    });
    let options = [&own, "--storage.tsdb.path=tsdb", "--rules.alert.resend-delay=1s"];
    let prometheus = daemon(home, "prometheus", &config, &options);
    hooked.reader.wait_for(2, 2 * SOON);
    set_rule("vector(50) > 90");
    signal(prometheus.0.id(), "HUP");
    hooked.reader.wait_for(4, 2 * SOON);

    let mut texts = hooked.texts(1);
    texts.sort();
    let beginnings = [
        "(Alertmanager) 🔴 [FIRING:1]",
        "(Alertmanager) 🟢 [RESOLVED]",
        "[FIRING] DiskFull (severity=page)\n97% used\nsince ",
        "[RESOLVED] DiskFull (severity=page)\n97% used\nafter ",
    ];
    assert_eq!(texts.len(), 4, "{texts:#?}");
    assert!(texts.iter().zip(beginnings).all(|(text, it)| text.starts_with(it)), "{texts:#?}");
    let log = fs::read_to_string(home.join("prometheus-alertmanager.log")).unwrap();
    assert!(!log.contains("unrecoverable"), "{log}");
}

//! What `status`, `config check`, the log and the metrics say about the gateways.

use super::browser::{Socket, get};
use super::{ROUND, json_of, serve_page, single};
use crate::harness::{Cluster, texts, wait_until};
use serde_json::json;
use std::fs;

const CERTIFICATE: &str = "--tls-cert crt --tls-key key";

fn issue(cluster: &Cluster, host: &str) {
    let issued = rcgen::generate_simple_self_signed([host.to_owned()]).unwrap();
    fs::write(cluster.home().join("key"), issued.signing_key.serialize_pem()).unwrap();
    fs::write(cluster.home().join("crt"), issued.cert.pem()).unwrap();
}

fn words(line: &str) -> Vec<&str> {
    line.split_whitespace().collect()
}

fn wait_for_status(cluster: &Cluster, expected: &[&str]) {
    wait_until(ROUND, &format!("the status has {expected:?}"), || {
        let status = texts(&cluster.rustchat(&["status"])).0;
        expected.iter().all(|text| status.contains(text)).then_some(())
    });
}

#[track_caller]
fn assert_metric(cluster: &Cluster, cause: &str) {
    let metrics = String::from_utf8(get(cluster.admin(1), "/metrics", "").body).unwrap();
    let series = format!("rustchat_gateway_problem{{gateway=\"web\",cause=\"{cause}\"}} 1\n");
    assert!(metrics.contains(&series), "{metrics}");
}

#[test]
#[ignore = "slow: tests/all"]
fn the_status_follows_the_files_of_the_certificate() {
    let mut cluster = Cluster::of(1);
    let host = cluster.host(1);
    let options = format!("{CERTIFICATE} --hooks {host}:7443 --web-urls https://a.example:8443");
    serve_page(&mut cluster, 1, &words(&options));
    wait_for_status(&cluster, &["(gateway_unusable)", "web, hooks on n1: ", "crt is missing"]);
    assert_metric(&cluster, "certificate_unusable");
    assert_eq!(cluster.status_json()["nodes"][0]["ready"], true, "the chat's own port works");

    issue(&cluster, "a.example");
    wait_for_status(&cluster, &["all is well", "web: n1 on; certificate expiry"]);

    fs::remove_file(cluster.home().join("key")).unwrap();
    wait_for_status(&cluster, &["(tls_renewal_failed)", "key is missing", "web: n1 on"]);
    assert_eq!(cluster.logged(1, "a gateway is usable again").len(), 2);

    issue(&cluster, "b.example");
    let why = "is not valid for https://a.example:8443";
    wait_for_status(&cluster, &["(gateway_unusable)", why, "web: n1 unusable", "hooks: n1 on"]);
    wait_until(ROUND, "the log names the host", || cluster.log(1).find(why));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_certificate_needs_the_hosts_for_which_browsers_see_it() {
    let cluster = Cluster::of(1);
    issue(&cluster, "*.chat.example");
    let state = |options: &str| {
        let check = format!("config check --node 1 {CERTIFICATE} --web {options}");
        json_of(&cluster, &words(&check))["gateways"]["web"]["state"].take()
    };
    let both = format!("0.0.0.0:443 --web-urls https://a.chat.example,https://{}", cluster.host(1));
    for (options, expected) in [
        ("0.0.0.0:443 --web-urls https://A.chat.example", "on"),
        ("0.0.0.0:443 --web-urls https://chat.example", "unusable"),
        ("0.0.0.0:443 --web-urls https://[::1]", "unusable"),
        ("0.0.0.0:443", "unusable"),
        ("0.0.0.0:8443 --web-urls https://b.example", "unusable"),
        ("0.0.0.0:8443 --web-urls https://b.example --web-proxies 127.0.0.1", "on"),
        ("127.0.0.1:8443 --web-urls https://b.example", "on"),
        (&both, "unusable"),
    ] {
        assert_eq!(state(options), expected, "{options}");
    }
    cluster.done(&["keys", "web"]);
    assert_eq!(state(&both), "on", "web.pem is shown for the address");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_refused_origin_is_named_and_leaves_the_cluster_healthy() {
    let (cluster, address) = single(&[]);
    for _ in 0..3 {
        assert_eq!(Socket::open(address, "origin: https://b.example\n").err(), Some(403));
    }
    wait_for_status(&cluster, &["all is well", "web on n1: refused the origin https://b.example"]);
    assert_metric(&cluster, "origin_refused");
    let log = cluster.log(1);
    assert_eq!(log.matches("add it to web_urls").count(), 1, "{log}");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_gateway_is_missing_until_it_is_turned_off() {
    let mut cluster = Cluster::of(2);
    serve_page(&mut cluster, 1, &[]);
    cluster.up(2);
    let status = json_of(&cluster, &["status", "--wait", "healthy"]);
    assert_eq!(status["nodes"][1]["reasons"], json!(["gateway_missing"]));
    cluster.kill(2);
    cluster.node(2).start(&["--web", "off"]);
    wait_for_status(&cluster, &["all is well", "web: n1 on, n2 off"]);
}

//! The certificates that browsers are shown, and `rustchat keys web`.

use super::browser::{get_over_tls, upgrade_over_tls};
use super::{ROUND, json_of, serve_page};
use crate::harness::{Cluster, LEADER, wait_until};
use serde_json::json;
use std::fs;

fn authority(cluster: &Cluster) -> Vec<u8> {
    fs::read(cluster.home().join("keys/web-authority.crt")).unwrap()
}

#[test]
#[ignore = "slow: tests/all"]
fn a_page_for_other_machines_needs_a_certificate() {
    let mut cluster = Cluster::setup().variable("RUSTCHAT_WEB", "0.0.0.0:8443").start(1);
    assert_eq!(cluster.node(1).ended(LEADER).code(), Some(78));
    assert!(cluster.log(1).contains("set tls_cert and tls_key, or run `rustchat keys web`"));
    assert!(!cluster.node(1).data.exists());
}

#[test]
#[ignore = "slow: tests/all"]
fn keys_web_renews_with_the_same_authority_until_it_is_replaced() {
    let mut cluster = Cluster::of(1);
    let host = cluster.host(1).to_string();
    let first = json_of(&cluster, &["keys", "web", "--hosts", "chat.example"]);
    assert_eq!(first["hosts"], json!(["chat.example", host]));
    let address = serve_page(&mut cluster, 1, &[]);
    cluster.leader();
    let trusted = authority(&cluster);
    assert_eq!(get_over_tls(address, &host, &trusted).unwrap().status, 200);
    assert!(get_over_tls(address, "new.chat.example", &trusted).is_err());
    let upgrade = |origin| upgrade_over_tls(address, "chat.example", &trusted, origin);
    assert_eq!(["https://chat.example", "http://localhost"].map(upgrade), [101, 403]);

    let renewed = json_of(&cluster, &["keys", "web", "--hosts", "new.chat.example,b.example"]);
    assert_eq!(renewed["fingerprint"], first["fingerprint"]);
    assert_eq!(renewed["hosts"], json!(["chat.example", "new.chat.example", host]));
    assert_eq!(renewed["left_out"], json!(["b.example"]));
    wait_until(ROUND, "the server shows the new certificate", || {
        get_over_tls(address, "new.chat.example", &trusted).ok()
    });

    fs::remove_file(cluster.home().join("keys/web-authority.key")).unwrap();
    assert!(cluster.fails(78, &["keys", "web"]).contains("--replace makes a new one"));
    let replaced = json_of(&cluster, &["keys", "web", "--replace", "--hosts", "b.example"]);
    assert_ne!(replaced["fingerprint"], first["fingerprint"]);
    assert_eq!(replaced["left_out"], json!([]));
}

#[test]
#[ignore = "slow: tests/all"]
fn with_both_certificates_the_public_one_is_for_names() {
    let mut cluster = Cluster::of(1);
    cluster.done(&["keys", "web"]);
    let public = rcgen::generate_simple_self_signed(["chat.example".to_owned()]).unwrap();
    fs::write(cluster.home().join("chain.pem"), public.cert.pem()).unwrap();
    fs::write(cluster.home().join("key.pem"), public.signing_key.serialize_pem()).unwrap();
    let address = serve_page(&mut cluster, 1, &["--tls-cert", "chain.pem", "--tls-key", "key.pem"]);
    cluster.leader();
    let by_name = get_over_tls(address, "chat.example", public.cert.pem().as_bytes());
    let by_address = get_over_tls(address, &address.ip().to_string(), &authority(&cluster));
    assert_eq!([by_name.unwrap().status, by_address.unwrap().status], [200; 2]);
}

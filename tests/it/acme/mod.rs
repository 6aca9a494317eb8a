//! Certificates by ACME, from a real authority on this machine.

mod busy;
mod dns;
mod pebble;

use crate::harness::{Cluster, LEADER, texts, wait_until};
use crate::web::browser::get_over_tls;
use pebble::{ISSUED, NOT_VALIDATED, ORDERED, Pebble, WEB_PORT};
use std::fs;
use std::net::{TcpListener, TcpStream};
use std::os::unix::fs::PermissionsExt;
use std::time::Duration;

const SHARED: &str = "chat.test";
/// Enough for an order that waits for a dead server, and far less than the pause after a failure.
const ORDER: Duration = Duration::from_secs(90);
const LONG_LIFE_S: u64 = 90 * 86_400;

/// Servers that are not started, each in DNS under the shared name and its own.
fn prepare(program: &str, servers: u32, life_s: u64) -> (Cluster, Pebble) {
    let mut cluster = Cluster::of(servers);
    let pebble = Pebble::start(program, &cluster, life_s);
    pebble.dns.set(SHARED, (1..=servers).map(|id| cluster.host(id)));
    for id in 1..=servers {
        let host = cluster.host(id);
        pebble.dns.set(&format!("n{id}.test"), [host]);
        let node = cluster.node(id);
        node.option("--web", &format!("{host}:{WEB_PORT}"));
        node.option("--acme", &pebble.directory());
        node.option("--https-roots", pebble.roots.to_str().unwrap());
        node.option("--acme-email", "ops@chat.test");
    }
    (cluster, pebble)
}

fn start(cluster: &mut Cluster, id: u32, options: &[&str]) {
    let urls = format!("https://{SHARED}:{WEB_PORT},https://n{id}.test:{WEB_PORT}");
    cluster.node(id).start(&[&["--web-urls", &urls], options].concat());
}

fn wait_for_page(cluster: &Cluster, pebble: &Pebble, id: u32, name: &str) {
    let root = pebble.root();
    wait_until(ORDER, &format!("server {id} has a valid certificate for {name}"), || {
        get_over_tls((cluster.host(id), WEB_PORT).into(), name, &root).ok()
    });
}

/// The text of the problem with this cause that server 1 reports for its page.
fn problem(cluster: &Cluster, cause: &str) -> Option<String> {
    let status = cluster.status_json();
    let problems = status["nodes"][0]["gateways"]["web"]["problems"].as_array()?;
    Some(problems.iter().find(|it| it["cause"] == cause)?["text"].as_str()?.to_owned())
}

fn wait_for_error(cluster: &Cluster) -> String {
    wait_until(ORDER, "the order fails", || problem(cluster, "order_failed"))
}

/// Empty if the server has no such file.
fn stored(cluster: &mut Cluster, id: u32, name: &str) -> String {
    fs::read_to_string(cluster.node(id).data.join("acme").join(name)).unwrap_or_default()
}

/// The connection stays open and unanswered until it is dropped.
fn wait_for_connection(listener: &TcpListener) -> TcpStream {
    listener.set_nonblocking(true).unwrap();
    wait_until(ORDER, "somebody connects", || listener.accept().ok()).0
}

#[test]
#[ignore = "needs pebble: tests/all"]
fn three_first_starts_get_certificates_without_a_failed_validation() {
    let (mut cluster, pebble) = prepare("pebble", 3, LONG_LIFE_S);
    let hooks = (cluster.host(1), 7443).into();
    cluster.node(1).option("--hooks", &format!("{hooks}"));
    (1..=3).for_each(|id| start(&mut cluster, id, &[]));
    wait_until(ORDER, "the cluster is healthy", || cluster.status_if_healthy());
    assert_eq!([ORDERED, ISSUED, NOT_VALIDATED].map(|text| pebble.logged(text)), [3, 3, 0]);
    for id in 1..=3 {
        wait_for_page(&cluster, &pebble, id, SHARED);
        wait_for_page(&cluster, &pebble, id, &format!("n{id}.test"));
        assert!(cluster.logged(id, "a gateway is unusable").is_empty());
    }
    get_over_tls(hooks, SHARED, &pebble.root()).unwrap();
    for name in ["account.key", "certificate.pem"] {
        let file = cluster.node(1).data.join("acme").join(name);
        assert_eq!(fs::metadata(file).unwrap().permissions().mode() & 0o777, 0o600);
    }

    // Damaged data is replaced without a new certificate.
    cluster.kill(3);
    fs::write(cluster.node(3).data.join("identity"), "damaged").unwrap();
    start(&mut cluster, 3, &["--rejoin"]);
    wait_for_page(&cluster, &pebble, 3, SHARED);
    assert_eq!(pebble.logged(ISSUED), 3);
}

#[test]
#[ignore = "needs pebble: tests/all"]
fn a_kill_during_an_order_pauses_neither_that_server_nor_the_others() {
    let (mut cluster, pebble) = prepare("pebble", 3, LONG_LIFE_S);
    let silent = TcpListener::bind((cluster.elsewhere(2), WEB_PORT)).unwrap();
    pebble.dns.set(SHARED, [cluster.elsewhere(2)]);
    (1..=3).for_each(|id| start(&mut cluster, id, &[]));
    let _validation = wait_for_connection(&silent);
    let first = (1..=3).find(|id| !stored(&mut cluster, *id, "attempts.json").is_empty()).unwrap();
    cluster.kill(first);

    // The others answer for it, since it is not among the shared name's addresses.
    pebble.dns.set(SHARED, (1..=3).filter(|id| *id != first).map(|id| cluster.host(id)));
    start(&mut cluster, first, &[]);
    (1..=3).for_each(|id| wait_for_page(&cluster, &pebble, id, SHARED));
    assert_eq!(pebble.logged(ISSUED), 3);
}

#[test]
#[ignore = "needs pebble: tests/all"]
fn a_dead_server_in_dns_is_named_and_a_renewal_needs_no_majority() {
    let (mut cluster, pebble) = prepare("pebble", 3, 12);
    (1..=3).for_each(|id| start(&mut cluster, id, &[]));
    (1..=3).for_each(|id| wait_for_page(&cluster, &pebble, id, SHARED));
    pebble.dns.set(SHARED, [cluster.host(1), cluster.host(3)]);
    cluster.kill(2);
    cluster.kill(3);
    let error = wait_for_error(&cluster);
    assert!(error.contains(&format!("server 3 ({})", cluster.host(3))), "{error}");
    assert!(texts(&cluster.rustchat(&["status"])).0.contains(&error));

    // Its return ends the pause.
    start(&mut cluster, 3, &[]);
    wait_for_renewal(&cluster, &pebble);

    pebble.dns.set(SHARED, [cluster.host(1)]);
    cluster.kill(3);
    wait_for_renewal(&cluster, &pebble);
}

/// Waits until server 1 shows a later certificate, and reports no error.
fn wait_for_renewal(cluster: &Cluster, pebble: &Pebble) {
    let expiry = || cluster.status_of(1)?.gateways.first()?.certificate_until_ms;
    let before = wait_until(LEADER, "the server answers", expiry);
    wait_until(ORDER, "the certificate is renewed", || {
        (expiry()? > before && problem(cluster, "order_failed").is_none()).then_some(())
    });
    wait_for_page(cluster, pebble, 1, SHARED);
}

#[test]
#[ignore = "needs pebble: tests/all"]
fn a_pause_outlasts_a_restart_but_not_a_reload_or_new_names() {
    let (mut cluster, pebble) = prepare("pebble", 1, LONG_LIFE_S);
    pebble.dns.set(SHARED, [cluster.elsewhere(2)]);
    start(&mut cluster, 1, &[]);
    let error = wait_for_error(&cluster);
    assert!(error.contains(&format!("{}:{WEB_PORT}", cluster.elsewhere(2))), "{error}");
    cluster.kill(1);
    start(&mut cluster, 1, &[]);
    cluster.leader();
    assert_eq!(wait_for_error(&cluster), error);
    assert_eq!(cluster.logged(1, "ordering a certificate").len(), 1);

    pebble.dns.set(SHARED, [cluster.host(1)]);
    cluster.signal(1, "HUP");
    wait_for_page(&cluster, &pebble, 1, SHARED);

    cluster.kill(1);
    pebble.dns.set("new.test", [cluster.host(1)]);
    let urls = format!("https://new.test:{WEB_PORT},https://{}:{WEB_PORT}", cluster.host(1));
    cluster.node(1).start(&["--web-urls", &urls]);
    wait_for_page(&cluster, &pebble, 1, "new.test");
    assert!(problem(&cluster, "name_missing").unwrap().contains("no IP address is ordered"));
}

#[test]
#[ignore = "needs a recent pebble: tests/all"]
fn a_lost_request_wastes_no_certificate_and_the_authority_can_ask_for_a_renewal() {
    let (mut cluster, pebble) = prepare("recent-pebble", 1, LONG_LIFE_S);
    start(&mut cluster, 1, &["--https-proxy", &pebble.lossy_proxy()]);
    wait_for_page(&cluster, &pebble, 1, SHARED);
    let first = stored(&mut cluster, 1, "certificate.pem");
    pebble.advise_renewal_at_once(&first[first.find("-----BEGIN CERTIFICATE").unwrap()..]);
    cluster.signal(1, "HUP");
    wait_until(ORDER, "the certificate is renewed", || {
        (stored(&mut cluster, 1, "certificate.pem") != first).then_some(())
    });
    assert_eq!([ISSUED, "is a replacement of"].map(|text| pebble.logged(text)), [2, 1]);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_hanging_authority_delays_neither_the_start_nor_the_chat_nor_the_stop() {
    let mut cluster = Cluster::of(1);
    let authority = TcpListener::bind((cluster.elsewhere(1), 0)).unwrap();
    let web = format!("{}:{WEB_PORT}", cluster.host(1));
    let directory = format!("https://{}", authority.local_addr().unwrap());
    let options = ["--web", &web, "--acme", &directory];
    let mut check = [["config", "check", "--node", "1"], options].concat();
    assert!(cluster.fails(64, &check).contains("needs a DNS name"));
    check.extend(["--web-urls", "https://chat.test"]);
    assert!(cluster.done(&check).contains("nothing is wrong"));

    start(&mut cluster, 1, &options);
    let _request = wait_for_connection(&authority);
    cluster.person("alice").register();
    assert!(problem(&cluster, "certificate_pending").is_some());
    cluster.signal(1, "TERM");
    assert!(cluster.node(1).ended(LEADER).success());
    assert!(!cluster.log(1).contains("did not end in time"));
}

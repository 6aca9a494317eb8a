//! The port for browsers, and the links that lead to it. `tests/web` runs the page itself.

pub mod browser;
mod certificates;
mod crowd;
mod hsts;
mod status;

use crate::harness::{Cluster, LEADER, ends, texts, wait_until};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use browser::{Socket, get};
use flate2::read::GzDecoder;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::limits;
use rustchat_chat::refusal::Refusal;
use rustchat_wire::client::encode_request;
use rustchat_wire::framing::encode_frame;
use rustchat_wire::message::{Credentials, Cursor, Purpose, Reply, Request};
use rustchat_wire::web::Pairing;
use serde_json::Value;
use std::net::SocketAddr;
use std::time::Duration;

const DEVICE: DeviceId = DeviceId([1; 16]);
/// Servers ask each other for their addresses at least every 30 s.
const ROUND: Duration = Duration::from_secs(45);

pub fn web(cluster: &Cluster, node_id: u32) -> SocketAddr {
    (cluster.host(node_id), 8443).into()
}

pub fn serve_page(cluster: &mut Cluster, node_id: u32, options: &[&str]) -> SocketAddr {
    let address = web(cluster, node_id);
    cluster.node(node_id).start(&[&["--web", &address.to_string()], options].concat());
    address
}

/// A cluster of one server with a page.
pub fn single(options: &[&str]) -> (Cluster, SocketAddr) {
    let mut cluster = Cluster::of(1);
    let address = serve_page(&mut cluster, 1, options);
    cluster.newest_format();
    (cluster, address)
}

pub fn json_of(cluster: &Cluster, words: &[&str]) -> Value {
    serde_json::from_str(&cluster.done(&[words, &["--json"]].concat())).unwrap()
}

fn alice(password: &str) -> Credentials {
    Credentials { name: "alice".into(), password: password.into(), ..Credentials::default() }
}

#[track_caller]
fn assert_logged_in(answer: Option<Reply>) {
    assert!(matches!(answer, Some(Reply::Authenticated { .. })), "{answer:?}");
}

#[track_caller]
fn refusal(answer: Option<Reply>) -> Refusal {
    let Some(Reply::SessionRefused { refusal, .. }) = answer else { panic!("{answer:?}") };
    refusal
}

#[test]
#[ignore = "slow: tests/all"]
fn without_the_setting_there_is_no_page_and_no_link() {
    let cluster = Cluster::start(1);
    cluster.newest_format();
    let settings = cluster.logged(1, "settings in force");
    assert!(settings[0]["settings"].as_str().unwrap().contains("web=off"), "{settings:?}");
    assert_eq!(json_of(&cluster, &["invite", "add"])["invitations"][0].get("link"), None);
    assert!(!texts(&cluster.rustchat(&["invite", "add"])).1.contains("browser"));
    let alice = cluster.person("alice");
    alice.register();
    assert!(ends(&alice.known().command("devices", &["add"]), 69).contains("no server has a page"));
}

#[test]
#[ignore = "slow: tests/all"]
fn the_port_serves_the_page_and_nothing_of_the_administration() {
    let (_cluster, address) = single(&[]);
    let page = get(address, "/", "");
    let policy = page.header("content-security-policy");
    assert!(
        policy.contains("script-src 'self' 'sha256-") && !policy.contains("unsafe"),
        "{policy}"
    );
    assert_eq!(page.header("x-content-type-options"), "nosniff");
    assert_eq!(page.header("cache-control"), "no-cache");
    let html = str::from_utf8(&page.body).unwrap();
    let compressed = get(address, "/", "accept-encoding: br, gzip\n");
    assert_eq!(compressed.header("content-encoding"), "gzip");
    assert_eq!(std::io::read_to_string(GzDecoder::new(&compressed.body[..])).unwrap(), html);
    let main = html.split('"').find(|value| value.ends_with("/main.js")).unwrap();
    assert!(get(address, main, "").header("cache-control").contains("immutable"));
    for path in ["/v1/status", "/metrics", "/readyz", "/0-0/main.js", "/../Cargo.toml"] {
        assert_eq!(get(address, path, "").status, 404, "{path}");
    }
    for purpose in [Purpose::Status, Purpose::Where, Purpose::Link, Purpose::Admin, Purpose::Visit]
    {
        let mut socket = Socket::of_page(address, "");
        assert_eq!(refusal(socket.hello(purpose, DEVICE)), Refusal::Protocol, "{purpose:?}");
        assert_eq!(socket.receive(), None);
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn the_limits_before_the_login_are_those_of_the_client_port() {
    let (_cluster, address) = single(&[]);
    let mut silent = Socket::of_page(address, "");
    let mut large = Socket::welcomed(address, "", DEVICE);
    let login = Request::Login(alice(&"x".repeat(limits::FRAME_BEFORE_LOGIN)));
    large.send(&encode_frame(&encode_request(&login))[..4]);
    assert_eq!(large.receive(), None, "the length is enough");
    assert!(matches!(silent.receive(), Some(Reply::GoAway { .. })));
    assert_eq!(silent.receive(), None);
}

#[test]
fn only_the_members_pages_open_a_socket_also_while_their_server_is_down() {
    let mut cluster = Cluster::of(2);
    let address = serve_page(&mut cluster, 1, &["--web-urls", "https://a.example"]);
    serve_page(&mut cluster, 2, &["--web-urls", "https://b.example"]);
    let refusal = |origin: &str| Socket::open(address, &format!("origin: {origin}\n")).err();
    let file = cluster.node(1).data.join("web-urls");
    cluster.leader();
    wait_until(ROUND, "server 1 has saved the other's address", || {
        std::fs::read_to_string(&file).ok().filter(|urls| urls.contains("b.example"))
    });
    assert_eq!(["https://a.example", "https://b.example"].map(refusal), [None; 2]);
    for origin in ["https://c.example", "https://b.example:444", "http://b.example", "null"] {
        assert_eq!(refusal(origin), Some(403), "{origin}");
    }
    assert_eq!(Socket::open(address, "").err(), Some(403));

    cluster.kill_all();
    let rounds =
        |cluster: &Cluster| cluster.log(1).matches("asked the other servers where").count();
    let before = rounds(&cluster);
    serve_page(&mut cluster, 1, &["--web-urls", "https://a.example"]);
    wait_until(ROUND, "it has asked the dead server", || (rounds(&cluster) > before).then_some(()));
    assert_eq!(refusal("https://b.example"), None);
}

fn forwarded(address: SocketAddr, client: &str, device: u8) -> Socket {
    Socket::welcomed(address, &format!("x-forwarded-for: {client}\n"), DeviceId([device; 16]))
}

/// The address that the audit trail records for alice's registration.
fn registered_from(cluster: &Cluster) -> String {
    wait_until(LEADER, "the audit trail has the registration", || {
        let trail = cluster.done(&["events", "--json", "--kind", "audit"]);
        let mut records = trail.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
        let record = records.find(|record| record["user"] == "alice" && record["via"] == "web")?;
        record["from"].as_str().map(str::to_owned)
    })
}

#[test]
#[ignore = "slow: tests/all"]
fn behind_a_trusted_proxy_limits_and_audit_have_the_real_address() {
    let (cluster, address) = single(&["--web-proxies", "127.0.0.0/8"]);
    let register = Request::Register(alice("a long password"));
    assert_logged_in(forwarded(address, "192.0.2.1", 1).ask(&register));
    assert!(registered_from(&cluster).starts_with("192.0.2.1"));
    // The delay must outlast the next login, even on a busy machine.
    wait_until(ROUND, "the guesses are delayed", || {
        let answer = forwarded(address, "192.0.2.2", 2).ask(&Request::Login(alice("a guess")));
        matches!(answer, Some(Reply::Busy { retry_after_ms: 1500.. })).then_some(())
    });
    let login = Request::Login(alice("a long password"));
    assert_logged_in(forwarded(address, "192.0.2.3", 3).ask(&login));
}

#[test]
#[ignore = "slow: tests/all"]
fn without_trusted_proxies_their_header_is_ignored() {
    let (cluster, address) = single(&[]);
    let register = Request::Register(alice("a long password"));
    assert_logged_in(forwarded(address, "192.0.2.1", 1).ask(&register));
    assert!(registered_from(&cluster).starts_with("127."));
}

#[test]
#[ignore = "slow: tests/all"]
fn an_invitation_has_a_link_also_from_a_server_without_a_page() {
    let mut cluster = Cluster::of(2);
    cluster.up(1);
    let address = serve_page(&mut cluster, 2, &[]);
    cluster.newest_format();
    for admin in [1, 2].map(|node_id| cluster.admin(node_id).to_string()) {
        let (out, err) = texts(&cluster.rustchat(&["invite", "add", "--admin", &admin]));
        assert_eq!(out.lines().count(), 1, "{out}{err}");
        assert!(err.contains(&format!("http://{address}/#invite={out}")), "{err}");
        assert!(err.contains('▄'), "a QR code: {err}");
    }
    let invitation = json_of(&cluster, &["invite", "add"])["invitations"][0].take();
    let code = invitation["code"].as_str().unwrap();
    assert_eq!(invitation["link"], format!("http://{address}/#invite={code}"));
}

#[test]
fn the_link_of_devices_add_logs_one_browser_in() {
    let (cluster, address) = single(&[]);
    let alice = cluster.person("alice");
    alice.register();
    let printed = ends(&alice.known().command("devices", &["add"]), 0);
    assert!(printed.contains('▄'), "a QR code: {printed}");
    assert_link_works_once(address, &printed);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_server_makes_a_device_link_for_the_page() {
    let (cluster, address) = single(&[]);
    let mut socket = Socket::welcomed(address, "", DEVICE);
    assert_logged_in(socket.ask(&Request::Register(alice("a long password"))));
    socket.ask(&Request::Resume { cursor: Cursor::default(), have: Vec::new() });
    let mut ask = |url: &str| {
        let request =
            Request::NewDeviceLink { request: 1, url: url.to_owned(), code: Default::default() };
        socket.send(&encode_frame(&encode_request(&request)));
        loop {
            match socket.receive().unwrap() {
                Reply::DeviceLink(link) => return Ok(link),
                Reply::RequestRefused { refusal, .. } => return Err(refusal),
                _ => {}
            }
        }
    };
    let longest = format!("{:a<1$}", "https://", limits::DEVICE_LINK_URL_BYTES);
    for url in ["", "http://a.example", "https://a.example/#a", &format!("{longest}a")] {
        assert_eq!(ask(url), Err(Refusal::Protocol), "{url}");
    }
    let links = [longest, format!("http://{address}")].map(|url| ask(&url).unwrap());
    assert_ne!(links[0].device, links[1].device);
    assert_link_works_once(address, &links[1].link);
    for made in links {
        let code = qrcode::QrCode::with_error_correction_level(&made.link, qrcode::EcLevel::L);
        let drawn =
            code.unwrap().render().quiet_zone(false).dark_color('\x01').light_color('\0').build();
        assert!(drawn.lines().map(str::as_bytes).eq(made.qr.chunks(made.qr_width as usize)));
        let (_, secret) = made.link.split_once('=').unwrap();
        assert!(!format!("{made:?}{}", cluster.log(1)).contains(secret));
    }
}

pub fn assert_link_works_once(address: SocketAddr, printed: &str) {
    let start = format!("http://{address}/#device=");
    let code = printed.lines().find_map(|line| line.strip_prefix(&start)).expect(printed);
    let bytes = BASE64_URL_SAFE_NO_PAD.decode(code).unwrap();
    let (device, secret) = bytes.split_first_chunk().unwrap();
    let pair = Request::Pair(Pairing { secret: secret.try_into().unwrap(), key: None });
    let log_in = || Socket::welcomed(address, "", DeviceId(*device)).ask(&pair);
    assert_logged_in(log_in());
    assert_eq!(refusal(log_in()), Refusal::UnknownDevice);
}

#[test]
#[ignore = "slow: tests/all"]
fn open_registration_on_a_public_page_is_warned_of() {
    let warning = "anybody who reaches https://a.example can register";
    let (mut cluster, _) = single(&["--web-urls", "https://a.example"]);
    wait_until(ROUND, "the log warns", || cluster.log(1).contains(warning).then_some(()));
    assert!(cluster.done(&["registration"]).contains(warning));
    assert!(!cluster.done(&["registration", "invite"]).contains(warning));
    assert!(cluster.done(&["registration", "open"]).contains(warning));
    cluster.kill(1);
    serve_page(&mut cluster, 1, &[]);
    cluster.leader();
    assert!(!cluster.done(&["registration"]).contains("warning"), "only this machine reaches it");
}

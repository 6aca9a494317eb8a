//! Every way into an account, tried with the password alone: once before the user enrols, which
//! proves that the attempt can succeed, and once after.

use super::*;
use crate::harness::{ends, texts, wait_until};
use crate::irc::{self, socket::Irc};
use crate::web::{browser::Socket, web};
use base64::prelude::{BASE64_STANDARD, Engine};
use rustchat_wire::VERSION;
use rustchat_wire::message::{Hello, Purpose};
use std::cell::Cell;

/// Another device of alice.
const KNOWN: DeviceId = DeviceId([200; 16]);

/// Alice is an operator of `cluster`, which is federated with `other`.
struct Target {
    cluster: Cluster,
    other: Cluster,
    laptop: Person,
    machines: Cell<u8>,
}

impl Target {
    fn number(&self) -> u8 {
        self.machines.replace(self.machines.get() + 1)
    }

    /// A machine that has the password and nothing else.
    fn stranger(&self) -> Person {
        self.cluster.person("alice").elsewhere(&format!("m{}", self.number()))
    }

    fn devices(&self) -> usize {
        json(&self.laptop, "devices")["devices"].as_array().unwrap().len()
    }

    fn new_device(&self) -> DeviceId {
        DeviceId([self.number(); 16])
    }
}

/// Whether the command got in. Any other failure than that of authentication is an error.
#[track_caller]
fn gets_in(mut command: Command) -> bool {
    let output = command.output().unwrap();
    assert!(matches!(output.status.code(), Some(0 | AUTH)), "{output:?}");
    output.status.success()
}

fn terminal_client(target: &Target) -> bool {
    let before = target.devices();
    let terminal = target.stranger().known().screen();
    wait_until(SOON, "the chat logs in, or asks for a code", || {
        let is_asked = terminal.text().contains("Code for alice");
        (is_asked || target.devices() > before).then_some(!is_asked)
    })
}

fn web_ui(target: &Target) -> bool {
    let mut socket = Socket::welcomed(web(&target.cluster, 1), "", target.new_device());
    matches!(socket.ask(&Request::Login(credentials(""))), Some(Reply::Authenticated { .. }))
}

/// Claims the ID of a device that alice has, which `user devices` shows to administrators.
fn known_device_id(target: &Target, request: fn(Credentials) -> Request) -> bool {
    let mut raw = connect(&target.cluster, 1, KNOWN);
    raw.send(&request(credentials("")));
    answer(&mut raw).is_ok()
}

fn irc_password(target: &Target) -> bool {
    let mut irc = Irc::connect(irc::address(&target.cluster, 1));
    irc.send(&format!("PASS :{PASSWORD}\nNICK alice\nUSER u 0 * u"));
    let line = irc.expect(" :");
    assert!(line.contains(" 001 ") || line.contains("`rustchat irc add`"), "{line}");
    line.contains(" 001 ")
}

fn irc_sasl(target: &Target) -> bool {
    let mut irc = Irc::connect(irc::address(&target.cluster, 1));
    irc.ask("CAP REQ :sasl\nAUTHENTICATE PLAIN", "AUTHENTICATE +");
    let response = BASE64_STANDARD.encode(format!("\0alice\0{PASSWORD}"));
    irc.ask(&format!("AUTHENTICATE {response}"), " 90").contains(" 900 ")
}

/// Names the laptop, which has given a code, but lacks its key.
fn operator_naming_a_device(target: &Target) -> bool {
    let mut raw = Raw::open(target.cluster.address(1), target.new_device());
    raw.send(&Request::Hello(Hello {
        min: VERSION,
        max: VERSION,
        features: ClientFeatures::SECOND_FACTOR,
        purpose: Purpose::Admin,
        device: None,
        placed: false,
        cluster: None,
        events_after: None,
    }));
    raw.until("the welcome", |reply| matches!(reply, Reply::Welcome(_)).then_some(()));
    let mut credentials = credentials("");
    credentials.factor.device = Some(device_of(&target.laptop));
    credentials.factor.signature = vec![7; 64].into();
    raw.send(&Request::Login(credentials));
    answer(&mut raw).is_ok()
}

fn operator(target: &Target, line: &str) -> bool {
    let mut command = as_operator(&target.cluster, &target.stranger(), line);
    command.env("RUSTCHAT_OPERATOR_FINGERPRINT", target.cluster.fingerprint());
    gets_in(command)
}

/// An intruder reads the mail with the link.
fn password_link(target: &Target) -> bool {
    let link =
        target.cluster.done(&["user", "reset-password", "alice", "--link", "--keep-devices"]);
    let password = target.laptop.home().join("password");
    let mut command = program_at(crate::harness::PROGRAM.as_ref(), target.stranger().home());
    command.args(["chat", "--send", "alice", "--trust-new", "--link", link.trim()]);
    command.arg("--password-file").arg(password).stdin(Stdio::null());
    gets_in(command)
}

fn guest(target: &Target) -> bool {
    let at_other = target.other.address(1).to_string();
    gets_in(command(&target.stranger().away("east", &["--server", &at_other]), "chat --send alice"))
}

/// The name of a way in, whether it is open without a second factor, and the attempt.
type Way = (&'static str, bool, fn(&Target) -> bool);

const WAYS: &[Way] = &[
    ("the terminal client", true, terminal_client),
    ("the web UI", true, web_ui),
    ("a script", true, |it| gets_in(command(&it.stranger().known(), "chat --send alice"))),
    ("a script that registers", true, |it| gets_in(command(&it.stranger(), "chat --send alice"))),
    ("a search", true, |it| gets_in(command(&it.stranger().known(), "search hello"))),
    ("a login as a known device", true, |it| known_device_id(it, Request::Login)),
    ("a registration as a known device", true, |it| known_device_id(it, Request::Register)),
    ("IRC with PASS", true, irc_password),
    ("IRC with SASL", true, irc_sasl),
    ("an operator's command", true, |it| operator(it, "user list")),
    ("an operator's backup", true, |it| operator(it, "backup create --out all.backup")),
    ("an operator who names a device", true, operator_naming_a_device),
    ("a token from a stolen laptop", true, |it| {
        gets_in(command(&it.laptop, &format!("irc add spare{}", it.number())))
    }),
    ("a device link from a stolen laptop", true, |it| gets_in(command(&it.laptop, "devices add"))),
    ("a guest of a federated cluster", false, guest),
    // Last, because an unused link ends the password.
    ("a password link", true, password_link),
];

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn the_password_alone_opens_nothing_once_the_user_has_enrolled() {
    let (cluster, laptop) = start(Stores::Embedded, 1);
    let other = Cluster::setup().named("west").start(1);
    other.leader();
    other.trusts(cluster.address(1), &cluster.fingerprint());
    cluster.trusts(other.address(1), &other.fingerprint());
    wait_until(SOON, "the link is up", || (other.link("east")?["state"] == "up").then_some(()));
    cluster.done(&["user", "operator", "alice", "on"]);
    laptop.send("alice", &["hello"]);
    log_in(&cluster, 1, KNOWN, "").unwrap();
    let target = Target { cluster, other, laptop, machines: Cell::new(1) };
    for (name, is_open, attempt) in WAYS {
        assert_eq!(attempt(&target), *is_open, "{name}, without a second factor");
    }

    enrol(&target.laptop);
    ends(&command(&target.laptop, "factor remove").output().unwrap(), AUTH);
    let before = target.devices();
    for (name, _, attempt) in WAYS {
        assert!(!attempt(&target), "{name} admits the password alone");
    }
    assert_eq!(target.devices(), before);

    // The laptop is never asked for a code, at home or as a guest.
    target.laptop.send("alice", &["at home"]);
    let at_other = target.other.address(1).to_string();
    let output =
        target.laptop.away("east", &["--server", &at_other]).run(&["--send", "alice"], &["away"]);
    assert!(output.status.success(), "{}", texts(&output).1);
}

//! The servers' side of the second factor and of revocation. `oathtool` computes the codes.

mod failover;
mod notices;
mod policy;
mod released;
mod restore;
mod revocation;
mod secrets;
mod ways_in;

use crate::factor_terminal::{Authenticator, set_up};
use crate::harness::{Cluster, Person, Raw, Stores, program_at};
use rustchat_chat::ids::DeviceId;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::secret::Secret;
use rustchat_wire::message::{ClientFeatures, Credentials, FactorInput, Reply, Request};
use serde_json::Value;
use std::process::{Command, Stdio};
use std::time::Duration;

const SOON: Duration = Duration::from_secs(30);
const AUTH: i32 = 77;
/// The password that the harness gives her.
const PASSWORD: &str = "the password of alice";

/// Servers with IRC and the web UI, and alice on her laptop.
fn start(stores: Stores, servers: u32) -> (Cluster, Person) {
    let mut cluster = stores.setup().named("east").of(servers);
    for node_id in 1..=servers {
        let [irc, web] = [6667, 8443].map(|port| format!("{}:{port}", cluster.host(node_id)));
        cluster.node(node_id).option("--irc", &irc);
        cluster.node(node_id).option("--web", &web);
        cluster.up(node_id);
    }
    cluster.healthy();
    cluster.newest_format();
    let alice = cluster.person("alice");
    alice.register();
    (cluster, alice.known())
}

/// A command such as `irc add phone`, with the person's program and login options.
fn command(person: &Person, line: &str) -> Command {
    let chat = person.chat(&[]);
    let mut command = program_at(chat.get_program().as_ref(), person.home());
    command.args(line.split(' ')).args(chat.get_args().skip(1)).stdin(Stdio::null());
    command
}

/// An admin command with the person's program, password and state directory.
fn as_operator(cluster: &Cluster, person: &Person, line: &str) -> Command {
    let mut command = program_at(person.chat(&[]).get_program().as_ref(), person.home());
    command.args(line.split(' ')).args(["--operator", &person.name]).stdin(Stdio::null());
    command.args(["--operator-password-file", "password"]);
    command.arg("--server").arg(cluster.address(1).to_string());
    command
}

#[track_caller]
fn json(person: &Person, line: &str) -> Value {
    let output = command(person, &format!("{line} --json")).output().unwrap();
    assert!(output.status.success(), "{line}: {output:?}");
    serde_json::from_slice(&output.stdout).unwrap()
}

fn enrol(person: &Person) -> Authenticator {
    set_up(command(person, "factor setup --json"), false)
}

fn credentials(code: &str) -> Credentials {
    let factor = FactorInput { code: Secret(code.to_owned()), ..FactorInput::default() };
    Credentials { name: "alice".into(), password: PASSWORD.into(), factor, ..Default::default() }
}

fn connect(cluster: &Cluster, node_id: u32, device: DeviceId) -> Raw {
    Raw::connect_with(cluster.address(node_id), device, ClientFeatures::SECOND_FACTOR)
}

fn answer(raw: &mut Raw) -> Result<(), Refusal> {
    raw.until("the answer to the login", |reply| match reply {
        Reply::Authenticated { .. } | Reply::AdminAccepted => Some(Ok(())),
        Reply::SessionRefused { refusal, .. } => Some(Err(refusal)),
        _ => None,
    })
}

fn log_in(cluster: &Cluster, node_id: u32, device: DeviceId, code: &str) -> Result<(), Refusal> {
    let mut raw = connect(cluster, node_id, device);
    raw.send(&Request::Login(credentials(code)));
    answer(&mut raw)
}

/// The ID of the person's own device.
fn device_of(person: &Person) -> DeviceId {
    let listed = json(person, "devices");
    let devices = listed["devices"].as_array().unwrap();
    let own = devices.iter().find(|device| device["this"] == true).unwrap();
    DeviceId::parse(own["id"].as_str().unwrap()).unwrap()
}

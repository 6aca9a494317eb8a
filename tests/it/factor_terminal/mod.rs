//! The second factor and revocation in the terminal client, in scripts and in the library.
//! `oathtool` computes the codes, and `zbarimg` reads the QR code.

mod revocation;
mod screen;
mod scripts;

use crate::harness::{Cluster, Guard, Person, program};
use serde_json::Value;
use std::io::{BufRead, BufReader, Write};
use std::process::{Command, Output, Stdio};
use std::time::Duration;

const SOON: Duration = Duration::from_secs(30);
const REFUSED: i32 = 5;
const AUTH: i32 = 77;

/// The secret and the recovery codes of an enrolment.
pub struct Authenticator {
    pub secret: String,
    recovery_codes: Vec<String>,
}

impl Authenticator {
    /// The code of the next time step, which follows that of the enrolment. Servers accept it early.
    fn next_code(&self) -> String {
        totp(&self.secret, "30 seconds")
    }

    pub fn recovery_code(&mut self) -> String {
        self.recovery_codes.pop().unwrap()
    }
}

/// The code at a time such as `now`.
pub fn totp(secret: &str, time: &str) -> String {
    let output = Command::new("oathtool").args(["--totp", "-b", secret, "--now", time]).output();
    let output = output.expect("oathtool is installed");
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap().trim().to_owned()
}

/// A code that is not valid within minutes of now.
fn wrong_code(secret: &str) -> String {
    totp(secret, "1 day")
}

/// One server with IRC and the web UI.
fn cluster() -> Cluster {
    let mut cluster = Cluster::of(1);
    let [irc, web] = [6667, 8443].map(|port| format!("{}:{port}", cluster.host(1)));
    cluster.node(1).start(&["--irc", &irc, "--web", &web]);
    cluster.healthy();
    cluster.newest_format();
    cluster
}

fn registered(cluster: &Cluster, name: &str) -> Person {
    let person = cluster.person(name);
    person.register();
    person.known()
}

/// A command such as `irc add phone`, with the person's login options.
fn command(person: &Person, line: &str) -> Command {
    let mut command = program(person.home());
    command.args(line.split(' ')).args(person.chat(&[]).get_args().skip(1)).stdin(Stdio::null());
    command
}

fn run(person: &Person, line: &str) -> Output {
    command(person, line).output().unwrap()
}

#[track_caller]
fn json(person: &Person, line: &str) -> Value {
    let output = run(person, &format!("{line} --json"));
    assert!(output.status.success(), "{line}: {output:?}");
    serde_json::from_slice(&output.stdout).unwrap()
}

/// Runs a `factor setup --json` as a script would, with one wrong code first if `mistypes`.
#[track_caller]
pub fn set_up(mut setup: Command, mistypes: bool) -> Authenticator {
    let mut child = Guard(setup.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap());
    let mut input = child.0.stdin.take().unwrap();
    let mut lines = BufReader::new(child.0.stdout.take().unwrap()).lines();
    let mut next = || serde_json::from_str::<Value>(&lines.next().unwrap().unwrap()).unwrap();
    let secret = next()["secret"].as_str().unwrap().to_owned();
    if mistypes {
        writeln!(input, "{}", wrong_code(&secret)).unwrap();
    }
    writeln!(input, "{}", totp(&secret, "now")).unwrap();
    drop(input);
    let recovery_codes = serde_json::from_value(next()["recovery_codes"].take()).unwrap();
    assert!(child.0.wait().unwrap().success());
    Authenticator { secret, recovery_codes }
}

#[track_caller]
fn enrol(person: &Person) -> Authenticator {
    set_up(command(person, "factor setup --json"), false)
}

fn require_factor(cluster: &Cluster) {
    cluster.done(&["login-policy", "--second-factor", "all"]);
}

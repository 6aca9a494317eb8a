//! Admin commands of operators on other machines, who else is refused, and the audit trail of both.

use super::get;
use crate::harness::{Cluster, PROGRAM, Person, Raw, Terminal, program, texts, wait_until};
use bytes::Bytes;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::refusal::Refusal;
use rustchat_wire::VERSION;
use rustchat_wire::message::{ClientFeatures, Credentials, Hello, Purpose, Reply, Request};
use serde_json::Value;
use std::fs::{self, File, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};
use std::time::Duration;

const SOON: Duration = Duration::from_secs(30);

/// A command of a user who has neither `nodes.conf` nor the cluster's keys.
fn command(cluster: &Cluster, person: &Person, line: &str) -> Command {
    let mut command = program(person.home());
    command.args(line.split(' ')).args(["--operator", &person.name]);
    command.args(["--operator-password-file", "password"]).stdin(Stdio::null());
    for node_id in cluster.node_ids() {
        command.arg("--server").arg(cluster.address(node_id).to_string());
    }
    command
}

#[track_caller]
fn run(cluster: &Cluster, person: &Person, line: &str, code: i32) -> String {
    let output = command(cluster, person, line).output().unwrap();
    let (out, err) = texts(&output);
    assert_eq!(output.status.code(), Some(code), "{line}: {out} {err}");
    out + &err
}

fn operator(cluster: &Cluster, name: &str) -> Person {
    cluster.healthy();
    let person = cluster.person(name);
    person.register();
    wait_until(SOON, "the cluster has the format for roles", || {
        cluster.rustchat(&["user", "operator", name, "on"]).status.success().then_some(())
    });
    person
}

fn trail(cluster: &Cluster, kind: &str) -> Vec<Value> {
    let out = cluster.done(&["events", "--json", "--timeout", "10s", "--kind", kind]);
    out.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

#[track_caller]
fn assert_has(records: &[Value], user: Option<&str>, via: &str, text: &str) {
    let is_it = |r: &Value| {
        r["user"].as_str() == user && r["via"] == via && r["text"].as_str().unwrap().contains(text)
    };
    assert!(records.iter().any(is_it), "no {user:?} {via} {text:?} in {records:#?}");
}

#[test]
#[ignore = "slow: tests/all"]
fn an_operator_runs_the_cluster_from_another_machine_and_reads_without_a_majority() {
    let mut cluster = Cluster::start(3);
    let alice = operator(&cluster, "alice");
    let changes = ["registration invite", "rooms create ops", "drain 3 --wait", "undrain 3"];
    for line in changes.into_iter().chain(["user list", "retention", "hook list", "verify"]) {
        run(&cluster, &alice, line, 0);
    }
    assert!(cluster.done(&["registration"]).starts_with("invite: "));
    run(&cluster, &alice, "backup create --out all.backup", 0);
    cluster.done(&["backup", "verify", alice.home().join("all.backup").to_str().unwrap()]);
    let commands = trail(&cluster, "admin");
    for text in ["ran `registration invite`", "ran `drain 3`", "backup", "ran `verify`"] {
        assert_has(&commands, Some("alice"), "operator", text);
    }

    cluster.kill(1);
    cluster.kill(2);
    run(&cluster, &alice, "registration open", 75);
    run(&cluster, &alice, "backup create --stale-ok --out last.backup", 0);
    assert!(run(&cluster, &alice, "events --kind admin", 1).contains("backup"));
    cluster.kill(3);
    assert!(run(&cluster, &alice, "registration", 3).contains("--server"));
}

#[test]
#[ignore = "slow: tests/all"]
fn the_commands_that_only_read_use_the_options_and_variables_of_an_operator() {
    let cluster = Cluster::start(1);
    let alice = operator(&cluster, "alice");
    let by_variables = |line: &str, key: &str| {
        let mut command = program(alice.home());
        command.args(line.split(' ')).env("RUSTCHAT_OPERATOR", "alice");
        command.env("RUSTCHAT_OPERATOR_SERVER", cluster.address(1).to_string());
        command.env("RUSTCHAT_OPERATOR_PASSWORD_FILE", "password");
        command.env("RUSTCHAT_OPERATOR_FINGERPRINT", key).output().unwrap().status.code()
    };
    let wrong = format!("SHA256:{}", "A".repeat(43));
    let lines = ["status", "health", "member list", "leader show", "link list", "events"];
    for line in lines.into_iter().chain(["dash --once"]) {
        run(&cluster, &alice, line, 0);
        assert_eq!(by_variables(line, &cluster.fingerprint()), Some(0), "{line}");
        assert_ne!(by_variables(line, &wrong), Some(0), "{line}");
    }
    let other = format!("status --node {}", cluster.address(1));
    assert_eq!(by_variables(&other, &wrong), Some(0), "it may be of another cluster");
    let address = cluster.address(1).to_string();
    assert!(cluster.fails(64, &["user", "list", "--server", &address]).contains("--operator"));
}

#[test]
#[ignore = "slow: tests/all"]
fn the_audit_trail_has_the_commands_as_they_were_given() {
    let cluster = Cluster::start(1);
    cluster.newest_format();
    let lines = [
        "user add bob --full-name Bob",
        "user list",
        "user devices bob",
        "invite add --valid 2d --count 3 --label support",
        "invite list",
        "rooms add ops --topic outages --default --owner bob",
        "rooms create hr --private",
        "invite --valid 12h",
        "rooms set ops --private on --moderated off",
        "rooms join ops bob --everybody",
        "rooms members ops",
        "retention set --room ops --age 90d --size 2GiB --yes",
        "retention list --room ops",
        "quota set 100MiB --user bob",
        "quota set 1000B",
        "hook list",
        "member address 1 127.0.0.9 --client 7109 --dry-run",
        "rooms delete ops --dry-run",
    ];
    for line in lines {
        cluster.rustchat(&line.split(' ').collect::<Vec<_>>());
    }
    let command = |record: &Value| Some(record["text"].as_str()?.split('`').nth(1)?.to_owned());
    assert_eq!(trail(&cluster, "admin").iter().filter_map(command).collect::<Vec<_>>(), lines);
}

#[test]
#[ignore = "slow: tests/all"]
fn only_operators_get_in_and_only_they_read_who_tried() {
    let cluster = Cluster::start(1);
    let alice = operator(&cluster, "alice");
    let bob = cluster.person("bob");
    bob.register();
    assert!(run(&cluster, &bob, "registration closed", 77).contains("bob is not an operator"));
    run(&cluster, &bob, "events --kind audit", 77);
    let guess = cluster.person("alice").elsewhere("guess").with_password("secret-guess");
    assert!(run(&cluster, &guess, "registration closed", 77).contains("is new here"));
    let with_key = |key: &str| format!("registration closed --server-fingerprint {key}");
    run(&cluster, &alice, &with_key(&format!("SHA256:{}", "A".repeat(43))), 77);
    assert_eq!(trail(&cluster, "refused").len(), 2, "no password goes to an unknown key");
    run(&cluster, &guess, &with_key(&cluster.fingerprint()), 77);
    let mistyped = cluster.person("secret-as-name").known().run(&["--send", "bob"], &[]);
    assert_eq!(mistyped.status.code(), Some(77));
    assert!(cluster.done(&["registration"]).starts_with("open: "));
    let invited = run(&cluster, &alice, "invite", 0);

    let all = trail(&cluster, "audit");
    let wrong = Refusal::BadCredentials.to_string();
    assert_has(&all, Some("bob"), "chat", "registered");
    assert_has(&all, Some("bob"), "operator", "not an operator");
    assert_has(&all, Some("alice"), "operator", &wrong);
    assert_has(&all, None, "chat", &wrong);
    assert!(all.iter().all(|record| record["from"].as_str().unwrap().starts_with("127.")));
    wait_until(SOON, "the log has it too", || cluster.log(1).contains("ran `invite").then_some(()));
    let written = format!("{all:?} {}", cluster.log(1));
    for secret in ["secret-", "the password of", invited.lines().next().unwrap()] {
        assert!(!written.contains(secret), "{secret} in {written}");
    }
    let address = cluster.address(1).to_string();
    let public = program(bob.home()).args(["events", "--node", &address]).output().unwrap();
    for public in [texts(&public).0, get(cluster.admin(1), "/v1/events").unwrap().1] {
        assert!(public.lines().count() > 0 && !public.contains("alice"), "{public}");
    }

    // The role ends for an open connection, too.
    let out = alice.home().join("followed");
    let mut follow = command(&cluster, &alice, "events --follow --kind admin");
    let mut follow = follow.stdout(File::create(&out).unwrap()).spawn().unwrap();
    let shows = |text| fs::read_to_string(&out).unwrap().contains(text).then_some(());
    wait_until(SOON, "the past is shown", || shows("ran `invite"));
    cluster.done(&["registration", "invite"]);
    wait_until(SOON, "a new command is shown", || shows("ran `registration invite`"));
    cluster.done(&["user", "operator", "alice", "off"]);
    assert_eq!(wait_until(SOON, "it ends", || follow.try_wait().unwrap()).code(), Some(77));
}

#[test]
#[ignore = "slow: tests/all"]
fn an_operator_at_a_terminal_compares_the_key_once_and_types_the_password() {
    let cluster = Cluster::start(1);
    let alice = operator(&cluster, "alice").elsewhere("laptop");
    let server = cluster.address(1).to_string();
    let words = ["registration", "closed", "--operator", "alice", "--server", &server];
    let mut terminal = Terminal::run(alice.home(), words);
    terminal.wait_for(SOON, "(yes/no)");
    terminal.keys("yes\r");
    terminal.wait_for(SOON, "Password for operator alice");
    terminal.keys("the password of alice\r");
    assert_eq!(terminal.ended(SOON), 0);
    assert!(run(&cluster, &alice, "registration", 0).starts_with("closed: "));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_disabled_operator_is_refused_and_an_older_client_can_read_why() {
    let cluster = Cluster::start(1);
    let alice = operator(&cluster, "alice");
    cluster.done(&["user", "disable", "alice"]);
    let why = Refusal::Disabled.to_string();
    assert!(run(&cluster, &alice, "user enable alice", 77).contains(&why));
    let mut older = Raw::connect(cluster.address(1), DeviceId([1; 16]));
    let name = "alice".to_owned();
    let password = "the password of alice".to_owned();
    older.send(&Request::Login(Credentials { name, password, ..Credentials::default() }));
    let answer = older.until("the refusal", |message| match message {
        Reply::SessionRefused { refusal, text } => Some((refusal, text)),
        _ => None,
    });
    assert_eq!(answer, (Refusal::BadCredentials, why.clone()));
    assert_has(&trail(&cluster, "refused"), Some("alice"), "chat", &why);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_flood_of_false_servers_is_refused_and_counted_across_a_restart() {
    let mut cluster = Cluster::start(1);
    cluster.healthy();
    for _ in 0..50 {
        let mut raw = Raw::open(cluster.address(1), DeviceId([1; 16]));
        raw.send(&Request::Hello(Hello {
            min: VERSION,
            max: VERSION,
            features: ClientFeatures::empty(),
            purpose: Purpose::Admin,
            device: None,
            placed: false,
            cluster: None,
            events_after: None,
        }));
        raw.until("the welcome", |message| matches!(message, Reply::Welcome(_)).then_some(()));
        let signature = vec![7; rustchat_net::tls::SIGNATURE_BYTES].into();
        raw.send(&Request::Token { name: "1".to_owned(), token: Bytes::new(), signature });
        let answer = raw.receive();
        assert!(matches!(answer, Reply::SessionRefused { .. }), "{answer:?}");
    }
    cluster.signal(1, "TERM");
    cluster.node(1).ended(SOON);
    cluster.up(1);
    cluster.healthy();
    let refused = trail(&cluster, "refused");
    assert_eq!(refused.iter().map(|record| record["count"].as_u64().unwrap()).sum::<u64>(), 50);
    assert!(refused.len() < 25, "{refused:#?}");
    let dir = fs::metadata(cluster.node(1).data.join("audit")).unwrap();
    assert_eq!(dir.permissions().mode() & 0o777, 0o700);
}

#[test]
#[ignore = "needs root: tests/all"]
fn another_user_of_the_machine_is_no_administrator() {
    let cluster = Cluster::start(1);
    cluster.healthy();
    // The build directory may be closed to other users.
    let open = tempfile::tempdir_in("/tmp").unwrap();
    fs::set_permissions(open.path(), Permissions::from_mode(0o755)).unwrap();
    assert!(Command::new("install").arg(PROGRAM).arg(open.path()).status().unwrap().success());
    let events = format!("events --kind audit --node {}", cluster.address(1));
    for line in ["registration closed", "user list", "verify", &events] {
        let mut command = Command::new(open.path().join("rustchat"));
        command.env_clear().env("RUSTCHAT_CONFIG", "/dev/null").current_dir(open.path());
        command.args(line.split(' ')).arg("--admin").arg(cluster.admin(1).to_string());
        let output = command.uid(54_321).gid(54_321).output().expect("only root can change users");
        assert_eq!(output.status.code(), Some(77), "{line}: {output:?}");
        assert!(texts(&output).1.contains("--operator"), "{output:?}");
    }
    assert!(cluster.done(&["registration"]).starts_with("open: "));
    assert_has(&trail(&cluster, "refused"), Some("user 54321"), "local", "POST /v1/registration");
}

#[test]
#[ignore = "slow: tests/all"]
fn an_operator_drains_a_server_from_the_dashboard() {
    let cluster = Cluster::start(3);
    let alice = operator(&cluster, "alice");
    let dash = command(&cluster, &alice, "dash --admin");
    let mut screen = Terminal::run(alice.home(), dash.get_args());
    screen.wait_for(SOON, " OK");
    screen.keys("D");
    screen.wait_for(SOON, "Quorum then");
    screen.keys("n1\r");
    wait_until(SOON, "the command is recorded", || {
        let is_it = |r: &Value| r["user"] == "alice" && r["text"].to_string().contains("`drain 1`");
        trail(&cluster, "admin").iter().any(is_it).then_some(())
    });
}

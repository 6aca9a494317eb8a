//! Every example in the help works as it is printed, in the life of one cluster.

mod shell;

use crate::harness::{Cluster, LEADER, signal, wait_until};
use crate::push::PushService;
use clap::CommandFactory;
use rustchat::cli::args::Cli;
use serde_json::Value;
use shell::Shell;
use std::fs;
use std::time::Duration;

/// These need hosts with sshd and systemd.
const OVER_SSH: [&str; 6] = [
    "setup replace",
    "setup upgrade",
    "setup set",
    "setup recover",
    "setup restore",
    "setup connect",
];

const SOON: Duration = Duration::from_secs(60);

/// The commands that have no subcommands, such as `user add`.
fn commands(above: &str, command: &clap::Command) -> Vec<String> {
    let shown = command.get_subcommands().filter(|below| !below.is_hide_set());
    let below = shown.flat_map(|it| commands(&format!("{above} {}", it.get_name()), it));
    if command.has_subcommands() { below.collect() } else { vec![above.trim().to_owned()] }
}

fn json(shell: &Shell, line: &str) -> Value {
    serde_json::from_str(&shell.line(&format!("rustchat {line} --json"), &[0])).unwrap()
}

#[test]
#[ignore = "needs oathtool: tests/all"]
fn every_command_has_an_example_that_works() {
    let service = PushService::start();
    let mut west = service.serves(Cluster::setup()).named("west").of(3);
    for node_id in 1..=3 {
        let address = |port| format!("{}:{port}", west.host(node_id));
        let [irc, hooks, web] = [6667, 7443, 8443].map(address);
        west.node(node_id).start(&["--irc", &irc, "--hooks", &hooks, "--web", &web]);
    }
    let mut shell = Shell::new(&west);
    before_the_start(&mut shell);
    west.healthy();
    west.newest_format();
    people(&mut shell, &west);
    shell.set("https://ntfy.example", service.url());
    chat(&mut shell);
    rooms_and_limits(&mut shell);
    links(&mut shell, &west);
    let [serve, rejoin] = <[String; 2]>::try_from(shell.lines("serve")).unwrap();
    servers(&mut shell, &mut west, &rejoin);
    repairs(&mut shell, &mut west, &serve);

    let is_run = |command: &String| match command.strip_prefix("bench ") {
        Some(job) => include_str!("../bench.rs").contains(&format!("example(\"{job}\"")),
        None if OVER_SSH.contains(&command.as_str()) => {
            let tests = [
                include_str!("../../packages/first-day"),
                include_str!("../../packages/day-two.sh"),
            ];
            tests.iter().any(|test| test.contains(&format!("rustchat {command} ")))
        }
        None => shell.seen.contains(command),
    };
    let mut left_out = commands("", &Cli::command());
    left_out.retain(|command| !is_run(command));
    assert_eq!(left_out, [""; 0], "no test runs their examples");
}

fn before_the_start(shell: &mut Shell) {
    let mut demo = shell.open("demo");
    demo.wait_for(SOON, "connected");
    signal(demo.pid(), "TERM");
    assert_eq!(demo.ended(SOON), 0);
    shell.line("rustchat help connection | grep -e --operator", &[0]);
    shell.run_first("setup");
    shell.run("setup install, setup add, config check, config show");
    shell.run("keys init, keys add, keys renew, keys web, keys show, completions, man, proto");
}

fn people(shell: &mut Shell, west: &Cluster) {
    for (name, text) in [
        ("password", "correct horse\n"),
        ("new-password", "battery staple\n"),
        ("staff.csv", "User;Full name\nbob;Bob Ng\ndave;Dave Roy\n"),
    ] {
        fs::write(west.home().join(name), text).unwrap();
    }
    shell.line("rustchat user add alice --new-password-file password", &[0]);
    shell.run("user add, user import, user links, user list, user show, user disable, user enable");
    shell.run("user reset-password, user devices, user revoke, user rename, user operator");
    shell.run(
        "user emergency, user reset-factor, login-policy, registration, invite add, invite list",
    );
    shell.set("5d0c81e7a2b4", json(shell, "invite list")["invitations"][0]["id"].as_str().unwrap());
    shell.run("invite revoke, rooms add, rooms join");
}

fn chat(shell: &mut Shell) {
    shell.line("echo 'no space left' > trace.log", &[0]);
    shell.open("chat").wait_for(SOON, "the deploy is done");
    shell.set("4be1…-0-7", json(shell, "search trace.log")["id"].as_str().unwrap());
    shell.run("download, search, export, irc add, irc list, irc revoke, devices list");
    shell.run("ntfy subscribe, ntfy test, ntfy show, ntfy off, offduty");
    let other = "devices --user alice --state other";
    let devices = json(shell, other)["devices"].take();
    let own = devices.as_array().unwrap().iter().find(|device| device["this"] == true).unwrap();
    shell.set("3f9c", own["id"].as_str().unwrap());
    second_factor(shell);
    shell.run("devices add, devices rename, devices revoke, passwd, logout, keys forget");
}

fn second_factor(shell: &mut Shell) {
    let setup = format!("{} --json", shell.lines("factor setup")[0]);
    let mut app = crate::factor_terminal::set_up(shell.sh(&setup), false);
    shell.variables.insert("RUSTCHAT_CODE", app.recovery_code());
    shell.run("factor show, factor confirm, factor remove");
    shell.variables.remove("RUSTCHAT_CODE");
}

fn rooms_and_limits(shell: &mut Shell) {
    shell.run("rooms list, rooms set, rooms members, rooms role, rooms archive, rooms unarchive");
    shell.run("hook add, hook set, hook test, hook list, hook layout, hook revoke");
    shell.run("bot add, bot token");
    shell.run("team set, team list, team allow, team disallow, team delete");
    shell.run("push status, push pause, push resume, push rotate-key, push end-old-keys");
    // Nobody answers.
    shell.set("--within 10m", "--within 1s");
    shell.run_allowing("drill", &[1]);
    shell.run("retention set, retention list, retention scrub, quota set, quota list");
    shell.run("user export, user delete, rooms delete");
}

fn links(shell: &mut Shell, west: &Cluster) {
    let east = Cluster::setup().named("east").start(1);
    east.leader();
    east.trusts(west.address(1), &west.fingerprint());
    shell.set("10.0.1.1", east.host(1));
    shell.set("SHA256:…", east.fingerprint());
    shell.run("link trust, link list, link rekey");
    // The server finds the link, and refuses because it has not stopped.
    shell.run_allowing("link resume", &[5]);
    shell.run("link distrust");
}

fn servers(shell: &mut Shell, west: &mut Cluster, rejoin: &str) {
    west.healthy();
    // A busy machine may be too slow, or have a server that is behind for a moment.
    shell.run_allowing("selftest disk, selftest network, status, health, support-bundle", &[0, 1]);
    shell.open("dash").wait_for(SOON, "n3");
    shell.run("events, verify, member list, leader show");
    west.make_leader(1);
    shell.run("leader transfer, drain, undrain");
    let data = west.extra(4).data.clone();
    shell.run("member add");
    let nodes = west.home().join("nodes-4.conf");
    let _fourth = shell.start(rejoin, &[("RUSTCHAT_NODES", nodes), ("RUSTCHAT_DATA", data)]);
    wait_until(LEADER, "server 4 has caught up", || {
        west.rustchat(&["member", "promote", "4", "--dry-run"]).status.success().then_some(())
    });
    shell.run("member promote, member address, member remove");
}

fn repairs(shell: &mut Shell, west: &mut Cluster, serve: &str) {
    shell.run("backup create, backup inspect, backup verify");
    shell
        .set("7f3a…", json(shell, "backup inspect west.backup")["cluster"]["id"].as_str().unwrap());
    west.kill_all();
    shell.run("backup restore, backup merge, store check, recover plan, recover quorum");
    let _third = shell.start(serve, &[("RUSTCHAT_DATA", west.node(3).data.clone())]);
    shell.line("rustchat status --wait leader", &[0]);
}

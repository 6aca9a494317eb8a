//! `rustchat drill`.

use super::{Answer, Device, Phone, PushService, SOON, single};
use crate::harness::{Cluster, Guard, ends, signal, texts, wait_until};
use rustchat_chat::command::Attribute;
use serde_json::{Value, json};
use std::fs::{self, File};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::PathBuf;
use std::time::Duration;

const WEB_PORT: u16 = 8080;

struct RunningDrill {
    process: Guard,
    report: PathBuf,
    progress: PathBuf,
}

impl RunningDrill {
    fn start(cluster: &Cluster, words: &[&str]) -> Self {
        let [report, progress] = ["report", "progress"].map(|name| cluster.home().join(name));
        let mut command = cluster.program();
        command.args(["drill", "--json"]).args(words).env("RUSTCHAT_NODES", cluster.conf());
        command.stdout(File::create(&report).unwrap()).stderr(File::create(&progress).unwrap());
        Self { process: Guard(command.spawn().unwrap()), report, progress }
    }

    /// Waits until the progress says that this person has made this step.
    #[track_caller]
    fn shows(&self, step: &str, name: &str) {
        let start = format!("rustchat: {step}: ");
        wait_until(SOON, &format!("{start}{name}"), || {
            let progress = fs::read_to_string(&self.progress).unwrap();
            progress.lines().any(|it| it.starts_with(&start) && it.contains(name)).then_some(())
        });
    }

    #[track_caller]
    fn ends(mut self, code: i32) -> Value {
        let deadline = Duration::from_secs(60);
        let status = wait_until(deadline, "the drill ends", || self.process.0.try_wait().unwrap());
        assert_eq!(status.code(), Some(code), "{}", fs::read_to_string(self.progress).unwrap());
        serde_json::from_slice(&fs::read(self.report).unwrap()).unwrap()
    }
}

fn column(rows: &Value, key: &str) -> Value {
    rows.as_array().unwrap().iter().map(|row| row[key].clone()).collect()
}

/// The message that the drill's push asks for, with its code.
fn answer_from(phone: &Phone) -> String {
    let push = phone.wait_for_text("send: ack ");
    push.body().split_once("send: ").unwrap().1.to_owned()
}

/// Does what a browser's worker does once it has shown a push.
fn send_receipt(cluster: &Cluster, token: &str) {
    let host = format!("{}:{WEB_PORT}", cluster.host(1));
    let mut socket = TcpStream::connect(&host).unwrap();
    let head = format!("Host: {host}\r\nConnection: close\r\nContent-Length: {}", token.len());
    write!(socket, "POST /push/receipt HTTP/1.1\r\n{head}\r\n\r\n{token}").unwrap();
    let mut answer = String::new();
    socket.read_to_string(&mut answer).unwrap();
    assert!(answer.starts_with("HTTP/1.1 204"), "{answer}");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_drill_tells_how_far_it_got_with_each_person_and_ends_with_a_signal() {
    let services = [(); 2].map(|()| PushService::start());
    let [working, rejecting] = &services;
    rejecting.answers(Answer::Status(403));
    let mut cluster = PushService::all_serve(&services, Cluster::setup()).of(1);
    let web = format!("{}:{WEB_PORT}", cluster.host(1));
    cluster.node(1).start(&["--web", &web]);
    cluster.newest_format();
    let names = ["asleep", "awake", "busy", "desk", "nophone", "refused"];
    let [mut asleep, mut awake, mut busy, mut desk, mut nophone, mut refused] =
        names.map(|name| Device::register(&cluster, 1, name));
    let ops =
        desk.create("ops", &mut [&mut asleep, &mut awake, &mut busy, &mut nophone, &mut refused]);
    let [_, of_awake, of_busy, _] =
        [&mut asleep, &mut awake, &mut busy, &mut desk].map(|it| working.subscribe_on(it));
    rejecting.subscribe_on(&mut refused);

    let drill = RunningDrill::start(&cluster, &["#ops"]);
    let push = of_busy.wait_for_text("This is a drill");
    assert!(push.title().starts_with("DRILL: "), "{push:?}");
    send_receipt(&cluster, push.receipt().unwrap());
    awake.say(ops, &answer_from(&of_awake));
    // A code proves nothing for the user of another device.
    desk.say(ops, &answer_from(&of_busy));
    desk.say(ops, "ack");
    drill.shows("acknowledged without proof", "desk");
    drill.shows("accepted", "asleep");
    drill.shows("acknowledged", "awake");
    drill.shows("shown", "busy");
    signal(drill.process.0.id(), "INT");
    let report = drill.ends(1);

    let people = &report["people"];
    let results =
        ["accepted", "acknowledged", "shown", "acknowledged", "no_subscription", "not_accepted"];
    assert_eq!((column(people, "user"), column(people, "result")), (json!(names), json!(results)));
    assert_eq!(report["missing"], json!(["asleep", "busy", "desk", "nophone", "refused"]));
    assert_eq!(report["interrupted"], true);
    let has_device = column(people, "device")
        .as_array()
        .unwrap()
        .iter()
        .map(Value::is_object)
        .collect::<Vec<_>>();
    assert_eq!(has_device, [false, true, true, false, false, false]);
    assert_eq!(people[1]["device"]["service"], working.host());
    let times = ["accepted_seconds", "shown_seconds", "acknowledged_seconds"];
    // The code proves that the push was shown.
    assert_eq!(times.map(|key| people[1][key].is_number()), [true, true, true]);
    assert_eq!(times.map(|key| people[2][key].is_number()), [true, true, false]);

    // Only an ended drill leaves its results in the accounts.
    let list = cluster.done(&["user", "list", "--absent", "--json"]);
    let list: Value = serde_json::from_str(&list).unwrap();
    assert_eq!(list["users"], json!([]));
    assert_eq!(column(&list["unreached"], "name"), report["missing"]);
    let (out, remark) = texts(&cluster.rustchat(&["user", "list", "--absent"]));
    assert_eq!(out, "everybody has logged in\n");
    assert!(remark.contains("acknowledged without push") && !remark.contains("awake"), "{remark}");
    let trail = cluster.done(&["events", "--kind", "admin"]);
    assert!(trail.contains("`drill '#ops' --within 10m`") && !trail.contains("GET"), "{trail}");

    // A drill that is called off pushes no more, so the command must not wait for a rejected push.
    let drill = RunningDrill::start(&cluster, &["ops", "nophone,refused"]);
    drill.shows("no subscription", "nophone");
    let seq = refused.say(ops, "ack").previous();
    desk.set(Attribute::EndUrgent { conversation: ops, seq }).unwrap();
    assert_eq!(drill.ends(1)["missing"], json!(["nophone", "refused"]));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_drill_passes_although_the_leader_that_it_asks_is_killed() {
    let service = PushService::start();
    let mut cluster = service.serves(Cluster::setup()).start(3);
    cluster.newest_format();
    cluster.healthy();
    cluster.make_leader(1);
    let [mut bob, mut eve] = ["bob", "eve"].map(|name| Device::register(&cluster, 3, name));
    bob.create("ops", &mut [&mut eve]);
    let [phone, not_called] = [&mut bob, &mut eve].map(|it| service.subscribe_on(it));

    let drill = RunningDrill::start(&cluster, &["ops", "@bob"]);
    drill.shows("accepted", "bob");
    cluster.kill(1);
    cluster.person("bob").known().send("#ops", &[&answer_from(&phone)]);
    let report = drill.ends(0);
    assert_eq!(column(&report["people"], "user"), json!(["bob"]));
    let reached = json!([{ "error": null, "host": service.host() }]);
    assert_eq!(column(&report["servers"], "hosts"), json!([reached, reached, reached]));
    assert!(not_called.pushes().is_empty());
}

#[test]
#[ignore = "slow: tests/all"]
fn a_drill_that_cannot_prove_anything_is_refused_and_one_without_answers_runs_out() {
    assert!(single(Cluster::setup()).fails(5, &["drill", "ops"]).contains("push is off"));
    let service = PushService::start();
    let cluster = single(service.serves(Cluster::setup()));
    let [mut bob, _eve] = ["bob", "eve"].map(|name| Device::register(&cluster, 1, name));
    bob.create("ops", &mut []);
    for (code, line, part) in [
        (64, "drill opz", "no room #opz"),
        (64, "drill ops bop", "no user bop"),
        (64, "drill ops --within 0", "at least 1s"),
        (5, "drill ops bob,eve", "eve is not in #ops"),
        (5, "drill ops --name eve", "not a bot"),
        (0, "rooms add empty", ""),
        (5, "drill empty", "1 to 2000 people"),
        (5, "drill ops drill", "a bot"),
        (1, "drill ops --within 1s", "bob: ask them to turn push on"),
        (0, "user show bob", "no subscription"),
        (0, "push pause", "paused"),
        (5, "drill ops", "rustchat push resume"),
    ] {
        let words: Vec<_> = line.split(' ').collect();
        let printed = ends(&cluster.rustchat(&words), code);
        assert!(printed.contains(part), "{line}: {printed}");
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn an_urgent_all_and_a_drill_reach_a_thousand_people() {
    let service = PushService::start();
    let cluster = single(service.serves(Cluster::setup()));
    let mut owner = Device::register(&cluster, 1, "owner");
    let ops = owner.create("ops", &mut []);
    // Each member disconnects once they have subscribed.
    let add_member = |number| {
        let mut member = Device::register(&cluster, 1, &format!("member{number}"));
        member.join(ops);
        service.subscribe_on(&mut member)
    };
    let phones: Vec<_> = (0..1000).map(add_member).collect();

    let seq = owner.say(ops, "[!urgent] @all the site is down");
    for phone in &phones {
        assert!(phone.wait_for_text("the site is down").title().starts_with("URGENT: "));
    }
    owner.set(Attribute::EndUrgent { conversation: ops, seq }).unwrap();

    let drill = RunningDrill::start(&cluster, &["ops"]);
    let answers: Vec<_> = phones.iter().map(answer_from).collect();
    cluster.person("member999").known().send("#ops", &[&answers[999]]);
    drill.shows("acknowledged", "member999");
    signal(drill.process.0.id(), "INT");
    let report = drill.ends(1);
    let count = |key: &str| report[key].as_array().unwrap().len();
    assert_eq!((count("people"), count("missing")), (1001, 1000));
}

//! Bots: their tokens, `chat --pipe`, and the example in Python.

use super::{SOON, create_ops};
use crate::harness::{Cluster, Guard, PROGRAM, Person, ends, wait_until};
use serde_json::{Value, json};
use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};

/// A cluster with a person and a bot in `#ops`.
fn start(servers: u32) -> (Cluster, Person, Person) {
    let cluster = Cluster::start(servers);
    create_ops(&cluster);
    let token = cluster.done(&["bot", "add", "helper"]);
    let bot = cluster.person("helper").known().with_password(token.trim());
    let alice = cluster.person("alice");
    alice.send("#ops", &[]);
    bot.send("#ops", &[]);
    (cluster, alice, bot)
}

#[test]
#[ignore = "slow: tests/all"]
fn a_token_serves_several_processes_until_it_is_replaced() {
    let (cluster, alice, bot) = start(1);
    let reading = bot.tail();
    alice.send("helper", &["one"]);
    reading.wait_for(1, SOON);
    bot.send("#ops", &["two"]);
    reading.wait_for(2, SOON);
    assert!(cluster.fails(5, &["bot", "add", "helper"]).contains("bot token helper"));
    cluster.fails(5, &["bot", "add", "alice"]);
    cluster.fails(64, &["bot", "token", "alice"]);

    let token = cluster.done(&["bot", "token", "helper"]);
    reading.fails(SOON);
    ends(&bot.run(&["--send", "#ops"], &["old"]), 77);
    bot.with_password(token.trim()).send("#ops", &["new"]);

    let add = ["hook", "add", "ops", "--name", "alerts"];
    assert!(cluster.fails(5, &add).contains("accepts no webhooks"));
    cluster.done(&[&add[..], &["--base", "https://a.test"]].concat());
    ends(&cluster.person("alerts").known().run(&["--send", "#ops"], &["no token"]), 77);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_pipe_sends_texts_and_objects_and_goes_on_after_mistakes() {
    let (_cluster, alice, bot) = start(1);
    bot.send("#ops", &["my own"]);
    let id = alice.send("#ops", &["question"]).remove(0).id;
    let printed = ends(&bot.run(&["--tail", "#ops", "--pipe", "--count", "1"], &["{plain"]), 0);
    assert!(
        printed.contains("alice → #ops: question") && !printed.contains("helper →"),
        "{printed}"
    );

    let lines = [
        json!({ "txt": "misspelled" }).to_string(),
        json!({ "text": "lost", "to": "nobody" }).to_string(),
        json!({ "text": "two\nlines", "reply_to": id }).to_string(),
        json!({ "text": "👍", "reacts": id }).to_string(),
        json!({ "text": "x".repeat(20_000), "to": "alice" }).to_string(),
        "last".to_owned(),
    ];
    let pipe = ["--tail", "#ops", "--pipe", "--json"];
    let printed = ends(&bot.run(&pipe, &lines.each_ref().map(String::as_str)), 65);
    assert!(
        printed.contains("line 1 was not sent") && printed.contains("line 2 was not sent"),
        "{printed}"
    );
    let found = ends(&alice.run(&["--tail", "helper", "--count", "2"], &[]), 0);
    assert!(found.matches('x').count() >= 20_000);
    let exported = ends(&alice.command("export", &["#ops", "--format", "json"]), 0);
    let all: Vec<Value> = exported.lines().flat_map(serde_json::from_str).collect();
    let with = |text: &str| all.iter().find(|it| it["text"] == text).expect(&exported);
    assert_eq!((&with("two\nlines")["reply_to"], &with("👍")["reacts"]), (&json!(id), &json!(id)));
    assert!(with("{plain")["seq"].as_u64() < with("last")["seq"].as_u64());
    ends(&bot.run(&["--tail", "--pipe"], &[]), 64);
}

#[test]
#[ignore = "slow: tests/all"]
fn running_scripts_write_to_the_present_owner_of_a_name() {
    let (cluster, alice, bot) = start(1);
    ["oncall", "next"].iter().for_each(|name| cluster.person(name).register());
    let run = |options: &[&str]| {
        Guard(bot.chat(options).stdin(Stdio::piped()).stdout(Stdio::null()).spawn().unwrap())
    };
    let mut scripts = [
        (run(&["--send", "oncall"]), None),
        (run(&["--send", "#ops"]), None),
        (run(&["--tail", "oncall", "--pipe"]), None),
        (run(&["--tail", "#ops", "--pipe"]), None),
        (run(&["--tail", "--pipe", "--json"]), Some("oncall")),
    ];
    // Returns the present names of the recipients.
    let mut send = |text: &str| {
        for (script, to) in &mut scripts {
            let line =
                to.map_or(text.to_owned(), |to| json!({ "text": text, "to": to }).to_string());
            writeln!(script.0.stdin.as_mut().unwrap(), "{line}").unwrap();
        }
        wait_until(SOON, "all lines arrive", || {
            let all = cluster.done(&["user", "export", "helper"]);
            let all = all.lines().flat_map(serde_json::from_str::<Value>);
            let sent = all.filter(|line| line["text"] == text);
            let mut to: Vec<_> = sent.map(|line| line["to"].as_str().unwrap().to_owned()).collect();
            to.sort();
            (to.len() == 5).then(|| to.join(" "))
        })
    };
    assert_eq!(send("first"), "#ops #ops oncall oncall oncall");
    let reading = alice.tail();
    cluster.person("oncall").known().send("alice", &["before"]);
    let from = |text: &str| {
        wait_until(SOON, text, || {
            reading.messages().into_iter().find(|message| message.text == text)
        })
        .from
    };
    assert_eq!(from("before"), "oncall");
    cluster.done(&["user", "rename", "oncall", "former"]);
    cluster.done(&["user", "rename", "next", "oncall"]);
    cluster.done(&["rooms", "set", "ops", "--name", "old"]);
    assert_eq!(send("second"), "#old #old oncall oncall oncall");
    cluster
        .person("former")
        .known()
        .with_password("the password of oncall")
        .send("alice", &["after"]);
    assert_eq!(from("after"), "former", "an open client learns the new name");
    cluster.done(&["rooms", "create", "ops"]);
    assert_eq!(send("third"), "#ops #ops oncall oncall oncall");
}

#[test]
#[ignore = "needs Python's protobuf: tests/all"]
fn the_example_answers_before_and_after_its_server_dies() {
    let (mut cluster, alice, bot) = start(1);
    let chat = bot.chat(&["--count", "3"]);
    let dir = Path::new(PROGRAM).parent().unwrap().display();
    let mut python = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/examples/python/bot.py"));
    python.arg("#ops").args(chat.get_args().skip(1));
    python.envs(chat.get_envs().filter_map(|(name, value)| Some((name, value?))));
    python.env("PATH", format!("{dir}:{}", std::env::var("PATH").unwrap()));
    let mut python = Guard(python.spawn().unwrap());
    let reading = alice.tail();
    let answers = |count: usize| {
        wait_until(SOON, "the bot answers", || {
            let own = reading.messages().into_iter().filter(|message| message.from == "helper");
            Some(own.map(|message| message.text).collect::<Vec<_>>())
                .filter(|all| all.len() >= count)
        })
    };
    alice.send("#ops", &["hello", "!ping"]);
    answers(1);
    cluster.kill(1);
    cluster.up(1);
    alice.send("#ops", &["!help"]);
    assert_eq!(answers(2), ["pong", "I know !ping, !load, !disk, !help"]);
    assert!(wait_until(SOON, "the bot ends", || python.0.try_wait().unwrap()).success());
}

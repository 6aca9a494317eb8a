//! The library's example, as docs/reference/library.md runs it.

use crate::harness::{Cluster, Guard, PROGRAM, ends, signal, wait_until};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

const SOON: Duration = Duration::from_secs(30);

fn echo_bot() -> Command {
    Command::new(Path::new(PROGRAM).with_file_name("examples/echo_bot"))
}

#[test]
#[ignore = "needs the examples: tests/all"]
fn the_echo_bot_answers_once_before_and_after_the_leader_dies() {
    let mut cluster = Cluster::start(3);
    cluster.healthy();
    let token = cluster.home().join("echo.token");
    std::fs::write(&token, cluster.done(&["bot", "add", "echo"]).lines().next().unwrap()).unwrap();
    let leader = cluster.leader().node_id;
    let mut command = echo_bot();
    command.args(["--user", "echo", "--server", &cluster.address(leader).to_string()]);
    command.args(["--discovery", &cluster.discovery().to_string()]);
    let mut bot =
        Guard(command.arg("--password-file").arg(token).stdout(Stdio::null()).spawn().unwrap());

    let alice = cluster.person("alice");
    alice.register();
    let tail = alice.tail();
    let answers = |count: usize| {
        wait_until(SOON, "the bot answers", || {
            let answers = tail.messages().into_iter().filter(|message| message.from == "echo");
            let texts: Vec<_> = answers.map(|message| message.text).collect();
            (texts.len() >= count).then_some(texts)
        })
    };
    alice.send("echo", &["before"]);
    assert_eq!(answers(1), ["before"]);
    cluster.kill(leader);
    alice.send("echo", &["after"]);
    assert_eq!(answers(2), ["before", "after"]);

    signal(bot.0.id(), "INT");
    assert!(wait_until(SOON, "the bot ends", || bot.0.try_wait().unwrap()).success());
}

#[test]
#[ignore = "needs the examples: tests/all"]
fn the_echo_bot_names_a_wrong_argument() {
    let printed = ends(&echo_bot().args(["--server", "nowhere"]).output().unwrap(), 2);
    assert!(printed.contains("\"nowhere\" is not HOST:PORT"), "{printed}");
}

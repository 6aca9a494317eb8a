//! WeeChat and Irssi join a room, talk with a rustchat client, lose their server, and get what they
//! missed from another one.

use crate::harness::{Cluster, Guard, Terminal, program, signal, texts, wait_until};
use crate::hooks::create_ops;
use crate::rooms::wait_for_members;
use serde_json::Value;
use std::fs::{self, File};
use std::io::Write;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

const SOON: Duration = Duration::from_secs(20);
const PORT: u16 = 6667;

trait IrcClient {
    /// Logs in as bob at the first host, and at the second when that fails. Writes all
    /// conversations into files in `home/logs`.
    fn start(home: &Path, hosts: [Ipv4Addr; 2], token: &str) -> Self;
    fn command(&mut self, line: &str);
    fn pid(&self) -> u32;
}

struct WeeChat {
    process: Guard,
    fifo: PathBuf,
}

impl IrcClient for WeeChat {
    fn start(home: &Path, [first, second]: [Ipv4Addr; 2], token: &str) -> Self {
        let commands = format!(
            "/set logger.file.flush_delay 0;/set irc.network.autoreconnect_delay_growing 1;\
             /server add chat {first}/{PORT},{second}/{PORT} -notls -nicks=bob -autojoin=#ops \
             -autoreconnect_delay=1 -sasl_mechanism=plain -sasl_username=bob \
             -sasl_password={token};/connect chat"
        );
        let mut command = Command::new("weechat-headless");
        command.arg("--dir").arg(home).args(["--plugins", "irc,logger,fifo", "-r", &commands]);
        let process = Guard(command.env("LC_ALL", "C.UTF-8").stdin(Stdio::null()).spawn().unwrap());
        Self { fifo: home.join(format!("weechat_fifo_{}", process.0.id())), process }
    }

    fn command(&mut self, line: &str) {
        // Opened for reading too, which never blocks.
        let mut fifo = File::options().read(true).write(true).open(&self.fifo).unwrap();
        fifo.write_all(format!("irc.server.chat *{line}\n").as_bytes()).unwrap();
    }

    fn pid(&self) -> u32 {
        self.process.0.id()
    }
}

struct Irssi(Terminal);

impl IrcClient for Irssi {
    fn start(home: &Path, [first, second]: [Ipv4Addr; 2], token: &str) -> Self {
        let config = format!(
            r##"chatnets = {{ chat = {{
                type = "IRC"; sasl_mechanism = "PLAIN"; sasl_username = "bob"; sasl_password = "{token}";
            }}; }};
            servers = (
                {{ address = "{first}"; port = "{PORT}"; chatnet = "chat"; autoconnect = "yes"; }},
                {{ address = "{second}"; port = "{PORT}"; chatnet = "chat"; }}
            );
            channels = ({{ name = "#ops"; chatnet = "chat"; autojoin = "yes"; }});
            settings = {{
                core = {{ nick = "bob"; user_name = "bob"; server_reconnect_time = "1s"; }};
                "irc/core" = {{ cmd_queue_speed = "10msec"; }};
                "fe-common/core" = {{ autolog = "yes"; autolog_path = "~/logs/$0.log"; }};
            }};"##
        );
        fs::write(home.join("config"), config).unwrap();
        let words = [Path::new("--home"), home];
        Self(Terminal::run_program("irssi", home, words, &[("LC_ALL", "C.UTF-8")]))
    }

    fn command(&mut self, line: &str) {
        self.0.keys(&format!("{line}\r"));
    }

    fn pid(&self) -> u32 {
        self.0.pid()
    }
}

/// Waits until the log of a conversation has these texts in this order.
#[track_caller]
fn shows(home: &Path, conversation: &str, texts: &[&str]) {
    wait_until(SOON, &format!("the log of {conversation} has {texts:?}"), || {
        let mut files = fs::read_dir(home.join("logs")).ok()?.flatten();
        let file = files.find(|file| file.file_name().to_string_lossy().contains(conversation))?;
        let log = fs::read_to_string(file.path()).ok()?;
        texts.iter().try_fold(log.as_str(), |rest, text| Some(rest.split_once(text)?.1)).map(drop)
    });
}

fn misses_nothing<C: IrcClient>() {
    let mut cluster = Cluster::of(3);
    for id in 1..=3 {
        let address = format!("{}:{PORT}", cluster.host(id));
        cluster.node(id).start(&["--irc", &address]);
    }
    create_ops(&cluster);
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    alice.send("#ops", &[]);
    bob.register();
    let bob = bob.known();
    let mut add = program(bob.home());
    add.args(["irc", "add", "laptop"]).args(bob.chat(&["--json"]).get_args().skip(1));
    let (out, err) = texts(&add.output().unwrap());
    let added: Value = serde_json::from_str(&out).expect(&err);
    let reading = alice.tail();
    let home = cluster.home().join("irc");
    let leader = cluster.leader().node_id;
    let from_bob = |texts: &[&str]| {
        wait_until(SOON, &format!("alice has {texts:?}"), || {
            let messages = reading.messages().into_iter().filter(|message| message.from == "bob");
            (messages.map(|message| message.text).collect::<Vec<_>>() == texts).then_some(())
        });
    };
    fs::create_dir(&home).unwrap();
    let hosts = [leader, leader % 3 + 1].map(|id| cluster.host(id));
    let mut client = C::start(&home, hosts, added["token"].as_str().unwrap());
    wait_for_members(&cluster, "ops", &[("owner", "alice"), ("member", "bob")]);
    alice.send("#ops", &["grüß dich"]);
    shows(&home, "#ops", &["grüß dich"]);
    client.command("/msg #ops hello from IRC");
    from_bob(&["hello from IRC"]);

    // Stopped, so that it cannot be back before the messages are written.
    signal(client.pid(), "STOP");
    cluster.kill(leader);
    let missed: Vec<_> = (0..300).map(|n| format!("missed {n}.")).collect();
    let missed: Vec<_> = missed.iter().map(String::as_str).collect();
    alice.send("#ops", &missed);
    alice.send("bob", &["are you there?"]);
    signal(client.pid(), "CONT");
    shows(&home, "#ops", &missed);
    shows(&home, "alice", &["are you there?"]);
    client.command("/msg alice back again");
    from_bob(&["hello from IRC", "back again"]);
}

#[test]
#[ignore = "needs WeeChat: tests/all"]
fn weechat_loses_its_server_and_misses_nothing() {
    misses_nothing::<WeeChat>();
}

#[test]
#[ignore = "needs Irssi: tests/all"]
fn irssi_loses_its_server_and_misses_nothing() {
    misses_nothing::<Irssi>();
}

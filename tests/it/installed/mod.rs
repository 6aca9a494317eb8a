//! Servers as `rustchat setup` installs them, and commands that are given no path and no address.
//! `RUSTCHAT_CONFIG` replaces `/etc/rustchat/rustchat.toml`; `tests/packages` uses the real one.

mod backups;
mod compressed;
mod copies;
mod encrypted;
mod keys_kept;
mod repairs;
mod reserve;
mod selftest;
mod setup;
mod states;
#[cfg(feature = "mongodb")]
mod stores;
mod support_bundle;
mod upkeep;
mod web;

use crate::harness::{PROGRAM, Person, ends, program, signal, texts, wait_until};
use crate::support::subnet::Subnet;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use tempfile::TempDir;

const SOON: Duration = Duration::from_secs(30);

struct Site {
    servers: BTreeMap<u32, Child>,
    subnet: Subnet,
    home: TempDir,
}

impl Site {
    /// Sets up and installs `n` servers, but starts none. Their data path contains a space.
    fn of(n: u32, invitations: &str) -> Self {
        Self::with(n, &["--invitations", invitations])
    }

    /// The same with these options of `setup`.
    fn with(n: u32, options: &[&str]) -> Self {
        let site = Self {
            servers: BTreeMap::new(),
            subnet: Subnet::take(),
            home: TempDir::new().unwrap(),
        };
        let hosts: Vec<_> = (1..=n).map(|node_id| site.subnet.host(node_id).to_string()).collect();
        let mut setup = program(site.home.path());
        setup.args(["setup", "--cluster", "west", "--hosts", &hosts.join(",")]);
        setup.args(options).args(["--discovery", &site.subnet.discovery.to_string()]);
        ends(&setup.arg("--data").arg(site.path("the data")).output().unwrap(), 0);
        for id in 1..=n {
            site.run(
                id,
                0,
                &format!("setup install rustchat-west/west-{id}.tar.gz --into etc-{id}"),
            );
        }
        site
    }

    fn path(&self, name: &str) -> PathBuf {
        self.home.path().join(name)
    }

    fn edit(&self, name: &str, old: &str, new: &str) {
        let text = fs::read_to_string(self.path(name)).unwrap();
        assert!(text.contains(old), "{text}");
        fs::write(self.path(name), text.replace(old, new)).unwrap();
    }

    /// A command on the machine of this server.
    fn on(&self, node_id: u32, words: &str) -> Command {
        let mut command = program(self.home.path());
        command.env("RUSTCHAT_CONFIG", self.path(&format!("etc-{node_id}/rustchat.toml")));
        command.args(words.split(' '));
        command
    }

    #[track_caller]
    fn run(&self, node_id: u32, code: i32, words: &str) -> String {
        ends(&self.on(node_id, words).output().unwrap(), code)
    }

    /// The document that the command prints with `--json`, and nothing else.
    #[track_caller]
    fn json(&self, node_id: u32, code: i32, words: &str) -> Value {
        let output = self.on(node_id, words).arg("--json").output().unwrap();
        let all = ends(&output, code);
        serde_json::from_slice(&output.stdout).unwrap_or_else(|why| panic!("{why}: {all}"))
    }

    /// A shell on the machine of this server, with the line of `printed` from `start` on.
    #[track_caller]
    fn pasted(&self, node_id: u32, printed: &str, start: &str) -> Command {
        let at = printed.find(start).unwrap_or_else(|| panic!("no {start} in {printed}"));
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", printed[at..].lines().next().unwrap()]).current_dir("/");
        shell.env_clear().env("PATH", Path::new(PROGRAM).parent().unwrap());
        shell.env("HOME", self.home.path());
        shell.env("RUSTCHAT_CONFIG", self.path(&format!("etc-{node_id}/rustchat.toml")));
        shell
    }

    fn append(&self, name: &str, line: &str) {
        let text = fs::read_to_string(self.path(name)).unwrap();
        fs::write(self.path(name), format!("{text}{line}\n")).unwrap();
    }

    /// Repeats the command until it prints `part`.
    #[track_caller]
    fn shows(&self, node_id: u32, words: &str, part: &str) {
        wait_until(SOON, &format!("{words} prints {part:?}"), || {
            texts(&self.on(node_id, words).output().unwrap()).0.contains(part).then_some(())
        });
    }

    /// Starts these servers and waits until the cluster has its newest format.
    fn start(&mut self, node_ids: &[u32]) {
        for node_id in node_ids {
            self.spawn(*node_id, self.on(*node_id, "serve"));
        }
        for node_id in node_ids {
            self.shows(*node_id, "health", "[+]leader");
        }
        self.shows(
            node_ids[0],
            "status",
            &format!("format: {}", rustchat_chat::ids::Format::CURRENT),
        );
    }

    fn spawn(&mut self, node_id: u32, mut serve: Command) {
        let log = File::options().create(true).append(true).open(self.path("log")).unwrap();
        serve.arg("--until-stdin-closes").stdin(Stdio::piped()).stdout(Stdio::null()).stderr(log);
        self.servers.insert(node_id, serve.spawn().unwrap());
    }

    fn stop(&mut self, node_id: u32) {
        let mut server = self.servers.remove(&node_id).unwrap();
        signal(server.id(), "TERM");
        assert!(server.wait().unwrap().success());
    }

    fn person(&self, name: &str) -> Person {
        Person::new(name, self.home.path(), ("west", self.subnet.discovery), false)
    }

    fn first_code(&self) -> String {
        let codes = fs::read_to_string(self.path("rustchat-west/invitations.txt")).unwrap();
        codes.lines().next().unwrap().to_owned()
    }

    /// The contents of an archive, as the system's `tar` reads them; with `-t` their names.
    fn tar(&self, mode: &str, name: &str) -> String {
        ends(&Command::new("tar").args([mode, "-zf"]).arg(self.path(name)).output().unwrap(), 0)
    }
}

impl Drop for Site {
    fn drop(&mut self) {
        for server in self.servers.values_mut() {
            drop(server.kill().and_then(|()| server.wait()));
        }
        if std::thread::panicking() {
            let log = fs::read_to_string(self.path("log")).unwrap_or_default();
            log.lines()
                .skip(log.lines().count().saturating_sub(60))
                .for_each(|line| eprintln!("{line}"));
        }
    }
}

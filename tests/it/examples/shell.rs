//! Runs the examples of the help in a shell, in the directory of a cluster.

use crate::harness::help::examples;
use crate::harness::{Cluster, Guard, PROGRAM, Terminal, program_at, texts};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

pub(super) struct Shell {
    home: PathBuf,
    pub variables: BTreeMap<&'static str, String>,
    /// Addresses, IDs and system directories of the examples, each with its value in this test.
    pub values: Vec<(String, String)>,
    pub seen: BTreeSet<String>,
}

impl Shell {
    pub(super) fn new(cluster: &Cluster) -> Self {
        let home = cluster.home().to_owned();
        let inside = |name: &str| home.join(name).display().to_string();
        let bin = Path::new(PROGRAM).parent().unwrap().display();
        let variables = BTreeMap::from([
            ("PATH", format!("{bin}:{}", std::env::var("PATH").unwrap())),
            ("TMPDIR", inside("")),
            ("RUSTCHAT_DISCOVERY", cluster.discovery().to_string()),
            ("RUSTCHAT_PASSWORD_FILE", inside("password")),
        ]);
        let host = |n| (format!("10.0.0.{n}"), cluster.host(n).to_string());
        let mut values = Vec::from([14, 1, 2, 3, 4].map(host));
        values.push(("/var/lib/rustchat/west/3".to_owned(), inside("node-3")));
        values.push(("/etc/rustchat".to_owned(), inside("etc")));
        values.push(("/srv/drill".to_owned(), inside("drill")));
        Self { home, variables, values, seen: BTreeSet::new() }
    }

    pub(super) fn set(&mut self, written: &str, value: impl ToString) {
        self.values.push((written.to_owned(), value.to_string()));
    }

    /// The examples of a command, all of which the caller must run.
    pub(super) fn lines(&mut self, command: &str) -> Vec<String> {
        self.seen.insert(command.to_owned());
        let fill = |line: String, (written, value): &(String, String)| line.replace(written, value);
        examples(command).into_iter().map(|line| self.values.iter().fold(line, fill)).collect()
    }

    pub(super) fn sh(&self, line: &str) -> Command {
        let mut sh = program_at(Path::new("sh"), &self.home);
        sh.args(["-c", line]).envs(&self.variables).stdin(Stdio::null());
        sh
    }

    /// Runs a line, which must end with one of these exit codes. Returns its output.
    #[track_caller]
    pub(super) fn line(&self, line: &str, codes: &[i32]) -> String {
        let output = self.sh(line).output().unwrap();
        let (out, err) = texts(&output);
        let is_expected = output.status.code().is_some_and(|code| codes.contains(&code));
        assert!(is_expected, "{line}: {}\n{out}{err}", output.status);
        out
    }

    /// Runs all examples of these commands, which commas separate. Each must succeed.
    #[track_caller]
    pub(super) fn run(&mut self, commands: &str) {
        self.run_allowing(commands, &[0]);
    }

    #[track_caller]
    pub(super) fn run_allowing(&mut self, commands: &str, codes: &[i32]) {
        for command in commands.split(", ") {
            for line in self.lines(command) {
                self.line(&line, codes);
            }
        }
    }

    /// For a command whose other examples are those of its subcommands.
    #[track_caller]
    pub(super) fn run_first(&mut self, command: &str) {
        let lines = self.lines(command);
        self.line(&lines[0], &[0]);
    }

    /// Runs the first example of a command in a terminal, and the others to their ends.
    pub(super) fn open(&mut self, command: &str) -> Terminal {
        let mut lines = self.lines(command);
        let first = format!("exec {}", lines.remove(0));
        for line in lines {
            self.line(&line, &[0]);
        }
        let variables = self.variables.iter().map(|(name, value)| (*name, value.as_str()));
        Terminal::run_program("sh", &self.home, ["-c", &first], &variables.collect::<Vec<_>>())
    }

    /// Starts a line, with more variables.
    pub(super) fn start(&self, line: &str, variables: &[(&str, PathBuf)]) -> Guard {
        let mut sh = self.sh(&format!("exec {line} >>started.log 2>&1"));
        Guard(sh.envs(variables.iter().cloned()).spawn().unwrap())
    }
}

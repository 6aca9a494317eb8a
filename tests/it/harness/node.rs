//! One server: a real `rustchat serve` process, its files and its signals.

use crate::support::signal::is_stopped;
use std::fs::{File, OpenOptions};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Output, Stdio};
use std::time::Duration;

/// The program under test.
pub const PROGRAM: &str = env!("CARGO_BIN_EXE_rustchat");

/// The program under test, without the settings of the user who runs the tests.
pub fn program(home: &Path) -> Command {
    program_at(Path::new(PROGRAM), home)
}

/// The same for another build.
pub fn program_at(binary: &Path, home: &Path) -> Command {
    let mut command = Command::new(binary);
    for (name, _) in std::env::vars_os() {
        let text = name.to_string_lossy();
        if text.starts_with("RUSTCHAT_") && !text.starts_with("RUSTCHAT_TEST_") {
            command.env_remove(name);
        }
    }
    command
        .env_remove("NOTIFY_SOCKET")
        .env("RUSTCHAT_CONFIG", "/dev/null")
        .env("RUSTCHAT_TEST_HASHES", "cheap")
        .current_dir(home)
        .env("HOME", home)
        .env("XDG_STATE_HOME", home.join("state"))
        .env("XDG_CONFIG_HOME", home.join("config"))
        .env("XDG_DATA_HOME", home.join("data"))
        .env("RUST_BACKTRACE", "1");
    command
}

/// Copies a directory with all its contents.
pub fn copy(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).unwrap();
    for entry in std::fs::read_dir(from).unwrap().map(Result::unwrap) {
        let target = to.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            copy(&entry.path(), &target);
        } else {
            std::fs::copy(entry.path(), target).unwrap();
        }
    }
}

/// A server, running or stopped.
pub struct Node {
    pub node_id: u32,
    pub data: PathBuf,
    home: PathBuf,
    nodes: PathBuf,
    options: Vec<String>,
    environment: Vec<(String, String)>,
    binary: PathBuf,
    child: Option<Child>,
}

impl Node {
    /// Uses this build of the program from the next start on.
    pub fn runs_on(&mut self, binary: &Path) {
        self.binary = binary.to_owned();
    }

    pub fn new(
        node_id: u32,
        home: &Path,
        nodes: &Path,
        options: &[String],
        environment: &[(String, String)],
    ) -> Self {
        Self {
            node_id,
            data: home.join(format!("node-{node_id}")),
            home: home.to_owned(),
            nodes: nodes.to_owned(),
            options: options.to_vec(),
            environment: environment.to_vec(),
            binary: PathBuf::from(PROGRAM),
            child: None,
        }
    }

    fn file(&self, kind: &str) -> PathBuf {
        self.home.join(format!("node-{}.{kind}", self.node_id))
    }

    fn open(&self, kind: &str) -> File {
        OpenOptions::new().create(true).append(true).open(self.file(kind)).unwrap()
    }

    /// Starts the server with additional `options`. It stops when its standard input closes, so it
    /// also ends when the test is killed.
    pub fn start(&mut self, options: &[&str]) {
        assert!(self.child.is_none(), "server {} runs already", self.node_id);
        let mut command = program_at(&self.binary, &self.home);
        command.arg("serve").arg("--until-stdin-closes");
        command.arg("--nodes").arg(&self.nodes);
        command.arg("--node").arg(self.node_id.to_string());
        command.arg("--data").arg(&self.data).args(&self.options).args(options);
        command.env("RUSTCHAT_LOG", "error,rustchat=debug");
        command.envs(self.environment.iter().map(|(name, value)| (name, value)));
        command.stdin(Stdio::piped()).stdout(self.open("out")).stderr(self.open("log"));
        self.child = Some(command.spawn().unwrap());
    }

    /// Gives the server another option from the next start on.
    pub fn option(&mut self, name: &str, value: &str) {
        self.options.extend([name.to_owned(), value.to_owned()]);
    }

    /// Whether the server was started, and neither killed nor awaited since.
    pub fn is_started(&self) -> bool {
        self.child.is_some()
    }

    /// Whether the server has been stopped with SIGSTOP.
    pub fn is_stopped(&self) -> bool {
        self.child.as_ref().is_some_and(|child| is_stopped(child.id()))
    }

    /// The URL of the server's database, if it has one.
    pub fn store(&self) -> Option<&str> {
        let at = self.options.iter().position(|option| option == "--store")?;
        self.options.get(at + 1).map(String::as_str)
    }

    /// Moves the server to another machine without any data. Its options stay.
    pub fn moved(&mut self, machine: &str) {
        assert!(self.child.is_none(), "server {} runs", self.node_id);
        self.home = self.home.join(machine);
        std::fs::create_dir(&self.home).unwrap();
        self.data = self.home.join("data");
    }

    /// Uses another `nodes.conf` from the next start on.
    pub fn reads(&mut self, nodes: &Path) {
        self.nodes = nodes.to_owned();
    }

    /// The server's home directory, which also holds its output.
    pub fn home(&self) -> &Path {
        &self.home
    }

    /// Runs `rustchat store check` on the server's data.
    pub fn check(&self, options: &[&str]) -> Output {
        let mut command = program(&self.home);
        command.args(["store", "check"]).args(options);
        match self.store() {
            Some(url) => {
                command.args(["--store", url, "--node", &self.node_id.to_string()]);
                command.arg("--nodes").arg(&self.nodes);
            }
            None => drop(command.arg(&self.data)),
        }
        command.output().unwrap()
    }

    /// Runs `rustchat` with these arguments on the server's data.
    pub fn tool(&self, words: &[&str]) -> Output {
        let mut command = program(&self.home);
        command.args(words);
        match self.store() {
            Some(url) => {
                command.args(["--store", url, "--node", &self.node_id.to_string()]);
                command.arg("--nodes").arg(&self.nodes);
            }
            None => drop(command.arg("--data").arg(&self.data)),
        }
        command.output().unwrap()
    }

    /// Runs `backup restore` on the server's data.
    pub fn restore(&self, backup: impl AsRef<Path>, more: &[&str]) -> Output {
        let node_id = self.node_id.to_string();
        let mut words = vec!["backup", "restore", backup.as_ref().to_str().unwrap()];
        if self.store().is_none() {
            words.extend(["--node", &node_id, "--nodes", self.nodes.to_str().unwrap()]);
        }
        words.extend(more);
        self.tool(&words)
    }

    pub fn runs(&mut self) -> bool {
        self.child.as_mut().is_some_and(|child| child.try_wait().unwrap().is_none())
    }

    pub fn pid(&self) -> u32 {
        self.child.as_ref().map(Child::id).unwrap_or_else(|| panic!("{} is down", self.node_id))
    }

    /// Closes the server's standard input, which starts its shutdown.
    pub fn close_stdin(&mut self) {
        drop(self.child.as_mut().and_then(|child| child.stdin.take()));
    }

    /// Kills the server with SIGKILL, and waits for its end.
    pub fn kill(&mut self) {
        if let Some(mut child) = self.child.take() {
            child.kill().unwrap();
            child.wait().unwrap();
        }
    }

    /// Waits until the server ends by itself.
    pub fn ended(&mut self, deadline: Duration) -> ExitStatus {
        let what = format!("server {} ends", self.node_id);
        let child = self.child.as_mut().unwrap_or_else(|| panic!("{} is down", self.node_id));
        let status = super::wait_until(deadline, &what, || child.try_wait().unwrap());
        self.child = None;
        status
    }

    /// What the server wrote to standard output (`out`) or standard error (`log`) since its first
    /// start.
    pub fn wrote(&self, kind: &str) -> String {
        std::fs::read(self.file(kind))
            .map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
            .unwrap_or_default()
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        if let Some(child) = &mut self.child {
            drop(child.kill());
            drop(child.wait());
        }
    }
}

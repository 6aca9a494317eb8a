//! The demo leaves nothing behind: no process, no directory.

mod tour;

use crate::harness::{Guard, Terminal, program, signal, texts, wait_until};
use crate::web::browser::get;
use std::fs::File;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Command, Stdio};
use std::time::Duration;
use tempfile::TempDir;

/// Three servers of the debug build start well within this time.
const START: Duration = Duration::from_secs(30);
const END: Duration = Duration::from_secs(15);

struct Demo {
    child: Child,
    out: BufReader<ChildStdout>,
    home: TempDir,
}

impl Demo {
    /// Starts the demo without a terminal. Its temporary directory is inside the test's own.
    fn start(options: &[&str]) -> Self {
        let home = TempDir::with_prefix("rustchat-it-").unwrap();
        let mut command = program(home.path());
        command.arg("demo").args(options).env("TMPDIR", home.path());
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::inherit());
        let mut child = command.spawn().unwrap();
        let out = BufReader::new(child.stdout.take().unwrap());
        Self { child, out, home }
    }

    /// Reads the next command that the demo prints for a user.
    fn command(&mut self) -> String {
        let mut line = String::new();
        self.out.read_line(&mut line).unwrap();
        line.trim().to_owned()
    }

    fn dirs(&self) -> Vec<PathBuf> {
        dirs(self.home.path())
    }

    fn ended(&mut self) -> Option<i32> {
        wait_until(END, "the demo ends", || self.child.try_wait().unwrap()).code()
    }
}

impl Drop for Demo {
    fn drop(&mut self) {
        drop(self.child.kill());
        drop(self.child.wait());
    }
}

/// The directories of a demo: one while it runs.
fn dirs(home: &Path) -> Vec<PathBuf> {
    let paths = std::fs::read_dir(home).unwrap().map(|entry| entry.unwrap().path());
    paths.filter(|path| path.to_string_lossy().contains("rustchat-demo-")).collect()
}

/// Number of running servers that were started from this directory.
fn servers(dir: &Path) -> usize {
    let processes = std::fs::read_dir("/proc").unwrap().flatten();
    let lines = processes.filter_map(|entry| std::fs::read(entry.path().join("cmdline")).ok());
    let dir = dir.to_string_lossy().into_owned();
    lines.filter(|line| String::from_utf8_lossy(line).contains(&dir)).count()
}

fn gone(dir: &Path) {
    wait_until(END, "no server of the demo runs", || (servers(dir) == 0).then_some(()));
}

#[test]
fn its_commands_work_and_a_signal_removes_everything() {
    let mut demo = Demo::start(&["--user", "dora"]);
    let dora = demo.command();
    let bob = demo.command();
    assert!(dora.contains("--user dora") && bob.contains("--user bob"), "{dora}\n{bob}");
    let dir = demo.dirs().pop().expect("a directory");
    assert_eq!(servers(&dir), 3);
    let sh = |line: String| Command::new("sh").arg("-c").arg(line).output().unwrap();
    let registered = sh(format!("{dora} --send dora </dev/null"));
    assert!(registered.status.success(), "{}", texts(&registered).1);
    let sent = sh(format!("echo hello | {bob} --send dora"));
    assert!(sent.status.success(), "{}", texts(&sent).1);
    signal(demo.child.id(), "INT");
    assert_eq!(demo.ended(), Some(0));
    assert_eq!(demo.dirs(), [] as [PathBuf; 0]);
    gone(&dir);
}

#[test]
fn it_serves_the_page_at_the_address_that_it_prints() {
    let home = TempDir::with_prefix("rustchat-it-").unwrap();
    let notes = home.path().join("notes");
    let mut command = program(home.path());
    command.arg("demo").env("TMPDIR", home.path()).stdin(Stdio::null()).stdout(Stdio::null());
    let mut demo = Guard(command.stderr(File::create(&notes).unwrap()).spawn().unwrap());
    let address = wait_until(START, "the demo prints the page's address", || {
        let text = std::fs::read_to_string(&notes).unwrap();
        text.split_once("open http://")?.1.split_once('\n')?.0.parse().ok()
    });
    assert_eq!(get(address, "/", "").status, 200);
    signal(demo.0.id(), "INT");
    wait_until(END, "the demo ends", || demo.0.try_wait().unwrap());
}

#[test]
#[ignore = "slow: tests/all"]
fn a_killed_server_comes_back_and_ends_with_the_demo() {
    let mut demo = Demo::start(&[]);
    let alice = demo.command();
    let dir = demo.dirs().pop().expect("a directory");
    let restart = || {
        let output = Command::new("sh").arg(dir.join("restart")).output().unwrap();
        assert!(output.status.success(), "{}", texts(&output).1);
        texts(&output).0
    };
    // The second round needs the process ID that the first one has printed.
    for _ in 0..2 {
        let running = restart();
        let ids = running.strip_prefix("All servers are running.\nProcess IDs: ").expect(&running);
        signal(ids.split(' ').next().unwrap().parse().unwrap(), "KILL");
        let line = format!("echo hello | {alice} --send alice --within 30s");
        let sent = Command::new("sh").arg("-c").arg(line).output().unwrap();
        assert!(sent.status.success(), "without server 1: {}", texts(&sent).1);
        let is_back = || restart().starts_with("Server 1 starts again.").then_some(());
        wait_until(END, "the demo finds that it has ended", is_back);
        let mut status = program(demo.home.path());
        status.args(["status", "--wait", "healthy", "--within", "30s", "--nodes"]);
        let status = status.arg(dir.join("nodes.conf")).output().unwrap();
        assert!(status.status.success(), "{:?}", texts(&status));
    }
    signal(demo.child.id(), "INT");
    assert_eq!(demo.ended(), Some(0));
    gone(&dir);
}

#[test]
fn kept_data_stays_and_its_servers_do_not() {
    let mut demo = Demo::start(&["--keep"]);
    demo.command();
    // The other two servers may have elected a leader before the first one has started.
    let data = demo.dirs().pop().expect("a directory").join("server-1");
    wait_until(START, "the first server has data", || data.is_dir().then_some(()));
    signal(demo.child.id(), "TERM");
    assert_eq!(demo.ended(), Some(0));
    let dir = demo.dirs().pop().expect("it was to be kept");
    assert!(dir.join("server-1").is_dir());
    gone(&dir);
}

#[test]
#[ignore = "slow: tests/all"]
fn servers_do_not_outlive_a_demo_that_is_killed() {
    let mut demo = Demo::start(&[]);
    demo.command();
    let dir = demo.dirs().pop().expect("a directory");
    wait_until(START, "three servers", || (servers(&dir) == 3).then_some(()));
    demo.child.kill().unwrap();
    gone(&dir);
}

#[test]
#[ignore = "slow: tests/all"]
fn in_a_terminal_it_opens_the_chat_and_cleans_up_on_every_way_out() {
    for way_out in ["keys", "TERM", "HUP"] {
        let home = TempDir::with_prefix("rustchat-it-").unwrap();
        let mut terminal = Terminal::run(home.path(), ["demo"]);
        terminal.wait_for(START, "Next: type a message");
        terminal.keys("!help\r");
        let dir = dirs(home.path()).pop().expect("a directory");
        terminal.wait_for(START, "a second terminal client");
        assert!(dir.join("bob").is_file() && dir.join("dash").is_file());
        match way_out {
            "keys" => terminal.keys("/quit\r"),
            name => signal(terminal.pid(), name),
        }
        assert_eq!(terminal.ended(END), 0, "{way_out}");
        assert!(!terminal.is_full_screen(), "{way_out}: the terminal is given back");
        assert_eq!(dirs(home.path()), [] as [PathBuf; 0], "{way_out}");
        gone(&dir);
    }
}

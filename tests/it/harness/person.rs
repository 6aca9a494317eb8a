//! Users: `rustchat chat` processes with home directories of their own.

use super::node::{PROGRAM, program, program_at};
use super::pty::Terminal;
use crate::support::wait::wait_until;
use parking_lot::Mutex;
use serde_json::Value;
use std::io::{BufRead, BufReader, Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Command, Output, Stdio};
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;

/// Time for a batch of messages to be committed.
const SEND: Duration = Duration::from_secs(30);

pub struct Person {
    pub name: String,
    home: PathBuf,
    binary: PathBuf,
    cluster: String,
    discovery: u16,
    plain: bool,
    password: bool,
    register: bool,
    /// For a guest of another cluster: the value of `--user`, and the options to connect with.
    guest: Option<(String, Vec<String>)>,
}

/// A message as `--json` prints it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PrintedMessage {
    pub id: String,
    /// Sequence number in the conversation.
    pub seq: u64,
    /// The sender's name.
    pub from: String,
    pub text: String,
}

impl PrintedMessage {
    /// Parses a line that `--json` printed.
    pub fn read(line: &str) -> Self {
        let json: Value = serde_json::from_str(line).unwrap_or_else(|why| panic!("{why}: {line}"));
        let text = |key: &str| json[key].as_str().unwrap_or_else(|| panic!("{key} in {line}"));
        Self {
            id: text("id").to_owned(),
            seq: json["seq"].as_u64().unwrap_or_else(|| panic!("seq in {line}")),
            from: text("from").to_owned(),
            text: text("text").to_owned(),
        }
    }
}

impl Person {
    pub fn new(name: &str, home: &Path, (cluster, discovery): (&str, u16), plain: bool) -> Self {
        let home = home.join(format!("home-{name}"));
        std::fs::create_dir_all(&home).unwrap();
        std::fs::write(home.join("password"), format!("the password of {name}\n")).unwrap();
        let name = name.to_owned();
        let cluster = cluster.to_owned();
        let guest = None;
        let binary = PathBuf::from(PROGRAM);
        Self {
            name,
            home,
            binary,
            cluster,
            discovery,
            plain,
            password: true,
            register: true,
            guest,
        }
    }

    /// The same user with another build of the program.
    pub fn with_program(mut self, binary: &Path) -> Self {
        self.binary = binary.to_owned();
        self
    }

    /// The same user on another machine, with the same password.
    pub fn elsewhere(mut self, machine: &str) -> Self {
        let home = self.home.with_extension(machine);
        std::fs::create_dir_all(&home).unwrap();
        std::fs::copy(self.home.join("password"), home.join("password")).unwrap();
        self.home = home;
        self
    }

    /// The same user with another password.
    pub fn with_password(self, password: &str) -> Self {
        std::fs::write(self.home.join("password"), password).unwrap();
        self
    }

    /// The same user, without the password.
    pub fn without_password(mut self) -> Self {
        self.password = false;
        self
    }

    /// The same user, without naming a cluster.
    pub fn anywhere(mut self) -> Self {
        self.cluster.clear();
        self
    }

    /// The same user, without asking to be registered.
    pub fn known(mut self) -> Self {
        self.register = false;
        self
    }

    /// The same user on the same machine as the guest `name@home`, with these options to connect
    /// and without the password.
    pub fn away(&self, home: &str, options: &[&str]) -> Self {
        let user = format!("{}@{home}", self.name);
        let options = options.iter().map(|&option| option.to_owned()).collect();
        Self {
            name: self.name.clone(),
            home: self.home.clone(),
            binary: self.binary.clone(),
            cluster: String::new(),
            discovery: self.discovery,
            plain: self.plain,
            password: false,
            register: false,
            guest: Some((user, options)),
        }
    }

    pub fn home(&self) -> &Path {
        &self.home
    }

    /// The directory in which clients keep their state.
    pub fn state(&self) -> PathBuf {
        self.home.join("state").join("rustchat")
    }

    /// Runs `rustchat keys` as this user.
    pub fn keys(&self, words: &[&str]) -> Output {
        program(&self.home).arg("keys").args(words).output().unwrap()
    }

    /// The command `rustchat chat` as this user, with `options`. It registers a new name.
    pub fn chat(&self, options: &[&str]) -> Command {
        let mut command = program_at(&self.binary, &self.home);
        let (user, more) = self.guest.clone().unwrap_or((self.name.clone(), Vec::new()));
        command.args(["chat", "--user", &user]).args(more);
        if self.register {
            command.arg("--register");
        }
        if self.password {
            command.arg("--password-file").arg(self.home.join("password"));
        }
        command.arg("--discovery").arg(self.discovery.to_string());
        // Other clusters may be on the same network.
        if !["", "test"].contains(&self.cluster.as_str()) {
            command.args(["--cluster", &self.cluster]);
        }
        if self.plain {
            command.arg("--insecure-plain");
        }
        command.args(options);
        command
    }

    /// Runs `chat` with `options` to its end, with these lines as standard input.
    #[track_caller]
    pub fn run(&self, options: &[&str], lines: &[&str]) -> Output {
        let mut command = self.chat(options);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().unwrap();
        let mut stdin = child.stdin.take().unwrap();
        let text: String = lines.iter().flat_map(|line| [line, "\n"]).collect();
        // The program may end before it has read everything. Its exit code then says why.
        let writer = std::thread::spawn(move || drop(stdin.write_all(text.as_bytes())));
        let what = format!("{} {options:?} ends", self.name);
        // Read while the program runs: its output may be larger than a pipe's buffer.
        let stdout = read_all(child.stdout.take());
        let stderr = read_all(child.stderr.take());
        let mut guard = Guard(child);
        let status = wait_until(SEND, &what, || guard.0.try_wait().unwrap());
        writer.join().unwrap();
        Output { status, stdout: stdout.join().unwrap(), stderr: stderr.join().unwrap() }
    }

    /// Runs a user's command other than `chat`, such as `search`, to its end.
    pub fn command(&self, name: &str, words: &[&str]) -> Output {
        let chat = self.chat(words);
        let mut command = program_at(&self.binary, &self.home);
        command.arg(name).args(chat.get_args().skip(1)).output().unwrap()
    }

    /// Sends lines with `--send --json`. All of them must be committed.
    #[track_caller]
    pub fn send(&self, to: &str, lines: &[&str]) -> Vec<PrintedMessage> {
        let output = self.run(&["--send", to, "--json"], lines);
        let (out, err) = texts(&output);
        assert!(output.status.success(), "{} to {to}: {}: {err}", self.name, output.status);
        let messages: Vec<_> = out.lines().map(PrintedMessage::read).collect();
        assert_eq!(messages.len(), lines.len(), "{} to {to}: {out}{err}", self.name);
        messages
    }

    /// Registers without sending anything.
    #[track_caller]
    pub fn register(&self) {
        let output = self.run(&["--send", &self.name], &[]);
        assert!(output.status.success(), "{}: {}", self.name, texts(&output).1);
    }

    /// Opens the chat screen in a terminal of its own.
    pub fn screen(&self) -> Terminal {
        let chat = self.chat(&[]);
        Terminal::run(&self.home, chat.get_args())
    }

    /// Starts `--tail --json`.
    pub fn tail(&self) -> ChatProcess {
        self.tail_with(&[])
    }

    /// The same with more options.
    pub fn tail_with(&self, options: &[&str]) -> ChatProcess {
        let words = [&["--tail", "--json"], options].concat();
        ChatProcess::start(self, "tail", self.chat(&words), Vec::new())
    }

    /// Starts `--send --json` with these lines.
    pub fn start_sending(&self, to: &str, lines: &[String]) -> ChatProcess {
        self.start_sending_with(to, lines, &[])
    }

    /// The same with more options.
    pub fn start_sending_with(&self, to: &str, lines: &[String], options: &[&str]) -> ChatProcess {
        let text: String = lines.iter().flat_map(|line| [line, "\n"]).collect();
        let words = [&["--send", to, "--json"], options].concat();
        ChatProcess::start(self, "send", self.chat(&words), text.into_bytes())
    }

    /// Starts `--send --json`, and returns its standard input too.
    pub fn start_sending_interactively(&self, to: &str) -> (ChatProcess, ChildStdin) {
        ChatProcess::spawn(self, "send", self.chat(&["--send", to, "--json"]))
    }
}

/// Checks the exit code, and returns both outputs.
#[track_caller]
pub fn ends(output: &Output, code: i32) -> String {
    let (out, err) = texts(output);
    assert_eq!(output.status.code(), Some(code), "{out}{err}");
    out + &err
}

/// Standard output and standard error as text.
pub fn texts(output: &Output) -> (String, String) {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    (text(&output.stdout), text(&output.stderr))
}

/// Reads a pipe to its end, in a thread of its own.
fn read_all(pipe: Option<impl Read + Send + 'static>) -> JoinHandle<Vec<u8>> {
    std::thread::spawn(move || {
        let mut bytes = Vec::new();
        if let Some(mut pipe) = pipe {
            pipe.read_to_end(&mut bytes).unwrap();
        }
        bytes
    })
}

/// A process that is killed on drop.
pub struct Guard(pub Child);

impl Drop for Guard {
    fn drop(&mut self) {
        drop(self.0.kill());
        drop(self.0.wait());
    }
}

/// A running `--tail` or `--send`, which prints messages as JSON.
pub struct ChatProcess {
    what: String,
    child: Guard,
    lines: Arc<Mutex<Vec<String>>>,
    reader: Option<JoinHandle<()>>,
}

impl ChatProcess {
    fn start(person: &Person, kind: &str, command: Command, input: Vec<u8>) -> Self {
        let (process, mut stdin) = Self::spawn(person, kind, command);
        // The program may end before it has read everything. Its exit code then says why.
        std::thread::spawn(move || drop(stdin.write_all(&input)));
        process
    }

    fn spawn(person: &Person, kind: &str, mut command: Command) -> (Self, ChildStdin) {
        let log = person.home.join(format!("{kind}.log"));
        let log = std::fs::OpenOptions::new().create(true).append(true).open(log).unwrap();
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(log);
        let mut child = command.spawn().unwrap();
        let stdin = child.stdin.take().unwrap();
        let stdout = child.stdout.take().unwrap();
        let lines = Arc::new(Mutex::new(Vec::new()));
        let sink = Arc::clone(&lines);
        let reader = std::thread::spawn(move || {
            let lines = BufReader::new(stdout).lines().map_while(Result::ok);
            // Changes of a room, such as joins, are not messages.
            for line in lines.filter(|line| !line.contains("\"note\":")) {
                sink.lock().push(line);
            }
        });
        let what = format!("{}'s {kind}", person.name);
        (Self { what, child: Guard(child), lines, reader: Some(reader) }, stdin)
    }

    /// Sends a signal: `STOP`, `CONT`.
    pub fn signal(&self, name: &str) {
        super::signal(self.child.0.id(), name);
    }

    /// The messages printed so far.
    pub fn messages(&self) -> Vec<PrintedMessage> {
        let lines = self.lines.lock();
        lines.iter().map(|line| PrintedMessage::read(line)).collect()
    }

    /// Waits until `count` messages are printed, and returns all.
    #[track_caller]
    pub fn wait_for(&self, count: usize, deadline: Duration) -> Vec<PrintedMessage> {
        wait_until(deadline, &format!("{} has {count} messages", self.what), || {
            let printed = self.lines.lock().len();
            (printed >= count).then(|| self.messages())
        })
    }

    /// Waits until the process ends by itself without an error, and returns all messages.
    #[track_caller]
    pub fn ended(mut self, deadline: Duration) -> Vec<PrintedMessage> {
        let what = format!("{} ends", self.what);
        let status = wait_until(deadline, &what, || self.child.0.try_wait().unwrap());
        assert!(status.success(), "{}: {status}", self.what);
        self.reader.take().unwrap().join().unwrap();
        self.messages()
    }

    /// Waits until the process ends by itself with an error.
    #[track_caller]
    pub fn fails(mut self, deadline: Duration) {
        let what = format!("{} gives up", self.what);
        let status = wait_until(deadline, &what, || self.child.0.try_wait().unwrap());
        assert!(!status.success(), "{}: {status}", self.what);
    }

    /// Ends the process with SIGTERM, and returns all messages.
    #[track_caller]
    pub fn end(self) -> Vec<PrintedMessage> {
        super::signal(self.child.0.id(), "TERM");
        self.ended(Duration::from_secs(10))
    }
}

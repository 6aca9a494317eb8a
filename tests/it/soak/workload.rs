//! The load of the soak test: steady writers, a reader, short scripts and abandoned connections.

use super::servers::{ALL, Servers};
use super::{DEADLINE, Plan, Stop};
use crate::harness::{ChatProcess, Person, PrintedMessage, noise, texts, wait_until};
use crate::irc;
use crate::rooms::create;
use crate::web::web;
use parking_lot::Mutex;
use serde_json::Value;
use std::io::{self, Write};
use std::net::{SocketAddr, TcpStream};
use std::thread::{Scope, ScopedJoinHandle, park_timeout};
use std::time::Duration;

const WRITERS: [&str; 4] = ["w1", "w2", "w3", "w4"];
const STREAM: &str = "#stream";
const INCIDENT: &str = "#incident";
/// The exit code of a command that may succeed if it is repeated.
const TRY_AGAIN: i32 = 75;

pub struct Workload {
    writers: [Person; 4],
    reader: Person,
    /// Prints `STREAM` during the whole test.
    tail: ChatProcess,
    scripts: Person,
    irc_token: String,
    /// Each server's ports for clients, browsers and IRC.
    ports: [[SocketAddr; 3]; 3],
    acknowledged: Mutex<Vec<PrintedMessage>>,
}

impl Workload {
    pub fn new(servers: &Servers) -> Self {
        let cluster = &servers.cluster;
        create(cluster, &[STREAM]);
        create(cluster, &[INCIDENT]);
        let member = |name, room| {
            let person = servers.person(name);
            person.send(room, &[]);
            person.known()
        };
        let reader = member("reader", STREAM);
        let ports = |id| [cluster.address(id), web(cluster, id), irc::address(cluster, id)];
        Self {
            writers: WRITERS.map(|name| member(name, STREAM)),
            tail: reader.tail_with(&["--all"]),
            reader,
            scripts: member("scripts", INCIDENT),
            irc_token: irc::add_token(&member("bouncer", STREAM), &["laptop"]),
            ports: ALL.map(ports),
            acknowledged: Mutex::default(),
        }
    }

    pub fn spawn<'scope>(
        &'scope self,
        scope: &'scope Scope<'scope, '_>,
        plan: &'scope Plan,
        stop: &'scope Stop,
    ) -> Vec<ScopedJoinHandle<'scope, ()>> {
        let write = |writer| scope.spawn(move || self.write(writer, plan.message_interval, stop));
        let mut threads: Vec<_> = self.writers.iter().map(write).collect();
        threads.push(scope.spawn(|| self.run_scripts(stop)));
        threads.push(scope.spawn(|| self.abandon_connections(stop)));
        threads
    }

    /// Keeps one `--send` busy, so that each fault finds messages in flight.
    fn write(&self, writer: &Person, interval: Duration, stop: &Stop) {
        let (process, mut input) = writer.start_sending_interactively(STREAM);
        let mut lines = Vec::new();
        while !stop.is_set() {
            let line = format!("{} {:0>80x}", lines.len(), rand::random::<u128>());
            writeln!(input, "{line}").unwrap();
            lines.push(line);
            park_timeout(interval);
        }
        drop(input);
        let acknowledged = process.ended(DEADLINE);
        let texts = acknowledged.iter().map(|message| &message.text);
        assert!(texts.eq(&lines), "{} has not sent each line once, in order", writer.name);
        self.acknowledged.lock().extend(acknowledged);
    }

    /// Each command logs in anew. It must see what the commands before it have written.
    fn run_scripts(&self, stop: &Stop) {
        let mut rounds = 0;
        while !stop.is_set() {
            rounds += 1;
            let word = format!("ticket{rounds}x");
            let first = self.scripts.send(INCIDENT, &[&format!("{word} is open")]).remove(0);
            self.refer("--reply-to", &first, &["looking"]);
            self.refer("--react", &first, &["👀"]);
            self.refer("--edit", &first, &[&format!("{word} is closed")]);
            let found = self.read("search", &["--json", &word]);
            assert!(String::from_utf8_lossy(&found).contains("is closed"), "{word} is not found");

            let content = noise(rand::random_range(1..500_000));
            let file = self.scripts.send_file(INCIDENT, "trace.log", &content);
            let download = self.read("download", &[&file.id, "--output", "-"]);
            assert!(download == content, "the file {} has changed", file.id);
            self.refer("--delete", &file, &[]);
            park_timeout(Duration::from_secs(1));
        }
        eprintln!("{rounds} rounds of replies, edits, searches, files and deletions");
    }

    fn refer(&self, option: &str, message: &PrintedMessage, lines: &[&str]) {
        let output = self.scripts.run(&["--send", INCIDENT, option, &message.id], lines);
        assert!(output.status.success(), "{option} {}: {:?}", message.id, texts(&output));
    }

    /// Repeats a command while an outage makes it fail or warn, and returns its output.
    fn read(&self, command: &str, words: &[&str]) -> Vec<u8> {
        wait_until(DEADLINE, &format!("{command} {words:?} succeeds"), || {
            let output = self.scripts.command(command, words);
            let is_temporary = output.status.code() == Some(TRY_AGAIN);
            assert!(output.status.success() || is_temporary, "{words:?}: {:?}", texts(&output));
            (output.status.success() && output.stderr.is_empty()).then_some(output.stdout)
        })
    }

    /// Opens connections, and closes them without reading a response.
    fn abandon_connections(&self, stop: &Stop) {
        let irc_login = format!("PASS :{}\r\nNICK bouncer\r\nUSER u 0 * u\r\n", self.irc_token);
        let requests = ["", "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n", &irc_login];
        let open = |(address, request): (&SocketAddr, &str)| -> io::Result<TcpStream> {
            let mut stream = TcpStream::connect_timeout(address, Duration::from_secs(1))?;
            stream.write_all(request.as_bytes())?;
            Ok(stream)
        };
        for ports in self.ports.iter().cycle().take_while(|_| !stop.is_set()) {
            // The server may be down.
            let streams: Vec<_> = ports.iter().zip(requests).flat_map(open).collect();
            park_timeout(Duration::from_millis(rand::random_range(0..1000)));
            drop(streams);
        }
    }

    /// Checks that the reader and the history have each acknowledged message once, at its position.
    pub fn audit(self) {
        let mut acknowledged = self.acknowledged.into_inner();
        acknowledged.sort_by_key(|message| message.seq);
        self.tail.wait_for(acknowledged.len(), DEADLINE);
        assert_same("the reader", &self.tail.end(), &acknowledged);

        let output = self.reader.command("export", &[STREAM, "--json"]);
        let (export, errors) = texts(&output);
        assert!(output.status.success(), "{errors}");
        let is_message = |line: &&str| {
            let entry: Value = serde_json::from_str(line).unwrap();
            entry["seq"].is_u64() && entry["note"].is_null()
        };
        let exported: Vec<_> =
            export.lines().filter(is_message).map(PrintedMessage::read).collect();
        assert_same("the export", &exported, &acknowledged);
        eprintln!("{} messages were acknowledged, received and exported", acknowledged.len());
    }
}

fn assert_same(who: &str, found: &[PrintedMessage], expected: &[PrintedMessage]) {
    let difference = found.iter().zip(expected).find(|(found, expected)| found != expected);
    assert_eq!(difference, None, "{who} differs from the acknowledgements");
    assert_eq!(found.len(), expected.len(), "the number of messages of {who}");
}

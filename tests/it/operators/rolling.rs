//! All servers are restarted, one after the other, while users write.

use crate::harness::{Cluster, Person, PrintedMessage, wait_until};
use std::io::{BufRead, BufReader, Write};
use std::process::{Child, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

const SOON: Duration = Duration::from_secs(30);
/// Every message must be acknowledged within this time.
const LONGEST: Duration = Duration::from_millis(1500);

/// A user who sends the next message as soon as the last one is acknowledged.
pub(crate) struct Writer {
    child: Child,
    stop: Arc<AtomicBool>,
    acknowledged: Arc<AtomicUsize>,
    thread: JoinHandle<(Vec<String>, Duration)>,
}

impl Writer {
    pub(crate) fn start(person: &Person, to: &str) -> Self {
        let mut command = person.chat(&["--send", to, "--json"]);
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = command.spawn().unwrap();
        let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
        let mut stdin = child.stdin.take().unwrap();
        let stop = Arc::new(AtomicBool::new(false));
        let acknowledged = Arc::default();
        let told = Arc::clone(&stop);
        let counted: Arc<AtomicUsize> = Arc::clone(&acknowledged);
        let thread = std::thread::spawn(move || {
            let mut sent = Vec::new();
            let mut longest = Duration::ZERO;
            while !told.load(Ordering::Relaxed) {
                let text = format!("line {}", sent.len());
                let begin = Instant::now();
                writeln!(stdin, "{text}").unwrap();
                stdin.flush().unwrap();
                let line = lines.next().expect("an acknowledgement").unwrap();
                // The first message also waits for the connection.
                if !sent.is_empty() {
                    longest = longest.max(begin.elapsed());
                }
                assert_eq!(PrintedMessage::read(&line).text, text);
                sent.push(text);
                counted.fetch_add(1, Ordering::Relaxed);
            }
            (sent, longest)
        });
        Self { child, stop, acknowledged, thread }
    }

    pub(crate) fn more(&self, messages: usize) {
        let want = self.acknowledged.load(Ordering::Relaxed) + messages;
        wait_until(SOON, "messages are acknowledged", || {
            (self.acknowledged.load(Ordering::Relaxed) >= want).then_some(())
        });
    }

    /// Stops the user. Returns the acknowledged messages and the longest wait.
    pub(crate) fn end(mut self) -> (Vec<String>, Duration) {
        self.stop.store(true, Ordering::Relaxed);
        let told = self.thread.join().unwrap();
        let status = wait_until(SOON, "the sender ends", || self.child.try_wait().unwrap());
        assert!(status.success(), "{status}");
        told
    }
}

/// Each server is drained, stopped and started again. Every message arrives once, nobody waits
/// long, and the leader changes at most once per server.
#[test]
#[ignore = "slow: tests/all"]
fn a_rolling_restart_loses_nothing_and_blocks_nobody() {
    restart_all(true);
}

/// The same without draining: SIGTERM alone transfers the leadership.
#[test]
#[ignore = "slow: tests/all"]
fn a_rolling_restart_by_signals_alone_loses_nothing_and_blocks_nobody() {
    restart_all(false);
}

/// How often a server became leader. Terms cannot be counted instead, because a split vote ends
/// one without a leader.
fn elected(cluster: &mut Cluster) -> usize {
    let logs = cluster.node_ids().into_iter().map(|node_id| cluster.node(node_id).wrote("log"));
    let logs: String = logs.collect();
    logs.lines().filter(|line| line.contains("\"kind\":\"Elected\"")).count()
}

fn restart_all(drains: bool) {
    let mut cluster = Cluster::start(3);
    cluster.healthy();
    let before = elected(&mut cluster);
    assert!(before > 0, "the logs tell who was elected");
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    alice.register();
    let tail = bob.tail();
    let writer = Writer::start(&alice, "bob");
    for node_id in cluster.node_ids() {
        let id = node_id.to_string();
        writer.more(50);
        if drains {
            cluster.done(&["drain", &node_id.to_string(), "--wait"]);
        }
        cluster.signal(node_id, "TERM");
        assert_eq!(cluster.node(node_id).ended(SOON).code(), Some(0), "an orderly end");
        writer.more(50);
        cluster.up(node_id);
        wait_until(SOON, "the server has caught up", || {
            let json = cluster.status_if_healthy()?;
            let node = json["nodes"].as_array()?.iter().find(|n| n["id"] == id)?;
            let near = node["lag_entries"].as_u64().is_some_and(|lag| lag < 64);
            near.then_some(())
        });
    }
    writer.more(50);
    let (sent, longest) = writer.end();
    eprintln!("the longest wait for an acknowledgement: {longest:?}");
    tail.wait_for(sent.len(), Duration::from_secs(60));
    let got: Vec<_> = tail.end().into_iter().map(|message| message.text).collect();
    assert_eq!(got, sent, "bob has every line once and in order");
    cluster.leader();
    let leaders = elected(&mut cluster) - before;
    assert!(leaders <= 3, "{leaders} leaders were elected");
    assert!(longest <= LONGEST, "a message waited {longest:?} for its acknowledgement");
}

//! The history on disk: one line of JSON per event, appended by a separate thread. Nothing depends
//! on it, so events that cannot be written or read are skipped.

use rustchat_chat::ids::NodeId;
use rustchat_chat::limits;
use rustchat_wire::code::{Cause, Code, EventKind, KnownCode};
use rustchat_wire::status::Event;
use serde::{Deserialize, Serialize};
use std::fs::{self, File};
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::time::Duration;
use tokio::sync::oneshot;

/// The files for ordinary events and for the details of elections.
const NAMES: [&str; 2] = ["events", "votes"];
/// How many events may wait to be written. Further ones are dropped.
const QUEUE_LENGTH: usize = 1024;
/// How long an orderly shutdown waits for the last events.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(500);

/// Sends events to the thread that writes them.
#[derive(Debug)]
pub(super) struct EventFiles {
    writes: SyncSender<Write>,
}

#[derive(Debug)]
enum Write {
    /// Append a line to the file with this index.
    Append(usize, String),
    /// Answer when everything before it is written.
    Flush(oneshot::Sender<()>),
}

/// An event as it is stored.
#[derive(Deserialize, Serialize)]
struct EventLine {
    id: u64,
    at_ms: u64,
    term: u64,
    kind: String,
    peer: Option<NodeId>,
    granted: Option<bool>,
    cause: Option<String>,
    took_ms: Option<u64>,
    text: String,
    /// Files of version 0.1.0 lack it.
    #[serde(default)]
    same_leader: bool,
}

impl From<&Event> for EventLine {
    fn from(event: &Event) -> Self {
        Self {
            id: event.id,
            at_ms: event.at_ms,
            term: event.term,
            kind: event.kind.to_string(),
            peer: event.peer,
            granted: event.granted,
            cause: event.cause.known().map(|cause| cause.code().to_owned()),
            took_ms: event.took_ms,
            text: event.text.clone(),
            same_leader: event.same_leader,
        }
    }
}

impl EventLine {
    /// `None` if a newer version wrote an event of an unknown kind.
    fn event(self, node_id: NodeId) -> Option<Event> {
        Some(Event {
            id: self.id,
            at_ms: self.at_ms,
            node_id,
            term: self.term,
            kind: EventKind::parse(&self.kind)?.into(),
            peer: self.peer,
            granted: self.granted,
            cause: self.cause.as_deref().and_then(Cause::parse).map(Code::from).unwrap_or_default(),
            took_ms: self.took_ms,
            text: self.text,
            same_leader: self.same_leader,
        })
    }
}

impl EventFiles {
    /// The events in `dir` that are not too old, oldest first.
    pub(super) fn read(node_id: NodeId, dir: &Path, now_ms: u64) -> Vec<Event> {
        let longest = u64::try_from(limits::EVENTS_TIME.as_millis()).unwrap_or(u64::MAX);
        let mut events: Vec<Event> = Vec::new();
        for name in NAMES {
            for file in [older(dir, name), dir.join(name)] {
                let text = read(&file).unwrap_or_default();
                let lines = text.split(|byte| *byte == b'\n');
                let lines = lines.filter_map(|line| serde_json::from_slice::<EventLine>(line).ok());
                events.extend(lines.filter_map(|line| line.event(node_id)));
            }
        }
        // Drops old events, and those whose ID is far in the future. IDs are derived from the time
        // and must rise, so such an ID would push all later ones ahead, too.
        events.retain(|event| event.at_ms.saturating_add(longest) >= now_ms);
        events.retain(|event| event.id / 1000 <= now_ms.saturating_add(longest));
        events.sort_by_key(|event| event.id);
        events.dedup_by_key(|event| event.id);
        events
    }

    /// Starts the thread that appends to the files in `dir`; `None` if it cannot be spawned.
    #[expect(clippy::disallowed_methods, reason = "a simulated server has no event files")]
    pub(super) fn open(dir: &Path) -> Option<Self> {
        let (writes, queue) = sync_channel(QUEUE_LENGTH);
        let dir = dir.to_path_buf();
        let thread = std::thread::Builder::new().name("events".to_owned());
        thread.spawn(move || write_all(&dir, &queue)).ok()?;
        Some(Self { writes })
    }

    /// Queues an event to be written.
    pub(super) fn write(&self, event: &Event) {
        let file = usize::from(is_detail(event));
        if let Ok(line) = serde_json::to_string(&EventLine::from(event)) {
            // A stalled disk must not delay an election.
            drop(self.writes.try_send(Write::Append(file, line)));
        }
    }

    /// Waits until everything queued is written, up to a timeout.
    pub(super) async fn written(&self) {
        let (reply_tx, reply_rx) = oneshot::channel();
        if self.writes.try_send(Write::Flush(reply_tx)).is_ok() {
            drop(tokio::time::timeout(CLOSE_TIMEOUT, reply_rx).await);
        }
    }
}

/// The details of elections are kept apart from the other events.
pub(super) fn is_detail(event: &Event) -> bool {
    event.kind.known().is_some_and(EventKind::is_detail)
}

fn older(dir: &Path, name: &str) -> PathBuf {
    dir.join(format!("{name}.old"))
}

/// Reads at most twice the size to which a file may grow.
fn read(file: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(file)?.take(2 * limits::EVENTS_FILE).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Writes until every sender is gone.
fn write_all(dir: &Path, queue: &Receiver<Write>) {
    let mut files: [Option<File>; 2] = [None, None];
    let mut failed = false;
    while let Ok(write) = queue.recv() {
        match write {
            Write::Append(file, line) => {
                let written = append(dir, NAMES[file], &mut files[file], &line);
                if let Err(error) = written.as_ref().map_err(|error| (!failed).then_some(error)) {
                    files[file] = None;
                    if let Some(error) = error {
                        let dir = dir.display();
                        tracing::warn!(%error, "cannot write the event history to {dir}");
                    }
                }
                failed = written.is_err();
            }
            // The receiver may have given up.
            Write::Flush(reply_tx) => drop(reply_tx.send(())),
        }
    }
}

fn append(dir: &Path, name: &str, open: &mut Option<File>, line: &str) -> io::Result<()> {
    let path = dir.join(name);
    let mut file = match open.take() {
        Some(file) => file,
        None => create(dir, &path)?,
    };
    if file.metadata()?.len() + line.len() as u64 >= limits::EVENTS_FILE {
        fs::rename(&path, older(dir, name))?;
        file = create(dir, &path)?;
    }
    // The line break comes first, so that a line that was cut off does not damage this one.
    file.write_all(format!("\n{line}").as_bytes())?;
    *open = Some(file);
    Ok(())
}

/// Opens a file that only its owner can read.
fn create(dir: &Path, path: &Path) -> io::Result<File> {
    let mut directory = fs::DirBuilder::new();
    let mut options = File::options();
    directory.recursive(true);
    options.append(true).create(true);
    #[cfg(unix)]
    {
        std::os::unix::fs::DirBuilderExt::mode(&mut directory, 0o700);
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    }
    directory.create(dir)?;
    options.open(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn event(id: u64, at_ms: u64) -> Event {
        Event {
            id,
            at_ms,
            term: 1,
            kind: EventKind::Elected.into(),
            text: "x".repeat(1000),
            ..Event::default()
        }
    }

    #[tokio::test]
    async fn the_files_are_bounded_and_private() {
        let dir = tempfile::tempdir().unwrap();
        let files = EventFiles::open(dir.path()).unwrap();
        let count = 3 * limits::EVENTS_FILE / 1000;
        for id in 1..=count {
            files.write(&event(id, id));
            if id % (QUEUE_LENGTH as u64 / 2) == 0 {
                files.written().await;
            }
        }
        files.written().await;
        let mut bytes = 0;
        for name in ["events", "events.old"] {
            let found = fs::metadata(dir.path().join(name)).unwrap();
            bytes += found.len();
            #[cfg(unix)]
            {
                let mode = std::os::unix::fs::PermissionsExt::mode(&found.permissions());
                assert_eq!(mode & 0o777, 0o600);
            }
        }
        assert!(bytes <= 2 * limits::EVENTS_FILE, "{bytes}");
        let read = EventFiles::read(NodeId(1), dir.path(), count);
        assert_eq!(read.last().map(|event| event.id), Some(count));
    }

    #[test]
    fn damage_loses_only_its_lines_and_old_events_expire() {
        let dir = tempfile::tempdir().unwrap();
        let now = 1_800_000_000_000;
        let line = |id, at| serde_json::to_string(&EventLine::from(&event(id, at))).unwrap();
        let week = u64::try_from(limits::EVENTS_TIME.as_millis()).unwrap();
        let good = line(3, now);
        let old = line(1, now - week - 1);
        let cut = &good[..20];
        let ahead = line(u64::MAX, now);
        let mut text = format!("{cut}\n\n{old}\n{ahead}\n{good}\n{{}}\n").into_bytes();
        text.extend([0xff, 0, b'\n']);
        fs::write(dir.path().join("events"), text).unwrap();
        fs::create_dir(dir.path().join("votes")).unwrap();
        let ids: Vec<_> =
            EventFiles::read(NodeId(1), dir.path(), now).iter().map(|event| event.id).collect();
        assert_eq!(ids, [3]);
    }
}

//! Reads lines from the terminal, on a thread of its own. Lines that arrive together count as one
//! paste, which is not sent until the user confirms it.

use crate::chat::input::typing::PASTE_BYTES;
use rustchat_chat::limits;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use std::io::{self, BufRead};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

/// How often the thread checks whether it should stop.
const POLL_INTERVAL: Timespec = Timespec { tv_sec: 0, tv_nsec: 200_000_000 };
/// How long to wait for the thread to stop.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(500);
/// Lines that arrive within this time are a paste: nobody types that fast.
const PASTE_GAP: Timespec = Timespec { tv_sec: 0, tv_nsec: 20_000_000 };

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Typed {
    /// Without its line break.
    Line(String),
    /// Several lines.
    Paste(String),
}

pub(super) struct Lines {
    lines: mpsc::Receiver<Typed>,
    stop: CancellationToken,
}

impl Lines {
    /// Starts reading.
    ///
    /// # Errors
    /// The thread cannot be spawned.
    pub(crate) fn open() -> io::Result<Self> {
        let (sender, lines) = mpsc::channel(limits::UI_WAITING);
        let stop = CancellationToken::new();
        let stopped = stop.clone();
        let reader = std::thread::Builder::new().name("input".to_owned());
        reader.spawn(move || read(&sender, &stopped))?;
        Ok(Self { lines, stop })
    }

    /// `None` once the input has ended.
    pub(crate) async fn next(&mut self) -> Option<Typed> {
        self.lines.recv().await
    }

    /// Stops reading until [`Lines::resume`], so that input goes to another program.
    pub(crate) async fn pause(&mut self) {
        self.stop.cancel();
        let ended = async { while self.lines.recv().await.is_some() {} };
        drop(tokio::time::timeout(CLOSE_TIMEOUT, ended).await);
    }

    /// Reads again if it was paused.
    ///
    /// # Errors
    /// The thread cannot be spawned.
    pub(crate) fn resume(&mut self) -> io::Result<()> {
        if self.stop.is_cancelled() {
            *self = Self::open()?;
        }
        Ok(())
    }
}

impl Drop for Lines {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}

fn read(sender: &mpsc::Sender<Typed>, stop: &CancellationToken) {
    while !stop.is_cancelled() {
        // Do not read after a stop: the next line may be meant for a prompt that follows the chat.
        if !is_ready(&POLL_INTERVAL) || stop.is_cancelled() {
            continue;
        }
        let Some(mut text) = line() else { return };
        let mut count = 1;
        // Read the whole paste, because any remainder would count as typed. The chat rejects a
        // paste that is too long.
        while !stop.is_cancelled() && is_ready(&PASTE_GAP) {
            let Some(next) = line() else { break };
            if text.len() <= PASTE_BYTES {
                text.push_str(&next);
            }
            count += 1;
        }
        if sender.blocking_send(typed(&text, count)).is_err() {
            return;
        }
    }
}

/// Classifies `count` lines that arrived together. A line without a line break was not entered: it
/// was cut off by the end of the input.
fn typed(text: &str, count: usize) -> Typed {
    let is_entered = text.ends_with('\n');
    let text = text.trim_end_matches(['\n', '\r']).to_owned();
    if count == 1 && is_entered { Typed::Line(text) } else { Typed::Paste(text) }
}

/// Whether there is a line, or the end of the input.
fn is_ready(time: &Timespec) -> bool {
    let stdin = io::stdin();
    let mut watched = [PollFd::new(&stdin, PollFlags::IN)];
    poll(&mut watched, Some(time)).is_ok_and(|count| count > 0)
}

/// The next line with its line break; `None` at the end.
fn line() -> Option<String> {
    let mut bytes = Vec::new();
    let count = io::stdin().lock().read_until(b'\n', &mut bytes).ok()?;
    (count > 0).then(|| String::from_utf8_lossy(&bytes).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_line_that_was_entered_counts_as_typed() {
        assert_eq!(typed("hello\n", 1), Typed::Line("hello".into()));
        assert_eq!(typed("\n", 1), Typed::Line(String::new()));
        assert_eq!(typed("hel", 1), Typed::Paste("hel".into()), "the terminal was closed");
        assert_eq!(typed("one\ntwo\n", 2), Typed::Paste("one\ntwo".into()));
    }
}

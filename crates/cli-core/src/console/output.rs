//! Standard output of the commands. A closed reader, such as `head`, is not an error. Other errors
//! name the file that could not be written.

use super::progress;
use crate::outcome::{End, Outcome};
use rustchat_chat::text::printable;
use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::Errno;
use std::io::{self, StdoutLock, Write};
use std::path::PathBuf;
use tokio::sync::oneshot;

/// Standard output. Discards everything after its reader has closed the pipe.
pub struct Output {
    out: StdoutLock<'static>,
    unread: bool,
    _progress: progress::Hidden,
}

pub fn output() -> Output {
    Output { out: io::stdout().lock(), unread: false, _progress: progress::hide() }
}

impl Output {
    /// Whether output was discarded because the reader has closed the pipe.
    pub const fn is_unread(&self) -> bool {
        self.unread
    }

    fn judge<T>(&mut self, result: io::Result<T>, dropped: T) -> io::Result<T> {
        match result {
            Err(why) if why.kind() == io::ErrorKind::BrokenPipe => {
                self.unread = true;
                Ok(dropped)
            }
            Err(why) if why.kind() != io::ErrorKind::Interrupted => {
                let text = format!("cannot write to {}: {why}", destination());
                Err(io::Error::new(why.kind(), text))
            }
            other => other,
        }
    }
}

impl Write for Output {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let written = self.out.write(bytes);
        self.judge(written, bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        let flushed = self.out.flush();
        self.judge(flushed, ())
    }
}

/// The file that standard output is redirected to, if the system reports it.
pub fn file() -> Option<PathBuf> {
    // For a pipe the link reads `pipe:[…]`.
    std::fs::read_link("/proc/self/fd/1").ok().filter(|path| path.is_absolute())
}

fn destination() -> String {
    file().map_or("standard output".to_owned(), |file| file.display().to_string())
}

/// Resolves when the reader of standard output has closed it; never if it is a file. Each call
/// occupies a thread until the process ends.
pub async fn reader_closed() {
    let (sender, receiver) = oneshot::channel();
    let watch = move || {
        let out = io::stdout();
        let mut watched = [PollFd::new(&out, PollFlags::empty())];
        // Errors and hang-ups are always reported, without being requested.
        while poll(&mut watched, None) == Err(Errno::INTR) {}
        if sender.send(()).is_err() {
            tracing::debug!("the command ended before its output was closed");
        }
    };
    let watching = std::thread::Builder::new().name("reader".to_owned()).spawn(watch);
    if watching.is_err() || receiver.await.is_err() {
        std::future::pending().await
    }
}

/// Prints text line by line, without control characters: parts of it come from servers.
pub fn print_lines(text: &str) -> io::Result<()> {
    let mut out = output();
    text.lines().try_for_each(|line| writeln!(out, "{}", printable(line)))
}

/// Like [`print_lines`], for a text that cannot be printed again: a closed reader is an error.
pub fn deliver_lines(text: &str) -> io::Result<()> {
    // In one write, so that a reader such as `head` cannot close between two lines.
    let lines: String = text.lines().flat_map(|line| [printable(line), "\n".into()]).collect();
    let mut out = output();
    out.write_all(lines.as_bytes())?;
    out.flush()?;
    if out.is_unread() {
        return Err(io::Error::new(io::ErrorKind::BrokenPipe, "nothing reads standard output"));
    }
    Ok(())
}

/// Prints a message on standard error.
pub fn warn(text: &str) {
    let _hidden = progress::hide();
    // Ignored: if standard error is closed, there is nowhere left to report to.
    drop(writeln!(io::stderr().lock(), "rustchat: {}", printable(text)));
}

pub fn print_text(text: &str) -> Outcome {
    print_lines(text)?;
    Ok(End::Done)
}

pub fn print_line(line: &str) -> Outcome {
    writeln!(output(), "{}", printable(line))?;
    Ok(End::Done)
}

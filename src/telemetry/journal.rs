//! Log output for systemd's journal, which reads the priority from a prefix such as `<3>` for
//! errors, see sd-daemon(3). The prefix is omitted if standard error does not lead to the journal.

use std::io::{self, Write};
use std::os::fd::AsFd;
use std::os::unix::fs::MetadataExt;
use tracing::{Level, Metadata};
use tracing_subscriber::fmt::MakeWriter;

/// The prefix for error messages: `<3>` if standard error leads to the journal, else empty.
pub fn error_prefix() -> &'static str {
    if is_journal() { prefix(Level::ERROR) } else { "" }
}

/// Whether standard error leads to the journal: `JOURNAL_STREAM` then has its device and inode.
fn is_journal() -> bool {
    let Ok(stream) = std::env::var("JOURNAL_STREAM") else { return false };
    let own = io::stderr().as_fd().try_clone_to_owned();
    let own = own.and_then(|own| std::fs::File::from(own).metadata());
    own.is_ok_and(|own| stream == format!("{}:{}", own.dev(), own.ino()))
}

const fn prefix(level: Level) -> &'static str {
    match level {
        Level::ERROR => "<3>",
        Level::WARN => "<4>",
        Level::INFO => "<6>",
        Level::DEBUG | Level::TRACE => "<7>",
    }
}

/// Writes log lines to standard error.
pub(super) struct StandardError {
    journal: bool,
}

impl StandardError {
    /// Checks whether standard error leads to the journal.
    pub(super) fn new() -> Self {
        Self { journal: is_journal() }
    }
}

impl MakeWriter<'_> for StandardError {
    type Writer = LineWriter;

    fn make_writer(&self) -> LineWriter {
        LineWriter { prefix: "" }
    }

    fn make_writer_for(&self, meta: &Metadata<'_>) -> LineWriter {
        LineWriter { prefix: if self.journal { prefix(*meta.level()) } else { "" } }
    }
}

/// Writes one log line.
pub(super) struct LineWriter {
    prefix: &'static str,
}

impl Write for LineWriter {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let prefix = std::mem::take(&mut self.prefix);
        if prefix.is_empty() {
            return io::stderr().write(line);
        }
        // One write for prefix and line, because other threads write to standard error too.
        io::stderr().write_all(&[prefix.as_bytes(), line].concat())?;
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        io::stderr().flush()
    }
}

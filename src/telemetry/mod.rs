//! Logging: a server logs to standard error and optionally to files, a program with a full-screen
//! display logs to a file only; panics are logged as well. Callers must not log message bodies,
//! passwords or tokens. Control characters in logged values are made harmless.

mod files;
mod journal;
mod json;
mod targets;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;
mod text;

use files::{Files, Reopen, Series};
use journal::StandardError;
pub use journal::error_prefix;
use json::Json;
use rustchat_chat::text::printable;
use std::io::{self, IsTerminal, Write};
use std::path::{Path, PathBuf};
use text::{Fields, Text};
use tracing_appender::non_blocking::WorkerGuard;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::registry::LookupSpan;
use tracing_subscriber::{EnvFilter, Layer, Registry, fmt, reload};

/// Days of log files that a full-screen program keeps.
const DAYS_OF_FILES: usize = 7;

/// The settings of a server's log.
#[derive(Clone, Debug)]
pub struct Setup {
    /// A level for this program's own modules, or filters such as `warn,rustchat::raft=debug`.
    pub level: String,
    /// Whether to write JSON. `None` chooses text on a terminal, else JSON.
    pub json: Option<bool>,
    /// The directory for log files, written in addition to standard error.
    pub dir: Option<PathBuf>,
    /// Days of log files to keep.
    pub keep: usize,
    /// Additional filters for libraries that log harmless events as warnings or errors.
    pub quiet: &'static str,
    /// The cluster's name, included in every JSON line.
    pub cluster: String,
    /// The node ID, included in every JSON line.
    pub node: u32,
}

/// A running log. Dropping it writes the lines that are still buffered for the file.
pub struct Log {
    filter: reload::Handle<EnvFilter, Registry>,
    quiet: &'static str,
    #[expect(dead_code, reason = "flushes the buffered lines when dropped")]
    file: Option<WorkerGuard>,
    reopen: Option<Reopen>,
}

impl Log {
    /// Changes the level or the filters.
    ///
    /// # Errors
    /// If `level` is neither a level nor a valid filter; nothing changes then.
    pub(crate) fn set_level(&self, level: &str) -> Result<(), String> {
        let filter = filters(level, self.quiet)?;
        self.filter.reload(filter).map_err(|why| why.to_string())
    }

    /// Reopens the log file under its usual name, after it was renamed or removed.
    pub(crate) fn reopen(&self) {
        self.reopen.iter().for_each(Reopen::now);
    }
}

/// A plain level applies to this program's modules only. Libraries log just warnings and errors,
/// because at `trace` they may reveal the data that passes through them. Explicit filters are used
/// as given.
fn filters(level: &str, quiet: &str) -> Result<EnvFilter, String> {
    let text = match level {
        "off" => "off".to_owned(),
        "error" => format!("error,{quiet}"),
        "warn" | "info" | "debug" | "trace" => format!("warn,rustchat={level},{quiet}"),
        filters => filters.to_owned(),
    };
    EnvFilter::builder().parse(targets::with_modules(&text)).map_err(|why| why.to_string())
}

/// Starts a server's log: to standard error and, if a directory is given, to daily files.
///
/// # Errors
/// If the directory cannot be created or the level is invalid.
pub fn server(setup: Setup) -> io::Result<Log> {
    let filter = filters(&setup.level, setup.quiet).map_err(io::Error::other)?;
    let (filter, handle) = reload::Layer::new(filter);
    let terminal = io::stderr().is_terminal();
    let json = Json::new(&setup.cluster, setup.node);
    let (file, guard, reopen) = match &setup.dir {
        None => (None, None, None),
        Some(dir) => {
            let name = format!("rustchat-{}", setup.node);
            // The umask decides, so that a log collector can be allowed to read them.
            let files =
                Files::open(Series { dir: dir.clone(), name, keep: setup.keep, mode: 0o666 })?;
            let text = setup.json == Some(false);
            let layer = lines(files.lines, text.then_some(false), json.clone());
            (Some(layer), Some(files.guard), Some(files.reopen))
        }
    };
    let colours = terminal && std::env::var_os("NO_COLOR").is_none_or(|set| set.is_empty());
    let text = !setup.json.unwrap_or(!terminal);
    let err = lines(StandardError::new(), text.then_some(colours), json);
    let log = Registry::default().with(filter).with(err).with(file);
    // Fails if a log is already installed, which then stays.
    drop(tracing::subscriber::set_global_default(log));
    Ok(Log { filter: handle, quiet: setup.quiet, file: guard, reopen })
}

/// A layer that writes text, with or without colours, or JSON if `text` is `None`.
fn lines<S, W>(writer: W, text: Option<bool>, json: Json) -> Box<dyn Layer<S> + Send + Sync>
where
    S: tracing::Subscriber + for<'a> LookupSpan<'a>,
    W: for<'w> fmt::MakeWriter<'w> + Send + Sync + 'static,
{
    match text {
        Some(colours) => {
            let layer = fmt::layer().fmt_fields(Fields).with_writer(writer).with_ansi(colours);
            layer.event_format(Text { colours }).boxed()
        }
        None => fmt::layer().with_writer(writer).event_format(json).boxed(),
    }
}

/// Logs to private daily files in `dir/log`, for programs with a full-screen display.
/// `RUSTCHAT_LOG` sets the level or filters. Dropping the guard writes buffered lines. Returns
/// `None`, and logs nothing, if the file cannot be opened.
pub(crate) fn to_file(dir: &Path, name: &str) -> Option<WorkerGuard> {
    let series =
        Series { dir: dir.join("log"), name: name.to_owned(), keep: DAYS_OF_FILES, mode: 0o600 };
    let Files { lines, guard, .. } = Files::open(series).ok()?;
    let level = std::env::var("RUSTCHAT_LOG").ok().filter(|level| !level.is_empty());
    let filter = level.and_then(|level| filters(&level, "").ok());
    let filter = filter.or_else(|| filters("info", "").ok())?;
    let log = fmt::fmt().fmt_fields(Fields).with_env_filter(filter).with_writer(lines);
    let log = log.with_ansi(false).event_format(Text { colours: false });
    tracing::subscriber::set_global_default(log.finish()).ok()?;
    Some(guard)
}

/// Logs panics, and prints them to standard error.
pub fn panics() {
    std::panic::set_hook(Box::new(|panic| {
        let location = panic.location().map(ToString::to_string).unwrap_or_default();
        let thread = std::thread::current().name().unwrap_or("unnamed").to_owned();
        let why = printable(panic.payload_as_str().unwrap_or("no text"));
        let why = why.as_ref();
        tracing::error!(place = location, thread, why, "panic");
        let trace = std::backtrace::Backtrace::capture();
        let mut err = std::io::stderr().lock();
        // If standard error is closed, the panic is still in the log.
        let prefix = error_prefix();
        drop(writeln!(
            err,
            "{prefix}rustchat: bug in rustchat at {location}, please report it: {why}\n{trace}"
        ));
    }));
}

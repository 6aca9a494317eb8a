//! The timeline of a run: what the simulation did, and what servers and clients logged. Its hash
//! identifies the run.

use crate::machines;
use crate::summary::Summary;
use rustix::time::{ClockId, clock_gettime};
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fmt::{self, Write};
use std::path::Path;
use std::time::Duration;
use tracing::field::Field;
use tracing::{Event, Level, Subscriber};
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::{Context, Layer, SubscriberExt};

/// Lines before a failure that are printed. The file has all.
const PRINTED_LINES: usize = 40;
const LINE_CHARACTERS: usize = 200;

/// Adds a line to the timeline.
macro_rules! note {
    ($($text:tt)*) => { $crate::trace::record(format_args!($($text)*), true) };
}

/// Ends the run as a failure.
macro_rules! fail {
    ($($text:tt)*) => { $crate::trace::finish(Some(format!($($text)*))) };
}

macro_rules! ensure {
    ($condition:expr, $($text:tt)*) => {
        let holds: bool = $condition;
        if !holds {
            fail!($($text)*);
        }
    };
}

#[derive(Default)]
struct Trace {
    name: String,
    lines: Vec<String>,
    hash: blake3::Hasher,
    events: BTreeSet<String>,
}

thread_local! {
    static TRACE: RefCell<Trace> = RefCell::default();
}

/// Collects the logs, and makes every panic a failure. `RUSTCHAT_LOG` adds lines, which are not
/// part of the hash.
pub(crate) fn begin(name: String) {
    TRACE.with_borrow_mut(|trace| trace.name = name);
    let extra = std::env::var("RUSTCHAT_LOG").unwrap_or_else(|_| "error".to_owned());
    let mut targets: Targets = extra.parse().unwrap();
    if !targets.would_enable("rustchat", &Level::INFO) {
        targets = targets.with_target("rustchat", Level::INFO);
    }
    let subscriber = tracing_subscriber::registry().with(targets).with(Logs);
    tracing::subscriber::set_global_default(subscriber).unwrap();
    std::panic::set_hook(Box::new(|panic| fail!("{panic}")));
}

pub(crate) fn record(text: fmt::Arguments<'_>, is_hashed: bool) {
    let now = machines::now().as_secs_f64();
    let line = format!("{now:8.3} {:8} {text}", machines::current_name());
    TRACE.with_borrow_mut(|trace| {
        if is_hashed {
            trace.hash.update(line.as_bytes());
        }
        trace.lines.push(line);
    });
}

/// Records that the run has covered an operation, a fault or a check.
pub(crate) fn record_event(event: impl fmt::Display) {
    TRACE.with_borrow_mut(|trace| trace.events.insert(event.to_string()));
}

pub(crate) fn has_event(event: &str) -> bool {
    TRACE.with_borrow(|trace| trace.events.contains(event))
}

/// The event of a fault that has run to its end.
pub(crate) fn injected(fault: impl fmt::Debug) -> String {
    format!("injected:{fault:?}")
}

/// Prints the result and ends the process.
pub(crate) fn finish(failure: Option<String>) -> ! {
    // Equal only if both runs have used the same amount of randomness.
    note!("end {:x}", rand::random::<u64>());
    let mut trace = TRACE.take();
    if failure.is_some() || std::env::var_os("RUSTCHAT_LOG").is_some() {
        let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("simulation");
        let file = directory.join(format!("{}.log", trace.name));
        std::fs::create_dir_all(&directory).unwrap();
        trace.lines.extend(failure.as_ref().map(|why| format!("FAILED: {why}")));
        std::fs::write(&file, trace.lines.join("\n") + "\n").unwrap();
        let first = trace.lines.len().saturating_sub(PRINTED_LINES).max(1);
        eprintln!("Seed {}: {}\n…", trace.name, trace.lines[0].trim());
        for line in &trace.lines[first..trace.lines.len() - 1] {
            eprintln!("{}", line.chars().take(LINE_CHARACTERS).collect::<String>());
        }
        eprintln!("{}\nThe whole timeline: {}", trace.lines.last().unwrap(), file.display());
    }
    Summary {
        hash: trace.hash.finalize().to_hex()[..16].to_owned(),
        simulated: machines::now(),
        processor: Duration::try_from(clock_gettime(ClockId::ProcessCPUTime)).unwrap(),
        events: trace.events,
    }
    .print();
    std::process::exit(i32::from(failure.is_some()))
}

struct Logs;

impl<S: Subscriber> Layer<S> for Logs {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        let mut text = String::new();
        event.record(&mut |field: &Field, value: &dyn fmt::Debug| match field.name() {
            "message" => write!(text, " {value:?}").unwrap(),
            name => write!(text, " {name}={value:?}").unwrap(),
        });
        let level = event.metadata().level();
        let target = event.metadata().target();
        ensure!(target != "invariant", "the state is inconsistent:{text}");
        let is_hashed = target.starts_with("rustchat") && *level <= Level::INFO;
        record(format_args!("{level}{text}"), is_hashed);
    }
}

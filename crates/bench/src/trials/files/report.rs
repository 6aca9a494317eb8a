//! The report of the job about files, as JSON or text, and its bounds.

use super::memory::Resident;
use crate::figures::secured;
use crate::trials::numbers::{Latency, MIB, mib};
use crate::verdict::{Verdict, above};
use rustchat_chat::text::units::size_in_words;
use serde::Serialize;

/// The limits that the results must meet. With any of them, an election fails the job, too.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Bounds {
    pub min_pace: Option<f64>,
    pub max_slowdown: Option<f64>,
    /// How much more memory a process may have for the large file than for the small one.
    pub max_growth_mib: Option<f64>,
}

#[derive(Clone, Debug, Serialize)]
pub struct FilesReport {
    /// Always `rustchat`.
    pub system: &'static str,
    /// Always `files`.
    pub job: &'static str,
    pub servers: usize,
    pub tls: bool,
    /// Bytes of each file of `in_turn` and `at_once`.
    pub size: u64,
    /// The servers' setting, in bytes per second.
    pub file_rate: u64,
    /// Other people's messages per second.
    pub rate: u32,
    /// Their time until the acknowledgement, without files.
    pub quiet: Latency,
    /// One file after another.
    pub in_turn: Phase,
    /// The speed of that phase, divided by `file_rate`.
    pub pace: f64,
    /// The 99th percentile of its messages, divided by the quiet one.
    pub slowdown: f64,
    pub at_once: Phase,
    /// By how much the term rose in all three phases.
    pub elections: u64,
    pub small: Peak,
    pub large: Peak,
    /// Whether the results meet the bounds; `None` without bounds.
    pub verdict: Option<Verdict>,
}

#[derive(Clone, Copy, Debug, Serialize)]
pub struct Phase {
    pub files: u32,
    /// Until the message of the last file was acknowledged.
    pub seconds: f64,
    pub bytes_per_s: f64,
    /// Other people's messages meanwhile.
    pub messages: Latency,
}

/// One file that was stored and fetched again.
#[derive(Clone, Debug, Serialize)]
pub struct Peak {
    pub size: u64,
    pub download_bytes_per_s: f64,
    /// The most memory meanwhile.
    pub resident: Resident,
}

impl Bounds {
    pub(super) fn judge(&self, report: &FilesReport) -> Option<Verdict> {
        if *self == Self::default() {
            return None;
        }
        let FilesReport { pace, slowdown, elections, small, large, .. } = report;
        let mut why = Vec::new();
        if let Some(least) = self.min_pace.filter(|least| pace < least) {
            why.push(format!(
                "files are stored at {pace:.2} of file_rate, at least {least} wanted"
            ));
        }
        why.extend(above("p99 beside files", *slowdown, self.max_slowdown, "times the quiet one"));
        let growth = in_mib(large.resident.growth_since(&small.resident) as f64);
        why.extend(above("the growth of memory", growth, self.max_growth_mib, "MiB"));
        if *elections > 0 {
            why.push(format!("the term rose by {elections}"));
        }
        Some(why.into())
    }
}

fn in_mib(bytes: f64) -> f64 {
    bytes / MIB as f64
}

impl Phase {
    fn lines(&self, how: &str) -> String {
        let Self { files, seconds, bytes_per_s, messages } = self;
        format!(
            "  {files} {how}: {seconds:.1} s, {:.1} MiB/s\n    {} messages meanwhile: {}",
            in_mib(*bytes_per_s),
            messages.count,
            messages.text()
        )
    }
}

impl Peak {
    fn line(&self) -> String {
        format!(
            "    {}: client {} MiB, servers {} MiB; fetched unchanged at {:.1} MiB/s",
            size_in_words(self.size),
            self.resident.client_bytes / MIB,
            mib(&self.resident.server_bytes),
            in_mib(self.download_bytes_per_s)
        )
    }
}

impl FilesReport {
    pub fn text(&self) -> String {
        let Self { servers, quiet, pace, slowdown, elections, .. } = self;
        let size = size_in_words(self.size);
        let file_rate = size_in_words(self.file_rate);
        let lines = [
            format!("files: {size} each on {servers} servers ({})", secured(self.tls)),
            format!("  {} messages without files: {}", quiet.count, quiet.text()),
            self.in_turn.lines("one after another"),
            format!(
                "    {pace:.2} of file_rate ({file_rate}/s), {slowdown:.2} times the quiet p99"
            ),
            self.at_once.lines("at once"),
            format!("  elections: {elections}"),
            "  the most memory for one file, after those have filled the caches:".to_owned(),
            self.small.line(),
            self.large.line(),
        ];
        lines.join("\n") + &Verdict::line(self.verdict.as_ref())
    }
}

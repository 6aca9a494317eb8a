//! The report of the job about files, as JSON or text, and its bounds.

use super::memory::Resident;
use crate::numbers::{Latency, MIB, mib};
use crate::report::{Report, Setup};
use crate::verdict::{Verdict, at_least, at_most};
use rustchat_chat::text::units::size_in_words;
use serde::Serialize;

/// The limits that the results must meet. With any of them, an election fails the job, too.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct FilesBounds {
    pub min_pace: Option<f64>,
    pub max_slowdown: Option<f64>,
    /// How much more memory a process may have for the large file than for the small one.
    pub max_growth_mib: Option<f64>,
}

#[derive(Clone, Debug, Serialize)]
pub struct FilesFigures {
    #[serde(flatten)]
    pub setup: Setup,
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

fn in_mib(bytes: f64) -> f64 {
    bytes / MIB as f64
}

impl Phase {
    fn lines(&self, how: &str) -> String {
        let Self { files, seconds, bytes_per_s, messages } = self;
        format!(
            "{files} {how}: {seconds:.1} s, {:.1} MiB/s\n  {} messages meanwhile: {messages}",
            in_mib(*bytes_per_s),
            messages.count
        )
    }
}

impl Peak {
    fn line(&self) -> String {
        format!(
            "  {}: client {} MiB, servers {} MiB; fetched unchanged at {:.1} MiB/s",
            size_in_words(self.size),
            self.resident.client_bytes / MIB,
            mib(&self.resident.server_bytes),
            in_mib(self.download_bytes_per_s)
        )
    }
}

impl FilesFigures {
    pub(super) fn report(self, bounds: FilesBounds) -> Report<Self> {
        let Self { quiet, pace, slowdown, elections, .. } = self;
        let file_rate = size_in_words(self.file_rate);
        let lines = [
            format!("{} each on {}", size_in_words(self.size), self.setup),
            format!("{} messages without files: {quiet}", quiet.count),
            self.in_turn.lines("one after another"),
            format!("  {pace:.2} of file_rate ({file_rate}/s), {slowdown:.2} times the quiet p99"),
            self.at_once.lines("at once"),
            format!("elections: {elections}"),
            "the most memory for one file, after those have filled the caches:".to_owned(),
            self.small.line(),
            self.large.line(),
        ];
        let growth = in_mib(self.large.resident.growth_since(&self.small.resident) as f64);
        let verdict = Verdict::all([
            at_least(&format!("files are stored at {pace:.2} of file_rate"), pace, bounds.min_pace),
            at_most("p99 beside files", slowdown, bounds.max_slowdown, "times the quiet one"),
            at_most("the growth of memory", growth, bounds.max_growth_mib, "MiB"),
        ]);
        let no_election = Verdict::fails_if(elections > 0, format!("the term rose by {elections}"));
        Report::new("files", self, &lines, verdict.map(|verdict| verdict.and(no_election)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{FAST, SLOW, assert_json, assert_text, setup};

    #[test]
    fn the_report_has_its_released_form() {
        let phase = |files| Phase { files, seconds: 1.5, bytes_per_s: MIB as f64, messages: SLOW };
        let peak = |size| Peak {
            size,
            download_bytes_per_s: 524_288.0,
            resident: Resident { client_bytes: size, server_bytes: vec![0] },
        };
        let figures = FilesFigures {
            setup: setup(None),
            size: 2 * MIB,
            file_rate: 4 * MIB,
            rate: 5,
            quiet: FAST,
            in_turn: phase(6),
            pace: 0.25,
            slowdown: 3.0,
            at_once: phase(20),
            elections: 1,
            small: peak(MIB),
            large: peak(3 * MIB),
        };
        let report = figures.report(FilesBounds {
            min_pace: Some(0.5),
            max_slowdown: Some(2.0),
            max_growth_mib: Some(1.0),
        });
        assert_json(
            &report,
            r#"{"system":"rustchat", "job":"files", "servers":3, "tls":false,
                "size":2097152, "file_rate":4194304, "rate":5, "quiet":{"count":7,
                "p50_ms":1.0, "p99_ms":2.0}, "in_turn":{"files":6, "seconds":1.5,
                "bytes_per_s":1048576.0, "messages":{"count":8, "p50_ms":3.0,
                "p99_ms":6.0}}, "pace":0.25, "slowdown":3.0, "at_once":{"files":20,
                "seconds":1.5, "bytes_per_s":1048576.0, "messages":{"count":8,
                "p50_ms":3.0, "p99_ms":6.0}}, "elections":1, "small":{"size":1048576,
                "download_bytes_per_s":524288.0, "resident":{"client_bytes":1048576,
                "server_bytes":[0]}}, "large":{"size":3145728,
                "download_bytes_per_s":524288.0, "resident":{"client_bytes":3145728,
                "server_bytes":[0]}}, "verdict":{"passed":false, "why":["files are stored
                at 0.25 of file_rate, at least 0.5 wanted", "p99 beside files is 3.00
                times the quiet one, at most 2 times the quiet one wanted", "the growth of
                memory is 2.00 MiB, at most 1 MiB wanted", "the term rose by 1"]}}"#,
        );
        assert_text(
            &report,
            &[
                "files: 2 MiB each on 3 servers (no TLS)",
                "  7 messages without files: p50 1.00 ms, p99 2.00 ms",
                "  6 one after another: 1.5 s, 1.0 MiB/s",
                "    8 messages meanwhile: p50 3.00 ms, p99 6.00 ms",
                "    0.25 of file_rate (4 MiB/s), 3.00 times the quiet p99",
                "  20 at once: 1.5 s, 1.0 MiB/s",
                "    8 messages meanwhile: p50 3.00 ms, p99 6.00 ms",
                "  elections: 1",
                "  the most memory for one file, after those have filled the caches:",
                "    1 MiB: client 1 MiB, servers 0 MiB; fetched unchanged at 0.5 MiB/s",
                "    3 MiB: client 3 MiB, servers 0 MiB; fetched unchanged at 0.5 MiB/s",
                "  not passed: files are stored at 0.25 of file_rate, at least 0.5 wanted; p99 \
                 beside files is 3.00 times the quiet one, at most 2 times the quiet one \
                 wanted; the growth of memory is 2.00 MiB, at most 1 MiB wanted; the term \
                 rose by 1",
            ],
        );
    }
}

//! The job about files: how fast they are stored, what they cost other people's messages, and
//! whether memory grows with their size.

mod memory;
mod report;
mod uploader;

use super::probe::Probe;
use crate::numbers::Latency;
use crate::progress::print_line;
use crate::report::{Report, Setup};
use crate::statuses::statuses_of;
use anyhow::Context;
use futures::future::try_join_all;
pub use report::FilesBounds;
use report::{FilesFigures, Peak, Phase};
use rustchat_chat::ids::NodeId;
use rustchat_chat::limits::FILE_RATE;
use rustchat_client_core::Finding;
use std::path::PathBuf;
use std::time::{Duration, Instant};
use tokio_util::sync::CancellationToken;
use uploader::{Source, Uploader};

#[derive(Clone, Debug)]
pub struct FilesPlan {
    /// Bytes of a file.
    pub size: u64,
    /// Files that are stored one after another.
    pub files: u32,
    /// Files that are then stored at once, each by another user.
    pub at_once: u32,
    /// Bytes of the two files whose memory is compared. The servers must allow them.
    pub memory_sizes: [u64; 2],
    /// Other people's messages per second.
    pub per_second: u32,
    /// How long they are measured without files.
    pub quiet: Duration,
    /// For the files and the clients' devices. The caller removes it.
    pub directory: PathBuf,
    pub finding: Finding,
    /// Show progress on standard error.
    pub progress: bool,
    pub bounds: FilesBounds,
}

/// Runs the job on servers with the default `file_rate`.
///
/// # Errors
/// A client cannot log in, a file or a message is refused or lost, or a file comes back changed.
pub async fn run(plan: &FilesPlan) -> anyhow::Result<Report<FilesFigures>> {
    let source = Source::create(&plan.directory, plan.size)?;
    let mut first = Uploader::log_in(&plan.finding, &plan.directory).await?;
    let mut others = Vec::new();
    for _ in 0..plan.at_once {
        others.push(Uploader::log_in(&plan.finding, &plan.directory).await?);
    }
    let mut probe = Probe::start(&plan.finding, NodeId::ZERO).await?.at_rate(plan.per_second);
    let first_term = term(&plan.finding).await?;

    print_line(plan.progress, "messages without files");
    let quiet = Latency::of(&probe.flow(tokio::time::sleep(plan.quiet)).await?);
    print_line(plan.progress, "one file after another");
    let mut stored = Vec::new();
    let (probe, in_turn) = beside(probe, plan.files, plan.size, async {
        for _ in 0..plan.files {
            stored.push(first.upload(&source).await?);
        }
        Ok(())
    })
    .await?;
    print_line(plan.progress, "files at once");
    let uploads = try_join_all(others.iter_mut().map(|uploader| uploader.upload(&source)));
    let (probe, at_once) = beside(probe, plan.at_once, plan.size, uploads).await?;
    probe.end().await?;
    let elections = term(&plan.finding).await?.saturating_sub(first_term);

    print_line(plan.progress, "memory");
    // This fills the block cache of the server that is asked.
    for message in stored {
        first.download(message, &source).await?;
    }
    let [small, large] = plan.memory_sizes;
    let small = round_trip(plan, &mut first, small).await?;
    let large = round_trip(plan, &mut first, large).await?;
    for uploader in others.into_iter().chain([first]) {
        uploader.close().await;
    }
    let figures = FilesFigures {
        setup: Setup::of(&plan.finding),
        size: plan.size,
        file_rate: FILE_RATE,
        rate: plan.per_second,
        pace: in_turn.bytes_per_s / FILE_RATE as f64,
        slowdown: in_turn.messages.p99_ms / quiet.p99_ms,
        quiet,
        in_turn,
        at_once,
        elections,
        small,
        large,
    };
    Ok(figures.report(plan.bounds))
}

/// Times the probe's messages while files are stored.
async fn beside<T>(
    mut probe: Probe,
    files: u32,
    size: u64,
    uploads: impl Future<Output = anyhow::Result<T>>,
) -> anyhow::Result<(Probe, Phase)> {
    let stop = CancellationToken::new();
    let uploading = stop.clone().drop_guard();
    // A task of its own, so that the uploads of this process do not delay it.
    let sending = tokio::spawn(async move {
        let waits = probe.flow(stop.cancelled()).await?;
        anyhow::Ok((probe, waits))
    });
    let begin = Instant::now();
    uploads.await?;
    let seconds = begin.elapsed().as_secs_f64();
    drop(uploading);
    let (probe, waits) = sending.await??;
    let bytes_per_s = f64::from(files) * size as f64 / seconds;
    Ok((probe, Phase { files, seconds, bytes_per_s, messages: Latency::of(&waits) }))
}

/// Stores a file and fetches it again.
async fn round_trip(plan: &FilesPlan, uploader: &mut Uploader, size: u64) -> anyhow::Result<Peak> {
    let source = Source::create(&plan.directory, size)?;
    let work = Box::pin(async {
        let message = uploader.upload(&source).await?;
        let begin = Instant::now();
        uploader.download(message, &source).await?;
        Ok(begin.elapsed().as_secs_f64())
    });
    let (seconds, resident) = memory::highest(&plan.finding, work).await?;
    Ok(Peak { size, download_bytes_per_s: size as f64 / seconds, resident })
}

async fn term(finding: &Finding) -> anyhow::Result<u64> {
    let all = statuses_of(&finding.servers, finding.security).await;
    all.iter().map(|server| server.term).max().context("no server answers")
}

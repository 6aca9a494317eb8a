//! Reads pages of old messages at random positions, one after the other.

use super::HistoryPlan;
use super::load::Reader;
use crate::progress::Progress;
use anyhow::{Context, ensure};
use hdrhistogram::Histogram;
use rand::RngExt;
use rustchat_chat::ids::{ConversationId, Seq, SeqRange};
use rustchat_chat::messages::Run;
use std::time::Instant;

/// Messages in a page, as the chat screen requests them.
const PAGE: u64 = 50;

/// Reads the pages, every other one from the long conversation. Returns how long each took, in
/// nanoseconds.
pub(super) async fn run(plan: &HistoryPlan, readers: &[Reader]) -> anyhow::Result<Histogram<u64>> {
    let mut progress = Progress::new(plan.progress, plan.pages.into(), "pages read");
    let mut times = Histogram::new(3)?;
    for n in 0..plan.pages {
        let chosen = choose(readers, n % 2 == 0);
        let (reader, conversation, last) = chosen.context("there is nothing to read")?;
        times.record(time_page(reader, conversation, SeqRange::new(Seq::FIRST, last)).await?)?;
        progress.update(n.into());
    }
    Ok(times)
}

/// Reads a random page between these seqs. Returns how long that took, in nanoseconds.
pub(in crate::trials) async fn time_page(
    reader: &Reader,
    conversation: ConversationId,
    seqs: SeqRange,
) -> anyhow::Result<u64> {
    let last_start = seqs.to.saturating_sub(PAGE - 1).max(seqs.from);
    let from = seqs.from + rand::rng().random_range(0..=last_start.since(seqs.from));
    let to = seqs.to.min(from + (PAGE - 1));
    let page = SeqRange::new(from, to);
    let begin = Instant::now();
    let runs = reader.client.history(conversation, page, false).await?;
    let took = u64::try_from(begin.elapsed().as_nanos())?.max(1);
    let count: u64 = runs.iter().map(Run::count).sum();
    let first = runs.first().map(|run| run.first_seq);
    ensure!(
        first == Some(from) && count == page.count(),
        "messages {from} to {to} were asked for: {count} came, from {first:?} on"
    );
    Ok(took)
}

/// Chooses the long conversation or a random other one. Returns a client that may read it, and its
/// last seq.
fn choose(readers: &[Reader], long: bool) -> Option<(&Reader, ConversationId, Seq)> {
    let (first, others) = readers.split_first()?;
    let reader = match others.len() {
        0 => first,
        _ if long => first,
        count => others.get(rand::rng().random_range(0..count))?,
    };
    let count = reader.conversations.len();
    let (id, last) = reader.conversations.get(rand::rng().random_range(0..count.max(1)))?;
    Some((reader, *id, *last))
}

//! Reads in turn a page that the client's server holds, and one that it gets from another server.

use super::report::Pages;
use crate::numbers::Latency;
use crate::progress::Progress;
use crate::trials::history::HistoryPlan;
use crate::trials::history::load::Reader;
use crate::trials::history::pages::time_page;
use anyhow::Context;
use hdrhistogram::Histogram;
use rand::seq::IndexedRandom;
use rustchat_chat::ids::{Seq, SeqRange};
use rustchat_chat::shards::{ranges, slot_of};
use rustchat_wire::status::ShardStatus;

pub(super) async fn run(
    plan: &HistoryPlan,
    readers: &[Reader],
    map: &ShardStatus,
) -> anyhow::Result<Pages> {
    let mut local = Vec::new();
    let mut remote = Vec::new();
    for reader in readers {
        let held = map.server(reader.node_id).context("a server is not in the plan")?.held;
        for &(conversation, last) in &reader.conversations {
            for seqs in ranges(SeqRange::new(Seq::FIRST, last)) {
                let is_held = held.contains(slot_of(conversation, seqs.from));
                let candidates = if is_held { &mut local } else { &mut remote };
                candidates.push((reader, conversation, seqs));
            }
        }
    }
    let mut progress = Progress::new(plan.progress, plan.pages.into(), "pairs of pages read");
    let mut times = [Histogram::new(3)?, Histogram::new(3)?];
    for n in 0..plan.pages {
        for (candidates, times) in [&local, &remote].into_iter().zip(&mut times) {
            let chosen = candidates.choose(&mut rand::rng());
            let &(reader, conversation, seqs) = chosen
                .context("too few conversations for local and remote pages: raise --users")?;
            times.record(time_page(reader, conversation, seqs).await?)?;
        }
        progress.update(n.into());
    }
    let [local, remote] = times.each_ref().map(Latency::of);
    Ok(Pages { local, remote })
}

//! Decides how much of a backlog an interactive client gets. All conversations share one budget, so
//! many moderate gaps cost no more than one huge gap.

use bytes::Bytes;
use rustchat_chat::ids::Seq;
use rustchat_chat::limits;
use rustchat_chat::messages::Run;
use rustchat_wire::client::{cut, decode_reply, encode_reply};
use rustchat_wire::message::Reply;

/// A direct conversation gets this many times the share of a room: every message there is for the
/// user, and clients count its unread messages themselves.
const DIRECT_WEIGHT: u64 = 10;

/// The messages of one conversation that were not pushed yet.
#[derive(Clone, Copy, Debug)]
pub(super) struct Gap {
    pub messages: u64,
    pub is_direct: bool,
}

impl Gap {
    /// How many of its newest messages are pushed if a room gets `share`.
    pub(super) fn kept(self, share: u64) -> u64 {
        self.messages.min(if self.is_direct { share * DIRECT_WEIGHT } else { share })
    }
}

/// The largest share of a room with which all gaps fit the budget, but at least 1. Gaps that are
/// smaller than their share leave the rest to the others (max-min fairness).
pub(super) fn fair_share(gaps: &[Gap]) -> u64 {
    let total = |share| gaps.iter().map(|gap| gap.kept(share)).sum::<u64>();
    let fitting = (1..=limits::CATCH_UP_MESSAGES)
        .take_while(|share| total(*share) <= limits::CATCH_UP_MESSAGES);
    fitting.last().unwrap_or(1)
}

/// Drops the oldest messages of a page until the rest fits into `max_bytes`. The last message always
/// stays. Returns the first seq that is left, if any were dropped.
pub(super) fn keep_newest(pushes: &mut Vec<Bytes>, max_bytes: usize) -> Option<Seq> {
    if pushes.iter().map(Bytes::len).sum::<usize>() <= max_bytes {
        return None;
    }
    let decode = |push: &Bytes| match decode_reply(push.clone()) {
        Ok(Reply::Push { runs, index }) => Some((runs, index)),
        _ => None,
    };
    let decoded: Vec<_> = pushes.iter().map(decode).collect::<Option<_>>()?;
    let sizes = decoded.iter().zip(&*pushes).flat_map(|((runs, _), push)| sizes(runs, push.len()));
    let mut sizes: Vec<(Seq, usize)> = sizes.collect();
    let (mut first_kept, mut bytes) = sizes.pop()?;
    while let Some((seq, size)) = sizes.pop_if(|(_, size)| bytes + *size <= max_bytes) {
        first_kept = seq;
        bytes += size;
    }
    if sizes.is_empty() {
        return None;
    }
    pushes.clear();
    for (runs, index) in decoded {
        let runs =
            Vec::from_iter(runs.into_iter().filter_map(|run| cut(run, first_kept, Seq::MAX)));
        if !runs.is_empty() {
            pushes.push(encode_reply(&Reply::Push { runs, index }));
        }
    }
    Some(first_kept)
}

/// The size of each message of a push: its text, and an equal part of the push's other bytes.
fn sizes(runs: &[Run], push_bytes: usize) -> Vec<(Seq, usize)> {
    let texts = runs.iter().flat_map(Run::messages).map(|(seq, body)| (seq, body.data().len()));
    let texts: Vec<_> = texts.collect();
    let text_bytes = texts.iter().map(|(_, bytes)| bytes).sum();
    let overhead = push_bytes.saturating_sub(text_bytes) / texts.len().max(1);
    texts.into_iter().map(|(seq, bytes)| (seq, bytes + overhead)).collect()
}

//! Compares what a store answers with what the cluster knows.

use super::Promised;
use super::cluster::{Cluster, Moment, SERVER, WORD};
use crate::conformance::search::word_filter;
use crate::history_row::HistoryRow;
use crate::prelude::*;
use crate::record::{LogId, Row, Table, Vote};
use crate::samples::{EAST, entry};
use crate::shards::{filter_page, history_values, required_rows};
use crate::{
    Removals, SnapshotPage, Store, StoreError, clear_deleted, keeps_deleted_text, reactions,
    with_last_texts,
};
use bytes::Bytes;
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::IteratorRandom;
use rustchat_chat::ids::{ConversationId, LogIndex, MessageId, Seq, SeqRange};
use rustchat_chat::links::chain_hash;
use rustchat_chat::messages::Run;
use rustchat_chat::shards::{ranges, slot_of};
use rustchat_wire::stored;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

type Read<T = ()> = Result<T, StoreError>;
/// Each message as a run of its own.
type Messages = BTreeMap<(ConversationId, Seq), Run>;

const WHOLE: usize = 1 << 20;

/// Shows only the first difference of two long lists.
#[track_caller]
fn assert_same<T: Debug + PartialEq>(found: &[T], expected: &[T], what: &str) {
    for at in 0..found.len().max(expected.len()) {
        assert_eq!(found.get(at), expected.get(at), "{what}, at {at}");
    }
}

pub(super) async fn promises_are_kept(
    store: &dyn Store,
    cluster: &Cluster,
    promised: &Promised,
) -> Read {
    let term = |vote: Vote| vote.term;
    let vote = store.vote();
    assert!(vote == promised.vote || vote.map(term) > promised.vote.map(term), "{vote:?}");
    let applied = store.checkpoint().applied;
    let bounds = store.bounds();
    assert!(applied >= promised.applied.max(bounds.purged), "{promised:?}");
    assert!(bounds.purged >= promised.purged, "{promised:?}");
    assert!(store.committed().is_none_or(|id| cluster.has(id)), "{:?}", store.committed());
    let log = store.read(LogIndex::ZERO, LogIndex::MAX).await?;
    let first = bounds.purged.map_or(0, |id| id.index.0 + 1);
    for (found, index) in log.iter().zip(first..) {
        assert_eq!(*found, entry(found.id.term, index));
        assert!(cluster.has(found.id) || promised.may_have_conflicts, "{found:?} was truncated");
    }
    assert_eq!(log.last().map(|entry| entry.id).or(bounds.purged), bounds.last);
    let last = log.iter().map(|entry| entry.id).rfind(|id| cluster.has(*id));
    assert!(last.or(bounds.purged) >= promised.last, "{promised:?}");
    Ok(())
}

/// Reads as a server does: no further than its state, and as complete only the slots that it holds.
pub(super) async fn compare(
    store: &dyn Store,
    cluster: &Cluster,
    is_disturbed: bool,
    rng: &mut StdRng,
) -> Read {
    let Some(applied) = store.checkpoint().applied else {
        assert_eq!(store.load().await?, []);
        return Ok(());
    };
    let then = cluster.at(applied);
    assert_eq!(store.checkpoint(), then.entry.checkpoint);
    assert_same(&store.load().await?, &then.store.load().await?, "the state");
    assert_eq!(store.hash_at(applied.index).await?, Some(then.entry.checkpoint.hash));
    let earlier = &cluster.log[rng.random_range(0..=applied.index.0 as usize)];
    let hash = store.hash_at(earlier.id().index).await?;
    assert!(hash.is_none_or(|hash| hash == earlier.entry.checkpoint.hash), "{:?}", earlier.id());

    let held = then.state.shards().held_by(SERVER);
    let raw = export(store, applied, rng.random_range(2000..20_000)).await?;
    let mut rows = raw.clone();
    clear_deleted(store, held, history_values(&mut rows)).await?;
    let was_cleared = rows != raw;
    let now = cluster.now();
    same_messages(&rows, &then, &now).await?;
    let exports = exports(store, &then).await?;
    // Until the store has caught up, it may have carried out some later deletions.
    if applied != now.id() {
        return Ok(());
    }
    let expected = export(&now.store, applied, WHOLE).await?;
    let expected = digested(&now.store, expected, &now).await?;
    assert_same(&digested(store, rows, &now).await?, &expected, "the digested rows");
    if now.state.meta().space.removed == 0 {
        assert_same(&exports, &self::exports(&now.store, &now).await?, "the exports");
        assert!(is_disturbed || !keeps_deleted_text(store, &raw).await?, "deleted text is stored");
    }
    if !is_disturbed && was_cleared {
        same_messages(&raw, &now, &now).await?;
    }
    for (id, last, space) in now.state.histories() {
        let all = ranges(SeqRange::new(space.removed_upto + 1, last));
        for seqs in all.filter(|seqs| !seqs.is_empty() && held.overlaps(id, *seqs)) {
            same_answers(store, &now.store, id, seqs, rng).await?;
        }
    }
    Ok(())
}

/// The store has swept and shed, and has had no late write since.
pub(super) async fn has_exactly_its_rows(store: &dyn Store, now: &Moment) -> Read {
    let swept = now.swept().await;
    let map = now.state.shards();
    let rows = export(store, now.id(), WHOLE).await?;
    assert!(!keeps_deleted_text(store, &rows).await?, "deleted text is stored");
    let wanted = filter_page(store, map.stored_by(SERVER), true, rows.clone()).await?;
    assert_same(&rows, &wanted, "the rows in the stored slots");
    let held = map.held_by(SERVER);
    let expected = required_rows(&swept, held, export(&swept, now.id(), WHOLE).await?).await?;
    assert_same(&required_rows(store, held, rows).await?, &expected, "the rows");
    Ok(())
}

async fn export(store: &dyn Store, upto: LogId, max_bytes: usize) -> Read<Vec<Row>> {
    let mut all = Vec::new();
    let mut after = None;
    while let Some(SnapshotPage { rows, last }) = store.export(after, upto.index, max_bytes).await?
    {
        assert!(after.replace(last) < Some(last), "an export goes forward");
        all.extend(rows);
    }
    Ok(all)
}

/// The rows that `verify` compares between holders.
async fn digested(store: &dyn Store, rows: Vec<Row>, now: &Moment) -> Read<Vec<Row>> {
    let removals = Removals::of(&now.state);
    let rows = rows.into_iter().filter_map(|row| removals.comparable(row).unwrap());
    required_rows(store, now.state.shards().held_by(SERVER), rows.collect()).await
}

fn messages(values: impl IntoIterator<Item = Bytes>) -> Messages {
    let mut all = Messages::new();
    for run in values.into_iter().flat_map(|value| HistoryRow::decode(value).unwrap().runs) {
        for (offset, (seq, _)) in run.messages().enumerate() {
            let twice = all.insert((run.conversation, seq), run.part(offset, 1));
            assert_eq!(twice, None);
        }
    }
    all
}

fn messages_in(rows: &[Row]) -> Messages {
    messages(rows.iter().filter(|row| row.table == Table::History).map(|row| row.value.clone()))
}

async fn all_messages(moment: &Moment) -> Read<Messages> {
    Ok(messages_in(&export(&moment.store, moment.id(), WHOLE).await?))
}

/// The rows have every message that the server held `then`. Each of their messages is as it was
/// then, or as it is `now`. Those that retention has cut off do not count.
async fn same_messages(rows: &[Row], then: &Moment, now: &Moment) -> Read {
    let mut found = messages_in(rows);
    let mut later = None;
    let held = then.state.shards().held_by(SERVER);
    for (key @ (id, seq), expected) in all_messages(then).await? {
        match found.remove(&key) {
            _ if seq <= then.state.removed_upto(id) => {}
            None => assert!(!held.contains(slot_of(id, seq)), "lost {expected:?}"),
            Some(message) if message == expected => {}
            Some(message) => {
                if later.is_none() {
                    later = Some(all_messages(now).await?);
                }
                assert_eq!(Some(&message), later.as_ref().unwrap().get(&key), "a message");
            }
        }
    }
    assert_eq!(found, Messages::new(), "messages that were never committed");
    Ok(())
}

/// All exports, whose chain of hashes must end where the state says.
async fn exports(store: &dyn Store, then: &Moment) -> Read<Vec<(u64, Bytes)>> {
    let all = store.exports(EAST, 1, WHOLE).await?;
    let mut hash = [0; 32];
    for (_, value) in &all {
        let (before, items) = stored::decode_exports(value.clone()).unwrap();
        assert_eq!(before, hash);
        hash = items.iter().fold(before, |hash, item| chain_hash(&hash, item));
    }
    assert_eq!(hash, then.state.links().next().map_or([0; 32], |link| link.exported.hash));
    Ok(all)
}

async fn pages(
    store: &dyn Store,
    id: ConversationId,
    seqs: SeqRange,
    bytes: usize,
) -> Read<Vec<Run>> {
    let mut all: Vec<Run> = Vec::new();
    let mut from = seqs.from;
    while from <= seqs.to {
        let page = store.history(id, SeqRange::new(from, seqs.to), bytes).await?;
        let page = messages(page.into_iter().map(|(_, value)| value));
        let Some(((_, last), _)) = page.last_key_value() else { break };
        let wanted = SeqRange::new(from, seqs.to);
        from = *last + 1;
        all.extend(page.into_values().filter(|run| wanted.contains(run.first_seq)));
    }
    Ok(all)
}

/// The reads of a session, in a range that the store holds.
async fn same_answers(
    store: &dyn Store,
    full: &dyn Store,
    id: ConversationId,
    seqs: SeqRange,
    rng: &mut StdRng,
) -> Read {
    let expected = pages(full, id, seqs, WHOLE).await?;
    assert_same(&pages(store, id, seqs, rng.random_range(50..2000)).await?, &expected, "the pages");

    let filter = word_filter(WORD, None);
    let find = async |store: &dyn Store| -> Read<Vec<Run>> {
        let found = store.find(id, seqs, &filter, WHOLE).await?.runs;
        let mut found = with_last_texts(store, found, &filter).await?;
        found.retain(|run| seqs.contains(run.first_seq));
        Ok(found)
    };
    assert_same(&find(store).await?, &find(full).await?, "the matches");

    let ids: BTreeSet<MessageId> = expected.iter().map(|run| run.id(0)).collect();
    let ids = Vec::from_iter(ids);
    let found = reactions(store, id, seqs, &ids).await?;
    assert_same(&found, &reactions(full, id, seqs, &ids).await?, "the reactions");

    let is_reply = |run: &&Run| run.bodies[0].thread_parent().is_some_and(|id| ids.contains(&id));
    let replies_in =
        |runs: &[Run]| Vec::from_iter(runs.iter().filter(is_reply).map(|run| run.id(0)));
    let found = crate::replies(store, id, seqs, &ids).await?;
    assert_eq!(replies_in(&found), replies_in(&expected), "the replies");

    if let Some(run) = expected.iter().choose(rng) {
        let MessageId { device, group, number, .. } = run.id(0);
        let sent = store.sent_index(device, group, number).await?;
        assert_eq!(sent, full.sent_index(device, group, number).await?);
    }
    Ok(())
}

//! The index never changes a result, whatever has happened to it or its files.

use super::*;
use crate::memory::Memory;
use crate::prelude::*;
use crate::samples::{Sample, take};
use rand::RngExt;
use rand::rngs::StdRng;
use rustchat_chat::ids::{NodeId, Seq, UserId};
use rustchat_chat::messages::Body;
use rustchat_chat::scripts::seeds;
use rustchat_chat::search::Pattern;
use rustchat_wire::stored::decode_runs;
use std::fs;
use std::path::PathBuf;
use tempfile::TempDir;

const ALL: SeqRange = SeqRange::new(Seq::FIRST, Seq(1_000_000));
const APPLIED: LogIndex = LogIndex(100);

fn block_on<F: Future>(future: F) -> F::Output {
    tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(future)
}

/// A store with one conversation, and a directory for its index.
struct Fixture {
    store: Memory,
    sample: Sample,
    data: TempDir,
}

impl Fixture {
    fn new() -> Self {
        let store = Memory::new(NodeId(1));
        let mut sample = Sample::new();
        block_on(take(&store, sample.found())).unwrap();
        Self { store, sample, data: tempfile::tempdir().unwrap() }
    }

    /// 300 messages in one segment. Only the one with seq 100 has the word `needle`.
    fn with_a_segment() -> (Self, SearchIndex) {
        let mut fixture = Self::new();
        let text = |n| if n == 100 { "a needle".to_owned() } else { format!("hay {}", n % 7) };
        fixture.send((1..=300).map(|n| Body::text(text(n))).collect());
        let index = fixture.open();
        index.add(index.epoch(), &fixture.runs(ALL));
        index.flush(&fixture.store.identity(), APPLIED).unwrap();
        (fixture, index)
    }

    fn id(&self) -> ConversationId {
        self.sample.conversation()
    }

    fn send(&mut self, bodies: Vec<Body>) {
        block_on(take(&self.store, self.sample.send_bodies(bodies))).unwrap();
    }

    fn open(&self) -> SearchIndex {
        let index = SearchIndex::new(Some(self.data.path()));
        index.load(&self.store.identity(), APPLIED).unwrap();
        index
    }

    fn runs(&self, seqs: SeqRange) -> Vec<Run> {
        let values = block_on(self.store.history(self.id(), seqs, usize::MAX)).unwrap();
        let runs = values.into_iter().flat_map(|(_, value)| decode_runs(value).unwrap().0);
        runs.filter_map(|run| rustchat_wire::client::cut(run, seqs.from, seqs.to)).collect()
    }

    fn files(&self) -> Vec<PathBuf> {
        Directory::new(self.data.path()).list().unwrap()
    }

    /// The seqs of the first 300 messages that a search for this word reads.
    fn reads(&self, index: &SearchIndex, word: &str) -> Vec<(u64, u64)> {
        let filter = HistoryFilter::new(Pattern::new(&[word.to_owned()]).unwrap(), None);
        let ranges = index.look_up(&filter).within(self.id(), SeqRange::new(Seq(1), Seq(300)));
        ranges.iter().map(|seqs| (seqs.from.0, seqs.to.0)).collect()
    }
}

fn random_text(rng: &mut StdRng) -> String {
    const WORDS: [&str; 10] =
        ["disk", "Full", "**disk**", "db1", "INC-42", "résumé", "障害です", "диск", "->", "_a_"];
    let word = |rng: &mut StdRng| match rng.random_range(0..20) {
        0 => WORDS[rng.random_range(0..WORDS.len())].to_owned(),
        1 => format!("db{}", rng.random_range(0..30)),
        _ => format!("{:x}", rng.random::<u32>()),
    };
    (0..rng.random_range(0..5)).map(|_| word(rng)).collect::<Vec<_>>().join(" ")
}

/// A filter for parts of a stored text.
fn random_filter(rng: &mut StdRng, runs: &[Run]) -> HistoryFilter {
    let run = &runs[rng.random_range(0..runs.len())];
    let text = run.bodies[rng.random_range(0..run.bodies.len())].data();
    let text: Vec<char> = String::from_utf8_lossy(text).chars().chain([' ']).collect();
    let mut words = || -> Vec<String> {
        let count = rng.random_range(0..2);
        let part = |_| {
            let part = text.iter().skip(rng.random_range(0..text.len()));
            part.take(rng.random_range(1..12)).collect()
        };
        (0..count).map(part).collect()
    };
    let pattern = Pattern::with_whole_words(&words(), &words()).unwrap();
    let senders = [run.sender, UserId { number: 9, ..run.sender }];
    let mut sender = || rng.random_bool(0.2).then(|| senders[rng.random_range(0..2)]);
    HistoryFilter::new(pattern, sender())
        .excluding(sender().into_iter().collect())
        .for_edits(rng.random_bool(0.1))
}

#[test]
fn a_search_with_the_index_finds_what_the_scan_finds() {
    let mut found = 0;
    let mut skipped = 0;
    seeds(25, |rng| {
        let mut fixture = Fixture::new();
        let edited = fixture.sample.message(1);
        for _ in 0..12 {
            let body = |_| {
                let text = random_text(rng);
                if rng.random_bool(0.1) { Body::edit(text, edited) } else { Body::text(text) }
            };
            fixture.send((0..50).map(body).collect());
        }
        let id = fixture.id();
        let runs = fixture.runs(ALL);
        let seqs = SeqRange::new(Seq::FIRST, runs.last().unwrap().last_seq());
        let mut index = fixture.open();
        for _ in 0..15 {
            // Shards arrive in any order, and leave gaps.
            let from = Seq(rng.random_range(1..600));
            for missing in index.missing(id, SeqRange::new(from, from + 200)) {
                index.add(index.epoch(), &fixture.runs(missing));
            }
            match rng.random_range(0..8) {
                0 => index = fixture.open(),
                1..4 => index.flush(&fixture.store.identity(), APPLIED).unwrap(),
                _ => {}
            }
            let filter = random_filter(rng, &runs);
            let scanned = block_on(fixture.store.find(id, seqs, &filter, usize::MAX)).unwrap();
            let candidates = index.look_up(&filter);
            let max_bytes = [1, 500, usize::MAX][rng.random_range(0..3)];
            let mut rest = seqs;
            let mut results = Vec::new();
            while !rest.is_empty() {
                let part = candidates.find(&fixture.store, id, rest, &filter, max_bytes);
                let part = block_on(part).unwrap();
                assert!(rest.contains(part.from), "each step makes progress");
                let older = runs.iter().rfind(|run| run.first_seq < part.from);
                assert!(older.is_none_or(|older| older.at_ms <= part.at_ms));
                rest.to = part.from.previous();
                results.splice(0..0, part.runs);
            }
            assert_eq!(results, scanned.runs, "{filter:?}");
            found += results.len();
            let read: u64 = candidates.within(id, seqs).iter().map(|it| it.count()).sum();
            skipped += seqs.count() - read;
        }
    });
    let is_thorough = found > 1_000 && skipped > 50_000;
    assert!(is_thorough || std::env::var_os("RUSTCHAT_SEED").is_some(), "{found}, {skipped}");
}

#[test]
fn only_candidates_and_unindexed_messages_are_read() {
    let (fixture, index) = Fixture::with_a_segment();
    for index in [index, fixture.open()] {
        assert_eq!(fixture.reads(&index, "EEDL"), [(100, 100)]);
        assert_eq!(fixture.reads(&index, "thread"), []);
        assert_eq!(fixture.reads(&index, "hay"), [(1, 300)]);
        assert_eq!(fixture.reads(&index, "->"), [(1, 300)], "no token to look up");
    }
    let partial = SearchIndex::new(None);
    partial.add(partial.epoch(), &fixture.runs(SeqRange::new(Seq(51), Seq(250))));
    assert_eq!(fixture.reads(&partial, "needle"), [(1, 50), (100, 100), (251, 300)]);
}

#[test]
fn tokens_are_found_in_every_block_of_a_large_segment() {
    let mut fixture = Fixture::new();
    let text = |n: u64| (0..60).map(|k| format!("w{n}x{k}y ")).collect::<String>();
    fixture.send((1..=300).map(|n| Body::text(text(n))).collect());
    let index = fixture.open();
    index.add(index.epoch(), &fixture.runs(ALL));
    index.flush(&fixture.store.identity(), APPLIED).unwrap();
    for n in (1..=300).step_by(13) {
        assert_eq!(fixture.reads(&index, &format!("w{n}x")), [(n, n)]);
    }
    assert_eq!(fixture.reads(&index, "x"), [(1, 300)], "too many tokens to rule anything out");
}

#[test]
fn damage_to_any_byte_is_noticed_before_it_hides_a_message() {
    let (fixture, _) = Fixture::with_a_segment();
    let path = fixture.files().remove(0);
    let sound = fs::read(&path).unwrap();
    let flipped = (0..sound.len()).step_by(7).map(|at| {
        let mut bytes = sound.clone();
        bytes[at] ^= 0x10;
        bytes
    });
    let truncated =
        [0, 30, sound.len() / 2, sound.len() - 1].map(|length| sound[..length].to_vec());
    for bytes in flipped.chain(truncated) {
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, bytes).unwrap();
        let index = fixture.open();
        assert_eq!(fixture.reads(&index, "needle"), [(1, 300)]);
        assert_eq!(index.missing(fixture.id(), ALL), [ALL], "it is indexed again");
        assert!(fixture.files().is_empty());
    }
}

#[test]
fn files_that_are_deleted_under_a_running_server_are_rebuilt() {
    let (fixture, index) = Fixture::with_a_segment();
    fs::remove_dir_all(fixture.data.path().join(DIRECTORY)).unwrap();
    assert_eq!(fixture.reads(&index, "needle"), [(1, 300)]);
    index.add(index.epoch(), &fixture.runs(ALL));
    index.flush(&fixture.store.identity(), APPLIED).unwrap();
    assert_eq!(fixture.reads(&index, "needle"), [(100, 100)]);
}

#[test]
fn segments_of_another_history_are_deleted() {
    let changes: [fn(&mut Identity, &mut LogIndex); 3] = [
        |identity, _| identity.incarnation[0] ^= 1,
        |identity, _| identity.generation += 1,
        |_, applied| applied.0 -= 1,
    ];
    for change in changes {
        let (fixture, _) = Fixture::with_a_segment();
        let mut identity = fixture.store.identity();
        let mut applied = APPLIED;
        change(&mut identity, &mut applied);
        let index = SearchIndex::new(Some(fixture.data.path()));
        index.load(&identity, applied).unwrap();
        assert_eq!(index.missing(fixture.id(), ALL), [ALL]);
        assert!(fixture.files().is_empty());
    }
}

#[test]
fn clearing_also_drops_messages_that_were_read_before() {
    let (fixture, index) = Fixture::with_a_segment();
    assert_eq!(fixture.reads(&index, "needle"), [(100, 100)]);
    let epoch = index.epoch();
    index.clear().unwrap();
    index.add(epoch, &fixture.runs(ALL));
    assert_eq!(fixture.reads(&index, "needle"), [(1, 300)]);
    assert_eq!((fixture.files(), index.bytes()), (Vec::new(), 0));
}

#[test]
fn a_failed_write_keeps_the_buffer() {
    let (fixture, index) = Fixture::with_a_segment();
    index.clear().unwrap();
    index.add(index.epoch(), &fixture.runs(ALL));
    fs::create_dir_all(fixture.data.path().join(DIRECTORY).join("draft")).unwrap();
    let flushed = index.flush(&fixture.store.identity(), APPLIED);
    assert!(matches!(flushed, Err(FlushError::Io(_))), "{flushed:?}");
    assert_eq!(fixture.reads(&index, "needle"), [(100, 100)]);
}

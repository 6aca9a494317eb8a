//! Two multiplexers that are connected without sockets, over many seeds.

use super::*;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use rustchat_chat::limits::MESSAGE_PEER;
use rustchat_chat::limits::PEER_PING;
use std::collections::BTreeMap;
use std::time::Duration;

fn link() -> (Multiplexer<()>, Instant) {
    let now = Instant::now();
    let mut link = Multiplexer::new(now);
    let ping = link.poll_frame(now);
    assert!(ping.is_some_and(|frame| frame.kind.is_none() && frame.call == 1));
    (link, now)
}

/// `length` bytes of one random text, from a position that depends on `mark`.
fn body(length: usize, mark: u64) -> Bytes {
    static TEXT: std::sync::OnceLock<Bytes> = std::sync::OnceLock::new();
    const MARKS: usize = 4096;
    let text = TEXT.get_or_init(|| {
        let mut text = vec![0; MESSAGE_PEER + MARKS];
        StdRng::seed_from_u64(0).fill(&mut text[..]);
        text.into()
    });
    let start = mark as usize % MARKS;
    text.slice(start..start + length)
}

fn fragment(kind: MessageKind, call: u64, more: bool, payload: Bytes) -> PeerFrame {
    let lane = kind.lane();

    PeerFrame {
        lane,
        kind: Some(kind),
        call,
        answer: false,
        more,
        credit: None,
        payload,
        report: None,
    }
}

/// One side of the simulation.
struct Side {
    link: Multiplexer<()>,
    /// Frames on their way to this side.
    wire: VecDeque<PeerFrame>,
    asked: u64,
    /// Questions that the other side has not taken yet, in order, by lane.
    sent: [VecDeque<(u64, Bytes)>; Lane::COUNT],
    /// Questions without an answer yet.
    open: BTreeMap<u64, Bytes>,
}

impl Side {
    fn new(now: Instant) -> Self {
        let sent = std::array::from_fn(|_| VecDeque::new());
        Self {
            link: Multiplexer::new(now),
            wire: VecDeque::new(),
            asked: 0,
            sent,
            open: BTreeMap::new(),
        }
    }

    fn ask(&mut self, rng: &mut StdRng) {
        let kind = MessageKind::ALL[rng.random_range(0..MessageKind::ALL.len())];
        let longest = if kind.lane() == Lane::Control { 1000 } else { MESSAGE_PEER };
        let length = match rng.random_range(0..100) {
            0..50 => rng.random_range(0..100),
            50..99 => rng.random_range(0..longest.min(5 * PEER_FRAGMENT)),
            _ => longest,
        };
        self.asked += 1;
        let payload = body(length, self.asked);
        self.sent[kind.lane() as usize].push_back((self.asked, payload.clone()));
        self.open.insert(self.asked, payload.clone());
        self.link.ask(kind, self.asked, payload, ());
    }

    /// Takes a question that `asker` asked, and echoes it as the answer.
    fn take(&mut self, lane: Lane, asker: &mut Self) -> bool {
        let Some(question) = self.link.take(lane, |_| true) else { return false };
        let (call, payload) = asker.sent[lane as usize].pop_front().expect("was asked");
        assert_eq!(question.call, call, "in the order of the lane");
        assert!(question.payload == payload, "whole");
        self.link.answer(question.kind, question.call, question.payload, ());
        true
    }

    fn hear(&mut self, now: Instant) -> bool {
        let Some(frame) = self.wire.pop_front() else { return false };
        match self.link.on_frame(frame, now).expect("the rules are kept") {
            FrameEffect::Answer(call, payload) => {
                assert!(self.open.remove(&call) == Some(payload), "the answer of its question");
            }
            FrameEffect::Question(_) | FrameEffect::Nothing => {}
        }
        for lane in Lane::ALL {
            let inn = &self.link.inn[lane as usize];
            assert!(inn.buffered + inn.owed <= lane.window(), "memory is bounded");
        }
        true
    }
}

/// One random step of one side; false if there was nothing to do.
fn step(rng: &mut StdRng, one: &mut Side, other: &mut Side, asks: bool, now: Instant) -> bool {
    match rng.random_range(0..4) {
        0 if asks => {
            one.ask(rng);
            true
        }
        1 => one.take(Lane::ALL[rng.random_range(0..Lane::COUNT)], other),
        2 => one.hear(now),
        _ => match one.link.poll_frame(now) {
            Some(frame) => {
                assert!(frame.payload.len() <= PEER_FRAGMENT);
                other.wire.push_back(frame);
                true
            }
            None => false,
        },
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn everything_arrives_once_whole_and_in_order_however_it_is_interleaved() {
    for seed in 0..60 {
        let mut rng = StdRng::seed_from_u64(seed);
        let now = Instant::now();
        let mut a = Side::new(now);
        let mut b = Side::new(now);
        for _ in 0..3000 {
            let (one, other) = if rng.random() { (&mut a, &mut b) } else { (&mut b, &mut a) };
            let asks = rng.random_range(0..4) == 0 && one.asked < 120;
            step(&mut rng, one, other, asks, now);
        }
        // From now on nobody asks. Everything must drain, or the lanes are deadlocked.
        loop {
            let mut moved = false;
            for _ in 0..2 {
                std::mem::swap(&mut a, &mut b);
                while let Some(frame) = a.link.poll_frame(now) {
                    b.wire.push_back(frame);
                    moved = true;
                }
                while a.hear(now) {
                    moved = true;
                }
                for lane in Lane::ALL {
                    moved |= a.take(lane, &mut b);
                }
            }
            if !moved {
                break;
            }
        }
        assert!(a.open.is_empty() && b.open.is_empty(), "a deadlock with seed {seed}");
    }
}

#[test]
fn urgent_messages_overtake_long_ones() {
    let (mut link, now) = link();
    link.ask(MessageKind::SnapshotRows, 1, body(4 * PEER_SMALL_FRAGMENT, 1), ());
    link.ask(MessageKind::Append, 2, body(2 * PEER_SMALL_FRAGMENT, 2), ());
    let mut sent = Vec::new();
    sent.push(link.poll_frame(now).unwrap().call);
    link.ask(MessageKind::Heartbeat, 3, Bytes::new(), ());
    link.answer(MessageKind::Append, 77, Bytes::new(), ());
    while let Some(frame) = link.poll_frame(now) {
        sent.push(frame.call);
    }
    assert_eq!(sent, [2, 3, 77, 2, 1, 1, 1, 1]);
}

#[test]
fn a_slow_connection_gets_small_fragments_as_far_as_the_credit_allows() {
    for (length, expected) in
        [(MESSAGE_PEER / 2, PEER_SMALL_FRAGMENT), (MESSAGE_PEER, PEER_FRAGMENT)]
    {
        let (mut link, now) = link();
        let now = now + 2 * PEER_SLOW_ROUND_TRIP;
        link.on_ping(1, true, now);
        link.sent = [MESSAGE_PEER; 2];
        link.ask(MessageKind::Append, 1, body(length, 0), ());
        let lengths: Vec<_> =
            std::iter::from_fn(|| link.poll_frame(now)).map(|frame| frame.payload.len()).collect();
        assert_eq!(lengths, vec![expected; length / expected]);
    }
}

#[test]
fn fragments_are_large_only_while_the_line_carries_much() {
    for (pause, expected) in
        [(PEER_PING / 100, PEER_FRAGMENT), (PEER_PING / 4, PEER_SMALL_FRAGMENT)]
    {
        let (mut link, mut now) = link();
        link.ask(MessageKind::Append, 1, body(3 * PEER_FRAGMENT, 0), ());
        while let Some(frame) = link.poll_frame(now) {
            assert!(frame.payload.len() <= PEER_SMALL_FRAGMENT);
            now += pause;
        }
        assert_eq!(link.fragment(), expected);
        for pings in 1..=2 {
            link.poll_frame(now + pings * PEER_PING).unwrap();
        }
        assert_eq!(link.fragment(), PEER_SMALL_FRAGMENT, "after a pause");
    }
}

#[test]
fn a_lane_without_credit_waits_and_holds_up_no_other() {
    let (mut link, now) = link();
    let mut receiver = Multiplexer::<()>::new(now);
    for call in 1..=3 {
        link.ask(MessageKind::SnapshotRows, call, body(MESSAGE_PEER, call), ());
    }
    let mut arrived = Vec::new();
    while let Some(frame) = link.poll_frame(now) {
        arrived.push(receiver.on_frame(frame, now).unwrap());
    }
    arrived.retain(|arrival| *arrival != FrameEffect::Nothing);
    assert_eq!(arrived, [FrameEffect::Question(Lane::Snapshot)], "one message fills the window");
    link.ask(MessageKind::Vote, 9, Bytes::new(), ());
    assert_eq!(link.poll_frame(now).map(|frame| frame.call), Some(9));
    assert!(!link.has_frame(now), "the snapshot waits");

    assert!(receiver.take(Lane::Snapshot, |_| true).is_some());
    while let Some(frame) = receiver.poll_frame(now) {
        link.on_frame(frame, now).unwrap();
    }
    assert!(link.has_frame(now), "the credit has come back");
}

#[test]
fn a_long_message_never_waits_for_the_last_of_its_credit() {
    let (mut link, now) = link();
    let mut receiver = Multiplexer::<()>::new(now);
    while receiver.poll_frame(now).is_some() {}
    link.ask(MessageKind::Append, 0, body(1000, 1), ());
    link.ask(MessageKind::Append, 0, body(MESSAGE_PEER, 2), ());
    let mut taken = 0;
    loop {
        let there = link.poll_frame(now);
        let back = receiver.poll_frame(now);
        if there.is_none() && back.is_none() {
            break;
        }
        there.into_iter().for_each(|frame| drop(receiver.on_frame(frame, now).unwrap()));
        back.into_iter().for_each(|frame| drop(link.on_frame(frame, now).unwrap()));
        taken += u32::from(receiver.take(Lane::Log, |_| true).is_some());
    }
    assert_eq!(taken, 2, "without an answer or a ping that would carry the credit");
}

#[test]
fn only_unstarted_messages_are_dropped() {
    let (mut link, now) = link();
    link.ask(MessageKind::Append, 1, body(PEER_SMALL_FRAGMENT + 1, 1), ());
    link.ask(MessageKind::Append, 2, body(10, 2), ());
    link.ask(MessageKind::Append, 3, body(10, 3), ());
    assert!(link.poll_frame(now).is_some_and(|frame| frame.more));
    link.forget(MessageKind::Append, 1);
    link.forget(MessageKind::Append, 2);
    let rest: Vec<_> = std::iter::from_fn(|| link.poll_frame(now)).map(|f| f.call).collect();
    assert_eq!(rest, [1, 3]);
}

#[test]
fn a_ping_goes_out_in_time_and_its_answer_is_measured() {
    let (mut link, start) = link();
    assert!(!link.has_frame(start));
    let later = start + PEER_PING;
    assert_eq!(link.pulse.next_ping(), later);
    assert!(link.has_frame(later));
    let ping = link.poll_frame(later).unwrap();

    let mut other = Multiplexer::<()>::new(later);
    other.on_frame(ping, later).unwrap();
    let pong = other.poll_frame(later).unwrap();
    assert!(pong.answer);
    let back = later + Duration::from_millis(5);
    link.on_frame(pong, back).unwrap();
    // The first ping had no answer, so the round trip counts from there.
    assert_eq!(link.pulse.round_trip(), Some(back - start));
    assert_eq!(link.pulse.health().heard, back);
}

#[test]
fn protocol_violations_are_detected() {
    let kind = MessageKind::Heartbeat;
    let overdrawn = |link: &mut Multiplexer<()>, now| {
        let whole = || fragment(kind, 0, false, body(1000, 0));
        let fits = Lane::Control.window() / (1000 + PEER_FRAGMENT_COST);
        (0..fits).try_for_each(|_| link.on_frame(whole(), now).map(drop)).expect("has credit");
        link.on_frame(whole(), now)
    };
    let (mut receiver, now) = link();
    assert_eq!(overdrawn(&mut receiver, now), Err(ProtocolError::Overdrawn));

    let (mut sender, now) = link();
    let mut paid = fragment(kind, 0, false, Bytes::new());
    paid.credit = Some(Credit { lane: Lane::Log, bytes: 1 });
    assert_eq!(sender.on_frame(paid, now), Err(ProtocolError::Overpaid));

    for (other, call) in [(MessageKind::Vote, 5), (kind, 6)] {
        let (mut link, now) = link();
        link.on_frame(fragment(kind, 5, true, body(3, 0)), now).unwrap();
        let mixed = fragment(other, call, false, body(3, 0));
        assert_eq!(link.on_frame(mixed, now), Err(ProtocolError::Mixed));
    }

    let (mut asker, now) = link();
    let endless = || PeerFrame { answer: true, ..fragment(kind, 1, true, body(60_000, 0)) };
    let error = (0..100).find_map(|_| asker.on_frame(endless(), now).err());
    assert_eq!(error, Some(ProtocolError::TooLong));
}

#[test]
fn no_frame_makes_it_panic() {
    for seed in 0..300 {
        let mut rng = StdRng::seed_from_u64(seed);
        let (mut link, now) = link();
        for _ in 0..200 {
            let kind = MessageKind::ALL[rng.random_range(0..MessageKind::ALL.len())];
            let mut frame = fragment(kind, rng.random_range(0..3), rng.random(), Bytes::new());
            frame.payload = body(rng.random_range(0..2000), 0);
            frame.answer = rng.random();
            frame.credit = rng
                .random::<bool>()
                .then(|| Credit { lane: frame.lane, bytes: rng.random_range(0..200) });
            if link.on_frame(frame, now).is_err() {
                break;
            }
            link.take(Lane::ALL[rng.random_range(0..Lane::COUNT)], |_| true);
            link.ask(kind, 1, body(rng.random_range(0..100_000), 0), ());
            link.poll_frame(now);
        }
    }
}

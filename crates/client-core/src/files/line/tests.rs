//! Moves files over lines of a given length and rate, on a virtual clock.

use super::*;
use futures::FutureExt;
use serde_json::Value;
use std::collections::VecDeque;
use tokio::time::{advance, sleep_until};

fn connected(round_trip_ms: u64) -> Line {
    let line = Line::default();
    line.set_route(Some(Route { has_pieces: true, round_trip_ms: Some(round_trip_ms) }));
    line
}

fn reserve(line: &Line, rest: Range<u64>) -> Option<Permit> {
    tokio::task::unconstrained(line.reserve(Direction::Down, rest)).now_or_never()
}

/// Returns the time of a download, and the longest that a text would wait after its first window.
async fn fetch(line: &Line, size: u64, round_trip_ms: u64, kbit: u64) -> (Duration, Duration) {
    let began = Instant::now();
    let mut free_at = began;
    let mut longest_queue = Duration::ZERO;
    let mut open = VecDeque::new();
    let mut next = 0;
    loop {
        while next < size
            && let Some(permit) = reserve(line, next..size)
        {
            let now = Instant::now();
            next = permit.range.end;
            free_at = free_at.max(now) + Duration::from_micros(permit.length() * 8000 / kbit);
            if next > FIRST_WINDOW {
                longest_queue = longest_queue.max(free_at - now);
            }
            open.push_back((free_at + Duration::from_millis(round_trip_ms), permit));
        }
        let Some((at, mut permit)) = open.pop_front() else {
            return (began.elapsed(), longest_queue);
        };
        sleep_until(at).await;
        permit.on_arrived();
    }
}

#[tokio::test(start_paused = true)]
async fn a_line_is_full_and_its_queue_short() {
    for kbit in [64, 400, 1600, 16_000] {
        for round_trip_ms in [2, 150, 400] {
            let a_minute = kbit * 125 * 60;
            let (time, queue) =
                fetch(&connected(round_trip_ms), a_minute, round_trip_ms, kbit).await;
            let is_good = time.as_secs() < 66 && queue.as_millis() < 1000;
            assert!(is_good, "{time:?} and {queue:?} at {kbit} kbit/s and {round_trip_ms} ms");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_fast_line_takes_few_round_trips_and_starts_over_after_a_pause() {
    let line = connected(80);
    let (time, _) = fetch(&line, 20 << 20, 80, 10_000_000).await;
    assert_eq!(time.as_millis() / 80, 17);
    assert_eq!(reserve(&line, 0..1 << 20).unwrap().length(), FILE_PART);
    advance(WINDOW.idle).await;
    assert_eq!(reserve(&line, 0..1 << 20).unwrap().length(), 4096);
}

#[tokio::test(start_paused = true)]
async fn a_file_from_far_behind_a_near_server_fills_the_line_too() {
    for round_trip_ms in [300, 490, 510, 900] {
        let (time, _) = fetch(&connected(2), 20 << 20, round_trip_ms, 1_000_000).await;
        assert!(time < Duration::from_millis(45 * round_trip_ms), "{time:?} at {round_trip_ms}");
    }
}

#[tokio::test(start_paused = true)]
async fn an_older_server_gets_whole_chunks_and_no_part_of_the_previous_one() {
    let line = connected(2);
    let piece = reserve(&line, 70_000..1 << 20).unwrap();
    assert_eq!(piece.range, 70_000..73_728);
    line.set_route(None);
    assert!(piece.is_outdated() && reserve(&line, 0..1).is_none());
    line.set_route(Some(Route { has_pieces: false, round_trip_ms: None }));
    assert_eq!(reserve(&line, 70_000..1 << 20).unwrap().range, FILE_CHUNK..2 * FILE_CHUNK);
}

#[test]
fn the_window_follows_the_shared_cases() {
    let shared = include_str!("../../../../../tests/shared/window.json");
    for case in serde_json::from_str::<Vec<Value>>(shared).unwrap() {
        let mut window = Window::new(&WINDOW, case["base"].as_u64());
        let mut now = Instant::now();
        for answer in case["answers"].as_array().unwrap() {
            let number = |key: &str| answer[key].as_u64().unwrap();
            let ahead = window.on_sent(number("ahead"), now);
            let flight = window.on_sent(number("length"), now);
            now += Duration::from_millis(number("took"));
            window.on_dropped(ahead);
            window.on_answer(flight, now);
            let size = window.size(now);
            let found = [size, part_size(size, Direction::Down, true)];
            assert_eq!(found, ["size", "part"].map(number), "{}", case["name"]);
        }
    }
}

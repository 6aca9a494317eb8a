//! Runs each seed in a process of its own, because randomness and some caches belong to a process.

use crate::story;
use crate::summary::Summary;
use libtest_mimic::{Arguments, Failed, Trial};
use std::collections::{BTreeMap, BTreeSet};
use std::io::{Read, Seek};
use std::process::{Command, ExitCode, Stdio};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::mpsc::sync_channel;
use std::time::Duration;

const USAGE: &str = "usage: tests/simulate FIRST LAST [--until-failure]";
/// The seeds of every test run, and those that have ever failed.
const FIXED_SEEDS: &str = include_str!("../seeds.txt");
/// So many of the fixed seeds run twice.
const REPEATED: usize = 2;

struct Outcome {
    seed: u64,
    summary: Summary,
    failure: Option<String>,
}

pub(crate) fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let passed = match arguments[..] {
        ["--seed", seed] => story::run(seed.parse().unwrap()),
        ["--range", ref range @ ..] => match parse_range(range) {
            Some((seeds, until_failure)) => all_passed(&run_all(&seeds, until_failure)),
            None => {
                eprintln!("{USAGE}");
                return ExitCode::from(64);
            }
        },
        _ => return libtest_mimic::run(&Arguments::from_args(), fixed_seeds()).exit_code(),
    };
    if passed { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn parse_range(arguments: &[&str]) -> Option<(Vec<u64>, bool)> {
    let ([first, last] | [first, last, "--until-failure"]) = arguments else { return None };
    let seeds = first.parse::<u64>().ok()?..=last.parse().ok()?;
    let seeds: Vec<u64> = seeds.take(10_000_000).collect();
    (!seeds.is_empty()).then_some((seeds, arguments.len() == 3))
}

fn all_passed(outcomes: &[Outcome]) -> bool {
    outcomes.iter().all(|outcome| outcome.failure.is_none())
}

/// A test for each fixed seed.
fn fixed_seeds() -> Vec<Trial> {
    let lines = FIXED_SEEDS.lines().map(|line| line.split('#').next().unwrap());
    let seeds = lines.flat_map(str::split_whitespace).map(|seed| seed.parse::<u64>().unwrap());
    let trial = |(position, seed)| {
        let test = move || run_fixed(seed, position < REPEATED);
        Trial::test(format!("seed_{seed}"), test)
    };
    seeds.enumerate().map(trial).collect()
}

fn run_fixed(seed: u64, is_repeated: bool) -> Result<(), Failed> {
    let Outcome { summary, failure, .. } = run_one(seed);
    if let Some(text) = failure {
        return Err(text.into());
    }
    if is_repeated && run_one(seed).summary.hash != summary.hash {
        return Err(Failed::from(format!(
            "Seed {seed} does not repeat: something bypasses the seams. Compare the timelines of \
             two runs of: RUSTCHAT_LOG=debug tests/simulate {seed} {seed}"
        )));
    }
    Ok(())
}

/// Runs the seeds on all processors, and reports them in order.
fn run_all(seeds: &[u64], until_failure: bool) -> Vec<Outcome> {
    let next = AtomicUsize::new(0);
    let has_failed = AtomicBool::new(false);
    let workers = std::thread::available_parallelism().map_or(1, usize::from);
    let (sender, receiver) = sync_channel(workers);
    let mut outcomes = Vec::new();
    std::thread::scope(|scope| {
        for sender in std::iter::repeat_n(sender, workers) {
            let (next, has_failed) = (&next, &has_failed);
            scope.spawn(move || {
                while !(until_failure && has_failed.load(Ordering::Relaxed)) {
                    let position = next.fetch_add(1, Ordering::Relaxed);
                    let Some(seed) = seeds.get(position) else { return };
                    let outcome = run_one(*seed);
                    has_failed.fetch_or(outcome.failure.is_some(), Ordering::Relaxed);
                    sender.send((position, outcome)).unwrap();
                }
            });
        }
        let mut early = BTreeMap::new();
        for (position, outcome) in receiver {
            early.insert(position, outcome);
            while let Some(outcome) = early.remove(&outcomes.len()) {
                report(&outcome);
                outcomes.push(outcome);
            }
        }
    });
    print_totals(&outcomes);
    outcomes
}

fn run_one(seed: u64) -> Outcome {
    // Devices and audit trails are real files. In memory, their syncs take no time.
    let directory = tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir()).unwrap();
    let mut errors = tempfile::tempfile().unwrap();
    let output = Command::new(std::env::current_exe().unwrap())
        .args(["--seed", &seed.to_string()])
        .current_dir(&directory)
        .stdin(Stdio::null())
        .stderr(errors.try_clone().unwrap())
        .output()
        .unwrap();
    let summary = Summary::parse(&String::from_utf8_lossy(&output.stdout));
    let failure = (!output.status.success()).then(|| {
        let mut text = String::new();
        errors.rewind().unwrap();
        errors.read_to_string(&mut text).unwrap();
        if summary.is_none() {
            text += &format!("FAILED: its process ended with {}\n", output.status);
        }
        format!("{text}Repeat it with: tests/simulate {seed} {seed}")
    });
    Outcome { seed, summary: summary.unwrap_or_default(), failure }
}

fn report(Outcome { seed, summary, failure }: &Outcome) {
    println!("{seed} {}", summary.hash);
    if let Some(text) = failure {
        eprintln!("\n{text}\n");
    }
}

fn print_totals(outcomes: &[Outcome]) {
    let summaries = || outcomes.iter().map(|outcome| &outcome.summary);
    let simulated = summaries().map(|summary| summary.simulated).sum::<Duration>().as_secs_f64();
    let processor = summaries().map(|summary| summary.processor).sum::<Duration>().as_secs_f64();
    let causes: BTreeSet<_> = summaries().flat_map(|summary| &summary.causes).collect();
    let failed = outcomes.iter().filter(|outcome| outcome.failure.is_some());
    let failed: Vec<u64> = failed.map(|outcome| outcome.seed).collect();
    eprintln!(
        "{} seeds, {simulated:.0} s simulated in {processor:.0} s of processor time",
        outcomes.len()
    );
    eprintln!(
        "commands in the logs: {}",
        causes.iter().fold(String::new(), |all, it| all + it + " ")
    );
    if !failed.is_empty() {
        eprintln!("failed seeds: {failed:?}");
    }
}

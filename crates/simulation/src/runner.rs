//! Runs each seed in a process of its own, because randomness and some caches belong to a process.

use crate::fixed_seeds::{FIXED_SEEDS, FixedSeed};
use crate::plan::areas::AREAS;
use crate::plan::features::Feature;
use crate::selection::Selection;
use crate::summary::Summary;
use crate::{story, tests};
use libtest_mimic::{Arguments, Failed, Trial};
use std::collections::{BTreeMap, BTreeSet};
use std::io::{Read, Seek};
use std::process::{Command, ExitCode, Stdio};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::mpsc::sync_channel;
use std::time::Duration;

const USAGE: &str = "\
usage: tests/simulate FIRST LAST [--area AREA] [--features A,B|none] [--until-failure] [--plan]
       tests/simulate FIXED-SEED [--plan]";

struct Outcome {
    seed: u64,
    area: &'static str,
    summary: Summary,
    failure: Option<String>,
}

pub(crate) fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    match arguments[..] {
        ["--seed", ref words @ ..] => story::run(Selection::parse(words).unwrap().remove(0)),
        ["--simulate", ref words @ ..] => simulate(words),
        _ => {
            let fixed = FIXED_SEEDS.iter().map(|it| Trial::test(it.name, || run_fixed(it)));
            let trials = tests::all().into_iter().chain(fixed).collect();
            libtest_mimic::run(&Arguments::from_args(), trials).exit_code()
        }
    }
}

/// Handles the command line of `tests/simulate`.
fn simulate(words: &[&str]) -> ExitCode {
    let (flags, words): (Vec<&str>, Vec<&str>) =
        words.iter().partition(|word| ["--until-failure", "--plan"].contains(word));
    let Some(seeds) = Selection::parse(&words) else {
        eprintln!("{USAGE}\n");
        eprintln!("areas: {}", Vec::from_iter(AREAS.iter().map(|it| it.name)).join(" "));
        eprintln!("features: {}", Feature::list(Feature::ALL));
        eprintln!(
            "fixed seeds: {}",
            Vec::from_iter(FIXED_SEEDS.iter().map(|it| it.name)).join(" ")
        );
        return ExitCode::from(64);
    };
    if flags.contains(&"--plan") {
        seeds.iter().for_each(|seed| println!("{seed}: {:?}", seed.plan()));
        return ExitCode::SUCCESS;
    }
    let outcomes = run_all(&seeds, flags.contains(&"--until-failure"));
    let passed = outcomes.iter().all(|outcome| outcome.failure.is_none());
    if passed { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn run_fixed(fixed: &'static FixedSeed) -> Result<(), Failed> {
    let selection = Selection::fixed(fixed);
    let Outcome { summary, failure, .. } = run_one(&selection);
    if let Some(text) = failure {
        return Err(text.into());
    }
    if fixed.is_repeated && run_one(&selection).summary.hash != summary.hash {
        return Err(Failed::from(format!(
            "The seed does not repeat: something bypasses the seams. Compare the timelines of \
             two runs of: RUSTCHAT_LOG=debug tests/simulate {selection}"
        )));
    }
    Ok(())
}

/// Runs the seeds on all processors, and reports them in order.
fn run_all(seeds: &[Selection], until_failure: bool) -> Vec<Outcome> {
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
                    let outcome = run_one(seed);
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

fn run_one(selection: &Selection) -> Outcome {
    // Devices and audit trails are real files. In memory, their syncs take no time.
    let directory = tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir()).unwrap();
    let mut errors = tempfile::tempfile().unwrap();
    let output = Command::new(std::env::current_exe().unwrap())
        .arg("--seed")
        .args(selection.to_string().split(' '))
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
        format!("{text}Repeat it with: tests/simulate {selection}")
    });
    Outcome {
        seed: selection.seed,
        area: selection.area().name,
        summary: summary.unwrap_or_default(),
        failure,
    }
}

fn report(Outcome { seed, area, summary, failure }: &Outcome) {
    println!("{seed} {} {area}", summary.hash);
    if let Some(text) = failure {
        eprintln!("\n{text}\n");
    }
}

fn print_totals(outcomes: &[Outcome]) {
    let summaries = || outcomes.iter().map(|outcome| &outcome.summary);
    let simulated = summaries().map(|summary| summary.simulated).sum::<Duration>().as_secs_f64();
    let processor = summaries().map(|summary| summary.processor).sum::<Duration>().as_secs_f64();
    let events: BTreeSet<_> = summaries().flat_map(|summary| &summary.events).collect();
    let failed = outcomes.iter().filter(|outcome| outcome.failure.is_some());
    let failed: Vec<u64> = failed.map(|outcome| outcome.seed).collect();
    eprintln!(
        "{} seeds, {simulated:.0} s simulated in {processor:.0} s of processor time",
        outcomes.len()
    );
    eprintln!("covered: {}", events.iter().fold(String::new(), |all, it| all + it + " "));
    if !failed.is_empty() {
        eprintln!("failed seeds: {failed:?}");
    }
}

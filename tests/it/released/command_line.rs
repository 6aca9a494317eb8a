//! Every command and option in the help of a release still exists.

use super::{Release, per_release};
use crate::harness::help;
use clap::{Arg, Command, CommandFactory};
use rustchat::cli::args::Cli;
use std::path::Path;

/// The commands that a help lists. Since 0.3.0, the first page has them in groups.
pub(super) fn commands(text: &str) -> impl Iterator<Item = &str> {
    let headings = ["Commands", "Start", "Chat", "Administer", "Repair"];
    let lines = headings.into_iter().flat_map(|heading| help::section(text, heading));
    let described = lines.filter_map(|line| line[2..].split("  ").next());
    let others = text.lines().filter_map(|line| line.strip_prefix("Also: ")?.strip_suffix('.'));
    let names = described.chain(others).flat_map(|names| names.split(", "));
    names.filter(|name| !["", "help"].contains(name))
}

/// The long options that a help lists. Since 0.3.0, it only names those that commands share.
fn options(text: &str) -> impl Iterator<Item = &str> {
    let described =
        text.lines().filter_map(|line| line.strip_prefix("      --")?.split(' ').next());
    let shared = text.lines().filter_map(|line| line.strip_prefix("  --"));
    // In the continuation of an example, a value follows the option.
    described.chain(shared.flat_map(|line| line.split(" --")).filter_map(|it| it.split(' ').next()))
}

/// Returns the number of options that were checked.
fn check(program: &Path, words: &str, ours: &Command) -> usize {
    let text = help::of(program, words);
    let mut count = 0;
    for flag in options(&text) {
        let is_it = |arg: &Arg| {
            arg.get_long() == Some(flag)
                || arg.get_all_aliases().is_some_and(|it| it.contains(&flag))
        };
        assert!(ours.get_arguments().any(is_it), "{program:?} has `{words} --{flag}`");
        count += 1;
    }
    for name in commands(&text) {
        let words = format!("{words} {name}");
        let below = ours.find_subcommand(name);
        count += check(program, &words, below.unwrap_or_else(|| panic!("no `{words}`")));
    }
    count
}

per_release!(the_spellings_of_a_release_are_accepted);
fn the_spellings_of_a_release_are_accepted(release: Release) {
    let mut ours = Cli::command();
    // Passes global options on to the subcommands.
    ours.build();
    assert!(check(&release.program(), "", &ours) > 200, "{release}");
}

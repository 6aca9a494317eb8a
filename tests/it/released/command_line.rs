//! Every command and option in the help of a release still exists.

use super::releases;
use crate::harness::help;
use clap::{Arg, Command, CommandFactory};
use rustchat::cli::args::Cli;
use std::path::Path;

/// Returns the number of options that were checked.
fn check(program: &Path, words: &str, ours: &Command) -> usize {
    let text = help::of(program, words);
    let options = text.lines().filter_map(|line| line.strip_prefix("      --"));
    let mut count = 0;
    for flag in options.filter_map(|line| line.split(' ').next()) {
        let is_it = |arg: &Arg| {
            arg.get_long() == Some(flag)
                || arg.get_all_aliases().is_some_and(|it| it.contains(&flag))
        };
        assert!(ours.get_arguments().any(is_it), "{program:?} has `{words} --{flag}`");
        count += 1;
    }
    let names = help::section(&text, "Commands").filter_map(|line| line[2..].split(' ').next());
    for name in names.filter(|name| !["", "help"].contains(name)) {
        let words = format!("{words} {name}");
        let below = ours.find_subcommand(name);
        count += check(program, &words, below.unwrap_or_else(|| panic!("no `{words}`")));
    }
    count
}

#[test]
#[ignore = "needs released programs: tests/all"]
fn the_spellings_of_all_releases_are_accepted() {
    for release in releases() {
        assert!(check(&release.program(), "", &Cli::command()) > 200, "{release}");
    }
}

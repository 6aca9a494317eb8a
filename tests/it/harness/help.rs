//! Reads the help of a build of the program.

use super::{PROGRAM, ends, program_at};
use std::path::Path;

/// `command` is its words after `rustchat`, such as `user add`.
pub fn of(program: &Path, command: &str) -> String {
    let mut help = program_at(program, &std::env::temp_dir());
    ends(&help.args(command.split_whitespace()).arg("-h").output().unwrap(), 0)
}

/// The lines below a heading.
pub fn section<'a>(help: &'a str, heading: &str) -> impl Iterator<Item = &'a str> {
    let heading = format!("{heading}:");
    let below = help.lines().skip_while(move |line| *line != heading).skip(1);
    below.take_while(|line| !line.is_empty())
}

/// The shell commands that the help of a command shows.
pub fn examples(command: &str) -> Vec<String> {
    let help = of(Path::new(PROGRAM), command);
    let lines = section(&help, "Examples").map(str::trim).filter(|line| !line.starts_with('#'));
    let examples: Vec<_> = lines.map(str::to_owned).collect();
    assert!(!examples.is_empty(), "`{command}` has no example in src/cli/help/examples.txt");
    examples
}

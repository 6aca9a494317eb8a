//! `rustchat completions` and `rustchat man`, generated from the clap definitions of the command
//! line, so that they are never out of date.

use super::args::{Cli, CompletionsArgs, ManArgs};
use super::help;
use clap::{Command, CommandFactory};
use rustchat_cli_core::console::output::output;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use std::io::{self, Write};
use std::path::Path;

const NAME: &str = "rustchat";

pub(super) fn completions(args: &CompletionsArgs) -> Outcome {
    let mut script = Vec::new();
    clap_complete::generate(args.shell, &mut Cli::command(), NAME, &mut script);
    output().write_all(&script)?;
    Ok(End::Done)
}

pub(super) fn pages(args: &ManArgs) -> Outcome {
    let mut command = help::with_examples(Cli::command());
    command.build();
    match &args.dir {
        None => clap_mangen::Man::new(command).render(&mut output())?,
        Some(dir) => {
            let written =
                std::fs::create_dir_all(dir).and_then(|()| write_pages(&command, NAME, dir));
            written.map_err(|why| {
                Failure::text(
                    Kind::Io,
                    format!("cannot write the pages to {}: {why}", dir.display()),
                )
            })?;
        }
    }
    Ok(End::Done)
}

/// Writes the page of a command and those of its subcommands, such as `rustchat-store-check.1`.
fn write_pages(command: &Command, name: &str, dir: &Path) -> io::Result<()> {
    let mut page = Vec::new();
    clap_mangen::Man::new(command.clone()).render(&mut page)?;
    std::fs::write(dir.join(format!("{name}.1")), page)?;
    let below = command.get_subcommands().filter(|sub| !sub.is_hide_set());
    for sub in below.filter(|sub| sub.get_name() != "help") {
        write_pages(sub, &format!("{name}-{}", sub.get_name()), dir)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::ValueEnum;
    use clap_complete::Shell;

    /// All commands and subcommands, such as `store-check`.
    fn commands(command: &Command, above: &str) -> Vec<String> {
        let mut found = Vec::new();
        for sub in command.get_subcommands().filter(|sub| !sub.is_hide_set()) {
            let name = format!("{above}{}", sub.get_name());
            found.extend(commands(sub, &format!("{name}-")));
            found.push(name);
        }
        found
    }

    #[test]
    fn every_command_has_a_page() {
        let dir = tempfile::tempdir().unwrap();
        pages(&ManArgs { dir: Some(dir.path().to_owned()) }).unwrap();
        let mut names = commands(&Cli::command(), "");
        assert!(names.iter().any(|name| name == "config-check"), "{names:?}");
        names.sort();
        for name in &names {
            let page = std::fs::read_to_string(dir.path().join(format!("rustchat-{name}.1")));
            let page = page.unwrap_or_else(|why| panic!("{name}: {why}"));
            assert!(page.contains(".SH NAME") && page.contains(".SH SYNOPSIS"), "{name}: {page}");
        }
        let written = std::fs::read_dir(dir.path()).unwrap().count();
        assert_eq!(written, names.len() + 1, "one more for rustchat itself");
        let serve = std::fs::read_to_string(dir.path().join("rustchat-serve.1")).unwrap();
        assert!(serve.contains("rustchat\\-serve") && serve.contains("log\\-level"), "{serve}");
    }

    #[test]
    fn completions_name_every_command() {
        for shell in Shell::value_variants() {
            let mut script = Vec::new();
            clap_complete::generate(*shell, &mut Cli::command(), NAME, &mut script);
            let script = String::from_utf8(script).unwrap();
            for sub in Cli::command().get_subcommands() {
                assert!(script.contains(sub.get_name()), "{shell}: {}", sub.get_name());
            }
        }
    }
}

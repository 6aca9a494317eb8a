//! The help: a short overview, examples for each command, and the options of the connection in one
//! place instead of under every command.

use super::args::{AdminArgs, Cli, ConnectArgs, SeekArgs};
use clap::{Arg, Args, Command, CommandFactory};
use rustchat_cli_core::shared_args::CONNECTION;

/// At most 40 lines of 80 columns.
const OVERVIEW: &str = include_str!("overview.txt");
/// Paragraphs of a comment and a command. `tests/it/examples` runs all of them.
const EXAMPLES: &str = include_str!("examples.txt");
/// A command with subcommands shows so many of their examples.
const GROUP_EXAMPLES: usize = 3;

/// The command line with its help.
pub fn command() -> Command {
    let command = with_brief_connection(with_examples(Cli::command()), Vec::new());
    command.override_help(OVERVIEW).subcommand(connection_topic())
}

pub(super) fn with_examples(root: Command) -> Command {
    root.mut_subcommands(|command| add_examples(command, "rustchat"))
}

fn add_examples(command: Command, above: &str) -> Command {
    if command.is_hide_set() {
        return command;
    }
    let path = format!("{above} {}", command.get_name());
    let is_own = |example: &&str| {
        let line = example.lines().last().unwrap_or_default();
        let rest = line.split_once(&path).map(|(_, rest)| rest);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
    };
    let most = if command.has_subcommands() { GROUP_EXAMPLES } else { usize::MAX };
    let examples = EXAMPLES.split("\n\n").filter(is_own).take(most);
    let lines: String = examples.flat_map(str::lines).map(|line| format!("\n  {line}")).collect();
    let command = command.mut_subcommands(|below| add_examples(below, &path));
    append(command, &format!("Examples:{lines}"))
}

fn append(command: Command, text: &str) -> Command {
    let before = command.get_after_help().map(|before| format!("{before}\n\n"));
    command.after_help(before.unwrap_or_default() + text)
}

fn is_of_connection(arg: &Arg) -> bool {
    arg.get_help_heading() == Some(CONNECTION) && !arg.is_hide_set()
}

/// `flags` are the global ones of the commands above.
fn with_brief_connection(command: Command, mut flags: Vec<String>) -> Command {
    let flag = |arg: &Arg| Some(format!("--{}", arg.get_long()?));
    let own = || command.get_arguments().filter(|arg| is_of_connection(arg));
    let global: Vec<_> = own().filter(|arg| arg.is_global_set()).filter_map(flag).collect();
    flags.extend(own().filter_map(flag));
    let command = command.mut_subcommands(|below| with_brief_connection(below, global.clone()));
    if flags.is_empty() {
        return command;
    }
    let command = command.mut_args(|arg| if is_of_connection(&arg) { arg.hide(true) } else { arg });
    append(command, &format!("Connection (see `rustchat help connection`):\n  {}", flags.join(" ")))
}

fn connection_topic() -> Command {
    let options = |command: Command| {
        let only_connection = |arg: Arg| {
            let is_shown = is_of_connection(&arg);
            arg.hide(!is_shown).hide_env_values(true).help_heading(None::<&str>)
        };
        let command = command.mut_args(only_connection).disable_help_flag(true);
        command.max_term_width(100).help_template("{options}").render_help()
    };
    let new = || Command::new("connection");
    let text = format!(
        "Connection options for user commands:\n{}\nConnection options for admin commands:\n{}\n\
         For admin commands, the environment variable RUSTCHAT_OPERATOR_FINGERPRINT sets\n\
         --fingerprint. If you run them as root on a server, you need none of these options.\n",
        options(ConnectArgs::augment_args(new())),
        options(SeekArgs::augment_args(AdminArgs::augment_args(new()))),
    );
    new().hide(true).arg_required_else_help(true).override_help(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn all(command: &Command) -> Vec<&Command> {
        let shown = command.get_subcommands().filter(|below| !below.is_hide_set());
        shown.flat_map(|below| [vec![below], all(below)].concat()).collect()
    }

    #[test]
    fn the_overview_is_short_and_names_every_command() {
        assert!(OVERVIEW.lines().count() <= 40);
        assert!(OVERVIEW.lines().all(|line| line.chars().count() < 80));
        let listed =
            OVERVIEW.lines().filter_map(|line| line.strip_prefix("  ")?.split("  ").next());
        let others =
            OVERVIEW.lines().filter_map(|line| line.strip_prefix("Also: ")?.split('.').next());
        let mut names: Vec<_> = listed.chain(others).flat_map(|names| names.split(", ")).collect();
        assert_eq!(names.first(), Some(&"demo"));
        let root = Cli::command();
        let mut commands: Vec<_> = root.get_subcommands().map(Command::get_name).collect();
        names.sort_unstable();
        commands.sort_unstable();
        assert_eq!(names, commands);
    }

    #[test]
    fn one_word_means_one_thing() {
        let root = Cli::command();
        for command in all(&root) {
            let name = command.get_name();
            for arg in command.get_arguments().filter(|arg| !arg.is_hide_set()) {
                let value = arg.get_value_names().and_then(|names| names.first());
                let expected = match arg.get_long().unwrap_or_default() {
                    "node" => "ID",
                    "server" => "HOST:PORT",
                    "fingerprint" => "SHA256:…",
                    "within" => "TIME",
                    old @ ("timeout" | "force" | "accept-data-loss") => panic!("{name} --{old}"),
                    _ => continue,
                };
                assert_eq!(value.map(|value| value.as_str()), Some(expected), "{name} {arg}");
            }
            let has = |flag| command.get_arguments().any(|arg| arg.get_long() == Some(flag));
            assert!(!has("operator") || has("json") || name == "dash", "{name} has no --json");
            let has_verb = |verb| command.find_subcommand(verb).is_some();
            assert!(!has_verb("add") || has_verb("create"), "`{name} create` is not accepted");
        }
    }
}

//! The options of `rooms set` that turn a switch on or off, made from the table of switches.

use crate::cli::administer::values::OnOff;
use clap::{Arg, ArgMatches, Args, Command, FromArgMatches, value_parser};
use rustchat_admin_api::rooms::{self, SwitchValues};
use rustchat_chat::rooms::Switch;

/// The group of options of which `rooms set` needs at least one.
pub(super) const SETTINGS: &str = "settings";

#[derive(Clone, Debug)]
pub struct SwitchArgs(pub SwitchValues);

/// Archiving has its own commands.
fn switches() -> impl Iterator<Item = Switch> {
    rooms::switches().filter(|switch| *switch != Switch::Archived)
}

fn help(switch: Switch) -> String {
    let text = match switch {
        Switch::Private => {
            "Only invited users can find or join the room. New members cannot read earlier messages"
        }
        Switch::Moderated => "Only moderators and owners can post",
        Switch::SharedHistory => "New members can read messages sent since this was turned on",
        Switch::Default => "Add new users to this room automatically (public rooms only)",
        Switch::MentionAll => "Let every member use @all, even in a room with more than 20 members",
        _ => return format!("With on, as if an owner {}", switch.sentence(true)),
    };
    text.to_owned()
}

impl Args for SwitchArgs {
    fn augment_args(command: Command) -> Command {
        command.args(switches().map(|switch| {
            Arg::new(switch.word())
                .long(switch.word())
                .help(help(switch))
                .value_name("on|off")
                .value_parser(value_parser!(OnOff))
                .hide_possible_values(true)
                .group(SETTINGS)
        }))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl FromArgMatches for SwitchArgs {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let given = switches().filter_map(|switch| {
            let value: &OnOff = matches.get_one(switch.word())?;
            Some((switch, *value == OnOff::On))
        });
        Ok(Self(given.collect()))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

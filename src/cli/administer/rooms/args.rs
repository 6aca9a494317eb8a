//! Arguments of `rustchat rooms`.

use super::switch_args::{SETTINGS, SwitchArgs};
use crate::cli::administer::values::user;
use crate::cli::shared_args::CallArgs;
use clap::{ArgGroup, Args, Subcommand};
use rustchat_chat::name::{NameError, RoomName, UserName, fold_guest};
use rustchat_chat::rooms::note::role_word;
use rustchat_chat::rows::RoomRole;

#[derive(Clone, Debug, Subcommand)]
pub enum RoomsCommand {
    /// List all rooms, also private ones
    List(CallArgs),
    /// Add a new room
    Add(AddRoomArgs),
    /// The same as `rooms add`
    #[command(hide = true)]
    Create(AddRoomArgs),
    /// Change the settings of a room
    Set(SetArgs),
    /// List who is in a room, invited to it or banned from it
    Members(NamedRoomArgs),
    /// Make users, or everybody, members of a room
    Join {
        /// Name of the room
        #[arg(value_name = "ROOM", value_parser = RoomName::fold)]
        room: RoomName,
        /// Names of the users
        #[arg(value_name = "USER", value_parser = user, required_unless_present = "everybody")]
        users: Vec<UserName>,
        /// All users but bots, and those who are disabled or banned from the room
        #[arg(long, alias = "all")]
        everybody: bool,
        #[command(flatten)]
        call: CallArgs,
    },
    /// Add a user to a room, remove them, or change what they may do there
    Role {
        /// Name of the room
        #[arg(value_name = "ROOM", value_parser = RoomName::fold)]
        room: RoomName,
        /// Name of the user; *@CLUSTER means everybody in a linked cluster
        #[arg(value_parser = guest)]
        user: String,
        /// The user's new role
        #[arg(value_enum)]
        role: RoleName,
        #[command(flatten)]
        call: CallArgs,
    },
    /// Archive a room: it can be read, but nobody can write or join
    Archive(NamedRoomArgs),
    /// Return an archived room to use
    Unarchive(NamedRoomArgs),
    /// Delete a room with its messages and webhooks; cannot be undone
    Delete {
        /// Name of the room
        #[arg(value_name = "ROOM", value_parser = RoomName::fold)]
        room: RoomName,
        /// Do not ask for confirmation
        #[arg(long)]
        yes: bool,
        /// Only print what would happen
        #[arg(long)]
        dry_run: bool,
        #[command(flatten)]
        call: CallArgs,
    },
}

#[derive(Clone, Debug, Args)]
pub struct AddRoomArgs {
    /// Name of the room: a–z, 0–9, '.', '_' or '-', with or without the #
    #[arg(value_name = "ROOM", value_parser = RoomName::fold)]
    pub room: RoomName,
    /// What the room is about, in one line
    #[arg(long, value_name = "TEXT")]
    pub topic: Option<String>,
    /// Only invited users can join or find the room, and they cannot read earlier messages
    #[arg(long)]
    pub private: bool,
    /// New users are members at once; not for private rooms
    #[arg(long)]
    pub default: bool,
    /// User who owns the room [default: the first who joins]
    #[arg(long, value_name = "USER", value_parser = user)]
    pub owner: Option<UserName>,
    #[command(flatten)]
    pub call: CallArgs,
}

#[derive(Clone, Debug, Args)]
#[command(override_usage = "rustchat rooms set <ROOM> <OPTION>...")]
#[command(group(ArgGroup::new(SETTINGS).args(["topic", "name"]).required(true).multiple(true)))]
pub struct SetArgs {
    /// Name of the room
    #[arg(value_name = "ROOM", value_parser = RoomName::fold)]
    pub room: RoomName,
    /// What the room is about, in one line; '' removes the topic
    #[arg(long, value_name = "TEXT")]
    pub topic: Option<String>,
    /// New name of the room
    #[arg(long, value_parser = RoomName::fold)]
    pub name: Option<RoomName>,
    #[command(flatten)]
    pub switches: SwitchArgs,
    #[command(flatten)]
    pub call: CallArgs,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum RoleName {
    /// May do everything in the room
    Owner,
    /// Invites and removes members, and sets the topic
    Moderator,
    /// Reads and writes
    Member,
    /// Not in the room
    None,
    /// Not in the room, and cannot join again
    Banned,
}

impl RoleName {
    /// The name in the admin API.
    pub const fn word(self) -> &'static str {
        role_word(match self {
            Self::Owner => RoomRole::Owner,
            Self::Moderator => RoomRole::Moderator,
            Self::Member => RoomRole::Member,
            Self::None => RoomRole::None,
            Self::Banned => RoomRole::Banned,
        })
    }
}

/// Parses the name of a user, as `eve`, `@eve` or `eve@east`, or `*@east`.
fn guest(name: &str) -> Result<String, NameError> {
    fold_guest(name.strip_prefix('@').unwrap_or(name))
}

#[derive(Clone, Debug, Args)]
pub struct NamedRoomArgs {
    /// Name of the room
    #[arg(value_name = "ROOM", value_parser = RoomName::fold)]
    pub room: RoomName,
    #[command(flatten)]
    pub call: CallArgs,
}

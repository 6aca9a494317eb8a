//! Arguments of `rustchat rooms`.

use super::switch_args::{SETTINGS, SwitchArgs};
use crate::cli::administer::values::user;
use clap::{ArgGroup, Args, Subcommand};
use rustchat_chat::name::{NameError, RoomName, UserName, fold_guest};
use rustchat_chat::rooms::note::role_word;
use rustchat_chat::rows::RoomRole;
use rustchat_cli_core::shared_args::CallArgs;

#[derive(Clone, Debug, Subcommand)]
pub enum RoomsCommand {
    /// List all rooms, including private rooms
    List(CallArgs),
    /// Create a room
    Add(AddRoomArgs),
    /// The same as `rooms add`
    #[command(hide = true)]
    Create(AddRoomArgs),
    /// Change the settings of a room
    Set(SetArgs),
    /// List a room's members, invited users and banned users
    Members(NamedRoomArgs),
    /// Add specific users, or all users, to a room
    Join {
        /// Name of the room
        #[arg(value_name = "ROOM", value_parser = RoomName::fold)]
        room: RoomName,
        /// Names of the users
        #[arg(value_name = "USER", value_parser = user, required_unless_present = "everybody")]
        users: Vec<UserName>,
        /// Add all users except bots, disabled users and users who are banned from the room
        #[arg(long, alias = "all")]
        everybody: bool,
        #[command(flatten)]
        call: CallArgs,
    },
    /// Set a user's role in a room. Use this to add, promote, remove or ban a user
    Role {
        /// Name of the room
        #[arg(value_name = "ROOM", value_parser = RoomName::fold)]
        room: RoomName,
        /// Name of the user, or *@CLUSTER for all users of a federated cluster
        #[arg(value_parser = guest)]
        user: String,
        /// The user's new role
        #[arg(value_enum)]
        role: RoleName,
        #[command(flatten)]
        call: CallArgs,
    },
    /// Archive a room. It stays readable, but no one can post in it or join it
    Archive(NamedRoomArgs),
    /// Unarchive a room, so that members can post again
    Unarchive(NamedRoomArgs),
    /// Delete a room, including its messages and webhooks. This cannot be undone
    Delete {
        /// Name of the room
        #[arg(value_name = "ROOM", value_parser = RoomName::fold)]
        room: RoomName,
        /// Do not ask for confirmation
        #[arg(long)]
        yes: bool,
        /// Show what would happen without changing anything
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
    /// One-line topic of the room
    #[arg(long, value_name = "TEXT")]
    pub topic: Option<String>,
    /// Make the room private: only invited users can find or join it, and new members cannot read
    /// earlier messages
    #[arg(long)]
    pub private: bool,
    /// Add new users to this room automatically (public rooms only)
    #[arg(long)]
    pub default: bool,
    /// Owner of the room [default: the first user to join]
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
    /// One-line topic of the room. Pass '' to remove the topic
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
    /// Has all permissions in the room
    Owner,
    /// Can invite and remove members, and set the topic
    Moderator,
    /// Can read and post messages
    Member,
    /// Removed from the room
    None,
    /// Removed from the room, and cannot rejoin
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

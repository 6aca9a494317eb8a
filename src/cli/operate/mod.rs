//! Commands that manage a running cluster. Queries go to every server. Changes go to one server,
//! which forwards them to the leader if needed.

pub(super) mod api;
pub(super) mod args;
pub(super) mod audit;
pub(super) mod codes;
pub(super) mod error;
mod exported_files;
pub(super) mod hooks;
pub(super) mod http;
pub(super) mod invitations;
pub(super) mod links;
pub(super) mod members;
pub(super) mod print;
pub(super) mod registration;
pub(super) mod room_args;
pub(super) mod rooms;
pub(super) mod show;
pub(super) mod space;
pub(super) mod user_args;
pub(super) mod users;
pub(super) mod verify;

mod confirmation;
mod login;
mod new_users;
mod user_file;
mod user_tables;

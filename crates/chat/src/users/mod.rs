//! Users: their accounts, devices, tokens and profiles.

pub(crate) mod account;
mod administration;
mod attributes;
mod device_index;
mod devices;
mod erasure;
mod hook_layouts;
mod invitations;
pub mod irc;
mod irc_replay;
mod new_users;
pub mod password;
mod password_links;
pub(crate) mod status;
pub mod tokens;

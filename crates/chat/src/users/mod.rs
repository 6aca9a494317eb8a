//! Users: their accounts, devices, tokens and profiles.

pub(crate) mod account;
mod administration;
mod attributes;
pub mod device_access;
mod device_index;
mod device_keys;
mod devices;
mod erasure;
pub mod factor;
mod factor_changes;
mod gate;
mod hook_layouts;
mod invitations;
pub mod irc;
mod irc_replay;
mod lineage;
pub mod login_policy;
mod new_users;
pub mod password;
mod password_links;
pub(crate) mod status;
pub mod tokens;

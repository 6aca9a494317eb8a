//! The commands that manage a cluster. Queries go to every server. Changes go to one server, which
//! forwards them to the leader if needed.

mod audit;
pub(super) mod backup;
pub(super) mod dash;
pub(super) mod drill;
pub(super) mod events;
mod factor_gaps;
mod hook_test;
pub(super) mod hooks;
pub(super) mod invitations;
pub(super) mod links;
pub(super) mod login_policy;
pub(super) mod members;
mod paging_names;
mod print;
pub(super) mod push;
pub(super) mod registration;
pub(super) mod rooms;
pub(super) mod space;
pub(super) mod status;
mod survey;
pub(super) mod teams;
pub(super) mod users;
mod values;

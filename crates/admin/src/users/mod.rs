//! Commands about users, and about who may become one.

pub(crate) mod adding;
pub(crate) mod changes;
pub(crate) mod identities;
pub(crate) mod invitations;
pub(crate) mod leavers;
pub(crate) mod lists;
pub(crate) mod login_policy;
mod messages;
pub(crate) mod orders;
pub(crate) mod password_links;
pub(crate) mod registration;
mod remarks;
pub(crate) mod revocation;

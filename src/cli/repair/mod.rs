//! The commands that find and mend damage.

pub(super) mod health;
pub(super) mod recover;
pub(super) mod store;
pub(super) mod support_bundle;
pub(super) mod verify;

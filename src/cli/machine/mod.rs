//! The server on this machine: its settings, its service, its data and its disk.

pub(super) mod archive;
pub(super) mod data;
pub(super) mod data_location;
pub(super) mod data_owner;
pub(super) mod effective_config;
pub(super) mod installed;
mod last_store;
pub(super) mod reserve;
pub(super) mod service;
pub(super) mod service_user;
pub(super) mod setting_args;
pub(super) mod toml_file;
pub(super) mod unit;
pub(super) mod unready;
pub(super) mod web_certificate;

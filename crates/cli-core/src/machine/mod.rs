//! The server on this machine: its settings, its service, its data and its disk.

pub mod archive;
pub mod data;
pub mod data_location;
pub mod data_owner;
pub mod effective_config;
pub mod installed;
mod last_store;
pub mod reserve;
pub mod service;
pub mod service_user;
pub mod setting_args;
pub mod toml_file;
pub mod unit;
pub mod unready;
pub mod web_certificate;

//! The commands of chat users and of their scripts.

pub(super) mod account;
pub(super) mod args;
mod connect;
pub(super) mod download;
mod enrolment;
pub(super) mod export;
mod first_login;
mod lines;
mod login_notice;
mod options;
mod pipe;
mod print;
mod queued_before;
mod reader;
mod recipient;
mod restored;
pub(super) mod screen;
pub(super) mod search;
mod second_factor;
pub(super) mod send;
mod session;
pub(super) mod tail;
pub(super) mod team;

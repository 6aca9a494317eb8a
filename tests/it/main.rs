//! The only test binary: scenarios with real processes, and checks of the project's own rules.

#![expect(clippy::print_stderr, reason = "a test says on standard error why it fails")]
#![expect(unreachable_pub, reason = "nothing outside uses a test binary")]

#[cfg_attr(
    not(feature = "mongodb"),
    expect(dead_code, reason = "parts of it are only for tests on MongoDB")
)]
mod harness;

use rustchat_testing as support;

mod accounts;
mod acme;
mod backup;
mod bench;
mod catching_up;
mod chat_setup;
mod cli;
mod clocks;
mod cluster_identity;
mod conversation;
mod cut_off;
mod damage;
mod damaged_history;
mod dash;
mod delivery;
mod demo;
mod edits;
mod elections;
mod events;
mod exactly_once;
mod examples;
mod export;
mod factor_terminal;
mod files;
mod files_screen;
mod files_scripts;
mod files_stores;
mod founding;
mod full_disk;
mod guests;
mod hooks;
mod hostile;
mod installed;
mod irc;
mod irc_clients;
mod keys;
mod lag;
mod leavers;
mod library;
mod links;
mod links_deletions;
mod links_hostile;
mod links_trust;
mod log_damage;
mod log_targets;
mod login_limits;
mod logs;
mod mesh;
#[cfg(feature = "mongodb")]
mod mongo_documents;
#[cfg(feature = "mongodb")]
mod mongo_faults;
#[cfg(feature = "mongodb")]
mod mongo_identity;
#[cfg(feature = "mongodb")]
mod mongo_mixed;
#[cfg(feature = "mongodb")]
mod mongo_servers;
mod namespaces;
mod offline;
mod old_logs;
mod onboarding;
mod operators;
mod outage;
mod overload;
mod password_links;
mod past_incidents;
mod placement;
mod port_forwarding;
mod power;
mod presence;
mod previews_screen;
mod project;
mod push;
mod python;
mod reads;
mod recover;
mod released;
mod restored_readers;
mod retention;
mod room_deletion;
mod rooms;
mod rooms_scripts;
mod screen;
mod search;
mod search_index;
mod second_factor;
mod send;
mod service;
mod settings;
mod shards;
mod single;
mod slow_disk;
mod soak;
mod startup;
mod threads;
mod trust;
mod users;
mod web;
#[cfg(not(feature = "mongodb"))]
mod without_mongodb;

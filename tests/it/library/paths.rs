//! The modules that version 0.2.0 exported. This file only has to compile.

#![expect(unused_imports, reason = "the paths are the test")]

use rustchat::chat::{
    changes as _, command as _, event as _, ids as _, link as _, message as _, name as _,
    note as _, refusal as _, search as _, shards as _, space as _, state as _, text as _,
    tokens as _, write as _,
};
use rustchat::cli::{args as _, outcome as _};
use rustchat::client::{
    device as _, dial as _, key as _, names as _, outbox as _, security as _, session as _,
    status as _,
};
use rustchat::wire::{
    DESCRIPTORS as _, client as _, connection as _, discovery as _, framing as _, link as _,
    log as _, message as _, peer as _, presence as _, probe as _, raft as _, record as _,
    shard_status as _, space_status as _, statement as _, stored as _,
};
use rustchat::{
    config::settings as _, federation::dial as _, limits as _, raft as _, server as _,
    store::embedded as _, telemetry as _, tls as _,
};

//! Turns messages into changes of the model and into effects, without I/O. Start at `update`.

mod attributes;
mod catch_up;
mod choice;
mod commands;
mod completion;
mod downloads;
mod events;
mod groups;
mod help;
mod inspect;
mod intent;
mod jump;
mod keys;
mod list;
mod lookups;
mod mentions;
mod menu;
mod message_actions;
mod message_keys;
mod message_links;
mod mouse;
mod navigation;
mod notify;
mod presence;
mod previews;
mod queue;
mod responses;
mod rooms;
mod search;
mod seen_mentions;
mod selection;
mod sending;
mod shortcut;
mod switcher;
mod targets;
mod teams;
mod threads;
mod tray;
pub(super) mod typing;
mod unsent;
pub(super) mod update;
mod uploads;
mod urgent;
mod viewer;

/// The result of a key or a command. An error tells the user why nothing was done.
type Outcome = Result<(), String>;

//! Turns messages into changes of the model and into effects, without I/O. Start at `update`.

mod attributes;
mod catch_up;
mod choice;
mod commands;
mod completion;
mod events;
mod inspect;
mod intent;
mod jump;
mod keys;
mod list;
mod lookups;
mod message_keys;
mod mouse;
mod navigation;
mod notify;
mod presence;
mod queue;
mod rooms;
mod search;
mod selection;
mod sending;
mod switcher;
mod targets;
pub(super) mod update;

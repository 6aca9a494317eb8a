//! Sessions on a real hub, replica and store, given frames and log entries one by one.

mod backlog;
mod fixture;
mod guests;
mod hostile;
mod irc;
mod login;
mod pairing;
mod password_change;
mod password_link;
mod presence;
mod push;
mod read_only;
mod reads;
mod rooms_cost;
mod search;
mod security;
mod team_log;
mod timers;
mod visibility;

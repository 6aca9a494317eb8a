//! The settings for push and urgent messages.

use super::layers::Layers;
use crate::config::error::Given;
use crate::config::values::{list, switch};
use rustchat_chat::text::units;
use rustchat_net::push::{Contact, Hosts};
use rustchat_server::push::PushConfig;
use std::time::Duration;

/// A longer wait would call people when it is too late.
const LONGEST_WAIT: Duration = Duration::from_secs(3600);
/// 0 could mean "never" as well as "at once".
const SHORTEST_WAIT: Duration = Duration::from_millis(10);

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PushSettings {
    pub is_on: Given<bool>,
    pub hosts: Given<Hosts>,
    pub unlimited: Given<Hosts>,
    pub contact: Given<Contact>,
    pub delay: Given<Duration>,
    pub urgent_interval: Given<Duration>,
}

pub(super) fn read(layers: &mut Layers) -> PushSettings {
    fn or<T>(given: Option<Given<T>>, usual: T) -> Given<T> {
        given.unwrap_or_else(|| Given::default_of(usual))
    }
    let usual = PushConfig::default();
    PushSettings {
        is_on: or(layers.take("push", switch), usual.is_on),
        hosts: or(layers.take("push_hosts", hosts), usual.hosts),
        unlimited: or(layers.take("push_unlimited", hosts), usual.unlimited),
        contact: or(layers.take("push_contact", contact), usual.contact),
        delay: or(layers.take("push_delay", wait), usual.delay),
        urgent_interval: or(layers.take("urgent_interval", wait), usual.urgent_interval),
    }
}

pub(super) fn hosts(text: &str) -> Result<Hosts, String> {
    Hosts::parse(list(text)).map_err(|why| why.to_string())
}

pub(super) fn contact(text: &str) -> Result<Contact, String> {
    Contact::parse(text).map_err(|why| why.to_string())
}

pub(super) fn wait(text: &str) -> Result<Duration, String> {
    let time = units::duration(text)?;
    if (SHORTEST_WAIT..=LONGEST_WAIT).contains(&time) {
        return Ok(time);
    }
    let [least, most] = [SHORTEST_WAIT, LONGEST_WAIT].map(units::show_duration);
    Err(format!("{text:?} is out of range; write {least} to {most}"))
}

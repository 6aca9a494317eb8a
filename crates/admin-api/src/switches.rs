//! The switches of a room, each as a key of the surrounding document.

use rustchat_chat::feature::Feature;
use rustchat_chat::rooms::Switch;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Map, Value};
use std::collections::BTreeMap;

/// The switches that administrators see and set. An open topic is a mode of IRC alone.
pub fn switches() -> impl Iterator<Item = Switch> {
    Switch::ALL.iter().copied().filter(|switch| *switch != Switch::OpenTopic)
}

fn key(switch: Switch) -> String {
    switch.word().replace('-', "_")
}

/// Worded like serde's error, which it cannot give for a request with a flattened field.
fn unknown_key(name: &str) -> String {
    let keys: Vec<String> = switches().map(key).collect();
    let keys = keys.join("`, `");
    format!("unknown field `{name}`, expected one of `room`, `name`, `topic`, `{keys}`")
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SwitchValues(BTreeMap<Switch, bool>);

impl SwitchValues {
    pub fn get(&self, switch: Switch) -> Option<bool> {
        self.0.get(&switch).copied()
    }

    pub fn is_on(&self, switch: Switch) -> bool {
        self.get(switch) == Some(true)
    }

    /// In the order of [`Switch::ALL`].
    pub fn iter(&self) -> impl Iterator<Item = (Switch, bool)> {
        self.0.iter().map(|(switch, on)| (*switch, *on))
    }

    /// An unknown key is refused, so that no setting is silently ignored.
    pub(crate) fn of_request<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let mut values = BTreeMap::new();
        for (name, value) in Map::deserialize(deserializer)? {
            let switch = switches().find(|switch| key(*switch) == name);
            let switch = switch.ok_or_else(|| D::Error::custom(unknown_key(&name)))?;
            let on = Option::<bool>::deserialize(value).map_err(D::Error::custom)?;
            values.extend(on.map(|on| (switch, on)));
        }
        Ok(Self(values))
    }

    /// A switch that the server does not know is off.
    pub(crate) fn of_entry<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let fields = Map::deserialize(deserializer)?;
        let is_on = |switch| fields.get(&key(switch)) == Some(&Value::Bool(true));
        Ok(switches().map(|switch| (switch, is_on(switch))).collect())
    }
}

impl FromIterator<(Switch, bool)> for SwitchValues {
    fn from_iter<I: IntoIterator<Item = (Switch, bool)>>(values: I) -> Self {
        Self(values.into_iter().collect())
    }
}

impl Serialize for SwitchValues {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        // Older servers refuse the keys of later switches, even without a value.
        let written = switches()
            .filter(|switch| switch.feature() == Feature::Rooms || self.0.contains_key(switch));
        serializer.collect_map(written.map(|switch| (key(switch), self.get(switch))))
    }
}

//! The directory of the cluster's users, and their presence.

use rustchat_chat::ids::UserId;
use rustchat_client_core::{PeopleUpdate, Presence};
use rustchat_wire::message::Person;
use std::collections::BTreeMap;

#[derive(Debug, Default)]
pub(crate) struct People {
    /// The cluster's users; empty until a server that has a directory has answered.
    directory: BTreeMap<UserId, Person>,
    /// Who else is online and who is writing.
    pub presence: Presence,
}

impl People {
    pub(crate) fn update(&mut self, update: PeopleUpdate) {
        update.apply_to(&mut self.directory);
    }

    /// Whether a server has sent the directory.
    pub(crate) fn is_known(&self) -> bool {
        !self.directory.is_empty()
    }

    pub(crate) fn get(&self, user: UserId) -> Option<&Person> {
        self.directory.get(&user)
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = &Person> {
        self.directory.values()
    }

    /// Hooks post as bots, too. Only an administrator can make one.
    pub(crate) fn is_bot(&self, user: Option<UserId>) -> bool {
        user.and_then(|user| self.get(user)).is_some_and(|person| person.is_bot)
    }

    /// Empty if it is unknown.
    pub(crate) fn full_name(&self, user: Option<UserId>) -> &str {
        user.and_then(|user| self.directory.get(&user)).map_or("", |person| &person.full_name)
    }

    /// The directory's facts about a user, besides the name. All of it is untrusted.
    pub(super) fn about(&self, user: Option<UserId>) -> Vec<String> {
        let Some(person) = user.and_then(|user| self.directory.get(&user)) else {
            return Vec::new();
        };
        let away =
            if person.away == AWAY { AWAY.to_owned() } else { format!("away: {}", person.away) };
        let facts = [
            (!person.full_name.is_empty(), person.full_name.clone()),
            (person.is_bot, "bot".to_owned()),
            (person.is_disabled, "disabled".to_owned()),
            (!person.away.is_empty(), away),
        ];
        facts.into_iter().filter(|(is_so, _)| *is_so).map(|(_, fact)| fact).collect()
    }
}

/// The text of a user who is away and does not say why.
pub(crate) const AWAY: &str = "away";

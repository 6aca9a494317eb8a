//! The directory of the cluster's users.

use super::Model;
use rustchat_chat::ids::UserId;
use rustchat_client_core::Person;

impl Model {
    /// The users to whom the user can write, in no order.
    pub(crate) fn colleagues(&self) -> impl Iterator<Item = &Person> {
        self.people.values().filter(|person| !person.is_disabled && Some(person.user) != self.me)
    }

    /// Users of other clusters are not in the directory, but may be in a conversation.
    pub(crate) fn user_named(&self, name: &str) -> Option<UserId> {
        let people = self.people.values().map(|person| (&person.name, person.user));
        let members = self.chats.iter().flat_map(|it| &it.members).map(|it| (&it.name, it.user));
        people.chain(members).find(|(known, _)| *known == name).map(|(_, user)| user)
    }

    /// Empty if it is unknown.
    pub(crate) fn full_name(&self, user: Option<UserId>) -> &str {
        user.and_then(|user| self.people.get(&user)).map_or("", |person| &person.full_name)
    }

    /// Why the user is away, if they are.
    pub(crate) fn away(&self) -> Option<&str> {
        Some(self.people.get(&self.me?)?.away.as_str()).filter(|text| !text.is_empty())
    }

    /// What the directory says about a user, besides the name. All of it is untrusted.
    pub(crate) fn about(&self, user: Option<UserId>) -> Vec<String> {
        let Some(person) = user.and_then(|user| self.people.get(&user)) else { return Vec::new() };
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

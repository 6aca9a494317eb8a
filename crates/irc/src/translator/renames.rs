//! Tells the client that a user has a new nick, or that a nick has a new owner. IRC addresses
//! users by nick, and a rename frees the old name for somebody else.

use super::Translator;
use crate::identity::Identity;
use crate::line::Line;
use crate::model::update::Update;
use crate::names;
use rustchat_chat::event::Rename;
use rustchat_chat::ids::{Seq, UserId};
use rustchat_chat::messages::Run;
use rustchat_chat::rows::{User, UserStatus};
use rustchat_chat::state::State;

impl Translator {
    pub fn on_rename(&mut self, rename: Rename) {
        self.updates.push_back(Update::Renamed(Box::new(rename)));
    }

    /// Uses the names of the event, because the state may already have later renames.
    pub(super) fn write_rename(&mut self, state: &State, rename: &Rename) {
        let user = rename.user;
        // A deleted user is kicked from each room under the old name.
        let is_deleted = state.user(user).is_none_or(|it| it.account.status == UserStatus::Deleted);
        let is_known = self.shares_channel(state, user) || state.direct(self.user, user).is_some();
        if is_known && !is_deleted && user != self.user {
            let source = Identity::unknown(&rename.from).source();
            self.out.push(Line::new(&source, "NICK").param(&names::nick(&rename.to)));
        }
    }

    /// Warns the sender of a direct message if its nick may have belonged to one of the sender's
    /// contacts. A client that was offline during the rename still uses that nick for the contact.
    pub(super) fn warn_of_reused_nick(&mut self, state: &State, recipient: UserId) {
        let is_new = state.direct(self.user, recipient).is_none();
        let reason = match is_new {
            true => self.previous_owner(state, recipient),
            // The sender may know the recipient only by an earlier name.
            false if was_renamed(state, recipient) => self.renamed_owner(state, recipient),
            false => None,
        };
        if let Some(reason) = reason
            && self.warned_of_nicks.insert(recipient)
        {
            let nick = self.nick_of(state, recipient);
            let effect = if is_new {
                "starts a new conversation with"
            } else {
                "goes to the user now called"
            };
            self.notice(&format!(
                "Your message {effect} {nick}. {reason}. If it was not meant for this user, delete it."
            ));
        }
    }

    /// The same if the nick's new owner writes first, because a reply gets no warning.
    pub(super) fn warn_of_namesake(&mut self, state: &State, run: &Run) {
        if run.first_seq == Seq::FIRST
            && run.sender != self.user
            && state.direct(self.user, run.sender) == Some(run.conversation)
            && let Some(reason) = self.previous_owner(state, run.sender)
        {
            let nick = self.nick_of(state, run.sender);
            self.notice(&format!("{nick} starts a new conversation with you. {reason}."));
        }
    }

    /// Says which other contact of the client's user had, or may have had, the nick of a user.
    fn previous_owner(&self, state: &State, user: UserId) -> Option<String> {
        let owner = state.user(user)?;
        self.renamed_owner(state, user).or_else(|| {
            // The former names of disabled and deleted users are not kept.
            let may_have_left = self.other_contacts(state, user).any(|(contact, last_at_ms)| {
                let has_newer_name =
                    owner.registered_at_ms > last_at_ms || was_renamed(state, user);
                !contact.is_active() && has_newer_name
            });
            may_have_left.then(|| "The nick may have belonged to a user who has left".to_owned())
        })
    }

    /// Says which other contact had the nick of a user before a rename.
    fn renamed_owner(&self, state: &State, user: UserId) -> Option<String> {
        let owner = state.user(user)?;
        // A restored cluster has users with several cluster IDs, so their links are compared.
        let link_of = |user| state.link_of(user).map(|link| link.number);
        let (contact, _) = self.other_contacts(state, user).find(|(contact, _)| {
            contact.has_name()
                && contact.account.former_names.iter().any(|name| name == owner.name.as_str())
                && link_of(contact.id) == link_of(user)
        })?;
        let [old, new] = [user, contact.id].map(|id| self.nick_of(state, id));
        Some(format!("The {old} that you know is now {new}"))
    }

    /// The client's contacts except `user`, each with the time of the last direct message.
    fn other_contacts<'a>(
        &self,
        state: &'a State,
        user: UserId,
    ) -> impl Iterator<Item = (&'a User, u64)> + use<'a> {
        let excluded = [self.user, user];
        state.conversations_of(self.user).filter_map(move |direct| {
            let other = direct.row.members.iter().find(|id| !excluded.contains(id))?;
            Some((state.user(*other)?, direct.row.last_at_ms))
        })
    }
}

fn was_renamed(state: &State, user: UserId) -> bool {
    state.user(user).is_some_and(|user| !user.account.former_names.is_empty())
}

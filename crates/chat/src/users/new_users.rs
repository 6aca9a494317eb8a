//! Adds users for an administrator: all of a command or none, whoever may register.

use crate::changes::Changes;
use crate::command::AddUsers;
use crate::feature::Feature;
use crate::limits;
use crate::name::UserName;
use crate::refusal::Refusal;
use crate::rows::{Account, PasswordLink, Profile, User};
use crate::state::State;
use crate::users::tokens::check_label;
use std::collections::BTreeSet;

impl State {
    /// The command's result, derived from the state; `None` while it can still be applied.
    /// [`Refusal::Overtaken`] means that another user was added first.
    pub fn add_users_outcome(&self, add: &AddUsers) -> Option<Result<(), Refusal>> {
        // The salt or the secret makes a hash unique to this command.
        let is_applied = add.users.iter().any(|new| {
            let existing = UserName::exact(&new.name).ok().and_then(|name| self.user_named(&name));
            existing.is_some_and(|user| {
                user.id.number > add.after
                    && user.password_hash == new.password_hash
                    && user.account.password_link == new.password_link
            })
        });
        if is_applied { Some(Ok(())) } else { self.check_new_users(add).err().map(Err) }
    }

    pub fn has_default_room(&self) -> bool {
        !self.default_rooms.is_empty()
    }

    fn check_new_users(&self, add: &AddUsers) -> Result<(), Refusal> {
        self.require(Feature::AddedUsers)?;
        if !(1..=limits::ADDED_USERS).contains(&add.users.len()) {
            return Err(Refusal::NotAllowed);
        }
        let mut names = BTreeSet::new();
        for new in &add.users {
            check_label(&new.full_name)?;
            if new.password_link != PasswordLink::default() {
                self.require(Feature::PasswordLinks)?;
            }
            if !new.identity.is_empty() {
                self.check_identity(&new.identity)?;
            }
            if !names.insert(self.free_name(&new.name)?) {
                return Err(Refusal::NameTaken);
            }
        }
        if self.meta.last_user == add.after { Ok(()) } else { Err(Refusal::Overtaken) }
    }

    pub(crate) fn add_users(&mut self, changes: &mut Changes, add: &AddUsers) {
        if self.add_users_outcome(add).is_some() {
            return;
        }
        for new in &add.users {
            let Ok(name) = UserName::exact(&new.name) else { continue };
            let id = self.next_user();
            let user = User {
                password_hash: new.password_hash.clone(),
                account: Account {
                    password_link: new.password_link,
                    identity: new.identity.clone(),
                    ..Account::default()
                },
                profile: Profile { full_name: new.full_name.clone(), ..Profile::default() },
                ..User::new(id, name, self.meta.last_at_ms)
            };
            self.put_user(changes, user);
            self.join_default_rooms(changes, id);
        }
    }
}

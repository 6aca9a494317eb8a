//! User administration: bots, and what administrators do to accounts. A deleted user keeps a row
//! without name and password, because messages and conversations refer to its ID.

use crate::changes::Changes;
use crate::command::{AccountCommand, ChangeUser, UserAction};
use crate::event::{Event, Rename};
use crate::feature::Feature;
use crate::ids::{ChangeId, DeviceId, UserId};
use crate::indexes::Step;
use crate::limits;
use crate::links::{Link, LinkFeatures};
use crate::name::UserName;
use crate::refusal::Refusal;
use crate::rooms::changes::Author;
use crate::rows::{Account, PasswordLink, RoomRole, User, UserStatus};
use crate::state::State;
use std::ops::Bound;

impl State {
    pub(crate) fn apply_to_account(&mut self, changes: &mut Changes, command: &AccountCommand) {
        if !self.supports(Feature::Administration) {
            return;
        }
        match command {
            AccountCommand::AddBot { name, after } => self.add_bot(changes, name, *after),
            AccountCommand::AddUsers(add) => self.add_users(changes, add),
            AccountCommand::ChangeUser(request) => self.change_user(changes, request),
            AccountCommand::ChoosePassword(choice) => self.choose_password(changes, choice),
            AccountCommand::ChangeFactor(request) => self.change_factor(changes, request),
            AccountCommand::Erase(erase) => self.erase(changes, erase),
            AccountCommand::RevokeInvitation(code_hash) => drop(self.use_up(Some(*code_hash))),
            AccountCommand::AddToken(add) => self.add_token(changes, add),
            AccountCommand::HookPost(post) => self.hook_post(changes, post),
            AccountCommand::Replayed(positions) => {
                for &(device, index) in positions {
                    self.set_replayed(changes, device, index, &[]);
                }
            }
            AccountCommand::ReplayedExcept { device, index, gaps } => {
                self.set_replayed(changes, *device, *index, gaps);
            }
            AccountCommand::Disconnected { device, epoch } => {
                self.set_disconnected(changes, *device, *epoch);
            }
            AccountCommand::ReadTime { user, conversation, at_ms } => {
                self.set_read_time(changes, *user, *conversation, *at_ms);
            }
        }
    }

    /// This cluster's users and bots, in order of their names. Excludes deleted users.
    pub fn local_users(&self) -> impl Iterator<Item = &User> {
        self.names.values().filter_map(|id| self.users.get(id))
    }

    /// The users of all clusters from `after` on, also deleted ones, in order of their IDs.
    pub fn users_after(&self, after: Bound<UserId>) -> impl Iterator<Item = &User> {
        self.users.range((after, Bound::Unbounded)).map(|(_, user)| user)
    }

    /// Whether the user may run admin commands now.
    pub fn is_operator(&self, user: UserId) -> bool {
        self.user(user).is_some_and(|user| user.account.operator && user.is_active())
    }

    pub fn is_bot(&self, user: UserId) -> bool {
        self.user(user).is_some_and(|user| user.account.bot)
    }

    /// Whether the user is known, and was not deleted.
    pub fn exists(&self, user: UserId) -> bool {
        self.existing_user(user).is_some()
    }

    pub(crate) fn existing_user(&self, id: UserId) -> Option<&User> {
        self.user(id).filter(|user| user.account.status != UserStatus::Deleted)
    }

    /// A user of this cluster who was not deleted.
    pub(crate) fn local_user(&self, id: UserId) -> Result<&User, Refusal> {
        self.existing_user(id).filter(|user| self.is_local(user.id)).ok_or(Refusal::NoSuchUser)
    }

    /// A user who may log in here.
    pub(crate) fn active_user(&self, id: UserId) -> Result<&User, Refusal> {
        Some(self.local_user(id)?).filter(|user| user.is_active()).ok_or(Refusal::Disabled)
    }

    /// Checks whether a user can get this name.
    pub(crate) fn free_name(&self, name: &str) -> Result<UserName, Refusal> {
        let name = UserName::exact(name).map_err(|_| Refusal::NameInvalid)?;
        let is_reserved = match self.meta.format {
            format if format.supports(Feature::StrictNames) => name.is_reserved(),
            format if format.supports(Feature::Administration) => name.is_misleading(),
            _ => false,
        };
        if is_reserved || self.names.contains_key(&name) || self.team(name.as_str()).is_some() {
            Err(Refusal::NameTaken)
        } else {
            Ok(name)
        }
    }

    /// A linked cluster that does not support renames. It would drop the messages of a renamed
    /// user, and those of the next user with a name that became free.
    pub fn link_without_renames(&self) -> Option<&Link> {
        self.links().find(|link| link.is_open() && !link.knows(LinkFeatures::RENAMES))
    }

    /// The change's result, derived from the state; `None` while it can still be applied.
    pub fn user_change_outcome(&self, request: &ChangeUser) -> Option<Result<(), Refusal>> {
        if self.user(request.user).is_some_and(|user| self.has_effect_of(user, &request.action)) {
            return Some(Ok(()));
        }
        self.check_user_change(request).err().map(Err)
    }

    fn has_effect_of(&self, user: &User, action: &UserAction) -> bool {
        match action {
            UserAction::Disable => user.account.status == UserStatus::Disabled,
            UserAction::Enable => user.is_active(),
            UserAction::Delete => user.account.status == UserStatus::Deleted,
            UserAction::Rename(name) => user.name.as_str() == name,
            UserAction::ResetPassword { password_hash, .. } => user.password_hash == *password_hash,
            UserAction::ResetWithLink { link, .. } => user.account.password_link == *link,
            UserAction::Revoke(devices) => {
                devices.iter().all(|id| {
                    self.device(*id)
                        .is_some_and(|device| device.row.user == user.id && device.row.revoked)
                }) && self.unused_tokens_from(user.id, devices).is_empty()
            }
            UserAction::ResetFactor => user.account.factor.is_none(),
            UserAction::CancelPasswordLink => user.account.password_link == PasswordLink::default(),
            UserAction::SetOperator(on) => user.account.operator == *on,
            UserAction::SetEmergency(on) => user.account.emergency == *on,
            UserAction::SetIdentity(identity) => user.account.identity == *identity,
            UserAction::SetHookLayout { hook, layout } => {
                self.owner(*hook) == Some(user.id) && self.hook_layout(*hook) == Some(*layout)
            }
            UserAction::SetHookCalls { hook, calls } => {
                self.owner(*hook) == Some(user.id) && self.hook_calls(*hook) == Some(calls)
            }
        }
    }

    fn check_user_change(&self, request: &ChangeUser) -> Result<(), Refusal> {
        self.require(Feature::Administration)?;
        let user = self.local_user(request.user)?;
        if user.account.version != request.version {
            return Err(Refusal::UserChanged);
        }
        let is_own = |id: &DeviceId| self.owner(*id) == Some(user.id);
        match &request.action {
            UserAction::Rename(_) | UserAction::Delete if self.link_without_renames().is_some() => {
                Err(Refusal::NoRenamesThere)
            }
            UserAction::Rename(name) => self.free_name(name).map(drop),
            UserAction::ResetWithLink { .. } if !user.is_active() => Err(Refusal::Disabled),
            UserAction::ResetWithLink { .. } => self.require(Feature::PasswordLinks),
            UserAction::Revoke(devices) if !devices.iter().all(is_own) => {
                Err(Refusal::NoSuchDevice)
            }
            UserAction::ResetFactor | UserAction::CancelPasswordLink => {
                self.require(Feature::SecondFactor)
            }
            UserAction::SetEmergency(_) => self.require(Feature::Leavers),
            UserAction::SetIdentity(identity) => self.check_identity(identity),
            UserAction::SetHookLayout { hook, .. } | UserAction::SetHookCalls { hook, .. }
                if !is_own(hook) || self.hook_layout(*hook).is_none() =>
            {
                Err(Refusal::NoSuchDevice)
            }
            UserAction::SetHookLayout { .. } => self.require(Feature::HookLayouts),
            UserAction::SetHookCalls { calls, .. } => {
                self.require(Feature::Paging).and(calls.check())
            }
            _ => Ok(()),
        }
    }

    pub(crate) fn check_identity(&self, identity: &[String]) -> Result<(), Refusal> {
        self.require(Feature::Identities)?;
        let fits = identity.len() <= limits::IDENTITY_DIGESTS
            && identity.iter().all(|digest| digest.len() <= limits::IDENTITY_DIGEST_BYTES);
        if fits { Ok(()) } else { Err(Refusal::NotAllowed) }
    }

    fn add_bot(&mut self, changes: &mut Changes, name: &str, after: u64) {
        if self.meta.last_user != after {
            return;
        }
        let Ok(name) = self.free_name(name) else { return };
        let account = Account { bot: true, ..Account::default() };
        let user = User::new(self.next_user(), name, self.meta.last_at_ms);
        self.put_user(changes, User { account, ..user });
    }

    pub(crate) const fn next_user(&mut self) -> UserId {
        self.meta.last_user = self.meta.last_user.saturating_add(1);
        UserId { cluster: self.meta.cluster, number: self.meta.last_user }
    }

    fn change_user(&mut self, changes: &mut Changes, request: &ChangeUser) {
        if self.user_change_outcome(request).is_some() {
            return;
        }
        let Some(mut user) = self.user(request.user).cloned() else { return };
        let id = user.id;
        let was_subscribed = self.subscriptions_of(id).next().is_some();
        match &request.action {
            UserAction::Disable => {
                user.account.status = UserStatus::Disabled;
                user.account.disabled_at_ms =
                    self.supports(Feature::DisabledRecipients).then_some(self.meta.last_at_ms);
                user.account.password_link = PasswordLink::default();
                self.log_out(changes, id);
                // Tokens outlast the logout, but their subscriptions must end.
                let tokens: Vec<_> = self.subscriptions_of(id).map(|(row, _)| row.id).collect();
                tokens.into_iter().for_each(|token| self.set_subscription(changes, token, None));
                self.announce_availability(changes, id);
            }
            UserAction::Enable => {
                user.account.status = UserStatus::Active;
                user.account.disabled_at_ms = None;
            }
            UserAction::Delete => {
                self.leave_all_rooms(changes, id);
                self.leave_all_teams(changes, id);
                self.clear_devices(changes, id);
                self.export_user(changes, id, None);
                changes.details.extend(user.urgent.iter().map(|it| (it.conversation, None)));
                user = user.without_name(UserStatus::Deleted);
            }
            UserAction::Rename(name) => {
                let Ok(name) = self.free_name(name) else { return };
                self.log_out(changes, id);
                self.export_user(changes, id, Some(&name));
                self.refresh_member_lists(changes, id);
                // The link has the old name in it.
                user.account.password_link = PasswordLink::default();
                if !user.is_active() {
                    // A disabled user is renamed to give the name to somebody else.
                    user.account.former_names.clear();
                    user.account.identity.clear();
                } else if self.supports(Feature::Leavers) {
                    let former = user.name.to_string();
                    limits::push(&mut user.account.former_names, former, limits::FORMER_NAMES);
                }
                user.name = name;
            }
            UserAction::ResetPassword { password_hash, keep_devices } => {
                self.reset(changes, &mut user, *keep_devices);
                user.password_hash.clone_from(password_hash);
            }
            UserAction::ResetWithLink { link, keep_devices } => {
                self.reset(changes, &mut user, *keep_devices);
                user.account.password_link = *link;
            }
            UserAction::Revoke(devices) => self.revoke_with_unused(changes, id, devices),
            UserAction::ResetFactor => {
                user.account.factor = None;
                user.account.factor_reset_at_ms = self.access_time();
                changes.events.push(Event::SecurityChanged { user: id });
            }
            UserAction::CancelPasswordLink => user.account.password_link = PasswordLink::default(),
            UserAction::SetOperator(on) => {
                user.account.operator = *on;
                user.account.promoted_at_ms = if *on { self.access_time() } else { None };
                user.account.was_operator = !on && self.supports(Feature::Leavers);
            }
            UserAction::SetEmergency(on) => user.account.emergency = *on,
            UserAction::SetIdentity(identity) => user.account.identity.clone_from(identity),
            UserAction::SetHookLayout { hook, layout } => {
                self.set_hook_layout(changes, *hook, *layout);
            }
            UserAction::SetHookCalls { hook, calls } => self.set_hook_calls(changes, *hook, calls),
        }
        user.account.version = request.version.saturating_add(1);
        self.put_user(changes, user);
        if was_subscribed {
            self.warn_if_push_is_lost(changes, id);
        }
    }

    /// Ends the user's password and link.
    fn reset(&mut self, changes: &mut Changes, user: &mut User, keep_devices: bool) {
        user.password_hash.clear();
        user.account.password_link = PasswordLink::default();
        user.count_new_password(self.access_time());
        if keep_devices {
            // Nothing else would tell the user, since no device is logged out.
            user.account.password_reset_at_ms = self.access_time();
            changes.events.push(Event::SecurityChanged { user: user.id });
        } else {
            // Anyone who knew the old password could have created tokens, but not hooks.
            let logins = self.valid_devices(user.id).filter(|row| row.hook().is_none());
            let logins: Vec<_> = logins.map(|row| row.id).collect();
            logins.into_iter().for_each(|device| self.revoke(changes, device));
        }
    }

    /// Writes a user's row and keeps the indexes of names up to date.
    pub(crate) fn put_user(&mut self, changes: &mut Changes, user: User) {
        let is_renamed = self.user(user.id).is_some_and(|old| old.name != user.name);
        let old_name = is_renamed.then(|| self.name_of(user.id));
        if let Some(old) = self.users.get(&user.id).filter(|old| old.has_name()) {
            if self.is_local(old.id) {
                self.names.remove(&old.name);
            } else {
                self.remote_names.remove(&(old.id.cluster, old.name.clone()));
            }
        }
        let id = user.id;
        changes.users.insert(id);
        self.index_user(user);
        if let Some(from) = old_name {
            let rename = Rename { user: id, from, to: self.name_of(id) };
            changes.events.push(Event::Renamed(Box::new(rename)));
        }
        self.announce_person(changes, id);
    }

    /// Adds a user's row to the state.
    pub(crate) fn index_user(&mut self, user: User) {
        if user.has_name() && self.is_local(user.id) {
            self.names.insert(user.name.clone(), user.id);
        } else if user.has_name() {
            self.remote_names.insert((user.id.cluster, user.name.clone()), user.id);
        }
        if let Some(old) = self.users.get(&user.id) {
            self.push_index.follow(old, Step::Remove);
        }
        self.push_index.follow(&user, Step::Add);
        self.users.insert(user.id, user);
    }

    /// Ends all sessions of a user. Tokens for bots, hooks and IRC are not revoked, since a login
    /// with the password could not restore them.
    fn log_out(&mut self, changes: &mut Changes, user: UserId) {
        let valid = self.valid_devices(user).map(|row| (row.id, row.token.is_some()));
        for (id, is_token) in valid.collect::<Vec<_>>() {
            if is_token {
                self.end_session(changes, id);
            } else {
                self.revoke(changes, id);
            }
        }
    }

    /// Revokes a user's devices, and removes their keys, labels and names.
    fn clear_devices(&mut self, changes: &mut Changes, user: UserId) {
        for id in self.devices_of(user).map(|device| device.row.id).collect::<Vec<_>>() {
            self.revoke(changes, id);
            self.edit_device(id, |row| {
                row.key = bytes::Bytes::new();
                row.token = None;
                row.name = String::new();
            });
            changes.devices.insert(id);
        }
    }

    /// Removes a user from all rooms, and appoints new owners where needed.
    pub(crate) fn leave_all_rooms(&mut self, changes: &mut Changes, user: UserId) {
        // Derived from the log time, so that no earlier role change has this ID.
        let change = ChangeId(u128::from(self.meta.last_at_ms).to_be_bytes());
        let author = Author { user: None, change };
        let listed = self.memberships.get(&user).into_iter().flatten().copied();
        for room in listed.filter(|id| self.rooms.contains_key(id)).collect::<Vec<_>>() {
            // An administrator can remove anybody from a room that has not ended.
            self.set_role(changes, author, room, user, RoomRole::None, "").unwrap_or_default();
        }
    }

    /// Makes the sessions in a user's rooms list the members again.
    pub(crate) fn refresh_member_lists(&self, changes: &mut Changes, user: UserId) {
        let listed = self.memberships.get(&user).into_iter().flatten().copied();
        let rooms = listed.filter(|id| self.rooms.contains_key(id));
        changes.events.extend(rooms.map(|room| Event::RoleChanged { room, user }));
    }
}

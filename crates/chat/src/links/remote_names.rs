//! Exports renames and deletions of users to linked clusters, and imports theirs.

use crate::changes::Changes;
use crate::feature::Feature;
use crate::ids::{ConversationId, UserId};
use crate::limits;
use crate::links::imports::Rejected;
use crate::links::{LinkFeatures, LinkNumber, RoomUpdate, Trust};
use crate::name::UserName;
use crate::rows::{User, UserStatus};
use crate::state::State;

impl State {
    /// Exports a user's new name, or with `None` that they were deleted. Any cluster that is or was
    /// trusted may have looked the old name up.
    pub(crate) fn export_user(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        name: Option<&UserName>,
    ) {
        let links = self.links().filter(|link| link.trust != Trust::Seen);
        let links = links.filter(|link| link.knows(LinkFeatures::RENAMES));
        for number in links.map(|link| link.number).collect::<Vec<_>>() {
            let name = name.map(ToString::to_string).unwrap_or_default();
            let update = RoomUpdate::Renamed { user, name };
            self.export_update(changes, number, ConversationId::default(), update);
        }
    }

    /// Renames a user of another cluster, or deletes them if the name is empty.
    pub(crate) fn import_user(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        id: UserId,
        name: &str,
    ) -> Result<(), Rejected> {
        if !self.supports(Feature::Administration) || !self.link_owns_user(number, id) {
            return Err(Rejected);
        }
        let Some(user) = self.existing_user(id).cloned() else { return Ok(()) };
        if !name.is_empty() {
            return self.add_user(changes, number, self.meta.last_at_ms, id, name);
        }
        self.leave_all_rooms(changes, id);
        self.put_user(changes, user.without_name(UserStatus::Deleted));
        Ok(())
    }

    /// Writes the row of a user of another cluster, and removes the name from any user who still
    /// has it. Such a conflict arises when the answer to a lookup overtakes the exports, and
    /// when a restored cluster gives the name of a user whom it has lost to a new one.
    pub(crate) fn name_remote_user(&mut self, changes: &mut Changes, user: User) {
        let ids = match self.link_of(user.id) {
            Some(link) if self.supports(Feature::RestoredLinks) => link.ids().collect(),
            _ => vec![user.id.cluster],
        };
        for cluster in ids {
            let holder = self.remote_names.get(&(cluster, user.name.clone()));
            let Some(holder) = holder.and_then(|id| self.user(*id)).cloned() else { continue };
            self.put_renamed_user(changes, holder.without_name(UserStatus::Renamed));
        }
        self.refresh_member_lists(changes, user.id);
        self.put_renamed_user(changes, user);
    }

    /// Writes the row of a user of another cluster, and records the name that it replaces.
    fn put_renamed_user(&mut self, changes: &mut Changes, mut user: User) {
        if let Some(old) = self.user(user.id)
            && self.supports(Feature::RemoteFormerNames)
        {
            let former_names = &mut user.account.former_names;
            former_names.clone_from(&old.account.former_names);
            if old.has_name() {
                limits::push(former_names, old.name.to_string(), limits::FORMER_NAMES);
            }
        }
        self.put_user(changes, user);
    }
}

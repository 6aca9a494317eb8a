//! Makes a room's owner and a copy agree on the members again, after a restore or a recovery of
//! either cluster. Otherwise the owner would list users who get none of the room's messages, or a
//! user would read a room that does not list them.

use crate::changes::Changes;
use crate::feature::Feature;
use crate::ids::{ChangeId, ConversationId, UserId};
use crate::limits;
use crate::links::imports::Rejected;
use crate::links::{Link, LinkFeatures, LinkNumber, RoomUpdate};
use crate::rooms::changes::Author;
use crate::rows::RoomRole;
use crate::state::State;

impl State {
    /// Tells a cluster which local users are no longer in its rooms: it may have lost their removal.
    pub(crate) fn report_former_members(&mut self, changes: &mut Changes, number: LinkNumber) {
        for id in self.copies_of(number) {
            let members = self.room(id).into_iter().flat_map(|room| room.members());
            let former = members.filter(|member| member.role < RoomRole::Invited);
            let users: Vec<_> = former.map(|member| member.user).collect();
            self.export_absent(changes, id, &users);
        }
    }

    /// Handles the owner's answer to a join or leave that is not the user's last one. If a restore
    /// here has lost that change, the owner is told what the copy has instead.
    pub(crate) fn correct_lost_move(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        user: UserId,
        answered_role: RoomRole,
        answers: ChangeId,
    ) {
        let Some(room) = self.room(id) else { return };
        let Some(original) = room.row.original else { return };
        let known = room.member(user).map(|member| member.changes).unwrap_or_default();
        let may_be_lost = self.meta.began_ms > 0 && !known.contains(&answers);
        if !may_be_lost || !self.supports(Feature::RestoredMembers) {
            return;
        }
        let role = room.role(user);
        if role.is_present() && !answered_role.is_present() {
            let name = self.name_of(user);
            let update = RoomUpdate::Moved { user, name, joins: true, change: known[0] };
            self.export_update(changes, original.link, original.id, update);
        } else if role < RoomRole::Invited && answered_role.is_present() {
            self.export_absent(changes, id, &[user]);
        }
    }

    fn export_absent(&mut self, changes: &mut Changes, copy: ConversationId, users: &[UserId]) {
        let Some(original) = self.room(copy).and_then(|room| room.row.original) else { return };
        let knows = |link: &Link| link.knows(LinkFeatures::ABSENT);
        if self.supports(Feature::RestoredMembers)
            && self.links.get(&original.link).is_some_and(knows)
        {
            for users in users.chunks(limits::EXPORT_MESSAGES).map(<[_]>::to_vec) {
                self.export_update(
                    changes,
                    original.link,
                    original.id,
                    RoomUpdate::Absent { users },
                );
            }
        }
    }

    /// Removes the members whom their own cluster does not have in the room. Invitations stay,
    /// because they may be newer than the report.
    pub(crate) fn remove_absent(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        id: ConversationId,
        users: &[UserId],
    ) -> Result<(), Rejected> {
        let is_valid = users.len() <= limits::EXPORT_MESSAGES
            && users.iter().all(|user| self.link_owns_user(number, *user));
        if !is_valid || !self.supports(Feature::RestoredMembers) {
            return Err(Rejected);
        }
        let author = Author { user: None, change: ChangeId::default() };
        for user in users {
            if self.room(id).is_some_and(|room| room.role(*user).is_present()) {
                self.set_remote_role(changes, author, id, *user, RoomRole::None)
                    .map_err(|_| Rejected)?;
            }
        }
        Ok(())
    }
}

//! Links with which users choose their passwords. A link is checked and used up in the step that
//! sets the password, so only one of two uses at the same time succeeds. A missing or wrong code of
//! the second factor leaves the link unused.

use crate::changes::Changes;
use crate::command::ChoosePassword;
use crate::refusal::Refusal;
use crate::rows::{PasswordLink, User};
use crate::state::State;

impl State {
    /// The user's link, if it is valid. The log's time stands still between entries, so callers
    /// outside apply pass that of their clock.
    pub fn password_link(&self, user: &User, now_ms: u64) -> Option<PasswordLink> {
        let link = user.account.password_link;
        let has_expired = link.expires_at_ms <= now_ms.max(self.meta.last_at_ms);
        (!has_expired && link.began_ms == self.meta.began_ms).then_some(link)
    }

    pub fn may_choose_password(&self, user: &User, code_hash: &[u8; 32], now_ms: u64) -> bool {
        self.password_link(user, now_ms).is_some_and(|link| link.code_hash == *code_hash)
    }

    pub(crate) fn choose_password(&mut self, changes: &mut Changes, choice: &ChoosePassword) {
        let result = self.try_choose_password(changes, choice);
        self.emit_login_result(changes, choice.login.device, choice.login.session, result);
    }

    fn try_choose_password(
        &mut self,
        changes: &mut Changes,
        choice: &ChoosePassword,
    ) -> Result<(), Refusal> {
        let id = choice.login.user;
        let now_ms = self.meta.last_at_ms;
        let user = self.user(id).ok_or(Refusal::InvitationInvalid)?;
        if user.password_hash == choice.password_hash {
            // Hashes are salted, so the same hash means the same command.
            return Ok(());
        }
        if !self.may_choose_password(user, &choice.code_hash, now_ms) {
            return Err(Refusal::InvitationInvalid);
        }
        let added_by = user.account.password_link.origin.and_then(|origin| origin.by);
        self.try_add_device(changes, now_ms, &choice.login, added_by)?;
        let at_ms = self.access_time();
        if let Some(user) = self.users.get_mut(&id) {
            user.password_hash.clone_from(&choice.password_hash);
            user.count_new_password(at_ms);
            user.account.password_link = PasswordLink::default();
            // A new link that was proposed before this must not end the password.
            user.account.version = user.account.version.saturating_add(1);
            changes.users.insert(id);
        }
        Ok(())
    }
}

//! Who may register: anyone, anyone with an invitation, or no one. An invitation is checked and
//! consumed in the same step as the registration, so that it admits only one user.

use crate::command::Register;
use crate::feature::Feature;
use crate::limits;
use crate::refusal::Refusal;
use crate::rows::{Invitation, Registration};
use crate::state::State;
use crate::users::tokens::check_label;

impl State {
    /// Removes expired invitations.
    pub(crate) fn expire_invitations(&mut self, at_ms: u64) {
        self.meta.invitations.retain(|invitation| invitation.expires_at_ms > at_ms);
    }

    pub(crate) fn invite(&mut self, at_ms: u64, invitation: &Invitation) {
        let has_label =
            self.supports(Feature::InvitationLabels) && check_label(&invitation.label).is_ok();
        let label = if has_label { invitation.label.clone() } else { String::new() };
        let all = &mut self.meta.invitations;
        let is_repeated = all.iter().any(|other| other.code_hash == invitation.code_hash);
        let open = all.iter().filter(|other| !other.used).count();
        if !is_repeated && open < limits::INVITATIONS && invitation.expires_at_ms > at_ms {
            all.push(Invitation { used: false, label, ..*invitation });
        }
    }

    /// Checks whether a new user may register, consumes the invitation, and returns its label. The
    /// caller has already ruled out a repeated registration.
    pub(crate) fn admit(&mut self, register: &Register) -> Result<String, Refusal> {
        self.may_register(register.invite)?;
        if self.meta.registration != Registration::Invite {
            return Ok(String::new());
        }
        Ok(self.use_up(register.invite))
    }

    /// Marks an invitation as used, and takes its label.
    pub(crate) fn use_up(&mut self, code: Option<[u8; 32]>) -> String {
        let all = &mut self.meta.invitations;
        let mut label = String::new();
        if let Some(used) = all.iter_mut().find(|other| Some(other.code_hash) == code) {
            used.used = true;
            label = std::mem::take(&mut used.label);
        }
        // Keep at most `limits::INVITATIONS` used invitations. Beyond that, remove the one that
        // expires first.
        let mut used: Vec<u64> =
            all.iter().filter(|other| other.used).map(|other| other.expires_at_ms).collect();
        if used.len() > limits::INVITATIONS {
            used.sort_unstable();
            let first = used.first().copied();
            let gone =
                all.iter().position(|other| other.used && Some(other.expires_at_ms) == first);
            if let Some(gone) = gone {
                all.remove(gone);
            }
        }
        label
    }

    /// Checks whether a user may register with the invitation code that has this hash.
    pub fn may_register(&self, invite: Option<[u8; 32]>) -> Result<(), Refusal> {
        let open =
            |hash| self.meta.invitations.iter().any(|other| other.code_hash == hash && !other.used);
        match (self.meta.registration, invite) {
            (Registration::Open, _) => Ok(()),
            (Registration::Closed, _) => Err(Refusal::RegistrationClosed),
            (Registration::Invite, None) => Err(Refusal::InvitationNeeded),
            (Registration::Invite, Some(hash)) if open(hash) => Ok(()),
            (Registration::Invite, Some(_)) => Err(Refusal::InvitationInvalid),
        }
    }
}

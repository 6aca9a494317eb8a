//! Changes that users make to their own second factor. A repeated request finds its effect in place,
//! and succeeds without a code.

use crate::changes::Changes;
use crate::command::{ChangeFactor, FactorAction};
use crate::feature::Feature;
use crate::ids::DeviceId;
use crate::refusal::Refusal;
use crate::state::State;
use crate::users::device_access::AcceptedCode;

impl State {
    pub(crate) fn change_factor(&mut self, changes: &mut Changes, request: &ChangeFactor) {
        self.change_once(changes, request.user, request.by, request.change, |state, changes| {
            state.check_factor_change(request)?;
            if state.has_effect_of_factor_change(request) {
                return Ok(());
            }
            state.try_change_factor(changes, request)
        });
    }

    fn check_factor_change(&self, request: &ChangeFactor) -> Result<(), Refusal> {
        self.require(Feature::SecondFactor)?;
        let user = self.active_user(request.user)?;
        if self.device(request.by.device).is_some_and(|device| device.row.token.is_some()) {
            return Err(Refusal::NotAllowed);
        }
        match request.action {
            FactorAction::Confirm => Ok(()),
            _ if user.passwords != request.passwords => Err(Refusal::BadCredentials),
            FactorAction::Remove if self.is_factor_required(user) => Err(Refusal::FactorRequired),
            FactorAction::Remove | FactorAction::Enrol(_) => Ok(()),
        }
    }

    pub fn has_effect_of_factor_change(&self, request: &ChangeFactor) -> bool {
        let factor = self.factor_of(request.user);
        match &request.action {
            FactorAction::Enrol(new) => factor.is_some_and(|factor| factor.secret == new.secret),
            FactorAction::Remove => factor.is_none(),
            FactorAction::Confirm => {
                self.device(request.by.device).is_some_and(|device| self.is_confirmed(&device.row))
            }
        }
    }

    fn try_change_factor(
        &mut self,
        changes: &mut Changes,
        request: &ChangeFactor,
    ) -> Result<(), Refusal> {
        let user = request.user;
        let accepted = match &request.action {
            FactorAction::Confirm => Some(self.spend_current_code(changes, request)?),
            FactorAction::Remove => {
                self.spend_current_code(changes, request)?;
                self.set_factor(changes, user, None);
                None
            }
            FactorAction::Enrol(enrolment) => {
                let is_recovering = self.is_recovering(request.by.device, enrolment.code.at_ms);
                if self.factor_of(user).is_some() && !is_recovering {
                    // A typo in the new code must not cost the user a recovery code.
                    enrolment.to_factor(0)?;
                    self.spend_current_code(changes, request)?;
                }
                Some(self.enrol(changes, user, enrolment)?)
            }
        };
        self.edit_device(request.by.device, |row| row.access.code = accepted);
        changes.devices.insert(request.by.device);
        Ok(())
    }

    /// Whether the device has just given a recovery code. That also allows it to replace the lost
    /// factor, since it may have been the user's last code.
    fn is_recovering(&self, device: DeviceId, now_ms: u64) -> bool {
        self.recent_code(device, now_ms).is_some_and(|code| code.is_recovery)
    }

    fn spend_current_code(
        &mut self,
        changes: &mut Changes,
        request: &ChangeFactor,
    ) -> Result<Box<AcceptedCode>, Refusal> {
        let given = request.code.as_ref().ok_or(Refusal::CodeNeeded)?;
        self.spend_code(changes, request.user, given, request.change.0)
    }
}

//! Devices that are created with their token instead of by a login: for bots, webhooks and IRC.

use crate::changes::Changes;
use crate::command::{AddToken, Requester};
use crate::event::Event;
use crate::feature::Feature;
use crate::ids::DeviceId;

use crate::push::{AlertFields, HookCalls};
use crate::refusal::Refusal;
use crate::rows::{self, Token};
use crate::state::State;
use crate::users::account::emit_change_result;
use crate::users::device_access::DeviceAccess;

/// Maximum length of a token's label, which must fit into a table column.
pub const LABEL_BYTES: usize = 64;
/// Maximum number of valid tokens per user. Creating one costs no password check, so nothing else
/// bounds them.
pub const USER_TOKENS: usize = 256;
/// Maximum number of tokens that a user can ever create, because rows of revoked ones stay in the
/// state.
const USER_TOKENS_EVER: usize = 4096;
/// A user with this many devices creates no tokens, since a used link is not counted as one.
pub(crate) const USER_DEVICES: usize = 2 * USER_TOKENS_EVER;

impl State {
    /// The command's result, derived from the state; `None` while it can still be applied.
    pub fn token_outcome(&self, add: &AddToken) -> Option<Result<(), Refusal>> {
        match self.device(add.device).map(|device| &device.row) {
            // A delayed duplicate of the command must not restore a revoked token.
            Some(row) if row.user == add.user && row.token_hash == add.token_hash => Some(Ok(())),
            Some(_) => Some(Err(Refusal::DeviceTaken)),
            None => self.check_token(add).err().map(Err),
        }
    }

    fn check_token(&self, add: &AddToken) -> Result<(), Refusal> {
        self.require(Feature::Tokens)?;
        let owned = self.user_devices.get(&add.user);
        if let Requester::User { by, .. } = add.by {
            self.check_device(by, add.user)?;
            // A stolen token must not create others, which would outlive its revocation.
            if self.device(by.device).is_some_and(|device| device.row.token.is_some()) {
                return Err(Refusal::NotAllowed);
            }
            if owned.is_some_and(|owned| owned.tokens_ever >= USER_TOKENS_EVER) {
                return Err(Refusal::TooManyTokens);
            }
            let has_links = self.supports(Feature::PairingLinks);
            if has_links && owned.is_some_and(|owned| owned.all.len() >= USER_DEVICES) {
                return Err(Refusal::TooManyTokens);
            }
        }
        let user = self.active_user(add.user)?;
        if add.by != Requester::Operator {
            if self.must_enrol(user) {
                return Err(Refusal::EnrolmentNeeded);
            }
            if user.account.factor.is_some() && add.code.is_none() {
                return Err(Refusal::CodeNeeded);
            }
        }
        check_label(&add.label)?;
        if owned.is_some_and(|owned| owned.tokens >= USER_TOKENS) {
            return Err(Refusal::TooManyTokens);
        }
        self.supported_part(&add.calls).check()?;
        match add.hook {
            None => Ok(()),
            Some(_) if add.by != Requester::Operator => Err(Refusal::NotAllowed),
            Some(_) if !user.account.bot => Err(Refusal::NotBot),
            Some(room) => self.may_hook(add.user, room),
        }
    }

    pub(crate) fn add_token(&mut self, changes: &mut Changes, add: &AddToken) {
        let session = match add.by {
            Requester::User { by, .. } if self.is_superseded(by) => return,
            Requester::User { by, .. } => Some(by),
            Requester::Operator => None,
        };
        let added_by = session.map(|by| by.device).or(add.operator_device);
        let result = self.token_outcome(add);
        let result = result.unwrap_or_else(|| self.try_add_token(changes, add, added_by));
        if let Some(by) = session {
            emit_change_result(changes, by, add.change, result);
        }
    }

    fn try_add_token(
        &mut self,
        changes: &mut Changes,
        add: &AddToken,
        added_by: Option<DeviceId>,
    ) -> Result<(), Refusal> {
        if let Some(code) = &add.code
            && self.factor_of(add.user).is_some()
        {
            self.spend_code(changes, add.user, code, add.change.0)?;
        }
        let at_ms = self.meta.last_at_ms;
        let label = add.label.clone();
        let no_replay = add.no_replay;
        let hook = add.hook;
        let calls = self.supported_part(&add.calls);
        let token = Token { label, no_replay, hook, calls, ..Token::default() };
        let mut row = rows::Device {
            token_hash: add.token_hash,
            seen_at_ms: 0,
            revoked: false,
            token: Some(Box::new(token)),
            ..rows::Device::without_login(add.device, add.user, at_ms)
        };
        if self.supports(Feature::SecondFactor) {
            row.access = DeviceAccess::new(added_by, at_ms);
            changes.events.push(Event::SecurityChanged { user: add.user });
        }
        self.insert_device(changes, row);
        Ok(())
    }

    /// The settings without the fields that older servers do not see.
    fn supported_part(&self, calls: &HookCalls) -> HookCalls {
        if self.supports(Feature::Paging) {
            calls.clone()
        } else if self.supports(Feature::Push) {
            HookCalls { teams: Vec::new(), fields: AlertFields::default(), ..calls.clone() }
        } else {
            HookCalls::default()
        }
    }

    /// Whom a webhook mentions or pages; `None` if the device is not a webhook.
    pub fn hook_calls(&self, hook: DeviceId) -> Option<&HookCalls> {
        let token = self.device(hook)?.row.token.as_ref()?;
        token.hook.map(|_| &token.calls)
    }

    pub(crate) fn set_hook_calls(
        &mut self,
        changes: &mut Changes,
        hook: DeviceId,
        calls: &HookCalls,
    ) {
        self.edit_device(hook, |row| {
            if let Some(token) = &mut row.token {
                token.calls.clone_from(calls);
            }
        });
        changes.devices.insert(hook);
    }

    /// Writes a device's row.
    pub(crate) fn insert_device(&mut self, changes: &mut Changes, row: rows::Device) {
        changes.devices.insert(row.id);
        self.add_device_row(row);
    }
}

/// Checks the label of a token or an invitation, a device's name or a user's full name.
pub fn check_label(label: &str) -> Result<(), Refusal> {
    let fits = label.len() <= LABEL_BYTES && !label.contains(char::is_control);
    fits.then_some(()).ok_or(Refusal::LabelInvalid)
}

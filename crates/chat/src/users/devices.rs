//! Registrations, additional devices and logins. Each login fences the previous one: only a
//! device's latest session may act for it, whichever servers the others are on. A repeated command
//! gets the same answer as the first, so that a client may retry after a lost answer.

use crate::changes::Changes;
use crate::command::{AddDevice, Attach, Register};
use crate::event::Event;
use crate::feature::Feature;
use crate::ids::{DeviceId, LoginId, UserId};
use crate::name::UserName;
use crate::refusal::Refusal;
use crate::rows::{self, Account, User};
use crate::state::{Device, State};
use crate::users::device_access::DeviceAccess;
use crate::users::factor::LoginProof;
use crate::users::gate::Arrival;

/// A device as requested by a registration or by a login with the password or a link.
struct DeviceRequest<'a> {
    user: UserId,
    id: DeviceId,
    token_hash: [u8; 32],
    key: &'a bytes::Bytes,
    session: LoginId,
    after: u64,
    proof: &'a LoginProof,
    /// The device that made its password link, if any.
    added_by: Option<DeviceId>,
}

impl State {
    pub(crate) fn register(&mut self, changes: &mut Changes, at_ms: u64, register: &Register) {
        let result = self.try_register(changes, at_ms, register);
        self.emit_login_result(changes, register.device, register.session, result);
    }

    pub(crate) fn add_device(&mut self, changes: &mut Changes, at_ms: u64, add: &AddDevice) {
        let result = self.try_add_device(changes, at_ms, add, None);
        self.emit_login_result(changes, add.device, add.session, result);
    }

    pub(super) fn try_add_device(
        &mut self,
        changes: &mut Changes,
        at_ms: u64,
        add: &AddDevice,
        added_by: Option<DeviceId>,
    ) -> Result<(), Refusal> {
        // Users of other clusters have no password here.
        match self.active_user(add.user) {
            Err(refusal) => Err(refusal),
            // The password has changed since it was verified.
            Ok(user) if user.passwords != add.passwords => Err(Refusal::BadCredentials),
            Ok(_) => {
                let request = DeviceRequest {
                    user: add.user,
                    id: add.device,
                    token_hash: add.token_hash,
                    key: &add.device_key,
                    session: add.session,
                    after: add.after,
                    proof: &add.proof,
                    added_by,
                };
                self.put_device(changes, at_ms, &request)
            }
        }
    }

    /// Checks whether a device may log in with the token that has this hash.
    pub fn may_attach(&self, device: DeviceId, token_hash: &[u8; 32]) -> Result<(), Refusal> {
        let row = &self.devices.get(&device).ok_or(Refusal::UnknownDevice)?.row;
        if row.revoked || row.hook().is_some() {
            return Err(Refusal::UnknownDevice);
        }
        if row.token_hash != *token_hash {
            return Err(Refusal::BadCredentials);
        }
        self.active_user(row.user).map(drop).map_err(|_| Refusal::Disabled)
    }

    pub(crate) fn attach(&mut self, changes: &mut Changes, at_ms: u64, attach: &Attach) {
        let result = self.may_attach(attach.device, &attach.token_hash).and_then(|()| {
            let device = self.devices.get_mut(&attach.device).ok_or(Refusal::UnknownDevice)?;
            log_in(&mut device.row, at_ms, attach.session, attach.after)
        });
        if result.is_ok() {
            changes.devices.insert(attach.device);
        }
        self.emit_login_result(changes, attach.device, attach.session, result);
    }

    fn try_register(
        &mut self,
        changes: &mut Changes,
        at_ms: u64,
        register: &Register,
    ) -> Result<(), Refusal> {
        let name = UserName::exact(&register.name).map_err(|_| Refusal::NameInvalid)?;
        if let Some(&owner) = self.names.get(&name) {
            let device = self.devices.get(&register.device);
            let repeated = device
                .is_some_and(|d| d.row.user == owner && d.row.token_hash == register.token_hash);
            return if repeated { Ok(()) } else { Err(Refusal::NameTaken) };
        }
        if self.devices.contains_key(&register.device) {
            return Err(Refusal::DeviceTaken);
        }
        self.free_name(&register.name)?;
        self.may_register(register.invite)?;
        self.check_newcomer(&register.proof)?;
        let account = Account { invitation: self.admit(register)?, ..Account::default() };
        let id = self.next_user();
        let password_hash = register.password_hash.clone();
        self.put_user(changes, User { password_hash, account, ..User::new(id, name, at_ms) });
        let request = DeviceRequest {
            user: id,
            id: register.device,
            token_hash: register.token_hash,
            key: &register.device_key,
            session: register.session,
            after: 0,
            proof: &register.proof,
            added_by: None,
        };
        let added = self.put_device(changes, at_ms, &request);
        self.join_default_rooms(changes, id);
        added
    }

    fn put_device(
        &mut self,
        changes: &mut Changes,
        at_ms: u64,
        request: &DeviceRequest<'_>,
    ) -> Result<(), Refusal> {
        let DeviceRequest { user, id, token_hash, key, session, after, .. } = *request;
        let fresh =
            || rows::Device { seen_at_ms: 0, ..rows::Device::without_login(id, user, at_ms) };
        let existing = self.devices.get(&id).map(|device| device.row.clone());
        let (mut row, after) = existing.map_or_else(|| (fresh(), 0), |row| (row, after));
        if row.user != user || row.hook().is_some() {
            return Err(Refusal::DeviceTaken);
        }
        let is_duplicate = !row.revoked && row.session == session && row.token_hash == token_hash;
        // This changes only the copy of the row. It comes first, so that an overtaken login does not
        // use up its code.
        log_in(&mut row, at_ms, session, after)?;
        let mut replaced = None;
        if self.supports(Feature::SecondFactor) && !is_duplicate {
            let holder = self.key_holder(user, id, key).cloned();
            row.access = match (&holder, request.proof) {
                (Some(own), LoginProof::DeviceKey) if own.id == id => {
                    DeviceAccess { granted_at_ms: self.access_time(), ..own.access.clone() }
                }
                (Some(old), LoginProof::DeviceKey) => self.inherited_access(old),
                _ => self.grant_access(changes, &row, request)?,
            };
            replaced = holder.filter(|old| old.id != id);
        }
        row.token_hash = token_hash;
        row.revoked = false;
        row.key.clone_from(key);
        if self.supports(Feature::PairingLinks) {
            // A link is a token until it is used. Its device may then do all that others may.
            row.token = None;
        }
        self.insert_device(changes, row);
        if let Some(old) = replaced {
            self.retire_device(changes, &old, id);
            changes.events.push(Event::SecurityChanged { user });
        }
        Ok(())
    }

    /// Passes the gate, and returns the access of the device whose row is still `row`.
    fn grant_access(
        &mut self,
        changes: &mut Changes,
        row: &rows::Device,
        request: &DeviceRequest<'_>,
    ) -> Result<DeviceAccess, Refusal> {
        let DeviceRequest { user, key, session, proof, added_by, .. } = *request;
        let is_link = !row.revoked && *proof == LoginProof::DeviceLink;
        let is_same_device = !row.revoked && row.token.is_none() && row.key == *key;
        let known = (is_link || is_same_device).then_some(row);
        let code = self.pass_gate(changes, &Arrival { user, known, proof, attempt: session.0 })?;
        let at_ms = self.meta.last_at_ms;
        let mut access = if is_same_device {
            DeviceAccess { granted_at_ms: Some(at_ms), ..row.access.clone() }
        } else {
            let added_by = match *proof {
                LoginProof::Spare { parent, .. } => Some(parent),
                _ if is_link => row.access.added_by,
                _ => added_by,
            };
            DeviceAccess::new(added_by, at_ms)
        };
        // IRC clients that send the password have no key, so each login may be somebody else's.
        if !is_same_device || key.is_empty() {
            access.announced_at_ms = Some(at_ms);
            changes.events.push(Event::SecurityChanged { user });
        }
        Ok(DeviceAccess { code: code.or(access.code), ..access })
    }

    /// Emits the result of a login. Emits nothing for a repeated login that a later one has
    /// replaced.
    pub(super) fn emit_login_result(
        &mut self,
        changes: &mut Changes,
        device: DeviceId,
        session: LoginId,
        result: Result<(), Refusal>,
    ) {
        match (result, self.devices.get(&device)) {
            (Ok(()), Some(Device { row, .. })) => {
                if row.session == session {
                    let user = row.user;
                    let epoch = row.epoch;
                    changes.events.push(Event::Attached { device, user, session, epoch });
                    self.skip_lost_numbers_of_irc(changes, device);
                }
            }
            (Ok(()), None) => {}
            (Err(refusal), _) => {
                changes.events.push(Event::DeviceRefused { device, session, refusal });
            }
        }
    }
}

/// Makes this login the device's current one, unless another login was applied since it was
/// proposed. Logins from versions without login IDs do not fence the previous session.
fn log_in(row: &mut rows::Device, at_ms: u64, session: LoginId, after: u64) -> Result<(), Refusal> {
    if session == LoginId::default() || session == row.session {
        return Ok(());
    }
    if row.epoch != after {
        return Err(Refusal::Overtaken);
    }
    row.epoch += 1;
    row.session = session;
    row.seen_at_ms = at_ms;
    Ok(())
}

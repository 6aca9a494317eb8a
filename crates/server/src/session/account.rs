//! A user's devices, password and attributes. A change is submitted to the log until this server
//! has applied it, and answered then.

use super::audit_note::AuditNote;
use super::phase::{Account, PendingChange};
use super::{Failure, Output, PasswordChange, Query, Session};
use rustchat_chat::command::{
    AccountCommand, AddToken, Attribute, Command, RemoveDevice, SetAttribute, SetPassword,
};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{ChangeId, DeviceId, UserId};
use rustchat_chat::limits;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::state::{Device, State};
use rustchat_chat::users::password::check_length;
use rustchat_wire::javascript::EXPLAINED;
use rustchat_wire::message::{ChangePassword, DeviceInfo, NewToken, Reply, is_request_number};
use std::cmp::Reverse;
use std::time::Duration;
use tokio::time::Instant;

/// A change without an outcome after this time is submitted again.
const RESUBMIT: Duration = Duration::from_secs(1);
/// A change fails after this time, before the client gives up by itself.
const TIMEOUT: Duration = Duration::from_secs(8);

/// A user's devices: active ones first, then revoked ones, and in each group the latest login
/// first.
fn listed_devices(state: &State, user: UserId) -> Vec<&Device> {
    let mut devices: Vec<&Device> = state.devices_of(user).collect();
    devices.sort_by_key(|d| (d.row.revoked, Reverse(d.row.seen_at_ms), d.row.id));
    devices.truncate(limits::DEVICES_LISTED);
    devices
}

impl Session {
    pub(super) fn on_devices(&mut self, own: Account, request: u32) {
        if !is_request_number(request) {
            return self.reject("request numbers start at 1");
        }
        let devices: Vec<DeviceInfo> = self.context.state.read(|r| {
            let info = |device: &Device| DeviceInfo {
                id: device.row.id,
                added_at_ms: device.row.added_at_ms,
                seen_at_ms: device.row.seen_at_ms,
                revoked: device.row.revoked,
                own: device.row.id == own.device,
                added_by: device.row.access.added_by,
            };
            listed_devices(&r.state, own.user).into_iter().map(info).collect()
        });
        self.send(Reply::Devices { request, devices });
    }

    pub(super) fn attribute_command(&mut self, own: Account, attribute: Attribute) -> SetAttribute {
        SetAttribute { by: own.requester(), change: ChangeId(self.unique()), attribute }
    }

    pub(super) fn on_set_attribute(
        &mut self,
        own: Account,
        request: u32,
        attribute: Attribute,
        now: Instant,
    ) {
        let supported = self.context.state.require(attribute.feature());
        let valid = supported.and_then(|()| attribute.check());
        if let Err(refusal) = valid.and_then(|()| self.check_push(own.user, &attribute)) {
            return self.refuse_change(request, refusal);
        }
        if self.admit(request) {
            let command = self.attribute_command(own, attribute);
            self.propose_change(request, command.change, Command::SetAttribute(command), now);
        }
    }

    /// Submitted once in a session. If it is lost, the next login repeats it.
    pub(super) fn on_suggested_name(&mut self, own: Account, name: String) {
        let is_unnamed = self.context.state.read(|r| {
            r.state.supports(Feature::Attributes)
                && r.state
                    .device(own.device)
                    .is_some_and(|device| device.row.name_or_label().is_empty())
        });
        let attribute = Attribute::DeviceName { device: own.device, name };
        let is_valid = attribute.check().is_ok();
        if is_unnamed && is_valid && !std::mem::replace(&mut self.feeds.has_suggested_name, true) {
            let command = self.attribute_command(own, attribute);
            self.out.push(Output::Submit(Command::SetAttribute(command)));
        }
    }

    pub(super) fn on_device_names(&mut self, own: Account, request: u32) {
        if !is_request_number(request) {
            return self.reject("request numbers start at 1");
        }
        let devices = self.context.state.read(|r| {
            let listed = listed_devices(&r.state, own.user).into_iter();
            let named = listed.filter(|device| !device.row.name_or_label().is_empty());
            named.map(|device| (device.row.id, device.row.name_or_label().to_owned())).collect()
        });
        self.send(Reply::DeviceNames { request, devices });
    }

    pub(super) fn on_revoke(
        &mut self,
        own: Account,
        request: u32,
        device: DeviceId,
        with_descendants: bool,
        now: Instant,
    ) {
        if with_descendants && let Err(refusal) = self.context.state.require(Feature::SecondFactor)
        {
            return self.refuse(request, refusal, "");
        }
        if !self.admit(request) {
            return;
        }
        let change = ChangeId(self.unique());
        let command =
            RemoveDevice { user: own.user, device, by: own.session(), change, with_descendants };
        self.propose_change(request, change, Command::RemoveDevice(command), now);
    }

    /// Returns the change, unless the token is refused at once.
    pub(super) fn propose_token(
        &mut self,
        own: Account,
        request: u32,
        token: NewToken,
        now: Instant,
    ) -> Option<&mut PendingChange> {
        let NewToken { device, token_hash, label, no_replay, code } = token;
        let code = match self.read_code(&code) {
            Ok(code) => code,
            Err(why) => {
                self.refuse(request, Refusal::WrongCode, why.to_string());
                return None;
            }
        };
        let user = own.user;
        let change = ChangeId(self.unique());
        let by = own.requester();
        let add = AddToken {
            by,
            change,
            user,
            device,
            token_hash,
            label,
            no_replay,
            calls: Default::default(),
            hook: None,
            code,
            operator_device: None,
        };
        // Older servers must not get the command at all.
        if let Some(Err(refusal)) = self.context.state.read(|r| r.state.token_outcome(&add)) {
            self.refuse(request, refusal, "");
        } else if self.admit(request) {
            self.propose_change(
                request,
                change,
                Command::Account(AccountCommand::AddToken(add)),
                now,
            );
        }
        self.changes.get_mut(&change)
    }

    pub(super) fn on_change_password(&mut self, user: UserId, change: ChangePassword) {
        if let Err(why) = check_length(&change.old).and(check_length(&change.new)) {
            return self.refuse(change.request, Refusal::BadCredentials, why.to_string());
        }
        if let Err(why) = self.context.state.read(|r| r.state.check_new_password(&change.new)) {
            return self.refuse(change.request, Refusal::PasswordTooShort, why.to_string());
        }
        if !self.admit(change.request) {
            return;
        }
        self.ask(Query::NewPassword { user, change });
    }

    pub(super) fn on_new_password(
        &mut self,
        request: u32,
        keep_devices: bool,
        result: Result<PasswordChange, Failure>,
        now: Instant,
    ) {
        let Some(own) = self.phase.account() else { return };
        let change = ChangeId(self.unique());
        let command = |passwords, password_hash| {
            let by = own.session();
            let user = own.user;
            Command::SetPassword(SetPassword {
                user,
                by,
                passwords,
                password_hash,
                keep_devices,
                change,
            })
        };
        let (passwords, password_hash) = match result {
            Ok(PasswordChange::Hashed { passwords, password_hash }) => (passwords, password_hash),
            Ok(PasswordChange::AlreadySet) => {
                return self.settle(request, Ok(Reply::Done { request }));
            }
            Ok(PasswordChange::Wrong) => {
                self.record_refused_change(&command(0, String::new()), Refusal::BadCredentials);
                return self.settle(request, Err(Refusal::BadCredentials));
            }
            Err(failure) => return self.settle(request, Err(failure.refusal())),
        };
        self.propose_change(request, change, command(passwords, password_hash), now);
    }

    pub(super) fn propose_change(
        &mut self,
        request: u32,
        id: ChangeId,
        command: Command,
        now: Instant,
    ) {
        self.record_requested_change(id, &command);
        self.out.push(Output::Submit(command.clone()));
        let change = PendingChange {
            request,
            command,
            link: None,
            again: now + RESUBMIT,
            until: now + TIMEOUT,
        };
        self.changes.insert(id, change);
    }

    pub(super) fn on_changed(&mut self, id: ChangeId, result: Result<(), Refusal>) {
        if let Some(change) = self.changes.remove(&id) {
            let request = change.request;
            self.audit_notes.push(AuditNote::ChangeSettled { id, result });
            if result.is_ok() {
                self.warn_after_change(&change.command);
            }
            let result = match (&change.command, result) {
                // The old password was right when it was checked. An earlier copy of this request
                // may have changed it since, which the client's next attempt finds out.
                (Command::SetPassword(_), Err(Refusal::BadCredentials)) => Err(Refusal::Overloaded),
                _ => result,
            };
            let answer = change.link.map_or(Reply::Done { request }, Reply::DeviceLink);
            self.settle(request, result.map(|()| answer));
        }
    }

    fn warn_after_change(&mut self, command: &Command) {
        match command {
            Command::RemoveDevice(remove) if remove.device != remove.by.device => {
                self.warn_of_descendants(remove);
                self.warn_after_revocation(remove.user);
            }
            Command::SetPassword(set) if !set.keep_devices => self.warn_after_revocation(set.user),
            Command::SetAttribute(SetAttribute {
                attribute: Attribute::TeamMembers { team, .. },
                ..
            }) => {
                self.warn_about_team(team);
            }
            _ => {}
        }
    }

    pub(super) fn settle(&mut self, request: u32, result: Result<Reply, Refusal>) {
        self.requests = self.requests.saturating_sub(1);
        match result {
            Ok(answer) => self.send(answer),
            Err(refusal) => self.refuse_change(request, refusal),
        }
    }

    fn refuse_change(&mut self, request: u32, refusal: Refusal) {
        let text = if EXPLAINED.contains(&refusal) { refusal.to_string() } else { String::new() };
        self.refuse(request, refusal, text);
    }

    /// Finds finished changes in the state after events were dropped.
    pub(super) fn check_changes(&mut self) {
        let shows = |state: &State, command: &Command| match command {
            Command::RemoveDevice(r) => {
                state.device(r.device).is_some_and(|d| d.row.revoked)
                    && (!r.with_descendants
                        || state.descendants_for(r.by.device, r.device).is_empty())
            }
            Command::Account(AccountCommand::ChangeFactor(change)) => {
                state.has_effect_of_factor_change(change)
            }
            Command::SetPassword(s) => {
                state.user(s.user).is_some_and(|user| user.password_hash == s.password_hash)
            }
            Command::Account(AccountCommand::AddToken(add)) => {
                state.token_outcome(add) == Some(Ok(()))
            }
            Command::ChangeRoom(change) => state.reflects(change),
            Command::SetAttribute(request) => state.has_applied(request),
            _ => false,
        };
        let open = self.changes.iter();
        let done: Vec<ChangeId> = self.context.state.read(|r| {
            open.filter(|(_, c)| shows(&r.state, &c.command)).map(|(id, _)| *id).collect()
        });
        done.into_iter().for_each(|id| self.on_changed(id, Ok(())));
    }

    /// Submits changes again that may be lost, and fails those that have waited too long.
    pub(super) fn submit_changes(&mut self, now: Instant) {
        let late = self.changes.iter().filter(|(_, change)| now >= change.until);
        let late: Vec<ChangeId> = late.map(|(id, _)| *id).collect();
        late.into_iter().for_each(|id| self.on_changed(id, Err(Refusal::NoMajority)));
        for change in self.changes.values_mut().filter(|change| now >= change.again) {
            change.again = now + RESUBMIT;
            self.out.push(Output::Submit(change.command.clone()));
        }
    }

    /// Sets when to submit all changes again, after Raft has rejected or may have lost them.
    pub(super) fn submit_changes_at(&mut self, at: Instant) {
        self.changes.values_mut().for_each(|change| change.again = at);
    }

    pub(super) fn changes_tick(&self) -> Option<Instant> {
        self.changes.values().map(|change| change.again.min(change.until)).min()
    }
}

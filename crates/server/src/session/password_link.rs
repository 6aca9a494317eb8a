//! Logins with a password link. To the client it is an invitation, but its account exists already.

use super::Session;
use super::login::{RESUBMIT, key_bytes, link_hash};
use super::login_attempt::LoginResult;
use super::phase::ProposedLogin;
use bytes::Bytes;
use rustchat_chat::command::{AccountCommand, AddDevice, ChoosePassword, Command};
use rustchat_chat::ids::{DeviceId, LoginId};
use rustchat_chat::name::UserName;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::User;
use rustchat_wire::invitation::INVALID_LINK;
use rustchat_wire::message::Credentials;
use tokio::time::Instant;

impl Session {
    /// A wrong link costs no hash. Links cannot be guessed, so the delays after wrong passwords do
    /// not apply: somebody who has forgotten theirs has just caused such a delay.
    pub(super) fn check_link(
        &mut self,
        device: DeviceId,
        name: UserName,
        credentials: Credentials,
    ) {
        if self.owner_of_link(&name, &credentials).is_some() {
            self.hash(device, name, credentials);
        } else {
            self.on_invalid_link(device, name, credentials);
        }
    }

    pub(super) fn use_link(
        &mut self,
        device: DeviceId,
        name: UserName,
        credentials: Credentials,
        password_hash: String,
        token: [u8; 32],
        now: Instant,
    ) {
        let Some(user) = self.owner_of_link(&name, &credentials) else {
            return self.on_invalid_link(device, name, credentials);
        };
        let session = LoginId(self.unique());
        let login = AddDevice {
            user: user.id,
            device,
            token_hash: *blake3::hash(&token).as_bytes(),
            device_key: key_bytes(credentials.key),
            session,
            after: self.epoch(device),
            passwords: user.passwords,
            proof: self.login_proof(&credentials.factor),
        };
        let code_hash = user.account.password_link.code_hash;
        let choice = ChoosePassword { login, code_hash, password_hash };
        let proposed = ProposedLogin {
            command: Command::Account(AccountCommand::ChoosePassword(choice)),
            session,
            token: Bytes::copy_from_slice(&token),
            name,
            credentials: Some(credentials),
            again: now + RESUBMIT,
            result: LoginResult::ChosePassword,
        };
        self.propose(device, proposed);
    }

    /// The user's own device may have used the link and lost the answer, so it logs in with the
    /// password.
    pub(super) fn on_invalid_link(
        &mut self,
        device: DeviceId,
        name: UserName,
        credentials: Credentials,
    ) {
        let owner = self.context.state.read(|r| r.state.user_named(&name).map(|user| user.id));
        if owner.is_some_and(|owner| self.is_device_of(device, owner)) {
            self.verify(device, name, credentials, Refusal::InvitationInvalid);
        } else {
            self.refuse_login(Refusal::InvitationInvalid, INVALID_LINK);
        }
    }

    fn owner_of_link(&self, name: &UserName, credentials: &Credentials) -> Option<User> {
        let code_hash = link_hash(credentials)?;
        let now_ms = self.context.clock.now_ms();
        self.context.state.read(|r| {
            let user = r.state.user_named(name)?;
            r.state.may_choose_password(user, &code_hash, now_ms).then(|| user.clone())
        })
    }
}

//! Logins with a link, which another device of the user has stored as a token. The login replaces
//! that token, so a link works once.

use super::login::NewDevice;
use super::login_attempt::LoginResult;
use super::phase::{Account, Attempt, Phase};
use super::{Query, Session, Verified};
use crate::device_link::NewLink;
use crate::web::origin::Origin;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::limits;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::User;
use rustchat_chat::secret::Secret;
use rustchat_chat::state::State;
use rustchat_chat::users::factor::LoginProof;
use rustchat_wire::message::NewToken;
use rustchat_wire::web::{LinkSecret, Pairing, link_hash};
use std::time::Duration;
use tokio::time::Instant;

impl Session {
    pub(super) fn secret(&mut self) -> [u8; 32] {
        let unique = self.unique();
        *blake3::keyed_hash(&self.seed, &unique).as_bytes()
    }

    pub(super) fn on_new_device_link(
        &mut self,
        own: Account,
        request: u32,
        url: &str,
        code: Secret<String>,
        now: Instant,
    ) {
        let fits = url.len() <= limits::DEVICE_LINK_URL_BYTES;
        let Some(Ok(page)) = fits.then(|| Origin::parse(url)) else {
            let text = "a link needs the page's address, such as https://chat.example";
            return self.refuse(request, Refusal::Protocol, text);
        };
        if let Err(refusal) = self.context.state.require(Feature::PairingLinks) {
            return self.refuse(request, refusal, "");
        }
        let link = NewLink { device: DeviceId(self.unique()), secret: self.secret() };
        if let Some(change) =
            self.propose_token(own, request, NewToken { code, ..link.token() }, now)
        {
            change.link = Some(link.answer(request, &page.to_string()));
        }
    }

    pub(super) fn on_pair(&mut self, pairing: Pairing) {
        let is_direct = self.relayed_for().is_none();
        match &mut self.phase {
            Phase::Login { .. } if self.is_read_only => self.close_with(&self.waiting_for()),
            Phase::Login { attempt: attempt @ Attempt::None, .. } if is_direct => {
                *attempt = Attempt::Pairing(pairing);
                self.ask(Query::Barrier);
            }
            _ => self.reject_unexpected(),
        }
    }

    pub(super) fn pair(&mut self, device: DeviceId, pairing: &Pairing, now: Instant) {
        let state = &self.context.state;
        let now_ms = self.context.clock.now_ms();
        let user = match state.read(|r| owner(&r.state, device, &pairing.secret, now_ms).cloned()) {
            Ok(user) => user,
            Err(refusal) => return self.refuse_login(refusal, ""),
        };
        let token = self.secret();
        let verified = Verified { user: user.id, passwords: user.passwords, token };
        // With the epoch 0, apply accepts only the first of two logins at the same time.
        let new = NewDevice {
            device,
            name: user.name,
            key: pairing.key,
            verified,
            after: 0,
            proof: LoginProof::DeviceLink,
            result: LoginResult::WithLink,
        };
        self.add_device(new, now);
    }
}

/// The user who has made this link, if it is still valid.
fn owner<'a>(
    state: &'a State,
    device: DeviceId,
    secret: &LinkSecret,
    now_ms: u64,
) -> Result<&'a User, Refusal> {
    state.require(Feature::PairingLinks)?;
    let row = &state.device(device).ok_or(Refusal::UnknownDevice)?.row;
    // The log's time never goes back, but stands still between entries.
    let now_ms = now_ms.max(state.meta().last_at_ms);
    let age = Duration::from_millis(now_ms.saturating_sub(row.added_at_ms));
    // `blake3::Hash` compares in constant time.
    let is_correct = blake3::Hash::from_bytes(row.token_hash) == link_hash(secret);
    if !is_correct || row.revoked || row.epoch != 0 || age > limits::DEVICE_LINK_TIME {
        return Err(Refusal::UnknownDevice);
    }
    state.user(row.user).ok_or(Refusal::UnknownDevice)
}

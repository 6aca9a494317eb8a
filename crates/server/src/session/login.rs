//! A session up to the login: hello, redirect, registration and authentication.

use super::login_attempt::{FactorUse, LoginResult};
use super::phase::{Account, Attempt, Phase, ProposedLogin, TokenProof};
use super::{Entrance, Failure, Output, PeerKind, Query, Session, Verified, signature};
use crate::state_reader::AppliedState;
use crate::succession::{self, is_copy};
use bytes::Bytes;
use rustchat_chat::command::{AddDevice, Attach, Command, Register};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{
    ClusterId, ConversationId, DeviceId, LogIndex, LoginId, ONLY_GROUP, Seq, UserId,
};
use rustchat_chat::limits;
use rustchat_chat::name::UserName;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::users::factor::LoginProof;
use rustchat_chat::users::password::check_length;
use rustchat_wire as wire;
use rustchat_wire::invitation;
use rustchat_wire::message::{
    Challenge, ClientFeatures, Credentials, Cursor, Hello, PublicKey, Purpose, Reply, Request,
    ServerFeatures, Welcome,
};
use rustchat_wire::proof::login;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// A registration or login without an outcome after this time is submitted again.
pub(super) const RESUBMIT: Duration = Duration::from_secs(1);

/// A device whose user has proved who they are.
pub(super) struct NewDevice {
    pub device: DeviceId,
    pub name: UserName,
    pub key: Option<PublicKey>,
    pub verified: Verified,
    /// The epoch that the device must still have when this is applied.
    pub after: u64,
    pub proof: LoginProof,
    pub result: LoginResult,
}

impl Session {
    pub(super) fn on_login_message(&mut self, mut message: Request, now: Instant) {
        if let Request::Login(credentials) = &mut message
            && let Some(name) = self.name_in_address(&credentials.name)
        {
            credentials.name = name.to_string();
        }
        self.record_claimed_name(&message);
        match (&self.phase, message) {
            (Phase::Hello, Request::Hello(hello)) => self.on_hello(&hello),
            (_, Request::Pair(pairing)) => self.on_pair(pairing),
            (_, Request::Register(_) | Request::Login(_)) if self.relayed_for().is_some() => {
                self.reject("through another cluster a device logs in with its token only");
            }
            (_, Request::Register(_) | Request::Login(_)) if self.is_read_only => {
                self.close_with(&self.waiting_for());
            }
            (&Phase::Login { device, attempt: Attempt::None }, Request::Register(c)) => {
                self.on_register(device, c);
            }
            (&Phase::Login { device, attempt: Attempt::None }, Request::Login(c)) => {
                self.on_login(device, c);
            }
            (
                &Phase::Login { device, attempt: Attempt::None },
                Request::Token { name, token, signature },
            ) => {
                let proof = TokenProof { name, hash: blake3::hash(&token), signature };
                self.on_token(device, proof, now);
            }
            (&Phase::Authenticated(account), Request::Resume { cursor, have: received }) => {
                self.on_resume(account, &cursor, received, now);
            }
            _ => self.reject_unexpected(),
        }
    }

    fn on_hello(&mut self, hello: &Hello) {
        if hello.min > wire::VERSION || hello.max < wire::VERSION {
            let text = format!("this server speaks version {} of the protocol", wire::VERSION);
            return self.end(Reply::SessionRefused { refusal: Refusal::Version, text });
        }
        let identity = self.context.state.identity();
        if let (Some(expected), Some((cluster, _))) = (hello.cluster, identity)
            && expected != cluster
            && hello.purpose != Purpose::Visit
            && !self.succeeds(cluster, expected)
        {
            return;
        }
        self.client_features = hello.features;
        self.feeds.detailed = self.knows(ClientFeatures::DETAILS).then(Default::default);
        self.presence.is_subscribed = hello.features.contains(ClientFeatures::PRESENCE);
        match hello.purpose {
            purpose if self.entrance != Entrance::ClientPort && purpose != Purpose::Chat => {
                self.reject("this connection is for chat only");
            }
            Purpose::Where => self.ask(Query::Where),
            Purpose::Status => self.ask(Query::Status(hello.events_after)),
            Purpose::Link | Purpose::Visit | Purpose::Admin if identity.is_none() => {
                self.close_with(&self.waiting_for());
            }
            Purpose::Link => self.hand_off(PeerKind::Cluster),
            Purpose::Admin => self.hand_off(PeerKind::Operator(hello.features)),
            Purpose::Visit => {
                self.phase = Phase::Locating { device: None };
                self.ask(Query::Destination { placed: hello.placed });
            }
            Purpose::Chat if hello.device.is_none() => self.reject("the hello names no device"),
            Purpose::Chat if identity.is_none() => self.close_with(&self.waiting_for()),
            Purpose::Chat => {
                self.phase = Phase::Locating { device: hello.device };
                let placed = hello.placed || self.relayed_for().is_some();
                self.ask(Query::Destination { placed });
            }
        }
    }

    /// Whether this cluster replaces the one that the client wants. If not, tells the client so.
    fn succeeds(&mut self, own: ClusterId, expected: ClusterId) -> bool {
        let name = &self.context.cluster_name;
        let restored = self.context.state.read(|r| r.state.meta().former.contains(&expected));
        if !restored {
            let text = format!("this is the cluster {name} ({own})");
            self.end(Reply::SessionRefused { refusal: Refusal::WrongCluster, text });
        } else if is_copy(own) {
            // Not `SessionRefused`: older clients would then log in here as new devices.
            let text = format!(
                "this is a copy of {name}, restored from a backup: log in with --cluster {own}"
            );
            self.close_with(&text);
        }
        restored && !is_copy(own)
    }

    pub(super) fn waiting_for(&self) -> String {
        let live = self.cluster.live;
        let voters = self.cluster.voters;
        format!("no leader: {live} of {voters} servers are up")
    }

    pub(super) fn send_welcome(&mut self, with_all_former_ids: bool) {
        self.welcome_identity = self.context.state.identity();
        let (cluster, generation) = self.welcome_identity.unwrap_or_default();
        let meta = |r: &AppliedState| (r.state.meta().began_ms, r.state.meta().former.clone());
        let (began_ms, mut former) = self.context.state.read(meta);
        if !with_all_former_ids {
            former.drain(..former.len().saturating_sub(limits::FORMER_CLUSTERS_OF_OLD_PROGRAMS));
        }
        let features = self.features();
        self.sent_features = features;
        self.send(Reply::Welcome(Welcome {
            version: wire::VERSION,
            features,
            cluster,
            cluster_name: self.context.cluster_name.clone(),
            generation,
            node_id: self.context.node_id,
            servers: self.context.servers.clone(),
            state: self.cluster,
            began_ms,
            former,
            challenge: self.challenge(),
        }));
    }

    /// The feature flags that a welcome would have now.
    fn features(&self) -> ServerFeatures {
        let mut features = self.context.features
            | ServerFeatures::ROOMS
            | ServerFeatures::SEARCH
            | ServerFeatures::FULL_SEARCH
            | ServerFeatures::PRESENCE
            | ServerFeatures::TOKENS
            | ServerFeatures::EARLY_RESUME
            | ServerFeatures::ATTRIBUTES
            | ServerFeatures::FAVOURITES
            | ServerFeatures::FILES
            | ServerFeatures::FILE_PIECES
            | ServerFeatures::WEB;
        features.set(ServerFeatures::READ_ONLY, self.is_read_only);
        self.context.state.read(|r| {
            let meta = r.state.meta();
            features.set(ServerFeatures::EDITS, r.state.supports(Feature::Edits));
            features.set(ServerFeatures::PUSH, r.state.supports(Feature::Push));
            features.set(ServerFeatures::THREADS, r.state.supports(Feature::Threads));
            features.set(ServerFeatures::PAGING, r.state.supports(Feature::Paging));
            features.set(ServerFeatures::SECOND_FACTOR, r.state.supports(Feature::SecondFactor));
            features | succession::features(meta.cluster, &meta.former)
        })
    }

    /// Tells the client once all servers are upgraded, so that it may use what they have gained.
    pub(super) fn send_features(&mut self) {
        let mut awaited = ServerFeatures::EDITS;
        awaited
            .set(ServerFeatures::PUSH | ServerFeatures::PAGING, self.knows(ClientFeatures::PUSH));
        if self.knows(ClientFeatures::EDITS) && !self.sent_features.contains(awaited) {
            let features = self.features();
            if features != self.sent_features {
                self.sent_features = features;
                self.send(Reply::Features(features));
            }
        }
    }

    /// Refuses a login attempt. The client may try again.
    pub(super) fn refuse_login(&mut self, refusal: Refusal, text: impl Into<String>) {
        let text = self.explain(refusal, text.into());
        self.record_failed_login(LoginResult::Refused(refusal));
        self.send(Reply::SessionRefused { refusal, text });
    }

    /// The name in a mail address, or in `NAME@CLUSTER` if that is this cluster.
    fn name_in_address(&self, typed: &str) -> Option<UserName> {
        let typed = typed.trim().to_ascii_lowercase();
        let (name, domain) = typed.split_once('@')?;
        if domain == self.context.cluster_name {
            return UserName::fold(name).ok();
        }
        let is_linked = self.context.state.read(|r| r.state.link_by_alias(domain).is_some());
        if is_linked { None } else { UserName::of_address(&typed) }
    }

    fn named(&mut self, credentials: &Credentials) -> Option<UserName> {
        if let Err(why) = check_length(&credentials.password) {
            self.refuse_login(Refusal::BadCredentials, why.to_string());
            return None;
        }
        if let Err(why) = self.read_code(&credentials.factor.code) {
            self.refuse_login(Refusal::WrongCode, why.to_string());
            return None;
        }
        match UserName::fold(&credentials.name) {
            Ok(name) => Some(name),
            Err(error) => {
                self.refuse_login(Refusal::NameInvalid, error.to_string());
                None
            }
        }
    }

    fn on_register(&mut self, device: DeviceId, credentials: Credentials) {
        let Some(name) = self.named(&credentials) else { return };
        if link_hash(&credentials).is_none() && self.may_register(&credentials).is_ok() {
            return self.continue_registration(device, name, credentials);
        }
        self.phase = Phase::Login { device, attempt: Attempt::Registering { name, credentials } };
        self.ask(Query::Barrier);
    }

    fn may_register(&self, credentials: &Credentials) -> Result<(), Refusal> {
        let invite = invite_hash(&credentials.invite);
        self.context.state.read(|r| r.state.may_register(invite))
    }

    /// The password may wait behind hundreds. Only the first one extends the deadline.
    fn queue_password(&mut self, query: Query) {
        if !self.has_sent_password {
            self.has_sent_password = true;
            self.deadline += limits::PASSWORD_QUEUE_TIME;
        }
        self.ask(query);
    }

    pub(super) fn hash(&mut self, device: DeviceId, name: UserName, credentials: Credentials) {
        if let Err(why) =
            self.context.state.read(|r| r.state.check_new_password(&credentials.password))
        {
            return self.refuse_login(Refusal::PasswordTooShort, why.to_string());
        }
        self.queue_password(Query::Hash(credentials.password.clone()));
        self.phase = Phase::Login { device, attempt: Attempt::Hashing { name, credentials } };
    }

    fn continue_registration(
        &mut self,
        device: DeviceId,
        name: UserName,
        credentials: Credentials,
    ) {
        if link_hash(&credentials).is_some() {
            return self.check_link(device, name, credentials);
        }
        let owner = self.context.state.read(|r| r.state.user_named(&name).map(|user| user.id));
        match (self.may_register(&credentials), owner) {
            (Ok(()), None) => self.hash(device, name, credentials),
            (Ok(()), Some(owner)) => self.on_name_taken(device, name, owner, credentials),
            (Err(refusal), Some(owner)) if self.is_device_of(device, owner) => {
                self.verify(device, name, credentials, refusal);
            }
            (Err(refusal), _) => {
                self.queue_password(Query::Verify { name, password: credentials.password });
                self.phase = Phase::Login { device, attempt: Attempt::Refusing(refusal) };
            }
        }
    }

    pub(super) fn is_device_of(&self, device: DeviceId, user: UserId) -> bool {
        self.context.state.read(|r| r.state.device(device).is_some_and(|d| d.row.user == user))
    }

    /// If the name is taken by the device's own user, the answer to its registration was lost:
    /// treats it as a login.
    fn on_name_taken(
        &mut self,
        device: DeviceId,
        name: UserName,
        owner: UserId,
        credentials: Credentials,
    ) {
        if self.is_device_of(device, owner) {
            self.verify(device, name, credentials, Refusal::NameTaken);
        } else {
            self.refuse_login(Refusal::NameTaken, "");
        }
    }

    fn on_login(&mut self, device: DeviceId, credentials: Credentials) {
        let Some(name) = self.named(&credentials) else { return };
        self.verify(device, name, credentials, Refusal::BadCredentials);
    }

    pub(super) fn verify(
        &mut self,
        device: DeviceId,
        name: UserName,
        credentials: Credentials,
        wrong: Refusal,
    ) {
        let Credentials { password, key, factor, .. } = credentials;
        let factor = Box::new(factor);
        self.queue_password(Query::Verify { name: name.clone(), password });
        self.phase =
            Phase::Login { device, attempt: Attempt::Verifying { name, key, factor, wrong } };
    }

    /// Takes the attempt in progress. The client may then try again.
    fn take_attempt(&mut self) -> Option<(DeviceId, Attempt)> {
        let Phase::Login { device, attempt } = &mut self.phase else { return None };
        Some((*device, std::mem::replace(attempt, Attempt::None)))
    }

    /// Answers a login attempt that cannot be decided now.
    fn defer_login(&mut self, failure: Failure) {
        match failure {
            Failure::Busy(retry_after_ms) => self.send(Reply::Busy { retry_after_ms }),
            Failure::NoQuorum => self.close_with(&self.waiting_for()),
            Failure::NoHolder | Failure::Failed => {
                self.close_with("this server cannot handle logins now")
            }
        }
    }

    pub(super) fn on_hashed(&mut self, result: Result<(String, [u8; 32]), Failure>, now: Instant) {
        let Some((device, Attempt::Hashing { name, credentials })) = self.take_attempt() else {
            return;
        };
        match result {
            Err(failure) => self.defer_login(failure),
            Ok((password_hash, token)) if link_hash(&credentials).is_some() => {
                self.use_link(device, name, credentials, password_hash, token, now);
            }
            Ok((password_hash, token)) => {
                let session = LoginId(self.unique());
                let command = Command::Register(Register {
                    name: name.as_str().to_owned(),
                    password_hash,
                    device,
                    token_hash: *blake3::hash(&token).as_bytes(),
                    device_key: key_bytes(credentials.key),
                    session,
                    invite: invite_hash(&credentials.invite),
                    proof: self.login_proof(&credentials.factor),
                });
                let token = Bytes::copy_from_slice(&token);
                let login = ProposedLogin {
                    command,
                    session,
                    token,
                    name,
                    credentials: Some(credentials),
                    again: now + RESUBMIT,
                    result: LoginResult::Registered,
                };
                self.propose(device, login);
            }
        }
    }

    pub(super) fn on_verified(&mut self, result: Result<Option<Verified>, Failure>, now: Instant) {
        let Some((device, attempt)) = self.take_attempt() else { return };
        match (attempt, result) {
            (_, Err(busy @ Failure::Busy(_))) => {
                self.record_failed_login(LoginResult::Deferred);
                self.defer_login(busy);
            }
            (_, Err(failure)) => self.defer_login(failure),
            (Attempt::Verifying { wrong: Refusal::InvitationInvalid, .. }, Ok(None)) => {
                self.refuse_login(Refusal::InvitationInvalid, invitation::INVALID_LINK);
            }
            (Attempt::Verifying { wrong, .. } | Attempt::Refusing(wrong), Ok(None)) => {
                self.refuse_login(wrong, "");
            }
            (Attempt::Refusing(_), Ok(Some(_))) => self.refuse_login(Refusal::NameTaken, ""),
            (Attempt::Verifying { name, key, factor, .. }, Ok(Some(verified))) => {
                // Only now, after the quorum read, does the state have the signing device.
                let mut proof = self.login_proof(&factor);
                if proof == LoginProof::None
                    && self.is_signed_by_known_key(verified.user, device, key, &factor)
                {
                    proof = LoginProof::DeviceKey;
                }
                let after = self.epoch(device);
                self.add_device(
                    NewDevice {
                        device,
                        name,
                        key,
                        verified,
                        after,
                        proof,
                        result: LoginResult::WithPassword,
                    },
                    now,
                );
            }
            _ => {}
        }
    }

    pub(super) fn add_device(&mut self, new: NewDevice, now: Instant) {
        let NewDevice { device, name, key, verified, after, proof, result } = new;
        let Verified { user, passwords, token } = verified;
        let session = LoginId(self.unique());
        let command = Command::AddDevice(AddDevice {
            user,
            device,
            token_hash: *blake3::hash(&token).as_bytes(),
            device_key: key_bytes(key),
            session,
            after,
            passwords,
            proof,
        });
        let token = Bytes::copy_from_slice(&token);
        let again = now + RESUBMIT;
        let login =
            ProposedLogin { command, session, token, name, credentials: None, again, result };
        self.propose(device, login);
    }

    /// The device's epoch, as far as this server knows.
    pub(super) fn epoch(&self, device: DeviceId) -> u64 {
        self.context.state.read(|r| r.state.device(device).map_or(0, |device| device.row.epoch))
    }

    pub(super) fn propose(&mut self, device: DeviceId, login: ProposedLogin) {
        self.out.push(Output::BeginLogin(device));
        self.out.push(Output::Submit(login.command.clone()));
        self.phase = Phase::Login { device, attempt: Attempt::Proposed(Box::new(login)) };
    }

    fn proposed_login(&mut self) -> Option<&mut ProposedLogin> {
        match &mut self.phase {
            Phase::Login { attempt: Attempt::Proposed(login), .. } => Some(login),
            _ => None,
        }
    }

    /// Takes the login that was submitted to Raft, if it has this ID.
    fn take_proposed_login(&mut self, session: LoginId) -> Option<(DeviceId, ProposedLogin)> {
        let Phase::Login { device, attempt } = &mut self.phase else { return None };
        match std::mem::replace(attempt, Attempt::None) {
            Attempt::Proposed(login) if login.session == session => Some((*device, *login)),
            other => {
                *attempt = other;
                None
            }
        }
    }

    /// Submits a registration or login again that may be lost.
    pub(super) fn submit_login(&mut self, now: Instant) {
        let Some(login) = self.proposed_login() else { return };
        if now >= login.again {
            login.again = now + RESUBMIT;
            let command = login.command.clone();
            self.out.push(Output::Submit(command));
        }
    }

    /// Sets when to submit the registration or login again, after Raft has rejected or may have
    /// lost it.
    pub(super) fn submit_login_at(&mut self, at: Instant) {
        if let Some(login) = self.proposed_login() {
            login.again = at;
        }
    }

    pub(super) fn login_tick(&self) -> Option<Instant> {
        match &self.phase {
            Phase::Login { attempt: Attempt::Proposed(login), .. } => Some(login.again),
            _ => None,
        }
    }

    /// Finds a finished login in the state after its event was dropped.
    pub(super) fn check_login(&mut self) {
        let Phase::Login { device, attempt: Attempt::Proposed(login) } = &self.phase else {
            return;
        };
        let device = *device;
        let session = login.session;
        let found = self.context.state.read(|r| {
            let row = &r.state.device(device).filter(|d| d.row.session == session)?.row;
            Some((row.user, row.epoch))
        });
        if let Some((user, epoch)) = found {
            self.on_attached(session, user, epoch);
        }
    }

    pub(super) fn on_attached(&mut self, session: LoginId, user: UserId, epoch: u64) {
        let Some((device, login)) = self.take_proposed_login(session) else { return };
        // Only a welcome tells the client that its positions are from before a recovery.
        if self.welcome_identity != self.context.state.identity() {
            return self.close_with("the cluster was recovered during the login");
        }
        let token = login.token;
        let name = login.name.as_str().to_owned();
        let factor = self.context.state.read(|r| FactorUse::of(&r.state, device, &login.command));
        self.finish_login(Account { user, device, epoch }, name, token, login.result, factor);
    }

    fn finish_login(
        &mut self,
        account: Account,
        name: String,
        token: Bytes,
        result: LoginResult,
        factor: FactorUse,
    ) {
        let Account { user, device, epoch } = account;
        self.phase = Phase::Authenticated(account);
        self.record_login(name.clone(), result, factor);
        self.out.push(Output::FinishLogin { user, device, epoch });
        self.send(Reply::Authenticated { user, name, token });
    }

    pub(super) fn on_device_refused(&mut self, session: LoginId, refusal: Refusal) {
        let Some((device, login)) = self.take_proposed_login(session) else { return };
        if refusal == Refusal::Overtaken {
            // A client that still wants to log in reconnects. One that has gone to another server
            // does not.
            return self.close_with("another login of this device came first");
        }
        let ProposedLogin { name, credentials, .. } = login;
        let owner = self.context.state.read(|r| r.state.user_named(&name).map(|user| user.id));
        match (refusal, owner, credentials) {
            (Refusal::NameTaken, Some(owner), Some(credentials)) => {
                self.on_name_taken(device, name, owner, credentials);
            }
            (Refusal::InvitationInvalid, _, Some(credentials))
                if link_hash(&credentials).is_some() =>
            {
                self.on_invalid_link(device, name, credentials);
            }
            (Refusal::EnrolmentNeeded, ..) if self.knows(ClientFeatures::SECOND_FACTOR) => {
                self.offer_factor(0, name.as_str());
                self.refuse_login(refusal, "this cluster requires a second factor: set one up now");
            }
            _ => self.refuse_login(refusal, ""),
        }
    }

    /// A valid token is submitted to Raft at once, and apply makes the final decision. A token that
    /// looks invalid is checked again after a quorum read, since it may be newer than this server's
    /// state.
    fn on_token(&mut self, device: DeviceId, proof: TokenProof, now: Instant) {
        if self.is_read_only {
            return self.on_token_to_read(device, &proof);
        }
        match self.verify_token(device, &proof) {
            Ok(name) => self.attach(device, name, proof.hash, now),
            Err(_) => {
                self.phase = Phase::Login { device, attempt: Attempt::Token(proof) };
                self.ask(Query::Barrier);
            }
        }
    }

    /// Decides by this server's state alone. The session shares the epoch of the last login.
    fn on_token_to_read(&mut self, device: DeviceId, proof: &TokenProof) {
        let account = |r: &AppliedState| {
            r.state.may_attach(device, proof.hash.as_bytes())?;
            let row = &r.state.device(device).ok_or(Refusal::UnknownDevice)?.row;
            Ok(Account { user: row.user, device, epoch: row.epoch })
        };
        match self.verify_token(device, proof).and_then(|_| self.context.state.read(account)) {
            Ok(account) => {
                #[cfg(feature = "simulation")]
                self.context.state.read(|r| {
                    crate::probe::report(crate::probe::Observed::ReadOnlyLogin {
                        user: account.user,
                        index: r.applied,
                        state: &r.state,
                    });
                });
                let name = proof.name.clone();
                self.finish_login(
                    account,
                    name,
                    Bytes::new(),
                    LoginResult::ReadOnly,
                    FactorUse::None,
                );
            }
            Err(refusal) if self.is_revoked(device) => self.refuse_login(refusal, ""),
            // The device may have logged in after this server lost its leader.
            Err(refusal) => {
                self.record_failed_login(LoginResult::Refused(refusal));
                let node_id = self.context.node_id;
                self.close_with(&format!(
                    "no majority, and server {node_id} cannot verify this device's login"
                ));
            }
        }
    }

    fn is_revoked(&self, device: DeviceId) -> bool {
        self.context.state.read(|r| r.state.device(device).is_some_and(|it| it.row.revoked))
    }

    pub(super) fn on_barrier(&mut self, result: Result<(), Failure>, now: Instant) {
        let Some((device, attempt)) = self.take_attempt() else { return };
        let proof = match (attempt, result) {
            (
                Attempt::Token(_) | Attempt::Registering { .. } | Attempt::Pairing(_),
                Err(failure),
            ) => {
                return self.defer_login(failure);
            }
            (Attempt::Registering { name, credentials }, Ok(())) => {
                return self.continue_registration(device, name, credentials);
            }
            (Attempt::Pairing(pairing), Ok(())) => return self.pair(device, &pairing, now),
            (Attempt::Token(proof), Ok(())) => proof,
            _ => return,
        };
        match self.verify_token(device, &proof) {
            Ok(name) => self.attach(device, name, proof.hash, now),
            Err(refusal @ Refusal::UnknownDevice) => self.refuse_login(refusal, ""),
            Err(refusal) => self.refuse_login(refusal, "the device's token is not valid"),
        }
    }

    /// The user that the token belongs to, as far as this server knows.
    fn verify_token(&self, device: DeviceId, proof: &TokenProof) -> Result<UserName, Refusal> {
        let challenge = self.challenge();
        self.context.state.read(|r| {
            let row = &r.state.device(device).ok_or(Refusal::UnknownDevice)?.row;
            // A relayed client must be a device with a key, of the user that the other cluster
            // named.
            let meant =
                self.relayed_for().is_none_or(|user| user == row.user && !row.key.is_empty());
            if row.revoked || !meant {
                return Err(Refusal::UnknownDevice);
            }
            let owner = &r.state.user(row.user).ok_or(Refusal::UnknownDevice)?.name;
            // `blake3::Hash` compares in constant time.
            let is_correct = blake3::Hash::from_bytes(row.token_hash) == proof.hash;
            let text = login(r.state.meta().cluster, device, &challenge);
            let proven = is_correct
                && owner.as_str() == proof.name
                && signature::verify(&row.key, &text, &proof.signature);
            proven.then(|| owner.clone()).ok_or(Refusal::BadCredentials)
        })
    }

    /// The bytes that the client of this connection must sign.
    pub(super) fn challenge(&self) -> Challenge {
        *blake3::keyed_hash(&self.seed, b"challenge").as_bytes()
    }

    fn attach(&mut self, device: DeviceId, name: UserName, hash: blake3::Hash, now: Instant) {
        let session = LoginId(self.unique());
        let command = Command::Attach(Attach {
            device,
            token_hash: *hash.as_bytes(),
            session,
            after: self.epoch(device),
        });
        let again = now + RESUBMIT;
        let login = ProposedLogin {
            command,
            session,
            token: Bytes::new(),
            name,
            credentials: None,
            again,
            result: LoginResult::WithToken,
        };
        self.propose(device, login);
    }

    fn on_resume(
        &mut self,
        account: Account,
        cursor: &Cursor,
        received: Vec<(ConversationId, Seq)>,
        now: Instant,
    ) {
        self.deadline = now + limits::LOGIN_TIME;
        let fresh = cursor.cluster == ClusterId::default();
        let ours = self.context.state.identity() == Some((cursor.cluster, cursor.generation));
        // Positions in another cluster, or in a state before a restore, mean nothing here.
        let received = if ours { received.into_iter().collect() } else { BTreeMap::new() };
        let seen = cursor.positions.iter().filter(|p| p.group == ONLY_GROUP).map(|p| p.index).max();
        let seen = if ours && !fresh { seen.unwrap_or_default() } else { LogIndex::ZERO };
        let behind = self.context.state.read(|r| r.applied < seen);
        if self.is_read_only {
            self.start(account, received);
            // An entry may have been applied between the login and the hub's learning of it.
            self.check_epoch();
        } else if behind {
            self.phase = Phase::Waiting { account, received };
            self.ask(Query::Applied(seen));
        } else {
            self.start(account, received);
        }
    }
}

pub(super) fn key_bytes(key: Option<PublicKey>) -> Bytes {
    key.map(|key| Bytes::copy_from_slice(&key)).unwrap_or_default()
}

/// `None` unless the invitation is a password link.
pub(super) fn link_hash(credentials: &Credentials) -> Option<[u8; 32]> {
    invitation::link_secret(&credentials.invite).map(invitation::hash)
}

fn invite_hash(code: &str) -> Option<[u8; 32]> {
    (!code.is_empty()).then(|| invitation::hash(code))
}

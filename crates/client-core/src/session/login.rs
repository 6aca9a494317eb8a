//! Session from the hello to the login: identifies the cluster and authenticates the client.

use super::{ClusterDescription, Output, Phase, Session};
use crate::key::DeviceKey;
use crate::{ClientError, LoginFactor};
use bytes::Bytes;
use rustchat_chat::limits;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::users::password::prepared;
use rustchat_wire as wire;
use rustchat_wire::message::{
    ClientFeatures, Credentials, FactorInput, Hello, Purpose, Reply, Request, ServerFeatures,
    Welcome,
};
use std::cmp::Ordering;

/// Time limit for the answer to the hello, in milliseconds.
const HELLO_MS: u64 = 3000;
const LOGIN_MS: u64 = limits::LOGIN_TIME.as_millis() as u64;

/// How a server's cluster relates to that of the device.
enum Lineage {
    /// Also for a device that has no cluster yet.
    Same,
    /// A recovery has left the server behind.
    Earlier,
    /// It continues from an earlier state, so messages may be lost.
    Later { is_from_backup: bool },
    /// It must get neither the token nor the messages.
    Other { is_from_backup: bool },
}

impl Session {
    pub(super) fn await_welcome(&mut self, now: u64) {
        self.phase = Phase::Hello;
        self.deadline = now + HELLO_MS;
        self.is_read_only = false;
        self.feeds.on_hello();
        self.presence.on_hello();
    }

    pub(crate) fn hello(&self, no_redirect: bool) -> Hello {
        let mut features = ClientFeatures::ROOMS
            | ClientFeatures::EDITS
            | ClientFeatures::ACCOUNTS
            | ClientFeatures::WARNINGS
            | ClientFeatures::DETAILS
            | ClientFeatures::PUSH
            | ClientFeatures::MUST_PAGE
            | ClientFeatures::SECOND_FACTOR
            | self.presence.features();
        features.set(ClientFeatures::INVITATIONS, self.reads_invitations);
        features.set(ClientFeatures::NEWEST_FIRST, self.is_newest_first);
        features.set(ClientFeatures::PUBLIC_ROOMS, self.reads_public_rooms);
        features.set(ClientFeatures::SECURITY_FEED, self.feeds.wants_security);
        features.set(ClientFeatures::READ_ONLY, self.asks_read_only);
        Hello {
            min: wire::VERSION,
            max: wire::VERSION,
            features,
            purpose: Purpose::Chat,
            device: Some(self.identity.device),
            placed: no_redirect,
            cluster: self.identity.cluster,
            events_after: None,
        }
    }

    /// Whether the session can move to a connection that has begun with these frames.
    pub(crate) fn can_continue(&self, hello: &Hello, welcome: &Welcome) -> bool {
        *hello == self.hello(true) && matches!(self.lineage(welcome), Lineage::Same)
    }

    /// Whether the servers are at several sites. `None` if the far ones may be down.
    pub(crate) fn is_far_apart(&self) -> Option<bool> {
        let is_far_apart = self.features.contains(ServerFeatures::FAR_APART);
        let are_all_up = self.cluster_state.live >= self.cluster_state.voters;
        (is_far_apart || are_all_up).then_some(is_far_apart)
    }

    pub(super) fn on_greeting(&mut self, now: u64, message: Reply) {
        match message {
            Reply::Welcome(welcome) => self.on_welcome(now, welcome),
            Reply::Redirect(to) => self.on_redirect(to),
            Reply::SessionRefused { refusal: Refusal::WrongCluster, text, .. } => {
                self.on_other_cluster(&text);
            }
            other => self.on_trouble(other),
        }
    }

    fn on_welcome(&mut self, now: u64, welcome: Welcome) {
        if welcome.version != wire::VERSION {
            return self.fail(ClientError::Refused(Refusal::Version));
        }
        self.out.push_back(Output::CheckKey {
            cluster: welcome.cluster,
            name: welcome.cluster_name.clone(),
        });
        let is_read_only = welcome.features.contains(ServerFeatures::READ_ONLY);
        match self.lineage(&welcome) {
            Lineage::Same => {}
            Lineage::Other { is_from_backup } => {
                let how = if is_from_backup { ", restored from a backup" } else { "" };
                let name = &welcome.cluster_name;
                return self.on_other_cluster(&format!("this is another cluster{how}: {name}"));
            }
            Lineage::Earlier => {
                let text = "this server has old data: its cluster was recovered without it";
                return self.close(None, text);
            }
            // Only a majority can say which of the device's messages are left.
            Lineage::Later { .. } if is_read_only => {
                return self.close(None, "the cluster was restored, and has no majority yet");
            }
            Lineage::Later { is_from_backup } => self.begin_again(is_from_backup, welcome.began_ms),
        }
        self.identity.cluster = Some(welcome.cluster);
        self.identity.generation = Some(welcome.generation);
        self.cluster = welcome.cluster;
        self.cluster_name.clone_from(&welcome.cluster_name);
        self.generation = welcome.generation;
        self.node_id = welcome.node_id;
        self.challenge = welcome.challenge;
        self.features = welcome.features;
        self.is_read_only = is_read_only;
        let description = ClusterDescription {
            cluster: welcome.cluster,
            name: welcome.cluster_name,
            generation: welcome.generation,
            servers: welcome.servers,
        };
        if self.is_restored {
            // Saved only after everything else that follows from the restore.
            self.cluster_to_save = Some(description);
        } else {
            self.out.push_back(Output::SaveCluster(description));
        }
        self.on_cluster(welcome.state);
        self.deadline = now + LOGIN_MS;
        self.authenticate();
    }

    fn lineage(&self, welcome: &Welcome) -> Lineage {
        let Some(own) = self.identity.cluster else { return Lineage::Same };
        if own == welcome.cluster {
            return match welcome.generation.cmp(&self.identity.generation.unwrap_or(1)) {
                Ordering::Less => Lineage::Earlier,
                Ordering::Equal => Lineage::Same,
                Ordering::Greater => Lineage::Later { is_from_backup: false },
            };
        }
        let is_from_backup = welcome.former.contains(&own);
        // A restored cluster may be a mere copy. Its administrator declares it the successor.
        if is_from_backup && welcome.features.contains(ServerFeatures::SUCCEEDS) {
            Lineage::Later { is_from_backup }
        } else {
            Lineage::Other { is_from_backup }
        }
    }

    /// The device belongs to another cluster, and waits for that one.
    fn on_other_cluster(&mut self, text: &str) {
        self.out.push_back(Output::WrongCluster);
        self.close(None, text);
    }

    /// Proves that this connection holds the device's key. Empty if there is none.
    fn signature(&self) -> Bytes {
        let sign = |key: &DeviceKey| key.sign(self.cluster, self.identity.device, &self.challenge);
        self.identity.key.as_ref().map(sign).unwrap_or_default()
    }

    fn factor_input(&self) -> FactorInput {
        let mut input = self.factor.input(self.cluster, &self.challenge);
        if input.device.is_none() && self.recognizes_keys() {
            input.signature = self.signature();
        }
        input
    }

    /// Authenticates with the token if there is one, otherwise with the password.
    fn authenticate(&mut self) {
        self.phase = Phase::Login;
        let account = &self.identity.account;
        let credentials = |password: &String| Credentials {
            name: account.name.clone(),
            password: if self.password_as_given { password.clone() } else { prepared(password) },
            key: self.identity.key.as_ref().map(DeviceKey::public),
            invite: match &account.invite {
                Some(invite) if account.register => invite.clone(),
                _ => String::new(),
            },
            factor: self.factor_input(),
        };
        // A device that has stayed logged in after a reset must still use the link.
        let token = if account.uses_link() { None } else { self.identity.token.as_ref() };
        let message = match (token, &account.password) {
            (Some(token), _) => {
                let signature = self.signature();
                Request::Token { name: account.name.clone(), token: token.clone(), signature }
            }
            (None, _) if self.via.is_some() => {
                return self.fail(ClientError::GoHome { home: self.cluster_name.clone() });
            }
            (None, Some(password)) if account.register => Request::Register(credentials(password)),
            (None, Some(password)) => Request::Login(credentials(password)),
            (None, None) => return self.fail(ClientError::PasswordNeeded),
        };
        self.out.push_back(Output::Send(message));
        let resume = self.resume();
        self.has_resumed_early = self.features.contains(ServerFeatures::EARLY_RESUME)
            && wire::client::encode_request(&resume).len() <= limits::FRAME_BEFORE_LOGIN;
        if self.has_resumed_early {
            self.out.push_back(Output::Send(resume));
        }
    }

    pub(super) fn on_login_message(&mut self, now: u64, message: Reply) {
        match message {
            Reply::Authenticated { user, token, .. } => {
                self.user = user;
                // By the next login with the password, the code would be a wrong guess.
                self.factor = LoginFactor::default();
                if self.identity.account.uses_link() {
                    self.identity.account.register = false;
                }
                if !token.is_empty() {
                    self.identity.token = Some(token.clone());
                    self.out.push_back(Output::SaveToken(Some(token)));
                }
                self.deadline = now + LOGIN_MS;
                self.phase = Phase::Resuming;
                self.room_outcomes.clear();
                if !self.has_resumed_early {
                    self.out.push_back(Output::Send(self.resume()));
                }
            }
            Reply::FactorOffer(offer) => self.offer = Some(offer),
            Reply::SessionRefused { refusal, .. } if self.is_read_only => {
                self.on_unreadable(refusal)
            }
            Reply::SessionRefused { refusal, text, .. } => self.on_refused(refusal, text),
            other => self.on_trouble(other),
        }
    }

    /// A server without a leader may be behind, so its refusal is not final and the token is kept.
    pub(super) fn on_unreadable(&mut self, refusal: Refusal) {
        let why = match refusal {
            Refusal::UnknownDevice | Refusal::BadCredentials => {
                "this device is not logged in there".to_owned()
            }
            other => other.to_string(),
        };
        self.close(None, format!("no majority, and server {} refuses: {why}", self.node_id));
    }

    fn on_refused(&mut self, refusal: Refusal, text: String) {
        let used_token = self.identity.token.is_some() && !self.identity.account.uses_link();
        match refusal {
            // Passwords are never sent through another cluster.
            Refusal::UnknownDevice | Refusal::BadCredentials if self.via.is_some() => {
                self.identity.token = None;
                self.out.push_back(Output::SaveToken(None));
                self.fail(ClientError::GoHome { home: self.cluster_name.clone() });
            }
            Refusal::UnknownDevice | Refusal::BadCredentials if used_token => {
                self.identity.token = None;
                self.out.push_back(Output::SaveToken(None));
                self.authenticate();
            }
            // The user already exists, so this becomes a login.
            Refusal::NameTaken if !used_token && self.identity.account.register => {
                self.identity.account.register = false;
                self.name_was_taken = true;
                self.authenticate();
            }
            Refusal::BadCredentials if !used_token && self.has_another_form() => {
                self.password_as_given = true;
                self.authenticate();
            }
            Refusal::BadCredentials if self.name_was_taken => {
                self.fail(ClientError::Refused(Refusal::NameTaken));
            }
            Refusal::Overloaded => self.close(None, text),
            Refusal::EnrolmentNeeded => {
                let offer = self.offer.take().map(ClientError::EnrolmentNeeded);
                self.fail(offer.unwrap_or_else(|| ClientError::refused(refusal, text)));
            }
            _ => self.fail(ClientError::refused(refusal, text)),
        }
    }

    /// True if the given password differs from its normalized form, which was sent.
    fn has_another_form(&self) -> bool {
        let password = self.identity.account.password.as_ref();
        !self.password_as_given && password.is_some_and(|given| prepared(given) != *given)
    }

    /// Handles all other answers before the login.
    fn on_trouble(&mut self, message: Reply) {
        match message {
            Reply::Busy { retry_after_ms } => {
                self.close(Some(u64::from(retry_after_ms)), "the server is busy");
                self.out.push_back(Output::ServerFull);
            }
            Reply::SessionRefused { refusal: Refusal::Overloaded, text, .. } => {
                self.close(None, text)
            }
            Reply::SessionRefused { refusal, .. } => self.fail(ClientError::Refused(refusal)),
            _ => self.close(None, "the server does not follow the protocol"),
        }
    }

    pub(super) fn fail(&mut self, error: ClientError) {
        self.on_lost();
        self.out.push_back(Output::Failed(error));
    }
}

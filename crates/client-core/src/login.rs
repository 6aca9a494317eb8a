//! Session from the hello to the login: identifies the cluster and authenticates the client.

use super::ClientError;
use super::feeds::FeedTracker;
use super::key::DeviceKey;
use super::session::{Known, Output, Phase, Session};
use rustchat_chat::limits;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::users::password::prepared;
use rustchat_wire as wire;
use rustchat_wire::message::{
    ACCOUNTS, ClientMsg, Credentials, EDITS, Hello, IS_READ_ONLY, Purpose, READ_ONLY, ROOMS,
    SUCCEEDS, ServerMsg, WARNINGS, Welcome,
};

/// Time limit for the answer to the hello, in milliseconds.
const HELLO_MS: u64 = 3000;

impl Session {
    pub(super) fn send_hello(&mut self, now: u64, no_redirect: bool) {
        self.phase = Phase::Hello;
        self.deadline = now + HELLO_MS;
        self.is_read_only = false;
        let read_only = if self.asks_read_only { READ_ONLY } else { 0 };
        let features = ROOMS | EDITS | ACCOUNTS | WARNINGS | self.presence.hello() | read_only;
        let features = features | self.feeds.as_mut().map_or(0, FeedTracker::hello);
        self.out.push_back(Output::Send(ClientMsg::Hello(Hello {
            min: wire::VERSION,
            max: wire::VERSION,
            features,
            purpose: Purpose::Chat,
            device: Some(self.identity.device),
            placed: no_redirect,
            cluster: self.identity.cluster,
            events_after: None,
        })));
    }

    pub(super) fn on_greeting(&mut self, now: u64, message: ServerMsg) {
        match message {
            ServerMsg::Welcome(welcome) => self.on_welcome(now, welcome),
            ServerMsg::Redirect(to) => self.on_redirect(to),
            ServerMsg::Refused { refusal: Refusal::WrongCluster, text, .. } => {
                self.on_other_cluster(&text);
            }
            other => self.on_trouble(other),
        }
    }

    fn on_welcome(&mut self, now: u64, welcome: Welcome) {
        if welcome.version != wire::VERSION {
            return self.fail(ClientError::Refused(Refusal::Version));
        }
        let cluster = welcome.cluster;
        let name = welcome.cluster_name.clone();
        self.out.push_back(Output::Met { cluster, name });
        let known = self.identity.cluster;
        let same = known == Some(welcome.cluster);
        let former = known.is_some_and(|known| !same && welcome.former.contains(&known));
        // A restored cluster replaces the known one only if its administrator has declared it the
        // successor.
        let restored = former && welcome.features & SUCCEEDS != 0;
        if known.is_some() && !same && !restored {
            let how = if former { ", restored from a backup" } else { "" };
            return self.on_other_cluster(&format!(
                "this is another cluster{how}: {}",
                welcome.cluster_name
            ));
        }
        let before = self.identity.generation.unwrap_or(1);
        if same && welcome.generation < before {
            let text = "this server has old data: its cluster was recovered without it";
            return self.close(None, text);
        }
        let is_read_only = welcome.features & IS_READ_ONLY != 0;
        if restored || (same && welcome.generation > before) {
            if is_read_only {
                return self.close(None, "the cluster was restored, and has no majority yet");
            }
            self.begin_again(restored, welcome.began_ms);
        }
        self.identity.cluster = Some(welcome.cluster);
        self.identity.generation = Some(welcome.generation);
        self.cluster = welcome.cluster;
        self.cluster_name.clone_from(&welcome.cluster_name);
        self.generation = welcome.generation;
        self.node_id = welcome.node_id();
        self.challenge = welcome.challenge;
        self.features = welcome.features;
        self.is_read_only = is_read_only;
        let known = Known {
            cluster: welcome.cluster,
            name: welcome.cluster_name,
            generation: welcome.generation,
            servers: welcome.servers,
        };
        if self.restored.is_some() {
            // Saved only after everything else that follows from the restore.
            self.cluster_to_save = Some(known);
        } else {
            self.out.push_back(Output::Known(known));
        }
        self.on_cluster(welcome.state);
        let login_ms = u64::try_from(limits::LOGIN_TIME.as_millis()).unwrap_or(u64::MAX);
        self.deadline = now + login_ms;
        self.authenticate();
    }

    /// The device belongs to another cluster, and waits for that one.
    fn on_other_cluster(&mut self, text: &str) {
        self.out.push_back(Output::Renew);
        self.close(None, text);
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
        };
        let message = match (&self.identity.token, &account.password) {
            (Some(token), _) => {
                let own = &self.identity;
                let sign = |key: &DeviceKey| key.sign(self.cluster, own.device, &self.challenge);
                let signature = own.key.as_ref().map(sign).unwrap_or_default();
                ClientMsg::Token { name: account.name.clone(), token: token.clone(), signature }
            }
            (None, _) if self.via.is_some() => {
                return self.fail(ClientError::GoHome { home: self.cluster_name.clone() });
            }
            (None, Some(password)) if account.register => {
                ClientMsg::Register(credentials(password))
            }
            (None, Some(password)) => ClientMsg::Login(credentials(password)),
            (None, None) => return self.fail(ClientError::PasswordNeeded),
        };
        self.out.push_back(Output::Send(message));
    }

    pub(super) fn on_login_message(&mut self, now: u64, message: ServerMsg) {
        match message {
            ServerMsg::Authenticated { user, token, .. } => {
                self.user = user;
                if !token.is_empty() {
                    self.identity.token = Some(token.clone());
                    self.out.push_back(Output::Token(Some(token)));
                }
                let login_ms = u64::try_from(limits::LOGIN_TIME.as_millis()).unwrap_or(u64::MAX);
                self.deadline = now + login_ms;
                self.resume();
            }
            ServerMsg::Refused { refusal, .. } if self.is_read_only => self.on_unreadable(refusal),
            ServerMsg::Refused { refusal, text, .. } => self.on_refused(refusal, text),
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
        let used_token = self.identity.token.is_some();
        match refusal {
            // Passwords are never sent through another cluster.
            Refusal::UnknownDevice | Refusal::BadCredentials if self.via.is_some() => {
                self.identity.token = None;
                self.out.push_back(Output::Token(None));
                self.fail(ClientError::GoHome { home: self.cluster_name.clone() });
            }
            Refusal::UnknownDevice | Refusal::BadCredentials if used_token => {
                self.identity.token = None;
                self.out.push_back(Output::Token(None));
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
            _ => self.fail(ClientError::Refused(refusal)),
        }
    }

    /// True if the given password differs from its normalized form, which was sent.
    fn has_another_form(&self) -> bool {
        let password = self.identity.account.password.as_ref();
        !self.password_as_given && password.is_some_and(|given| prepared(given) != *given)
    }

    /// Handles all other answers before the login.
    fn on_trouble(&mut self, message: ServerMsg) {
        match message {
            ServerMsg::Busy { retry_after_ms } => {
                self.close(Some(u64::from(retry_after_ms)), "the server is busy");
                self.out.push_back(Output::Crowded);
            }
            ServerMsg::Refused { refusal: Refusal::Overloaded, text, .. } => self.close(None, text),
            ServerMsg::Refused { refusal, .. } => self.fail(ClientError::Refused(refusal)),
            _ => self.close(None, "the server does not follow the protocol"),
        }
    }

    pub(super) fn fail(&mut self, error: ClientError) {
        self.on_lost();
        self.out.push_back(Output::Failed(error));
    }
}

//! A connection up to the welcome: capabilities, nick, and the login by SASL, `PASS` or `REGISTER`.

use super::{Action, Refusable, Translator, View};
use crate::capabilities::Capabilities;
use crate::identity::Identity;
use crate::input::Message;
use crate::line::Line;
use crate::model::command::{ProfileChange, Step, Waiting};
use crate::model::login::{Attempt, Method, UserLine};
use crate::model::replay::split_username;
use crate::model::update::Update;
use crate::names;
use crate::numeric::*;
use crate::text::pieces;
use crate::token::DeviceToken;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{DeviceId, UserId};
use rustchat_chat::messages::send_numbers::password_devices;
use rustchat_chat::name::UserName;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::state::State;
use rustchat_chat::users::password::prepared;
use rustchat_wire::VERSION;
use rustchat_wire::message::{ClientFeatures, Credentials, Hello, Purpose, Request};

/// A SASL response comes in pieces of this length; a shorter one is the last.
const SASL_PIECE: usize = 400;
/// Enough for two names and the longest password in base64.
const SASL_BYTES: usize = 4 * SASL_PIECE;
/// Refused logins after which the connection is closed. Each costs a quorum read.
const ATTEMPTS: u8 = 3;
const ACCOUNT_REQUIRED: &str =
    "log in by SASL PLAIN or a server password: `rustchat irc add NAME` prints the settings";

impl Translator {
    pub(super) fn on_cap(&mut self, view: View<'_>, message: &Message) -> Refusable {
        let subcommand = message.param(0).to_ascii_uppercase();
        let list = message.param(1);
        match subcommand.as_str() {
            "LS" => {
                let with_values = list.parse::<u32>().is_ok_and(|version| version >= 302);
                self.list_capabilities(&Capabilities::offered(with_values, self.offers_push(view)));
            }
            "LIST" => self.reply("CAP", &["LIST"], &self.caps.names()),
            "REQ" => {
                let granted = self.caps.requested(list);
                let granted = granted.filter(|caps| !caps.has_push() || self.offers_push(view));
                let had_push = self.caps.has_push();
                self.caps = granted.unwrap_or(self.caps);
                self.reply("CAP", &[if granted.is_some() { "ACK" } else { "NAK" }], list);
                if self.login.is_none() {
                    self.subscribe();
                    if !had_push {
                        self.announce_push_key(view);
                    }
                }
            }
            "END" => {}
            other => return Err(self.numeric(ERR_INVALIDCAPCMD, &[other], "Unknown CAP command")),
        }
        if subcommand != "LIST"
            && let Some(login) = &mut self.login
        {
            login.negotiating = subcommand != "END";
        }
        Ok(())
    }

    /// The list needs several lines only with a very long name of the server.
    fn list_capabilities(&mut self, list: &str) {
        let max_bytes = self.addressed("CAP").params(&["LS", "*"]).capacity();
        let mut parts = pieces(list, max_bytes).peekable();
        while let Some(part) = parts.next() {
            let params: &[&str] = if parts.peek().is_some() { &["LS", "*"] } else { &["LS"] };
            self.reply("CAP", params, part.trim_end());
        }
    }

    /// Before the welcome any valid nick is accepted. The welcome gives the client its real one.
    pub(super) fn on_nick(&mut self, state: &State, nick: &str) -> Refusable {
        if self.login.is_none() {
            let text = "Your nick is the name of your account: an administrator can rename it";
            return match names::find_user(state, nick) {
                Some(user) if user == self.user => Ok(()),
                Some(_) => Err(self.numeric(ERR_NICKNAMEINUSE, &[nick], text)),
                None => Err(self.fail_or_notice(&["NICK", "NICK_IS_ACCOUNT", nick], text)),
            };
        }
        let is_allowed = |c: char| c.is_alphanumeric() || "._-[]{}\\|^`".contains(c);
        if nick.len() > UserName::MAX || !nick.chars().all(is_allowed) {
            return Err(self.numeric(
                ERR_ERRONEUSNICKNAME,
                &[nick],
                "Use the name of your account",
            ));
        }
        nick.clone_into(&mut self.nick);
        Ok(())
    }

    pub(super) fn on_pass_or_user(&mut self, message: &Message) -> Refusable {
        match &mut self.login {
            // Some clients send a password with spaces without the colon.
            Some(login) if message.command == "PASS" => login.pass = Some(message.params.join(" ")),
            Some(login) => {
                let (username, replay_limit) = split_username(message.param(0));
                let username = username.to_owned();
                login.user = Some(UserLine { username, real_name: message.param(3).to_owned() });
                self.set_replay_limit(replay_limit);
            }
            None => return Err(self.numeric(ERR_ALREADYREGISTERED, &[], "You are logged in")),
        }
        Ok(())
    }

    pub(super) fn on_authenticate(&mut self, view: View<'_>, data: &str) -> Refusable {
        let Some(login) = self.login.as_mut().filter(|login| login.account.is_none()) else {
            let code = if self.login.is_some() { ERR_SASLALREADY } else { ERR_ALREADYREGISTERED };
            return Err(self.numeric(code, &[], "You are logged in"));
        };
        match login.sasl.take() {
            _ if data == "*" => self.reply(ERR_SASLABORTED, &[], "SASL was aborted"),
            _ if data.len() > SASL_PIECE => self.reply(ERR_SASLTOOLONG, &[], "Too long for SASL"),
            None if data.eq_ignore_ascii_case("PLAIN") => {
                login.sasl = Some(String::new());
                self.out.reply(Line::bare("AUTHENTICATE").param("+"));
            }
            None => {
                self.reply(RPL_SASLMECHS, &["PLAIN"], "is the only SASL mechanism");
                self.reply(ERR_SASLFAIL, &[], "Use SASL PLAIN");
            }
            Some(so_far) if so_far.len() >= SASL_BYTES => {
                self.reply(ERR_SASLFAIL, &[], "The password is too long");
            }
            Some(so_far) if data.len() == SASL_PIECE => login.sasl = Some(so_far + data),
            Some(so_far) => match sasl_plain(&(so_far + if data == "+" { "" } else { data })) {
                Some((name, secret)) => self.log_in(view.state, Method::Sasl, &name, &secret),
                None => self.reply(ERR_SASLFAIL, &[], "Send one name and its token or password"),
            },
        }
        Ok(())
    }

    pub(super) fn on_register(&mut self, message: &Message) -> Refusable {
        let name = if message.param(0) == "*" { self.nick.as_str() } else { message.param(0) };
        let refusal = |code: &str, text: &str| Err(self.fail(&["REGISTER", code, name], text));
        if self.nick == "*" {
            return refusal("NEED_NICK", "Send NICK first");
        }
        if !name.eq_ignore_ascii_case(&self.nick) {
            return refusal("ACCOUNT_NAME_MUST_BE_NICK", "The account gets the name of your nick");
        }
        let Some(login) = self.login.as_ref().filter(|login| login.account.is_none()) else {
            return refusal("ALREADY_AUTHENTICATED", "You are logged in");
        };
        let name = name.to_owned();
        let secret = message.param(2).to_owned();
        let attempt = Attempt { method: Method::Register, name, secret, token: None };
        self.begin_attempt(login.new_device, attempt);
        Ok(())
    }

    /// Logs in with `PASS`, or welcomes the client, once it has sent everything.
    pub(super) fn continue_login(&mut self, view: View<'_>) {
        let is_ready = self.nick != "*" && self.waiting.is_none();
        let login = self.login.as_mut().filter(|login| is_ready && !login.negotiating);
        let Some(login) = login else { return };
        let Some(user) = login.user.clone() else { return };
        let account = login.account.take();
        let pass = login.pass.take();
        if login.sasl.take().is_some() {
            self.reply(ERR_SASLABORTED, &[], "SASL was aborted");
        }
        if let Some(account) = account {
            if !account.eq_ignore_ascii_case(&self.nick) {
                self.nick = account;
            }
            self.login = None;
            self.waiting = Some(Waiting::Session);
            self.updates.push_back(Update::Welcome);
            self.then(Step::Profile(ProfileChange::Login(user)));
        } else if let Some(pass) = pass {
            let username = user.username;
            let exists = |name: &str| names::find_user(view.state, name).is_some();
            let own =
                if !exists(&self.nick) && exists(&username) { username } else { self.nick.clone() };
            let named = pass.split_once(':').filter(|(name, _)| *name == own || exists(name));
            let (name, secret) = named.unwrap_or((&own, &pass));
            self.log_in(view.state, Method::Pass, name, secret);
        } else {
            self.reply(ERR_PASSWDMISMATCH, &[], "You need an account");
            self.close(ACCOUNT_REQUIRED);
        }
    }

    fn log_in(&mut self, state: &State, method: Method, name: &str, secret: &str) {
        let token = DeviceToken::parse(secret);
        let device = token.as_ref().map_or_else(|| self.password_device(state, name), |t| t.device);
        // A token names its user, so it keeps working after a rename.
        let owner = token.as_ref().and_then(|_| state.device(device));
        let name = owner.map_or_else(|| name.to_ascii_lowercase(), |d| state.name_of(d.row.user));
        self.begin_attempt(device, Attempt { method, name, secret: secret.to_owned(), token });
    }

    /// The user's password device with the oldest last login, and a free one if there is any. A
    /// known one comes first, so that reconnections do not lengthen the list of devices.
    fn password_device(&self, state: &State, name: &str) -> DeviceId {
        let user = UserName::fold(name).ok().and_then(|name| state.user_named(&name));
        let devices = user.into_iter().flat_map(password_devices);
        let seen_at_ms = |id| state.device(id).map(|device| device.row.seen_at_ms);
        let is_new = |id| {
            state.supports(Feature::SecondFactor)
                && state.device(id).is_none_or(|device| device.row.revoked)
        };
        let must_enrol = user.is_some_and(|user| state.must_enrol(user));
        let oldest = devices.min_by_key(|&id| {
            let would_be_rejected = must_enrol && is_new(id);
            (would_be_rejected, state.may_be_connected(id), is_new(id), seen_at_ms(id))
        });
        oldest.or(self.login.as_ref().map(|login| login.new_device)).unwrap_or_default()
    }

    /// Begins a password login again if another one has taken its device meanwhile, and a free one
    /// is left. Returns whether it did.
    pub fn avoid_taken_device(&mut self, state: &State) -> bool {
        let attempt = self.login.as_ref().and_then(|login| login.attempt.as_ref());
        let Some(Attempt { method: Method::Sasl | Method::Pass, token: None, name, .. }) = attempt
        else {
            return false;
        };
        let device = self.password_device(state, name);
        if !state.may_be_connected(self.device) || state.may_be_connected(device) {
            return false;
        }
        let attempt = self.login.as_mut().and_then(|login| login.attempt.take());
        attempt.into_iter().for_each(|attempt| self.begin_attempt(device, attempt));
        true
    }

    fn begin_attempt(&mut self, device: DeviceId, attempt: Attempt) {
        let Some(login) = &mut self.login else { return };
        login.attempt = Some(attempt);
        self.device = device;
        self.waiting = Some(Waiting::Session);
        self.actions.push(Action::NewSession);
        self.send(Request::Hello(Hello {
            min: VERSION,
            max: VERSION,
            features: ClientFeatures::ROOMS
                | ClientFeatures::EDITS
                | ClientFeatures::ACCOUNTS
                | ClientFeatures::PUSH
                | ClientFeatures::MUST_PAGE
                | ClientFeatures::SECURITY_FEED
                | ClientFeatures::WARNINGS,
            purpose: Purpose::Chat,
            device: Some(device),
            // IRC clients follow no redirects.
            placed: true,
            cluster: None,
            events_after: None,
        }));
    }

    /// Continues an attempt after the session has accepted the hello.
    pub(super) fn send_credentials(&mut self) {
        let attempt = self.login.as_ref().and_then(|login| login.attempt.as_ref());
        let Some(Attempt { method, name, secret, token }) = attempt else { return };
        let name = name.clone();
        let password = prepared(secret);
        let credentials = Credentials { name: name.clone(), password, ..Credentials::default() };
        let message = match token.as_ref().map(|token| Bytes::copy_from_slice(&token.secret)) {
            Some(token) => Request::Token { name, token, signature: Bytes::new() },
            None if *method == Method::Register => Request::Register(credentials),
            None => Request::Login(credentials),
        };
        self.send(message);
    }

    pub(super) fn on_authenticated(&mut self, view: View<'_>, user: UserId, name: &str) {
        let Some(login) = &mut self.login else { return };
        let Some(Attempt { method, .. }) = login.attempt.take() else { return };
        login.account = Some(name.to_owned());
        self.user = user;
        self.waiting = None;
        if method == Method::Register {
            let success = Line::new(&self.server, "REGISTER").params(&["SUCCESS", name]);
            self.out.reply(success.text("The account was created"));
        }
        if method != Method::Pass {
            let text = format!("You are logged in as {name}");
            self.reply(RPL_LOGGEDIN, &[&Identity::of(view.state, user).source(), name], &text);
        }
        if method == Method::Sasl {
            self.reply(RPL_SASLSUCCESS, &[], "SASL authentication succeeded");
        }
        self.continue_login(view);
    }

    pub(super) fn on_login_refused(&mut self, state: &State, refusal: Refusal, why: &str) {
        let Some(login) = &mut self.login else { return };
        let Some(attempt) = login.attempt.take() else { return };
        if attempt.token.is_some() && state.device(self.device).is_none() {
            // A generated password can look like a token.
            let device = self.password_device(state, &attempt.name);
            return self.begin_attempt(device, Attempt { token: None, ..attempt });
        }
        login.refused += 1;
        let is_last = login.refused >= ATTEMPTS || attempt.method == Method::Pass;
        let why = match refusal {
            Refusal::UnknownDevice => {
                "this token was revoked: get a new one with `rustchat irc add`"
            }
            _ => why,
        };
        self.waiting = None;
        match attempt.method {
            Method::Sasl => self.reply(ERR_SASLFAIL, &[], why),
            Method::Pass => self.reply(ERR_PASSWDMISMATCH, &[], why),
            Method::Register => {
                let code = match refusal {
                    Refusal::NameTaken => "ACCOUNT_EXISTS",
                    Refusal::NameInvalid => "BAD_ACCOUNT_NAME",
                    // The second one stands for the refusals of the login policy.
                    Refusal::BadCredentials | Refusal::Version => "UNACCEPTABLE_PASSWORD",
                    _ => "TEMPORARILY_UNAVAILABLE",
                };
                self.out.reply(self.fail(&["REGISTER", code, &attempt.name], why));
            }
        }
        if is_last {
            self.close(why);
        }
    }
}

/// The name and the secret of a SASL PLAIN response (RFC 4616). Nobody may act as another user.
fn sasl_plain(encoded: &str) -> Option<(String, String)> {
    let decoded = String::from_utf8(STANDARD.decode(encoded).ok()?).ok()?;
    let [role, name, secret] = decoded.split('\0').collect::<Vec<_>>()[..] else { return None };
    (role.is_empty() || role.eq_ignore_ascii_case(name)).then(|| (name.into(), secret.into()))
}

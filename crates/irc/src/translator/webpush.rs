//! `WEBPUSH`: the push subscription of the client's device.

use super::{Refusable, Translator, View};
use crate::input::{Message, tag_value};
use crate::line::Line;
use crate::model::command::{PushRequest, REQUEST, Waiting};
use crate::model::push_key::AnnouncedKey;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use rustchat_chat::command::Attribute;
use rustchat_chat::push::{Endpoint, PushKind, Secret};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::state::State;
use rustchat_wire::message::Request;

const USAGE: &str = "Usage: WEBPUSH REGISTER <endpoint> <keys>, or WEBPUSH UNREGISTER <endpoint>";
const ONLY_TOKENS: &str =
    "Push needs a token instead of your password: run `rustchat irc add NAME`";

const KEY_ROTATED: &str = "The server's VAPID key has changed: reconnect, and subscribe again";

/// A key that is missing or unreadable stays empty, which the session refuses.
fn endpoint(url: &str, keys: &str) -> Endpoint {
    // Goguma pads its keys, and browsers do not.
    let key = |name| URL_SAFE_NO_PAD.decode(tag_value(keys, name)?.trim_end_matches('=')).ok();
    Endpoint {
        kind: PushKind::Irc,
        url: Secret(url.to_owned()),
        public_key: key("p256dh").unwrap_or_default(),
        auth: Secret(key("auth").unwrap_or_default()),
        page: String::new(),
        with_text: true,
    }
}

impl Translator {
    /// Password logins take turns with their devices, so they would replace each other's endpoints.
    fn has_token(&self, state: &State) -> bool {
        state.device(self.device).is_some_and(|device| device.row.token.is_some())
    }

    /// An app with this capability stops polling, so it is offered only where push can work.
    pub(super) fn offers_push(&self, view: View<'_>) -> bool {
        (self.login.is_some() || self.has_token(view.state)) && (view.push_key)().is_some()
    }

    /// Takes the capability back from a client that has logged in with a password.
    pub(super) fn withdraw_push(&mut self, state: &State) {
        if self.caps.has_push() && !self.has_token(state) {
            let withdrawn = self.caps.take_push();
            self.reply("CAP", &["DEL"], &withdrawn.names());
            self.notice(ONLY_TOKENS);
        }
    }

    /// The token for `RPL_ISUPPORT`.
    pub(super) fn vapid(&mut self, view: View<'_>) -> Option<String> {
        if !self.caps.has_push() {
            return None;
        }
        if self.push_key.is_none() {
            let number = view.state.meta().push.key_number;
            self.push_key = Some(Box::new(AnnouncedKey { number, public: (view.push_key)()? }));
        }
        Some(format!("VAPID={}", URL_SAFE_NO_PAD.encode(&self.push_key.as_ref()?.public)))
    }

    /// Whether a new endpoint of this client would be bound to a key that has been replaced.
    fn has_old_push_key(&self, state: &State) -> bool {
        self.push_key.as_ref().is_some_and(|key| key.number != state.meta().push.key_number)
    }

    pub(super) fn on_webpush(&mut self, state: &State, message: &Message) -> Refusable {
        let subcommand = message.param(0).to_ascii_uppercase();
        let request = PushRequest { subcommand, url: message.param(1).to_owned() };
        let fail = |code: &str, why: &str| Err(self.push_failure(&request, code, why));
        if request.url.len() > self.push_echo(&request).capacity() {
            return fail("INVALID_PARAMS", "The endpoint is too long: use another push service");
        }
        let old = state.subscription(self.device).map(|(_, old)| &old.endpoint);
        let is_registered = old.is_some_and(|old| old.url.0 == request.url);
        let change = match (request.subcommand.as_str(), message.params.len()) {
            ("REGISTER", 3) if !self.has_token(state) => return fail("FORBIDDEN", ONLY_TOKENS),
            ("REGISTER", 3) if !is_registered && self.has_old_push_key(state) => {
                return fail("FORBIDDEN", KEY_ROTATED);
            }
            ("REGISTER", 3) => {
                let new = endpoint(&request.url, message.param(2));
                // Apps register at each login, and give up their endpoint if that fails.
                (old != Some(&new)).then_some(Attribute::Subscribe(new))
            }
            ("UNREGISTER", 2) => {
                is_registered.then_some(Attribute::Unsubscribe { device: self.device })
            }
            _ => return fail("INVALID_PARAMS", USAGE),
        };
        match (change, self.refusal_in_outage()) {
            (None, _) => self.on_push_changed(&request, Ok(())),
            (Some(_), Some(why)) => self.on_push_changed(&request, Err((Refusal::NoMajority, why))),
            (Some(attribute), None) => {
                self.send(Request::SetAttribute { request: REQUEST, attribute });
                self.waiting = Some(Waiting::Push(request));
            }
        }
        Ok(())
    }

    pub(super) fn on_push_changed(
        &mut self,
        request: &PushRequest,
        result: Result<(), (Refusal, String)>,
    ) {
        let Err((refusal, why)) = result else {
            return self.out.reply(self.push_echo(request).text(&request.url));
        };
        let code = match refusal {
            Refusal::EndpointInvalid => "INVALID_PARAMS",
            Refusal::PushOff | Refusal::PushHost => "FORBIDDEN",
            Refusal::TooManySubscriptions => "MAX_REGISTRATIONS",
            _ => "INTERNAL_ERROR",
        };
        self.out.reply(self.push_failure(request, code, &why));
    }

    /// The answer without the endpoint, which clients compare with their own.
    fn push_echo(&self, request: &PushRequest) -> Line {
        Line::new(&self.server, "WEBPUSH").param(&request.subcommand)
    }

    fn push_failure(&self, request: &PushRequest, code: &str, why: &str) -> Line {
        self.fail(&["WEBPUSH", code, &request.subcommand, &request.url], why)
    }
}

//! Encodes a notice in the form that the device's kind of push needs.

use super::job::Job;
use super::notice::{Content, LIFETIME, Notice};
use super::receipt;
use super::words::{Words, others_waiting};
use rustchat_chat::feature::Feature;
use rustchat_chat::messages::Body;
use rustchat_chat::push::{Endpoint, Occasion, PushKind, Status, Urgency};
use rustchat_chat::state::State;
use rustchat_irc::push as irc;
use rustchat_net::push::{NtfyButton, NtfyMessage, PAYLOAD_BYTES};
use serde_json::json;
use std::time::Duration;

/// Of tests and repeats. A phone that comes back online shall not ring once for each missed round.
const SHORT_LIFETIME: Duration = Duration::from_secs(120);

#[derive(Debug)]
pub(super) enum Payload {
    Web { plaintext: Vec<u8>, ttl: Duration },
    Ntfy(NtfyMessage),
}

/// The parts of a push that all kinds share.
struct Notification<'a> {
    occasion: Occasion,
    words: Words,
    /// The web UI's origin; may be empty.
    origin: &'a str,
    /// The token that confirms a drill.
    confirmation: Option<String>,
}

/// `None` if the subscription or the urgent message is gone.
pub(super) fn compose(
    state: &State,
    job: &Job,
    notice: &Notice,
    now_ms: u64,
) -> Option<(Endpoint, Payload)> {
    let (_, subscription) =
        state.subscription(job.device).filter(|(_, it)| it.since_ms == job.since_ms)?;
    let endpoint = &subscription.endpoint;
    let occasion = notice.due.occasion;
    let quoted = match &notice.content {
        Content::Message(run) if endpoint.with_text => Some(run),
        _ => None,
    };
    let mut push = Notification {
        occasion,
        words: Words::of(state, notice, endpoint.with_text, quoted)?,
        origin: endpoint.page.trim_end_matches('/'),
        confirmation: None,
    };
    push.add_drill_proof(state, job);
    let is_first = match occasion {
        Occasion::Urgent { conversation, seq, .. } => {
            subscription.rung_round(conversation, seq) == 0
        }
        Occasion::Test { .. } => false,
        Occasion::Unread { .. }
        | Occasion::Unanswered { .. }
        | Occasion::Withdrawn { .. }
        | Occasion::Caution { .. } => true,
    };
    let plaintext = match (endpoint.kind, quoted) {
        (PushKind::Ntfy, _) => return Some((endpoint.clone(), Payload::Ntfy(push.for_ntfy()))),
        (PushKind::Web, _) => push.for_browsers(match occasion {
            Occasion::Urgent { .. } | Occasion::Test { .. } => {
                receipt::token(state, job.report(occasion, Status::Shown))
            }
            _ => None,
        }),
        // An app may drop a push whose message ID it knows, so a drill's code goes into a notice.
        // So does a caution.
        (PushKind::Irc, Some(run))
            if push.confirmation.is_none() && !matches!(occasion, Occasion::Caution { .. }) =>
        {
            let body = with_prefix(run.bodies.first()?, &others_waiting(state, notice));
            irc::message(state, notice.user, run, run.first_seq, &body)
        }
        (PushKind::Irc, _) => {
            let Words { title, body, .. } = push.words;
            irc::notice(state, notice.user, &format!("{title}: {body}"), now_ms)
        }
    };
    let ttl = if is_first { LIFETIME } else { SHORT_LIFETIME };
    Some((endpoint.clone(), Payload::Web { plaintext, ttl }))
}

/// Inserts a prefix into a message's text, after any marker.
fn with_prefix(body: &Body, prefix: &str) -> Body {
    let text = String::from_utf8_lossy(body.data());
    let (urgency, text) = Urgency::split(&text);
    Body::text([urgency.map_or("", Urgency::marker), prefix, text].concat())
}

impl Notification<'_> {
    /// Gives a drill the code and the token that only this device's push contains.
    fn add_drill_proof(&mut self, state: &State, job: &Job) {
        if let Occasion::Urgent { conversation, seq, .. } = self.occasion
            && let Some(drill) = state.urgent(conversation, seq).filter(|urgent| urgent.is_drill)
            && state.supports(Feature::Paging)
        {
            let code = state.drill_code(drill, job.device);
            self.words.body =
                format!("This is a drill. To confirm it in any conversation, send: ack {code}");
            self.confirmation = receipt::token(state, job.report(self.occasion, Status::Confirmed));
        }
    }

    /// The URL that a tap opens. The service worker uses only its fragment. Safari and ntfy open
    /// the whole URL, so for a drill it leads to the confirmation page.
    fn url(&self) -> String {
        let origin = self.origin;
        let path = self.words.link.map_or_else(|| "/".to_owned(), |link| link.url(Some("")));
        match &self.confirmation {
            Some(token) => {
                let fragment = path.trim_start_matches('/');
                format!("{origin}{}?{token}{fragment}", receipt::CONFIRM_PATH)
            }
            None => format!("{origin}{path}"),
        }
    }

    const fn is_urgent(&self) -> bool {
        matches!(self.occasion, Occasion::Urgent { .. } | Occasion::Unanswered { .. })
    }

    /// Safari shows this form without a script.
    fn for_browsers(self, receipt: Option<String>) -> Vec<u8> {
        let is_silent = matches!(self.occasion, Occasion::Withdrawn { .. });
        let mut payload = json!({
            "web_push": 8030,
            "notification": {
                "title": self.words.title,
                "navigate": self.url(),
                "tag": self.words.tag,
                "renotify": !is_silent,
                "requireInteraction": self.is_urgent(),
                "data": {},
            },
        });
        if is_silent {
            payload["notification"]["silent"] = json!(true);
        }
        if let Some(token) = self.confirmation {
            payload["notification"]["data"]["confirm"] = json!(token);
        }
        if let Some(receipt) = receipt {
            payload["notification"]["data"]["receipt"] = json!(receipt);
            // Otherwise Safari does not run the worker. Its versions differ on the flag's place.
            payload["mutable"] = json!(true);
            payload["notification"]["mutable"] = json!(true);
        }
        let mut body = self.words.body;
        // Escapes may double the length of the text.
        loop {
            payload["notification"]["body"] = json!(body);
            let bytes = payload.to_string().into_bytes();
            if bytes.len() <= PAYLOAD_BYTES || body.is_empty() {
                return bytes;
            }
            body.truncate(body.floor_char_boundary(body.len() / 2));
        }
    }

    fn for_ntfy(self) -> NtfyMessage {
        // Only a repeated request replaces its twin, since a replacement may be silent.
        let sequence_id = match self.occasion {
            Occasion::Urgent { round, .. } => format!("{}-{round}", self.words.tag),
            Occasion::Unanswered { .. } | Occasion::Withdrawn { .. } | Occasion::Caution { .. } => {
                self.words.tag.clone()
            }
            Occasion::Test { at_ms } => format!("test-{at_ms}"),
            Occasion::Unread { conversation, upto } => {
                format!("unread-{}-{}", conversation.0, upto.0)
            }
        };
        let has_web_ui = !self.origin.is_empty();
        NtfyMessage {
            click: has_web_ui.then(|| self.url()),
            is_urgent: self.is_urgent(),
            button: self.confirmation.filter(|_| has_web_ui).map(|token| NtfyButton {
                label: "Confirm",
                url: format!("{}{}", self.origin, receipt::PATH),
                body: token,
            }),
            title: self.words.title,
            message: self.words.body,
            sequence_id,
        }
    }
}

//! Puts a notice into words, in the form that the device's kind of push needs.

use super::job::Job;
use super::notice::{Content, LIFETIME, Notice};
use super::receipt;
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::messages::Run;
use rustchat_chat::push::{Endpoint, Occasion, PushKind, Status, Urgency};
use rustchat_chat::state::State;
use rustchat_chat::text::message_link::MessageLink;
use rustchat_chat::text::{markup, printable_lines};
use rustchat_irc::push as irc;
use rustchat_net::push::{NtfyMessage, PAYLOAD_BYTES};
use serde_json::json;
use std::time::Duration;

/// A locked screen shows less.
const EXCERPT_BYTES: usize = 600;
/// Of tests and repeats. A phone that comes back online shall not ring once for each missed round.
const SHORT_LIFETIME: Duration = Duration::from_secs(120);

#[derive(Debug)]
pub(super) enum Payload {
    Web { plaintext: Vec<u8>, ttl: Duration },
    Ntfy(NtfyMessage),
}

struct Words {
    title: String,
    body: String,
    link: Option<MessageLink>,
    /// The page gives its own notifications the same tags, so that they merge.
    tag: String,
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
    let words = Words::of(state, notice, endpoint.with_text, quoted)?;
    let is_first = match occasion {
        Occasion::Urgent { conversation, seq, .. } => {
            subscription.rung_round(conversation, seq) == 0
        }
        Occasion::Test { .. } => false,
        Occasion::Unread { .. } => true,
    };
    let plaintext = match (endpoint.kind, quoted) {
        (PushKind::Ntfy, _) => {
            return Some((
                endpoint.clone(),
                Payload::Ntfy(words.for_ntfy(&endpoint.page, occasion)),
            ));
        }
        (PushKind::Web, _) => {
            let receipt = match occasion {
                Occasion::Unread { .. } => None,
                _ => receipt::token(state, job.report(occasion, Status::Shown)),
            };
            words.for_browsers(&endpoint.page, occasion, receipt)
        }
        (PushKind::Irc, Some(run)) => {
            irc::message(state, notice.user, run, run.first_seq, run.bodies.first()?)
        }
        (PushKind::Irc, None) => {
            irc::notice(state, notice.user, &format!("{}: {}", words.title, words.body), now_ms)
        }
    };
    let ttl = if is_first { LIFETIME } else { SHORT_LIFETIME };
    Some((endpoint.clone(), Payload::Web { plaintext, ttl }))
}

impl Words {
    fn of(state: &State, notice: &Notice, with_names: bool, quoted: Option<&Run>) -> Option<Self> {
        let title = |id, sender| {
            let named = with_names.then(|| place(state, id, sender)).flatten();
            named.unwrap_or_else(|| "rustchat".to_owned())
        };
        let body =
            |otherwise: &str| quoted.and_then(excerpt).unwrap_or_else(|| otherwise.to_owned());
        Some(match notice.due.occasion {
            Occasion::Test { .. } => Self {
                title: "rustchat test".to_owned(),
                body: "Push notifications reach this device.".to_owned(),
                link: None,
                tag: "test".to_owned(),
            },
            Occasion::Urgent { conversation, seq, .. } => {
                let urgent = notice.page?;
                let sender =
                    state.device(urgent.message.device).map(|it| state.name_of(it.row.user));
                let (label, otherwise) = if urgent.is_drill {
                    ("DRILL", "This is a drill. Open the chat and acknowledge it.")
                } else {
                    ("URGENT", "Open the chat and acknowledge the message.")
                };
                Self {
                    title: format!("{label}: {}", title(conversation, sender)),
                    body: body(otherwise),
                    link: Some(MessageLink {
                        message: urgent.message,
                        conversation: Some(conversation),
                    }),
                    tag: format!("urgent-{}-{}", conversation.0, seq.0),
                }
            }
            Occasion::Unread { conversation, .. } => {
                let other = other_member(state, notice.user, conversation);
                let sender = match other {
                    Some(other) => Some(state.name_of(other)),
                    None => quoted.map(|run| sender_name(state, run)),
                };
                let link = match &notice.content {
                    Content::Message(run) => {
                        Some(MessageLink { message: run.id(0), conversation: Some(conversation) })
                    }
                    Content::NoText | Content::Nothing => None,
                };
                let tag = match other {
                    Some(other) => format!("user-{}-{}", other.cluster, other.number),
                    None => format!("room-{}", conversation.0),
                };
                Self {
                    title: title(conversation, sender),
                    body: body("You have a new message."),
                    link,
                    tag,
                }
            }
        })
    }

    fn url(&self, page: &str) -> String {
        let page = page.trim_end_matches('/');
        self.link.map_or_else(|| format!("{page}/"), |link| link.url(Some(page)))
    }

    /// Safari shows this form without a script.
    fn for_browsers(mut self, page: &str, occasion: Occasion, receipt: Option<String>) -> Vec<u8> {
        let mut payload = json!({
            "web_push": 8030,
            "notification": {
                "title": self.title,
                "navigate": self.url(page),
                "tag": self.tag,
                "renotify": true,
                "requireInteraction": matches!(occasion, Occasion::Urgent { .. }),
                "data": {},
            },
        });
        if let Some(receipt) = receipt {
            payload["notification"]["data"]["receipt"] = json!(receipt);
            // Otherwise Safari does not run the worker. Its versions differ on the flag's place.
            payload["mutable"] = json!(true);
            payload["notification"]["mutable"] = json!(true);
        }
        // Escapes may double the length of the text.
        loop {
            payload["notification"]["body"] = json!(self.body);
            let bytes = payload.to_string().into_bytes();
            if bytes.len() <= PAYLOAD_BYTES || self.body.is_empty() {
                return bytes;
            }
            self.body.truncate(self.body.floor_char_boundary(self.body.len() / 2));
        }
    }

    fn for_ntfy(self, page: &str, occasion: Occasion) -> NtfyMessage {
        // Only a repeated request replaces its twin, since a replacement may be silent.
        let sequence_id = match occasion {
            Occasion::Urgent { round, .. } => format!("{}-{round}", self.tag),
            Occasion::Test { at_ms } => format!("test-{at_ms}"),
            Occasion::Unread { conversation, upto } => {
                format!("unread-{}-{}", conversation.0, upto.0)
            }
        };
        NtfyMessage {
            click: (!page.is_empty()).then(|| self.url(page)),
            title: self.title,
            message: self.body,
            sequence_id,
            button: None,
            is_urgent: matches!(occasion, Occasion::Urgent { .. }),
        }
    }
}

fn other_member(state: &State, user: UserId, id: ConversationId) -> Option<UserId> {
    state.conversation(id)?.row.members.iter().copied().find(|member| *member != user)
}

/// The state does not know all senders in the room of a linked cluster.
fn sender_name(state: &State, run: &Run) -> String {
    state.user(run.sender).map_or_else(|| run.sender_name.clone(), |_| state.name_of(run.sender))
}

fn place(state: &State, id: ConversationId, sender: Option<String>) -> Option<String> {
    let room = state.room(id).and_then(|room| room.row.name.as_ref());
    match (sender, room) {
        (Some(sender), Some(room)) => Some(format!("{sender} in {room}")),
        (None, Some(room)) => Some(room.to_string()),
        (sender, None) => sender,
    }
}

/// The beginning of the text, in one line; `None` if that is empty.
fn excerpt(message: &Run) -> Option<String> {
    let text = String::from_utf8_lossy(message.bodies.first()?.data());
    let (_, text) = Urgency::split(&text);
    let text = markup::action(text).unwrap_or(text).trim();
    let (start, rest) = text.split_at(text.floor_char_boundary(EXCERPT_BYTES));
    let lines: Vec<_> = printable_lines(start).filter(|line| !line.is_empty()).collect();
    let ellipsis = if rest.is_empty() { "" } else { "…" };
    (!lines.is_empty()).then(|| lines.join(" ") + ellipsis)
}

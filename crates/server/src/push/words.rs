//! The title and text of a push.

use super::notice::{Content, Notice};
use rustchat_chat::ids::{ConversationId, Seq, UserId};
use rustchat_chat::messages::Run;
use rustchat_chat::push::{Occasion, Urgency};
use rustchat_chat::state::State;
use rustchat_chat::text::message_link::MessageLink;
use rustchat_chat::text::{markup, printable_lines};

/// A locked screen shows less.
const EXCERPT_BYTES: usize = 600;

pub(super) struct Words {
    pub title: String,
    pub body: String,
    pub link: Option<MessageLink>,
    /// The web UI gives its own notifications the same tags, so that they merge.
    pub tag: String,
}

impl Words {
    pub(super) fn of(
        state: &State,
        notice: &Notice,
        with_names: bool,
        quoted: Option<&Run>,
    ) -> Option<Self> {
        let title = |id, sender| {
            let named = with_names.then(|| place(state, id, sender)).flatten();
            named.unwrap_or_else(|| "rustchat".to_owned())
        };
        let body =
            |otherwise: &str| quoted.and_then(excerpt).unwrap_or_else(|| otherwise.to_owned());
        let link = match &notice.content {
            Content::Message(run) => {
                Some(MessageLink { message: run.id(0), conversation: Some(run.conversation) })
            }
            Content::NoText | Content::Nothing => None,
        };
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
                    body: others_waiting(state, notice) + &body(otherwise),
                    link: Some(MessageLink {
                        message: urgent.message,
                        conversation: Some(conversation),
                    }),
                    tag: urgent_tag(conversation, seq),
                }
            }
            Occasion::Unanswered { conversation, seq } => {
                let other = other_member(state, notice.user, conversation);
                Self {
                    title: format!(
                        "UNANSWERED: {}",
                        title(conversation, other.map(|it| state.name_of(it)))
                    ),
                    body: "Nobody has acknowledged an urgent message.".to_owned(),
                    link: state.urgent(conversation, seq).map(|urgent| MessageLink {
                        message: urgent.message,
                        conversation: Some(conversation),
                    }),
                    tag: format!("unanswered-{}-{}", conversation.0, seq.0),
                }
            }
            Occasion::Caution { conversation, seq } => Self {
                title: format!("CHECK: {}", title(conversation, None)),
                body: format!(
                    "An alert may be firing without paging you. {}",
                    body("Open the chat.")
                ),
                link,
                tag: format!("caution-{}-{}", conversation.0, seq.0),
            },
            // Browsers end a subscription whose pushes show nothing.
            Occasion::Withdrawn { conversation, seq } => Self {
                title: "rustchat".to_owned(),
                body: "An urgent message was deleted.".to_owned(),
                link: None,
                tag: urgent_tag(conversation, seq),
            },
            Occasion::Unread { conversation, .. } => {
                let other = other_member(state, notice.user, conversation);
                let inviter =
                    if with_names { inviter(state, notice.user, conversation) } else { None };
                let sender = match other {
                    Some(other) => Some(state.name_of(other)),
                    None => quoted.map(|run| sender_name(state, run)),
                };
                let tag = match other {
                    Some(other) => format!("user-{}-{}", other.cluster, other.number),
                    None => format!("room-{}", conversation.0),
                };
                let is_invitation = matches!(&notice.content, Content::Message(run)
                    if state.is_invitation_of(notice.user, run, run.first_seq));
                let (title, body) = match (is_invitation, inviter) {
                    (true, None) => {
                        (title(conversation, None), "You are invited to a room.".to_owned())
                    }
                    (true, Some(by)) => (title(conversation, None), format!("{by} invited you.")),
                    (false, None) => (title(conversation, sender), body("You have a new message.")),
                    (false, Some(by)) => {
                        let body = body("You have a new message.");
                        (title(conversation, sender), format!("{by} invited you. {body}"))
                    }
                };
                Self { title, body, link, tag }
            }
        })
    }
}

/// Says how many other urgent messages await the user, including those merged into a record.
/// Empty if there are none, or if the push is not a real page.
pub(super) fn others_waiting(state: &State, notice: &Notice) -> String {
    if notice.page.is_none_or(|page| page.is_drill) {
        return String::new();
    }
    let awaiting = state
        .open_urgent()
        .filter(|urgent| !urgent.is_drill && state.is_paging(urgent, notice.user));
    match awaiting.map(|urgent| 1 + urgent.merged).sum::<u64>() {
        0 | 1 => String::new(),
        all => format!("(+{} more waiting) ", all - 1),
    }
}

fn urgent_tag(conversation: ConversationId, seq: Seq) -> String {
    format!("urgent-{}-{}", conversation.0, seq.0)
}

fn other_member(state: &State, user: UserId, id: ConversationId) -> Option<UserId> {
    state.conversation(id)?.row.members.iter().copied().find(|member| *member != user)
}

/// The name of the user's inviter, until they join the room.
fn inviter(state: &State, user: UserId, id: ConversationId) -> Option<&str> {
    let by = &state.room(id)?.member(user)?.open_invitation()?.by;
    Some(if by.is_empty() { "An administrator" } else { by })
}

/// The state does not know all senders in the room of a linked cluster.
fn sender_name(state: &State, run: &Run) -> String {
    state.user(run.sender).map_or_else(|| run.sender_name.clone(), |_| state.name_of(run.sender))
}

fn place(state: &State, id: ConversationId, sender: Option<String>) -> Option<String> {
    let room = state.room(id).and_then(|room| match room.is_group() {
        true => Some("a group".to_owned()),
        false => room.row.name.as_ref().map(ToString::to_string),
    });
    match (sender, room) {
        (Some(sender), Some(room)) => Some(format!("{sender} in {room}")),
        (None, room @ Some(_)) => room,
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

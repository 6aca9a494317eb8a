//! The urgent messages that wait for the user's answer, and the targets of `/ack` and `/calloff`.

use super::activity::RungRound;
use super::{Chat, Message, Model};
use crate::chat::text::long::one_line;
use rustchat_chat::ids::{ConversationId, MessageId};
use rustchat_chat::push::Urgency;
use rustchat_chat::rows::RoomRole;
use rustchat_wire::message::{UrgentInfo, UrgentRecipient};

#[derive(Clone, Copy)]
pub(crate) struct UrgentMessage<'a> {
    pub chat: &'a Chat,
    pub conversation: ConversationId,
    pub info: &'a UrgentInfo,
    /// The user's entry among the recipients.
    pub own: Option<&'a UrgentRecipient>,
}

impl UrgentMessage<'_> {
    pub(crate) const fn urgency(&self) -> Urgency {
        if self.info.is_drill { Urgency::Drill } else { Urgency::Urgent }
    }

    pub(crate) fn round(&self) -> RungRound {
        RungRound { message: self.info.message, round: self.own.map_or(0, |own| own.round) }
    }

    pub(crate) fn awaits_user(&self) -> bool {
        self.own.is_some_and(|own| own.is_awaited)
    }

    /// The sender and the room, such as `bob in #ops`.
    pub(crate) fn origin(&self) -> String {
        match self.chat.room {
            Some(_) => format!("{} in {}", self.info.sender, self.chat.title),
            None => self.info.sender.clone(),
        }
    }

    /// The text in one line; `None` until it is loaded.
    pub(crate) fn text(&self) -> Option<String> {
        let text = self.chat.text_of(self.chat.messages.by_id(self.info.message)?)?;
        Some(one_line(Urgency::split(text).1))
    }

    pub(crate) fn summary(&self) -> String {
        self.origin() + &self.text().map(|text| format!(": {text}")).unwrap_or_default()
    }
}

/// The text to show beside the badge, if its message has one.
pub(crate) fn without_marker(badge: Option<Urgency>, text: &str) -> &str {
    badge.and_then(|urgency| text.strip_prefix(urgency.marker())).unwrap_or(text)
}

impl Model {
    /// The badge of a message. Its metadata decides, or else the servers' record, because an
    /// ordinary message can start with a marker, too.
    pub(crate) fn urgency_of(&self, chat: &Chat, message: &Message) -> Option<Urgency> {
        let record = || self.urgent_in(chat).into_iter().find(|it| it.info.message == message.id);
        let urgency = message.metadata.as_ref().and_then(|metadata| metadata.urgency);
        urgency.or_else(|| Some(record()?.urgency())).filter(|_| !chat.is_deleted(message))
    }

    /// A conversation's open and last ended urgent messages, the oldest first.
    pub(crate) fn urgent_in<'a>(&'a self, chat: &'a Chat) -> Vec<UrgentMessage<'a>> {
        let Some(conversation) = chat.id else { return Vec::new() };
        if !chat.is_readable() {
            return Vec::new();
        }
        let details = self.chats.details().and_then(|all| all.get(&conversation));
        let message = |info: &'a UrgentInfo| {
            let own = info.recipients.iter().find(|it| Some(it.user) == self.me);
            UrgentMessage { chat, conversation, info, own }
        };
        details.into_iter().flat_map(|details| &details.urgent).map(message).collect()
    }

    /// The messages that wait for the user. The open conversation's come first, but one that
    /// arrives while `/ack` is typed never takes the place of another.
    pub(crate) fn awaiting(&self) -> Vec<UrgentMessage<'_>> {
        let all = self.chats.iter().flat_map(|chat| self.urgent_in(chat));
        let mut all: Vec<_> = all.filter(UrgentMessage::awaits_user).collect();
        all.sort_by_key(|it| {
            let is_here = self.chats.is_open(it.chat.key) && it.chat.may_be_target(it.info.seq);
            let arrival =
                self.notifier.rung.iter().position(|rung| rung.message == it.info.message);
            (!is_here, arrival.unwrap_or(usize::MAX))
        });
        all
    }

    fn urgent_here(&self) -> Vec<UrgentMessage<'_>> {
        self.chats.current().map(|chat| self.urgent_in(chat)).unwrap_or_default()
    }

    pub(crate) fn urgent_by_id(&self, id: MessageId) -> Option<UrgentMessage<'_>> {
        self.chats.iter().flat_map(|chat| self.urgent_in(chat)).find(|it| it.info.message == id)
    }

    /// The messages that paged the user when they began their input, in the banner's order. The list
    /// ends at one that is gone, since the next would take its place.
    pub(crate) fn seen_pages(&self) -> impl Iterator<Item = UrgentMessage<'_>> {
        self.banner.seen(self.now_ms).iter().map_while(|id| self.urgent_by_id(*id))
    }

    /// A message that has ended can still be acknowledged.
    pub(crate) fn to_acknowledge(&self) -> Option<UrgentMessage<'_>> {
        self.to_respond_to(|it| {
            it.info.needs_code || it.own.is_some_and(|own| own.acknowledged_ms == 0)
        })
    }

    /// A message that the user has acknowledged can still be taken.
    pub(crate) fn to_take(&self) -> Option<UrgentMessage<'_>> {
        self.to_respond_to(|it| it.info.is_open && it.own.is_some())
    }

    /// The message that the user saw in the banner. Without a banner, the last one that `fits`.
    fn to_respond_to(&self, fits: fn(&UrgentMessage<'_>) -> bool) -> Option<UrgentMessage<'_>> {
        self.seen_pages().next().or_else(|| match self.banner.just_left(self.now_ms) {
            _ if !self.awaiting().is_empty() => None,
            Some(id) => self.urgent_by_id(id).filter(fits),
            None => self
                .urgent_here()
                .into_iter()
                .rfind(|it| fits(it) && it.chat.may_be_target(it.info.seq)),
        })
    }

    /// The open messages here that the user may cancel. `/calloff` takes the last: the user's own
    /// newest one, or somebody else's for a moderator who has none.
    pub(crate) fn cancellable(&self) -> Vec<UrgentMessage<'_>> {
        let is_own = |it: &UrgentMessage<'_>| {
            let message = it.chat.messages.by_id(it.info.message);
            message.map_or(it.info.sender == self.name, |message| Some(message.sender) == self.me)
        };
        let may_end = |it: &UrgentMessage<'_>| {
            it.info.is_open
                && it.chat.may_be_target(it.info.seq)
                && (is_own(it) || it.chat.role() >= Some(RoomRole::Moderator))
        };
        let mut open: Vec<_> = self.urgent_here().into_iter().filter(may_end).collect();
        open.sort_by_key(is_own);
        open
    }
}

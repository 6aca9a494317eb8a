//! Turns the client's texts, reactions and deletions into bodies, and finds their targets.

use super::{Refusable, Translator, View};
use crate::identity::Identity;
use crate::input::Message;
use crate::line::Line;
use crate::model::command::{Draft, Step};
use crate::model::reactions::Reaction;
use crate::model::update::Update;
use crate::numeric::*;
use crate::query::Query;
use crate::{names, text};
use rustchat_chat::command::Target;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{ConversationId, MessageId};
use rustchat_chat::limits;
use rustchat_chat::messages::{Body, BodyKind, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::state::State;
use rustchat_wire::message::Request;

/// The message that a line answers or reacts to.
pub(super) fn refers_to(message: &Message) -> Option<MessageId> {
    MessageId::parse(&message.tag("+reply").or_else(|| message.tag("+draft/reply"))?)
}

impl Translator {
    pub(super) fn on_text(&mut self, message: &Message) -> Refusable {
        let is_notice = message.command == "NOTICE";
        self.draft_text(message.param(0), message.param(1), is_notice, refers_to(message))
    }

    pub(super) fn draft_text(
        &mut self,
        target: &str,
        text: &str,
        is_notice: bool,
        refers_to: Option<MessageId>,
    ) -> Refusable {
        let Some(text) = text::stored(text, is_notice) else { return Ok(()) };
        if text.is_empty() {
            return Err(self.numeric(ERR_NOTEXTTOSEND, &[], "No text to send"));
        }
        if target.contains(',') {
            return Err(self.numeric(ERR_TOOMANYTARGETS, &[target], "Send to one at a time"));
        }
        self.draft(target, Body::text(text).referring_to(refers_to), is_notice);
        Ok(())
    }

    pub(super) fn on_tagmsg(&mut self, state: &State, message: &Message) {
        let target = message.param(0);
        if let Some(text) = message.tag("+draft/react") {
            // Without a valid ID, apply refuses it like any reaction to an unknown message.
            let to = refers_to(message).unwrap_or_default();
            self.draft(target, Body::reaction(text, to), false);
        } else if let Some((text, to)) = message.tag("+draft/unreact").zip(refers_to(message)) {
            self.updates.push_back(Update::Unreact(target.to_owned(), to, text));
        } else if message.tag("+typing").is_some_and(|typing| typing == "active")
            && let Some(id) = self.conversation(state, target)
        {
            self.send(Request::Writing(id));
        }
    }

    /// The chat undoes a reaction by deleting it.
    pub(super) fn unreact(&mut self, state: &State, target: &str, subject: MessageId, text: &str) {
        let Some(conversation) = self.conversation(state, target) else { return };
        let Some(answer) = self.read(Query::OwnReactions(conversation, subject)) else { return };
        if answer.is_unavailable {
            return self.out.reply(self.unavailable(&["TAGMSG", "MESSAGE_ERROR", target]));
        }
        let is_meant = |run: &&Run| run.bodies.iter().all(|body| body.data() == text.as_bytes());
        for id in answer.runs.iter().filter(is_meant).map(|run| run.id(0)) {
            self.reactions.add(Reaction { id, sender: self.user, subject, text: text.to_owned() });
            self.draft(target, Body::deletion(id), false);
        }
    }

    pub(super) fn on_redact(&mut self, state: &State, message: &Message) -> Refusable {
        let target = message.param(0);
        let id = message.param(1);
        if self.conversation(state, target).is_none() {
            let text = "You are not in this conversation";
            return Err(self.fail(&["REDACT", "INVALID_TARGET", target], text));
        }
        let unknown = || self.fail(&["REDACT", "UNKNOWN_MSGID", target, id], "No such message");
        let mut body = Body::deletion(MessageId::parse(id).ok_or_else(unknown)?);
        let reason = text::one_line(message.param(2), limits::TOPIC_BYTES);
        if !reason.is_empty() {
            body = body.with_data(reason);
        }
        self.draft(target, body, false);
        Ok(())
    }

    fn draft(&mut self, target: &str, body: Body, is_notice: bool) {
        match names::service(target) {
            Some(_) if is_notice => {}
            Some(service) => self.answer_as_service(service),
            None => {
                if !target.starts_with('#') {
                    self.then(Step::Lookup(target.to_owned()));
                }
                self.then(Step::Post(Draft { target: target.to_owned(), body, is_notice }));
            }
        }
    }

    /// People send passwords to services out of habit, so nothing is stored or echoed.
    pub(super) fn answer_as_service(&mut self, service: &str) {
        let text =
            "You are logged in, and this server needs no services. Your text was not stored.";
        let notice = Line::new(&Identity::unknown(service).source(), "NOTICE").param(&self.nick);
        self.out.reply(notice.text(text));
    }

    /// The user's conversation in a channel or with a nick.
    pub(super) fn conversation(&self, state: &State, target: &str) -> Option<ConversationId> {
        match names::find_room(state, target) {
            Some(room) => self.shown(room.row.id).map(|_| room.row.id),
            None => state.direct(self.user, names::find_user(state, target)?),
        }
    }

    pub(super) fn post(&mut self, view: View<'_>, draft: Draft) -> Refusable {
        let state = view.state;
        let found = if draft.body.is_change() && !state.supports(Feature::Edits) {
            Err(Refusal::NoEditsYet)
        } else if draft.target.starts_with('#') {
            let room = names::find_room(state, &draft.target).ok_or(Refusal::NoSuchConversation);
            room.map(|room| (Target::Conversation(room.row.id), names::channel(room)))
        } else {
            let user = names::find_user(state, &draft.target).ok_or(Refusal::NoSuchUser);
            user.map(|user| (Target::User(user), self.nick_of(state, user)))
        };
        match found {
            Ok((to, target)) => {
                if let Target::User(user) = to {
                    self.warn_of_reused_nick(state, user);
                }
                self.submit(to, Draft { target, ..draft }, view.now);
            }
            Err(refusal) => return self.not_sent(&draft, refusal).map_or(Ok(()), Err),
        }
        Ok(())
    }

    /// The error line for a refused message.
    pub(super) fn not_sent(&self, draft: &Draft, refusal: Refusal) -> Option<Line> {
        let target = draft.target.as_str();
        let why = refusal.to_string();
        if draft.body.kind == BodyKind::Deletion
            && let Some(id) = draft.body.refers_to
        {
            let id = id.to_string();
            return Some(match refusal {
                Refusal::NoSuchUser | Refusal::NoSuchConversation | Refusal::NotMember => {
                    self.fail(&["REDACT", "INVALID_TARGET", target], &why)
                }
                Refusal::NoSuchMessage => {
                    self.fail(&["REDACT", "UNKNOWN_MSGID", target, &id], &why)
                }
                _ => self.fail(&["REDACT", "REDACT_FORBIDDEN", target, &id], &why),
            });
        }
        let code = match refusal {
            Refusal::NoSuchUser => ERR_NOSUCHNICK,
            Refusal::NoSuchConversation => ERR_NOSUCHCHANNEL,
            _ => ERR_CANNOTSENDTOCHAN,
        };
        (!draft.is_notice).then(|| self.numeric(code, &[target], &why))
    }
}

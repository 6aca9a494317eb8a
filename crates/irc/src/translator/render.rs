//! Turns stored messages and notes into lines.

use super::{Translator, modes};
use crate::capabilities::{Cap, MULTILINE_LINES};
use crate::identity::Identity;
use crate::line::Line;
use crate::model::reactions::Reaction;
use crate::names;
use crate::packing::packed;
use crate::text::{Style, pieces, relayed, relayed_lines, styled};
use rustchat_chat::ids::{ConversationId, MessageId, Seq, UserId};
use rustchat_chat::messages::{Body, BodyKind, Run};
use rustchat_chat::rooms::note::Note;
use rustchat_chat::rooms::{RoomState, Switch, note_text};
use rustchat_chat::rows::RoomRole;
use rustchat_chat::state::State;
use rustchat_chat::text::time::rfc3339;
use std::borrow::Cow;

/// The parts that the messages of a run have in common, formatted once.
pub(super) struct Envelope<'a> {
    state: &'a State,
    room: Option<&'a RoomState>,
    first_seq: Seq,
    first_id: MessageId,
    sender: UserId,
    who: Identity<'a>,
    source: String,
    target: String,
    /// Only tags: the time and the account.
    tags: Line,
    /// The beginning of a `PRIVMSG`, with these tags.
    privmsg: Line,
    /// The message ID without its number.
    id: String,
}

impl Envelope<'_> {
    fn line(&self, command: &str) -> Line {
        Line::new(&self.source, command).param(&self.target).with_tags_of(&self.tags)
    }

    /// The seq since which the user with this name has their role in the room.
    fn since(&self, name: &str) -> Option<Seq> {
        Some(self.room?.member(names::find_user(self.state, name)?)?.since)
    }

    /// The user who has joined, or whom an administrator has added, according to a note.
    pub(super) fn joined(&self, body: &Body) -> Option<UserId> {
        match Note::of(body)? {
            Note::Joined if self.room.is_some() => Some(self.sender),
            Note::Role(name, _) if self.since(&name) == Some(self.first_seq) => {
                names::find_user(self.state, &name)
            }
            _ => None,
        }
    }
}

impl Translator {
    /// The channel or nick that a message of `sender` goes to; `None` if the client is not in the
    /// channel.
    pub(super) fn target(
        &self,
        state: &State,
        id: ConversationId,
        sender: UserId,
    ) -> Option<String> {
        let Some(direct) = state.conversation(id) else {
            return self.shown(id).map(|(name, _)| name.to_owned());
        };
        let other = direct.row.members.iter().find(|member| **member != sender);
        Some(self.nick_of(state, other.copied().unwrap_or(sender)))
    }

    pub(super) fn envelope<'a>(&self, state: &'a State, run: &Run) -> Option<Envelope<'a>> {
        Some(self.envelope_to(state, run, self.target(state, run.conversation, run.sender)?))
    }

    pub(super) fn envelope_to<'a>(
        &self,
        state: &'a State,
        run: &Run,
        target: String,
    ) -> Envelope<'a> {
        let who = match state.user(run.sender) {
            Some(_) => self.identity(state, run.sender),
            None => Identity::unknown(&run.sender_name),
        };
        // An administrator's note has no sender.
        let source = if who.nick.is_empty() { self.server.to_string() } else { who.source() };
        let mut tags = Line::default();
        if self.caps.has(Cap::Time) {
            tags = tags.tag("time", &rfc3339(run.at_ms));
        }
        if self.caps.has(Cap::AccountTag) && !who.nick.is_empty() {
            tags = tags.tag("account", &who.account());
        }
        if self.caps.has(Cap::Tags) && who.is_bot() {
            tags = tags.tag("bot", "");
        }
        let privmsg = Line::new(&source, "PRIVMSG").param(&target).with_tags_of(&tags);
        let first_id = run.id(0);
        let mut id = MessageId { number: 0, ..first_id }.to_string();
        id.pop();
        let room = state.room(run.conversation);
        let first_seq = run.first_seq;
        let sender = run.sender;
        Envelope {
            state,
            room,
            first_seq,
            first_id,
            sender,
            who,
            source,
            target,
            tags,
            privmsg,
            id,
        }
    }

    /// Renders the body with this send number into `lines`, which must be empty.
    pub(super) fn render(
        &mut self,
        to: &Envelope<'_>,
        number: u64,
        body: &Body,
        lines: &mut Vec<Line>,
    ) {
        let text = String::from_utf8_lossy(body.data());
        let mut refers_to = body.refers_to;
        let words = || body.in_words().unwrap_or_default();
        match (body.kind, body.is_change()) {
            (BodyKind::Deleted, _) => {}
            // A bot must not take the outcome of its page for an answer from a person.
            (BodyKind::Text, _)
                if to.room.is_none() && body.has_metadata() && !to.first_id.is_from_device() =>
            {
                self.render_text(to, Style::Notice, &text, lines)
            }
            (BodyKind::Text, _) => {
                let (style, text) = styled(&text);
                self.render_text(to, style, &self.with_context(body, text), lines);
            }
            // In a direct conversation, any client can write a body of this kind.
            (BodyKind::Note, _) if to.room.is_some() => lines.extend(self.render_note(to, body)),
            (BodyKind::Edit, true) => self.render_text(to, Style::Plain, &words(), lines),
            (BodyKind::Deletion, true) => refers_to = self.render_deletion(to, body, lines),
            (BodyKind::Reaction, true) if self.caps.has(Cap::Tags) => {
                lines.push(to.line("TAGMSG").tag("+draft/react", &relayed(&text)));
                let id = MessageId { number, ..to.first_id };
                let subject = refers_to.unwrap_or_default();
                self.reactions.add(Reaction { id, sender: to.sender, subject, text: text.into() });
            }
            (_, true) => self.render_text(to, Style::Action, &words(), lines),
            _ => lines.push(to.line("NOTICE").text("(a message that IRC cannot show)")),
        }
        if !self.caps.has(Cap::Tags) {
            return;
        }
        let Some(first) = lines.first_mut() else { return };
        let line = std::mem::take(first).tag("msgid", &format!("{}{number}", to.id));
        *first = match refers_to.map(|id| id.to_string()) {
            Some(id) => line.replying_to(&id),
            None => line,
        };
    }

    /// Adds what a person would otherwise misread: that a text is old, or that the reply tag names a
    /// thread, and not a message that the text answers.
    fn with_context<'a>(&self, body: &Body, text: &'a str) -> Cow<'a, str> {
        let metadata = body.metadata();
        let mut text = Cow::Borrowed(text);
        if metadata.is_unquoted && self.caps.has(Cap::Tags) {
            text = format!("[thread] {text}").into();
        }
        if let Some(written_ms) = metadata.written_at_ms {
            text = format!("[written {}] {text}", rfc3339(written_ms)).into();
        }
        text
    }

    /// Returns the message that the first line refers to with a tag.
    fn render_deletion(
        &mut self,
        to: &Envelope<'_>,
        body: &Body,
        lines: &mut Vec<Line>,
    ) -> Option<MessageId> {
        let id = body.refers_to?;
        let reason =
            (body.data() != body.deleted().data()).then(|| String::from_utf8_lossy(body.data()));
        let undone = self.reactions.get(id).filter(|reaction| reaction.sender == to.sender);
        let subject = undone.map(|reaction| reaction.subject);
        lines.extend(undone.map(|it| to.line("TAGMSG").tag("+draft/unreact", &relayed(&it.text))));
        if self.caps.has(Cap::Redaction) {
            let redact = to.line("REDACT").param(&id.to_string());
            lines.push(reason.as_deref().into_iter().fold(redact, Line::text));
        } else if subject.is_none() {
            let mut words = body.in_words().unwrap_or_default();
            words.extend(reason.map(|reason| format!(": {reason}")));
            self.render_text(to, Style::Action, &words, lines);
            return Some(id);
        }
        subject
    }

    fn render_text(&mut self, to: &Envelope<'_>, style: Style, text: &str, lines: &mut Vec<Line>) {
        let text = &*packed(text);
        let notice = (style == Style::Notice).then(|| to.line("NOTICE"));
        let head = notice.as_ref().unwrap_or(&to.privmsg);
        let (before, after) = style.delimiters();
        let max_bytes = head.capacity().saturating_sub(before.len() + after.len());
        let count =
            || relayed_lines(text).map(|line| pieces(&line, max_bytes).count()).sum::<usize>();
        let can_batch = self.caps.has(Cap::Multiline) && self.caps.has(Cap::Batch);
        let mut batch = None;
        if can_batch && style != Style::Action && (2..=MULTILINE_LINES).contains(&count()) {
            let (id, start) = self.out.batch_start(&to.source, &["draft/multiline", &to.target]);
            lines.push(start.with_tags_of(&to.tags));
            batch = Some(id);
        }
        for line in relayed_lines(text).filter(|line| batch.is_some() || !line.is_empty()) {
            for (at, piece) in pieces(&line, max_bytes).enumerate() {
                let line = head.with_printable([before, piece, after]).in_batch(batch);
                let continues = at > 0 && batch.is_some();
                lines.push(if continues { line.tag("draft/multiline-concat", "") } else { line });
            }
        }
        lines.extend(batch.map(|id| self.out.batch_end(id)));
    }

    fn render_note(&self, to: &Envelope<'_>, body: &Body) -> Vec<Line> {
        let Some(note) = Note::of(body) else { return Vec::new() };
        let reason = Note::reason(body);
        let nick = |name: &str| self.identity_named(to.state, name).nick;
        let mode = |on: bool, letter: char| {
            to.line("MODE").param(&format!("{}{letter}", if on { '+' } else { '-' }))
        };
        let ban = |on: bool, name: &str| mode(on, 'b').param(&modes::ban_mask(name));
        let kick = |name: &str, why: &str| to.line("KICK").param(&nick(name)).text(why);
        let line = match &note {
            Note::Created | Note::Joined if !to.who.nick.is_empty() => {
                self.join_line(&to.who, &to.target).with_tags_of(&to.tags)
            }
            Note::Left => reason.into_iter().fold(to.line("PART"), Line::text),
            Note::Removed(name) => kick(name, reason.unwrap_or(&to.who.nick)),
            // Somebody who never joined cannot be kicked.
            Note::Banned(name) if to.since(name) == Some(Seq::ZERO) => ban(true, name),
            Note::Banned(name) => return vec![ban(true, name), kick(name, "banned")],
            Note::Unbanned(name) => ban(false, name),
            Note::Invited(name) => {
                let is_subscribed = self.caps.has(Cap::InviteNotify) && to.sender != self.user;
                if !is_subscribed && nick(name) != self.nick {
                    return Vec::new();
                }
                let invite = Line::new(&to.source, "INVITE").with_tags_of(&to.tags);
                invite.params(&[&nick(name), &to.target])
            }
            // An administrator has added the user.
            Note::Role(name, role) if to.since(name) == Some(to.first_seq) => {
                let join = self.join_line(&self.identity_named(to.state, name), &to.target);
                let op = (*role >= RoomRole::Moderator).then(|| mode(true, 'o').param(&nick(name)));
                return std::iter::once(join).chain(op).collect();
            }
            Note::Role(name, role) => mode(*role >= RoomRole::Moderator, 'o').param(&nick(name)),
            Note::Voice(name, on) => mode(*on, 'v').param(&nick(name)),
            Note::Topic(topic) => to.line("TOPIC").text(topic),
            Note::Switch(Switch::Private, on) => mode(*on, 'i'),
            Note::Switch(Switch::Moderated, on) => mode(*on, 'm'),
            Note::Switch(Switch::OpenTopic, on) => mode(!on, 't'),
            other => {
                let text = note_text::action(other);
                let parts = pieces(&text, to.line("NOTICE").capacity());
                return parts.map(|part| to.line("NOTICE").text(part)).collect();
            }
        };
        vec![line]
    }

    pub(super) fn join_line(&self, who: &Identity<'_>, channel: &str) -> Line {
        let join = Line::new(&who.source(), "JOIN").param(channel);
        if self.caps.has(Cap::ExtendedJoin) {
            join.param(&who.account()).text(&who.real_name())
        } else {
            join
        }
    }

    pub(super) fn write_typing(&mut self, state: &State, id: ConversationId, user: UserId) {
        let is_subscribed = self.caps.has(Cap::Tags) && user != self.user;
        if is_subscribed && let Some(target) = self.target(state, id, user) {
            let line = self.line_of(state, user, "TAGMSG");
            self.out.push(line.param(&target).tag("+typing", "active"));
        }
    }
}

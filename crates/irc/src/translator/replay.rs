//! Limits the replay of missed messages, and tells the client what was left out.

use super::{Action, Translator, View};
use crate::line::Line;
use crate::model::update::Update;
use crate::names;
use rustchat_chat::ids::{ConversationId, Seq, SeqRange};
use rustchat_chat::limits;
use rustchat_chat::state::State;
use rustchat_chat::users::irc::ReplayGap;
use std::collections::BTreeMap;
use std::ops::Bound;

/// The conversation that a notice is about.
struct Subject<'a> {
    /// The channel or nick to which the notice is sent.
    target: &'a str,
    /// As in `in #ops` or `with bob`.
    place: String,
    /// The argument of `rustchat export`.
    export: String,
}

impl Translator {
    pub(super) fn set_replay_limit(&mut self, option: Option<&str>) {
        self.replay.limit = option.and_then(|limit| limit.parse().ok());
        if option.is_some() && self.replay.limit.is_none() {
            self.notice("The replay is not limited: /replay= needs a number, as in /replay=50");
        }
    }

    /// Advances the seqs after which the client's messages begin, so that no conversation replays more
    /// than its limit. A conversation without a seq begins at the user's read marker.
    pub(super) fn limit_replay(&mut self, state: &State, have: &mut BTreeMap<ConversationId, Seq>) {
        for id in state.listed_after(self.user, Bound::Unbounded).map(|listed| listed.id()) {
            // The session would shorten the backlog of such a room too, but without a notice.
            let is_new_room = state.room(id).is_some() && !have.contains_key(&id);
            let default = is_new_room.then_some(limits::ROOM_BACKLOG);
            let Some(limit) = self.replay.limit.or(default) else { continue };
            let is_member = state.room(id).is_none_or(|room| room.role(self.user).is_present());
            if !is_member {
                continue;
            }
            let Some(markers) = state.markers(self.user, id) else { continue };
            let received = have.entry(id).or_insert(markers.read);
            if let Some(omitted) = self.omit_older(state, id, *received, limit) {
                *received = omitted.to;
            }
        }
    }

    /// Records and returns the seqs after `received` that are not among the newest `limit`.
    fn omit_older(
        &mut self,
        state: &State,
        id: ConversationId,
        received: Seq,
        limit: u64,
    ) -> Option<SeqRange> {
        let visible_from = state.visibility(self.user, id).ok()?.first_seq();
        let first = received.next().max(visible_from).max(state.removed_upto(id) + 1);
        let omitted = SeqRange::new(first, state.last_seq(id)?.saturating_sub(limit));
        if omitted.is_empty() {
            return None;
        }
        self.replay.omitted.insert(id, omitted);
        Some(omitted)
    }

    /// The notice for an invitee who has joined, if the session shortens the room's backlog.
    pub(super) fn report_omitted_on_join(
        &mut self,
        state: &State,
        id: ConversationId,
    ) -> Option<Line> {
        let read = state.markers(self.user, id)?.read;
        let omitted = self.omit_older(state, id, read, limits::ROOM_BACKLOG)?;
        self.omission_notice(state, id, omitted)
    }

    /// Gives a new device a replay position, so that it gets all later messages even if its user
    /// reads them elsewhere. Its backlog is recorded as gaps, because the client has yet to confirm it.
    pub(super) fn record_first_position(&mut self, view: View<'_>) {
        // A gap cannot describe a shortened backlog. Without a position, the next login repeats
        // that backlog and its notices.
        if !self.replay.is_first_login || !self.replay.omitted.is_empty() {
            return;
        }
        let state = view.state;
        let gaps: Vec<_> = state
            .listed_after(self.user, Bound::Unbounded)
            .filter_map(|listed| {
                let markers = state.markers(self.user, listed.id())?;
                let gap = ReplayGap { conversation: listed.id(), first: markers.read.next() };
                (markers.read < markers.last).then_some(gap)
            })
            .collect();
        // Only a higher index clears gaps, and the client may confirm the current one.
        let index = if gaps.is_empty() { view.applied } else { view.applied.saturating_sub(1) };
        self.actions.push(Action::Replayed(self.device, index, gaps));
    }

    /// Queues the notices about what was left out, ahead of the replay. An urgent message that still
    /// waits for the user is replayed in any case.
    pub(super) fn report_omitted(&mut self, state: &State) {
        if std::mem::replace(&mut self.replay.is_reported, true) {
            return;
        }
        for id in self.replay.unavailable.iter().rev() {
            if let Some(notice) = self.outage_notice(state, *id) {
                self.updates.push_front(Update::Line(notice));
            }
        }
        for (id, seqs) in self.replay.omitted.clone().into_iter().rev() {
            let awaited = state.urgent_in(self.user, id).into_iter().filter(|urgent| {
                let own = urgent.recipient(self.user);
                seqs.contains(urgent.seq) && own.is_some_and(|own| state.awaits(urgent, own))
            });
            for urgent in awaited.rev() {
                self.updates.push_front(Update::Skipped(id, SeqRange::new(urgent.seq, urgent.seq)));
            }
            if let Some(notice) = self.omission_notice(state, id, seqs) {
                self.updates.push_front(Update::Line(notice));
            }
        }
    }

    /// The unread mentions that this login's replay has left out, oldest first.
    pub(super) fn omitted_mentions(&self, state: &State, id: ConversationId) -> Vec<Seq> {
        let Some((room, omitted)) = state.room(id).zip(self.replay.omitted.get(&id)) else {
            return Vec::new();
        };
        let unread = room.reader(self.user).map(|member| room.unread_mentions(member));
        unread.into_iter().flatten().filter(|seq| omitted.contains(*seq)).collect()
    }

    fn notice_subject<'a>(&'a self, state: &'a State, id: ConversationId) -> Option<Subject<'a>> {
        Some(match state.room(id) {
            Some(room) => {
                let (channel, _) = self.shown(id)?;
                let name = format!("'#{}'", room.row.name.as_ref()?.as_str());
                let place = format!("in {}", names::channel(room));
                Subject { target: channel, place, export: name }
            }
            None => {
                let members = &state.conversation(id)?.row.members;
                let other = members.iter().find(|it| **it != self.user).unwrap_or(&self.user);
                let place = format!("with {}", self.nick_of(state, *other));
                Subject { target: &self.nick, place, export: state.name_of(*other) }
            }
        })
    }

    fn outage_notice(&self, state: &State, id: ConversationId) -> Option<Line> {
        let Subject { target, place, .. } = self.notice_subject(state, id)?;
        let text = format!(
            "The replay of messages {place} may be incomplete, because the servers that store them \
             do not answer. Reconnect when they are back to get the rest: see `rustchat status`"
        );
        Some(Line::new(&self.server, "NOTICE").param(target).text(&text))
    }

    fn omission_notice(&self, state: &State, id: ConversationId, seqs: SeqRange) -> Option<Line> {
        let Subject { target, place, export } = self.notice_subject(state, id)?;
        let count = seqs.to.next().since(seqs.from);
        // Clients highlight a line that has the nick.
        let mentions = match self.omitted_mentions(state, id).len() {
            0 => String::new(),
            mentions => format!(" Unread mentions of {} among them: {mentions}.", self.nick),
        };
        let text = format!(
            "Older messages {place} that were not replayed: {count}, counting edits and reactions.\
             {mentions} Read them in the web UI, or with: rustchat export {export}"
        );
        Some(Line::new(&self.server, "NOTICE").param(target).text(&text))
    }
}

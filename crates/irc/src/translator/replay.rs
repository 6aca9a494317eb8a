//! Limits the replay of missed messages for a client that has asked for that, and tells it what was
//! left out.

use super::Translator;
use crate::line::Line;
use crate::model::update::Update;
use crate::names;
use rustchat_chat::ids::{ConversationId, Seq, SeqRange};
use rustchat_chat::state::State;
use std::collections::BTreeMap;
use std::ops::Bound;

impl Translator {
    pub(super) fn set_replay_limit(&mut self, option: Option<&str>) {
        self.replay.limit = option.and_then(|limit| limit.parse().ok());
        if option.is_some() && self.replay.limit.is_none() {
            self.notice("The replay is not limited: /replay= needs a number, as in /replay=50");
        }
    }

    /// Advances the seqs after which the client's messages begin, so that no conversation replays more
    /// than the limit. A conversation without a seq begins at the user's read marker.
    pub(super) fn limit_replay(&mut self, state: &State, have: &mut BTreeMap<ConversationId, Seq>) {
        let Some(limit) = self.replay.limit else { return };
        for id in state.listed_after(self.user, Bound::Unbounded).map(|listed| listed.id()) {
            let is_member = state.room(id).is_none_or(|room| room.role(self.user).is_present());
            let markers = state.markers(self.user, id).filter(|_| is_member);
            let Some((markers, visibility)) = markers.zip(state.visibility(self.user, id).ok())
            else {
                continue;
            };
            let received = have.entry(id).or_insert(markers.read);
            let first = received.next().max(visibility.first_seq()).max(state.removed_upto(id) + 1);
            let omitted = SeqRange::new(first, markers.last.saturating_sub(limit));
            if !omitted.is_empty() {
                *received = omitted.to;
                self.replay.omitted.push((id, omitted));
            }
        }
    }

    /// Queues the notices about what was left out, ahead of the replay. An urgent message that still
    /// waits for the user is replayed in any case.
    pub(super) fn report_omitted(&mut self, state: &State) {
        for (id, seqs) in std::mem::take(&mut self.replay.omitted).into_iter().rev() {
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

    fn omission_notice(&self, state: &State, id: ConversationId, seqs: SeqRange) -> Option<Line> {
        let (target, place, export, mentions) = match state.room(id) {
            Some(room) => {
                let unread = room.unread_mentions(room.reader(self.user)?);
                let mentions = unread.into_iter().filter(|seq| seqs.contains(*seq)).count();
                let (channel, _) = self.shown(id)?;
                let name = format!("'#{}'", room.row.name.as_ref()?.as_str());
                (channel, format!("in {}", names::channel(room)), name, mentions)
            }
            None => {
                let members = &state.conversation(id)?.row.members;
                let other = members.iter().find(|it| **it != self.user).unwrap_or(&self.user);
                let place = format!("with {}", self.nick_of(state, *other));
                (self.nick.as_str(), place, state.name_of(*other), 0)
            }
        };
        let count = seqs.to.next().since(seqs.from);
        // Clients highlight a line that has the nick.
        let mentions = match mentions {
            0 => String::new(),
            _ => format!(" Unread mentions of {} among them: {mentions}.", self.nick),
        };
        let text = format!(
            "Older messages {place} that were not replayed: {count}, counting edits and reactions.\
             {mentions} Read them in the web UI, or with: rustchat export {export}"
        );
        Some(Line::new(&self.server, "NOTICE").param(target).text(&text))
    }
}

//! The paging rules of format 7. They apply while a 0.4.0 server can be a member, and when its log
//! entries are replayed, so they must not change.

use crate::changes::Changes;
use crate::command::HookPost;
use crate::feature::Feature;
use crate::ids::{ConversationId, DeviceId, Seq, UserId};
use crate::limits;
use crate::messages::{Body, BodyKind, Run};
use crate::push::alert::Alert;
use crate::push::responses::Responder;
use crate::push::urgency::Urgency;
use crate::push::urgent::{HookCalls, Urgent};
use crate::refusal::Refusal;
use crate::rooms::note::Note;
use crate::state::State;
use crate::text::mentions::Mentions;
use std::collections::BTreeSet;

const RECIPIENTS: usize = 100;
/// Repeats from one sender to one person in a day.
const DAILY_REPEATS: u32 = 60;
pub(super) const DRILL_TEXT: &str =
    "This is a drill, not an incident. Please acknowledge it, or answer `ack`.";

impl State {
    /// The number of people that one urgent message may page in the cluster's data format.
    pub const fn recipient_limit(&self) -> usize {
        if self.supports(Feature::Paging) { limits::URGENT_RECIPIENTS } else { RECIPIENTS }
    }

    pub(super) fn paging_in_format_7(
        &self,
        sender: UserId,
        device: DeviceId,
        id: ConversationId,
        body: &Body,
    ) -> Result<Urgent, Refusal> {
        if self.is_copy(id) || self.remote_member(id).is_some() {
            return Err(Refusal::UrgentLinked);
        }
        let page = |users: &[UserId]| self.page_in_format_7(sender, id, users);
        let Some(room) = self.room(id) else {
            let members = self.conversation(id).map(|direct| direct.row.members.as_slice());
            return page(members.unwrap_or_default());
        };
        let mentions = Mentions::in_body(body, self.meta.format);
        if mentions.all && (self.has_right_to_all(id, sender, device) || room.shares_markers()) {
            return page(room.present());
        }
        page(&self.named_in(&mentions, sender, body))
    }

    /// The users whom a hook or a drill names.
    pub(crate) fn named_by<'a>(&'a self, calls: &'a HookCalls, id: ConversationId) -> &'a [UserId] {
        match self.room(id) {
            Some(room) if calls.all => room.present().as_slice(),
            _ => &calls.people,
        }
    }

    pub(super) fn page_in_format_7(
        &self,
        sender: UserId,
        conversation: ConversationId,
        users: &[UserId],
    ) -> Result<Urgent, Refusal> {
        let people = users
            .iter()
            .copied()
            .filter(|user| *user != sender && self.can_be_called(*user, conversation));
        let people: BTreeSet<_> = people.take(RECIPIENTS + 1).collect();
        if !(1..=RECIPIENTS).contains(&people.len()) {
            return Err(Refusal::UrgentRecipients);
        }
        if self.recent_urgent(sender).count() >= limits::DAILY_URGENT
            || self.recent_urgent(sender).filter(|it| it.is_open()).count() >= limits::OPEN_URGENT
            || self.open_urgent_in(conversation).count() >= limits::ROOM_URGENT
        {
            return Err(Refusal::TooManyUrgent);
        }
        Ok(self.new_urgent(conversation, people))
    }

    /// Whether a limit of this format keeps an urgent webhook from paging for another alert.
    pub fn is_at_format_7_limit(&self, hook: DeviceId) -> bool {
        let check = || {
            let row = &self.device(hook)?.row;
            let room = row.hook()?;
            let people = self.named_by(self.hook_calls(hook).filter(|calls| calls.urgent)?, room);
            let is_refused = self.page_in_format_7(row.user, room, people).is_err();
            Some(is_refused && people.iter().any(|user| self.can_be_called(*user, room)))
        };
        !self.supports(Feature::Paging) && check() == Some(true)
    }

    /// Whether a limit of this format has kept a posted alert from paging.
    pub fn is_unpaged_in_format_7(&self, hook: DeviceId, alert: Option<Alert>) -> bool {
        let Some(Alert::Firing(cause)) = alert else { return false };
        self.is_at_format_7_limit(hook) && self.open_pages(hook).all(|page| page.cause != cause)
    }

    pub(super) fn drop_old_record_in_format_7(records: &mut Vec<Urgent>) {
        if records.len() >= limits::DAILY_URGENT
            && let Some(oldest) = records.iter().position(|urgent| !urgent.is_open())
        {
            records.remove(oldest);
        }
    }

    pub(super) fn post_alert_in_format_7(
        &mut self,
        changes: &mut Changes,
        bot: UserId,
        room: ConversationId,
        calls: &HookCalls,
        post: &HookPost,
    ) {
        let open = |cause| {
            let is_same = |it: &&Urgent| it.message.device == post.device && it.cause == cause;
            self.open_urgent_in(room).find(is_same).map(|urgent| urgent.seq)
        };
        let mut bodies = post.bodies.clone();
        let mut call = None;
        let alert = if self.supports(Feature::Push) { post.alert } else { None };
        match alert {
            Some(Alert::Firing(cause)) => {
                if calls.urgent && open(cause).is_none() {
                    let people = self.named_by(calls, room);
                    // An alert is never refused: beyond the limits, it only mentions.
                    call = self
                        .page_in_format_7(bot, room, people)
                        .ok()
                        .map(|call| Urgent { cause, ..call });
                }
                let line = self.mention_line(calls);
                let line = if call.is_some() { Urgency::Urgent.mark(&line) } else { line };
                Self::put_first(&mut bodies, &line);
            }
            Some(Alert::Resolved(cause)) => {
                if let Some(seq) = open(cause) {
                    self.end_urgent(changes, room, seq);
                }
            }
            None => {}
        }
        self.post_as(changes, post.device, room, &bodies);
        if let Some(call) = call {
            self.start_paging(changes, post.device, call);
        }
    }

    pub(super) fn next_round_in_format_7(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        seq: Seq,
    ) {
        let Some(urgent) = self.urgent(id, seq) else { return };
        let Some(sender) = self.owner(urgent.message.device) else { return };
        let mut awaited = self.awaited_by(urgent);
        if awaited.is_empty() {
            return self.end_urgent(changes, id, seq);
        }
        if urgent.round >= urgent.rounds {
            let names: Vec<_> = awaited.iter().map(|user| self.name_of(*user)).collect();
            self.add_note_about(
                changes,
                id,
                urgent.message,
                Note::Unanswered(names.join(" ")).body(),
            );
            return self.end_urgent(changes, id, seq);
        }
        awaited.retain(|user| {
            let calls = self.recent_urgent(sender).filter_map(|urgent| urgent.recipient(*user));
            let repeats = calls.map(|call| call.round.saturating_sub(1));
            repeats.fold(0, u32::saturating_add) < DAILY_REPEATS
        });
        self.begin_round(changes, id, seq, &awaited);
    }

    /// Follows new messages that acknowledge or delete urgent ones. Every client can write these.
    pub(crate) fn follow_urgent_in_format_7(&mut self, changes: &mut Changes, run: &Run) {
        let id = run.conversation;
        if self.supports(Feature::Paging) || self.all_urgent_in(id).next().is_none() {
            return;
        }
        let by = Responder { user: run.sender, device: run.device, conversation: id };
        for body in &run.bodies {
            let referred = body.refers_to.and_then(|message| self.urgent_seq(id, message));
            let answered = match (body.kind, referred) {
                (BodyKind::Deletion, Some(seq)) => {
                    self.delete_urgent(changes, id, seq);
                    continue;
                }
                (BodyKind::Text | BodyKind::Reaction, Some(seq)) => vec![seq],
                (BodyKind::Text, None) => {
                    let upto = match says_ack(body.data()) {
                        true => Seq::MAX,
                        // A direct text may have waited in an outbox, so it answers only what its
                        // author has read.
                        false => self.mark(id, run.sender).map_or(Seq::ZERO, |mark| mark.read),
                    };
                    self.open_urgent_in(id).map(|it| it.seq).filter(|seq| *seq <= upto).collect()
                }
                _ => continue,
            };
            for seq in answered {
                // The answer of somebody who was not called changes nothing.
                self.acknowledge(changes, by, seq).unwrap_or_default();
            }
        }
    }
}

/// Whether a text is the word `ack`. IRC users put a name before it, and phones add a full stop.
fn says_ack(text: &[u8]) -> bool {
    let text = str::from_utf8(text).unwrap_or_default().trim().trim_end_matches(['.', '!']);
    let word = match text.split_once(' ') {
        Some((name, rest)) if name.starts_with('@') || name.ends_with([':', ',']) => rest,
        _ => text,
    };
    word.trim().eq_ignore_ascii_case("ack")
}

//! Answers the translator's queries from the history, within what the user may read. Times and log
//! indexes are found by binary search, because histories are keyed by seq.

use crate::history::{History, HistoryError};
use crate::state_reader::StateReader;
use rustchat_chat::ids::{ConversationId, LogIndex, MessageId, Seq, SeqRange, UserId};
use rustchat_chat::messages::visibility::Visibility;
use rustchat_chat::messages::{BodyKind, Run};
use rustchat_chat::rooms::note::Note;
use rustchat_chat::state::Listed;
use rustchat_irc::query::{Anchor, Query, QueryResult, Selection, is_counted};
use rustchat_store::StoreError;
use std::ops::Bound;

/// Seqs that are read at a time.
const STEP: u64 = 64;
/// Maximum number of seqs read for one page, however few of them the client is shown.
const PAGE_SEQS: u64 = 65_536;
/// Maximum number of deletions in one page. Further ones are left out, as their messages are.
const PAGE_DELETIONS: usize = 1024;
/// How far back the note about an invitation or removal is looked for.
const NOTE_SEQS: u64 = 256;

pub(crate) async fn answer(
    history: &History,
    state: &StateReader,
    user: UserId,
    query: Query,
) -> Result<QueryResult, StoreError> {
    match read(history, state, user, query).await {
        Ok(answer) => Ok(answer),
        Err(HistoryError::NoHolder) => {
            Ok(QueryResult { is_unavailable: true, ..QueryResult::default() })
        }
        Err(HistoryError::Store(error)) => Err(error),
    }
}

async fn read(
    history: &History,
    state: &StateReader,
    user: UserId,
    query: Query,
) -> Result<QueryResult, HistoryError> {
    let readable = |id| Readable::new(history, state, user, id);
    let mut answer = QueryResult::default();
    match query {
        Query::SeqsAt(position) => {
            for (id, arrival) in conversations(state, user) {
                match readable(id).last_where(|_, index| index <= position).await {
                    // The client gets what its user has not read, once a holder is back.
                    Err(HistoryError::NoHolder) => answer.unavailable.push(id),
                    seq => answer.seqs.push((id, arrival.received(seq?))),
                }
            }
        }
        Query::SeqAtTime(id, time) => {
            answer.seqs.push((id, readable(id).last_where(|at_ms, _| at_ms <= time).await?));
        }
        Query::Messages(id, seqs) => {
            answer.runs = readable(id).messages(seqs.from, seqs.to).await?
        }
        Query::OwnReactions(id, message) => {
            answer.runs = readable(id).reactions(message).await?;
            answer.runs.retain(|run| run.sender == user);
        }
        Query::OwnNote(id) => answer.runs.extend(own_note(history, state, user, id).await?),
        Query::History(selection) => {
            answer.runs = readable(selection.conversation).select(&selection).await?
        }
    }
    Ok(answer)
}

/// When a user entered a conversation.
struct Arrival {
    /// The seq at which the user joined.
    joined: Seq,
    /// The first message that was meant for the user. For an invitee, it precedes `joined`.
    start: Seq,
}

impl Arrival {
    /// The last seq that a client has if it was up to date when `last` was the newest message. IRC
    /// clients get nothing from a room until their user joins it.
    fn received(&self, last: Seq) -> Seq {
        if last < self.joined { self.start.previous() } else { last }
    }
}

fn conversations(state: &StateReader, user: UserId) -> Vec<(ConversationId, Arrival)> {
    let entry = |listed: Listed<'_>| match listed {
        Listed::Direct(direct) => {
            (direct.row.id, Arrival { joined: Seq::FIRST, start: Seq::FIRST })
        }
        Listed::Room(own) => {
            (own.id(), Arrival { joined: own.member.since, start: own.member.start() })
        }
    };
    state.read(|r| r.state.listed_after(user, Bound::Unbounded).map(entry).collect())
}

/// The latest note about the user's invitation or departure. Nothing else is returned, because the
/// user is not a member.
async fn own_note(
    history: &History,
    state: &StateReader,
    user: UserId,
    id: ConversationId,
) -> Result<Option<Run>, HistoryError> {
    let (name, removed, last) = state.read(|r| {
        (r.state.name_of(user), r.state.removed_upto(id), r.state.last_seq(id).unwrap_or_default())
    });
    let all = Readable { history, id, visibility: Visibility::All, first: removed + 1, last };
    let recent = all.messages(last.saturating_sub(NOTE_SEQS), last).await?;
    Ok(recent.into_iter().rfind(|run| match run.bodies.first().and_then(Note::of) {
        Some(Note::Left) => run.sender == user,
        Some(Note::Invited(who) | Note::Removed(who) | Note::Banned(who)) => who == name,
        _ => false,
    }))
}

/// The seqs `first..=last` of a conversation.
pub(crate) struct Readable<'a> {
    history: &'a History,
    id: ConversationId,
    visibility: Visibility,
    first: Seq,
    last: Seq,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Direction {
    Older,
    Newer,
}

impl<'a> Readable<'a> {
    pub(crate) fn new(
        history: &'a History,
        state: &StateReader,
        user: UserId,
        id: ConversationId,
    ) -> Self {
        state.read(|r| match r.state.visibility(user, id) {
            Ok(visibility) => {
                let first = visibility.first_seq().max(r.state.removed_upto(id) + 1);
                let last = r.state.last_seq(id).unwrap_or_default();
                Self { history, id, visibility, first, last }
            }
            Err(_) => Self {
                history,
                id,
                visibility: Visibility::All,
                first: Seq::FIRST,
                last: Seq::ZERO,
            },
        })
    }

    /// Narrows it to a range.
    pub(crate) fn within(self, seqs: SeqRange) -> Self {
        Self { first: self.first.max(seqs.from), last: self.last.min(seqs.to), ..self }
    }

    /// The messages that were committed in this millisecond, each as a run of its own.
    pub(crate) async fn committed_at(&self, time_ms: u64) -> Result<Vec<Run>, HistoryError> {
        let before = self.last_where(|at_ms, _| at_ms < time_ms).await?;
        let last = self.last_where(|at_ms, _| at_ms <= time_ms).await?;
        self.messages(before + 1, last).await
    }

    /// The messages in a range, each as a run of its own.
    async fn messages(&self, from: Seq, to: Seq) -> Result<Vec<Run>, HistoryError> {
        let mut from = from.max(self.first);
        let to = to.min(self.last);
        let mut messages = Vec::new();
        while from <= to {
            let runs = self
                .history
                .visible_runs(self.visibility, self.id, SeqRange::new(from, to))
                .await?;
            let Some(last) = runs.last() else { break };
            from = last.last_seq() + 1;
            for run in &runs {
                messages.extend((0..run.bodies.len()).map(|offset| run.part(offset, 1)));
            }
        }
        Ok(messages)
    }

    /// The reactions to a message, each as a run of its own.
    async fn reactions(&self, message: MessageId) -> Result<Vec<Run>, HistoryError> {
        let Some(seq) = self.history.seq_of(self.id, self.first, message).await? else {
            return Ok(Vec::new());
        };
        let mut runs = self.messages(seq, seq).await?;
        self.history.add_later_changes(self.visibility, &mut runs, self.last).await?;
        let is_reaction = |run: &Run| run.bodies.iter().all(|body| body.kind == BodyKind::Reaction);
        runs.retain(|run| run.first_seq > seq && is_reaction(run));
        Ok(runs)
    }

    /// The last seq whose time and log index are early enough, or the one before `first`.
    async fn last_where(
        &self,
        is_early: impl Fn(u64, LogIndex) -> bool,
    ) -> Result<Seq, HistoryError> {
        // Goes back from the last message in doubling steps: most searches end near it, and older
        // ranges may be on servers that are down.
        let mut low = self.first - 1;
        let mut high = self.last;
        let mut probe = self.last;
        while low < high {
            // A message that is not in the store yet counts as too late.
            match self.history.message_with_index(self.id, probe).await? {
                Some((run, index)) if is_early(run.at_ms, index) => low = probe,
                _ => high = probe - 1,
            }
            probe =
                Seq((low.0 + high.0).div_ceil(2)).max(high.saturating_sub(self.last.since(high)));
        }
        Ok(low)
    }

    /// The last seq before an anchor and the first one after it; `None` for an unknown message.
    async fn locate(&self, anchor: Anchor) -> Result<Option<(Seq, Seq)>, HistoryError> {
        Ok(match anchor {
            Anchor::Start => Some((Seq::ZERO, self.first)),
            Anchor::End => Some((self.last, Seq::MAX)),
            Anchor::Time(time) => {
                let before = self.last_where(|at_ms, _| at_ms < time).await?;
                Some((before, self.last_where(|at_ms, _| at_ms <= time).await? + 1))
            }
            Anchor::Seq(seq) => Some((seq.saturating_sub(1), seq + 1)),
            Anchor::Message(id) => {
                let seq = self.history.seq_of(self.id, Seq::FIRST, id).await?;
                seq.map(|seq| (seq.saturating_sub(1), seq + 1))
            }
        })
    }

    async fn select(&self, selection: &Selection) -> Result<Vec<Run>, HistoryError> {
        let Some((before, after)) = self.locate(selection.from).await? else {
            return Ok(Vec::new());
        };
        let Some(towards) = selection.towards else {
            let mut page = self
                .page(
                    selection,
                    SeqRange::new(Seq::ZERO, before),
                    Direction::Older,
                    selection.limit / 2,
                )
                .await?;
            let rest = selection.limit - page.iter().filter(|run| is_counted(run)).count();
            page.extend(
                self.page(selection, SeqRange::new(before + 1, self.last), Direction::Newer, rest)
                    .await?,
            );
            return Ok(page);
        };
        let (seqs, direction) = match self.locate(towards).await? {
            Some((end, _)) if after <= end => (SeqRange::new(after, end), Direction::Newer),
            Some((_, start)) => (SeqRange::new(start, before), Direction::Older),
            None => return Ok(Vec::new()),
        };
        self.page(selection, seqs, direction, selection.limit).await
    }

    /// The first `limit` messages of a range in this direction and the deletions among them, in
    /// order of seq.
    async fn page(
        &self,
        selection: &Selection,
        SeqRange { from, to }: SeqRange,
        direction: Direction,
        limit: usize,
    ) -> Result<Vec<Run>, HistoryError> {
        let from = from.max(self.first);
        let to = to.min(self.last);
        let mut page = Vec::new();
        let mut counted = 0;
        let mut passed = 0;
        'read: while from <= to && passed <= to.since(from).min(PAGE_SEQS) {
            let near = passed;
            let far = (passed + STEP - 1).min(to.since(from));
            let mut messages = match direction {
                Direction::Newer => self.messages(from + near, from + far).await?,
                Direction::Older => self.messages(to - far, to - near).await?,
            };
            messages.retain(|run| run.bodies.iter().all(|body| selection.includes(body)));
            if direction == Direction::Older {
                messages.reverse();
            }
            for run in messages {
                if counted >= limit {
                    break 'read;
                }
                if is_counted(&run) {
                    counted += 1;
                } else if page.len() - counted >= PAGE_DELETIONS {
                    continue;
                }
                page.push(run);
            }
            passed += STEP;
        }
        page.sort_by_key(|run| run.first_seq);
        Ok(page)
    }
}

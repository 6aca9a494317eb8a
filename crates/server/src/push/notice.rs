//! Decides what a push is about. [`Notice::draft`] may wait for other servers, so
//! [`Notice::confirm`] decides again just before the request, from local data alone.

use super::job::{Job, Priority, continues};
use crate::history::{History, HistoryError};
use crate::state_reader::StateReader;
use rustchat_chat::ids::{ConversationId, MessageId, Seq, SeqRange, UserId};
use rustchat_chat::messages::{BodyKind, Run};
use rustchat_chat::push::{Due, Occasion, Report, Status, Urgency, Urgent};
use rustchat_chat::state::State;
use std::cmp::Reverse;
use std::time::Duration;
use tokio::time::timeout;

/// Nothing older is pushed, and a service keeps a push for as long.
pub(super) const LIFETIME: Duration = Duration::from_secs(86_400);
/// A push does not wait longer for its text.
const READ_TIME: Duration = Duration::from_secs(5);
/// The search for the newest text goes back in steps that double up to this many messages.
const LONGEST_STEP: u64 = 256;

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Content {
    /// A run of one message.
    Message(Run),
    /// The push quotes no message, or the message cannot be read.
    NoText,
    /// Nothing is worth a push.
    Nothing,
}

/// Which of several pages a push shows. Those that were never pushed come first in either case.
#[derive(Clone, Copy)]
pub(super) enum Pick {
    Newest,
    /// The fallback if the newest ended during the draft, as a flapping alert may do every time.
    Oldest,
}

/// Facts about the urgent message that is shown. Its record may be replaced before the request.
#[derive(Clone, Copy, Debug)]
pub(super) struct Page {
    pub message: MessageId,
    pub seq: Seq,
    pub is_drill: bool,
}

#[derive(Debug)]
pub(super) struct Notice {
    pub user: UserId,
    /// The push that is shown.
    pub due: Due,
    pub page: Option<Page>,
    /// The other pages that this push covers.
    merged: Vec<Due>,
    pub content: Content,
}

impl Notice {
    /// `None` if the job is not due any more.
    pub(super) fn of(state: &State, job: &Job, pick: Pick) -> Option<Self> {
        let (row, subscription) = state.subscription(job.device)?;
        let mut merged = covered_by(state, job);
        merged.sort_by_key(|due| urgent_of(state, due).map(|urgent| urgent.at_ms));
        if let Pick::Oldest = pick {
            merged.reverse();
        }
        merged.sort_by_key(|due| Reverse(Priority::of(state, subscription, due.occasion)));
        let due = merged.pop()?;
        let page = urgent_of(state, &due).map(|it| Page {
            message: it.message,
            seq: it.seq,
            is_drill: it.is_drill,
        });
        Some(Self { user: row.user, due, page, merged, content: Content::NoText })
    }

    pub(super) fn reports(&self, job: &Job, status: Status) -> Vec<Report> {
        let covered = [&self.due].into_iter().chain(&self.merged);
        covered.map(|due| job.report(due.occasion, status)).collect()
    }

    /// Reads the content. The store must have all that the state had in [`Notice::of`].
    pub(super) async fn draft(&mut self, state: &StateReader, history: &History, now_ms: u64) {
        let oldest_ms = now_ms.saturating_sub(LIFETIME.as_secs() * 1000);
        let read = timeout(READ_TIME, Box::pin(self.read(state, history, oldest_ms))).await;
        self.content = read.ok().and_then(Result::ok).unwrap_or(Content::NoText);
    }

    /// Follows edits and deletions. `None` if the draft is outdated.
    pub(super) async fn confirm(
        mut self,
        state: &StateReader,
        history: &History,
        job: &Job,
    ) -> Option<Self> {
        if let Content::Message(message) = self.content {
            self.content = match Box::pin(history.as_it_is_now(message)).await {
                Ok(message) => Content::Message(message?),
                Err(_) => Content::NoText,
            };
        }
        state.read(|r| {
            let mut current = covered_by(&r.state, job);
            if let Occasion::Urgent { .. } = self.due.occasion {
                return self.confirm_pages(&r.state, current);
            }
            let due = current.pop()?;
            match (due.occasion, &self.content) {
                (Occasion::Unread { .. }, Content::Message(run)) => {
                    self.newest_in(&r.state, &due, run).and(Some(self))
                }
                _ => Some(self),
            }
        })
    }

    /// Updates the drafted pages to their current rounds. Newer pages are left to the next push,
    /// so that the last alert of a storm is shown.
    fn confirm_pages(mut self, state: &State, mut current: Vec<Due>) -> Option<Self> {
        match current.iter().find(|due| continues(&self.due, due)) {
            Some(due) => self.due = due.clone(),
            None if current.iter().any(|due| self.is_replaced_by(state, due)) => {}
            None => return None,
        }
        current.retain(|due| self.merged.iter().any(|drafted| continues(drafted, due)));
        Some(Self { merged: current, ..self })
    }

    /// Whether a webhook has merged the drafted message into this newer page.
    fn is_replaced_by(&self, state: &State, due: &Due) -> bool {
        urgent_of(state, due).zip(self.page).is_some_and(|(newer, page)| {
            newer.message.device == page.message.device && newer.seq > page.seq && newer.merged > 0
        })
    }

    async fn read(
        &self,
        state: &StateReader,
        history: &History,
        oldest_ms: u64,
    ) -> Result<Content, HistoryError> {
        let (id, upto) = match self.due.occasion {
            Occasion::Test { at_ms } if at_ms < oldest_ms => return Ok(Content::Nothing),
            Occasion::Test { .. } | Occasion::Unanswered { .. } | Occasion::Withdrawn { .. } => {
                return Ok(Content::NoText);
            }
            Occasion::Urgent { conversation, seq, .. }
            | Occasion::Caution { conversation, seq } => {
                let mut quoted = self.text_at(state, history, conversation, seq).await?;
                if quoted.as_ref().is_some_and(is_heading) {
                    let alert = self.text_at(state, history, conversation, seq.next()).await?;
                    quoted = alert.or(quoted);
                }
                return Ok(quoted.map_or(Content::NoText, Content::Message));
            }
            Occasion::Unread { conversation, upto } => (conversation, upto),
        };
        for seqs in candidates(&self.due, upto) {
            for run in self.visible(state, history, id, seqs).await?.iter().rev() {
                if run.at_ms < oldest_ms.max(self.due.since_ms) {
                    if state.read(|r| may_be_delayed(&r.state, run)) {
                        continue;
                    }
                    return Ok(Content::Nothing);
                }
                if let Some(message) = state.read(|r| self.newest_in(&r.state, &self.due, run)) {
                    // The marker of a lost message has no text to quote, and no ID to link to.
                    return Ok(if run.is_lost() {
                        Content::NoText
                    } else {
                        Content::Message(message)
                    });
                }
            }
        }
        Ok(Content::Nothing)
    }

    fn newest_in(&self, state: &State, due: &Due, run: &Run) -> Option<Run> {
        let (seq, _) = run
            .messages()
            .rfind(|(seq, body)| state.is_worth_a_push(self.user, due, run, *seq, body))?;
        Some(run.part(seq.since(run.first_seq) as usize, 1))
    }

    async fn text_at(
        &self,
        state: &StateReader,
        history: &History,
        id: ConversationId,
        seq: Seq,
    ) -> Result<Option<Run>, HistoryError> {
        let mut runs = self.visible(state, history, id, SeqRange::new(seq, seq)).await?;
        runs.retain(|run| run.body_at(seq).is_some_and(|it| it.kind == BodyKind::Text));
        Ok(runs.pop())
    }

    async fn visible(
        &self,
        state: &StateReader,
        history: &History,
        id: ConversationId,
        mut seqs: SeqRange,
    ) -> Result<Vec<Run>, HistoryError> {
        let mut runs = Vec::new();
        while !seqs.is_empty()
            && let Ok(visibility) = state.read(|r| r.state.visibility(self.user, id))
        {
            let page = history.visible_runs(visibility, id, seqs).await?;
            seqs.from = page.last().map_or(seqs.to, Run::last_seq).next();
            runs.extend(page);
        }
        Ok(runs)
    }
}

/// Whether this is the mention line of a long alert, whose text is the next message.
fn is_heading(message: &Run) -> bool {
    message.bodies.first().is_some_and(|body| {
        !body.metadata().alerts.is_empty()
            && str::from_utf8(body.data()).is_ok_and(Urgency::is_mention_line)
    })
}

/// The due pushes that the job stands for: all real pages, or else only its own.
fn covered_by(state: &State, job: &Job) -> Vec<Due> {
    let meant = state.subscription(job.device).filter(|(_, it)| it.since_ms == job.since_ms);
    let Some((_, subscription)) = meant else { return Vec::new() };
    let mut all = state.due(job.device);
    if job.priority.is_page() {
        all.retain(|due| Priority::of(state, subscription, due.occasion).is_page());
    } else {
        all.retain(|due| continues(&job.due, due));
    }
    all
}

fn urgent_of<'a>(state: &'a State, due: &Due) -> Option<&'a Urgent> {
    match due.occasion {
        Occasion::Urgent { conversation, seq, .. } => state.urgent(conversation, seq),
        _ => None,
    }
}

/// Whether newer messages may precede this run. A message that reaches a room's owner over a
/// federation link keeps the time at which it was written.
fn may_be_delayed(state: &State, run: &Run) -> bool {
    state.room(run.conversation).is_some_and(|room| match &room.row.original {
        None => !state.is_local(run.sender),
        Some(owner) => state.link_of(run.sender).is_none_or(|link| link.number != owner.link),
    })
}

/// The seqs to read, newest first.
fn candidates(due: &Due, mut to: Seq) -> Box<dyn Iterator<Item = SeqRange> + Send + '_> {
    if let Some(only) = &due.only {
        return Box::new(only.iter().rev().map(|seq| SeqRange::new(*seq, *seq)));
    }
    let mut step = 1;
    Box::new(std::iter::from_fn(move || {
        let seqs = SeqRange::new(to.saturating_sub(step).max(due.after).next(), to);
        to = seqs.from.previous();
        step = LONGEST_STEP.min(2 * step);
        (!seqs.is_empty()).then_some(seqs)
    }))
}

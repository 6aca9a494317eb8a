//! Continues `--tail` after the cluster was restored to an earlier state. Messages that survived
//! keep their sequence numbers, and new ones get the numbers of those that were lost.

use super::session::ScriptClient;
use rustchat_chat::ids::{ConversationId, Seq, SeqRange, UserId};
use rustchat_chat::messages::Run;
use rustchat_chat::refusal::Refusal;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::outcome::Failure;
use rustchat_client_core::device::PrintedBefore;
use rustchat_client_core::{Client, ClientError, ClientEvent};
use rustchat_wire::message::ConversationInfo;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Number of messages that are fetched at a time.
const PAGE: u64 = 64;
/// After this many old messages of federated users in a row, all earlier ones count as old.
const OLD_IMPORTS: u64 = 4096;
/// How long to wait for a server that stores the history. After a restore, they start one by one.
const HISTORY_TIME: Duration = Duration::from_secs(60);
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// The source of `--tail`'s events. After a restore, it leaves out the messages that were printed
/// already. For `--all`, it adds those that were read on another device.
#[derive(Default)]
pub(super) struct Restored {
    before: PrintedBefore,
    /// How far each conversation was printed since the start or the last restore.
    printed: BTreeMap<ConversationId, Seq>,
    /// Set once the positions are rewound.
    rewound: Option<Rewound>,
    /// The messages that have yet to be fetched.
    fetching: Option<(ConversationId, SeqRange)>,
    page: VecDeque<Run>,
}

struct Rewound {
    /// The last printed message that has survived, per conversation.
    survivors: BTreeMap<ConversationId, Seq>,
    /// The conversations whose later messages were fetched, or are being fetched.
    fetched: BTreeSet<ConversationId>,
}

impl Restored {
    /// Continues after a restore with the unread messages, which the server pushes.
    pub(super) fn restart_at_unread(&mut self, session: &ScriptClient) -> Result<(), Failure> {
        self.restart(session.client.printed_before_restore().unwrap_or_default());
        Ok(session.client.reset_positions()?)
    }

    fn restart(&mut self, mut before: PrintedBefore) {
        // The client does not know what was printed after it had learned of the restore.
        for (id, seq) in &self.printed {
            let position = before.positions.entry(*id).or_default();
            *position = (*position).max(*seq);
        }
        *self = Self { before, ..Self::default() };
    }

    /// For `--all`: if the device has learned of a restore, moves each saved position back to the
    /// last printed message that has survived. The next run then prints what this one does not.
    pub(super) async fn rewind(&mut self, session: &mut ScriptClient) -> Result<(), Failure> {
        let Some(before) = session.client.printed_before_restore() else { return Ok(()) };
        self.restart(before);
        let mut survivors = BTreeMap::new();
        for (&id, &printed) in &self.before.positions {
            let survivor = self.last_survivor(session, id, printed).await?;
            survivors.extend(survivor.map(|seq| (id, seq)));
        }
        session.client.rewind_positions(survivors.clone())?;
        self.before.positions.extend(&survivors);
        self.rewound = Some(Rewound { survivors, fetched: BTreeSet::new() });
        Ok(())
    }

    /// The message before the first new one, among those up to `upto`. `None` if the conversation
    /// has no such messages, or cannot be read.
    async fn last_survivor(
        &self,
        session: &mut ScriptClient,
        id: ConversationId,
        mut upto: Seq,
    ) -> Result<Option<Seq>, Failure> {
        let mut survivor: Option<Seq> = None;
        while upto >= Seq::FIRST && survivor.is_none_or(|seq| seq.0 < upto.0 + OLD_IMPORTS) {
            let earlier = Seq(upto.0.saturating_sub(PAGE));
            let seqs = SeqRange::new(earlier.next(), upto);
            let Some(page) = history(session, id, seqs).await? else { return Ok(None) };
            for run in page.iter().rev() {
                if !run.is_placeholder() && run.at_ms >= self.before.until_ms {
                    survivor = Some(run.first_seq - 1);
                    continue;
                }
                survivor.get_or_insert(run.last_seq().min(upto));
                // Federated clusters deliver lost messages again, with their old times. New
                // messages may precede those.
                if run.is_placeholder() || run.sender.cluster == session.me.cluster {
                    return Ok(survivor);
                }
            }
            upto = earlier;
        }
        Ok(survivor)
    }

    /// Makes the messages that were read on another device the next events. The server pushes only
    /// the unread ones, since it cannot trust the client's position.
    pub(super) fn fetch_read(&mut self, info: &ConversationInfo, me: UserId) {
        let Some(Rewound { survivors, fetched }) = &mut self.rewound else { return };
        let room = info.room.as_ref();
        if room.is_some_and(|room| !room.role.is_present()) || !fetched.insert(info.id) {
            return;
        }
        let next = survivors.get(&info.id).map(|survivor| survivor.next());
        let (from, to) = if let Some(room) = room {
            let last_unpushed = Seq(room.pushed_from.0.saturating_sub(1));
            (next.unwrap_or(room.since).max(room.visible_from), room.read.max(last_unpushed))
        } else {
            let own = info.members.iter().find(|member| member.user == me);
            (next.unwrap_or_default(), own.map(|own| own.read).unwrap_or_default())
        };
        self.fetch(info.id, SeqRange::new(from.max(Seq::FIRST), to));
    }

    fn fetch(&mut self, id: ConversationId, seqs: SeqRange) {
        self.fetching = (!seqs.is_empty()).then_some((id, seqs));
    }

    pub(super) async fn next(
        &mut self,
        session: &mut ScriptClient,
    ) -> Result<ClientEvent, Failure> {
        while self.page.is_empty()
            && let Some((id, seqs)) = self.fetching
        {
            let to = seqs.to.min(seqs.from + PAGE - 1);
            self.fetching = None;
            if let Some(page) = history(session, id, SeqRange::new(seqs.from, to)).await? {
                self.fetch(id, SeqRange::new(to.next(), seqs.to));
                self.page.extend(page.into_iter().filter(|run| !run.is_placeholder()));
            }
        }
        match self.page.pop_front() {
            Some(run) => Ok(ClientEvent::Messages(run)),
            None => session.next().await,
        }
    }

    /// Like [`Self::next`], but does not wait.
    pub(super) fn try_next(
        &mut self,
        session: &mut ScriptClient,
    ) -> Result<Option<ClientEvent>, Failure> {
        match self.page.pop_front() {
            Some(run) => Ok(Some(ClientEvent::Messages(run))),
            None if self.fetching.is_some() => Ok(None),
            None => session.try_next(),
        }
    }

    /// The part of a run that was not printed yet, if any. It then counts as printed.
    pub(super) fn unprinted(&mut self, mut run: Run) -> Option<Run> {
        let id = run.conversation;
        let is_old = run.at_ms < self.before.until_ms;
        let before = self.before.positions.get(&id).copied().filter(|_| is_old);
        let printed = self.printed.entry(id).or_default();
        // Fetched messages may also be pushed.
        let since = self.rewound.is_some().then_some(*printed);
        *printed = run.last_seq().max(*printed);
        let printed_upto = before.max(since).unwrap_or_default();
        if printed_upto < run.first_seq {
            return Some(run);
        }
        let repeated = printed_upto.next().since(run.first_seq).min(run.count());
        run.bodies.drain(..usize::try_from(repeated).unwrap_or(usize::MAX));
        run.first_seq += repeated;
        run.first_number += repeated;
        (!run.bodies.is_empty()).then_some(run)
    }
}

/// `None` if the conversation cannot be read.
async fn history(
    session: &mut ScriptClient,
    id: ConversationId,
    seqs: SeqRange,
) -> Result<Option<Vec<Run>>, Failure> {
    let client = session.client.clone();
    match session.deferring_events(patient_history(&client, id, seqs)).await? {
        Ok(page) => Ok(Some(page)),
        Err(ClientError::Refused(
            Refusal::NoSuchConversation | Refusal::NotMember | Refusal::Banned,
        )) => Ok(None),
        Err(ClientError::Refused(why)) => {
            let name = session.addressee(id, session.me);
            warn(&format!(
                "warning: after the restore, messages of the conversation {name} may be missing \
                 or repeated: {why}"
            ));
            Ok(None)
        }
        Err(why) => Err(why.into()),
    }
}

/// Waits for a server however long that takes, and asks for less at a time on a slow connection.
async fn patient_history(
    client: &Client,
    id: ConversationId,
    seqs: SeqRange,
) -> Result<Vec<Run>, ClientError> {
    let deadline = Instant::now() + HISTORY_TIME;
    let mut runs = Vec::new();
    let mut from = seqs.from;
    let mut count = PAGE;
    while from <= seqs.to {
        let to = seqs.to.min(from + count - 1);
        match client.history(id, SeqRange::new(from, to), false).await {
            Ok(page) => {
                runs.extend(page);
                from = to.next();
            }
            Err(ClientError::Timeout) => count = count.div_ceil(2),
            Err(ClientError::Refused(Refusal::HistoryUnavailable)) if Instant::now() < deadline => {
                sleep(RETRY_DELAY).await;
            }
            Err(why) => return Err(why),
        }
    }
    Ok(runs)
}

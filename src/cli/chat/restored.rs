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
/// The search for the last survivor ends after this many old messages of federated users in a row.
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
    is_rewound: bool,
    /// The conversations whose last survivor is a guess, until the user is warned.
    guessed: BTreeSet<ConversationId>,
    warned: BTreeSet<ConversationId>,
    /// The messages that have yet to be fetched.
    fetching: Option<(ConversationId, SeqRange)>,
    page: VecDeque<Run>,
}

/// The last printed message of a conversation that has survived.
#[derive(Clone, Copy)]
struct Survivor {
    seq: Seq,
    /// It is a federated user's. Their cluster delivers lost messages again, with their old times
    /// but under other numbers, so some up to here may never have been printed.
    is_guess: bool,
}

impl Restored {
    /// Continues after a restore with the unread messages, which the server pushes.
    pub(super) fn restart_at_unread(
        &mut self,
        session: &ScriptClient,
        began_ms: u64,
        positions: BTreeMap<ConversationId, Seq>,
    ) -> Result<(), Failure> {
        let recorded = session.client.printed_before_restore();
        let saved_ms = recorded.map_or(began_ms, |recorded| recorded.saved_ms.min(began_ms));
        self.restart(PrintedBefore { positions, began_ms, saved_ms });
        Ok(session.client.reset_positions()?)
    }

    fn restart(&mut self, mut before: PrintedBefore) {
        // Add what was printed after the restore was recorded.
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
        let client = session.client.clone();
        let federated = session.federated_users();
        let mut search = Box::pin(survivors(&client, &federated, &self.before));
        let (survivors, overflow) = match session.deferring_events(&mut search).await {
            Ok(survivors) => (survivors?, None),
            // Finish the search anyway, or the next run would fail in the same way.
            Err(overflow) => (session.ignoring_events(&mut search).await??, Some(overflow)),
        };
        drop(search);
        self.printed = survivors.iter().map(|(id, survivor)| (*id, survivor.seq)).collect();
        client.rewind_positions(self.printed.clone())?;
        self.before.positions.clear();
        self.is_rewound = true;
        self.guessed.extend(survivors.iter().filter(|(_, it)| it.is_guess).map(|(id, _)| *id));
        overflow.map_or(Ok(()), Err)
    }

    /// Makes the messages that were read on another device the next events. The server pushes only
    /// the unread ones, since it cannot trust the client's position.
    pub(super) fn fetch_read(&mut self, session: &ScriptClient, info: &ConversationInfo) {
        if !self.is_rewound {
            return;
        }
        if self.guessed.remove(&info.id) {
            self.warn_of_guess(session, info.id);
        }
        let next = self.printed.get(&info.id).map(|printed| printed.next());
        let (from, to) = match &info.room {
            Some(room) if room.role.is_present() => (
                next.unwrap_or(room.since).max(room.visible_from),
                room.read.max(room.pushed_from.previous()),
            ),
            Some(_) => {
                // If the user joins again, the output begins there.
                self.printed.remove(&info.id);
                return;
            }
            None => {
                let own = info.members.iter().find(|member| member.user == session.me);
                (next.unwrap_or_default(), own.map(|own| own.read).unwrap_or_default())
            }
        };
        self.fetch(info.id, SeqRange::new(from.max(Seq::FIRST), to));
    }

    fn warn_of_guess(&mut self, session: &ScriptClient, id: ConversationId) {
        if self.warned.insert(id) {
            let name = session.addressee(id, session.me);
            warn(&format!(
                "warning: federated messages in the conversation {name} may have changed places in \
                 the restore. Those that seem to have been printed are left out: check its history"
            ));
        }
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
            let to = seqs.to.min(seqs.from.saturating_add(PAGE - 1));
            let client = session.client.clone();
            let page = history(&client, id, SeqRange::new(seqs.from, to));
            self.fetching = None;
            if let Some(page) = session.deferring_events(page).await?? {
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
    pub(super) fn unprinted(&mut self, session: &ScriptClient, mut run: Run) -> Option<Run> {
        let id = run.conversation;
        let before = self.before.positions.get(&id).copied();
        let is_federated = before.is_some() && session.sender(&run).contains('@');
        let before = before.filter(|_| is_old(&run, is_federated, &self.before));
        let printed = self.printed.entry(id).or_default();
        // Fetched messages may also be pushed.
        let since = self.is_rewound.then_some(*printed);
        *printed = run.last_seq().max(*printed);
        let printed_upto = before.max(since).unwrap_or_default();
        if printed_upto < run.first_seq {
            return Some(run);
        }
        if is_federated {
            self.warn_of_guess(session, id);
        }
        let repeated = printed_upto.next().since(run.first_seq).min(run.count());
        run.bodies.drain(..usize::try_from(repeated).unwrap_or(usize::MAX));
        run.first_seq += repeated;
        run.first_number += repeated;
        (!run.bodies.is_empty()).then_some(run)
    }
}

/// Whether a run may have been printed before the restore. Federated clusters deliver what was
/// written during the outage only afterwards, with its old time.
const fn is_old(run: &Run, is_federated: bool, before: &PrintedBefore) -> bool {
    run.at_ms < if is_federated { before.saved_ms } else { before.began_ms }
}

/// Leaves out the conversations that have no survivor, or that the user may not read.
async fn survivors(
    client: &Client,
    federated: &BTreeSet<UserId>,
    before: &PrintedBefore,
) -> Result<BTreeMap<ConversationId, Survivor>, ClientError> {
    let mut survivors = BTreeMap::new();
    for (&id, &printed) in &before.positions {
        let survivor = last_survivor(client, federated, before, id, printed).await?;
        survivors.extend(survivor.map(|survivor| (id, survivor)));
    }
    Ok(survivors)
}

/// Searches backwards from `upto` for the last old message that precedes all new ones.
async fn last_survivor(
    client: &Client,
    federated: &BTreeSet<UserId>,
    before: &PrintedBefore,
    id: ConversationId,
    mut upto: Seq,
) -> Result<Option<Survivor>, ClientError> {
    let mut survivor: Option<Survivor> = None;
    while upto >= Seq::FIRST && survivor.is_none_or(|it| it.seq < upto.saturating_add(OLD_IMPORTS))
    {
        let earlier = upto.saturating_sub(PAGE);
        let seqs = SeqRange::new(earlier.next(), upto);
        let Some(page) = history(client, id, seqs).await? else { return Ok(None) };
        for run in page.iter().rev() {
            let is_federated = run.sender_name.contains('@') || federated.contains(&run.sender);
            if !run.is_placeholder() && !is_old(run, is_federated, before) {
                survivor = None;
                continue;
            }
            survivor
                .get_or_insert(Survivor { seq: run.last_seq().min(upto), is_guess: is_federated });
            // New messages may precede those that a federated cluster has delivered again.
            if !is_federated {
                return Ok(survivor);
            }
        }
        upto = earlier;
    }
    Ok(survivor)
}

/// Retries timeouts with smaller pages, and unavailable history for up to [`HISTORY_TIME`]. `None`
/// if the user may not read the conversation.
async fn history(
    client: &Client,
    id: ConversationId,
    seqs: SeqRange,
) -> Result<Option<Vec<Run>>, ClientError> {
    let deadline = Instant::now() + HISTORY_TIME;
    let mut runs = Vec::new();
    let mut done = seqs.from.previous();
    let mut count = PAGE;
    while done < seqs.to {
        let to = seqs.to.min(done.saturating_add(count));
        match client.history(id, SeqRange::new(done.next(), to), false).await {
            Ok(page) => {
                runs.extend(page);
                done = to;
            }
            Err(ClientError::Timeout) => count = count.div_ceil(2),
            Err(ClientError::Refused(Refusal::HistoryUnavailable)) if Instant::now() < deadline => {
                sleep(RETRY_DELAY).await;
            }
            Err(ClientError::Refused(
                Refusal::NoSuchConversation | Refusal::NotMember | Refusal::Banned,
            )) => return Ok(None),
            Err(why) => return Err(why),
        }
    }
    Ok(Some(runs))
}

//! Continues `--tail` after the cluster was restored to an earlier state. Messages that survived
//! keep their sequence numbers, and new ones get the numbers of those that were lost.

use super::session::ScriptClient;
use rustchat_chat::ids::{ConversationId, Seq, SeqRange, UserId};
use rustchat_chat::limits;
use rustchat_chat::messages::Run;
use rustchat_chat::refusal::Refusal;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::outcome::Failure;
use rustchat_client_core::{ClientError, ClientEvent};
use rustchat_wire::message::ConversationInfo;
use std::collections::{BTreeMap, VecDeque};

/// The source of `--tail`'s events. It repeats no message after a restore, and skips none.
#[derive(Default)]
pub(super) struct Restored {
    began_ms: u64,
    /// How far each conversation was printed before the restore.
    printed_before: BTreeMap<ConversationId, Seq>,
    /// For `--all`: the last printed message that has survived, until the later ones are fetched.
    survived: BTreeMap<ConversationId, Seq>,
    /// The messages that have yet to be fetched.
    fetching: Option<(ConversationId, SeqRange)>,
    page: VecDeque<Run>,
    /// How far each conversation was printed since, because fetched messages may also be pushed.
    printed_since: BTreeMap<ConversationId, Seq>,
}

impl Restored {
    /// `unsaved` are the positions that the client does not know yet.
    pub(super) fn new(
        began_ms: u64,
        mut positions: BTreeMap<ConversationId, Seq>,
        unsaved: &BTreeMap<ConversationId, Seq>,
    ) -> Self {
        for (id, seq) in unsaved {
            let position = positions.entry(*id).or_default();
            *position = (*position).max(*seq);
        }
        Self { began_ms, printed_before: positions, ..Self::default() }
    }

    /// For `--all`: moves each saved position back to the last printed message that has survived,
    /// so that the next run prints what this one does not.
    pub(super) async fn rewind(&mut self, session: &mut ScriptClient) -> Result<(), Failure> {
        for (&id, &printed) in &self.printed_before {
            let Some(last) = self.last_survivor(session, id, printed).await? else { continue };
            session.client.rewind_position(id, last)?;
            self.survived.insert(id, last);
            self.printed_since.insert(id, last);
        }
        Ok(())
    }

    /// The last message from before the restore, among those up to `upto`; zero if there is none.
    /// `None` if the conversation cannot be read.
    async fn last_survivor(
        &self,
        session: &mut ScriptClient,
        id: ConversationId,
        mut upto: Seq,
    ) -> Result<Option<Seq>, Failure> {
        let is_old = |run: &&Run| !run.is_placeholder() && run.at_ms < self.began_ms;
        let mut survivor = None;
        while survivor.is_none() && upto >= Seq::FIRST {
            let before = Seq(upto.0.saturating_sub(limits::FETCH_MESSAGES));
            let mut from = before.next();
            // A page of long messages ends early.
            while from <= upto {
                let seqs = SeqRange::new(from, upto);
                let Some(page) = history(session, id, seqs).await? else { return Ok(None) };
                let Some(last) = page.last() else { break };
                from = last.last_seq().next();
                survivor = page.iter().rfind(is_old).map(Run::last_seq).or(survivor);
            }
            upto = before;
        }
        Ok(Some(survivor.unwrap_or_default()))
    }

    /// Makes the messages that were read on another device the next events. The server pushes only
    /// the unread ones, since it cannot trust the client's position.
    pub(super) fn fetch_read(&mut self, info: &ConversationInfo, me: UserId) {
        let Some(survivor) = self.survived.remove(&info.id) else { return };
        let own = info.members.iter().find(|member| member.user == me).map(|own| own.read);
        let read = info.room.as_ref().map(|room| room.read).or(own).unwrap_or_default();
        self.fetching = (survivor < read).then(|| (info.id, SeqRange::new(survivor.next(), read)));
    }

    pub(super) async fn next(
        &mut self,
        session: &mut ScriptClient,
    ) -> Result<ClientEvent, Failure> {
        while self.page.is_empty()
            && let Some((id, seqs)) = self.fetching
        {
            let to = seqs.to.min(seqs.from + limits::FETCH_MESSAGES - 1);
            let page =
                history(session, id, SeqRange::new(seqs.from, to)).await?.unwrap_or_default();
            let rest = page.last().map(|last| SeqRange::new(last.last_seq().next(), seqs.to));
            self.fetching = rest.filter(|rest| !rest.is_empty()).map(|rest| (id, rest));
            self.page.extend(page.into_iter().filter(|run| !run.is_placeholder()));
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
        let before = self.printed_before.get(&id).copied().filter(|_| run.at_ms < self.began_ms);
        let since = self.printed_since.get_mut(&id);
        let since = since.map(|upto| std::mem::replace(upto, run.last_seq().max(*upto)));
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

/// Waits for a server however long that takes. `None` if the conversation cannot be read.
async fn history(
    session: &mut ScriptClient,
    id: ConversationId,
    seqs: SeqRange,
) -> Result<Option<Vec<Run>>, Failure> {
    let client = session.client.clone();
    let asking = async {
        loop {
            match client.history(id, seqs, false).await {
                Err(ClientError::Timeout) => {}
                answer => return answer,
            }
        }
    };
    match session.deferring_events(asking).await? {
        Ok(page) => return Ok(Some(page)),
        Err(ClientError::Refused(Refusal::NoSuchConversation | Refusal::NotMember)) => {}
        Err(why) => warn(&format!(
            "warning: messages of conversation {id} that were read on another device since the \
             restore may be left out: {why}"
        )),
    }
    Ok(None)
}

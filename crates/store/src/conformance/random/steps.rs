//! A server's uses of its store, in the order of calls that the real one keeps.

use super::cluster::{Moment, SERVER};
use super::{Server, reads};
use crate::prelude::*;
use crate::record::{LogId, Vote};
use crate::samples::{append, entry, shed_all};
use crate::shards::{Adoption, filter_page};
use crate::{Removals, StoreError, Sweeper, transfer};
use rand::RngExt;
use rustchat_chat::ids::{LogIndex, RaftId, SeqRange};
use rustchat_chat::shards::{ShardCommand, ranges};
use rustchat_wire::peer::export::ExportKey;
use rustchat_wire::raft::SnapshotProgress;
use rustchat_wire::stored;
use std::rc::Rc;

#[derive(Clone, Copy, Debug)]
pub(super) enum Step {
    Talk,
    Regret,
    Cut,
    Plan,
    Snapshot,
    Conflict,
    Purge,
    Copy,
    Shed,
    Sweep,
    Tidy,
    Reclaim,
    Restart,
    Interrupt,
    Disturb,
}

impl Step {
    /// Each with its weight.
    pub(super) const ALL: [(Self, u32); 15] = [
        (Self::Talk, 24),
        (Self::Regret, 4),
        (Self::Cut, 4),
        (Self::Plan, 10),
        (Self::Snapshot, 3),
        (Self::Conflict, 2),
        (Self::Purge, 2),
        (Self::Copy, 6),
        (Self::Shed, 4),
        (Self::Sweep, 2),
        (Self::Tidy, 1),
        (Self::Reclaim, 1),
        (Self::Restart, 1),
        (Self::Interrupt, 6),
        (Self::Disturb, 3),
    ];

    /// One of these steps mostly comes next. Independent choices would seldom make such a chain.
    pub(super) const fn sequels(self) -> &'static [Self] {
        match self {
            Self::Plan => &[Self::Shed, Self::Shed, Self::Copy],
            Self::Shed => &[Self::Regret],
            Self::Regret => &[Self::Disturb, Self::Disturb, Self::Cut],
            Self::Cut => &[Self::Talk],
            _ => &[],
        }
    }
}

type Done = Result<(), StoreError>;

impl Server<'_> {
    pub(super) async fn take(&mut self, step: Step) -> Done {
        self.note(format!("{step:?}"));
        match step {
            Step::Talk => self.cluster.talk(self.rng).await,
            Step::Regret => self.cluster.regret(self.rng).await,
            Step::Cut => self.cluster.cut(self.rng).await,
            Step::Plan => self.cluster.plan(self.rng).await,
            Step::Snapshot => {
                self.cluster.meanwhile(self.rng).await;
                let is_finished = self.rng.random_bool(0.7);
                return self.receive_snapshot(is_finished).await;
            }
            Step::Conflict => return self.append_uncommitted().await,
            Step::Purge => return self.purge().await,
            Step::Copy => return self.copy().await,
            Step::Shed => return self.shed().await,
            Step::Sweep => return self.sweep().await,
            Step::Tidy => return self.tidy().await,
            Step::Reclaim => {
                self.store().reclaim().await?;
                self.rig.synced();
                return Ok(());
            }
            Step::Restart => return self.restart().await,
            Step::Interrupt => return self.interrupt().await,
            Step::Disturb => {
                self.is_disturbed |= self.rig.disturb(self.rng);
                return self.compare().await;
            }
        }
        if self.rng.random_bool(0.8) { self.follow().await } else { Ok(()) }
    }

    /// The last entry that the store has applied.
    fn applied(&self) -> Option<Rc<Moment>> {
        self.store().checkpoint().applied.map(|id| self.cluster.at(id))
    }

    pub(super) async fn catch_up(&mut self) -> Done {
        if self.rng.random_bool(0.3) {
            self.follow().await
        } else {
            self.receive_snapshot(true).await
        }
    }

    async fn save_vote(&mut self, term: u64, committed: bool) -> Done {
        let vote = Vote { term, node: RaftId(2), committed };
        if self.store().vote().is_none_or(|ours| ours.term < term) {
            self.survive()?;
            self.store().save_vote(vote).await?;
            self.promised.vote = Some(vote);
        }
        Ok(())
    }

    /// Accepts the leader, and truncates the entries that the cluster has not committed.
    async fn accept_leader(&mut self) -> Done {
        let store = self.store();
        self.save_vote(self.cluster.sample.term, true).await?;
        if self.promised.may_have_conflicts {
            let log = store.read(LogIndex::ZERO, LogIndex::MAX).await?;
            if let Some(first) = log.iter().find(|entry| !self.cluster.has(entry.id)) {
                self.survive()?;
                store.truncate(first.id.index).await?;
            }
            self.promised.may_have_conflicts = false;
        }
        Ok(())
    }

    /// The entries after `id`.
    fn after(&self, id: Option<LogId>) -> Vec<Rc<Moment>> {
        self.cluster.log[id.map_or(0, |id| id.index.0 as usize + 1)..].to_vec()
    }

    async fn follow(&mut self) -> Done {
        self.commit_all().await?;
        if self.rng.random_bool(0.4) { self.persist().await } else { Ok(()) }
    }

    /// Appends and commits the entries that the store lacks.
    async fn commit_all(&mut self) -> Done {
        self.accept_leader().await?;
        let store = self.store();
        let now = self.cluster.now().id();
        self.note(format!("  follow the log to {}", now.index));
        let entries = self.after(store.bounds().last);
        let entries: Vec<_> = entries.iter().map(|moment| moment.entry.entry.clone()).collect();
        let mut durable = None;
        if !entries.is_empty() {
            let (done, wait) = tokio::sync::oneshot::channel();
            self.survive()?;
            store.append(entries, Box::new(move |result| drop(done.send(result)))).await?;
            durable = Some(wait);
        }
        // The other servers may be a majority without this one.
        if let Some(durable) = durable.take_if(|_| self.rng.random()) {
            durable.await.unwrap()?;
            self.promised.last = Some(now);
        }
        store.save_committed(Some(now)).await?;
        for moment in self.after(store.checkpoint().applied) {
            let entry = moment.entry.clone().retaining(moment.state.shards().stored_by(SERVER));
            self.survive()?;
            store.commit(entry.checkpoint, entry.writes, entry.rows).await?;
        }
        if let Some(durable) = durable {
            durable.await.unwrap()?;
            self.promised.last = Some(now);
        }
        Ok(())
    }

    /// The process ends while it makes new messages durable, and some are deleted meanwhile.
    async fn interrupt(&mut self) -> Done {
        for _ in 0..3 {
            self.cluster.talk(self.rng).await;
        }
        self.commit_all().await?;
        self.cluster.regret(self.rng).await;
        if self.rig.fail_after(self.rng.random_range(1..4)) {
            self.persist().await?;
        }
        Err(StoreError::Unavailable("the process ends".into()))
    }

    async fn persist(&mut self) -> Done {
        self.survive()?;
        self.store().persist().await?;
        self.synced(self.store().checkpoint().applied);
        Ok(())
    }

    /// A leader sends entries, and loses its term before they are committed.
    async fn append_uncommitted(&mut self) -> Done {
        self.follow().await?;
        let term = self.cluster.sample.term + 1;
        self.cluster.sample.term = term + 1;
        self.save_vote(term, self.cluster.log.len().is_multiple_of(2)).await?;
        let indexes = (self.cluster.log.len() as u64..).take(self.rng.random_range(1..6));
        self.promised.may_have_conflicts = true;
        self.survive()?;
        append(&*self.store(), indexes.map(|index| entry(term, index)).collect()).await
    }

    async fn purge(&mut self) -> Done {
        let Some(applied) = self.applied() else { return Ok(()) };
        let index = applied.id().index.0.saturating_sub(self.rng.random_range(0..4));
        self.purge_upto(self.cluster.log[index as usize].id()).await
    }

    async fn purge_upto(&mut self, upto: LogId) -> Done {
        self.survive()?;
        self.store().purge(upto).await?;
        self.promised.purged = self.promised.purged.max(Some(upto));
        self.synced(Some(upto));
        Ok(())
    }

    async fn receive_snapshot(&mut self, is_finished: bool) -> Done {
        let store = self.store();
        if store.checkpoint().applied == Some(self.cluster.now().id()) {
            return Ok(());
        }
        self.accept_leader().await?;
        let mut unfinished = None;
        while self.rng.random_bool(0.5) {
            let pages = self.rng.random_range(1..8);
            unfinished = Some(self.receive_pages(unfinished, pages).await?);
            for _ in 0..self.rng.random_range(0..3) {
                self.cluster.meanwhile(self.rng).await;
            }
        }
        self.receive_pages(unfinished, usize::MAX).await?;
        self.note(format!("  snapshot: finished {is_finished}"));
        let now = self.cluster.now();
        if !is_finished {
            return Ok(());
        }
        let state = now.state.rows().flat_map(|write| stored::rows(now.id().index, &write));
        self.survive()?;
        store.install(now.entry.checkpoint.clone(), state.collect()).await?;
        self.synced(Some(now.id()));
        self.purge_upto(now.id()).await
    }

    /// One attempt to send the history of the present snapshot, which ends after so many pages.
    async fn receive_pages(
        &mut self,
        unfinished: Option<SnapshotProgress>,
        pages: usize,
    ) -> Result<SnapshotProgress, StoreError> {
        let store = self.store();
        let now = self.cluster.now();
        let all = self.rng.random_bool(0.2);
        let is_swept = self.rng.random();
        let sender = if is_swept { now.swept().await } else { now.store.reopen() };
        let slots = now.state.shards().stored_by(SERVER);
        let kept = if all { None } else { store.checkpoint().applied };
        let begin = kept.map(|id| ExportKey::end_of(id.index));
        let new = SnapshotProgress::new(&now.entry.checkpoint, slots, begin);
        let has_cut_exports = transfer::may_have_cut_exports(&now.state);
        let resumed = match unfinished {
            Some(earlier) => transfer::resume(&sender, new, earlier, has_cut_exports).await?,
            None => None,
        };
        self.note(format!("  pages: all {all}, swept {is_swept}, resumed {}", resumed.is_some()));
        if resumed.is_none() {
            self.survive()?;
            store.begin_import(all).await?;
        }
        let mut progress = resumed.unwrap_or(new);
        let mut after = progress.messages;
        let bytes = self.rng.random_range(500..10_000);
        let mut confirmed = progress;
        for _ in 0..pages {
            let Some(page) = sender.export(after, LogIndex::MAX, bytes).await? else { break };
            after = Some(page.last);
            let rows = filter_page(&sender, slots, true, page.rows).await?;
            self.survive()?;
            confirmed = progress;
            store.import(transfer::advance(&mut progress, &rows)?).await?;
        }
        // The connection may end while the last page is written.
        Ok(if self.rng.random() { progress } else { confirmed })
    }

    /// Copies the planned slots. The cluster goes on while the copies are on their way.
    async fn copy(&mut self) -> Done {
        let store = self.store();
        let Some(applied) = self.applied() else { return Ok(()) };
        let map = applied.state.shards();
        let slots = map.stored_by(SERVER) - map.held_by(SERVER);
        if slots.is_empty() {
            return Ok(());
        }
        let adoption = Adoption::begin(&*store).await;
        let sender = self.cluster.now();
        if self.rng.random() {
            self.cluster.meanwhile(self.rng).await;
            self.follow().await?;
        }
        let state = &self.applied().unwrap().state;
        for (id, last, space) in applied.state.histories() {
            let all = ranges(SeqRange::new(space.removed_upto + 1, last));
            for seqs in all.filter(|seqs| slots.overlaps(id, *seqs)) {
                let values = sender.store.history(id, seqs, usize::MAX).await?;
                self.survive()?;
                assert!(adoption.write(id, values, state.removed_upto(id)).await?);
                self.rig.synced();
            }
        }
        self.persist().await?;
        let hold = ShardCommand::Hold { version: map.version, raft_id: SERVER, slots };
        self.cluster.order("hold", hold).await;
        self.follow().await?;
        self.compare().await
    }

    async fn shed(&mut self) -> Done {
        let Some(applied) = self.applied() else { return Ok(()) };
        self.persist().await?;
        self.survive()?;
        shed_all(&*self.store(), &applied.state, applied.state.shards().stored_by(SERVER)).await?;
        self.rig.synced();
        Ok(())
    }

    async fn sweep(&mut self) -> Done {
        let Some(applied) = self.applied() else { return Ok(()) };
        self.survive()?;
        assert!(Sweeper::default().sweep(&*self.store(), &Removals::of(&applied.state)).await?);
        self.synced(Some(applied.id()));
        Ok(())
    }

    /// Removes all that the store need not have.
    async fn tidy(&mut self) -> Done {
        self.follow().await?;
        self.sweep().await?;
        self.shed().await?;
        if self.is_disturbed {
            return self.compare().await;
        }
        reads::has_exactly_its_rows(&*self.store(), &self.cluster.now()).await
    }

    async fn restart(&mut self) -> Done {
        let applied = self.store().checkpoint().applied;
        self.survive()?;
        self.store().close().await?;
        self.synced(applied);
        self.store = None;
        self.start().await
    }
}

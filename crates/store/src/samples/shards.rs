//! Entries for stores that hold a part of the history.

use super::{Sample, SampleEntry};
use crate::shards::{Shed, retain_slots, shed};
use crate::{StoreError, UpkeepStore};
use rustchat_chat::command::Command;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{RaftId, Seq, SeqRange};
use rustchat_chat::rows::Write;
use rustchat_chat::shards::{Holder, ShardCommand, Slots};
use rustchat_chat::state::State;

impl Sample {
    /// An entry that plans these slots for server 1, and all for server 2. After the first one they
    /// hold them.
    pub fn shard(&mut self, held: Slots) -> SampleEntry {
        let holder = |raft_id, held| Holder {
            raft_id,
            capacity: 1,
            planned: held,
            held,
            ..Holder::default()
        };
        let servers = vec![holder(RaftId(1), held), holder(RaftId(2), Slots::ALL)];
        let version = self.state.shards().version;
        let plan = ShardCommand::Plan { version, copies: 1, servers };
        self.step(&[Command::SetFormat(Feature::Shards.since()), Command::Shards(plan)])
    }

    /// Continues alice's conversation with bob after this seq.
    pub fn skip_to(&mut self, last_seq: u64) {
        let mut state = State::default();
        for mut row in self.state.rows() {
            if let Write::Conversation(direct) = &mut row
                && direct.id == self.conversation()
            {
                direct.last_seq = Seq(last_seq);
            }
            state.load(row);
        }
        self.state = state;
    }
}

impl SampleEntry {
    /// The entry as a server with these slots commits it.
    pub fn retaining(mut self, slots: Slots) -> Self {
        retain_slots(slots, &mut self.writes, &mut self.rows);
        self
    }
}

/// Drops all other slots. Returns the bytes of history that they had.
pub async fn shed_all(
    store: &dyn UpkeepStore,
    state: &State,
    slots: Slots,
) -> Result<u64, StoreError> {
    let mut all = 0;
    for (id, last, _) in state.histories() {
        let mut from = Seq::FIRST;
        while from <= last {
            let step = shed(store, id, SeqRange::new(from, last), slots).await?;
            let Shed::Step { next, bytes } = step else { panic!("the history is pinned") };
            assert!(next > from);
            from = next;
            all += bytes;
        }
    }
    Ok(all)
}

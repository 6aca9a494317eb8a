//! Entries for stores that hold a part of the history.

use super::{CAROL, Sample, SampleEntry, user};
use crate::UpkeepStore;
use crate::shards::{Shed, retain_slots, shed};
use rand::Rng;
use rand::rngs::StdRng;
use rustchat_chat::command::{Command, Target};
use rustchat_chat::ids::{Seq, SeqRange};
use rustchat_chat::message::Body;
use rustchat_chat::shards::{Holder, ShardCommand, Slots};
use rustchat_chat::state::{SHARDS_FORMAT, State};
use rustchat_chat::write::Write;

impl Sample {
    /// An entry after which server 1 holds these slots, and server 2 all.
    pub fn shard(&mut self, held: Slots) -> SampleEntry {
        let holder = |raft_id, held| Holder {
            raft_id,
            capacity: 1,
            planned: held,
            held,
            ..Holder::default()
        };
        let servers = vec![holder(1, held), holder(2, Slots::ALL)];
        let plan = ShardCommand::Plan { version: 0, copies: 1, servers };
        self.step(&[Command::SetFormat(SHARDS_FORMAT), Command::Shards(plan)])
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

    /// Entries with texts or changes in a conversation of [`Sample::secrets`]. `sent` collects the
    /// conversation and number of each, so that later changes refer to them.
    pub fn random(&mut self, rng: &mut StdRng, sent: &mut Vec<(u8, u64)>) -> Vec<SampleEntry> {
        let to = rng.random_range(0..5_u8).min(3);
        let earlier = sent.iter().rev().filter(|(of, _)| *of == to).nth(rng.random_range(0..3));
        let body = match (earlier.map(|(_, number)| self.message(*number)), rng.random_range(0..8))
        {
            (Some(id), 0..2) => Body::edit("edit", id),
            (Some(id), 2..4) => Body::deletion(id),
            (Some(id), 4) => Body::reaction("+1", id),
            _ => Body::text("text"),
        };
        sent.push((to, self.number + 1));
        let to = match to {
            0 => return self.say_elsewhere(body).into(),
            1 => Target::User(CAROL),
            2 => Target::Conversation(self.room_id().expect("a room")),
            _ => Target::User(user(2)),
        };
        let more = vec![Body::text("more"); rng.random_range(0..3)];
        vec![self.say(to, [vec![body], more].concat())]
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
pub async fn shed_all(store: &dyn UpkeepStore, sample: &Sample, slots: Slots) -> u64 {
    let mut all = 0;
    for (id, last, _) in sample.state.histories() {
        let mut from = Seq::FIRST;
        while from <= last {
            let step = shed(store, id, SeqRange::new(from, last), slots)
                .await
                .expect("a store that works");
            let Shed::Step { next, bytes } = step else { panic!("the history is pinned") };
            assert!(next > from);
            from = next;
            all += bytes;
        }
    }
    all
}

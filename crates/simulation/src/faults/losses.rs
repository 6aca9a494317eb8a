//! Tells the model what survives the loss of a disk that the copies do not cover.

use crate::cluster::{Cluster, Server};
use crate::model::Loss;
use crate::world::World;
use rustchat_chat::ids::{ConversationId, Seq};
use rustchat_chat::shards::slot_of;
use rustchat_store::Lifecycle;

/// Call it once the lost disks are empty, or their servers are leaving.
pub(super) fn record(world: &World, cluster: &Cluster) {
    let survivors = Vec::from_iter(cluster.servers().into_iter().filter(|it| it.is_member()));
    let survives = |id, seq| survivors.iter().any(|server| keeps(cluster, server, id, seq));
    let mut loss = Loss::default();
    let mut model = world.model.borrow_mut();
    let history = model.at_mut(cluster.site);
    for (id, conversation) in &history.conversations {
        let seqs =
            (1..=conversation.last_seq()).filter(|seq| survives(ConversationId(*id), Seq(*seq)));
        loss.spared.extend(seqs.map(|seq| (*id, seq)));
    }
    for shelf in survivors.iter().flat_map(|server| server.shelves()) {
        let mut chunks = shelf.removed_upto.0 + 1..=shelf.last_seq.0;
        if let Some(file) = &shelf.file
            && chunks.all(|seq| survives(shelf.id, Seq(seq)))
        {
            loss.spared_files.insert((file.conversation.0, file.seq.0));
        }
    }
    note!("at least {} messages of {} survive", loss.spared.len(), cluster.site);
    history.losses.add(loss);
}

/// Whether a server has a message, and is not about to drop it.
fn keeps(cluster: &Cluster, server: &Server, id: ConversationId, seq: Seq) -> bool {
    let shards = cluster.shards.borrow();
    let holder = shards.server(server.disk.borrow().identity().raft_id);
    let holds = holder.is_some_and(|it| (it.held & it.planned).contains(slot_of(id, seq)));
    (holds || !shards.is_sharded()) && server.stores(id, seq)
}

//! Servers keep a file no longer than its message.

use crate::cluster::{Cluster, Server};
use crate::model::{Sight, Site};
use crate::observer::model_id;
use crate::world::World;
use rustchat_chat::files::Shelf;
use rustchat_chat::ids::{Seq, SeqRange};
use rustchat_wire::stored;

/// A file that a server's state should not have any more, or a chunk that its store should not.
pub(super) fn leftover(world: &World, cluster: &Cluster) -> Option<String> {
    cluster.servers().into_iter().find_map(|server| {
        let problem = server.shelves().iter().find_map(|shelf| {
            needless_file(world, cluster, shelf).or_else(|| removed_chunk(server, shelf))
        })?;
        Some(format!("{} still has {problem}", server.machine.name))
    })
}

fn needless_file(world: &World, cluster: &Cluster, shelf: &Shelf) -> Option<String> {
    let file = shelf.file.as_ref()?;
    // An open upload may stay for a day.
    let id = model_id(file.message?);
    let model = world.model.borrow();
    let history = model.at(cluster.site);
    let why = match history.conversations.values().find_map(|it| it.find(id)) {
        Some(message) => match history.keeps_file(message, history.floor().index) {
            Sight::Hidden(why) => why,
            Sight::Shown | Sight::Either => return None,
        },
        // It may wait for the owner of a room, to which a restored copy has no link.
        None if file.seq == Seq::ZERO && cluster.site == Site::Copy => return None,
        None => "it has no message",
    };
    Some(format!("{file:?}, although {why}"))
}

fn removed_chunk(server: &Server, shelf: &Shelf) -> Option<String> {
    let removed = SeqRange::new(Seq::FIRST, shelf.removed_upto);
    let disk = server.disk.borrow();
    let rows = disk.inspect(shelf.id, removed)?;
    let mut runs = rows.into_iter().flat_map(|(_, value)| stored::decode_runs(value).unwrap().0);
    let seq = runs.find_map(|run| {
        let mut chunks = run.messages().filter(|(_, body)| !body.data().is_empty());
        chunks.find(|(seq, _)| removed.contains(*seq)).map(|(seq, _)| seq)
    })?;
    Some(format!("chunk {seq} of {shelf:?}"))
}

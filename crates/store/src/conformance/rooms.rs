//! Rooms, as every store must keep them.

use super::Backend;
use crate::Store;
use crate::samples::{ALL_SEQS, Sample, take};
use rustchat_chat::messages::Run;
use rustchat_chat::rows::Write;
use rustchat_wire::stored;

pub async fn rooms_survive_a_restart(backend: &dyn Backend) {
    let store = backend.open().await;
    let mut sample = Sample::new();
    let steps = [
        sample.found(),
        sample.send(&["to bob"]),
        sample.room(),
        sample.post(&["@bob look", "@all the database is down"]),
        sample.room_read_by_bob(4),
        sample.rename_room("operations"),
        sample.post(&["it is up again"]),
    ];
    let room = sample.room_id().unwrap();
    let of_room = |write: &Write| match write {
        Write::History { conversation, runs } if *conversation == room => runs.clone(),
        _ => Vec::new(),
    };
    let posted: Vec<Run> = steps.iter().flat_map(|step| &step.writes).flat_map(of_room).collect();
    let senders: Vec<_> = posted.iter().map(|run| run.sender_name.as_str()).collect();
    assert_eq!(senders, ["alice", "bob", "alice", "alice", "alice", "alice"]);
    for step in steps {
        take(&*store, step).await.unwrap();
    }
    let check = async |store: &dyn Store, when: &str| {
        let page = store.history(room, ALL_SEQS, 1 << 20).await.unwrap();
        let runs = page.into_iter().flat_map(|(_, value)| stored::decode_runs(value).unwrap().0);
        assert_eq!(runs.collect::<Vec<_>>(), posted, "{when}");
    };
    check(&*store, "from memory").await;
    store.persist().await.unwrap();
    check(&*store, "written").await;
    let store = backend.reopen(store).await;
    check(&*store, "after a restart").await;
    assert_eq!(store.load().await.unwrap(), sample.state.rows().collect::<Vec<Write>>());
}

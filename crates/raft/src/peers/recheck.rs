//! Checks the hellos of live connections again, because some facts are learned only after a
//! connection was made: the cluster's ID, and the members' data directories.

use super::connection::Connection;
use super::{HelloStage, MeshContext, handshake};
use std::sync::Arc;

/// Judges all live connections whenever it is notified, forever.
pub(super) async fn run(context: MeshContext) {
    loop {
        context.shared.review.notified().await;
        let slots = context.shared.slots.read().clone();
        for slot in slots.values() {
            let connection = slot.current().clone();
            if let Some(connection) = connection {
                context.recheck(&connection);
            }
        }
    }
}

impl MeshContext {
    fn recheck(&self, connection: &Arc<Connection>) {
        let node_id = connection.node_id;
        let theirs = &connection.hello;
        let ours = (self.hello)(node_id);
        let judged = handshake::check(&ours, theirs)
            .and_then(|()| self.check_hello(node_id, theirs, HelloStage::Connected));
        if let Err(reason) = judged {
            self.shared.dismiss(connection);
            self.shared.refused(node_id, true, reason);
            connection.close();
        }
    }
}

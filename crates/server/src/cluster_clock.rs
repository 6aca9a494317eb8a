//! Tells sessions the time on which the servers agree, so that one server with a wrong clock does not
//! reject valid codes and links.

use rustchat_raft::Node;
use std::fmt;

/// The default is this machine's clock.
#[derive(Clone, Default)]
pub(crate) struct ClusterClock(Option<Node>);

impl ClusterClock {
    pub(crate) const fn of(node: Node) -> Self {
        Self(Some(node))
    }

    /// Milliseconds of UNIX time.
    pub(crate) fn now_ms(&self) -> u64 {
        self.0.as_ref().map_or_else(rustchat_os::clock::now_ms, Node::now_ms)
    }
}

impl fmt::Debug for ClusterClock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ClusterClock")
    }
}

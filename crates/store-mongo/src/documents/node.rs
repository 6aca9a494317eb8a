//! The parts of the node's own document.

use super::forms::is_text;
use super::layout::document;
use super::values::value;
use rustchat_chat::ids::{NodeId, RaftId};
use rustchat_store::Identity;
use rustchat_store::record::{LogId, Vote};

document!(Identity {
    cluster [if is_text("cluster")],
    generation,
    node_id as "seat",
    raft_id,
    incarnation,
});

document!(Vote { term, node, committed });

document!(LogId { term, index });

value!(NodeId wraps u32);
value!(RaftId wraps u64);

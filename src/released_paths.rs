//! The paths under which releases have exported the other crates. Programs name the types of the
//! client library by them. Everything else in these modules may change with every version.

pub use rustchat_chat::limits;
pub use rustchat_federation as federation;
pub use rustchat_net::tls;
pub use rustchat_raft as raft;
pub use rustchat_report as report;
pub use rustchat_server as server;

pub mod chat {
    pub use rustchat_chat::rooms::note;
    pub use rustchat_chat::users::tokens;
    pub use rustchat_chat::{messages as message, rows as write, *};

    pub mod link {
        pub use rustchat_chat::links::{RoomUpdate as RoomNews, *};
    }
}

pub mod store {
    use rustchat_chat::ids::{ConversationId, MessageId};
    pub use rustchat_store::*;

    /// A [`ChangePosition`] whose `seq` is an integer.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub struct EditPlace {
        pub message: MessageId,
        pub conversation: ConversationId,
        pub seq: u64,
    }

    impl From<ChangePosition> for EditPlace {
        fn from(ChangePosition { message, conversation, seq }: ChangePosition) -> Self {
            Self { message, conversation, seq: seq.0 }
        }
    }
}

pub mod wire {
    pub use self::connection as conn;
    pub use crate::cli::proto::DESCRIPTORS;
    pub use rustchat_net::discovery::datagram as discovery;
    pub use rustchat_wire::{status as statement, *};

    pub mod connection {
        pub use rustchat_net::connection::{into_stream as whole, *};
    }

    pub mod message {
        pub use rustchat_wire::message::{host_port as place, *};
    }

    pub mod probe {
        pub use rustchat_wire::history_filter::{HistoryFilter as Probe, *};
    }

    pub mod raft {
        pub use rustchat_wire::raft::{
            SnapshotAccept as SnapshotWanted, decode_forward_answer as decode_taken,
            encode_forward_answer as encode_taken, *,
        };
    }

    pub mod shard_status {
        pub use rustchat_wire::placement::is_settled;
        pub use rustchat_wire::shard_status::*;
    }
}

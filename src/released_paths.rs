//! The paths under which releases have exported the other crates. Programs name the types of the
//! client library by them, so these types hide the inner ones of the same names. Everything else in
//! these modules may change with every version.

pub use rustchat_chat::limits;
pub use rustchat_federation as federation;
pub use rustchat_raft as raft;
pub use rustchat_server as server;

pub mod chat {
    pub use crate::client::note;
    pub use rustchat_chat::messages::{send_numbers, visibility};
    pub use rustchat_chat::rooms::{checks as room_limits, deleted};
    pub use rustchat_chat::text::{markup, time, units};
    pub use rustchat_chat::users::{irc, password, tokens};
    pub use rustchat_chat::*;

    pub mod command {
        pub use crate::client::{RoomAction, RoomSetting, Target};
        pub use rustchat_chat::command::*;
    }

    pub mod event {
        pub use crate::client::frames::Outcome;
        pub use rustchat_chat::event::*;
    }

    pub mod files {
        pub use crate::client::{FileInfo, FileLine, FileRefusal};
        pub use rustchat_chat::files::*;
    }

    pub mod ids {
        pub use crate::client::frames::Position;
        pub use rustchat_chat::ids::*;
    }

    pub mod link {
        pub use rustchat_chat::links::{RoomUpdate as RoomNews, *};
    }

    pub mod mentions {
        pub use crate::client::parsing::Mentions;
        pub use rustchat_chat::text::mentions::{Mention, find};
    }

    pub mod message {
        pub use crate::client::{
            Body, KIND_DELETED, KIND_DELETION, KIND_EDIT, KIND_NOTE, KIND_REACTION, KIND_TEXT, Run,
        };
    }

    pub mod name {
        pub use crate::client::parsing::{FullName, RoomName, fold_guest};
        pub use crate::client::{NameError, UserName};
        pub use rustchat_chat::name::*;
    }

    pub mod refusal {
        pub use crate::client::Refusal;
    }

    pub mod shards {
        pub use crate::client::status::Slots;
        pub use rustchat_chat::shards::*;
    }

    pub mod state {
        pub use rustchat_chat::state::*;

        pub const FORMAT: u32 = rustchat_chat::ids::Format::CURRENT.0;
    }

    pub mod write {
        pub use crate::client::{Kind, Notify, Pin, RoomRole, UnreadMark};
        pub use rustchat_chat::rows::*;
    }
}

pub mod report {
    pub use crate::client::status::{FailureCause, FailureCause as Cause, Row};
    pub use rustchat_report::*;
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

pub mod tls {
    pub use crate::client::stream::{
        KeyChanged, KeyChanged as Changed, Proof, ReadHalf, Stream, WriteHalf,
    };
    pub use rustchat_net::tls::*;
}

pub mod wire {
    pub use self::{connection as conn, status as statement};
    pub use crate::cli::proto::DESCRIPTORS;
    pub use crate::client::status::WireError;
    pub use rustchat_net::discovery::datagram as discovery;
    pub use rustchat_wire::*;

    pub mod additions {
        pub use crate::client::{Details, Person};
    }

    pub mod certificate {
        pub use crate::client::frames::{
            CERTIFIES, COPIES, DeviceCertificate, PublicKey, SUCCEEDS,
        };
    }

    pub mod client {
        pub use crate::client::codec::{
            cut, decode_client, decode_server, encode_client, encode_request, encode_server,
        };
        pub use rustchat_wire::client::*;
    }

    pub mod code {
        pub use crate::client::status::{
            Cause, Code, EventKind, KnownCode, LinkConnection, LinkTrust, Role,
        };
    }

    pub mod connection {
        pub use crate::client::connection::{into_stream as whole, *};
    }

    pub mod history_filter {
        pub use crate::client::codec::Probe as HistoryFilter;
    }

    pub mod message {
        pub use crate::client::frames::*;
        pub use crate::client::{
            ClusterState, ConversationInfo, DeviceInfo, MarkEntry, Member, RoomInfo, ServerAddress,
            Status,
        };
        pub use rustchat_wire::message::{host_port, host_port as place};
    }

    pub mod placement {
        pub use crate::client::codec::is_settled;
    }

    pub mod presence {
        pub use crate::client::frames::PresenceNews;
        pub use rustchat_wire::presence::*;
    }

    pub mod probe {
        pub use crate::client::codec::Probe;
    }

    pub mod proof {
        pub use crate::client::codec::certificate;
        pub use rustchat_wire::proof::*;
    }

    pub mod raft {
        pub use crate::client::codec::decode_taken;
        pub use rustchat_wire::raft::{
            SnapshotAccept as SnapshotWanted, encode_forward_answer as encode_taken, *,
        };
    }

    pub mod shard_status {
        pub use crate::client::codec::is_settled;
        pub use crate::client::status::{HolderView, ShardStatus};
    }

    pub mod space_status {
        pub use crate::client::status::SpaceStatus;
    }

    pub mod status {
        pub use crate::client::status::{
            Elections, Event, LastLeader, LinkView, Load, MemberView, PeerView, Status,
        };
    }
}

//! The messages between clients and servers: [`Request`], [`Reply`], and their parts by subject.
//! `proto/client.proto` describes them for other languages.

mod accounts;
mod conversations;
mod features;
mod history;
pub(crate) mod push;
mod reply;
mod request;
mod security;
mod sends;
mod session;
mod threads;

pub use crate::address::{ServerAddress, host_port};
pub use crate::certificate::{DeviceCertificate, PublicKey};
pub use crate::irc_access::{IrcAccess, IrcServer, NewToken};
pub use crate::presence::PresenceNews;
pub use crate::status::Status;
pub use accounts::{ChangePassword, Credentials, DeviceInfo, Person};
pub use conversations::{ConversationInfo, Details, MarkEntry, Member, RoomInfo};
pub use features::{ClientFeatures, ServerFeatures};
pub use history::{Fetch, FoundRoom, Matches, RoomPreview, Search};
pub use push::{
    PushInfo, PushState, SubscriptionInfo, TeamInfo, Unlisted, UnreachedInfo, UrgentInfo,
    UrgentRecipient,
};
pub use reply::Reply;
pub(crate) use request::{NO_REQUEST, WARNING};
pub use request::{Request, is_request_number, next_request_number};
pub use security::{ChangeFactor, DeviceSummary, FactorChange, FactorInput, FactorOffer, Security};
pub use sends::{Ack, OutcomeRun, SendRun, Unplaced};
pub use session::{Challenge, ClusterState, Cursor, Hello, Purpose, Ready, Welcome, Where};
pub use threads::{CountReplies, FetchThread, ReplyCount, ReplyCounts, Thread};

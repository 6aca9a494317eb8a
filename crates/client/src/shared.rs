//! The only types that the library shares with the inner crates. Their released methods, fields and
//! traits are frozen there, too. Everything else is a copy or a wrapper.

// Identifiers and numbers. Stored data fixes their shape, so a copy would free nothing.
pub use rustchat_chat::ids::{
    ClusterId, ConversationId, DeviceId, Group, LogIndex, MessageId, NodeId, Seq, SeqRange, UserId,
};
pub use rustchat_client_core::LocalId;
pub use rustchat_net::tls::Fingerprint;

// The sockets of tokio.
pub(crate) use rustchat_net::socket::{OwnedReadHalf, OwnedWriteHalf, TcpStream};

// A compiled search, which only `Probe` passes through.
pub(crate) use rustchat_chat::search::Pattern;

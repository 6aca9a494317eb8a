//! The items that have another name or module than in 0.2.0, with their signatures of then. This
//! file only has to compile.

use super::uses::{any, keep};
use bytes::Bytes;
use rustchat::chat::ids::{ConversationId, MessageId, UserId};
use rustchat::chat::link::{RoomNews, SharedSettings};
use rustchat::chat::message::Run;
use rustchat::chat::search::Pattern;
use rustchat::store::EditPlace;
use rustchat::tls::Stream;
use rustchat::wire::WireError;
use rustchat::wire::connection::{ConnError, Reader, Writer, whole};
use rustchat::wire::message::place;
use rustchat::wire::probe::Probe;
use rustchat::wire::raft::{SnapshotWanted, decode_taken, encode_taken};
use rustchat::wire::shard_status::is_settled;
use rustchat::wire::statement::Status;

structs! {
    EditPlace { message: MessageId, conversation: ConversationId, seq: u64 }
}

const _: fn(&str, u16) -> String = place;
const _: fn(&[&Status]) -> bool = is_settled;
const _: fn(SharedSettings) -> RoomNews = RoomNews::Settings;
const _: fn(Pattern, Option<UserId>) -> Probe = Probe::new;
const _: fn(bool) -> Bytes = encode_taken;
const _: fn(Bytes) -> Result<bool, WireError> = decode_taken;
const _: fn(SnapshotWanted) -> u64 = |wanted| wanted.session;

const _: fn(&Probe, &mut String) = |probe, scratch| {
    keep::<&Pattern>(probe.pattern());
    keep::<Option<UserId>>(probe.sender());
    keep::<Result<Vec<Run>, WireError>>(probe.find(any::<&[u8]>(), scratch));
    keep::<Vec<Run>>(probe.matches(any::<Run>(), scratch));
};

const _: fn(Reader, Writer) = |reader, writer| {
    keep(async { keep::<Result<Stream, ConnError>>(whole(reader, writer).await) });
};

//! Encodes and decodes the rows of the store: keys, values, the checkpoint and the rolling hash.

use super::record::{Checkpoint, Row, Table};
use crate::convert::with::fixed_or_zero;
use crate::convert::{self, Convert, decode, encode};
use crate::{WireError, pb};
use bytes::{BufMut, Bytes, BytesMut};
use rustchat_chat::ids::{
    ConversationId, DeviceId, Format, Group, LogIndex, MessageId, Seq, UserId,
};
use rustchat_chat::links::{ChainHash, Export, LinkNumber};
use rustchat_chat::messages::Run;
use rustchat_chat::rows::{self, SentIndex, Write};

/// Key in the tables that have one row. Not empty, because not every store accepts empty keys.
const META_KEY: &[u8] = &[0];

/// The rows for one write of the entry at `log_index`. Messages and exports have a second row, by
/// which the entry finds them.
pub fn rows(log_index: LogIndex, write: &Write) -> Vec<Row> {
    let row = |table, key, value| vec![Row { table, key, value }];
    match write {
        Write::Meta(m) => row(Table::Meta, META_KEY.into(), encode::<pb::MetaRow>(m)),
        Write::Shards(s) => row(Table::Shards, META_KEY.into(), encode::<pb::ShardsRow>(s)),
        Write::Teams(t) => row(Table::Teams, META_KEY.into(), encode::<pb::TeamsRow>(t)),
        Write::User(u) => row(Table::Users, user_key(u.id), encode::<pb::UserRow>(u)),
        Write::Device(d) => row(Table::Devices, device_key(d.id), encode::<pb::DeviceRow>(d)),
        Write::Conversation(c) => {
            row(Table::Conversations, conversation_key(c.id), encode::<pb::ConversationRow>(c))
        }
        Write::Mark(m) => {
            row(Table::Marks, mark_key(m.conversation, m.user), encode::<pb::MarkRow>(m))
        }
        Write::Sent(s) => row(Table::Sent, sent_key(s.device, s.group), encode::<pb::SentRow>(s)),
        Write::History { conversation, runs } => history_rows(log_index, *conversation, runs),
        Write::SentIndex(s) => {
            let key = sent_index_key(s.device, s.group, s.last_number);
            row(Table::SentIndex, key, sent_index_value(s))
        }
        Write::Link(l) => row(Table::Links, link_key(l.number), encode::<pb::LinkRow>(l)),
        Write::Room(r) => row(Table::Rooms, conversation_key(r.id), encode::<pb::RoomRow>(r)),
        Write::Shelf(s) => row(Table::Shelves, conversation_key(s.id), encode::<pb::ShelfRow>(s)),
        Write::RoomMember(m) => {
            row(Table::RoomMembers, mark_key(m.room, m.user), encode::<pb::RoomMemberRow>(m))
        }
        Write::Exports { link, first, before, items } => {
            let value = encode_exports(before, items);
            vec![
                Row { table: Table::Exports, key: exports_key(*link, *first), value },
                history_index_row(log_index, link.conversation(), *first),
            ]
        }
    }
}

/// Decodes a row of any table but [`Table::HistoryIndex`] and those of changes. Fails if its key
/// and value disagree.
pub fn write_of(row: &Row) -> Result<Write, WireError> {
    let value = row.value.clone();
    let (write, key) = match row.table {
        Table::Meta => {
            (Write::Meta(decode::<pb::MetaRow, _>(value)?), Bytes::from_static(META_KEY))
        }
        Table::Shards => (Write::Shards(decode::<pb::ShardsRow, _>(value)?), META_KEY.into()),
        Table::Teams => (Write::Teams(decode::<pb::TeamsRow, _>(value)?), META_KEY.into()),
        Table::Users => {
            let user: rows::User = decode::<pb::UserRow, _>(value)?;
            let key = user_key(user.id);
            (Write::User(user), key)
        }
        Table::Devices => {
            let device: rows::Device = decode::<pb::DeviceRow, _>(value)?;
            let key = device_key(device.id);
            (Write::Device(device), key)
        }
        Table::Conversations => {
            let c: rows::Conversation = decode::<pb::ConversationRow, _>(value)?;
            let key = conversation_key(c.id);
            (Write::Conversation(c), key)
        }
        Table::Marks => {
            let mark: rows::Mark = decode::<pb::MarkRow, _>(value)?;
            (Write::Mark(mark), mark_key(mark.conversation, mark.user))
        }
        Table::Sent => {
            let sent: rows::Sent = decode::<pb::SentRow, _>(value)?;
            let key = sent_key(sent.device, sent.group);
            (Write::Sent(sent), key)
        }
        Table::History => {
            let (conversation, first_seq) = parse_history_key(&row.key)?;
            let (runs, _) = decode_runs(value)?;
            dense(conversation, first_seq, &runs)?;
            (Write::History { conversation, runs }, row.key.clone())
        }
        Table::SentIndex => {
            (Write::SentIndex(decode_sent_index(&row.key, value)?), row.key.clone())
        }
        Table::Links => {
            let link: rustchat_chat::links::Link = decode::<pb::LinkRow, _>(value)?;
            let key = link_key(link.number);
            (Write::Link(link), key)
        }
        Table::Exports => {
            let (link, first) = parse_exports_key(&row.key)?;
            let (before, items) = decode_exports(value)?;
            (Write::Exports { link, first, before, items }, row.key.clone())
        }
        Table::Rooms => {
            let room: rows::Room = decode::<pb::RoomRow, _>(value)?;
            let key = conversation_key(room.id);
            (Write::Room(room), key)
        }
        Table::Shelves => {
            let shelf: rustchat_chat::files::Shelf = decode::<pb::ShelfRow, _>(value)?;
            let key = conversation_key(shelf.id);
            (Write::Shelf(shelf), key)
        }
        Table::RoomMembers => {
            let member: rows::RoomMember = decode::<pb::RoomMemberRow, _>(value)?;
            let key = mark_key(member.room, member.user);
            (Write::RoomMember(member), key)
        }
        Table::HistoryIndex | Table::Edits | Table::Changes => {
            return Err(WireError::Field("table"));
        }
    };
    if key == row.key { Ok(write) } else { Err(WireError::Field("row key")) }
}

/// The format in a value of [`Table::Meta`], even if its other fields are of a newer version.
pub fn format_in(meta: Bytes) -> Option<Format> {
    convert::read::<pb::MetaRow>(meta).ok().map(|meta| Format(meta.format))
}

fn history_rows(index: LogIndex, conversation: ConversationId, runs: &[Run]) -> Vec<Row> {
    let first_seq = runs.first().map_or(Seq::ZERO, |run| run.first_seq);
    let key = history_key(conversation, first_seq);
    vec![
        Row { table: Table::History, key, value: encode_runs(runs, index) },
        history_index_row(index, conversation, first_seq.0),
    ]
}

fn history_index_row(index: LogIndex, conversation: ConversationId, first: u64) -> Row {
    Row {
        table: Table::HistoryIndex,
        key: history_index_key(index, conversation),
        value: Bytes::copy_from_slice(&first.to_be_bytes()),
    }
}

fn dense(conversation: ConversationId, first_seq: Seq, runs: &[Run]) -> Result<(), WireError> {
    let mut next = first_seq;
    for run in runs {
        if run.conversation != conversation || run.first_seq != next {
            return Err(WireError::Field("history value"));
        }
        next = run.last_seq().next();
    }
    if runs.is_empty() { Err(WireError::Field("history value")) } else { Ok(()) }
}

/// Encodes the messages of the entry at `index`, both for the history and as the payload of a push.
pub fn encode_runs(runs: &[Run], index: LogIndex) -> Bytes {
    convert::write(&pb::Runs { runs: convert::each(runs), index: index.0 })
}

/// Encodes one export.
pub fn encode_export(export: &Export) -> Bytes {
    encode::<pb::Export>(export)
}

/// Decodes one export.
pub fn decode_export(value: Bytes) -> Result<Export, WireError> {
    decode::<pb::Export, _>(value)
}

/// The messages of a history value, and the log index of their entry. Bodies share `bytes`.
pub fn decode_runs(bytes: Bytes) -> Result<(Vec<Run>, LogIndex), WireError> {
    let runs: pb::Runs = convert::read(bytes)?;
    Ok((Vec::from_pb(runs.runs)?, LogIndex(runs.index)))
}

fn key(parts: &[&[u8]]) -> Bytes {
    let mut key = BytesMut::with_capacity(parts.iter().map(|p| p.len()).sum());
    parts.iter().for_each(|part| key.put_slice(part));
    key.freeze()
}

fn user_key(id: UserId) -> Bytes {
    key(&[&id.cluster.0, &id.number.to_be_bytes()])
}

fn device_key(id: DeviceId) -> Bytes {
    key(&[&id.0])
}

fn conversation_key(id: ConversationId) -> Bytes {
    key(&[&id.0.to_be_bytes()])
}

fn mark_key(conversation: ConversationId, user: UserId) -> Bytes {
    key(&[&conversation.0.to_be_bytes(), &user_key(user)])
}

fn sent_key(device: DeviceId, group: Group) -> Bytes {
    key(&[&device.0, &group.to_be_bytes()])
}

/// Key of [`Table::History`]: 8 bytes of conversation, 8 of first seq.
pub fn history_key(conversation: ConversationId, first_seq: Seq) -> Bytes {
    key(&[&conversation.0.to_be_bytes(), &first_seq.0.to_be_bytes()])
}

/// Key of [`Table::SentIndex`]: 16 bytes of device, 2 of group, 8 of last number. The row that
/// contains a number is the first one at or after it.
pub fn sent_index_key(device: DeviceId, group: Group, last_number: u64) -> Bytes {
    key(&[&device.0, &group.to_be_bytes(), &last_number.to_be_bytes()])
}

/// Key of [`Table::HistoryIndex`]: 8 bytes of log index, 8 of conversation.
pub fn history_index_key(index: LogIndex, conversation: ConversationId) -> Bytes {
    key(&[&index.0.to_be_bytes(), &conversation.0.to_be_bytes()])
}

fn take<const N: usize>(key: &mut &[u8]) -> Result<[u8; N], WireError> {
    let (part, rest) = key.split_first_chunk().ok_or(WireError::Field("row key"))?;
    *key = rest;
    Ok(*part)
}

fn two_numbers(mut key: &[u8]) -> Result<(u64, u64), WireError> {
    let first = u64::from_be_bytes(take(&mut key)?);
    let second = u64::from_be_bytes(take(&mut key)?);
    if key.is_empty() { Ok((first, second)) } else { Err(WireError::Field("row key")) }
}

/// Key of [`Table::Links`]: 8 bytes of the other cluster's number.
pub fn link_key(number: LinkNumber) -> Bytes {
    key(&[&number.0.to_be_bytes()])
}

/// Key of [`Table::Exports`]: 8 bytes of the other cluster's number, 8 of first position.
pub fn exports_key(link: LinkNumber, first: u64) -> Bytes {
    key(&[&link.0.to_be_bytes(), &first.to_be_bytes()])
}

/// The other cluster's number and the first position in a key of [`Table::Exports`].
pub fn parse_exports_key(key: &[u8]) -> Result<(LinkNumber, u64), WireError> {
    two_numbers(key).map(|(link, first)| (LinkNumber(link), first))
}

/// Encodes a value of [`Table::Exports`]: the chain hash before the items, and the items.
pub fn encode_exports(before: &ChainHash, items: &[Export]) -> Bytes {
    let before = fixed_or_zero::to_pb(before);
    convert::write(&pb::ExportsRow { before, items: convert::each(items) })
}

/// The chain hash before a value of [`Table::Exports`], and its items, at least one.
pub fn decode_exports(bytes: Bytes) -> Result<(ChainHash, Vec<Export>), WireError> {
    let stored: pb::ExportsRow = convert::read(bytes)?;
    let items: Vec<Export> = Vec::from_pb(stored.items)?;
    if items.is_empty() {
        return Err(WireError::Field("exports value"));
    }
    Ok((fixed_or_zero::from_pb(stored.before, "hash")?, items))
}

/// Conversation and first seq in a key of [`Table::History`].
pub fn parse_history_key(key: &[u8]) -> Result<(ConversationId, Seq), WireError> {
    two_numbers(key).map(|(conversation, seq)| (ConversationId(conversation), Seq(seq)))
}

/// Log index and conversation in a key of [`Table::HistoryIndex`].
pub fn parse_history_index_key(key: &[u8]) -> Result<(LogIndex, ConversationId), WireError> {
    two_numbers(key).map(|(index, conversation)| (LogIndex(index), ConversationId(conversation)))
}

/// The first seq in a value of [`Table::HistoryIndex`]; for exports, their first position.
pub fn parse_history_index_value(value: &[u8]) -> Result<u64, WireError> {
    convert::array(value, "history index").map(u64::from_be_bytes)
}

/// Device, group and last number in a key of [`Table::SentIndex`].
pub fn parse_sent_index_key(mut key: &[u8]) -> Result<(DeviceId, Group, u64), WireError> {
    let device = DeviceId(take(&mut key)?);
    let group = Group::from_be_bytes(take(&mut key)?);
    let last_number = u64::from_be_bytes(take(&mut key)?);
    if key.is_empty() { Ok((device, group, last_number)) } else { Err(WireError::Field("row key")) }
}

/// Key of [`Table::Edits`]: 16 bytes of device, 2 of group, 8 of number of the edited message, then
/// 8 of conversation and 8 of seq of the edit.
pub fn edits_key(message: &MessageId, conversation: ConversationId, seq: Seq) -> Bytes {
    let edit = history_key(conversation, seq);
    key(&[&sent_index_key(message.device, message.group, message.number), &edit])
}

fn sent_index_value(s: &SentIndex) -> Bytes {
    convert::write(&pb::SentIndexRow {
        conversation: s.conversation.0,
        first_seq: s.first_seq.0,
        first_number: s.first_number,
        at_ms: s.at_ms,
    })
}

/// Decodes a row of [`Table::SentIndex`].
pub fn decode_sent_index(key: &[u8], value: Bytes) -> Result<SentIndex, WireError> {
    let (device, group, last_number) = parse_sent_index_key(key)?;
    let row: pb::SentIndexRow = convert::read(value)?;
    let count = last_number.checked_sub(row.first_number).ok_or(WireError::Field("send number"))?;
    convert::range(row.first_seq, count, "seq")?;
    Ok(SentIndex {
        device,
        group,
        first_number: row.first_number,
        last_number,
        conversation: ConversationId(row.conversation),
        first_seq: Seq(row.first_seq),
        at_ms: row.at_ms,
    })
}

pub fn encode_checkpoint(checkpoint: &Checkpoint) -> Bytes {
    encode::<pb::AppliedMark>(checkpoint)
}

pub fn decode_checkpoint(bytes: Bytes) -> Result<Checkpoint, WireError> {
    decode::<pb::AppliedMark, _>(bytes)
}

/// The rolling hash after an entry that wrote `rows`. Includes counts and lengths, so that
/// different rows never hash the same bytes.
pub fn next_hash(prev: &[u8; 32], rows: &[Row]) -> [u8; 32] {
    let mut hasher = blake3::Hasher::new_derive_key("rustchat 2026 rolling hash of rows v1");
    hasher.update(prev);
    hasher.update(&(rows.len() as u64).to_be_bytes());
    for row in rows {
        hasher.update(&(row.table as u32).to_be_bytes());
        hasher.update(&(row.key.len() as u64).to_be_bytes());
        hasher.update(&row.key);
        hasher.update(&(row.value.len() as u64).to_be_bytes());
        hasher.update(&row.value);
    }
    *hasher.finalize().as_bytes()
}

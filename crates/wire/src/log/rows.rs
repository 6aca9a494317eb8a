//! Rows of the store.

use crate::convert::with::{
    cluster_or_zero, copied, fixed, former_clusters, narrow, stored_refusal,
    stored_refusal_or_none, unless_default,
};
use crate::convert::{Convert, conversion, range};
use crate::{WireError, pb};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::{Conversation, Device, Kind, Mark, Meta, Sent, Unplaced, User};

conversion!(struct Meta = pb::MetaRow {
    cluster: cluster_or_zero,
    name,
    generation,
    format: _,
    format_since_ms,
    upgraded_from_0_3,
    backup_recipients,
    backup_copiers: _,
    login_policy: unless_default,
    last_user,
    last_conversation,
    last_at_ms,
    began_ms,
    former: former_clusters,
    registration: _,
    invitations: _,
    push: unless_default,
    space: unless_default,
});

conversion!(struct User = pb::UserRow {
    id: _,
    name: _,
    password_hash,
    registered_at_ms,
    passwords,
    account: unless_default,
    profile: unless_default,
    urgent: _,
    space: unless_default,
});

conversion!(struct Device = pb::DeviceRow {
    id: _,
    user: _,
    token_hash: fixed("token hash"),
    key: copied,
    added_at_ms,
    epoch,
    session: _,
    seen_at_ms,
    revoked,
    replayed: _,
    irc: unless_default,
    token: _,
    push: _,
    name,
    access: unless_default,
});

conversion!(struct Conversation = pb::ConversationRow {
    id: _,
    members: _,
    last_seq: _,
    last_at_ms,
    trail: _,
    space: unless_default,
} except { kind: Kind::Direct.to_pb(), title: String::new() } before(check_direct));

fn check_direct(row: &pb::ConversationRow) -> Result<(), WireError> {
    match Kind::from_pb(row.kind)? {
        Kind::Direct => Ok(()),
        Kind::Room => Err(WireError::Field("kind of conversation")),
    }
}

conversion!(struct Mark = pb::MarkRow { conversation: _, user: _, delivered: _, read: _ });

conversion!(struct Sent = pb::SentRow {
    device: _,
    group: narrow("group"),
    last_number,
    refusals: _,
    unplaced: _,
    space: unless_default,
});
conversion!(struct (u64, Refusal) = pb::RefusalRow (number, code: stored_refusal));
conversion!(struct Unplaced = pb::UnplacedRow {
    room: _,
    first_number,
    count,
    at_ms,
    refusal as code: stored_refusal_or_none,
} before(check_unplaced));

fn check_unplaced(row: &pb::UnplacedRow) -> Result<(), WireError> {
    range(row.first_number, row.count, "send number")
}

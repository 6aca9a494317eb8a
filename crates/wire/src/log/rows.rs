//! Rows of the store.

use super::accounts::account_row;
use super::commands::{own, registration, registration_number};
use super::space::{or_default, unless_default};
use crate::convert::{
    all, bytes, bytes_or_empty, cluster_or_zero, clusters_from, clusters_to, device, each, fixed,
    group, login, range, user,
};
use crate::types::{kind, kind_number, refusal};
use crate::{WireError, pb};
use rustchat_chat::ids::{ConversationId, LogIndex, Seq};
use rustchat_chat::name::UserName;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::write::{Conversation, Device, Kind, Mark, Meta, Sent, Unplaced, User};

impl From<&Meta> for pb::MetaRow {
    fn from(m: &Meta) -> Self {
        Self {
            cluster: bytes_or_empty(&m.cluster.0),
            name: m.name.clone(),
            generation: m.generation,
            format: m.format,
            last_user: m.last_user,
            last_conversation: m.last_conversation,
            last_at_ms: m.last_at_ms,
            began_ms: m.began_ms,
            former: clusters_to(&m.former),
            registration: registration_number(m.registration),
            invitations: each(&m.invitations),
            format_since_ms: m.format_since_ms,
            space: unless_default(m.space),
        }
    }
}

impl TryFrom<pb::MetaRow> for Meta {
    type Error = WireError;

    fn try_from(m: pb::MetaRow) -> Result<Self, WireError> {
        Ok(Self {
            cluster: cluster_or_zero(&m.cluster)?,
            name: m.name,
            generation: m.generation,
            format: m.format,
            format_since_ms: m.format_since_ms,
            last_user: m.last_user,
            last_conversation: m.last_conversation,
            last_at_ms: m.last_at_ms,
            began_ms: m.began_ms,
            former: clusters_from(&m.former)?,
            registration: registration(m.registration)?,
            invitations: all(m.invitations)?,
            space: or_default(m.space),
        })
    }
}

impl From<&User> for pb::UserRow {
    fn from(u: &User) -> Self {
        Self {
            id: Some((&u.id).into()),
            name: u.name.as_str().to_owned(),
            password_hash: u.password_hash.clone(),
            registered_at_ms: u.registered_at_ms,
            passwords: u.passwords,
            account: account_row(&u.account),
            space: unless_default(u.space),
        }
    }
}

impl TryFrom<pb::UserRow> for User {
    type Error = WireError;

    fn try_from(u: pb::UserRow) -> Result<Self, WireError> {
        Ok(Self {
            id: user(u.id)?,
            name: UserName::exact(&u.name).map_err(|_| WireError::Field("user name"))?,
            password_hash: u.password_hash,
            registered_at_ms: u.registered_at_ms,
            passwords: u.passwords,
            account: u.account.unwrap_or_default().try_into()?,
            space: or_default(u.space),
        })
    }
}

impl From<&Device> for pb::DeviceRow {
    fn from(d: &Device) -> Self {
        Self {
            id: bytes(&d.id.0),
            user: Some((&d.user).into()),
            token_hash: bytes(&d.token_hash),
            key: d.key.clone(),
            added_at_ms: d.added_at_ms,
            epoch: d.epoch,
            session: bytes_or_empty(&d.session.0),
            seen_at_ms: d.seen_at_ms,
            revoked: d.revoked,
            replayed: d.replayed.0,
            token: d.token.as_deref().map(Into::into),
        }
    }
}

impl TryFrom<pb::DeviceRow> for Device {
    type Error = WireError;

    fn try_from(d: pb::DeviceRow) -> Result<Self, WireError> {
        Ok(Self {
            id: device(&d.id)?,
            user: user(d.user)?,
            token_hash: fixed(&d.token_hash, "token hash")?,
            key: own(&d.key),
            added_at_ms: d.added_at_ms,
            epoch: d.epoch,
            session: login(&d.session)?,
            seen_at_ms: d.seen_at_ms,
            revoked: d.revoked,
            replayed: LogIndex(d.replayed),
            token: d.token.map(|token| Box::new(token.into())),
        })
    }
}

impl From<&Conversation> for pb::ConversationRow {
    fn from(c: &Conversation) -> Self {
        Self {
            id: c.id.0,
            kind: kind_number(Kind::Direct),
            members: each(&c.members),
            last_seq: c.last_seq.0,
            title: String::new(),
            trail: each(&c.trail),
            last_at_ms: c.last_at_ms,
            space: unless_default(c.space),
        }
    }
}

impl TryFrom<pb::ConversationRow> for Conversation {
    type Error = WireError;

    fn try_from(c: pb::ConversationRow) -> Result<Self, WireError> {
        if kind(c.kind)? != Kind::Direct {
            return Err(WireError::Field("kind of conversation"));
        }
        Ok(Self {
            id: ConversationId(c.id),
            members: all(c.members)?,
            last_seq: Seq(c.last_seq),
            last_at_ms: c.last_at_ms,
            trail: all(c.trail)?,
            space: or_default(c.space),
        })
    }
}

impl From<&Mark> for pb::MarkRow {
    fn from(m: &Mark) -> Self {
        Self {
            conversation: m.conversation.0,
            user: Some((&m.user).into()),
            delivered: m.delivered.0,
            read: m.read.0,
        }
    }
}

impl TryFrom<pb::MarkRow> for Mark {
    type Error = WireError;

    fn try_from(m: pb::MarkRow) -> Result<Self, WireError> {
        Ok(Self {
            conversation: ConversationId(m.conversation),
            user: user(m.user)?,
            delivered: Seq(m.delivered),
            read: Seq(m.read),
        })
    }
}

impl From<&(u64, Refusal)> for pb::RefusalRow {
    fn from((number, refusal): &(u64, Refusal)) -> Self {
        Self { number: *number, code: refusal.code() }
    }
}

impl TryFrom<pb::RefusalRow> for (u64, Refusal) {
    type Error = WireError;

    fn try_from(row: pb::RefusalRow) -> Result<Self, WireError> {
        Ok((row.number, refusal(row.code)?))
    }
}

impl From<&Unplaced> for pb::UnplacedRow {
    fn from(u: &Unplaced) -> Self {
        Self {
            room: u.room.0,
            first_number: u.first_number,
            count: u.count,
            at_ms: u.at_ms,
            code: u.refusal.map_or(0, Refusal::code),
        }
    }
}

impl TryFrom<pb::UnplacedRow> for Unplaced {
    type Error = WireError;

    fn try_from(u: pb::UnplacedRow) -> Result<Self, WireError> {
        range(u.first_number, u.count, "send number")?;
        Ok(Self {
            room: ConversationId(u.room),
            first_number: u.first_number,
            count: u.count,
            at_ms: u.at_ms,
            refusal: if u.code == 0 { None } else { Some(refusal(u.code)?) },
        })
    }
}

impl From<&Sent> for pb::SentRow {
    fn from(s: &Sent) -> Self {
        Self {
            device: bytes(&s.device.0),
            group: u32::from(s.group),
            last_number: s.last_number,
            refusals: each(&s.refusals),
            unplaced: each(&s.unplaced),
            space: unless_default(s.space),
        }
    }
}

impl TryFrom<pb::SentRow> for Sent {
    type Error = WireError;

    fn try_from(s: pb::SentRow) -> Result<Self, WireError> {
        Ok(Self {
            device: device(&s.device)?,
            group: group(s.group)?,
            last_number: s.last_number,
            refusals: all(s.refusals)?,
            unplaced: all(s.unplaced)?,
            space: or_default(s.space),
        })
    }
}

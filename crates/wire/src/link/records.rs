//! Other clusters: their rows, the commands about them, and exports.

use crate::convert::{
    all, bytes, bytes_or_empty, change, cluster, cluster_or_zero, clusters_from, clusters_to,
    device, each, fixed, fixed_or_zero, need, range, user,
};
use crate::pb::export::Export as Kind;
use crate::pb::exported_room::News as Update;
use crate::types::refusal;
use crate::types::rooms::{role, role_number};
use crate::{WireError, pb};
use rustchat_chat::command::{AddRemoteUser, Import, ObserveCluster, TrustCluster};
use rustchat_chat::ids::{ChangeId, ConversationId, Seq};
use rustchat_chat::link::{
    Export, Exported, Imported, Link, MarkedMessage, Marks, Messages, RoomExport,
    RoomExportPosition, RoomUpdate, SharedSettings, Stop, Trust, TurnedDown, UnseenRun,
};

impl From<&Export> for pb::Export {
    fn from(export: &Export) -> Self {
        let export = match export {
            Export::Messages(m) => Kind::Messages(m.into()),
            Export::Deleted { messages, hash } => Kind::Deleted(pb::DeletedMessages {
                messages: Some(messages.into()),
                hash: bytes(hash),
                room: None,
            }),
            Export::DeletedInRoom { room, hash } => Kind::Deleted(pb::DeletedMessages {
                messages: None,
                hash: bytes(hash),
                room: Some(room.into()),
            }),
            Export::Marks(m) => Kind::Marks(pb::ExportedMarks {
                reader: Some((&m.reader).into()),
                writer: Some((&m.writer).into()),
                delivered: m.delivered.map(Into::into),
                read: m.read.map(Into::into),
            }),
            Export::Room(room) => Kind::Room(room.into()),
        };
        Self { export: Some(export) }
    }
}

impl TryFrom<pb::Export> for Export {
    type Error = WireError;

    fn try_from(export: pb::Export) -> Result<Self, WireError> {
        Ok(match export.export.ok_or(WireError::Unknown("export"))? {
            Kind::Messages(m) => Self::Messages(m.try_into()?),
            Kind::Deleted(d) => {
                let hash = fixed(&d.hash, "hash")?;
                match d.room {
                    Some(room) => Self::DeletedInRoom { room: room.try_into()?, hash },
                    None => {
                        let messages = need(d.messages, "exported messages")?.try_into()?;
                        Self::Deleted { messages, hash }
                    }
                }
            }
            Kind::Marks(m) => Self::Marks(Marks {
                reader: user(m.reader)?,
                writer: user(m.writer)?,
                delivered: m.delivered.map(TryInto::try_into).transpose()?,
                read: m.read.map(TryInto::try_into).transpose()?,
            }),
            Kind::Room(room) => Self::Room(room.try_into()?),
        })
    }
}

impl From<&Messages> for pb::ExportedMessages {
    fn from(m: &Messages) -> Self {
        Self {
            sender: Some((&m.sender).into()),
            name: m.name.clone(),
            to: Some((&m.to).into()),
            origin: bytes(&m.origin.0),
            device: bytes(&m.device.0),
            first_number: m.first_number,
            at_ms: m.at_ms,
            bodies: each(&m.bodies),
        }
    }
}

impl TryFrom<pb::ExportedMessages> for Messages {
    type Error = WireError;

    fn try_from(m: pb::ExportedMessages) -> Result<Self, WireError> {
        Ok(Self {
            sender: user(m.sender)?,
            name: m.name,
            to: user(m.to)?,
            origin: cluster(&m.origin)?,
            device: device(&m.device)?,
            first_number: m.first_number,
            at_ms: m.at_ms,
            bodies: all(m.bodies)?,
        })
    }
}

impl From<&RoomExport> for pb::ExportedRoom {
    fn from(r: &RoomExport) -> Self {
        let update = match &r.update {
            RoomUpdate::Settings(s) => Update::Settings(pb::RoomSettings {
                name: s.name.clone(),
                topic: s.topic.clone(),
                moderated: s.moderated,
                archived: s.archived,
                shared_history: s.shared_history,
                open: s.is_open,
            }),
            RoomUpdate::Posted { run, members } => {
                Update::Posted(pb::RoomPosts { run: Some(run.into()), members: *members })
            }
            RoomUpdate::Role { user, role, answers } => Update::Role(pb::RoomRole {
                user: Some(user.into()),
                role: role_number(*role),
                answers: bytes_or_empty(&answers.0),
            }),
            RoomUpdate::Refused { device, first_number, count, refusal } => {
                Update::Refused(pb::RoomRefused {
                    device: bytes(&device.0),
                    first_number: *first_number,
                    count: *count,
                    code: refusal.code(),
                })
            }
            RoomUpdate::TurnedDown(m) => Update::TurnedDown(pb::TurnedDown {
                to: Some((&m.to).into()),
                origin: bytes(&m.origin.0),
                device: bytes(&m.device.0),
                first_number: m.first_number,
                count: m.count,
                code: m.refusal.code(),
            }),
            RoomUpdate::Written(run) => Update::Written(run.into()),
            RoomUpdate::Renamed { user, name } => {
                Update::Renamed(pb::RenamedUser { user: Some(user.into()), name: name.clone() })
            }
            RoomUpdate::Moved { user, name, joins, change } => Update::Moved(pb::RoomMove {
                user: Some(user.into()),
                name: name.clone(),
                joins: *joins,
                change: bytes(&change.0),
            }),
        };
        Self { began_ms: r.began_ms, room: r.room.0, news: Some(update) }
    }
}

impl TryFrom<pb::ExportedRoom> for RoomExport {
    type Error = WireError;

    fn try_from(r: pb::ExportedRoom) -> Result<Self, WireError> {
        let update = match r.news.ok_or(WireError::Unknown("room update"))? {
            Update::Settings(s) => RoomUpdate::Settings(SharedSettings {
                name: s.name,
                topic: s.topic,
                moderated: s.moderated,
                archived: s.archived,
                shared_history: s.shared_history,
                is_open: s.open,
            }),
            Update::Posted(p) => {
                RoomUpdate::Posted { run: need(p.run, "run")?.try_into()?, members: p.members }
            }
            Update::Role(r) => RoomUpdate::Role {
                user: user(r.user)?,
                role: role(r.role)?,
                answers: ChangeId(fixed_or_zero(&r.answers, "change")?),
            },
            Update::Refused(r) => RoomUpdate::Refused {
                device: device(&r.device)?,
                first_number: r.first_number,
                count: r.count,
                refusal: refusal(r.code)?,
            },
            Update::TurnedDown(m) => RoomUpdate::TurnedDown(TurnedDown {
                to: user(m.to)?,
                origin: cluster(&m.origin)?,
                device: device(&m.device)?,
                first_number: m.first_number,
                count: m.count,
                refusal: refusal(m.code)?,
            }),
            Update::Written(run) => RoomUpdate::Written(run.try_into()?),
            Update::Renamed(r) => RoomUpdate::Renamed { user: user(r.user)?, name: r.name },
            Update::Moved(m) => RoomUpdate::Moved {
                user: user(m.user)?,
                name: m.name,
                joins: m.joins,
                change: change(&m.change)?,
            },
        };
        Ok(Self { began_ms: r.began_ms, room: ConversationId(r.room), update })
    }
}

impl From<MarkedMessage> for pb::SentPlace {
    fn from(message: MarkedMessage) -> Self {
        Self { device: bytes(&message.device.0), number: message.number }
    }
}

impl TryFrom<pb::SentPlace> for MarkedMessage {
    type Error = WireError;
    fn try_from(message: pb::SentPlace) -> Result<Self, WireError> {
        Ok(Self { device: device(&message.device)?, number: message.number })
    }
}

impl From<&UnseenRun> for pb::Stretch {
    fn from(s: &UnseenRun) -> Self {
        Self {
            first_seq: s.first_seq.0,
            count: s.count,
            device: bytes(&s.device.0),
            first_number: s.first_number,
        }
    }
}

impl TryFrom<pb::Stretch> for UnseenRun {
    type Error = WireError;

    fn try_from(s: pb::Stretch) -> Result<Self, WireError> {
        range(s.first_seq, s.count, "seq")?;
        range(s.first_number, s.count, "send number")?;
        Ok(Self {
            first_seq: Seq(s.first_seq),
            count: s.count,
            device: device(&s.device)?,
            first_number: s.first_number,
        })
    }
}

impl From<&Link> for pb::LinkRow {
    fn from(l: &Link) -> Self {
        Self {
            number: l.number,
            cluster: bytes_or_empty(&l.cluster.0),
            former: clusters_to(&l.former),
            name: l.name.clone(),
            alias: l.alias.clone(),
            key: bytes_or_empty(&l.key),
            address: l.address.clone(),
            heard_ms: l.heard_ms,
            trust: trust_number(l.trust),
            imported: Some(pb::LinkPlace {
                generation: l.imported.generation,
                position: l.imported.position,
                hash: bytes_or_empty(&l.imported.hash),
            }),
            exported: Some(pb::LinkPlace {
                generation: 0,
                position: l.exported.position,
                hash: bytes_or_empty(&l.exported.hash),
            }),
            turned_down: l.turned_down,
            refused: l.refused,
            undelivered_ms: l.undelivered_ms,
            rows: l.rows,
            features: l.features,
            news_began_ms: l.last_room_export.began_ms,
            news_position: l.last_room_export.position,
        }
    }
}

impl TryFrom<pb::LinkRow> for Link {
    type Error = WireError;

    fn try_from(l: pb::LinkRow) -> Result<Self, WireError> {
        let imported = need(l.imported, "place")?;
        let exported = need(l.exported, "place")?;
        Ok(Self {
            number: l.number,
            cluster: cluster_or_zero(&l.cluster)?,
            former: clusters_from(&l.former)?,
            name: l.name,
            alias: l.alias,
            key: fixed_or_zero(&l.key, "key")?,
            address: l.address,
            heard_ms: l.heard_ms,
            trust: trust(l.trust)?,
            imported: Imported {
                generation: imported.generation,
                position: imported.position,
                hash: fixed_or_zero(&imported.hash, "hash")?,
            },
            exported: Exported {
                position: exported.position,
                hash: fixed_or_zero(&exported.hash, "hash")?,
            },
            turned_down: l.turned_down,
            refused: l.refused,
            undelivered_ms: l.undelivered_ms,
            rows: l.rows,
            features: l.features,
            last_room_export: RoomExportPosition {
                began_ms: l.news_began_ms,
                position: l.news_position,
            },
        })
    }
}

pub(crate) fn trust_number(trust: Trust) -> u32 {
    match trust {
        Trust::Seen => 0,
        Trust::Trusted => 1,
        Trust::Distrusted => 2,
        Trust::Stopped(stop) => 2 + stop_number(stop),
    }
}

pub(crate) fn trust(number: u32) -> Result<Trust, WireError> {
    match number {
        0 => Ok(Trust::Seen),
        1 => Ok(Trust::Trusted),
        2 => Ok(Trust::Distrusted),
        other => stop(other - 2).map(Trust::Stopped),
    }
}

pub(crate) fn stop_number(stop: Stop) -> u32 {
    match stop {
        Stop::OtherHistory => 1,
        Stop::RolledBack => 2,
    }
}

pub(crate) fn stop(number: u32) -> Result<Stop, WireError> {
    match number {
        1 => Ok(Stop::OtherHistory),
        2 => Ok(Stop::RolledBack),
        _ => Err(WireError::Unknown("reason for stopping a link")),
    }
}

impl From<&ObserveCluster> for pb::Hear {
    fn from(h: &ObserveCluster) -> Self {
        Self {
            cluster: bytes(&h.cluster.0),
            name: h.name.clone(),
            key: bytes(&h.key),
            address: h.address.clone(),
        }
    }
}

impl TryFrom<pb::Hear> for ObserveCluster {
    type Error = WireError;

    fn try_from(h: pb::Hear) -> Result<Self, WireError> {
        let cluster = cluster(&h.cluster)?;
        let key = fixed(&h.key, "key")?;
        Ok(Self { cluster, name: h.name, key, address: h.address })
    }
}

impl From<&TrustCluster> for pb::TrustLink {
    fn from(t: &TrustCluster) -> Self {
        Self { cluster: bytes(&t.cluster.0), key: bytes(&t.key), alias: t.alias.clone() }
    }
}

impl TryFrom<pb::TrustLink> for TrustCluster {
    type Error = WireError;

    fn try_from(t: pb::TrustLink) -> Result<Self, WireError> {
        let cluster = cluster(&t.cluster)?;
        let key = fixed(&t.key, "key")?;
        Ok(Self { cluster, key, alias: t.alias })
    }
}

impl From<&AddRemoteUser> for pb::Meet {
    fn from(m: &AddRemoteUser) -> Self {
        Self { cluster: bytes(&m.cluster.0), user: Some((&m.user).into()), name: m.name.clone() }
    }
}

impl TryFrom<pb::Meet> for AddRemoteUser {
    type Error = WireError;

    fn try_from(m: pb::Meet) -> Result<Self, WireError> {
        Ok(Self { cluster: cluster(&m.cluster)?, user: user(m.user)?, name: m.name })
    }
}

impl From<&Import> for pb::Import {
    fn from(i: &Import) -> Self {
        Self {
            cluster: bytes(&i.cluster.0),
            generation: i.generation,
            first: i.first,
            before: bytes_or_empty(&i.before),
            items: each(&i.items),
        }
    }
}

impl TryFrom<pb::Import> for Import {
    type Error = WireError;

    fn try_from(i: pb::Import) -> Result<Self, WireError> {
        Ok(Self {
            cluster: cluster(&i.cluster)?,
            generation: i.generation,
            first: i.first,
            before: fixed_or_zero(&i.before, "hash")?,
            items: all(i.items)?,
        })
    }
}

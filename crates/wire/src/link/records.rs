//! Other clusters: their rows, the commands about them, and exports.

use crate::convert::with::{
    bits, cluster_or_zero, fixed, fixed_or_zero, former_clusters, known, or_default, required,
    stored_refusal,
};
use crate::convert::{Convert, conversion, range};
use crate::pb::export::Export as Kind;
use crate::{WireError, pb};
use bytes::Bytes;
use rustchat_chat::command::{AddRemoteUser, Import, ObserveCluster, TrustCluster};
use rustchat_chat::ids::ChangeId;
use rustchat_chat::links::{
    Export, Exported, Imported, Link, MarkedMessage, Marks, Messages, RoomExport,
    RoomExportPosition, RoomUpdate, SharedSettings, Stop, Trust, TurnedDown, UnseenRun,
};

conversion!(struct Export = pb::Export (export: known("export")));
conversion!(enum Export = Kind {
    Messages(messages: _) = Messages,
    Marks(marks: _) = Marks,
    Room(room: _) = Room,
} to_pb {
    Self::Deleted { messages, hash } => deleted_to_pb(hash, Some(messages.to_pb()), None),
    Self::DeletedInRoom { room, hash } => deleted_to_pb(hash, None, Some(room.to_pb())),
} from_pb {
    Kind::Deleted(deleted) => deleted_from_pb(*deleted)?,
});

fn deleted_to_pb(
    hash: &[u8],
    messages: Option<pb::ExportedMessages>,
    room: Option<pb::ExportedRoom>,
) -> Kind {
    Kind::Deleted(Box::new(pb::DeletedMessages { messages, hash: fixed::to_pb(hash), room }))
}

fn deleted_from_pb(deleted: pb::DeletedMessages) -> Result<Export, WireError> {
    let hash = fixed::from_pb(deleted.hash, "hash")?;
    if let Some(room) = deleted.room {
        return Ok(Export::DeletedInRoom { room: RoomExport::from_pb(room)?, hash });
    }
    let messages = required::from_pb(deleted.messages, "exported messages")?;
    Ok(Export::Deleted { messages, hash })
}

conversion!(struct Messages = pb::ExportedMessages {
    sender: _,
    name,
    to: _,
    origin: _,
    device: _,
    first_number,
    at_ms,
    bodies: _,
});
conversion!(struct Marks = pb::ExportedMarks { reader: _, writer: _, delivered: _, read: _ });
conversion!(struct MarkedMessage = pb::SentPlace { device: _, number });

conversion!(struct RoomExport = pb::ExportedRoom {
    began_ms,
    room: _,
    update as news: known("room update"),
});
conversion!(enum RoomUpdate = pb::exported_room::News {
    Settings(settings: _) = Settings,
    Posted { run: required("run"), members, may_mention_all, is_relayed } = Posted(pb::RoomPosts),
    Role { user: _, role: _, answers: change_or_zero } = Role(pb::RoomRole),
    Refused {
        device: _,
        first_number,
        count,
        refusal as code: stored_refusal,
    } = Refused(pb::RoomRefused),
    TurnedDown(messages: _) = TurnedDown,
    Written(run: _) = Written,
    Renamed { user: _, name } = Renamed(pb::RenamedUser),
    Moved { user: _, name, joins, change: _ } = Moved(pb::RoomMove),
    Erased { messages: _ } = Erased(pb::RoomErased),
    Absent { users: _ } = Absent(pb::RoomAbsent),
});
conversion!(struct SharedSettings = pb::RoomSettings {
    name,
    topic,
    moderated,
    archived,
    shared_history,
    is_open as open,
});
conversion!(struct TurnedDown = pb::TurnedDown {
    to: _,
    origin: _,
    device: _,
    first_number,
    count,
    refusal as code: stored_refusal,
});

/// All zero, encoded as empty, if an update answers no change.
mod change_or_zero {
    use super::*;

    pub(super) fn to_pb(change: &ChangeId) -> Bytes {
        fixed_or_zero::to_pb(&change.0)
    }

    pub(super) fn from_pb(bytes: Bytes) -> Result<ChangeId, WireError> {
        fixed_or_zero::from_pb(bytes, "change").map(ChangeId)
    }
}

conversion!(struct UnseenRun = pb::Stretch {
    first_seq: _,
    count,
    device: _,
    first_number,
} before(check_unseen));

fn check_unseen(run: &pb::Stretch) -> Result<(), WireError> {
    range(run.first_seq, run.count, "seq")?;
    range(run.first_number, run.count, "send number")
}

conversion!(struct Link = pb::LinkRow {
    number: _,
    cluster: cluster_or_zero,
    former: former_clusters,
    name,
    alias,
    key: fixed_or_zero("key"),
    address,
    heard_ms,
    trust: _,
    imported: or_default,
    exported: or_default,
    turned_down,
    refused,
    undelivered_ms,
    rows,
    features: bits,
    last_room_export as news_began_ms + news_position: _,
} before(check_positions));
conversion!(struct Imported = pb::LinkPlace { generation, position, hash: fixed_or_zero("hash") });
conversion!(struct Exported = pb::LinkPlace {
    position,
    hash: fixed_or_zero("hash"),
} except { generation: 0 });

fn check_positions(row: &pb::LinkRow) -> Result<(), WireError> {
    if row.imported.is_none() || row.exported.is_none() {
        return Err(WireError::Field("place"));
    }
    Ok(())
}

impl Convert<(u64, u64)> for RoomExportPosition {
    fn to_pb(&self) -> (u64, u64) {
        (self.began_ms, self.position)
    }

    fn from_pb((began_ms, position): (u64, u64)) -> Result<Self, WireError> {
        Ok(Self { began_ms, position })
    }
}

impl Convert<u32> for Trust {
    fn to_pb(&self) -> u32 {
        match self {
            Self::Seen => 0,
            Self::Trusted => 1,
            Self::Distrusted => 2,
            Self::Stopped(stop) => 2 + stop.to_pb(),
        }
    }

    fn from_pb(number: u32) -> Result<Self, WireError> {
        match number {
            0 => Ok(Self::Seen),
            1 => Ok(Self::Trusted),
            2 => Ok(Self::Distrusted),
            other => Stop::from_pb(other - 2).map(Self::Stopped),
        }
    }
}

conversion!(numbers Stop, "reason for stopping a link" { OtherHistory = 1, RolledBack = 2 });

conversion!(struct ObserveCluster = pb::Hear { cluster: _, name, key: fixed("key"), address });
conversion!(struct TrustCluster = pb::TrustLink { cluster: _, key: fixed("key"), alias });
conversion!(struct AddRemoteUser = pb::Meet { cluster: _, user: _, name });
conversion!(struct Import = pb::Import {
    cluster: _,
    generation,
    first,
    before: fixed_or_zero("hash"),
    items: _,
});

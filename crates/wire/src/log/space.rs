//! Retention and quotas, in commands and in rows.

use crate::convert::{all, bytes, device, each, need, user};
use crate::pb::change_space::Change;
use crate::{WireError, pb};
use rustchat_chat::ids::{ConversationId, Seq};
use rustchat_chat::space::{
    Adjustment, ClusterSpace, DeviceAdjustment, DeviceSpace, HistoryAdjustment, HistorySpace,
    LastRemoved, Retention, SpaceCommand, UserSpace,
};

/// Leaves out a part that is all zero, so that rows of earlier formats keep their bytes.
pub(crate) fn unless_default<T: Default + PartialEq, M: From<T>>(part: T) -> Option<M> {
    (part != T::default()).then(|| part.into())
}

pub(crate) fn or_default<M, T: Default + From<M>>(part: Option<M>) -> T {
    part.map(T::from).unwrap_or_default()
}

/// Converts both ways between types with the same fields: plain ones, and after `;` nested parts.
macro_rules! same_fields {
    ($name:ident: $($plain:ident),*; $($part:ident),*) => {
        impl From<$name> for pb::$name {
            fn from(own: $name) -> Self {
                Self { $($plain: own.$plain,)* $($part: unless_default(own.$part),)* }
            }
        }

        impl From<pb::$name> for $name {
            fn from(read: pb::$name) -> Self {
                Self { $($plain: read.$plain,)* $($part: or_default(read.$part),)* }
            }
        }
    };
}

same_fields!(Retention: max_age_s, max_bytes;);
same_fields!(ClusterSpace:
    quota, bytes, removed, settings, version, deletions, is_partial; retention);

same_fields!(UserSpace: quota;);
same_fields!(DeviceSpace: bytes; last_removed);

impl From<HistorySpace> for pb::HistorySpace {
    fn from(h: HistorySpace) -> Self {
        Self {
            bytes: h.bytes,
            removed_upto: h.removed_upto.0,
            removed_notes: h.removed_notes,
            retention: unless_default(h.retention),
        }
    }
}

impl From<pb::HistorySpace> for HistorySpace {
    fn from(h: pb::HistorySpace) -> Self {
        Self {
            bytes: h.bytes,
            removed_upto: Seq(h.removed_upto),
            removed_notes: h.removed_notes,
            retention: or_default(h.retention),
        }
    }
}

impl From<LastRemoved> for pb::LastRemoved {
    fn from(l: LastRemoved) -> Self {
        Self { number: l.number, conversation: l.conversation.0, seq: l.seq.0, at_ms: l.at_ms }
    }
}

impl From<pb::LastRemoved> for LastRemoved {
    fn from(l: pb::LastRemoved) -> Self {
        let conversation = ConversationId(l.conversation);
        Self { number: l.number, conversation, seq: Seq(l.seq), at_ms: l.at_ms }
    }
}

impl From<&SpaceCommand> for pb::ChangeSpace {
    fn from(command: &SpaceCommand) -> Self {
        let change = match command {
            SpaceCommand::SetRetention { settings, room, retention } => {
                Change::Retention(pb::SetRetention {
                    settings: *settings,
                    room: room.map(|room| room.0),
                    retention: unless_default(*retention),
                })
            }
            SpaceCommand::SetQuota { settings, user, quota } => {
                let user = user.as_ref().map(Into::into);
                Change::Quota(pb::SetQuota { settings: *settings, user, quota: *quota })
            }
            SpaceCommand::Adjust(a) => Change::Adjust(pb::Adjustment {
                version: a.version,
                histories: each(&a.histories),
                devices: each(&a.devices),
                recounted: a.recounted,
            }),
        };
        Self { change: Some(change) }
    }
}

impl TryFrom<pb::ChangeSpace> for SpaceCommand {
    type Error = WireError;

    fn try_from(command: pb::ChangeSpace) -> Result<Self, WireError> {
        Ok(match need(command.change, "retention or quota change")? {
            Change::Retention(r) => Self::SetRetention {
                settings: r.settings,
                room: r.room.map(ConversationId),
                retention: or_default(r.retention),
            },
            Change::Quota(q) => {
                let user = q.user.map(|id| user(Some(id))).transpose()?;
                Self::SetQuota { settings: q.settings, user, quota: q.quota }
            }
            Change::Adjust(a) => Self::Adjust(Adjustment {
                version: a.version,
                histories: a.histories.into_iter().map(Into::into).collect(),
                devices: all(a.devices)?,
                recounted: a.recounted,
            }),
        })
    }
}

impl From<&HistoryAdjustment> for pb::HistoryAdjustment {
    fn from(h: &HistoryAdjustment) -> Self {
        let conversation = h.conversation.0;
        Self { conversation, bytes: h.bytes, remove_upto: h.remove_upto.0, notes: h.notes }
    }
}

impl From<pb::HistoryAdjustment> for HistoryAdjustment {
    fn from(h: pb::HistoryAdjustment) -> Self {
        let conversation = ConversationId(h.conversation);
        Self { conversation, bytes: h.bytes, remove_upto: Seq(h.remove_upto), notes: h.notes }
    }
}

impl From<&DeviceAdjustment> for pb::DeviceAdjustment {
    fn from(d: &DeviceAdjustment) -> Self {
        let last_removed = unless_default(d.last_removed);
        Self { device: bytes(&d.device.0), bytes: d.bytes, last_removed }
    }
}

impl TryFrom<pb::DeviceAdjustment> for DeviceAdjustment {
    type Error = WireError;

    fn try_from(d: pb::DeviceAdjustment) -> Result<Self, WireError> {
        let last_removed = or_default(d.last_removed);
        Ok(Self { device: device(&d.device)?, bytes: d.bytes, last_removed })
    }
}

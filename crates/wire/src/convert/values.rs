//! Conversions of IDs, names, codes and containers.

use super::with::{fixed, fixed_or_zero, required};
use super::{Convert, conversion, each};
use crate::code::{Code, KnownCode};
use crate::{WireError, pb};
use bytes::Bytes;
use rustchat_chat::ids::{
    ChangeId, ClusterId, ConversationId, DeviceId, Format, LogIndex, LoginId, NodeId, RaftId, Seq,
    UserId,
};
use rustchat_chat::links::LinkNumber;
use rustchat_chat::name::{RoomName, UserName};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::shards::Slots;
use std::collections::BTreeSet;

conversion!(newtype ConversationId = u64);
conversion!(newtype LogIndex = u64);
conversion!(newtype NodeId = u32);
conversion!(newtype RaftId = u64);
conversion!(newtype Format = u32);
conversion!(newtype LinkNumber = u64);
conversion!(newtype Seq = u64);
conversion!(newtype ChangeId = Bytes: fixed("change"));
conversion!(newtype ClusterId = Bytes: fixed("cluster id"));
conversion!(newtype DeviceId = Bytes: fixed("device id"));
// Empty in data from versions without login IDs.
conversion!(newtype LoginId = Bytes: fixed_or_zero("session"));
conversion!(newtype Slots = Bytes: fixed_or_zero("slots"));
conversion!(struct UserId = pb::UserId { cluster: _, number });

/// Fails if the user is missing.
impl Convert<Option<pb::UserId>> for UserId {
    fn to_pb(&self) -> Option<pb::UserId> {
        required::to_pb(self)
    }

    fn from_pb(user: Option<pb::UserId>) -> Result<Self, WireError> {
        required::from_pb(user, "user")
    }
}

impl Convert<String> for UserName {
    fn to_pb(&self) -> String {
        self.as_str().to_owned()
    }

    fn from_pb(name: String) -> Result<Self, WireError> {
        Self::exact(&name).map_err(|_| WireError::Field("user name"))
    }
}

impl Convert<String> for RoomName {
    fn to_pb(&self) -> String {
        self.as_str().to_owned()
    }

    fn from_pb(name: String) -> Result<Self, WireError> {
        Self::exact(&name).map_err(|_| WireError::Field("room name"))
    }
}

impl Convert<u32> for Refusal {
    fn to_pb(&self) -> u32 {
        self.code()
    }

    fn from_pb(code: u32) -> Result<Self, WireError> {
        Self::from_code(code).ok_or(WireError::Unknown("refusal"))
    }
}

impl<T: KnownCode> Convert<String> for Code<T> {
    fn to_pb(&self) -> String {
        self.to_string()
    }

    fn from_pb(text: String) -> Result<Self, WireError> {
        Ok(text.into())
    }
}

impl Convert<Bytes> for Vec<u8> {
    fn to_pb(&self) -> Bytes {
        Bytes::copy_from_slice(self)
    }

    fn from_pb(bytes: Bytes) -> Result<Self, WireError> {
        Ok(bytes.to_vec())
    }
}

impl<T: Convert<P>, P> Convert<Option<P>> for Option<T> {
    fn to_pb(&self) -> Option<P> {
        self.as_ref().map(T::to_pb)
    }

    fn from_pb(pb: Option<P>) -> Result<Self, WireError> {
        pb.map(T::from_pb).transpose()
    }
}

impl<T: Convert<P>, P> Convert<P> for Box<T> {
    fn to_pb(&self) -> P {
        T::to_pb(self)
    }

    fn from_pb(pb: P) -> Result<Self, WireError> {
        T::from_pb(pb).map(Self::new)
    }
}

impl<T: Convert<P>, P> Convert<Vec<P>> for Vec<T> {
    fn to_pb(&self) -> Vec<P> {
        each(self)
    }

    fn from_pb(items: Vec<P>) -> Result<Self, WireError> {
        items.into_iter().map(T::from_pb).collect()
    }
}

impl<T: Convert<P>, P> Convert<Vec<P>> for Box<[T]> {
    fn to_pb(&self) -> Vec<P> {
        each(self)
    }

    fn from_pb(items: Vec<P>) -> Result<Self, WireError> {
        items.into_iter().map(T::from_pb).collect()
    }
}

impl<T: Convert<P> + Ord, P> Convert<Vec<P>> for BTreeSet<T> {
    fn to_pb(&self) -> Vec<P> {
        self.iter().map(T::to_pb).collect()
    }

    fn from_pb(items: Vec<P>) -> Result<Self, WireError> {
        items.into_iter().map(T::from_pb).collect()
    }
}

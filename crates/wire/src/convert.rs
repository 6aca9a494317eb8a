//! Converts single fields between the protobuf types and the program's own. Encoding cannot fail.
//! Decoding checks lengths and ranges, so that the rest of the program never sees invalid ones.

use super::address::ServerAddress;
use super::{WireError, pb};
use bytes::Bytes;
use prost::Message;
use rustchat_chat::ids::{ChangeId, ClusterId, DeviceId, Group, LoginId, UserId};
use rustchat_chat::limits;
use rustchat_chat::shards::Slots;

/// Decodes a message; its byte fields share `bytes`.
pub(crate) fn read<M: Message + Default>(bytes: Bytes) -> Result<M, WireError> {
    M::decode(bytes).map_err(|e| WireError::Malformed(e.to_string()))
}

pub(crate) fn write<M: Message>(message: &M) -> Bytes {
    message.encode_to_vec().into()
}

/// Decodes a byte field of fixed length.
pub(crate) fn fixed<const N: usize>(
    bytes: &[u8],
    field: &'static str,
) -> Result<[u8; N], WireError> {
    bytes.try_into().map_err(|_| WireError::Field(field))
}

/// Decodes a byte field of fixed length; `None` if it is empty.
pub(crate) fn fixed_or_none<const N: usize>(
    bytes: &[u8],
    field: &'static str,
) -> Result<Option<[u8; N]>, WireError> {
    if bytes.is_empty() { Ok(None) } else { fixed(bytes, field).map(Some) }
}

/// Decodes a byte field of fixed length; all zero if it is empty.
pub(crate) fn fixed_or_zero<const N: usize>(
    bytes: &[u8],
    field: &'static str,
) -> Result<[u8; N], WireError> {
    Ok(fixed_or_none(bytes, field)?.unwrap_or([0; N]))
}

pub(crate) fn bytes(fixed: &[u8]) -> Bytes {
    Bytes::copy_from_slice(fixed)
}

/// Like `bytes`, but empty if all bytes are zero.
pub(crate) fn bytes_or_empty(fixed: &[u8]) -> Bytes {
    if fixed.iter().all(|b| *b == 0) { Bytes::new() } else { bytes(fixed) }
}

/// Fails if the field is missing.
pub(crate) fn need<T>(value: Option<T>, field: &'static str) -> Result<T, WireError> {
    value.ok_or(WireError::Field(field))
}

pub(crate) fn group(number: u32) -> Result<Group, WireError> {
    number.try_into().map_err(|_| WireError::Field("group"))
}

/// Decodes a TCP port; 0 if it is not disclosed.
pub(crate) fn port(number: u32) -> Result<u16, WireError> {
    number.try_into().map_err(|_| WireError::Field("port"))
}

/// Decodes every item of a repeated field.
pub(crate) fn all<A, B: TryFrom<A, Error = WireError>>(items: Vec<A>) -> Result<Vec<B>, WireError> {
    items.into_iter().map(B::try_from).collect()
}

/// Encodes every item of a repeated field.
pub(crate) fn each<'a, A, B: From<&'a A>>(items: &'a [A]) -> Vec<B> {
    items.iter().map(B::from).collect()
}

/// Checks that the numbers `first..first + count` are valid: from 1, without an overflow.
pub(crate) fn range(first: u64, count: u64, field: &'static str) -> Result<(), WireError> {
    let ends = first.checked_add(count).is_some();
    if first > 0 && ends { Ok(()) } else { Err(WireError::Field(field)) }
}

pub(crate) fn cluster(bytes: &[u8]) -> Result<ClusterId, WireError> {
    fixed(bytes, "cluster id").map(ClusterId)
}

/// `None` while a server or client knows no cluster.
pub(crate) fn cluster_or_none(bytes: &[u8]) -> Result<Option<ClusterId>, WireError> {
    Ok(fixed_or_none(bytes, "cluster id")?.map(ClusterId))
}

/// All zero, encoded as empty, while the cluster has no ID.
pub(crate) fn cluster_or_zero(bytes: &[u8]) -> Result<ClusterId, WireError> {
    fixed_or_zero(bytes, "cluster id").map(ClusterId)
}

pub(crate) fn clusters_to(clusters: &[ClusterId]) -> Vec<Bytes> {
    clusters.iter().map(|cluster| bytes(&cluster.0)).collect()
}

/// Fails if there are more IDs than a cluster remembers.
pub(crate) fn clusters_from(clusters: &[Bytes]) -> Result<Vec<ClusterId>, WireError> {
    if clusters.len() > limits::FORMER_CLUSTERS {
        return Err(WireError::Field("former clusters"));
    }
    clusters.iter().map(|cluster| self::cluster(cluster)).collect()
}

pub(crate) fn device(bytes: &[u8]) -> Result<DeviceId, WireError> {
    fixed(bytes, "device id").map(DeviceId)
}

/// All zero, encoded as empty, in data from versions without login IDs.
pub(crate) fn login(bytes: &[u8]) -> Result<LoginId, WireError> {
    fixed_or_zero(bytes, "session").map(LoginId)
}

pub(crate) fn change(bytes: &[u8]) -> Result<ChangeId, WireError> {
    fixed(bytes, "change").map(ChangeId)
}

impl From<&UserId> for pb::UserId {
    fn from(id: &UserId) -> Self {
        Self { cluster: bytes(&id.cluster.0), number: id.number }
    }
}

impl TryFrom<pb::UserId> for UserId {
    type Error = WireError;

    fn try_from(id: pb::UserId) -> Result<Self, WireError> {
        Ok(Self { cluster: cluster(&id.cluster)?, number: id.number })
    }
}

/// Fails if the user is missing.
pub(crate) fn user(id: Option<pb::UserId>) -> Result<UserId, WireError> {
    need(id, "user")?.try_into()
}

impl From<&ServerAddress> for pb::ServerAddress {
    fn from(a: &ServerAddress) -> Self {
        Self {
            seat: a.seat,
            host: a.host.clone(),
            client: u32::from(a.client),
            peer: u32::from(a.peer),
        }
    }
}

impl TryFrom<pb::ServerAddress> for ServerAddress {
    type Error = WireError;

    fn try_from(a: pb::ServerAddress) -> Result<Self, WireError> {
        Ok(Self { seat: a.seat, host: a.host, client: port(a.client)?, peer: port(a.peer)? })
    }
}

/// An empty field decodes to the empty set.
pub(crate) fn slots(bytes: &[u8]) -> Result<Slots, WireError> {
    fixed_or_zero(bytes, "slots").map(Slots)
}

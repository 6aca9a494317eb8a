//! Converts between the program's own types and the protobuf types. Encoding cannot fail. Decoding
//! checks lengths and ranges, so that the rest of the program never sees invalid ones.
//!
//! Types implement [`Convert`], nearly always by [`conversion!`]. A field that its type alone does
//! not describe names a module of [`with`].

mod macros;
mod values;
pub(crate) mod with;

pub(crate) use macros::conversion;

use super::WireError;
use bytes::{Buf, Bytes};
use prost::Message;

/// A type that protobuf represents as `P`.
pub(crate) trait Convert<P>: Sized {
    fn to_pb(&self) -> P;

    fn from_pb(pb: P) -> Result<Self, WireError>;
}

/// Encodes a value as the message `M`.
pub(crate) fn encode<M: Message>(value: &impl Convert<M>) -> Bytes {
    write(&value.to_pb())
}

/// Decodes a value from the message `M`; its byte fields share `bytes`.
pub(crate) fn decode<M: Message + Default, T: Convert<M>>(bytes: Bytes) -> Result<T, WireError> {
    T::from_pb(read(bytes)?)
}

/// Decodes a message; its byte fields share `bytes`, or are copies if that is a slice.
pub(crate) fn read<M: Message + Default>(bytes: impl Buf) -> Result<M, WireError> {
    M::decode(bytes).map_err(|e| WireError::Malformed(e.to_string()))
}

pub(crate) fn write<M: Message>(message: &M) -> Bytes {
    message.encode_to_vec().into()
}

/// Encodes every item of a repeated field.
pub(crate) fn each<T: Convert<P>, P>(items: &[T]) -> Vec<P> {
    items.iter().map(T::to_pb).collect()
}

/// Fails unless there are exactly `N` bytes.
pub(crate) fn array<const N: usize>(
    bytes: &[u8],
    field: &'static str,
) -> Result<[u8; N], WireError> {
    bytes.try_into().map_err(|_| WireError::Field(field))
}

/// Fails if the field is missing.
pub(crate) fn need<T>(value: Option<T>, field: &'static str) -> Result<T, WireError> {
    value.ok_or(WireError::Field(field))
}

/// Checks that the numbers `first..first + count` are valid: from 1, without an overflow.
pub(crate) fn range(first: u64, count: u64, field: &'static str) -> Result<(), WireError> {
    let ends = first.checked_add(count).is_some();
    if first > 0 && ends { Ok(()) } else { Err(WireError::Field(field)) }
}

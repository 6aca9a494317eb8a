//! Conversions of fields that their type alone does not describe. Each module has `to_pb` and
//! `from_pb`; the argument `field` is for the error.

use super::{Convert, array, each, need};
use crate::WireError;
use bitflags::Flags;
use bytes::Bytes;
use rustchat_chat::ids::ClusterId;
use rustchat_chat::limits;
use rustchat_chat::refusal::Refusal;

/// A message that must be present.
pub(crate) mod required {
    use super::*;

    pub(crate) fn to_pb<T: Convert<P>, P>(value: &T) -> Option<P> {
        Some(value.to_pb())
    }

    pub(crate) fn from_pb<T: Convert<P>, P>(
        pb: Option<P>,
        field: &'static str,
    ) -> Result<T, WireError> {
        T::from_pb(need(pb, field)?)
    }
}

/// A oneof that a newer version may extend. Its new cases look like a missing one.
pub(crate) mod known {
    pub(crate) use super::required::to_pb;
    use super::*;

    pub(crate) fn from_pb<T: Convert<P>, P>(
        pb: Option<P>,
        field: &'static str,
    ) -> Result<T, WireError> {
        T::from_pb(pb.ok_or(WireError::Unknown(field))?)
    }
}

/// A message that is always written, and is the default if it is missing.
pub(crate) mod or_default {
    pub(crate) use super::required::to_pb;
    use super::*;

    pub(crate) fn from_pb<T: Convert<P> + Default, P>(pb: Option<P>) -> Result<T, WireError> {
        pb.map_or_else(|| Ok(T::default()), T::from_pb)
    }
}

/// A message that is left out if it is the default, so that rows of earlier formats keep their
/// bytes.
pub(crate) mod unless_default {
    pub(crate) use super::or_default::from_pb;
    use super::*;

    pub(crate) fn to_pb<T: Convert<P> + Default + PartialEq, P>(value: &T) -> Option<P> {
        (*value != T::default()).then(|| value.to_pb())
    }
}

/// An option in a field that is 0 or empty for `None`.
pub(crate) mod or_none {
    use super::*;

    pub(crate) fn to_pb<T: Convert<P>, P: Default>(value: &Option<T>) -> P {
        value.as_ref().map(T::to_pb).unwrap_or_default()
    }

    pub(crate) fn from_pb<T: Convert<P>, P: Default + PartialEq>(
        pb: P,
    ) -> Result<Option<T>, WireError> {
        if pb == P::default() { Ok(None) } else { T::from_pb(pb).map(Some) }
    }
}

/// A number of 16 bits, which protobuf lacks.
pub(crate) mod narrow {
    use super::*;

    pub(crate) fn to_pb(number: &u16) -> u32 {
        u32::from(*number)
    }

    pub(crate) fn from_pb(number: u32, field: &'static str) -> Result<u16, WireError> {
        number.try_into().map_err(|_| WireError::Field(field))
    }
}

/// Bytes of fixed length.
pub(crate) mod fixed {
    use super::*;

    pub(crate) fn to_pb(bytes: &[u8]) -> Bytes {
        Bytes::copy_from_slice(bytes)
    }

    pub(crate) fn from_pb<const N: usize>(
        bytes: Bytes,
        field: &'static str,
    ) -> Result<[u8; N], WireError> {
        array(&bytes, field)
    }
}

/// Bytes of fixed length; empty if all are zero.
pub(crate) mod fixed_or_zero {
    use super::*;

    pub(crate) fn to_pb(bytes: &[u8]) -> Bytes {
        if bytes.iter().all(|b| *b == 0) { Bytes::new() } else { fixed::to_pb(bytes) }
    }

    pub(crate) fn from_pb<const N: usize>(
        bytes: Bytes,
        field: &'static str,
    ) -> Result<[u8; N], WireError> {
        if bytes.is_empty() { Ok([0; N]) } else { array(&bytes, field) }
    }
}

/// Bytes of fixed length; empty for `None`.
pub(crate) mod fixed_or_none {
    use super::*;

    pub(crate) fn to_pb<const N: usize>(bytes: &Option<[u8; N]>) -> Bytes {
        bytes.map(|bytes| fixed::to_pb(&bytes)).unwrap_or_default()
    }

    pub(crate) fn from_pb<const N: usize>(
        bytes: Bytes,
        field: &'static str,
    ) -> Result<Option<[u8; N]>, WireError> {
        if bytes.is_empty() { Ok(None) } else { array(&bytes, field).map(Some) }
    }
}

/// Bytes that are kept for long. A slice would keep the whole log entry or row in memory.
pub(crate) mod copied {
    use super::*;

    pub(crate) fn to_pb(bytes: &Bytes) -> Bytes {
        bytes.clone()
    }

    pub(crate) fn from_pb(bytes: Bytes) -> Result<Bytes, WireError> {
        Ok(Bytes::copy_from_slice(&bytes))
    }
}

/// All zero, encoded as empty, while the cluster has no ID.
pub(crate) mod cluster_or_zero {
    use super::*;

    pub(crate) fn to_pb(cluster: &ClusterId) -> Bytes {
        fixed_or_zero::to_pb(&cluster.0)
    }

    pub(crate) fn from_pb(bytes: Bytes) -> Result<ClusterId, WireError> {
        fixed_or_zero::from_pb(bytes, "cluster id").map(ClusterId)
    }
}

/// At most as many IDs as a cluster remembers.
pub(crate) mod former_clusters {
    use super::*;

    pub(crate) fn to_pb(clusters: &[ClusterId]) -> Vec<Bytes> {
        each(clusters)
    }

    pub(crate) fn from_pb(clusters: Vec<Bytes>) -> Result<Vec<ClusterId>, WireError> {
        if clusters.len() > limits::FORMER_CLUSTERS {
            return Err(WireError::Field("former clusters"));
        }
        Vec::from_pb(clusters)
    }
}

/// A set of feature bits, including those of newer versions.
pub(crate) mod bits {
    use super::*;

    pub(crate) fn to_pb<F: Flags>(flags: &F) -> F::Bits {
        flags.bits()
    }

    pub(crate) fn from_pb<F: Flags>(bits: F::Bits) -> Result<F, WireError> {
        Ok(F::from_bits_retain(bits))
    }
}

/// A refusal that apply has written into a row or an export.
pub(crate) mod stored_refusal {
    use super::*;

    pub(crate) fn to_pb(refusal: &Refusal) -> u32 {
        refusal.code()
    }

    pub(crate) fn from_pb(code: u32) -> Result<Refusal, WireError> {
        Refusal::from_stored_code(code).ok_or(WireError::Unknown("refusal"))
    }
}

/// The same; 0 for `None`.
pub(crate) mod stored_refusal_or_none {
    pub(crate) use super::or_none::to_pb;
    use super::*;

    pub(crate) fn from_pb(code: u32) -> Result<Option<Refusal>, WireError> {
        if code == 0 { Ok(None) } else { stored_refusal::from_pb(code).map(Some) }
    }
}

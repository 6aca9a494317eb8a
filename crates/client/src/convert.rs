//! Converts between the released types and the inner ones.

use crate::shared::{
    ClusterId, ConversationId, DeviceId, Fingerprint, LocalId, LogIndex, MessageId, NodeId, Seq,
    UserId,
};
use bytes::Bytes;
use rustchat_chat::ids::{Format, RaftId};
use rustchat_wire::message::{ClientFeatures, ServerFeatures};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

/// Unlike `From`, this is private, so the inner types stay out of the library.
pub(crate) trait Convert<T> {
    fn convert(self) -> T;
}

/// Writes the conversions of a released type from one list. `seat = node_id` renames a field.
///
/// - `struct A = B { fields } and { further fields of B }`: both directions.
/// - `struct A <- B { fields }`: only to the released type.
/// - `enum A = B { variants } from { further arms for a B } into { further arms for an A }`.
/// - `partial`: like `enum`, but a `B` becomes an `Option<A>`.
/// - `handle A = B`: the `B` is the field `inner`.
///
/// Inner fields that are not listed are left out of the released type.
macro_rules! convert {
    (struct $name:ident <- $inner:ty { $($field:ident $(= $renamed:ident)?),* $(,)? }) => {
        impl Convert<$name> for $inner {
            fn convert(self) -> $name {
                let Self { $($($renamed:)? $field,)* .. } = self;
                $name { $($field: $field.convert()),* }
            }
        }
    };
    (struct $name:ident = $inner:ty { $($field:ident $(= $renamed:ident)?),* $(,)? }
        $(and { $($rest:tt)* })?
    ) => {
        convert!(struct $name <- $inner { $($field $(= $renamed)?),* });

        impl Convert<$inner> for $name {
            fn convert(self) -> $inner {
                #![allow(clippy::needless_update, reason = "the inner type may get more fields")]
                type Inner = $inner;
                $(let $field = self.$field.convert();)*
                Inner { $($($renamed:)? $field,)* $($($rest)*)? }
            }
        }
    };
    (enum $name:ident $($rest:tt)*) => {
        convert!(@variants $name, std::convert::identity, $name $($rest)*);
    };
    (partial $name:ident $($rest:tt)*) => {
        convert!(@variants Option<$name>, Some, $name $($rest)*);
    };
    (@variants $result:ty, $wrap:path, $name:ident = $inner:ty {
        $($variant:ident $(($value:ident))? $({ $($field:ident $(= $renamed:ident)?),* })?),* $(,)?
    } $(from { $($from:tt)* })? $(into { $($into:tt)* })?) => {
        impl Convert<$result> for $inner {
            fn convert(self) -> $result {
                #![allow(unreachable_patterns, reason = "the inner type may get more variants")]
                $wrap(match self {
                    $(Self::$variant $(($value))? $({ $($($renamed:)? $field,)* .. })? => {
                        $name::$variant $(($value.convert()))? $({ $($field: $field.convert()),* })?
                    })*
                    $($($from)*)?
                })
            }
        }

        impl Convert<$inner> for $name {
            fn convert(self) -> $inner {
                type Inner = $inner;
                match self {
                    $(Self::$variant $(($value))? $({ $($field),* })? => {
                        $($(let $field = $field.convert();)*)?
                        Inner::$variant $(($value.convert()))? $({ $($($renamed:)? $field),* })?
                    })*
                    $($($into)*)?
                }
            }
        }
    };
    (handle $name:ident = $inner:ty) => {
        impl Convert<$name> for $inner {
            fn convert(self) -> $name {
                $name { inner: self }
            }
        }

        impl Convert<$inner> for $name {
            fn convert(self) -> $inner {
                self.inner
            }
        }
    };
}
pub(crate) use convert;

/// Makes a released type an error with the text of the inner one.
macro_rules! error_like {
    ($name:ty, $inner:ty) => {
        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                let error: $inner = Clone::clone(self).convert();
                std::fmt::Display::fmt(&error, f)
            }
        }

        impl std::error::Error for $name {}
    };
}
pub(crate) use error_like;

macro_rules! unchanged {
    ($($name:ty),*) => {$(
        impl Convert<Self> for $name {
            fn convert(self) -> Self {
                self
            }
        }
    )*};
}

unchanged!((), bool, char, u8, u16, u32, u64, usize, i64, [u8; 32], &'static str, String, Bytes);
unchanged!(Duration, IpAddr, SocketAddr, PathBuf, io::Error, io::ErrorKind);
unchanged!(ClusterId, ConversationId, DeviceId, Fingerprint, LocalId, MessageId, Seq, UserId);

/// Converts between an integer and a type, with a function for each direction.
macro_rules! integer {
    ($integer:ty, $name:ty, $typed:expr, $bare:expr) => {
        impl Convert<$name> for $integer {
            fn convert(self) -> $name {
                let typed: fn(Self) -> $name = $typed;
                typed(self)
            }
        }

        impl Convert<$integer> for $name {
            fn convert(self) -> $integer {
                let bare: fn(Self) -> $integer = $bare;
                bare(self)
            }
        }
    };
}

integer!(u32, NodeId, NodeId, |id| id.0);
integer!(u64, RaftId, RaftId, |id| id.0);
integer!(u64, LogIndex, LogIndex, |index| index.0);
integer!(u64, Seq, Seq, |seq| seq.0);
integer!(u64, ClientFeatures, ClientFeatures::from_bits_retain, |features| features.bits());
integer!(u64, ServerFeatures, ServerFeatures::from_bits_retain, |features| features.bits());
integer!(u32, Option<Format>, |n| (n > 0).then_some(Format(n)), |it| it.unwrap_or(Format::ZERO).0);

impl<A: Convert<B>, B> Convert<Option<B>> for Option<A> {
    fn convert(self) -> Option<B> {
        self.map(A::convert)
    }
}

impl<A: Convert<B>, B> Convert<Box<B>> for Box<A> {
    fn convert(self) -> Box<B> {
        Box::new(A::convert(*self))
    }
}

impl<A: Convert<B>, B> Convert<Vec<B>> for Vec<A> {
    fn convert(self) -> Vec<B> {
        self.into_iter().map(A::convert).collect()
    }
}

impl<K> Convert<Self> for BTreeSet<K> {
    fn convert(self) -> Self {
        self
    }
}

impl<K: Ord, A: Convert<B>, B> Convert<BTreeMap<K, B>> for BTreeMap<K, A> {
    fn convert(self) -> BTreeMap<K, B> {
        self.into_iter().map(|(key, value)| (key, value.convert())).collect()
    }
}

impl<A: Convert<B>, B, E: Convert<F>, F> Convert<Result<B, F>> for Result<A, E> {
    fn convert(self) -> Result<B, F> {
        self.map(A::convert).map_err(E::convert)
    }
}

impl<A: Convert<B>, B, C: Convert<D>, D> Convert<(B, D)> for (A, C) {
    fn convert(self) -> (B, D) {
        (self.0.convert(), self.1.convert())
    }
}

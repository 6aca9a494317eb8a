//! The macro that writes both directions of a conversion from one list of fields or variants.

/// Implements [`Convert`](super::Convert). Both types are taken apart and built without `..`, so a
/// field or variant that is missing from the list does not compile.
///
/// ```text
/// conversion!(struct Run = pb::Run { at_ms, sender: _, bodies: _ } before(check_run));
/// conversion!(struct (DeviceId, String) = pb::TokenLabel (device: _, label));
/// conversion!(enum Request = Frame {
///     Hello(hello: _) = Hello,                         // Frame::Hello holds the one field
///     Lookup { request, name } = Lookup(pb::Lookup),   // it holds a message with these fields
/// });
/// conversion!(numbers Kind, "kind of conversation" { Direct = 1, Room = 2 });
/// conversion!(newtype DeviceId = Bytes: fixed("device id"));
/// conversion!(bytes Append = pb::AppendRequest);       // adds the methods `encode` and `decode`
/// ```
///
/// Fields are decoded in the order of the list, which decides the error if several are invalid.
///
/// | field | meaning |
/// |---|---|
/// | `name` | has the same type on both sides |
/// | `name: _` | is converted by its type's `Convert` |
/// | `name: module(argument)` | by `module::to_pb(&value)` and `module::from_pb(pb, argument)` |
/// | `name as other` | has another name in protobuf |
/// | `name + second: _` | is converted to a pair, which fills two protobuf fields |
///
/// | after a message | meaning |
/// |---|---|
/// | `except { name: value }` | protobuf fields that are written with this value and not read |
/// | `before(function)` | gets the message before it is decoded, to refuse or amend it |
/// | `plus name = value` | our field that protobuf lacks, and its value after decoding |
/// | `plus name = set, flags { flag: member }` | our set, with a protobuf `bool` for each member |
/// | `+ pb::Other { FIELDS }` | the other fields are in a second message; converts to the pair |
///
/// Irregular variants follow the list as plain match arms: `to_pb { ARMS } from_pb { ARMS }`. They
/// are tried first.
macro_rules! conversion {
    (
        struct $own:ty = pb::$message:ident $fields:tt
        $(except $except:tt)? $(before($before:ident))?
    ) => {
        impl $crate::convert::Convert<pb::$message> for $own {
            fn to_pb(&self) -> pb::$message {
                let conversion!(@own [] $fields) = self;
                conversion!(@encode [$message $($except)?] $fields)
            }

            fn from_pb(message: pb::$message) -> Result<Self, $crate::WireError> {
                conversion!(@decode [message $message $($except)? $(, $before)?] $fields);
                Ok(conversion!(@own [] $fields))
            }
        }
    };
    (
        struct $own:ty = pb::$message:ident { $($fields:tt)* }
        plus $extra:ident = $initial:expr $(, flags { $($flag:ident: $member:expr),* $(,)? })?
    ) => {
        impl $crate::convert::Convert<pb::$message> for $own {
            fn to_pb(&self) -> pb::$message {
                let conversion!(@own [] { $($fields)* $extra }) = self;
                let _ = $extra;
                conversion!(
                    @encode [$message $({ $($flag: $extra.contains($member)),* })?] { $($fields)* }
                )
            }

            fn from_pb(message: pb::$message) -> Result<Self, $crate::WireError> {
                let $extra = $initial $($(.with($member, message.$flag))*)?;
                conversion!(@decode [message $message $({ $($flag: ()),* })?] { $($fields)* });
                Ok(conversion!(@own [] { $($fields)* $extra }))
            }
        }
    };
    (
        struct $own:ty = pb::$first:ident { $($first_fields:tt)* } except $first_except:tt
        + pb::$second:ident { $($second_fields:tt)* } except $second_except:tt
    ) => {
        impl $crate::convert::Convert<(pb::$first, pb::$second)> for $own {
            fn to_pb(&self) -> (pb::$first, pb::$second) {
                let conversion!(@own [] { $($first_fields)* $($second_fields)* }) = self;
                let first = conversion!(@encode [$first $first_except] { $($first_fields)* });
                (first, conversion!(@encode [$second $second_except] { $($second_fields)* }))
            }

            fn from_pb((first, second): (pb::$first, pb::$second)) -> Result<Self, $crate::WireError> {
                conversion!(@decode [first $first $first_except] { $($first_fields)* });
                conversion!(@decode [second $second $second_except] { $($second_fields)* });
                Ok(conversion!(@own [] { $($first_fields)* $($second_fields)* }))
            }
        }
    };
    (
        enum $own:ty = $oneof:path {$(
            $variant:ident $fields:tt = $case:ident
            $((pb::$message:ident) $(except $except:tt)? $(before($before:ident))?)?
        ),* $(,)?}
        $(to_pb { $($to_pb:tt)* })? $(from_pb { $($from_pb:tt)* })?
    ) => {
        impl $crate::convert::Convert<$oneof> for $own {
            fn to_pb(&self) -> $oneof {
                type Oneof = $oneof;
                match self {
                    $($($to_pb)*)?
                    $(conversion!(@own [$variant] $fields) => {
                        Oneof::$case(conversion!(@encode [$($message $($except)?)?] $fields))
                    })*
                }
            }

            fn from_pb(oneof: $oneof) -> Result<Self, $crate::WireError> {
                type Oneof = $oneof;
                Ok(match oneof {
                    $($($from_pb)*)?
                    $(Oneof::$case(value) => {
                        conversion!(
                            @decode [value $($message $($except)? $(, $before)?)?] $fields
                        );
                        conversion!(@own [$variant] $fields)
                    })*
                })
            }
        }
    };
    (bytes $own:ty = $message:ty) => {
        impl $own {
            pub fn encode(&self) -> bytes::Bytes {
                $crate::convert::encode::<$message>(self)
            }

            /// The value's byte fields share `bytes`.
            pub fn decode(bytes: bytes::Bytes) -> Result<Self, $crate::WireError> {
                $crate::convert::decode::<$message, _>(bytes)
            }
        }
    };
    (numbers $own:ty, $what:literal { $($variant:ident = $number:literal),* $(,)? }) => {
        impl $crate::convert::Convert<u32> for $own {
            fn to_pb(&self) -> u32 {
                match self {
                    $(Self::$variant => $number,)*
                }
            }

            fn from_pb(number: u32) -> Result<Self, $crate::WireError> {
                match number {
                    $($number => Ok(Self::$variant),)*
                    _ => Err($crate::WireError::Unknown($what)),
                }
            }
        }
    };
    (newtype $own:ty = $pb:ty $(: $with:tt $(($argument:expr))?)?) => {
        impl $crate::convert::Convert<$pb> for $own {
            fn to_pb(&self) -> $pb {
                let Self(value) = self;
                conversion!(@to_pb value $($with)?)
            }

            fn from_pb(value: $pb) -> Result<Self, $crate::WireError> {
                Ok(Self(conversion!(@from_pb value $($with $(($argument))?)?)))
            }
        }
    };

    // Our value with a variable for each field; both a pattern and an expression.
    (@own [] ($name:ident $(as $pb:ident)? $(: $with:tt $(($argument:expr))?)?)) => { $name };
    (@own [$($variant:ident)?] (
        $($name:ident $(as $pb:ident)? $(: $with:tt $(($argument:expr))?)?),* $(,)?
    )) => { $(Self::$variant)? ($($name),*) };
    (@own [$($variant:ident)?] {$(
        $name:ident $(as $pb:ident)? $(+ $second:ident)? $(: $with:tt $(($argument:expr))?)?
    ),* $(,)?}) => { Self $(::$variant)? { $($name),* } };

    // The other rules treat fields in parentheses like those in braces.
    (@$rule:ident [$($input:tt)*] ($($fields:tt)*)) => {
        conversion!(@$rule [$($input)*] { $($fields)* })
    };

    // Builds the protobuf value from these variables.
    (@encode [] { $name:ident $(: $with:tt $(($argument:expr))?)? }) => {
        conversion!(@to_pb $name $($with)?)
    };
    (@encode [$message:ident $({ $($unread:ident: $value:expr),* })?] {$(
        $name:ident $(as $pb:ident)? $(+ $second:ident)? $(: $with:tt $(($argument:expr))?)?
    ),* $(,)?}) => {{
        $(
            let $name = conversion!(@to_pb $name $($with)?);
            $(let ($name, $second) = $name;)?
        )*
        pb::$message { $($($pb:)? $name, $($second,)?)* $($($unread: $value,)*)? }
    }};

    // Sets these variables from the protobuf value.
    (@decode [$input:ident] { $name:ident $(: $with:tt $(($argument:expr))?)? }) => {
        let $name = conversion!(@from_pb $input $($with $(($argument))?)?);
    };
    (@decode [
        $input:ident $message:ident $({ $($unread:ident: $value:expr),* })? $(, $before:ident)?
    ] {$(
        $name:ident $(as $pb:ident)? $(+ $second:ident)? $(: $with:tt $(($argument:expr))?)?
    ),* $(,)?}) => {
        $(
            let mut $input = $input;
            $before(&mut $input)?;
        )?
        let pb::$message { $($($pb:)? $name, $($second,)?)* $($($unread: _,)*)? } = $input;
        $(
            $(let $name = ($name, $second);)?
            $(let $name = conversion!(@from_pb $name $with $(($argument))?);)?
        )*
    };

    // One field.
    (@to_pb $name:ident) => { Clone::clone($name) };
    (@to_pb $name:ident _) => { $crate::convert::Convert::to_pb($name) };
    (@to_pb $name:ident $with:ident) => { $with::to_pb($name) };
    (@from_pb $name:ident) => { $name };
    (@from_pb $name:ident _) => { $crate::convert::Convert::from_pb($name)? };
    (@from_pb $name:ident $with:ident $(($argument:expr))?) => {
        $with::from_pb($name $(, $argument)?)?
    };
}

pub(crate) use conversion;

//! The BSON form of each type. Numbers are 64-bit integers, IDs and names are strings, and bytes
//! are hexadecimal digits.

use crate::fields::{int, number_of};
use bytes::Bytes;
use mongodb::bson::{Bson, Document};
use rustchat_chat::ids::{
    ChangeId, ClusterId, ConversationId, DeviceId, LogIndex, LoginId, MessageId, Seq, UserId,
};

/// The path to a value that is missing or invalid, from the outermost field on.
#[derive(Default)]
pub(crate) struct BadField(pub Vec<String>);

impl BadField {
    pub(super) fn named(field: &str) -> Self {
        Self::default().within(field)
    }

    pub(super) fn within(mut self, field: &str) -> Self {
        self.0.insert(0, field.to_owned());
        self
    }
}

pub(crate) trait Value: Sized {
    fn to_bson(&self) -> Bson;
    fn from_bson(bson: &Bson) -> Result<Self, BadField>;
}

/// Reads a field. A missing one counts as null.
pub(super) fn get<T: Value>(document: &Document, field: &str) -> Result<T, BadField> {
    T::from_bson(document.get(field).unwrap_or(&Bson::Null)).map_err(|bad| bad.within(field))
}

/// Implements [`Value`] by a function for each direction. Reading returns `None` for an invalid
/// value.
macro_rules! value {
    ($own:ty as text, $write:expr, $read:expr) => {
        value!($own, $write, |bson| bson.as_str().and_then($read));
    };
    ($own:ident wraps $inner:ty) => {
        value!($own, |own| own.0.to_bson(), |bson| <$inner>::from_bson(bson).ok().map(Self));
    };
    ($own:ty, $write:expr, $read:expr) => {
        impl $crate::documents::values::Value for $own {
            fn to_bson(&self) -> mongodb::bson::Bson {
                let write: fn(&Self) -> _ = $write;
                write(self).into()
            }

            fn from_bson(
                bson: &mongodb::bson::Bson,
            ) -> Result<Self, $crate::documents::values::BadField> {
                let read: fn(&mongodb::bson::Bson) -> Option<Self> = $read;
                read(bson).ok_or_else(Default::default)
            }
        }
    };
}

/// Implements [`Value`] by a word for each variant.
macro_rules! words {
    ($own:ty { $($word:literal: $variant:ident $(($inner:path))?),* $(,)? }) => {
        value!(
            $own as text,
            |own| match own { $(Self::$variant $(($inner))? => $word,)* },
            |word| match word { $($word => Some(Self::$variant $(($inner))?),)* _ => None }
        );
    };
}

pub(super) use {value, words};

value!(bool, |flag| *flag, Bson::as_bool);
value!(u64, |number| int(*number), number_of);
value!(u32, |number| i64::from(*number), |bson| number_of(bson)?.try_into().ok());
value!(u16, |number| i64::from(*number), |bson| number_of(bson)?.try_into().ok());
value!(u8, |number| i64::from(*number), |bson| number_of(bson)?.try_into().ok());
value!(Seq wraps u64);
value!(LogIndex wraps u64);
value!(ChangeId wraps [u8; 16]);
value!(String as text, Self::clone, |text| Some(text.to_owned()));
value!(Bytes as text, |bytes| hex::encode(bytes), |text| hex::decode(text).ok().map(Self::from));
value!([u8; 16] as text, |bytes| hex::encode(bytes), |text| hex::FromHex::from_hex(text).ok());
value!([u8; 32] as text, |bytes| hex::encode(bytes), |text| hex::FromHex::from_hex(text).ok());
value!(ClusterId as text, Self::to_string, Self::parse);
value!(ConversationId as text, Self::to_string, Self::parse);
value!(DeviceId as text, Self::to_string, Self::parse);
value!(LoginId as text, Self::to_string, Self::parse);
value!(MessageId as text, Self::to_string, Self::parse);
value!(UserId as text, Self::to_string, Self::parse);

impl<T: Value> Value for Option<T> {
    fn to_bson(&self) -> Bson {
        self.as_ref().map_or(Bson::Null, T::to_bson)
    }

    fn from_bson(bson: &Bson) -> Result<Self, BadField> {
        if *bson == Bson::Null { Ok(None) } else { T::from_bson(bson).map(Some) }
    }
}

impl<T: Value> Value for Vec<T> {
    fn to_bson(&self) -> Bson {
        self.iter().map(T::to_bson).collect()
    }

    fn from_bson(bson: &Bson) -> Result<Self, BadField> {
        bson.as_array().ok_or_else(BadField::default)?.iter().map(T::from_bson).collect()
    }
}

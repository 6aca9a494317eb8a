//! Derives a row's document, in both directions, from one list of its fields.

use super::values::{BadField, Value};
use mongodb::bson::{self, Bson, Document};
use serde::Serialize;
use serde::de::DeserializeOwned;

/// A type that is stored as a document. Some types need `Names` for fields that only people read.
pub(crate) trait Layout<Names = ()>: Sized {
    fn write(&self, names: &Names) -> Document;
    fn read(document: &Document) -> Result<Self, BadField>;
}

pub(crate) fn to_document(value: &impl Layout) -> Document {
    value.write(&())
}

impl<T: Layout> Value for T {
    fn to_bson(&self) -> Bson {
        to_document(self).into()
    }

    fn from_bson(bson: &Bson) -> Result<Self, BadField> {
        Self::read(bson.as_document().ok_or_else(BadField::default)?)
    }
}

impl<T: Layout> Layout for Box<T> {
    fn write(&self, (): &()) -> Document {
        T::write(self, &())
    }

    fn read(document: &Document) -> Result<Self, BadField> {
        T::read(document).map(Self::new)
    }
}

#[expect(clippy::expect_used, reason = "a struct of BSON values has nothing that BSON refuses")]
pub(super) fn serialize(fields: &impl Serialize) -> Document {
    bson::serialize_to_document(fields).expect("a struct of BSON values is a document")
}

pub(super) fn deserialize<T: DeserializeOwned>(document: &Document) -> Result<T, BadField> {
    // Through bytes, because `deserialize_from_document` cuts dates off at the year 9999.
    let fields = document.to_vec().and_then(|bytes| bson::deserialize_from_slice(&bytes));
    fields.map_err(|_| BadField::named("content"))
}

/// Implements [`Layout`] with a struct that serde writes and reads, in the order of the list. A
/// field of the type that is missing from the list does not compile.
///
/// The struct holds BSON values, which [`Value`] converts. For `u64`, `bson` itself would refuse
/// the sign bit and doubles, and its errors name no field.
///
/// | entry | meaning |
/// |---|---|
/// | `field` | is stored as the [`Value`] of its type |
/// | `field as "name"` | has another name in the document |
/// | `field: Date` | is stored in this [`Form`](super::forms::Form) |
/// | `field [if is_set("name")]` | is read as its default unless the function accepts that field |
/// | `..field` | has a [`Layout`], whose fields become part of this document |
/// | `+name = expression` | is written and never read; it may use all fields |
///
/// The type is followed by `as PATTERN` if it is a tuple or an array, and by `, names: TYPE` if
/// its expressions need names.
macro_rules! document {
    ($own:ty $(as $pattern:tt)? $(, $names:ident: $names_type:ty)? {$(
        $(..$flat:ident)?
        $($field:ident $(as $key:literal)? $(: $form:ident $(<$inner:ident>)?)?)?
        $([if $test:ident($tested:literal)])?
        $(+$extra:ident $(as $extra_key:literal)? = $value:expr)?
    ),*}) => { const _: () = {
        use mongodb::bson::{Bson, Document};
        use $crate::documents::{forms, layout, values};

        #[derive(serde::Serialize, serde::Deserialize)]
        struct Fields {$(
            $(
                #[serde(flatten, skip_deserializing)]
                $flat: Document,
            )?
            $(
                #[serde(skip_serializing_if = "Option::is_none" $(, rename = $key)?)]
                $field: Option<Bson>,
            )?
            $(
                #[serde(skip_deserializing $(, rename = $extra_key)?)]
                $extra: Bson,
            )?
        )*}

        impl layout::Layout$(<$names_type>)? for $own {
            fn write(&self, _names: &document!(@names $($names_type)?)) -> Document {
                $(let $names = _names;)?
                let document!(@own [$($pattern)?] $($($flat)? $($field)?)*) = self;
                layout::serialize(&Fields {$(
                    $($flat: layout::to_document($flat),)?
                    $($field: forms::write::<document!(@form $($form $(<$inner>)?)?), _>($field),)?
                    $($extra: $value.into(),)?
                )*})
            }

            fn read(document: &Document) -> Result<Self, values::BadField> {
                let fields: Fields = layout::deserialize(document)?;
                $(
                    $(let $flat = layout::Layout::<()>::read(document);)?
                    $(let $field = forms::read::<document!(@form $($form $(<$inner>)?)?), _>(
                        fields.$field.as_ref(),
                        document!(@name $field $($key)?),
                    );)?
                    document!(@check $($flat)? $($field)? $(, $test(document, $tested))?);
                )*
                Ok(document!(@own [$($pattern)?] $($($flat)? $($field)?)*))
            }
        }
    }; };

    // The value with a variable for each field; both a pattern and an expression.
    (@own [] $($field:ident)*) => { Self { $($field),* } };
    (@own [$pattern:tt] $($field:ident)*) => { $pattern };

    (@names) => { () };
    (@names $names:ty) => { $names };

    (@form) => { forms::Plain };
    (@form $form:ty) => { $form };

    (@name $field:ident) => { stringify!($field) };
    (@name $field:ident $key:literal) => { $key };

    // Unwraps the result of reading a field.
    (@check $($field:ident)?) => { $(let $field = $field?;)? };
    (@check $field:ident, $is_read:expr) => {
        let $field = if $is_read { $field? } else { Default::default() };
    };
}

pub(super) use document;

//! The forms that a field can have in a document, and the conditions under which it is read.

use super::values::{BadField, Value};
use crate::fields::date;
use mongodb::bson::{Bson, Document};
use std::marker::PhantomData;

pub(super) trait Form<T> {
    /// `None` leaves the field out.
    fn write(value: &T) -> Option<Bson>;
    fn read(bson: &Bson) -> Result<T, BadField>;
}

pub(super) fn write<F: Form<T>, T>(value: &T) -> Option<Bson> {
    F::write(value)
}

/// A missing field counts as null.
pub(super) fn read<F: Form<T>, T>(bson: Option<&Bson>, field: &str) -> Result<T, BadField> {
    F::read(bson.unwrap_or(&Bson::Null)).map_err(|bad| bad.within(field))
}

/// The [`Value`] of the field's type.
pub(super) struct Plain;
/// Milliseconds of UNIX time, as a date.
pub(super) struct Date;
/// Always written. Reading takes the default if it is missing, as in documents of earlier versions.
pub(super) struct Optional<F = Plain>(PhantomData<F>);
/// Like [`Optional`], but the default is written as null.
pub(super) struct Nullable<F = Plain>(PhantomData<F>);
/// Like [`Optional`], but the default is left out. New fields get this form, so that documents that
/// do not use them stay as they are.
pub(super) struct Sparse<F = Plain>(PhantomData<F>);

impl<T: Value> Form<T> for Plain {
    fn write(value: &T) -> Option<Bson> {
        Some(value.to_bson())
    }

    fn read(bson: &Bson) -> Result<T, BadField> {
        T::from_bson(bson)
    }
}

impl Form<u64> for Date {
    fn write(ms: &u64) -> Option<Bson> {
        Some(date(*ms))
    }

    fn read(bson: &Bson) -> Result<u64, BadField> {
        let date = bson.as_datetime().ok_or_else(BadField::default)?;
        Ok(date.timestamp_millis().cast_unsigned())
    }
}

impl<T: Default, F: Form<T>> Form<T> for Optional<F> {
    fn write(value: &T) -> Option<Bson> {
        F::write(value)
    }

    fn read(bson: &Bson) -> Result<T, BadField> {
        if *bson == Bson::Null { Ok(T::default()) } else { F::read(bson) }
    }
}

impl<T: Default + PartialEq, F: Form<T>> Form<T> for Nullable<F> {
    fn write(value: &T) -> Option<Bson> {
        Sparse::<F>::write(value).or(Some(Bson::Null))
    }

    fn read(bson: &Bson) -> Result<T, BadField> {
        Optional::<F>::read(bson)
    }
}

impl<T: Default + PartialEq, F: Form<T>> Form<T> for Sparse<F> {
    fn write(value: &T) -> Option<Bson> {
        if *value == T::default() { None } else { F::write(value) }
    }

    fn read(bson: &Bson) -> Result<T, BadField> {
        Optional::<F>::read(bson)
    }
}

/// Whether the field exists and is not null.
pub(super) fn is_set(document: &Document, field: &str) -> bool {
    !matches!(document.get(field), None | Some(Bson::Null))
}

pub(super) fn exists(document: &Document, field: &str) -> bool {
    document.contains_key(field)
}

pub(super) fn is_text(document: &Document, field: &str) -> bool {
    document.get_str(field).is_ok()
}

pub(super) fn is_document(document: &Document, field: &str) -> bool {
    document.get_document(field).is_ok()
}

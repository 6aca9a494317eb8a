//! Reads fields of a document, with errors that name the document and the field.

use super::forms::{self, Date, is_set};
use super::layout::Layout;
use super::values::{BadField, Value, get};
use bytes::Bytes;
use mongodb::bson::{Bson, Document};
use rustchat_store::StoreError;

pub(crate) struct FieldReader<'a> {
    pub collection: &'a str,
    pub document: &'a Document,
}

impl FieldReader<'_> {
    /// The error for a field that is missing or has the wrong type.
    pub(crate) fn bad(&self, field: &str) -> StoreError {
        let id = self.document.get("_id").map_or_else(|| "?".to_owned(), ToString::to_string);
        StoreError::needs_rejoin(format!(
            "document {id} of collection {} has no readable {field}",
            self.collection
        ))
    }

    pub(super) fn check<T>(&self, read: Result<T, BadField>) -> Result<T, StoreError> {
        read.map_err(|BadField(path)| self.bad(&path.join(".")))
    }

    pub(crate) fn has(&self, field: &str) -> bool {
        is_set(self.document, field)
    }

    /// Reads all fields of a type's layout.
    pub(crate) fn all<T: Layout>(&self) -> Result<T, StoreError> {
        self.check(T::read(self.document))
    }

    pub(crate) fn get<T: Value>(&self, field: &str) -> Result<T, StoreError> {
        self.check(get(self.document, field))
    }

    pub(crate) fn number(&self, field: &str) -> Result<u64, StoreError> {
        self.get(field)
    }

    pub(super) fn date(&self, field: &str) -> Result<u64, StoreError> {
        self.check(forms::read::<Date, _>(self.document.get(field), field))
    }

    pub(crate) fn bytes(&self, field: &str) -> Result<Bytes, StoreError> {
        let bytes = self.document.get_binary_generic(field).map_err(|_| self.bad(field))?;
        Ok(Bytes::copy_from_slice(bytes))
    }

    pub(crate) fn list(&self, field: &str) -> Result<&[Bson], StoreError> {
        self.document.get_array(field).map(Vec::as_slice).map_err(|_| self.bad(field))
    }
}

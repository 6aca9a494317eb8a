//! Collects the files and the remaining body, each up to its limit.

use crate::hashing::{combine, hash};
use crate::request::{Attachment, Request, kept_bytes};
use rustchat_chat::files::safe_name;
use rustchat_photos::SNIFFED_BYTES;

/// Files of one request: twice as many as Discord takes. One further entry stands for all others.
pub(super) const ATTACHMENTS: usize = 20;

#[derive(Default)]
pub(super) struct Output {
    /// The bytes of files that were not taken yet.
    pub contents: Vec<u8>,
    /// All bytes that `contents` has had.
    position: u64,
    largest_file: u64,
    attachments: Vec<Attachment>,
    pub body: Vec<u8>,
    kept: usize,
    dropped: usize,
    /// Of all that `body` lacks.
    hasher: blake3::Hasher,
}

impl Output {
    pub(super) fn new(request: &Request) -> Self {
        let kept = kept_bytes(request.file_bytes);
        Self { largest_file: request.largest_file, kept, ..Self::default() }
    }

    pub(super) fn add_body(&mut self, bytes: &[u8]) {
        let (fits, over) = bytes.split_at(bytes.len().min(self.kept - self.body.len()));
        self.body.extend_from_slice(fits);
        self.hasher.update(over);
        self.dropped = self.dropped.saturating_add(over.len());
    }

    /// Returns the file's index.
    pub(super) fn begin_file(&mut self, name: &str) -> usize {
        self.hasher.update(&hash([name]).to_le_bytes());
        let index = self.attachments.len();
        if index <= ATTACHMENTS {
            let name = safe_name(name);
            let start = self.position;
            self.attachments.push(Attachment {
                name,
                start,
                size: 0,
                is_whole: false,
                beginning: Vec::new(),
            });
        }
        index
    }

    pub(super) fn add_content(&mut self, bytes: &[u8]) {
        self.hasher.update(bytes);
        let is_surplus = self.attachments.len() > ATTACHMENTS;
        let Some(file) = self.attachments.last_mut() else { return };
        file.beginning.extend(bytes.iter().take(SNIFFED_BYTES - file.beginning.len()));
        file.size += bytes.len() as u64;
        if !is_surplus && file.size <= self.largest_file {
            self.contents.extend_from_slice(bytes);
            self.position += bytes.len() as u64;
        }
    }

    pub(super) fn end_file(&mut self) {
        if let Some(file) = self.attachments.last_mut() {
            file.is_whole = true;
        }
    }

    pub(super) fn finish(self, request: &Request) -> (Request, Vec<u8>) {
        let remaining = Request {
            body: self.body,
            dropped: request.dropped.saturating_add(self.dropped),
            unshown: combine([request.unshown, hash([self.hasher.finalize().as_bytes()])]),
            attachments: self.attachments,
            content_type: request.content_type.clone(),
            file_name: String::new(),
            event: request.event.clone(),
            topic: request.topic.clone(),
            token: request.token.clone(),
            fields: request.fields.clone(),
            ..*request
        };
        (remaining, self.contents)
    }
}

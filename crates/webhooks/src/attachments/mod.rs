//! Separates the attached files from a body, a piece at a time. The remaining body is small, and is
//! read like any other, however large the files are and wherever they stand.

mod embedded;
pub mod media;
mod multipart;
mod output;

use crate::gzip;
use crate::request::{Attachment, Request};
use crate::secret::redact;
use crate::value::Value;
use embedded::Embedded;
use multipart::Multipart;
use output::{ATTACHMENTS, Output};
use rustchat_chat::files::{FileRefusal, safe_name};

/// The most bytes that are copied for one scan.
const SCANNED_BYTES: usize = 64 * 1024;

enum Scanner {
    Multipart(Box<Multipart>),
    Embedded(Embedded),
    /// The whole body is one file.
    Raw,
}

pub struct Separator {
    scanner: Scanner,
    /// Bytes whose meaning depends on those that follow.
    pending: Vec<u8>,
    output: Output,
}

impl Separator {
    /// `None` if the beginning of the body shows that it has no files. Push that beginning, too.
    pub fn of(request: &Request) -> Option<Self> {
        if !request.takes_files() || !request.attachments.is_empty() {
            return None;
        }
        let mut output = Output::new(request);
        let scanner = if let Some(multipart) = Multipart::of(request) {
            Scanner::Multipart(Box::new(multipart))
        } else if is_file(request) {
            output.begin_file(&media::file_name(&request.file_name, &request.body));
            Scanner::Raw
        } else {
            Scanner::Embedded(Embedded::of(&request.body)?)
        };
        Some(Self { scanner, pending: Vec::new(), output })
    }

    pub fn push(&mut self, bytes: &[u8]) {
        for piece in bytes.chunks(SCANNED_BYTES) {
            self.pending.extend_from_slice(piece);
            self.scan(false);
        }
    }

    /// The size of the remaining body so far.
    pub const fn body_bytes(&self) -> usize {
        self.output.body.len()
    }

    /// The next bytes of all files, to which [`Attachment::start`] refers.
    pub fn take_contents(&mut self) -> Vec<u8> {
        std::mem::take(&mut self.output.contents)
    }

    /// The request with the remaining body, and the last bytes of the files.
    pub fn finish(mut self, request: &Request) -> (Request, Vec<u8>) {
        self.scan(true);
        let is_cut = request.dropped > 0 || request.is_partly_unpacked;
        if matches!(self.scanner, Scanner::Raw) && !is_cut {
            self.output.end_file();
        }
        self.output.finish(request)
    }

    fn scan(&mut self, is_last: bool) {
        let mut rest = &self.pending[..];
        let output = &mut self.output;
        match &mut self.scanner {
            Scanner::Multipart(parts) => while parts.step(&mut rest, is_last, output).is_some() {},
            Scanner::Embedded(json) => while json.step(&mut rest, is_last, output).is_some() {},
            Scanner::Raw => output.add_content(std::mem::take(&mut rest)),
        }
        let used = self.pending.len() - rest.len();
        self.pending.drain(..used);
    }
}

fn is_file(request: &Request) -> bool {
    !request.file_name.is_empty() || media::is_binary(&request.body, &request.content_type)
}

/// Whether the body is a compressed file, such as a backup, which is posted as it came.
pub fn is_archive(request: &Request) -> bool {
    let content_type = request.content_type.clone();
    let body = gzip::beginning(&request.body, rustchat_photos::SNIFFED_BYTES);
    let unpacked =
        Request { body, content_type, file_name: request.file_name.clone(), ..Request::default() };
    request.takes_files() && Multipart::of(&unpacked).is_none() && is_file(&unpacked)
}

/// The files to post, and a note for each of the others. Takes the fields that describe them.
pub(super) fn take(request: &Request, document: Option<&Value>) -> (Vec<Attachment>, Vec<String>) {
    let described = document.map_or(&[][..], |document| document["attachments"].items());
    let mut files = Vec::new();
    let mut notes = Vec::new();
    for (index, mut file) in request.attachments.iter().cloned().enumerate() {
        let number = index.to_string();
        let describes = |item: &&Value| {
            item["base64"].peek() == number
                || item["base64"].peek().is_empty()
                    && item["filename"].has_rest()
                    && item["filename"].peek() == file.name
        };
        if let Some(item) = described.iter().find(describes) {
            if item["filename"].is_text() {
                file.name = safe_name(item["filename"].take());
            }
            item.skip(&["id", "base64", "mimetype"]);
        }
        file.name = redact(&file.name, &request.token);
        if index == ATTACHMENTS {
            notes.push(format!("(files after the first {ATTACHMENTS} were left out)"));
        } else if file.size > request.largest_file {
            notes.push(file.note(FileRefusal::TooLarge { limit: request.largest_file }));
        } else if !file.is_whole {
            notes.push(file.note("it is cut or damaged"));
        } else if file.size == 0 {
            notes.push(file.note("it is empty"));
        } else {
            files.push(file);
        }
    }
    (files, notes)
}

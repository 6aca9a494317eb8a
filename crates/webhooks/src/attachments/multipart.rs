//! Takes the files out of a multipart body. The other parts remain, without preamble and epilogue.

use super::media;
use super::output::Output;
use crate::request::Request;
use crate::{charset, form};
use encoding_rs::UTF_8;
use memchr::memmem;
use rustchat_photos::SNIFFED_BYTES;

/// The longest headers of a part.
const HEADER_BYTES: usize = 8 * 1024;
/// RFC 2046 allows a boundary of 70 characters.
const DELIMITER_BYTES: usize = 256;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Position {
    /// The bytes that remain until the end of the first delimiter.
    Preamble(usize),
    Headers,
    Field,
    File,
    Epilogue,
    /// The rest stays in the body as it is.
    Malformed,
}

pub(super) struct Multipart {
    /// Includes the line break before it.
    delimiter: memmem::Finder<'static>,
    position: Position,
}

impl Multipart {
    /// `None` unless the body has a part of a form. A sender that sets its own content type often
    /// omits the boundary, which is then the first line.
    pub(super) fn of(request: &Request) -> Option<Self> {
        let body = &request.body[..];
        let declared = charset::parameter(&request.content_type, "boundary");
        let declared = declared.map(|boundary| format!("--{boundary}"));
        let first_line = body.trim_ascii_start().split(|byte| *byte == b'\r').next();
        declared.iter().map(String::as_bytes).chain(first_line).find_map(|line| {
            if !line.starts_with(b"--") || line.len() > DELIMITER_BYTES {
                return None;
            }
            let end = memmem::find(body, line)? + line.len();
            let headers = charset::decode(headers(&body[end..])?, UTF_8);
            headers.to_ascii_lowercase().contains("\ncontent-").then(|| Self {
                delimiter: memmem::Finder::new(&[b"\r\n", line].concat()).into_owned(),
                position: Position::Preamble(end),
            })
        })
    }

    /// Uses bytes up to the next position. `None` if that needs more of them.
    pub(super) fn step(&mut self, rest: &mut &[u8], is_last: bool, out: &mut Output) -> Option<()> {
        self.position = match self.position {
            Position::Preamble(0) => Position::Headers,
            _ if rest.is_empty() => return None,
            Position::Preamble(left) => {
                Position::Preamble(left - rest.split_off(..left.min(rest.len()))?.len())
            }
            Position::Headers if rest.starts_with(b"--") => Position::Epilogue,
            Position::Headers if !is_last && rest.len() < 2 * HEADER_BYTES => return None,
            Position::Headers => self.begin_part(rest, out).unwrap_or(Position::Malformed),
            Position::Field | Position::File => self.read_content(rest, is_last, out)?,
            Position::Epilogue => {
                *rest = &[];
                return None;
            }
            Position::Malformed => {
                out.add_body(std::mem::take(rest));
                return None;
            }
        };
        Some(())
    }

    fn begin_part(&self, rest: &mut &[u8], out: &mut Output) -> Option<Position> {
        let raw_headers = rest.split_off(..headers(rest)?.len())?;
        let headers = charset::decode(raw_headers, UTF_8).replace("\r\n", ";");
        let length = self.delimiter.find(rest).unwrap_or(rest.len());
        let beginning = &rest[..length.min(SNIFFED_BYTES)];
        let name = charset::parameter(&headers, "name");
        let file_name = media::declared_name(&headers);
        // Libraries give these names to values that come from no file.
        let is_default =
            file_name == "blob" || name == Some(file_name) && !file_name.starts_with("file");
        let is_value = file_name.is_empty() || is_default && length < HEADER_BYTES / 2;
        let is_named_file = !is_value && !form::is_text_field(name, beginning);
        if is_named_file || media::is_binary(beginning, &headers) {
            out.begin_file(&media::file_name(file_name, beginning));
            return Some(Position::File);
        }
        out.add_body(self.delimiter.needle());
        if name.is_none() {
            out.add_body(b"\r\nContent-Disposition: form-data; name=message");
        }
        out.add_body(raw_headers);
        Some(Position::Field)
    }

    fn read_content(&self, rest: &mut &[u8], is_last: bool, out: &mut Output) -> Option<Position> {
        let delimiter_bytes = self.delimiter.needle().len();
        let end = self.delimiter.find(rest);
        let undecided = if is_last { 0 } else { delimiter_bytes };
        let content = rest.split_off(..end.unwrap_or(rest.len().saturating_sub(undecided)))?;
        match self.position {
            Position::File => out.add_content(content),
            _ => out.add_body(content),
        }
        end?;
        if self.position == Position::File {
            out.end_file();
        }
        *rest = &rest[delimiter_bytes..];
        Some(Position::Headers)
    }
}

/// The bytes between a delimiter and the content.
fn headers(part: &[u8]) -> Option<&[u8]> {
    const END: &[u8] = b"\r\n\r\n";
    let at = memmem::find(&part[..part.len().min(HEADER_BYTES)], END)?;
    Some(&part[..at + END.len()])
}

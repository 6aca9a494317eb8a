//! Reads an .ods file cell by cell. calamine would expand all its empty and repeated cells first,
//! which takes gigabytes for one cell in a far corner.

use super::cells::{Cells, Worksheet};
use crate::budget::{CELL_BYTES, COLUMNS, SHEETS};
use crate::text::cleaned;
use crate::unreadable::Unreadable;
use crate::words::is_same;
use quick_xml::escape::resolve_xml_entity;
use quick_xml::events::{BytesStart, Event};
use quick_xml::name::QName;
use quick_xml::{Reader, XmlVersion};
use std::collections::BTreeSet;
use std::io::{BufRead, BufReader, Cursor, Read};
use zip::ZipArchive;

const MEDIA_TYPE: &str = "application/vnd.oasis.opendocument.spreadsheet";
const ROW_BYTES: usize = 16 << 20;

type Archive<'a> = ZipArchive<Cursor<&'a [u8]>>;

pub(super) fn read(bytes: &[u8], chosen: Option<&str>) -> Result<Vec<Worksheet>, Unreadable> {
    let mut archive = ZipArchive::new(Cursor::new(bytes)).map_err(damaged)?;
    if !start_of(&mut archive, "mimetype").starts_with(MEDIA_TYPE) {
        return Err(Unreadable::Damaged);
    }
    if start_of(&mut archive, "META-INF/manifest.xml").contains("manifest:encryption-data") {
        return Err(Unreadable::Encrypted);
    }
    let part = archive.by_name("content.xml").map_err(damaged)?;
    let mut content =
        Content { xml: Reader::from_reader(BufReader::new(part)), buffer: Vec::new() };
    content.xml.config_mut().expand_empty_elements = true;
    content.sheets(chosen)
}

/// Reads the start of a part of the archive. Empty if the part is missing.
fn start_of(archive: &mut Archive<'_>, name: &str) -> String {
    let mut bytes = Vec::new();
    if let Ok(part) = archive.by_name(name) {
        part.take(CELL_BYTES as u64).read_to_end(&mut bytes).unwrap_or_default();
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

fn damaged<E>(_: E) -> Unreadable {
    Unreadable::Damaged
}

fn attribute(tag: &BytesStart<'_>, name: &str) -> Result<Option<String>, Unreadable> {
    let Some(found) = tag.try_get_attribute(name).map_err(damaged)? else { return Ok(None) };
    Ok(Some(found.normalized_value(XmlVersion::Explicit1_0).map_err(damaged)?.into_owned()))
}

/// Reads a number of repetitions, which is 1 if the attribute is missing.
fn count(tag: &BytesStart<'_>, name: &str) -> Result<usize, Unreadable> {
    let count = attribute(tag, name)?.map_or(Ok(1), |text| text.parse::<u32>()).map_err(damaged)?;
    Ok(count as usize)
}

fn is(tag: &BytesStart<'_>, name: &str) -> bool {
    tag.name() == QName(name)
}

struct Content<R> {
    xml: Reader<R>,
    buffer: Vec<u8>,
}

impl<R: BufRead> Content<R> {
    fn next(&mut self) -> Result<Event<'static>, Unreadable> {
        self.buffer.clear();
        let event = self.xml.read_event_into(&mut self.buffer).map_err(damaged)?;
        if event.len() > CELL_BYTES { Err(Unreadable::TooLarge) } else { Ok(event.into_owned()) }
    }

    /// The next start tag before the end of `parent`.
    fn child(&mut self, parent: &str) -> Result<Option<BytesStart<'static>>, Unreadable> {
        loop {
            match self.next()? {
                Event::Start(tag) => return Ok(Some(tag)),
                Event::End(tag) if tag.name() == QName(parent) => return Ok(None),
                Event::Eof => return Err(Unreadable::Damaged),
                _ => {}
            }
        }
    }

    fn skip(&mut self, tag: &BytesStart<'_>) -> Result<(), Unreadable> {
        self.xml.read_to_end_into(tag.name(), &mut self.buffer).map(drop).map_err(damaged)
    }

    fn sheets(&mut self, chosen: Option<&str>) -> Result<Vec<Worksheet>, Unreadable> {
        let mut style = None;
        let mut hidden_styles = BTreeSet::new();
        let mut names = Vec::new();
        let mut sheets = Vec::new();
        let mut cells = Cells::default();
        while let Some(tag) = self.child("office:spreadsheet")? {
            if is(&tag, "style:style") {
                style = attribute(&tag, "style:name")?;
            } else if is(&tag, "style:table-properties") {
                let is_hidden = attribute(&tag, "table:display")?.is_some_and(|it| it == "false");
                if is_hidden {
                    hidden_styles.extend(style.take());
                }
            } else if is(&tag, "table:table") {
                let name = attribute(&tag, "table:name")?.unwrap_or_default();
                let style = attribute(&tag, "table:style-name")?.unwrap_or_default();
                let is_visible = !hidden_styles.contains(&style);
                if chosen.map_or(is_visible, |chosen| is_same(chosen, &name)) {
                    self.table(&mut cells)?;
                    sheets.push(Worksheet { name: name.clone(), records: cells.end_sheet() });
                } else {
                    self.skip(&tag)?;
                }
                names.push(name);
            }
            if names.len().max(hidden_styles.len()) > SHEETS {
                return Err(Unreadable::TooLarge);
            }
        }
        if sheets.is_empty() && chosen.is_some() {
            return Err(Unreadable::NoSheet(names));
        }
        Ok(sheets)
    }

    fn table(&mut self, cells: &mut Cells) -> Result<(), Unreadable> {
        let mut row = 0;
        while let Some(tag) = self.child("table:table")? {
            if !is(&tag, "table:table-row") {
                continue;
            }
            let end = row + count(&tag, "table:number-rows-repeated")?;
            let runs = self.row()?;
            // Most sheets end with a million empty rows.
            if !runs.is_empty() {
                for row in row..end {
                    for (columns, text) in &runs {
                        columns.clone().try_for_each(|column| cells.add(row, column, text))?;
                    }
                }
            }
            row = end;
        }
        Ok(())
    }

    /// Each text of a row, with the columns in which it is repeated.
    fn row(&mut self) -> Result<Vec<(std::ops::Range<usize>, String)>, Unreadable> {
        let mut runs = Vec::new();
        let mut column = 0;
        let mut bytes = 0;
        while let Some(tag) = self.child("table:table-row")? {
            let end = column + count(&tag, "table:number-columns-repeated")?;
            let text = self.cell(&tag)?;
            if column < end && !cleaned(&text).is_empty() {
                bytes += text.len();
                if end > COLUMNS || bytes > ROW_BYTES {
                    return Err(Unreadable::TooLarge);
                }
                runs.push((column..end, text));
            }
            column = end;
        }
        Ok(runs)
    }

    fn cell(&mut self, tag: &BytesStart<'_>) -> Result<String, Unreadable> {
        let mut value = match attribute(tag, "office:value")? {
            Some(number) => Some(number.parse::<f64>().map_err(damaged)?.to_string()),
            None => None,
        };
        for kind in ["string", "date", "time", "boolean"] {
            if value.is_none() {
                value = attribute(tag, &format!("office:{kind}-value"))?;
            }
        }
        // LibreOffice gives a cell with an error an empty value.
        match value.filter(|value| !value.is_empty()) {
            Some(value) => self.skip(tag).map(|()| value),
            None => self.text(tag),
        }
    }

    /// The paragraphs of a cell, without its comment.
    fn text(&mut self, cell: &BytesStart<'_>) -> Result<String, Unreadable> {
        let mut text = String::new();
        while text.len() <= CELL_BYTES {
            match self.next()? {
                Event::Text(part) => text.push_str(&part.xml10_content()),
                Event::GeneralRef(entity) => match entity.resolve_char_ref().map_err(damaged)? {
                    Some(character) => text.push(character),
                    None => text.push_str(resolve_xml_entity(&entity).ok_or(Unreadable::Damaged)?),
                },
                Event::Start(tag) if is(&tag, "text:s") => {
                    text.extend(std::iter::repeat_n(' ', count(&tag, "text:c")?.min(CELL_BYTES)));
                }
                Event::Start(tag) if is(&tag, "text:tab") => text.push('\t'),
                Event::Start(tag) if is(&tag, "text:p") || is(&tag, "text:line-break") => {
                    text.push('\n');
                }
                Event::Start(tag) if !tag.name().0.starts_with("text:") => self.skip(&tag)?,
                Event::End(tag) if tag.name() == cell.name() => return Ok(text),
                Event::Eof => return Err(Unreadable::Damaged),
                _ => {}
            }
        }
        Err(Unreadable::TooLarge)
    }
}

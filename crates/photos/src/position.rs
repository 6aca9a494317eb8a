//! Removes from a photo where it was taken: the GPS directory of EXIF, and the coordinates in XMP.
//! They are overwritten in place, so offsets and all else stay, such as the orientation.

use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom, Write};

const APP1: u8 = 0xe1;
const EXIF_START: &[u8] = b"Exif\0\0";
/// Begins both the main segment of XMP in a JPEG and its extensions.
const XMP_START: &[u8] = b"http://ns.adobe.com/";
/// Bytes of a chunk of metadata that are read into memory. No camera writes as many.
const METADATA_BYTES: u32 = 4 << 20;
/// The major brands of HEIC, AVIF and other images in the HEIF container.
const HEIF_BRANDS: [&[u8]; 9] =
    [b"heic", b"heix", b"heim", b"heis", b"hevc", b"mif1", b"msf1", b"avif", b"avis"];
/// The headers of EXIF in both byte orders, and the start of XMP. All have the same length.
const TIFF_HEADERS: [&[u8; 8]; 2] = [b"MM\0*\0\0\0\x08", b"II*\0\x08\0\0\0"];
const XMP_ROOT: &[u8; 8] = b"<rdf:RDF";
const XMP_END: &[u8] = b"</rdf:RDF>";
/// How much of a HEIF file counts as metadata after such a start.
const HEIF_METADATA_BYTES: u32 = 256 << 10;
/// Bounds the work for a hostile file. A photo has a few blocks of metadata.
const HEIF_BLOCKS: usize = 256;

/// Removes the location from a JPEG, WebP or HEIF image. Leaves any other file unchanged.
pub fn remove_position(mut file: impl Read + Write + Seek) -> io::Result<()> {
    let mut start = Vec::new();
    file.rewind()?;
    Read::by_ref(&mut file).take(12).read_to_end(&mut start)?;
    file.rewind()?;
    match start[..] {
        [0xff, 0xd8, 0xff, ..] => remove_from_jpeg(file),
        [b'R', b'I', b'F', b'F', .., b'W', b'E', b'B', b'P'] => remove_from_webp(file),
        _ => remove_from_heif(file),
    }
}

/// Searches all of the file instead of following its segments, because phones append further images
/// with metadata of their own. Compressed pixels never contain a marker.
fn remove_from_jpeg(file: impl Read + Write + Seek) -> io::Result<()> {
    let mut reader = BufReader::new(file);
    until_end(|| {
        reader.skip_until(0xff)?;
        if reader.fill_buf()?.first().ok_or(io::ErrorKind::UnexpectedEof)? != &APP1 {
            return Ok(());
        }
        let [_, high, low] = read_array(&mut reader)?;
        let length = u16::from_be_bytes([high, low]).saturating_sub(2);
        let start: [u8; 4] = read_array(&mut reader)?;
        reader.seek_relative(-4)?;
        if EXIF_START.starts_with(&start) {
            edit(&mut reader, length.into(), clear_exif)?;
        } else if XMP_START.starts_with(&start) {
            edit(&mut reader, length.into(), clear_xmp)?;
        }
        Ok(())
    })
}

fn remove_from_webp(file: impl Read + Write + Seek) -> io::Result<()> {
    let mut reader = BufReader::new(file);
    reader.seek_relative(12)?;
    until_end(|| {
        let kind = read_array(&mut reader)?;
        let length = u32::from_le_bytes(read_array(&mut reader)?);
        match &kind {
            b"EXIF" => edit(&mut reader, length, clear_exif)?,
            b"XMP " => edit(&mut reader, length, clear_xmp)?,
            _ => reader.seek_relative(length.into())?,
        }
        // Chunks are padded to an even length.
        reader.seek_relative((length % 2).into())
    })
}

/// Does nothing unless the file is a HEIF image. Searches for the starts of the metadata, which are
/// too long to occur in compressed pixels by chance.
fn remove_from_heif(file: impl Read + Write + Seek) -> io::Result<()> {
    let mut reader = BufReader::new(file);
    let kind = reader.fill_buf()?.get(4..12).and_then(|kind| kind.strip_prefix(b"ftyp"));
    if !kind.is_some_and(|brand| HEIF_BRANDS.contains(&brand)) {
        return Ok(());
    }
    for _ in 0..HEIF_BLOCKS {
        let Some(start) = find_metadata(&mut reader)? else { break };
        let after_start = reader.stream_position()?;
        reader.seek(SeekFrom::Start(after_start - start.len() as u64))?;
        let clear = if &start == XMP_ROOT { clear_xmp_root } else { clear_exif };
        edit(&mut reader, HEIF_METADATA_BYTES, clear)?;
        reader.seek(SeekFrom::Start(after_start))?;
    }
    Ok(())
}

/// Reads up to and including the next start of EXIF or XMP, and returns that start.
fn find_metadata(reader: &mut impl BufRead) -> io::Result<Option<[u8; 8]>> {
    let mut last = 0_u64;
    for byte in reader.bytes() {
        last = (last << 8) | u64::from(byte?);
        let start = last.to_be_bytes();
        if &start == XMP_ROOT || TIFF_HEADERS.contains(&&start) {
            return Ok(Some(start));
        }
    }
    Ok(None)
}

/// Leaves alone what follows the XMP, which may be pixels.
fn clear_xmp_root(data: &mut [u8]) {
    if let Some(end) = data.windows(XMP_END.len()).position(|tag| tag == XMP_END) {
        clear_xmp(&mut data[..end]);
    }
}

/// Repeats a step until it meets the end of the file.
fn until_end(mut step: impl FnMut() -> io::Result<()>) -> io::Result<()> {
    loop {
        match step() {
            Err(why) if why.kind() == io::ErrorKind::UnexpectedEof => return Ok(()),
            result => result?,
        }
    }
}

fn read_array<const N: usize>(reader: &mut impl Read) -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    reader.read_exact(&mut bytes).map(|()| bytes)
}

/// Edits the next `length` bytes of the file.
fn edit(
    reader: &mut BufReader<impl Read + Write + Seek>,
    length: u32,
    clear: impl FnOnce(&mut [u8]),
) -> io::Result<()> {
    if length > METADATA_BYTES {
        return reader.seek_relative(length.into());
    }
    let mut before = Vec::new();
    Read::by_ref(reader).take(length.into()).read_to_end(&mut before)?;
    let mut after = before.clone();
    clear(&mut after);
    if after == before {
        return Ok(());
    }
    // Seeking empties the reader's buffer, so it continues after the written bytes.
    reader.seek(SeekFrom::Current(-(after.len() as i64)))?;
    reader.get_mut().write_all(&after)
}

pub(super) fn clear_exif(data: &mut [u8]) {
    let start = if data.starts_with(EXIF_START) { EXIF_START.len() } else { 0 };
    let tiff = &mut data[start..];
    Tiff(tiff).clear_gps();
    // The thumbnail is a JPEG, which may have metadata of its own.
    if let Some(exif) = segment(tiff, EXIF_START) {
        Tiff(exif).clear_gps();
    }
    if let Some(xml) = segment(tiff, XMP_START) {
        clear_xmp(xml);
    }
}

/// The rest of the first JPEG segment that begins with `start`.
fn segment<'a>(data: &'a mut [u8], start: &[u8]) -> Option<&'a mut [u8]> {
    let is_head = |head: &[u8]| head.starts_with(&[0xff, APP1]) && head.ends_with(start);
    let at = data.windows(4 + start.len()).position(is_head)?;
    let length = usize::from(u16::from_be_bytes([data[at + 2], data[at + 3]]));
    let end = data.len().min(at + 2 + length);
    data.get_mut(at + 4 + start.len()..end)
}

/// The structure of EXIF: directories of entries, each with a tag, a type, a count, and a value or
/// its offset.
struct Tiff<'a>(&'a mut [u8]);

impl Tiff<'_> {
    const HEADER: usize = 8;
    const ENTRY: usize = 12;
    const GPS_TAG: usize = 0x8825;
    /// Twice as many entries as the standard has tags for. It bounds the work for a hostile file.
    const GPS_ENTRIES: usize = 64;

    fn number(&self, at: usize, bytes: usize) -> Option<usize> {
        let digits = self.0.get(at..)?.get(..bytes)?.iter();
        let append = |number: usize, digit: &u8| (number << 8) | usize::from(*digit);
        match self.0.first_chunk()? {
            b"MM" => Some(digits.fold(0, append)),
            b"II" => Some(digits.rev().fold(0, append)),
            _ => None,
        }
    }

    /// The offsets of a directory's entries.
    fn entries(&self, directory: usize) -> impl Iterator<Item = usize> + use<> {
        let count = self.number(directory, 2).unwrap_or(0).min(self.0.len() / Self::ENTRY);
        (0..count).map(move |index| directory + 2 + index * Self::ENTRY)
    }

    /// Leaves an empty directory. `None` if there is none.
    fn clear_gps(&mut self) -> Option<()> {
        let mut main = self.entries(self.number(4, 4)?);
        let pointer = main.find(|entry| self.number(*entry, 2) == Some(Self::GPS_TAG))?;
        let directory = self.number(pointer + 8, 4)?;
        let count = self.number(directory, 2)?;
        for entry in self.entries(directory).take(Self::GPS_ENTRIES) {
            if let Some((offset, length)) = self.value_outside(entry) {
                self.zero(offset, length);
            }
        }
        self.zero(directory, 2 + count * Self::ENTRY);
        Some(())
    }

    /// The offset and length of a value that does not fit into its entry.
    fn value_outside(&self, entry: usize) -> Option<(usize, usize)> {
        let unit: usize = match self.number(entry + 2, 2)? {
            3 | 8 => 2,
            4 | 9 | 11 => 4,
            5 | 10 | 12 => 8,
            _ => 1,
        };
        let length = unit.saturating_mul(self.number(entry + 4, 4)?);
        (length > 4).then_some((self.number(entry + 8, 4)?, length))
    }

    fn zero(&mut self, offset: usize, length: usize) {
        if offset >= Self::HEADER {
            self.0.iter_mut().skip(offset).take(length).for_each(|byte| *byte = 0);
        }
    }
}

/// Blanks the values of properties such as `exif:GPSLatitude`, as attributes or as elements.
pub(super) fn clear_xmp(xml: &mut [u8]) {
    let in_name = |byte: &u8| byte.is_ascii_alphanumeric() || b":-_/".contains(byte);
    let mut at = 0;
    while at < xml.len() {
        let start = at;
        at += xml[at..].iter().take_while(|byte| in_name(byte)).count();
        if is_position(&xml[start..at]) {
            let is_element = xml[..start].ends_with(b"<");
            at += blank_value(&mut xml[at..], is_element).unwrap_or(0);
        }
        at += 1;
    }
}

fn is_position(name: &[u8]) -> bool {
    let name = String::from_utf8_lossy(name).to_ascii_lowercase();
    let Some((prefix, local)) = name.split_once(':') else { return false };
    !prefix.starts_with('/')
        && (local.starts_with("gps") || local.ends_with("latitude") || local.ends_with("longitude"))
}

/// Blanks the value that follows a name. Returns how many bytes it has searched.
fn blank_value(rest: &mut [u8], is_element: bool) -> Option<usize> {
    let (value, end) = match rest.trim_ascii_start() {
        [b'>', value @ ..] if is_element => (value, b'<'),
        [b'=', quoted @ ..] => match quoted.trim_ascii_start() {
            [quote @ (b'"' | b'\''), value @ ..] => (value, *quote),
            _ => return None,
        },
        _ => return None,
    };
    let start = rest.len() - value.len();
    let length = value.iter().take_while(|byte| **byte != end).count();
    rest[start..start + length].fill(b' ');
    Some(start + length - 1)
}

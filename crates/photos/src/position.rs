//! Removes from a photo or a video where it was taken: the GPS directory of EXIF, the coordinates
//! in XMP, and the location boxes of MP4. They are overwritten in place, so offsets and all else
//! stay, such as the orientation.

use std::io::{self, BufRead, BufReader, Cursor, Read, Seek, SeekFrom, Write};

const APP1: u8 = 0xe1;
const EXIF_START: &[u8] = b"Exif\0\0";
/// Begins both the main segment of XMP in a JPEG and its extensions.
const XMP_START: &[u8] = b"http://ns.adobe.com/";
/// Bytes of a chunk of metadata that are read into memory. No camera writes as many.
const METADATA_BYTES: u32 = 4 << 20;
/// The starts of TIFF, on which most raw formats are based, and of the variants ORF and RW2.
const TIFF_STARTS: [&[u8]; 6] = [b"II*\0", b"MM\0*", b"IIRO", b"IIRS", b"MMOR", b"IIU\0"];
/// The headers of embedded EXIF in both byte orders.
const EXIF_HEADERS: [&[u8]; 2] = [b"MM\0*\0\0\0\x08", b"II*\0\x08\0\0\0"];
const XMP_ROOT: &[u8] = b"<rdf:RDF";
const XMP_END: &[u8] = b"</rdf:RDF>";
/// How much of a file counts as EXIF after such a header.
const EXIF_BYTES: u32 = 256 << 10;
/// The length and the type of a box in MP4.
const BOX_HEADER: usize = 8;
/// Bounds the work for a hostile file. A photo or a video has a few blocks of metadata.
const BLOCKS: usize = 256;

/// The first bytes of a block of metadata. At least eight of them identify it, which are too many
/// to occur in pixels by chance.
type Signature = [u8; 12];
/// The length of a block of metadata, and the function that removes its location.
type Block = (u32, fn(&mut [u8]));

/// Removes the location from a JPEG, WebP, HEIF, TIFF or raw image, or from an MP4 or QuickTime
/// video. Leaves any other file unchanged.
pub fn remove_position(mut file: impl Read + Write + Seek) -> io::Result<()> {
    let mut start = Vec::new();
    file.rewind()?;
    Read::by_ref(&mut file).take(12).read_to_end(&mut start)?;
    file.rewind()?;
    match start[..] {
        [0xff, 0xd8, 0xff, ..] => remove_from_jpeg(&mut file)?,
        [b'R', b'I', b'F', b'F', .., b'W', b'E', b'B', b'P'] => return remove_from_webp(file),
        _ if is_container(&start) => clear_blocks(&mut file, photo_block)?,
        _ if TIFF_STARTS.iter().any(|tiff| start.starts_with(tiff)) => {
            Tiff::clear(&mut file, Tiff::clear_gps)?;
            clear_blocks(&mut file, photo_block)?;
        }
        _ => return Ok(()),
    }
    // A motion photo contains a video.
    clear_blocks(file, video_block)
}

/// Whether a file is a RAF, or consists of boxes like HEIF, CR3 and videos. Old QuickTime videos
/// have no `ftyp` box.
fn is_container(start: &[u8]) -> bool {
    start.starts_with(b"FUJIFILM")
        || start.starts_with(b"\0\0\0\x08wide")
        || matches!(start.get(4..BOX_HEADER), Some(b"ftyp" | b"moov" | b"mdat"))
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

/// Searches all of the file instead of following its structure, which differs between cameras.
fn clear_blocks(
    mut file: impl Read + Write + Seek,
    recognize: impl Fn(&Signature) -> Option<Block>,
) -> io::Result<()> {
    file.rewind()?;
    let mut reader = BufReader::new(file);
    for _ in 0..BLOCKS {
        let Some((length, clear)) = find_block(&mut reader, &recognize)? else { break };
        let start = reader.stream_position()?;
        edit(&mut reader, length, clear)?;
        reader.seek(SeekFrom::Start(start + 1))?;
    }
    Ok(())
}

/// Advances to the start of the next block.
fn find_block(
    reader: &mut BufReader<impl Read + Seek>,
    recognize: impl Fn(&Signature) -> Option<Block>,
) -> io::Result<Option<Block>> {
    // Keeps the end of each piece, because a signature can span two pieces.
    let mut unsearched = Vec::new();
    loop {
        let piece = reader.fill_buf()?;
        let length = piece.len();
        if length == 0 {
            return Ok(None);
        }
        unsearched.extend_from_slice(piece);
        reader.consume(length);
        let mut signatures = unsearched.array_windows().enumerate();
        if let Some((at, block)) = signatures.find_map(|(at, it)| Some((at, recognize(it)?))) {
            reader.seek_relative(-((unsearched.len() - at) as i64))?;
            return Ok(Some(block));
        }
        unsearched.drain(..unsearched.len().saturating_sub(size_of::<Signature>() - 1));
    }
}

fn photo_block(start: &Signature) -> Option<Block> {
    if EXIF_HEADERS.iter().any(|header| start.starts_with(header)) {
        Some((EXIF_BYTES, clear_exif))
    } else if start.starts_with(XMP_ROOT) {
        Some((METADATA_BYTES, clear_xmp_root))
    } else if start.ends_with(b"CMT4II*\0") {
        Some((EXIF_BYTES, clear_cr3_box))
    } else {
        None
    }
}

fn video_block(start: &Signature) -> Option<Block> {
    let [0, 0, 0, length, ref rest @ ..] = *start else { return None };
    match rest {
        // Android and most cameras write the first kind of box, and ffmpeg the second.
        [0xa9, b'x', b'y', b'z', 0, ..] | b"loci\0\0\0\0" => Some((length.into(), free_box)),
        // A text value. iPhones store its key elsewhere, so the text itself is checked.
        b"data\0\0\0\x01" => Some((length.into(), clear_coordinates)),
        _ => None,
    }
}

/// The box contains a TIFF whose main directory is the GPS directory.
fn clear_cr3_box(data: &mut [u8]) {
    if let Some(tiff) = data.get_mut(BOX_HEADER..) {
        Tiff::clear_slice(tiff, |tiff| {
            let main = tiff.main_directory()?;
            tiff.clear_directory(main)
        });
    }
}

/// Turns a box into padding.
fn free_box(data: &mut [u8]) {
    if let Some((header, content)) = data.split_at_mut_checked(BOX_HEADER) {
        header[4..].copy_from_slice(b"free");
        content.fill(0);
    }
}

/// Blanks the text of a `data` box if it begins as in ISO 6709, such as `+52.5200+013.4050/`.
fn clear_coordinates(data: &mut [u8]) {
    // The text follows its type and its locale.
    let Some(text @ [b'+' | b'-', ..]) = data.get_mut(BOX_HEADER + 8..) else { return };
    let digits = text[1..].iter().take_while(|byte| matches!(byte, b'0'..=b'9' | b'.')).count();
    let (latitude, rest) = text[1..].split_at(digits);
    if latitude.contains(&b'.') && matches!(rest, [b'+' | b'-', b'0'..=b'9', ..]) {
        text.fill(b' ');
    }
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
    Tiff::clear_slice(tiff, Tiff::clear_gps);
    // The thumbnail is a JPEG, which may have metadata of its own.
    if let Some(exif) = segment(tiff, EXIF_START) {
        Tiff::clear_slice(exif, Tiff::clear_gps);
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
struct Tiff<F> {
    file: F,
    length: u64,
    is_big_endian: bool,
}

impl<'a> Tiff<Cursor<&'a mut [u8]>> {
    fn clear_slice(data: &'a mut [u8], clear: impl FnOnce(&mut Self) -> io::Result<()>) {
        // I/O within a slice cannot fail.
        drop(Self::clear(Cursor::new(data), clear));
    }
}

impl<F: Read + Write + Seek> Tiff<F> {
    const HEADER: u64 = 8;
    const ENTRY: u64 = 12;
    const GPS_TAG: u64 = 0x8825;
    /// Twice as many entries as the standard has tags for. It bounds the work for a hostile file.
    const GPS_ENTRIES: usize = 64;
    /// Bounds the work for one value in the same way.
    const VALUE_BYTES: u64 = 64 << 10;

    /// Calls `clear`, unless the file does not start with a byte order.
    fn clear(mut file: F, clear: impl FnOnce(&mut Self) -> io::Result<()>) -> io::Result<()> {
        let length = file.seek(SeekFrom::End(0))?;
        let mut tiff = Self { file, length, is_big_endian: true };
        match &tiff.number(0, 2)?.to_be_bytes()[6..] {
            b"MM" => {}
            b"II" => tiff.is_big_endian = false,
            _ => return Ok(()),
        }
        clear(&mut tiff)
    }

    /// A number of at most four bytes; 0 beyond the end of the file.
    fn number(&mut self, at: u64, bytes: usize) -> io::Result<u64> {
        if at + bytes as u64 > self.length {
            return Ok(0);
        }
        let digits = &mut [0; 4][..bytes];
        self.file.seek(SeekFrom::Start(at))?;
        self.file.read_exact(digits)?;
        if !self.is_big_endian {
            digits.reverse();
        }
        Ok(digits.iter().fold(0, |number, digit| (number << 8) | u64::from(*digit)))
    }

    fn main_directory(&mut self) -> io::Result<u64> {
        self.number(4, 4)
    }

    /// The offsets of a directory's entries.
    fn entries(&mut self, directory: u64) -> io::Result<impl Iterator<Item = u64> + use<F>> {
        let count = self.number(directory, 2)?.min(self.length / Self::ENTRY);
        Ok((0..count).map(move |index| directory + 2 + index * Self::ENTRY))
    }

    /// Clears the GPS directory that the main directory points to, if any.
    fn clear_gps(&mut self) -> io::Result<()> {
        let main = self.main_directory()?;
        for entry in self.entries(main)? {
            if self.number(entry, 2)? == Self::GPS_TAG {
                let directory = self.number(entry + 8, 4)?;
                return self.clear_directory(directory);
            }
        }
        Ok(())
    }

    /// Leaves an empty directory.
    fn clear_directory(&mut self, directory: u64) -> io::Result<()> {
        let count = self.number(directory, 2)?;
        for entry in self.entries(directory)?.take(Self::GPS_ENTRIES) {
            let unit = match self.number(entry + 2, 2)? {
                3 | 8 => 2,
                4 | 9 | 11 => 4,
                5 | 10 | 12 => 8,
                _ => 1,
            };
            let length = unit * self.number(entry + 4, 4)?;
            // A shorter value is in the entry itself.
            if length > 4 {
                let offset = self.number(entry + 8, 4)?;
                self.zero(offset, length.min(Self::VALUE_BYTES))?;
            }
        }
        self.zero(directory, 2 + count * Self::ENTRY)
    }

    /// Never overwrites the header, or lengthens the file.
    fn zero(&mut self, offset: u64, length: u64) -> io::Result<()> {
        if (Self::HEADER..self.length).contains(&offset) {
            self.file.seek(SeekFrom::Start(offset))?;
            io::copy(&mut io::repeat(0).take(length.min(self.length - offset)), &mut self.file)?;
        }
        Ok(())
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

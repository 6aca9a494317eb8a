//! Tells the sender of a file that GPS locations may remain in it.
//! `assets/web/app/files/location-warning.js` has the same rules.

use flate2::read::GzDecoder;
use std::io::Read;
use std::ops::Range;

/// The bytes at the start of a file by which [`location_warning`] recognises its type.
pub const SNIFFED_BYTES: usize = 1024;

/// Archives, videos, which may have a GPS track, and photos whose metadata stays.
const ENDINGS: [&str; 28] = [
    ".zip", ".7z", ".rar", ".tar", ".tgz", ".tar.gz", ".tar.bz2", ".tar.xz", ".tar.zst", ".mp4",
    ".m4v", ".mov", ".3gp", ".mkv", ".webm", ".avi", ".mts", ".m2ts", ".wmv", ".mpg", ".flv",
    ".ogv", ".mxf", ".jxl", ".jpg.gz", ".jpeg.gz", ".png.gz", ".heic.gz",
];

/// The offset and the signature of the same types. Compressed data may be an archive.
const SIGNATURES: [(usize, &[u8]); 27] = [
    (0, b"PK\x03\x04"),
    (0, b"7z\xbc\xaf\x27\x1c"),
    (0, b"Rar!\x1a\x07"),
    (4, b"1AY&SY"),
    (0, b"\xfd7zXZ\0"),
    (0, b"\x28\xb5\x2f\xfd"),
    (0, b"\x1a\x45\xdf\xa3"),
    (8, b"AVI LIST"),
    (0, b"\x30\x26\xb2\x75"),
    (0, b"\0\0\x01\xba"),
    (0, b"FLV\x01"),
    (0, b"OggS\0"),
    (0, b"\x06\x0e\x2b\x34"),
    (0, b"!<arch>\n"),
    (0, b"\0\0\0\x0cJXL "),
    (0, b"\0\0\0\x08wide"),
    (4, b"moov"),
    (4, b"mdat"),
    (0, b"PK\x07\x08"),
    (1, b"\x2a\x4d\x18"),
    (0, b"\x04\x22\x4d\x18"),
    (0, b"\x02\x21\x4c\x18"),
    (0, b"\x5d\0\0"),
    (0, b"LZIP\x01"),
    (0, b"\x1f\x9d"),
    (0, b"\0\0\0\x0cjP  "),
    (0, b"8BPS\0"),
];

/// Signatures of photos and gzip. Inside a gzip file, these formats may keep their GPS data.
const IN_GZIP: [(usize, &[u8]); 7] = [
    (0, b"\x1f\x8b\x08"),
    (0, b"\xff\xd8\xff"),
    (0, b"\x89PNG"),
    (0, b"II*\0"),
    (0, b"MM\0*"),
    (8, b"WEBPVP8"),
    (4, b"ftyp"),
];

/// The starts of the brands of HEIC, AVIF and CR3 photos. Any other brand may be an MP4 video.
const PHOTO_BRANDS: [&[u8]; 4] = [b"hei", b"mif", b"avif", b"crx "];

const TAR_HEADER_BYTES: usize = 512;
/// The field of a tar header that has the sum of the header's bytes, in octal.
const TAR_CHECKSUM: Range<usize> = 148..156;

/// The warning for the sender of a file with this name and beginning, if it needs one.
pub fn location_warning(name: &str, beginning: &[u8]) -> Option<String> {
    let lowercase = name.to_ascii_lowercase();
    let mut unpacked = Vec::new();
    // This fails at the end of `beginning`, or at once if it is not gzip.
    drop(GzDecoder::new(beginning).take(SNIFFED_BYTES as u64).read_to_end(&mut unpacked));
    let may_keep = ENDINGS.iter().any(|ending| lowercase.ends_with(ending))
        || type_may_keep_location(beginning)
        || type_may_keep_location(&unpacked)
        || IN_GZIP.iter().any(|(at, signature)| has_at(&unpacked, *at, signature));
    may_keep.then(|| format!("GPS data may remain in {name}: delete the message if that matters"))
}

fn has_at(bytes: &[u8], at: usize, part: &[u8]) -> bool {
    bytes.get(at..).is_some_and(|rest| rest.starts_with(part))
}

/// The oldest tar format has no signature, but all formats have the same checksum.
fn is_tar(bytes: &[u8]) -> bool {
    let Some(header) = bytes.get(..TAR_HEADER_BYTES) else { return false };
    let mut header = header.to_vec();
    let field = String::from_utf8_lossy(&header[TAR_CHECKSUM]);
    let stated = u32::from_str_radix(field.trim_matches([' ', '\0']), 8);
    header[TAR_CHECKSUM].fill(b' ');
    stated == Ok(header.into_iter().map(u32::from).sum())
}

fn type_may_keep_location(bytes: &[u8]) -> bool {
    let has = |at: usize, part: &[u8]| has_at(bytes, at, part);
    // Each packet of an MPEG transport stream starts with this byte.
    let has_packets = |first: usize, size: usize| (0..5).all(|n| has(first + n * size, b"\x47"));
    SIGNATURES.iter().any(|(at, signature)| has(*at, signature))
        || is_tar(bytes)
        || has(0, b"GIF8") && (0..bytes.len()).any(|at| has(at, b"XMP DataXMP"))
        || has(4, b"ftyp") && !PHOTO_BRANDS.iter().any(|brand| has(8, brand))
        || (has_packets(0, 188) || has_packets(4, 192)) && bytes.contains(&0)
}

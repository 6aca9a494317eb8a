//! Tells the sender of a file that GPS locations may remain in it. `mayKeepLocation` in
//! `assets/web/app/files/position.js` has the same endings.

use flate2::read::GzDecoder;
use std::io::Read;

/// The bytes at the start of a file by which [`location_warning`] recognises its type.
pub const SNIFFED_BYTES: usize = 1024;

/// Archives, videos, which may have a GPS track, and photos whose metadata stays.
const ENDINGS: [&str; 28] = [
    ".zip", ".7z", ".rar", ".tar", ".tgz", ".tar.gz", ".tar.bz2", ".tar.xz", ".tar.zst", ".mp4",
    ".m4v", ".mov", ".3gp", ".mkv", ".webm", ".avi", ".mts", ".m2ts", ".wmv", ".mpg", ".flv",
    ".ogv", ".mxf", ".jxl", ".jpg.gz", ".jpeg.gz", ".png.gz", ".heic.gz",
];

/// The offset and the signature of the same types. Compressed data may be an archive.
const SIGNATURES: [(usize, &[u8]); 18] = [
    (0, b"PK\x03\x04"),
    (0, b"7z\xbc\xaf\x27\x1c"),
    (0, b"Rar!\x1a\x07"),
    (257, b"ustar\0"),
    (257, b"ustar  \0"),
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
    (4, b"ftypqt  "),
];

/// Photos, whose location is not removed if they are compressed.
const PHOTOS: [(usize, &[u8]); 6] = [
    (0, b"\xff\xd8\xff"),
    (0, b"\x89PNG"),
    (0, b"II*\0"),
    (0, b"MM\0*"),
    (8, b"WEBPVP8"),
    (4, b"ftyp"),
];

/// The starts of the brands of MP4 videos. Photos such as HEIC have the same container.
const VIDEO_BRANDS: [&[u8]; 6] = [b"iso", b"mp4", b"M4V", b"3g", b"avc", b"XAVC"];

/// The warning for the sender of a file with this name and beginning, if it needs one.
pub fn location_warning(name: &str, beginning: &[u8]) -> Option<String> {
    let lowercase = name.to_ascii_lowercase();
    let mut unpacked = Vec::new();
    // This fails at the end of `beginning`, or at once if it is not gzip.
    drop(GzDecoder::new(beginning).take(SNIFFED_BYTES as u64).read_to_end(&mut unpacked));
    let may_keep = ENDINGS.iter().any(|ending| lowercase.ends_with(ending))
        || is_archive_or_video(beginning)
        || is_archive_or_video(&unpacked)
        || PHOTOS.iter().any(|(at, signature)| has_at(&unpacked, *at, signature));
    may_keep.then(|| format!("GPS data may remain in {name}: delete the message if that matters"))
}

fn has_at(bytes: &[u8], at: usize, part: &[u8]) -> bool {
    bytes.get(at..).is_some_and(|rest| rest.starts_with(part))
}

fn is_archive_or_video(bytes: &[u8]) -> bool {
    let has = |at: usize, part: &[u8]| has_at(bytes, at, part);
    // Each packet of an MPEG transport stream starts with this byte.
    let has_packets = |first: usize, size: usize| (0..5).all(|n| has(first + n * size, b"\x47"));
    SIGNATURES.iter().any(|(at, signature)| has(*at, signature))
        || has(4, b"ftyp") && VIDEO_BRANDS.iter().any(|brand| has(8, brand))
        || (has_packets(0, 188) || has_packets(4, 192)) && bytes.contains(&0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use flate2::Compression;
    use flate2::read::GzEncoder;

    fn gzip(content: &[u8]) -> Vec<u8> {
        let mut packed = Vec::new();
        GzEncoder::new(content, Compression::none()).read_to_end(&mut packed).unwrap();
        packed.truncate(SNIFFED_BYTES);
        packed
    }

    #[test]
    fn the_content_counts_if_the_name_says_nothing() {
        let tar = [&[0; 257][..], b"ustar  \0", &[0; 9000]].concat();
        let stream = [&b"\x47"[..], &[0; 187]].concat().repeat(5);
        let log = b"G".repeat(9000);
        let warned =
            [b"\x1a\x45\xdf\xa3\x01", &b"\0\0\0\x20ftypisom"[..], &stream, &tar, &gzip(&tar)];
        for content in warned.into_iter().chain([&gzip(b"\xff\xd8\xff\xe1")[..]]) {
            assert!(location_warning("stdin", content).is_some(), "{content:?}");
        }
        for content in [b"", &b"\0\0\0\x18ftypheic"[..], b"\xff\xd8\xff\xe1", &log, &gzip(&log)] {
            assert_eq!(location_warning("stdin", content), None);
        }
    }
}

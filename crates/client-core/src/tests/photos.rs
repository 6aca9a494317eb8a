//! Tests what is sent of an image.

use super::for_seeds;
use crate::NewFile;
use crate::files::Spool;
use flate2::Compression;
use flate2::read::{GzEncoder, ZlibEncoder};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use rustchat_chat::files::FileInfo;
use rustchat_photos::{SNIFFED_BYTES, location_warning};
use std::io::Read;
use std::sync::Arc;
use tokio_util::sync::CancellationToken;

const LATITUDE: &[u8; 24] = b"three rational numbers..";

/// The copy that would be uploaded.
fn sent(content: &[u8]) -> (FileInfo, Vec<u8>) {
    let spool = Arc::new(Spool::open(None, std::iter::empty()));
    let file = NewFile::from_bytes("photo", content.to_vec());
    let copied = file.copy_into(&spool, &CancellationToken::new()).unwrap();
    let copy = spool.read(copied.draft.upload, 0..copied.info.size).unwrap();
    assert_eq!(copied.info.sha256, ring::digest::digest(&ring::digest::SHA256, &copy).as_ref());
    (copied.info, copy.into())
}

/// EXIF with an orientation, and with a GPS directory that has a latitude or is zeroed.
fn exif(is_big_endian: bool, has_position: bool) -> Vec<u8> {
    let short = |n: u16| if is_big_endian { n.to_be_bytes() } else { n.to_le_bytes() }.to_vec();
    let long = |n: u32| if is_big_endian { n.to_be_bytes() } else { n.to_le_bytes() }.to_vec();
    let entry = |tag, kind, count, value| [short(tag), short(kind), long(count), value].concat();
    let order = if is_big_endian { b"MM" } else { b"II" }.to_vec();
    let orientation = entry(0x112, 3, 1, [short(6), short(0)].concat());
    let main = [short(2), orientation, entry(0x8825, 4, 1, long(38)), long(0)].concat();
    let north = entry(1, 2, 2, b"N\0\0\0".to_vec());
    let mut gps = [short(2), north, entry(2, 5, 3, long(68)), long(0), LATITUDE.into()].concat();
    if !has_position {
        gps.fill(0);
    }
    [order, short(42), long(8), main, gps].concat()
}

fn xmp(has_position: bool) -> Vec<u8> {
    let at = if has_position { "52,31N" } else { "      " };
    let attributes =
        format!("exif:GPSLatitude=\"{at}\" tiff:Orientation='6' dji:Longitude = '{at}'");
    format!("<rdf:D {attributes}><exif:GPSLongitude>{at}</exif:GPSLongitude>kept</rdf:D>").into()
}

/// JPEG, PNG and WebP of 3 × 2 pixels, without the pixels.
fn photos(has_position: bool) -> [Vec<u8>; 3] {
    let segment = |marker: u8, parts: &[&[u8]]| {
        let data = parts.concat();
        [&[0xff, marker][..], &(data.len() as u16 + 2).to_be_bytes(), &data].concat()
    };
    let jpeg = |is_big_endian| {
        let exif = segment(0xe1, &[b"Exif\0\0", &exif(is_big_endian, has_position)]);
        let xmp = segment(0xe1, &[b"http://ns.adobe.com/xap/1.0/\0", &xmp(has_position)]);
        let frame = segment(0xc0, &[&[8, 0, 2, 0, 3, 1, 1, 0x11, 0]]);
        [vec![0xff, 0xd8], exif, xmp, frame, vec![0xff, 0xd9]].concat()
    };
    let chunk = |parts: &[&[u8]]| {
        let data = parts.concat();
        let checksum = crc32fast::hash(&data).to_be_bytes();
        [&(data.len() as u32 - 4).to_be_bytes()[..], &data, &checksum].concat()
    };
    let png = [
        b"\x89PNG\r\n\x1a\n".to_vec(),
        chunk(&[b"IHDR", &[0, 0, 0, 3, 0, 0, 0, 2, 8, 0, 0, 0, 0]]),
        chunk(&[b"eXIf", &exif(true, has_position)]),
        chunk(&[b"iTXt", b"XML:com.adobe.xmp\0\0\0\0\0", &xmp(has_position)]),
        chunk(&[b"IEND"]),
    ];
    let riff = |kind: &[u8], data: &[u8]| {
        [kind, &(data.len() as u32).to_le_bytes(), data, &[0][..data.len() % 2]].concat()
    };
    let webp = [
        b"WEBP".to_vec(),
        riff(b"VP8X", &[12, 0, 0, 0, 2, 0, 0, 1, 0, 0]),
        riff(b"ODD ", b"1"),
        riff(b"EXIF", &exif(false, has_position)),
        riff(b"XMP ", &xmp(has_position)),
    ];
    // Phones append a second image.
    [[jpeg(true), jpeg(false)].concat(), png.concat(), riff(b"RIFF", &webp.concat())]
}

#[test]
fn a_photo_loses_its_position_and_nothing_else() {
    for (photo, expected) in photos(true).iter().zip(photos(false)) {
        let (info, copy) = sent(photo);
        assert_eq!((info.width, info.height), (3, 2));
        assert_eq!(copy, expected);
        assert_eq!(sent(&expected).1, expected);
    }
}

#[test]
fn a_heif_image_loses_its_position_and_nothing_else() {
    let file = |brand: &str, is_big_endian, has_position| {
        let pixels = b"pixels that look like exif:GPSLatitude='52'".to_vec();
        let xmp = [b"<rdf:RDF>".to_vec(), xmp(has_position), b"</rdf:RDF>".to_vec()].concat();
        let start = format!("\0\0\0\x0cftyp{brand}").into_bytes();
        [start, pixels.clone(), exif(is_big_endian, has_position), xmp, pixels].concat()
    };
    for (brand, is_big_endian) in [("heic", true), ("avif", false)] {
        assert_eq!(sent(&file(brand, is_big_endian, true)).1, file(brand, is_big_endian, false));
    }
}

const MEDIA: &str = include_str!("../../../../tests/shared/media.json");

/// A file of parts as in `tests/shared/media.json`: side 0 is given, and side 1 is sent.
fn file_of(parts: &[String], side: usize) -> Vec<u8> {
    let bytes = |part: &str| match (part.strip_prefix('\''), part.strip_prefix('*')) {
        (Some(text), _) => text.as_bytes().to_vec(),
        (_, Some(count)) => vec![0; count.parse().unwrap()],
        _ => hex::decode(part.replace(' ', "")).unwrap(),
    };
    parts.iter().flat_map(|part| bytes(part.split('|').nth(side).unwrap_or(part))).collect()
}

/// The name of each case in `tests/shared/media.json`, its file, and what is sent of it.
fn media() -> Vec<(String, [Vec<u8>; 2])> {
    let mut shared: serde_json::Value = serde_json::from_str(MEDIA).unwrap();
    let cases: Vec<(String, Vec<String>)> = serde_json::from_value(shared["cases"].take()).unwrap();
    cases
        .into_iter()
        .map(|(name, parts)| (name, [0, 1].map(|side| file_of(&parts, side))))
        .collect()
}

#[test]
fn raw_photos_and_videos_lose_their_position_and_nothing_else() {
    for (name, [given, expected]) in media() {
        assert!(sent(&given).1 == expected, "{name}");
    }
}

/// A JPEG of parts as in `tests/shared/jpeg.json`.
fn jpeg_of(parts: &[String], has_position: bool) -> Vec<u8> {
    let shown = |text: &str, blank: &str| -> String {
        let pieces = text.split(['[', ']']).enumerate().map(|(at, piece)| {
            if has_position || at.is_multiple_of(2) {
                piece.to_owned()
            } else {
                blank.repeat(piece.len())
            }
        });
        pieces.collect()
    };
    let bytes = |digits: &str| hex::decode(shown(&digits.replace(' ', ""), "0")).unwrap();
    let mut jpeg = vec![0xff, 0xd8];
    for part in parts.iter().map(String::as_str).chain(["ffd9"]) {
        let mut fields = part.split('|');
        jpeg.extend(bytes(fields.next().unwrap()));
        if let Some(text) = fields.next() {
            let data = [shown(text, " ").into_bytes(), bytes(fields.next().unwrap_or(""))].concat();
            jpeg.extend((data.len() as u16 + 2).to_be_bytes());
            jpeg.extend(data);
        }
    }
    jpeg
}

#[test]
fn no_segment_of_a_jpeg_keeps_a_position() {
    let shared = include_str!("../../../../tests/shared/jpeg.json");
    let mut shared: serde_json::Value = serde_json::from_str(shared).unwrap();
    let cases: Vec<(String, Vec<String>)> = serde_json::from_value(shared["cases"].take()).unwrap();
    for (name, parts) in cases {
        assert_eq!(sent(&jpeg_of(&parts, true)).1, jpeg_of(&parts, false), "{name}");
    }
}

/// A PNG of chunks as in `tests/shared/png.json`.
fn png_of(chunks: &[String]) -> Vec<u8> {
    let mut png = b"\x89PNG\r\n\x1a\n".to_vec();
    for chunk in chunks.iter().map(String::as_str).chain(["IEND"]) {
        let mut parts = chunk.split('|');
        let mut body = parts.next().unwrap().as_bytes().to_vec();
        if let Some(text) = parts.next() {
            let text = text.repeat(parts.next().map_or(1, |times| times.parse().unwrap()));
            ZlibEncoder::new(text.as_bytes(), Compression::fast()).read_to_end(&mut body).unwrap();
        }
        png.extend((body.len() as u32 - 4).to_be_bytes());
        png.extend(&body);
        png.extend(crc32fast::hash(&body).to_be_bytes());
    }
    png
}

#[test]
fn no_text_chunk_of_a_png_keeps_a_position() {
    let shared = include_str!("../../../../tests/shared/png.json");
    let mut shared: serde_json::Value = serde_json::from_str(shared).unwrap();
    let cases: Vec<(String, Vec<String>, Option<Vec<String>>)> =
        serde_json::from_value(shared["cases"].take()).unwrap();
    for (name, given, expected) in cases {
        assert_eq!(sent(&png_of(&given)).1, png_of(&expected.unwrap_or(given)), "{name}");
    }
}

#[test]
fn other_files_stay_as_they_are_even_with_a_photo_inside() {
    let archive = [b"an archive: ".to_vec(), photos(true).concat()].concat();
    let svg = b"<svg width='3' height='2' exif:GPSLatitude='52'/>".to_vec();
    for content in [archive, svg, vec![0xff]] {
        let (info, copy) = sent(&content);
        assert_eq!((info.width, info.height), (0, 0));
        assert_eq!(copy, content);
    }
}

#[test]
fn a_damaged_image_is_sent() {
    let media = media().into_iter().map(|(_, [given, _])| given).filter(|file| file.len() < 1000);
    let files: Vec<_> = media.chain(photos(true)).collect();
    for_seeds(3000, |seed| {
        let mut rng = StdRng::seed_from_u64(seed);
        let mut photo = files[seed as usize % files.len()].clone();
        for _ in 0..rng.random_range(1..8) {
            let at = rng.random_range(0..photo.len());
            photo[at] = [0, 0xff, rng.random()][rng.random_range(0..3)];
        }
        if rng.random() {
            photo.truncate(rng.random_range(1..photo.len()));
        }
        let size = sent(&photo).1.len();
        // A PNG loses the metadata that cannot be checked.
        assert!(size == photo.len() || size < photo.len() && photo.starts_with(b"\x89PNG"));
    });
}

#[test]
fn senders_are_warned_of_files_that_may_keep_a_location() {
    let shared: serde_json::Value = serde_json::from_str(MEDIA).unwrap();
    for (list, is_warned) in [("may_keep_location", true), ("no_warning", false)] {
        for name in shared[list].as_array().unwrap() {
            assert_eq!(
                location_warning(name.as_str().unwrap(), &[]).is_some(),
                is_warned,
                "{name}"
            );
        }
    }
}

#[test]
fn the_content_counts_if_the_name_says_nothing() {
    let is_warned = |content: &[u8]| {
        location_warning("stdin", &content[..content.len().min(SNIFFED_BYTES)]).is_some()
    };
    let mut shared: serde_json::Value = serde_json::from_str(MEDIA).unwrap();
    let contents: Vec<(String, String, Vec<String>)> =
        serde_json::from_value(shared["contents"].take()).unwrap();
    for (name, warned, parts) in contents {
        let content = file_of(&parts, 0);
        assert_eq!(is_warned(&content), warned == "always", "{name}");
        for level in [Compression::none(), Compression::best()] {
            let mut packed = Vec::new();
            GzEncoder::new(&content[..], level).read_to_end(&mut packed).unwrap();
            assert_eq!(is_warned(&packed), warned != "never", "{name} in gzip");
        }
    }
}

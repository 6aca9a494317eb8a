//! Attached files: their contents, their copies, and the limits for files.

use super::{Hooked, SOON, request, warning};
use crate::harness::{Cluster, wait_until};
use flate2::Compression;
use flate2::read::ZlibEncoder;
use std::io::Read;

/// Each request has a boundary of its own, as with curl. The text comes last.
fn attach(hooked: &Hooked, node_id: u32, text: &str, name: &str, content: &[u8]) {
    let delimiter = format!("--{}", rand::random::<u64>());
    let part = format!("{delimiter}\r\nContent-Disposition: form-data; name=");
    let before = format!("{part}file; filename=\"{name}\"\r\n\r\n");
    let after = format!("\r\n{part}text\r\n\r\n{text}\r\n{delimiter}--\r\n");
    let body = [before.as_bytes(), content, after.as_bytes()].concat();
    let line = format!("POST {}?window=600", hooked.path);
    let answer = wait_until(4 * SOON, "the post is taken", || {
        request(hooked.address(node_id), &line, "", &body).ok().filter(|answer| answer.0 != 503)
    });
    assert_eq!(answer, (200, "ok".to_owned()));
}

fn binary(bytes: usize) -> Vec<u8> {
    let pattern: Vec<u8> = (0..251).collect();
    pattern.repeat(bytes / pattern.len())
}

#[test]
#[ignore = "slow: tests/all"]
fn a_file_that_is_sent_to_all_servers_appears_once_and_needs_its_space_once() {
    let hooked = &Hooked::start(Cluster::of(3));
    hooked.cluster.done(&["retention", "set", "--files-size", "6MiB"]);
    // More than is kept in memory.
    let dump = &binary(4400 << 10);
    std::thread::scope(|scope| {
        for id in 1..=3 {
            scope.spawn(move || attach(hooked, id, "crashed", "core", dump));
        }
    });
    attach(hooked, 2, "crashed", "core", dump);
    let log = format!("posting to {}\ndone", hooked.path);
    for (id, text) in [(1, "down"), (2, "down"), (3, "up"), (1, "down")] {
        attach(hooked, id, text, "job.log", log.as_bytes());
    }
    let texts = hooked.texts(1);
    let beginnings: Vec<_> = texts.iter().map(|text| text.split(',').next().unwrap()).collect();
    let file = "[file: job.log";
    assert_eq!(beginnings, ["crashed", "[file: core", "down", file, "up", file, "down", file]);
    let messages = hooked.reader.messages();
    let alice = hooked.cluster.person("alice");
    assert!(alice.fetch_file(&messages[1].id) == *dump);
    let masked = String::from_utf8(alice.fetch_file(&messages[3].id)).unwrap();
    assert!(masked.contains("[secret]") && masked.ends_with("\ndone"), "{masked}");
}

#[test]
#[ignore = "slow: tests/all"]
fn the_text_arrives_when_its_file_does_not_fit() {
    let hooked = Hooked::start(Cluster::of(1));
    hooked.cluster.done(&["retention", "set", "--file-size", "1MiB", "--files-size", "1MiB"]);
    let line = format!("POST {}?filename=heap+dump", hooked.path);
    for _ in 0..2 {
        assert_eq!(request(hooked.address(1), &line, "", binary(600 << 10)).unwrap().0, 200);
    }
    attach(&hooked, 1, "large", "core", &binary(6 << 20));
    attach(&hooked, 1, "full", "core", &binary(600 << 10));
    let [raw, large, full, note] = hooked.texts(1).try_into().unwrap();
    assert!(raw.starts_with("[file: heap dump, "), "{raw}");
    assert!(large.starts_with("large\n(core, ") && large.contains("at most 1 MiB"), "{large}");
    assert!(full == "full" && note.contains("all files together may have 1 MiB"), "{note}");
}

/// A PNG, a JPEG, a WebP and a HEIC with a latitude, or as they are stored without it. The PNG's
/// metadata is compressed, so that the file grows.
fn photos(has_location: bool) -> [Vec<u8>; 4] {
    let latitude = if has_location { "52,31N" } else { "      " };
    let padding = " ".repeat(500);
    let xmp = format!("<rdf:RDF exif:GPSLatitude='{latitude}'>{padding}</rdf:RDF>").into_bytes();
    let mut text = [b"tEXtxmp\0", &xmp[..]].concat();
    if has_location {
        text = b"zTXtxmp\0\0".to_vec();
        ZlibEncoder::new(&xmp[..], Compression::default()).read_to_end(&mut text).unwrap();
    }
    let length = (text.len() as u32 - 4).to_be_bytes();
    let checksum = crc32fast::hash(&text).to_be_bytes();
    let segment = [b"http://ns.adobe.com/xap/1.0/\0", &xmp[..]].concat();
    [
        [&b"\x89PNG\r\n\x1a\n"[..], &length, &text, &checksum].concat(),
        [&b"\xff\xd8\xff\xe1"[..], &(segment.len() as u16 + 2).to_be_bytes(), &segment].concat(),
        [&b"RIFF\0\0\0\0WEBPXMP "[..], &(xmp.len() as u32).to_le_bytes(), &xmp].concat(),
        [b"\0\0\0\x0cftypheic", &xmp[..]].concat(),
    ]
}

#[test]
#[ignore = "slow: tests/all"]
fn photos_lose_their_gps_location_and_other_files_stay_unchanged() {
    let hooked = Hooked::start(Cluster::of(1));
    let mut expected = Vec::new();
    // The second body is more than is kept in memory.
    for bytes in [1000, 4400 << 10] {
        let other = [binary(bytes), photos(true).concat()].concat();
        let mut body = Vec::new();
        for (index, file) in photos(true).iter().chain([&other]).enumerate() {
            let head =
                format!("--b\r\nContent-Disposition: form-data; name=f; filename=\"{index}\"");
            body.extend([head.as_bytes(), b"\r\n\r\n", file, b"\r\n"].concat());
        }
        body.extend(b"--b--\r\n");
        let answer = request(hooked.address(1), &format!("POST {}", hooked.path), "", &body);
        assert_eq!(answer.unwrap(), (200, "ok".to_owned()));
        expected.extend(photos(false).into_iter().chain([other]));
    }
    let texts = hooked.texts(1);
    let mut files = hooked.reader.messages();
    files.retain(|message| message.text.starts_with("[file: "));
    assert_eq!(files.len(), expected.len(), "{texts:?}");
    let alice = hooked.cluster.person("alice");
    for (file, expected) in files.iter().zip(expected) {
        assert!(alice.fetch_file(&file.id) == expected, "{}", file.text);
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn the_sender_of_an_archive_is_warned_of_gps_data() {
    let hooked = Hooked::start(Cluster::of(1));
    let warning_for = |name: &str| {
        let head = format!("Content-Disposition: form-data; name=f; filename=\"{name}\"");
        warning(
            hooked.address(1),
            &hooked.path,
            &format!("--b\r\n{head}\r\n\r\n{name}\r\n--b--\r\n"),
        )
    };
    assert_eq!(warning_for("db.log"), "");
    assert!(warning_for("trip.zip").starts_with("GPS data may remain in trip.zip"));
    let unnamed =
        warning(hooked.address(1), &hooked.path, &format!("PK\x03\x04{}", "\0".repeat(99)));
    assert!(unnamed.starts_with("GPS data may remain in file.zip"), "{unnamed}");
    let video = warning(hooked.address(1), &hooked.path, &format!("FLV\x01{}", "\0".repeat(99)));
    assert!(video.starts_with("GPS data may remain in file.bin"), "{video}");
}

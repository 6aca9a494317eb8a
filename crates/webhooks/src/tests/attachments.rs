//! Files in multipart bodies, in JSON, and as the whole body.

use super::{TOKEN, request};
use crate::attachments::Separator;
use crate::secret::redact_bytes;
use crate::{Layout, Post, Request, read};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use rand::RngExt;
use rustchat_chat::scripts::seeds;

const LIMIT: usize = 40 * 1024;
const FILE: &str = r#"name="files[0]"; filename="a; b.png""#;

fn with_files(body: impl AsRef<[u8]>) -> Request {
    Request { largest_file: LIMIT as u64, ..request(body) }
}

fn multipart(parts: &[(&str, &[u8])]) -> Vec<u8> {
    let mut body = Vec::new();
    for (names, content) in parts {
        let head = format!("--edge\r\nContent-Disposition: form-data; {names}\r\n\r\n");
        body.extend([head.as_bytes(), content, b"\r\n"].concat());
    }
    [&body[..], b"--edge--\r\n"].concat()
}

/// The text `down` and a file, as Discord's libraries and as Apprise send them.
fn bodies(content: &[u8]) -> [Vec<u8>; 2] {
    let payload = br#"{"content":"down","attachments":[{"id":0,"filename":"a; b.png"}]}"#;
    let base64 = STANDARD.encode(content).replace('/', "\\/").replace('+', "\\u002B");
    let file = format!(r#"{{"base64" : "{base64}","filename":"a; b.png"}}"#);
    let json = format!(r#"{{"attachments":[{file}],"message":"down"}}"#);
    [multipart(&[(FILE, content), ("name=payload_json", payload)]), json.into()]
}

fn files(post: &Post) -> Vec<(&str, &[u8])> {
    let content = |start, size| &post.contents[start as usize..][..size as usize];
    post.attachments.iter().map(|it| (it.name.as_str(), content(it.start, it.size))).collect()
}

#[test]
fn a_file_is_separated_in_whatever_pieces_it_arrives() {
    seeds(10, |rng| {
        let mut content = vec![0; rng.random_range(0..LIMIT - 9)];
        rng.fill(&mut content[..]);
        content.extend(b"\r\n--edg\r\n");
        for body in bodies(&content) {
            let request = with_files(&body);
            let whole = read(&request).unwrap();
            assert_eq!(whole.texts, ["down"]);
            assert!(files(&whole) == [("a; b.png", &content[..])]);

            let mut separator = Separator::of(&request).unwrap();
            body.chunks(rng.random_range(1..30)).for_each(|piece| separator.push(piece));
            let (remaining, contents) = separator.finish(&request);
            assert!(Post { contents, key: whole.key, ..read(&remaining).unwrap() } == whole);

            let listed = read(&Request { layout: Layout::List, ..request }).unwrap();
            assert!(listed.attachments.is_empty() && listed.key == whole.key);
        }
    });
}

#[test]
fn a_file_that_cannot_be_posted_leaves_the_text_and_a_note() {
    let text = ("name=text", &b"down"[..]);
    let cut = multipart(&[text, (FILE, &[1; 100])]);
    let [large_part, large_json] = bodies(&[1; LIMIT + 1]);
    let damaged = br#"{"message":"down","attachments":[{"base64":"!"}]}"#;
    for (body, note, count) in [
        (large_part, "at most 40 KiB", 0),
        (large_json, "at most 40 KiB", 0),
        (cut[..cut.len() - 50].to_vec(), "cut or damaged", 0),
        (damaged.to_vec(), "cut or damaged", 0),
        (multipart(&[text, (FILE, b""), ("name=blank", b"")]), "empty", 0),
        (multipart(&[vec![(FILE, &b"a"[..]); 30], vec![text]].concat()), "first 20", 20),
    ] {
        let post = read(&with_files(body)).unwrap();
        assert!(post.texts[0].starts_with("down\n(") && post.texts[0].contains(note), "{post:?}");
        assert_eq!(post.attachments.len(), count);
    }
}

#[test]
fn memory_does_not_grow_with_a_file() {
    let request = Request { largest_file: 1 << 30, ..request(multipart(&[(FILE, b"")])) };
    let mut separator = Separator::of(&request).unwrap();
    separator.push(request.body.strip_suffix(b"--edge--\r\n").unwrap());
    let cost = allocation_counter::measure(|| {
        for _ in 0..100 {
            separator.push(&[0; 1 << 16]);
            assert!(!separator.take_contents().is_empty());
        }
    });
    assert!(cost.bytes_max < 1 << 19, "{cost:?}");
}

#[test]
fn a_preamble_and_an_epilogue_are_not_shown() {
    let parts = multipart(&[("name=text; filename=text.txt", b"down"), (FILE, b"log")]);
    let body = [&b"preamble\r\n"[..], &parts, b"epilogue"].concat();
    let content_type = "multipart/form-data; boundary=\"edge\"".to_owned();
    let post = read(&Request { content_type, ..with_files(body) }).unwrap();
    assert_eq!(post.texts, ["down\nfilename: text.txt"]);
    assert_eq!(files(&post), [("a; b.png", &b"log"[..])]);
}

#[test]
fn only_a_binary_body_is_a_file() {
    for (body, name) in [(&b"%PDF-1.7 a"[..], "file.pdf"), (b"\x01\xfe\x02\0", "file.bin")] {
        let post = read(&with_files(body)).unwrap();
        assert!(post.texts.is_empty());
        assert_eq!(files(&post), [(name, body)]);
    }
    for text in [&b"caf\xe9"[..], b"a\0b", b"\x1b[1mup", b"\xff\xfeu\0p\0", b"--a\r\nb\r\n\r\nc"] {
        assert_eq!(read(&with_files(text)), read(&request(text)));
    }
}

#[test]
fn names_decide_whether_a_text_is_a_file() {
    let value = read(&with_files(multipart(&[("name=state; filename=state", b"down")]))).unwrap();
    assert!(value.attachments.is_empty() && value.texts[0].starts_with("[DOWN]"), "{value:?}");
    let named = read(&Request { file_name: "a.log".to_owned(), ..with_files("up") }).unwrap();
    assert_eq!(files(&named), [("a.log", &b"up"[..])]);
}

#[test]
fn a_file_in_utf_16_stays_readable_without_its_token() {
    let wide = |word: &str| -> Vec<u8> {
        format!("\u{feff}é {word} é").encode_utf16().flat_map(u16::to_le_bytes).collect()
    };
    assert_eq!(redact_bytes(&wide(TOKEN), &wide(""), TOKEN), wide("[secret]"));
}

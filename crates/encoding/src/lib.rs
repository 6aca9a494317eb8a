//! Guesses the encoding of a file that does not declare one.
//!
//! Start at [`guess`]. [`decode_log`] also reads files that mix encodings.

mod parts;
mod utf_16;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};
use parts::wide_parts;
use utf_16::{SAMPLE, utf_16};

/// The most likely encoding. It is UTF-8 only with its byte order mark, or if all bytes are valid.
pub fn guess(bytes: &[u8]) -> &'static Encoding {
    match Encoding::for_bom(bytes).map(|(marked, _)| marked).or_else(|| utf_16(bytes)) {
        Some(encoding) => encoding,
        None if str::from_utf8(bytes).is_ok() => UTF_8,
        None => legacy(lines(bytes).filter(|line| !line.is_ascii())),
    }
}

/// Decodes a log. Several programs may have written it, so lines in other encodings may stand
/// between those in the returned one.
pub fn decode_log(bytes: &[u8]) -> (String, &'static Encoding) {
    let marked = Encoding::for_bom(bytes).map(|(marked, _)| marked);
    let wide = wide_parts(bytes, marked.or_else(|| utf_16(bytes)) == Some(UTF_16LE));
    if wide.is_empty() || marked == Some(UTF_16BE) {
        return decode_part(bytes);
    }
    let mut text = String::with_capacity(bytes.len());
    let mut at = 0;
    for part in wide {
        text.push_str(&decode_part(&bytes[at..part.start]).0);
        at = part.end;
        text.push_str(&UTF_16LE.decode_with_bom_removal(&bytes[part]).0);
    }
    text.push_str(&decode_part(&bytes[at..]).0);
    (text, UTF_16LE)
}

/// Decodes text in one encoding, or in UTF-8 and one legacy encoding.
fn decode_part(bytes: &[u8]) -> (String, &'static Encoding) {
    let whole = |encoding: &'static Encoding| (encoding.decode(bytes).0.into_owned(), encoding);
    let guessed = guess(bytes);
    if [UTF_8, UTF_16LE, UTF_16BE].contains(&guessed) {
        return whole(guessed);
    }
    let beyond_ascii = lines(bytes).filter(|line| !line.is_ascii());
    let others = beyond_ascii.clone().filter(|line| !is_mostly_utf_8(line));
    let other_count = others.clone().count();
    // In the encodings of East Asia, some short lines are valid UTF-8 by chance.
    if !guessed.is_single_byte() && other_count > beyond_ascii.count() / 2 {
        return whole(guessed);
    }
    let encoding = if other_count == 0 { UTF_8 } else { legacy(others) };
    let mut text = String::with_capacity(bytes.len());
    for line in lines(bytes) {
        if is_mostly_utf_8(line) {
            push_utf_8(&mut text, line);
        } else {
            text.push_str(&encoding.decode_without_bom_handling(line).0);
        }
    }
    (text, encoding)
}

fn lines(bytes: &[u8]) -> impl Iterator<Item = &[u8]> + Clone {
    bytes.split_inclusive(|byte| *byte == b'\n')
}

fn legacy<'a>(lines: impl Iterator<Item = &'a [u8]>) -> &'static Encoding {
    let sample = lines.flatten().copied().filter(|byte| *byte != 0);
    let sample: Vec<u8> = sample.take(SAMPLE).collect();
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Allow);
    detector.feed(&sample, sample.len() < SAMPLE);
    detector.guess(None, Utf8Detection::Deny)
}

fn is_mostly_utf_8(line: &[u8]) -> bool {
    let invalid = line.utf8_chunks().filter(|chunk| !chunk.invalid().is_empty()).count();
    let valid = line.utf8_chunks().flat_map(|chunk| chunk.valid().chars());
    invalid == 0 || valid.filter(|c| !c.is_ascii()).count() >= invalid
}

/// A single invalid byte is most often a letter of Latin-1, and several are a cut character.
fn push_utf_8(text: &mut String, line: &[u8]) {
    for chunk in line.utf8_chunks() {
        text.push_str(chunk.valid());
        match chunk.invalid() {
            [] => {}
            byte @ [_] => text.push_str(&WINDOWS_1252.decode_without_bom_handling(byte).0),
            _ => text.push(char::REPLACEMENT_CHARACTER),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use encoding_rs::{EUC_KR, GBK, KOI8_R, SHIFT_JIS, WINDOWS_1250, WINDOWS_1251};

    #[test]
    fn a_text_is_read_in_its_legacy_encoding_and_in_each_form_of_unicode() {
        for (legacy, text) in [
            (WINDOWS_1252, "Größe überschritten\n"),
            (WINDOWS_1252, "\x1b[31méchec\x1b[0m: accès refusé à db1"),
            (WINDOWS_1250, "Błąd: nie można połączyć się z bazą\r\n"),
            (WINDOWS_1251, "Ошибка: недостаточно места на диске\n"),
            (KOI8_R, "Ошибка: недостаточно места на диске\n"),
            (SHIFT_JIS, "10:00 データベースに接続できません\n"),
            (GBK, "10:00 无法连接到数据库服务器\n磁盘空间不足，请稍后重试\n状态\n"),
            (EUC_KR, "데이터베이스에 연결할 수 없습니다\n"),
        ] {
            assert_eq!(decode_log(&legacy.encode(text).0).0, text, "{legacy:?}");
            for mark in ["", "\u{feff}"] {
                let marked = format!("{mark}{text}");
                assert_eq!(decode_log(marked.as_bytes()).0, text);
                for order in [u16::to_le_bytes, u16::to_be_bytes] {
                    let bytes: Vec<u8> = marked.encode_utf16().flat_map(order).collect();
                    assert_eq!(decode_log(&bytes).0, text, "{bytes:?}");
                }
            }
        }
    }

    #[test]
    fn foreign_bytes_leave_the_rest_of_utf_8_readable() {
        for (rest, shown) in [
            (&b"\nGr\xf6\xdfe \xfcberschritten\n"[..], "\nGröße überschritten\n"),
            (b" caf\xe9 ok", " café ok"),
            (b"\xe8\xaa", "\u{fffd}"),
        ] {
            let bytes = ["Maß 日本".as_bytes(), rest].concat();
            assert_eq!(decode_log(&bytes).0, format!("Maß 日本{shown}"));
        }
    }

    fn wide(text: &str) -> Vec<u8> {
        text.encode_utf16().flat_map(u16::to_le_bytes).collect()
    }

    #[test]
    fn utf_16_is_read_before_between_and_after_other_lines() {
        let narrow_texts = ["start\n", "ready\r\n", "Maß 日本\nnext line\n\n"];
        let wide_texts =
            ["disk full\r\n", "\r\nОшибка диска\r\n", "上海无法连接\r\n", "at 10 ਸਰਵਰ\n"];
        for (narrow, appended) in narrow_texts.iter().flat_map(|a| wide_texts.map(|b| (a, b))) {
            for (narrow_count, wide_count) in [(1, 1), (1, 50), (50, 1)] {
                let narrow = narrow.repeat(narrow_count);
                let appended = appended.repeat(wide_count);
                let bytes = [narrow.as_bytes(), &wide(&appended)].concat().repeat(2);
                assert_eq!(decode_log(&bytes).0, format!("{narrow}{appended}").repeat(2));
                let bytes = [&wide(&format!("\u{feff}{appended}")), narrow.as_bytes()].concat();
                assert_eq!(decode_log(&bytes).0, format!("{appended}{narrow}"));
            }
        }
        let unfinished = [b"no line feed", &wide("done\r\n")[..], b"nor at the end"].concat();
        assert_eq!(decode_log(&unfinished).0, "no line feeddone\r\nnor at the end");
    }

    #[test]
    fn letters_with_the_byte_of_a_line_feed_stay_utf_16() {
        let text = "\u{feff}ਸਰਵਰ ਬੰਦ।ਸਰ\nસર્વર બંધ\n正在上传文件\n上\nĊ ok";
        assert_eq!(Some(decode_log(&wide(text)).0.as_str()), text.strip_prefix('\u{feff}'));
    }

    #[test]
    fn zero_bytes_alone_do_not_make_utf_16() {
        for text in ["up\n\0\0\0\0\0\0\0down\n", "\0\0\0ok\n", "A=1\0B=2\0C=3\0", "\0\0"] {
            assert_eq!(guess(text.as_bytes()), UTF_8, "{text:?}");
            assert_eq!(decode_log(text.as_bytes()).0, text);
        }
    }
}

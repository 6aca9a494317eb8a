//! Turns the bytes of a file into the text that the viewer shows. These functions take long.

use crate::chat::model::pager::Pager;
use encoding_rs::UTF_8;
use flate2::bufread::MultiGzDecoder;
use rustchat_encoding::decode_log;
use std::borrow::Cow;
use std::io::Read;

/// Bytes at the beginning of a file by which its type is judged.
pub(super) const HEAD: usize = 8 * 1024;
const GZIP: &[u8] = b"\x1f\x8b\x08";
/// Random bytes have about ten control characters in a hundred.
const CONTROLS_PERCENT: usize = 3;
/// Longer runs of zero bytes are counted instead of shown.
const SHOWN_ZEROS: usize = 15;

/// Whether a file that begins with these bytes is a text. Zero bytes alone do not speak against
/// that: a crash or a rotation leaves them in logs.
pub(super) fn is_text(bytes: &[u8]) -> bool {
    let text = decode_log(&unpack(bytes, HEAD).bytes).0;
    let characters = text.chars().filter(|c| *c != '\0');
    let is_unusual = |c: &char| c.is_control() && !matches!(c, '\x07'..='\x0f' | '\x1b');
    let unusual = characters.clone().filter(is_unusual).count();
    !text.contains('\0') || unusual * 100 <= characters.count() * CONTROLS_PERCENT
}

/// Reads at most `limit` unpacked bytes. `is_cut` says that the file continues beyond `bytes`.
pub(super) fn read(bytes: &[u8], is_cut: bool, limit: usize) -> Pager {
    let unpacked = unpack(bytes, limit);
    let (text, encoding) = decode_log(&unpacked.bytes);
    let mut pager = Pager::new(&count_zeros(text), is_cut || unpacked.is_cut);
    if bytes.starts_with(GZIP) {
        pager.formats.push(if unpacked.is_damaged && !is_cut { "damaged gzip" } else { "gzip" });
    }
    if encoding != UTF_8 {
        pager.formats.push(encoding.name());
    }
    pager
}

struct Unpacked<'a> {
    bytes: Cow<'a, [u8]>,
    /// There is more than the limit.
    is_cut: bool,
    /// The bytes end where the damage was noticed.
    is_damaged: bool,
}

fn unpack(bytes: &[u8], limit: usize) -> Unpacked<'_> {
    if !bytes.starts_with(GZIP) {
        let kept = &bytes[..bytes.len().min(limit)];
        return Unpacked { bytes: kept.into(), is_cut: bytes.len() > limit, is_damaged: false };
    }
    let mut kept = Vec::new();
    let read = MultiGzDecoder::new(bytes).take(limit as u64 + 1).read_to_end(&mut kept);
    let is_cut = kept.len() > limit;
    kept.truncate(limit);
    Unpacked { bytes: kept.into(), is_cut, is_damaged: read.is_err() }
}

/// Replaces each long run of zeros by a line with its length.
fn count_zeros(text: String) -> String {
    let long_run = "\0".repeat(SHOWN_ZEROS + 1);
    let mut out = String::new();
    let mut rest = text.as_str();
    while let Some(start) = rest.find(&long_run) {
        let after = rest[start..].trim_start_matches('\0');
        out.push_str(&rest[..start]);
        if !out.is_empty() && !out.ends_with('\n') {
            out.push('\n');
        }
        out.push_str(&format!("[{} × \0]\n", rest.len() - start - after.len()));
        rest = after.strip_prefix('\n').unwrap_or(after);
    }
    if out.is_empty() { text } else { out + rest }
}

#[cfg(test)]
mod tests {
    use super::*;
    use flate2::Compression;
    use flate2::bufread::GzEncoder;
    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};
    use ratatui::layout::Size;

    const PAGE: Size = Size { width: 80, height: 4 };
    const LIMIT: usize = 100_000;

    fn gzip(bytes: &[u8]) -> Vec<u8> {
        let mut packed = Vec::new();
        GzEncoder::new(bytes, Compression::fast()).read_to_end(&mut packed).unwrap();
        packed
    }

    #[test]
    fn a_log_with_holes_is_a_text() {
        let log = [&[0; 20_001][..], b"rotated\nhalf a li", &[0; 100], b"\nup\0again"].concat();
        assert!(is_text(&log) && is_text(&log[20_000..]));
        assert_eq!(
            read(&log, false, LIMIT).rows(Size { height: 9, ..PAGE }),
            ["[20001 × ␀]", "rotated", "half a li", "[100 × ␀]", "up␀again"]
        );
    }

    #[test]
    fn programs_and_noise_are_no_texts_even_if_packed() {
        let noise: Vec<u8> = StdRng::seed_from_u64(1).random_iter().take(4000).collect();
        for bytes in [&noise[..], b"\x7fELF\x02\x01\x01\0"] {
            assert!(!is_text(bytes) && !is_text(&gzip(bytes)));
        }
    }

    #[test]
    fn all_members_of_a_gzip_file_are_read() {
        let packed = [gzip(b"one\n"), gzip(b"Gr\xf6\xdfe \xfcberschritten\n")].concat();
        assert!(is_text(&packed));
        let pager = read(&packed, false, LIMIT);
        assert_eq!(pager.rows(PAGE), ["one", "Größe überschritten"]);
        assert_eq!(pager.formats, ["gzip", "windows-1252"]);
    }

    #[test]
    fn gzip_is_read_up_to_the_limit_or_the_damage() {
        let log: String = (0..2000).map(|n| format!("{n}\n")).collect();
        let packed = gzip(log.as_bytes());
        let limited = read(&packed, false, 4);
        assert_eq!(limited.rows(PAGE), ["0", "1"]);
        assert!(limited.is_cut);
        let truncated = read(&packed[..packed.len() / 2], false, LIMIT);
        assert_eq!(truncated.rows(PAGE), ["0", "1", "2", "3"]);
        assert_eq!(truncated.formats, ["damaged gzip"]);
    }
}

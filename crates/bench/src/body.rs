//! Message bodies that contain the time when they were due, so that latency is measured from then.
//! The rest is text without repetitions: repeated text would compress better on disk than real
//! messages.

use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use std::sync::LazyLock;
use std::time::{SystemTime, UNIX_EPOCH};

/// Hexadecimal digits of the time.
const DIGITS: usize = 16;
/// Bodies are cut from a long text, at one of this many positions: a power of two, and far more
/// than a store compresses at a time.
const OFFSETS: usize = 1 << 20;
const TEXT: usize = OFFSETS + limits::BODY_BYTES;

static NOISE: LazyLock<String> = LazyLock::new(|| noise(1).take(TEXT).collect());

/// The current time in nanoseconds of Unix time.
pub(super) fn now_ns() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since.as_nanos()).unwrap_or(u64::MAX)
}

/// Generates the text in advance, so that the first body takes no longer than the others.
pub(super) fn prepare() {
    LazyLock::force(&NOISE);
}

/// A text body of `size` bytes (at least 17) that was due at `due_ns`, in nanoseconds of Unix time.
pub(super) fn stamped(size: usize, due_ns: u64) -> Body {
    let mut text = String::with_capacity(size);
    text += &format!("{due_ns:0DIGITS$x} ");
    let missing = size.saturating_sub(text.len());
    // Consecutive times lead to distant positions in the text (Knuth, TAOCP 3, 6.4).
    let scattered = due_ns.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> (u64::BITS - OFFSETS.ilog2());
    let from = usize::try_from(scattered).unwrap_or_default();
    text.push_str(NOISE.get(from..from + missing).unwrap_or_default());
    Body::text(text)
}

/// Pseudorandom characters, the same for the same seed.
fn noise(seed: u64) -> impl Iterator<Item = char> {
    const LETTERS: [char; 32] = [
        'a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i', 'j', 'k', 'l', 'm', 'n', 'o', 'p', 'q', 'r',
        's', 't', 'u', 'v', 'w', 'x', 'y', 'z', ' ', '.', ',', '-', '1', '2',
    ];
    // xorshift reaches all numbers from any seed but 0.
    let steps = std::iter::successors(Some(seed | 1), |last| {
        let a = last ^ (last << 13);
        let b = a ^ (a >> 7);
        Some(b ^ (b << 17))
    });
    let letter = |bits: u64| LETTERS.get((bits % 32) as usize).copied().unwrap_or(' ');
    steps.skip(1).flat_map(move |bits| (0..12).map(move |n| letter(bits >> (5 * n))))
}

/// Nanoseconds since the body was due; `None` if the body is not from a benchmark.
pub(super) fn age_ns(body: &Body) -> Option<u64> {
    age_of_text_ns(body.data())
}

pub(super) fn age_of_text_ns(text: &[u8]) -> Option<u64> {
    let digits = std::str::from_utf8(text.get(..DIGITS)?).ok()?;
    Some(now_ns().saturating_sub(u64::from_str_radix(digits, 16).ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_body_has_its_size_and_its_time() {
        let body = stamped(100, now_ns());
        assert_eq!(body.data().len(), 100);
        assert!(age_ns(&body).unwrap() < 60_000_000_000);
        assert_eq!(age_ns(&Body::text("hello")), None);
    }

    #[test]
    fn bodies_do_not_repeat_themselves() {
        let one = stamped(1000, 7 << 20);
        let two = stamped(1000, 8 << 20);
        let pieces = |body: &Body| -> Vec<_> {
            body.data()[DIGITS..].windows(6).map(<[u8]>::to_vec).collect()
        };
        let all: Vec<_> = [pieces(&one), pieces(&two)].concat();
        let different: std::collections::BTreeSet<_> = all.iter().collect();
        assert!(different.len() * 100 > all.len() * 99, "{} of {}", different.len(), all.len());
        assert_eq!(one, stamped(1000, 7 << 20));
    }

    #[test]
    fn its_age_counts_from_when_it_was_due() {
        let late = stamped(17, now_ns() - 5_000_000_000);
        assert_eq!(late.data().len(), 17);
        assert!(age_ns(&late).unwrap() >= 5_000_000_000);
    }
}

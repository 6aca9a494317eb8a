//! Sends a text that is too long for one message as several parts. The parts are shown folded, and
//! are copied as one text. Each part begins with a line such as `[2/3]`, which other clients show
//! as ordinary text.

use super::long;
use rustchat_chat::limits;

/// Bytes reserved for the header line of each part.
const HEADER: usize = 64;
/// Maximum bytes of the text in one part.
const PART: usize = limits::BODY_BYTES - HEADER;
/// Maximum number of parts: more than the longest text in the input needs.
const PARTS: u64 = 16;

/// Splits a text into messages. Concatenated without their header lines, they give the original
/// text.
pub(crate) fn split(text: &str) -> Vec<String> {
    let mut rest = text;
    let mut parts = Vec::new();
    while !rest.is_empty() {
        let (part, next) = rest.split_at(cut(rest));
        parts.push(part);
        rest = next;
    }
    let all = parts.len();
    let size = long::size(text.len());
    let header = |number| match number {
        1 => format!("[1/{all}] {size}"),
        _ => format!("[{number}/{all}]"),
    };
    parts.iter().zip(1..).map(|(part, number)| format!("{}\n{part}", header(number))).collect()
}

/// The end of the next part: after a line, else after a space, else between characters.
fn cut(text: &str) -> usize {
    if text.len() <= PART {
        return text.len();
    }
    let head = text.as_bytes().get(..PART).unwrap_or_default();
    let after = |end: u8| head.iter().rposition(|byte| *byte == end).map(|at| at + 1);
    after(b'\n').or_else(|| after(b' ')).unwrap_or_else(|| long::boundary(text, PART))
}

/// The number of this part and of all parts; `None` if the text is not a part.
pub(crate) fn part(text: &str) -> Option<(u64, u64)> {
    let (numbers, _) = text.lines().next()?.strip_prefix('[')?.split_once(']')?;
    let (number, all) = numbers.split_once('/')?;
    let number = number.parse().ok()?;
    let all = all.parse().ok()?;
    ((2..=PARTS).contains(&all) && (1..=all).contains(&number)).then_some((number, all))
}

/// Says that the text is too long, and how it can be sent.
pub(crate) fn offer(text: &str) -> String {
    let size = long::size(text.len());
    let most = long::size(limits::BODY_BYTES);
    let parts = long::split(text).len();
    format!("{size}, the limit is {most}: Enter sends {parts} messages, Tab sends it folded")
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn only_the_lines_of_parts_are_read_as_such() {
        assert_eq!(part("[1/3] 40 KB\ntext"), Some((1, 3)));
        assert_eq!(part("[3/3]\ntext"), Some((3, 3)));
        for text in ["", "[1/1]\nx", "[0/2]\nx", "[4/3]\nx", "[1/99]\nx", "1/3\nx", "[x/3]\n", "["]
        {
            assert_eq!(part(text), None, "{text:?}");
        }
    }

    proptest! {
        #[test]
        fn the_parts_join_to_the_original_text(
            text in "([a-zé日👩\u{200d}\u{301}]{1,9}[ \n]?){1,40}",
            times in 1usize..100,
        ) {
            let text = text.repeat(times);
            let parts = split(&text);
            let mut joined = String::new();
            for (message, number) in parts.iter().zip(1..) {
                prop_assert!(long::fits(message));
                if parts.len() > 1 {
                    prop_assert_eq!(part(message), Some((number, parts.len() as u64)));
                }
                joined.push_str(message.split_once('\n').unwrap().1);
            }
            prop_assert_eq!(joined, text);
        }
    }
}

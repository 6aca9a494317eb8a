//! Joins the lines of a very long text. On IRC each line is a message, which cannot be folded.

use super::capabilities::MULTILINE_LINES;
use std::borrow::Cow;

/// Lines at the beginning that stay as they are.
const KEPT_LINES: usize = 20;
const LINE_BREAK: &str = " ↵ ";

/// A text with more lines than an IRC client may send gets one line for all but the first few.
pub(super) fn packed(text: &str) -> Cow<'_, str> {
    if text.lines().nth(MULTILINE_LINES).is_none() {
        return text.into();
    }
    let lines: Vec<_> = text.lines().collect();
    let (kept, rest) = lines.split_at(KEPT_LINES);
    [kept.join("\n"), rest.join(LINE_BREAK)].join("\n").into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_text_with_too_many_lines_is_packed_and_loses_nothing() {
        let log = |lines: usize| (0..lines).map(|n| n.to_string()).collect::<Vec<_>>().join("\n");
        assert_eq!(packed(&log(MULTILINE_LINES)), log(MULTILINE_LINES));
        let long = log(MULTILINE_LINES + 1);
        assert_eq!(packed(&long).lines().count(), KEPT_LINES + 1);
        assert_eq!(packed(&long).replace(LINE_BREAK, "\n"), long);
    }
}

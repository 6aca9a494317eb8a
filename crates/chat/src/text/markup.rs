//! Finds code in a text: blocks between fences, and spans between backticks. Apply looks for no
//! mentions there, so these rules can change only with the format of the state. Takes about linear
//! time on any text.

use std::ops::Range;

/// The prefix of an action, which is an ordinary text, so that every client shows it.
pub const ACTION: &str = "/me ";

/// Code in a text. All ranges are of bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Code {
    /// With its backticks. Of a block: its lines and those of its fences, without the last line
    /// break.
    pub whole: Range<usize>,
    /// Between the backticks. Of a block: the lines between its fences, each with its line break.
    pub content: Range<usize>,
    /// Of a block: what follows the opening fence, such as a language. `None` for a span.
    pub info: Option<Range<usize>>,
}

/// The code in a text, in order. A fence that is never closed is ordinary text, and a span ends in
/// its line.
pub fn code(text: &str) -> Vec<Code> {
    let mut found = Vec::new();
    if !text.contains('`') {
        return found;
    }
    let last_end = lines(text).filter(|(_, line)| is_fence_end(line)).last().map(|(at, _)| at);
    let mut lines = lines(text);
    while let Some((at, line)) = lines.next() {
        let is_closed = last_end.is_some_and(|end| at < end);
        if is_closed
            && let Some(info) = fence_info(line)
            && let Some((end, last)) = lines.find(|(_, line)| is_fence_end(line))
        {
            let info_end = at + line.trim_end().len();
            found.push(Code {
                whole: at..end + last.trim_end_matches(['\r', '\n']).len(),
                content: at + line.len()..end,
                info: Some(info_end - info.len()..info_end),
            });
        } else {
            add_spans(&mut found, at, line);
        }
    }
    found
}

/// Whether a text that is still being written ends in a span or a block, which is not closed yet.
pub fn ends_in_code(text: &str) -> bool {
    let last = code(&format!("{text}\n```")).pop().map_or(0, |code| code.whole.end);
    let line = text.rfind('\n').map_or(0, |at| at + 1);
    text.get(last.max(line)..).is_none_or(|rest| rest.contains('`'))
}

/// Returns the text after `/me `, if the message is an action such as `/me waves`.
pub fn action(text: &str) -> Option<&str> {
    text.strip_prefix(ACTION).filter(|rest| !rest.is_empty())
}

/// The lines with their line breaks, each with its offset.
fn lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    text.split_inclusive('\n').scan(0, |next, line| {
        let at = std::mem::replace(next, *next + line.len());
        Some((at, line))
    })
}

/// Returns the text after the backticks, if the line can begin a block.
fn fence_info(line: &str) -> Option<&str> {
    let info = line.trim().strip_prefix("```")?.trim_start_matches('`');
    (!info.contains('`')).then(|| info.trim_start())
}

fn is_fence_end(line: &str) -> bool {
    fence_info(line) == Some("")
}

/// Adds the spans of the line at `offset`. Both ends of one have the same number of backticks.
fn add_spans(found: &mut Vec<Code>, offset: usize, line: &str) {
    let mut ticks: Vec<Range<usize>> = Vec::new();
    for (at, _) in line.match_indices('`') {
        match ticks.last_mut() {
            Some(last) if last.end == at => last.end += 1,
            _ => ticks.push(at..at + 1),
        }
    }
    let mut rest = ticks.iter();
    while let Some(open) = rest.next() {
        // This is not quadratic: a search fails at most once for each length.
        let mut after = rest.clone();
        let Some(close) = after.find(|close| close.len() == open.len()) else { continue };
        rest = after;
        if line.get(open.end..close.start).is_some_and(|code| !code.trim().is_empty()) {
            found.push(Code {
                whole: offset + open.start..offset + close.end,
                content: offset + open.end..offset + close.start,
                info: None,
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parts(text: &str) -> Vec<(&str, &str, Option<&str>)> {
        let part = |code: Code| {
            (&text[code.whole], &text[code.content], code.info.map(|info| &text[info]))
        };
        code(text).into_iter().map(part).collect()
    }

    #[test]
    fn spans_end_with_as_many_backticks_in_their_line() {
        assert_eq!(parts("a `b` ``c`d`` e"), [("`b`", "b", None), ("``c`d``", "c`d", None)]);
        assert_eq!(parts("é\n```x``` `y`"), [("```x```", "x", None), ("`y`", "y", None)]);
        for text in ["a `b\nc` d", "` `", "`` a `", "no code"] {
            assert_eq!(parts(text), [], "{text}");
        }
    }

    #[test]
    fn blocks_need_a_closing_fence() {
        let text = "run\n``` sh \r\nls `x`\n\n```\r\n`y`";
        let block = ("``` sh \r\nls `x`\n\n```", "ls `x`\n\n", Some("sh"));
        assert_eq!(parts(text), [block, ("`y`", "y", None)]);
        assert_eq!(parts("```\n```"), [("```\n```", "", Some(""))]);
        assert_eq!(parts("```sh\nls `x`"), [("`x`", "x", None)]);
    }

    #[test]
    fn unfinished_code_lasts_until_it_is_closed() {
        for text in ["a `b", "`a` ``b`c", "```", "a\n```sh\nb\n"] {
            assert!(ends_in_code(text), "{text}");
        }
        for text in ["", "a `b` c", "a `b\nc", "```\n`\n```\n"] {
            assert!(!ends_in_code(text), "{text}");
        }
    }

    #[test]
    fn an_action_has_a_text() {
        let found = ["/me waves", "/me ", "/mend it"].map(action);
        assert_eq!(found, [Some("waves"), None, None]);
    }
}

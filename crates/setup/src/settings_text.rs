//! Changes settings in the text of a TOML file, and keeps its comments and everything else.

use crate::values::{Values, dotted};
use std::ops::Range;
use toml::Value;
use toml::de::DeTable;

#[derive(Debug, thiserror::Error)]
#[error("{0} is written in a form that cannot be changed automatically: give it a line of its own")]
pub(crate) struct NotEditable(String);

/// The text with `key` set to `value`, or without that key.
pub(crate) fn with(text: &str, key: &str, value: Option<&Value>) -> Result<String, NotEditable> {
    let parse = |text: &str| text.parse().ok().map(dotted);
    let edit = || {
        let mut expected: Values = parse(text)?;
        expected.remove(key);
        expected.extend(value.map(|value| (key.to_owned(), value.clone())));
        let (span, new) = replacement(text, key, value)?;
        let edited = format!("{}{new}{}", text.get(..span.start)?, text.get(span.end..)?);
        (parse(&edited)? == expected).then_some(edited)
    };
    edit().ok_or_else(|| NotEditable(key.to_owned()))
}

fn replacement(text: &str, key: &str, value: Option<&Value>) -> Option<(Range<usize>, String)> {
    let root = DeTable::parse(text).ok()?.into_inner();
    let (table, name) = key.split_once('.').map_or((None, key), |(at, name)| (Some(at), name));
    let parent = match table {
        Some(table) => root.get(table).and_then(|it| it.get_ref().as_table()),
        None => Some(&root),
    };
    let present = parent.and_then(|parent| parent.get_key_value(name));
    Some(match (present, value) {
        (Some((_, old)), Some(value)) => (old.span(), value.to_string()),
        (Some((name, old)), None) => {
            // It stays as a comment, where a later change finds its place again.
            let span = line_start(text, name.span().start)..old.span().end;
            (span.clone(), format!("# {}", text.get(span)?.replace('\n', "\n# ")))
        }
        (None, Some(value)) => insertion(text, table, name, value),
        (None, None) => (0..0, String::new()),
    })
}

/// A new setting goes below its table's header, else below its commented example, else before the
/// first table.
fn insertion(text: &str, table: Option<&str>, name: &str, value: &Value) -> (Range<usize>, String) {
    let key = table.map_or(name.to_owned(), |table| format!("{table}.{name}"));
    let mut example_end = None;
    let mut first_header = None;
    let mut start = 0;
    let at = |at: usize, line: String| {
        let needs_break = at > 0 && text.as_bytes().get(at - 1) != Some(&b'\n');
        (at..at, format!("{}{line}\n", if needs_break { "\n" } else { "" }))
    };
    for line in text.split_inclusive('\n') {
        let end = start + line.len();
        let header = line.trim().strip_prefix('[').and_then(|rest| rest.split_once(']'));
        match header {
            Some((header, _)) if Some(header.trim()) == table => {
                return at(end, format!("{name} = {value}"));
            }
            Some(_) => first_header = first_header.or(Some(start)),
            None if first_header.is_none() && line.starts_with(&format!("# {key} = ")) => {
                // A commented list that goes on in the next line must stay in one piece.
                let is_complete = !line.trim().ends_with('[');
                example_end = is_complete.then(|| example_end.unwrap_or(end));
            }
            None => {}
        }
        start = end;
    }
    at(example_end.or(first_header).unwrap_or(text.len()), format!("{key} = {value}"))
}

fn line_start(text: &str, at: usize) -> usize {
    text.get(..at).and_then(|before| before.rfind('\n')).map_or(0, |newline| newline + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_keeps_comments_and_the_other_lines() {
        let five = Value::from(5);
        for (before, key, after) in [
            ("# ours\na = 1 # why\nb = 2\n", "a", "# ours\na = 5 # why\nb = 2\n"),
            ("a = [\n  1,\n]\nb = 2", "a", "a = 5\nb = 2"),
            ("# a = 1 # days\nb = 2\n", "a", "# a = 1 # days\na = 5\nb = 2\n"),
            ("b = 2", "a", "b = 2\na = 5\n"),
            ("b = 2\r\n[log]\r\n# a = 1\r\n", "a", "b = 2\r\na = 5\n[log]\r\n# a = 1\r\n"),
            ("[log] # ours\ndir = 'x'\n", "log.keep", "[log] # ours\nkeep = 5\ndir = 'x'\n"),
            ("log.dir = 'x'\n", "log.keep", "log.dir = 'x'\nlog.keep = 5\n"),
            ("log = { keep = 1 }\n", "log.keep", "log = { keep = 5 }\n"),
        ] {
            assert_eq!(with(before, key, Some(&five)).unwrap(), after);
        }
    }

    #[test]
    fn a_removed_setting_becomes_a_comment() {
        let without = |text, key| with(text, key, None).unwrap();
        assert_eq!(without("a = [\n1] # why\nb = 2\n", "a"), "# a = [\n# 1] # why\nb = 2\n");
        assert_eq!(without("log.keep = 1\n", "log.keep"), "# log.keep = 1\n");
        assert_eq!(without("b = 2\n", "a"), "b = 2\n");
    }

    #[test]
    fn an_edit_that_would_change_another_setting_is_rejected() {
        let text = "log = { keep = 1, dir = 'x' }\n";
        assert!(with(text, "log.keep", None).is_err());
        assert!(with(text, "log.level", Some(&"warn".into())).is_err());
    }
}

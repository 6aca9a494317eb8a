//! Paths as people type them, and as terminals paste them when a file is dropped. Nothing here
//! reads the disk, and `~` stays as it is.

use std::ops::Range;

/// A path without quotes may have this many spaces.
const SPACES: usize = 16;
/// Characters that may follow a path in a sentence.
const PUNCTUATION: [char; 8] = ['.', ',', ';', ':', '!', '?', ')', '`'];
/// Characters that a typed path has only in quotes or after a backslash, besides spaces.
const SPECIAL: [char; 3] = ['\\', '\'', '"'];

/// The first word as a shell reads it, and the text from the space after it on. A `file://` URL
/// becomes its path, and a quote that is never closed ends with the text.
pub(crate) fn first(text: &str) -> (String, &str) {
    let mut word = String::new();
    let mut quote = None;
    let mut rest = "";
    let mut chars = text.char_indices();
    while let Some((at, c)) = chars.next() {
        match (c, quote) {
            (_, Some(open)) if c == open => quote = None,
            ('\'' | '"', None) => quote = Some(c),
            ('\\', None) => word.extend(chars.next().map(|(_, escaped)| escaped)),
            ('\\', Some('"')) if text[at + 1..].starts_with(['\\', '"', '$', '`']) => {
                word.extend(chars.next().map(|(_, escaped)| escaped));
            }
            // Not every space: the names of screenshots on macOS have a narrow one.
            (_, None) if c.is_ascii_whitespace() => {
                rest = &text[at..];
                break;
            }
            _ => word.push(c),
        }
    }
    (of_url(&word).unwrap_or(word), rest)
}

/// A text that is one path. Its spaces need no quotes.
pub(crate) fn only(text: &str) -> String {
    match first(text) {
        (path, "") if text.starts_with(['\'', '"']) || !text.contains(['\'', '"']) => path,
        _ => text.to_owned(),
    }
}

/// The path as [`first`] reads it.
pub(crate) fn escaped(path: &str) -> String {
    let escape = |c: char| (c == ' ' || SPECIAL.contains(&c)).then_some('\\');
    path.chars().flat_map(|c| escape(c).into_iter().chain([c])).collect()
}

/// A place in a text that looks like an absolute path or a `file://` URL.
pub(crate) struct Candidate {
    /// The bytes of the word that begins there, as a shell reads it.
    pub word: Range<usize>,
    /// It follows other text without a space, as in `and/or`.
    pub is_inside_word: bool,
    /// Each path that may be meant, with the offset of its end. The longest comes first.
    pub readings: Vec<(String, usize)>,
}

/// The first candidate from the offset `from` on.
pub(crate) fn next_candidate(text: &str, from: usize) -> Option<Candidate> {
    let begins = |rest: &str| {
        let path = rest.strip_prefix(['\'', '"']).unwrap_or(rest);
        ["/", "~/", "file://"].iter().any(|start| path.starts_with(start))
    };
    let start = (from..text.len()).find(|at| text.get(*at..).is_some_and(begins))?;
    let line = text[start..].lines().next()?;
    let is_quoted = line.starts_with(['\'', '"']);
    let word = &line[..line.len() - first(line).1.len()];
    let mut words = vec![word, word.trim_end_matches(PUNCTUATION)];
    if is_quoted {
        // Text may follow the closing quote without a space.
        words.extend(line[1..].find(&line[..1]).map(|at| &line[..at + 2]));
    }
    let mut readings: Vec<_> = words.iter().map(|it| (first(it).0, start + it.len())).collect();
    if !is_quoted {
        let ends = line.match_indices(' ').map(|(at, _)| at).chain([line.len()]).take(SPACES);
        readings.extend(ends.map(|end| (line[..end].to_owned(), start + end)));
    }
    readings.sort_by_key(|(_, end)| std::cmp::Reverse(*end));
    readings.dedup();
    let is_inside_word =
        line.starts_with(['/', '~']) && text[..start].ends_with(|c: char| !c.is_whitespace());
    // An apostrophe in a sentence opens no quote, and must not hide the paths after it.
    let length = if is_quoted || word.contains('\\') { None } else { word.find(' ') };
    Some(Candidate { word: start..start + length.unwrap_or(word.len()), is_inside_word, readings })
}

/// The path of a `file://` URL that names no machine.
fn of_url(url: &str) -> Option<String> {
    let (host, path) = host_and_path(url)?;
    matches!(host, "" | "localhost").then_some(path)
}

/// The parts of a `file://` URL.
pub(crate) fn host_and_path(url: &str) -> Option<(&str, String)> {
    let rest = url.strip_prefix("file://")?;
    let (host, path) = rest.split_at(rest.find('/')?);
    let mut parts = path.split('%');
    let mut bytes = parts.next()?.as_bytes().to_vec();
    for part in parts {
        let (digits, text) = part.split_at_checked(2)?;
        bytes.extend(hex::decode(digits).ok()?);
        bytes.extend(text.as_bytes());
    }
    Some((host, String::from_utf8(bytes).ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn a_path_is_read_as_a_shell_reads_it() {
        for (typed, path, rest) in [
            ("~/a.log it's full", "~/a.log", " it's full"),
            (r"a\ b.log see", "a b.log", " see"),
            (r"'it'\''s here' see", "it's here", " see"),
            (r#""a \"b\" c\d" see"#, r#"a "b" c\d"#, " see"),
            ("'not closed", "not closed", ""),
            ("file:///tmp/gr%C3%B6%C3%9Fe%201 see", "/tmp/größe 1", " see"),
            ("file://elsewhere/tmp/a", "file://elsewhere/tmp/a", ""),
        ] {
            assert_eq!(first(typed), (path.to_owned(), rest), "{typed}");
        }
        assert_eq!([only("my logs/"), only("'my logs/'"), only(r"my\ logs/")], ["my logs/"; 3]);
        assert_eq!(only("bob's"), "bob's");
    }

    proptest! {
        #[test]
        fn an_escaped_path_reads_back(path in "[a-c é'\"\\\\/%~$]{1,20}") {
            let typed = format!("{} caption", escaped(&path));
            prop_assert_eq!(first(&typed), (path, " caption"));
        }
    }
}

//! Paths as people type them, and as terminals paste them when a file is dropped. Nothing here
//! reads the disk, and `~` stays as it is.

/// Longest paste that is read as paths, in bytes.
const LONGEST_PASTE: usize = 8 * 1024;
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

/// The ways to read a paste as absolute paths: as words, and as lines.
pub(crate) fn dropped(text: &str) -> Vec<Vec<String>> {
    let text = text.trim();
    if text.is_empty() || text.len() > LONGEST_PASTE {
        return Vec::new();
    }
    let mut words = Vec::new();
    let mut rest = text;
    while !rest.is_empty() {
        let (word, after) = first(rest);
        words.push(word);
        rest = after.trim_start();
    }
    let lines = text.lines().map(|line| of_url(line).unwrap_or_else(|| line.to_owned())).collect();
    let is_absolute = |path: &String| path.starts_with('/') || path.starts_with("~/");
    let mut readings = vec![words, lines];
    readings.retain(|paths| paths.iter().all(is_absolute));
    readings.dedup();
    readings
}

/// The path of a `file://` URL of this machine.
fn of_url(url: &str) -> Option<String> {
    let rest = url.strip_prefix("file://")?;
    let path = rest.strip_prefix("localhost").unwrap_or(rest);
    let mut parts = path.split('%');
    let mut bytes = parts.next()?.as_bytes().to_vec();
    for part in parts {
        let (digits, text) = part.split_at_checked(2)?;
        bytes.extend(hex::decode(digits).ok()?);
        bytes.extend(text.as_bytes());
    }
    String::from_utf8(bytes).ok().filter(|path| path.starts_with('/'))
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

    #[test]
    fn only_absolute_paths_count_as_dropped() {
        for paste in
            [r"/a\ b /c ", "'/a b' '/c'", "file:///a%20b\r\nfile://localhost/c\n", "/a b\n/c"]
        {
            assert!(dropped(paste).contains(&vec!["/a b".to_owned(), "/c".to_owned()]), "{paste}");
        }
        for paste in ["", "a.log", "see /a", "/a\nis full", "https://example.org/a"] {
            assert!(dropped(paste).is_empty(), "{paste}");
        }
    }

    proptest! {
        #[test]
        fn an_escaped_path_reads_back(path in "[a-c é'\"\\\\/%~$]{1,20}") {
            let typed = format!("{} caption", escaped(&path));
            prop_assert_eq!(first(&typed), (path, " caption"));
        }
    }
}

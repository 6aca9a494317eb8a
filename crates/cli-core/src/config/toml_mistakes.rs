//! Names the usual causes of invalid TOML, which a parser reports only by their effects.

const CURLY_QUOTES: &str = "“”„‟‘’‚‛«»″′";
const NO_BREAK_SPACES: &str = "\u{a0}\u{2007}\u{202f}";
const ZERO_WIDTH: &str = "\u{200b}\u{200c}\u{200d}\u{2060}\u{feff}";

/// The cause and its remedy, for a line that the parser has refused.
pub(super) fn explain(line: &str) -> Option<String> {
    if line.contains('\r') {
        return Some("its lines end with CR alone; save it with LF or CRLF".to_owned());
    }
    if line.starts_with("```") {
        return Some("``` belongs to the page that it was copied from; delete the line".to_owned());
    }
    let bare = outside_strings(line);
    bare.iter().find_map(|(at, c)| odd_character(line, *at, *c)).or_else(|| unquoted(line, &bare))
}

/// The characters that are neither in a comment nor in a complete string, with their offsets.
fn outside_strings(line: &str) -> Vec<(usize, char)> {
    let mut bare = Vec::new();
    let mut string_end = None;
    for (at, c) in line.char_indices() {
        if string_end.is_some_and(|end| at <= end) {
            continue;
        }
        string_end = if c == '"' || c == '\'' { closing_quote(line, at, c) } else { None };
        match c {
            '#' => break,
            _ if string_end.is_none() => bare.push((at, c)),
            _ => {}
        }
    }
    bare
}

fn closing_quote(line: &str, opening: usize, quote: char) -> Option<usize> {
    let mut rest = line.char_indices().skip_while(|(at, _)| *at <= opening);
    while let Some((at, c)) = rest.next() {
        if c == quote {
            return Some(at);
        }
        if c == '\\' && quote == '"' {
            rest.next();
        }
    }
    None
}

fn odd_character(line: &str, at: usize, c: char) -> Option<String> {
    let column = 1 + line.get(..at)?.chars().count();
    let (what, remedy) = if CURLY_QUOTES.contains(c) {
        ("a curly quote", "write straight quotes, \"like these\"")
    } else if NO_BREAK_SPACES.contains(c) {
        ("a no-break space", "type an ordinary space there")
    } else if ZERO_WIDTH.contains(c) || (c.is_whitespace() && !c.is_ascii()) {
        ("an invisible character", "type the line again")
    } else {
        return None;
    };
    Some(format!("column {column} has {what} (U+{:04X}); {remedy}", u32::from(c)))
}

fn unquoted(line: &str, bare: &[(usize, char)]) -> Option<String> {
    let equals = bare.iter().position(|(_, c)| *c == '=')?;
    let key = line.get(..bare[equals].0)?.trim();
    let rest = line.get(bare[equals].0 + 1..)?.trim();
    let value: String = bare[equals + 1..].iter().map(|(_, c)| c).collect();
    let value = value.trim();
    // The mistake is elsewhere, such as in a key that is there twice.
    if rest.starts_with(['"', '\'', '{']) || format!("v = {rest}").parse::<toml::Table>().is_ok() {
        return None;
    }
    let is_text = value.contains(|c: char| c.is_alphabetic() || "/:~".contains(c))
        || value.matches('.').count() > 1;
    if !is_text {
        return None;
    }
    let is_switch = ["true", "false", "yes", "no"].contains(&value.to_lowercase().as_str());
    // Any other value may be a URL with a password.
    let is_word = value.chars().all(|c| c.is_alphanumeric() || "._-/~".contains(c));
    Some(if is_switch {
        format!("{key} = {value}: write true or false, in lower case")
    } else if value.starts_with('[') {
        format!("{key} has a text without quotes; write a list like [\"a\", \"b\"]")
    } else if is_word {
        format!("{value} is a text without quotes; write {key} = \"{value}\"")
    } else {
        format!("{key} has a text without quotes; write {key} = \"…\"")
    })
}

#[cfg(test)]
mod tests {
    use crate::config::toml_table::Source;

    fn error(line: &str) -> String {
        let text = format!("first = \"“a”\u{a0}b\" # “c”\r\n{line}\r\nlast = 1\r\n");
        Source { file: "f", text: &text }.parse().unwrap_err().to_string()
    }

    #[test]
    fn the_cause_is_named_with_its_line() {
        for (line, cause) in [
            ("name = “west”", "column 8 has a curly quote (U+201C)"),
            ("name = \"west”", "column 13 has a curly quote"),
            ("name = ‘west’", "a curly quote"),
            ("„name“ = 1", "a curly quote"),
            ("name =\u{a0}\"west\"", "column 7 has a no-break space (U+00A0)"),
            ("name\u{202f}= 1", "a no-break space"),
            ("\u{a0}\u{a0}name = 1", "column 1 has a no-break space"),
            ("name = 1\u{a0}# one", "a no-break space"),
            ("\u{200b}name = 1", "an invisible character (U+200B)"),
            ("level = info # “quiet”", "write level = \"info\""),
            ("level = trace", "write level = \"trace\""),
            ("host = 10.0.0.1", "write host = \"10.0.0.1\""),
            ("wait = 10m", "write wait = \"10m\""),
            ("data = /srv/chat", "write data = \"/srv/chat\""),
            ("store = mongodb://u:secret@h", "store has a text without quotes"),
            ("via = [\"bell\", osc]", "write a list like"),
            ("a = 1\rb = 2", "CR alone"),
            ("```toml", "delete the line"),
            ("mouse = True", "write true or false"),
        ] {
            let error = error(line);
            assert!(error.starts_with("f:2: ") && error.contains(cause), "{line}: {error}");
            assert!(!error.contains("secret"), "{error}");
        }
    }

    #[test]
    fn other_mistakes_are_not_blamed_on_quotes_or_spaces() {
        for line in
            ["first = true", "first = \"“\\\"\u{a0}”\"", "port = 07", "name = \"west", "a ="]
        {
            let error = error(line);
            assert!(!error.contains("column") && !error.contains("without quotes"), "{error}");
        }
    }
}

//! Writes a message's text as Markdown that renders as it was written, by the rules of CommonMark
//! and GitHub. Code, links, lists and tables stay what they are, and nothing else becomes markup.

use rustchat_chat::text::{links, markup, printable};
use std::borrow::Cow;

/// The indentation that keeps a line within its list item.
const INDENT: &str = "  ";
/// GitHub's renderer does not count longer runs of backticks.
const MAX_BACKTICKS: usize = 80;

/// A part of a line.
enum Inline<'a> {
    Text(&'a str),
    /// With its backticks.
    Code(&'a str),
    Link(&'a str),
}

/// A list item, with its line feed. `lead` is Markdown already, and `text` follows it.
pub(crate) fn item(lead: &str, text: &str) -> String {
    let mut item = Item { lines: vec![format!("- {lead}")] };
    let mut from = 0;
    for code in markup::code(text) {
        if let Some(info) = code.info {
            item.add_unfenced(&text[from..code.whole.start]);
            item.add_block(&text[info], text[code.content].lines());
            from = code.whole.end;
        }
    }
    item.add_unfenced(&text[from..]);
    item.lines[0] = item.lines[0].trim_end_matches(' ').to_owned();
    item.lines.join(&format!("\n{INDENT}")) + "\n"
}

/// A further line of an item, which links to a file or shows it.
pub(crate) fn file_link(name: &str, path: &str, is_image: bool) -> String {
    let encoded = |byte: u8| match byte {
        b'/' | b'.' | b'-' | b'_' => char::from(byte).to_string(),
        _ if byte.is_ascii_alphanumeric() => char::from(byte).to_string(),
        _ => format!("%{byte:02X}"),
    };
    let url: String = path.bytes().map(encoded).collect();
    let mark = if is_image { "!" } else { "" };
    format!("{INDENT}{mark}[{}]({url})\n", escaped(name))
}

struct Item {
    /// Never empty: the first has the lead.
    lines: Vec<String>,
}

impl Item {
    /// Adds text from outside of fences.
    fn add_unfenced(&mut self, text: &str) {
        let lines: Vec<&str> = text.lines().collect();
        let mut prose_from = 0;
        let mut at = 0;
        while at < lines.len() {
            let Some(block) = table(&lines[at..]).or_else(|| list(&lines[at..])) else {
                at += 1;
                continue;
            };
            self.add_prose(&lines[prose_from..at]);
            at += block.len();
            prose_from = at;
            // The empty lines keep the block apart from the paragraphs around it.
            self.lines.extend([String::new()].into_iter().chain(block).chain([String::new()]));
        }
        self.add_prose(&lines[prose_from..]);
    }

    /// The lines become a block if their spaces matter, as in a stack trace, because HTML collapses
    /// them.
    fn add_prose(&mut self, lines: &[&str]) {
        let text = &lines.join("\n");
        let mut lines: Vec<&str> = text.lines().skip_while(|line| line.trim().is_empty()).collect();
        while lines.pop_if(|line| line.trim().is_empty()).is_some() {}
        if !lines.iter().any(|line| is_laid_out(line, lines.len() > 1)) {
            return self.add_paragraph(lines.iter().map(|line| inline(&printable(line.trim()))));
        }
        self.add_block("", lines.iter().copied());
        // Links do not work within a block.
        let found = links::find(text).into_iter().map(|range| link(&printable(&text[range])));
        self.add_paragraph(found);
    }

    fn add_paragraph(&mut self, lines: impl Iterator<Item = String>) {
        let mut lines: Vec<String> = lines.collect();
        // A backslash at the end of a line breaks it.
        lines.iter_mut().rev().skip(1).for_each(|line| line.push('\\'));
        let mut lines = lines.into_iter();
        if let [lead] = &mut self.lines[..] {
            lead.extend(lines.next());
        }
        self.lines.extend(lines.map(without_block_marker));
    }

    fn add_block<'a>(&mut self, info: &'a str, code: impl Iterator<Item = &'a str>) {
        let is_language = info.chars().all(|c| c.is_ascii_alphanumeric() || "+#._-".contains(c));
        let language = if is_language { info } else { "" };
        let lines = (!is_language).then_some(info).into_iter().chain(code);
        let lines: Vec<String> = lines.map(printable_with_tabs).collect();
        let longest = lines.iter().map(|line| backticks(line.trim_start())).max().unwrap_or(0);
        let fence = "`".repeat((longest + 1).clamp(3, MAX_BACKTICKS));
        self.lines.push(format!("{fence}{language}"));
        for line in lines {
            // An indented fence ends no block.
            let indent = if line.trim_start().starts_with(&fence) { "    " } else { "" };
            self.lines.push(format!("{indent}{line}"));
        }
        self.lines.push(fence);
    }
}

/// The table at the start of these lines: rows between `|`, of which the second has only dashes.
fn table(lines: &[&str]) -> Option<Vec<String>> {
    let is_rule = |cell: &String| {
        let dashes = cell.strip_prefix(':').unwrap_or(cell);
        let dashes = dashes.strip_suffix(':').unwrap_or(dashes);
        !dashes.is_empty() && dashes.bytes().all(|byte| byte == b'-')
    };
    let cells = |line: &&str| -> Option<Vec<String>> {
        let row = line.trim_end().strip_prefix('|')?.strip_suffix('|')?;
        Some(row.split('|').map(|cell| inline(&printable(cell.trim()))).collect())
    };
    let columns = cells(lines.first()?)?.len();
    cells(lines.get(1)?).filter(|rule| rule.len() == columns && rule.iter().all(is_rule))?;
    // The renderer would drop the extra cells of a longer row.
    let rows = lines.iter().map_while(cells).take_while(|row| row.len() == columns);
    Some(rows.map(|row| format!("| {} |", row.join(" | "))).collect())
}

/// The list of two or more items at the start of these lines. They must have the same bullet, which
/// the lines of a diff do not, or the numbers that the renderer would give them.
fn list(lines: &[&str]) -> Option<Vec<String>> {
    let (first, _) = lines.first()?.split_once(' ')?;
    let digits = first.strip_suffix('.').filter(|digits| digits.len() <= 4);
    let number = digits.and_then(|digits| digits.parse::<u32>().ok());
    let items = (0_u32..).zip(lines).map_while(|(index, line)| {
        let marker = match number {
            Some(number) => format!("{}. ", number + index),
            None => format!("{} ", ["-", "*"].into_iter().find(|bullet| *bullet == first)?),
        };
        let text = line.strip_prefix(&marker).filter(|text| !is_laid_out(text, true))?;
        Some(marker + &without_block_marker(inline(&printable(text.trim()))))
    });
    Some(items.collect::<Vec<_>>()).filter(|items| items.len() > 1)
}

/// Whether a line is indented or has columns. On its own, it may have stray spaces.
fn is_laid_out(line: &str, has_neighbours: bool) -> bool {
    let line = line.trim_end();
    let gap = if has_neighbours { "  " } else { "   " };
    let has_gap = |part: &Inline<'_>| match part {
        Inline::Text(text) => text.contains(gap) || text.contains('\t'),
        Inline::Code(_) | Inline::Link(_) => false,
    };
    (has_neighbours && line.starts_with(' ')) || parts(line).iter().any(has_gap)
}

fn printable_with_tabs(line: &str) -> String {
    line.split('\t').map(printable).collect::<Vec<Cow<'_, str>>>().join("\t")
}

/// Number of backticks with which a text begins.
fn backticks(text: &str) -> usize {
    text.bytes().take_while(|byte| *byte == b'`').count()
}

fn parts(line: &str) -> Vec<Inline<'_>> {
    let mut parts = Vec::new();
    let mut from = 0;
    for code in markup::code(line) {
        if code.content.start - code.whole.start <= MAX_BACKTICKS {
            add_text_and_links(&mut parts, &line[from..code.whole.start]);
            from = code.whole.end;
            parts.push(Inline::Code(&line[code.whole]));
        }
    }
    add_text_and_links(&mut parts, &line[from..]);
    parts
}

fn add_text_and_links<'a>(parts: &mut Vec<Inline<'a>>, text: &'a str) {
    let mut from = 0;
    for link in links::find(text) {
        parts.push(Inline::Text(&text[from..link.start]));
        from = link.end;
        parts.push(Inline::Link(&text[link]));
    }
    parts.push(Inline::Text(&text[from..]));
}

pub(super) fn inline(line: &str) -> String {
    let written = |part| match part {
        Inline::Text(text) => escaped(text),
        Inline::Code(code) => code.to_owned(),
        Inline::Link(url) => link(url),
    };
    parts(line).into_iter().map(written).collect()
}

fn link(url: &str) -> String {
    // Backslashes have no meaning between angle brackets, but entities do.
    if url.contains(';') { format!("<{}>", url.replace('&', "&amp;")) } else { format!("<{url}>") }
}

/// Keeps a line from beginning a heading, a quote, a list or a table.
fn without_block_marker(mut line: String) -> String {
    let digits = line.bytes().take_while(u8::is_ascii_digit).count();
    let markers: &[char] =
        if digits > 0 { &['.', ')'] } else { &['#', '>', '-', '+', '=', '|', ':'] };
    if line[digits..].starts_with(markers) {
        line.insert(digits, '\\');
    }
    line
}

/// A text on one line, in which nothing is markup or a link.
pub(crate) fn escaped(text: &str) -> String {
    let text = printable(text);
    let mut out = String::with_capacity(text.len());
    for (at, c) in text.char_indices() {
        let before = &text[..at];
        let after = &text[at + c.len_utf8()..];
        let is_markup = match c {
            '\\' | '`' | '*' | '[' | ']' | '<' | '~' | '$' => true,
            '_' => {
                !(before.ends_with(char::is_alphanumeric)
                    && after.starts_with(char::is_alphanumeric))
            }
            '&' => !after.starts_with([' ', '&']),
            // The renderer would make a link of what follows, with all backslashes in it.
            ':' => after.starts_with("//"),
            '.' => before.ends_with("www"),
            _ => false,
        };
        if is_markup {
            out.push('\\');
        }
        out.push(c);
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn code_and_links_stay_and_other_marks_are_escaped() {
        for (text, written) in [
            ("rm *.tmp && echo &lt; a_b _c", "rm \\*.tmp && echo \\&lt; a_b \\_c"),
            ("run `rm  *.tmp` now", "run `rm  *.tmp` now"),
            ("see https://a.example/~b/_c?d[]=e.", "see <https://a.example/~b/_c?d[]=e>."),
            ("two\n\n# lines\n1. more", "two\\\n  \\\n  \\# lines\\\n  1\\. more"),
            ("do\n```sh\nls\t*\n```\nnow", "do\n  ```sh\n  ls\t*\n  ```\n  now"),
        ] {
            assert_eq!(item("a: ", text), format!("- a: {written}\n"));
        }
    }

    #[test]
    fn lists_and_tables_stay_what_they_are() {
        for (text, written) in [
            ("do\n1. stop *\n2. # go\nok", "do\n\n1. stop \\*\n2. \\# go\n\nok"),
            (
                "see\n| a  | b |\n|:--|--|\n| 1 | <2 |",
                "see\n\n| a | b |\n| :-- | -- |\n| 1 | \\<2 |\n",
            ),
            ("x\n- old\n+ new", "x\\\n\\- old\\\n\\+ new"),
            ("x\n1. a\n3. b", "x\\\n1\\. a\\\n3\\. b"),
        ] {
            assert_eq!(item("a: ", text), format!("- a: {}\n", written.replace('\n', "\n  ")));
        }
    }

    #[test]
    fn text_whose_spaces_matter_is_a_block_with_its_links_below() {
        assert_eq!(
            item("a: ", "spec:\n  url: http://b.example"),
            "- a:\n  ```\n  spec:\n    url: http://b.example\n  ```\n  <http://b.example>\n"
        );
        assert_eq!(item("a: ", "x\n ```"), "- a:\n  ````\n  x\n   ```\n  ````\n");
    }
}

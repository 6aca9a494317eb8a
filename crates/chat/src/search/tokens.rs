//! Splits folded text into the tokens of the search index, and a query into conditions on tokens.
//!
//! A token is a run of letters and digits. In scripts without spaces, such as Chinese, a run would
//! be a whole sentence, so each pair of adjacent characters is a token instead.

use unicode_normalization::char::is_combining_mark;

/// Text that some token of every matching message contains.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Term {
    pub text: String,
    /// The token starts with the text.
    pub is_prefix: bool,
    /// The token ends with the text.
    pub is_suffix: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Class {
    /// A letter or digit of a script that separates its words.
    Letter,
    /// Any other character beyond ASCII.
    Unspaced,
    Separator,
}

fn class_of(c: char) -> Class {
    if c.is_ascii() {
        return if c.is_ascii_alphanumeric() { Class::Letter } else { Class::Separator };
    }
    let is_unspaced_script = matches!(c,
        // Thai, Lao, Tibetan and Myanmar
        '\u{e00}'..='\u{109f}'
        // Khmer
        | '\u{1780}'..='\u{17ff}'
        // Chinese and Japanese
        | '\u{2e80}'..='\u{a4cf}' | '\u{f900}'..='\u{faff}' | '\u{20000}'..='\u{3ffff}'
        // Korean has spaces, but attaches particles to its words.
        | '\u{1100}'..='\u{11ff}' | '\u{ac00}'..='\u{d7ff}'
    );
    if !is_unspaced_script && (c.is_alphanumeric() || is_combining_mark(c)) {
        Class::Letter
    } else {
        Class::Unspaced
    }
}

/// Whether a byte offset of a folded text is not in the middle of a word.
pub(super) fn is_word_boundary(text: &str, at: usize) -> bool {
    let Some((before, after)) = text.split_at_checked(at) else { return false };
    let is_letter = |c: Option<char>| c.is_some_and(|c| class_of(c) == Class::Letter);
    !(is_letter(before.chars().next_back()) && is_letter(after.chars().next()))
}

/// Calls `visit` with each run of characters of one class, other than separators, and its offset.
fn for_each_run(text: &str, mut visit: impl FnMut(Class, usize, &str)) {
    let mut start = 0;
    let mut current = Class::Separator;
    let classes = text.char_indices().map(|(at, c)| (at, class_of(c)));
    for (at, class) in classes.chain([(text.len(), Class::Separator)]) {
        if class == current {
            continue;
        }
        if current != Class::Separator
            && let Some(run) = text.get(start..at)
        {
            visit(current, start, run);
        }
        start = at;
        current = class;
    }
}

/// Each pair of adjacent characters. Empty if the run has only one character.
fn pairs(run: &str) -> impl Iterator<Item = &str> {
    let starts = run.char_indices().map(|(at, _)| at);
    let ends = run.char_indices().map(|(at, c)| at + c.len_utf8()).skip(1);
    starts.zip(ends).filter_map(|(start, end)| run.get(start..end))
}

fn has_pairs(class: Class, run: &str) -> bool {
    class == Class::Unspaced && run.chars().nth(1).is_some()
}

pub(super) fn for_each_token(folded: &str, visit: &mut impl FnMut(&str)) {
    for_each_run(folded, |class, _, run| {
        if has_pairs(class, run) { pairs(run).for_each(&mut *visit) } else { visit(run) }
    });
}

/// Adds the terms of one folded word of a query, which may be a phrase.
pub(super) fn add_terms(folded: &str, is_whole: bool, terms: &mut Vec<Term>) {
    for_each_run(folded, |class, start, run| {
        if has_pairs(class, run) {
            let term =
                |pair: &str| Term { text: pair.to_owned(), is_prefix: true, is_suffix: true };
            return terms.extend(pairs(run).map(term));
        }
        // At either end of the query's word, the text's token may continue. A single unspaced
        // character may be either half of a pair.
        let is_letters = class == Class::Letter;
        let is_prefix = is_letters && (is_whole || start > 0);
        let is_suffix = is_letters && (is_whole || start + run.len() < folded.len());
        terms.push(Term { text: run.to_owned(), is_prefix, is_suffix });
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_are_tokens_and_so_are_pairs_in_scripts_without_spaces() {
        let mut tokens = Vec::new();
        for_each_token("inc-42: диск db1障害です 日 नमस्ते", &mut |it| {
            tokens.push(it.to_owned())
        });
        assert_eq!(tokens, ["inc", "42", "диск", "db1", "障害", "害で", "です", "日", "नमस्ते"]);
    }

    #[test]
    fn only_the_ends_of_a_query_may_be_parts_of_tokens() {
        let terms = |word, is_whole| {
            let mut terms = Vec::new();
            add_terms(word, is_whole, &mut terms);
            terms.iter().map(|term| (term.is_prefix, term.is_suffix)).collect::<Vec<_>>()
        };
        assert_eq!(terms("disk is full", false), [(false, true), (true, true), (true, false)]);
        assert_eq!(terms("inc-42", true), [(true, true), (true, true)]);
        assert_eq!(terms("日", true), [(false, false)]);
        assert_eq!(terms("->", false), []);
    }
}

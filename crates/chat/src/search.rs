//! Finds words in texts: any part of a word, in any script, without regard to case, accents and
//! width. Word and text are folded to a common form, which for ASCII is only the lower case.

use memchr::memmem::Finder;
use std::ops::Range;
use std::sync::LazyLock;
use unicode_normalization::char::{compose, decompose_compatible};

/// Number of characters in the table: the Basic Multilingual Plane.
const PLANE: u32 = 0x1_0000;
/// Table entry for characters that are dropped. Not a character itself.
const NOTHING: char = '\u{10fffe}';
/// Table entry for characters that expand to several. Not a character itself.
const SEVERAL: char = '\u{10ffff}';

/// The folded form of each character below [`PLANE`].
static TABLE: LazyLock<Vec<char>> = LazyLock::new(|| {
    let mut folded = String::new();
    let mut of = |c: char| {
        folded.clear();
        add_parts(&mut folded, c);
        let mut parts = folded.chars();
        match (parts.next(), parts.next()) {
            (None, _) => NOTHING,
            (Some(only), None) => only,
            (Some(_), Some(_)) => SEVERAL,
        }
    };
    (0..PLANE).map(|code| char::from_u32(code).map_or(NOTHING, &mut of)).collect()
});

/// The words that a text must contain.
#[derive(Clone, Debug, Default)]
pub struct Pattern {
    /// The longest one first, because the fewest texts have it.
    words: Vec<Word>,
}

#[derive(Clone, Debug)]
struct Word {
    given: String,
    folded: String,
    finder: Finder<'static>,
}

impl Pattern {
    /// A pattern of these words, each of which may contain spaces. Without a word, every text
    /// matches. `None` if a word folds to nothing, as a lone accent does.
    #[must_use]
    pub fn new(words: &[String]) -> Option<Self> {
        let word = |word: &String| {
            let mut folded = String::new();
            fold(word, &mut folded);
            let finder = Finder::new(folded.as_bytes()).into_owned();
            (!folded.is_empty()).then_some(Word { given: word.clone(), folded, finder })
        };
        let mut words = words.iter().map(word).collect::<Option<Vec<_>>>()?;
        words.sort_by_key(|word| std::cmp::Reverse(word.folded.len()));
        Some(Self { words })
    }

    /// Whether every text matches.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.words.is_empty()
    }

    /// The words as they were given.
    pub fn words(&self) -> impl Iterator<Item = &str> {
        self.words.iter().map(|word| word.given.as_str())
    }

    /// The longest word, folded.
    #[must_use]
    pub fn longest(&self) -> Option<&str> {
        self.words.first().map(|word| word.folded.as_str())
    }

    /// Whether a text contains all words. `scratch` is a scratch buffer; reuse it for the next text.
    #[must_use]
    pub fn matches(&self, text: &[u8], scratch: &mut String) -> bool {
        if self.words.is_empty() {
            return true;
        }
        scratch.clear();
        match std::str::from_utf8(text) {
            Ok(text) if text.is_ascii() => {
                scratch.push_str(text);
                scratch.make_ascii_lowercase();
            }
            Ok(text) => fold(text, scratch),
            Err(_) => fold(&String::from_utf8_lossy(text), scratch),
        }
        self.words.iter().all(|word| word.finder.find(scratch.as_bytes()).is_some())
    }

    /// The byte range of the first match in a text.
    #[must_use]
    pub fn find(&self, text: &str) -> Option<Range<usize>> {
        let mut folded = String::new();
        // Where each character begins, in the folded text and in the original one.
        let mut begins = Vec::new();
        for (at, c) in text.char_indices() {
            begins.push((folded.len(), at));
            fold_char(c, &mut folded);
        }
        let found = self.words.iter().filter_map(|word| {
            let at = word.finder.find(folded.as_bytes())?;
            Some((at, at + word.folded.len()))
        });
        let (from, to) = found.min()?;
        let begin = begins.iter().take_while(|(at, _)| *at <= from).last();
        let end = begins.iter().find(|(at, _)| *at >= to);
        Some(begin.map_or(0, |(_, at)| *at)..end.map_or(text.len(), |(_, at)| *at))
    }
}

/// Appends the folded form of a text.
fn fold(text: &str, out: &mut String) {
    text.chars().for_each(|c| fold_char(c, out));
}

fn fold_char(c: char, out: &mut String) {
    if c.is_ascii() {
        return out.push(c.to_ascii_lowercase());
    }
    match TABLE.get(c as usize) {
        Some(&NOTHING) => {}
        Some(&SEVERAL) | None => add_parts(out, c),
        Some(&folded) => add(out, folded),
    }
}

/// Appends a character's decomposition: base letters in lower case, without accents.
fn add_parts(out: &mut String, c: char) {
    decompose_compatible(c, |part| match part {
        _ if is_ignored(part) => {}
        'ß' | 'ẞ' => out.push_str("ss"),
        'ς' => out.push('σ'),
        _ => part.to_lowercase().filter(|lower| !is_ignored(*lower)).for_each(|c| add(out, c)),
    });
}

/// Appends a character. Japanese voicing marks and Hangul jamo are recomposed with the preceding
/// character, because they form a different letter rather than an accent.
fn add(out: &mut String, c: char) {
    let joins = matches!(c, '\u{3099}' | '\u{309a}' | '\u{1161}'..='\u{11c2}');
    if joins
        && let Some(before) = out.chars().next_back()
        && let Some(whole) = compose(before, c)
    {
        out.pop();
        return out.push(whole);
    }
    out.push(c);
}

/// Accents, vowel points, and characters without a width of their own.
const fn is_ignored(c: char) -> bool {
    matches!(c,
        // Latin, Greek and Cyrillic.
        '\u{300}'..='\u{36f}' | '\u{483}'..='\u{487}' | '\u{1ab0}'..='\u{1aff}'
        | '\u{1dc0}'..='\u{1dff}' | '\u{20d0}'..='\u{20ff}' | '\u{fe20}'..='\u{fe2f}'
        // Hebrew and Arabic, including the tatweel.
        | '\u{591}'..='\u{5bd}' | '\u{5bf}' | '\u{5c1}' | '\u{5c2}' | '\u{5c4}' | '\u{5c5}'
        | '\u{5c7}' | '\u{610}'..='\u{61a}' | '\u{640}' | '\u{64b}'..='\u{65f}' | '\u{670}'
        | '\u{6d6}'..='\u{6dc}'
        // Soft hyphen, joiners, direction marks, variation selectors.
        | '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{2060}' | '\u{fe00}'..='\u{fe0f}' | '\u{feff}'
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scripts::seeds;
    use rand::Rng;
    use rand::rngs::StdRng;

    fn pattern(words: &[&str]) -> Pattern {
        let words: Vec<String> = words.iter().map(|word| (*word).to_owned()).collect();
        Pattern::new(&words).unwrap()
    }

    fn finds(word: &str, text: &str) -> bool {
        pattern(&[word]).matches(text.as_bytes(), &mut String::new())
    }

    #[test]
    fn any_part_of_a_word_is_found_in_any_script() {
        for (word, text) in [
            ("data", "the Database is down"),
            ("BASE", "the database is down"),
            ("resume", "his RÉSUMÉ"),
            ("résumé", "his resume"),
            ("strasse", "Große Straße"),
            ("STRAẞE", "strasse"),
            ("database", "Ｄａｔａｂａｓｅ"),
            ("istanbul", "İstanbul"),
            ("ταση", "η ΚΑΤΆΣΤΑΣΗ"),
            ("οσ", "ΛΌΓΟΣ"),
            ("елка", "Ёлка"),
            ("障害", "データベースの障害です"),
            ("ガイド", "ｶﾞｲﾄﾞ"),
            ("ガ", "カ\u{3099}"),
            ("한국", "\u{1112}\u{1161}\u{11ab}\u{1100}\u{116e}\u{11a8}"),
            ("שלום", "שָׁלוֹם"),
            ("محمد", "مُحَمَّد"),
            ("नमस्ते", "नमस्ते दुनिया"),
            ("việt", "Viet Nam"),
            ("👩", "a 👩‍💻 writes"),
            ("two words", "Two Words, in this order"),
        ] {
            assert!(finds(word, text), "{word} in {text}");
        }
        for (word, text) in [
            ("databases", "the database is down"),
            ("words two", "two words"),
            ("ハ", "パ"),
            ("障害", "the database is down"),
            ("a", ""),
            ("国", "中"),
        ] {
            assert!(!finds(word, text), "{word} in {text}");
        }
    }

    #[test]
    fn every_word_must_be_there_and_no_word_means_all() {
        let both = pattern(&["disk", "db2"]);
        assert_eq!(both.longest(), Some("disk"));
        let has = |text: &str| both.matches(text.as_bytes(), &mut String::new());
        assert_eq!(
            [has("DB2: the disk is full"), has("the disk"), has("db2")],
            [true, false, false]
        );
        assert!(pattern(&[]).matches(b"anything", &mut String::new()));
        assert!(Pattern::new(&["\u{301}".to_owned()]).is_none(), "nothing to look for");
        assert!(pattern(&["caf"]).matches(b"caf\xe9", &mut String::new()), "damaged text");
    }

    #[test]
    fn match_offsets_refer_to_the_original_text() {
        let found =
            |words: &[&str], text: &str| pattern(words).find(text).map(|at| text[at].to_owned());
        assert_eq!(found(&["resume"], "x Ré\u{301}sumé y").as_deref(), Some("Ré\u{301}sumé"));
        assert_eq!(found(&["b", "a"], "c a b").as_deref(), Some("a"), "the first one");
        assert_eq!(found(&["ss"], "Straße").as_deref(), Some("ß"));
        assert_eq!(found(&["x"], "Straße"), None);
    }

    /// A text of letters that differ in case, accents and width, with the plain form of each.
    fn letters(rng: &mut StdRng, most: usize) -> Vec<(&'static str, char)> {
        const LETTERS: [(&str, char); 12] = [
            ("a", 'a'),
            ("A", 'a'),
            ("ä", 'a'),
            ("ａ", 'a'),
            ("b", 'b'),
            ("B", 'b'),
            ("é", 'e'),
            ("E\u{301}", 'e'),
            ("日", '日'),
            ("ガ", 'ガ'),
            ("ж", 'ж'),
            ("Ж", 'ж'),
        ];
        let ascii = rng.random_bool(0.3);
        let letters = if ascii { &LETTERS[..2] } else { &LETTERS[..] };
        (0..rng.random_range(1..=most))
            .map(|_| letters[rng.random_range(0..letters.len())])
            .collect()
    }

    #[test]
    fn texts_are_matched_as_letter_by_letter() {
        let mut scratch = String::new();
        let mut found = 0;
        seeds(3_000, |rng| {
            let text = letters(rng, 30);
            let word = letters(rng, 3);
            let plain = |letters: &[(&str, char)]| letters.iter().map(|l| l.1).collect::<Vec<_>>();
            let spelled =
                |letters: &[(&str, char)]| letters.iter().map(|l| l.0).collect::<String>();
            let letters = plain(&text);
            let needle = plain(&word);
            let expected = letters.windows(needle.len()).any(|part| part == needle);
            let text = spelled(&text);
            let word = spelled(&word);
            let pattern = pattern(&[&word]);
            assert_eq!(
                pattern.matches(text.as_bytes(), &mut scratch),
                expected,
                "{word} in {text}"
            );
            assert_eq!(pattern.find(&text).is_some(), expected, "{word} in {text}");
            found += u32::from(expected);
        });
        assert!(found > 100 || std::env::var_os("RUSTCHAT_SEED").is_some(), "{found}");
    }
}

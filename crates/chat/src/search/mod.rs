//! Finds words in texts: any part of a word, in any script, without regard to case, accents and
//! typographic variants. A phrase is also found across colour codes, and the marks of emphasis and
//! code.

pub(crate) mod fold;
mod unicode;

use crate::text::colours;
use fold::{fold, fold_char};
use memchr::memmem::Finder;
use std::ops::Range;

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
    /// Its longest run of ASCII letters and digits, which no delimiter divides in a text.
    anchor: Finder<'static>,
}

impl Pattern {
    /// A pattern of these words, each of which may contain spaces. Without a word, every text
    /// matches. `None` if a word folds to nothing, as a lone accent does.
    pub fn new(words: &[String]) -> Option<Self> {
        let word = |word: &String| {
            let mut folded = String::new();
            fold(word, &mut folded);
            let finder = Finder::new(folded.as_bytes()).into_owned();
            let runs = folded.split(|c: char| !c.is_ascii_alphanumeric());
            let anchor = runs.max_by_key(|run| run.len()).unwrap_or_default();
            let anchor = Finder::new(anchor).into_owned();
            (!folded.is_empty()).then_some(Word { given: word.clone(), folded, finder, anchor })
        };
        let mut words = words.iter().map(word).collect::<Option<Vec<_>>>()?;
        words.sort_by_key(|word| std::cmp::Reverse(word.folded.len()));
        Some(Self { words })
    }

    /// Whether every text matches.
    pub const fn is_empty(&self) -> bool {
        self.words.is_empty()
    }

    /// The words as they were given.
    pub fn words(&self) -> impl Iterator<Item = &str> {
        self.words.iter().map(|word| word.given.as_str())
    }

    /// A part that each matching text in ASCII without colour codes has, apart from its case: the
    /// longest run of letters and digits in the words. It is not ASCII if no such text matches.
    pub fn required_part(&self) -> Option<&str> {
        let words = self.words.iter().map(|word| word.folded.as_str());
        let runs =
            words.flat_map(|word| word.split(|c: char| c.is_ascii() && !c.is_alphanumeric()));
        runs.filter(|run| !run.is_empty()).max_by_key(|run| (!run.is_ascii(), run.len()))
    }

    /// Whether a text contains all words. `scratch` is a scratch buffer; reuse it for the next text.
    pub fn matches(&self, text: &[u8], scratch: &mut String) -> bool {
        if self.words.is_empty() {
            return true;
        }
        scratch.clear();
        match std::str::from_utf8(text) {
            Ok(text) => fold(&colours::strip(text), scratch),
            Err(_) => fold(&colours::strip(&String::from_utf8_lossy(text)), scratch),
        }
        self.words.iter().all(|word| word.find(scratch.as_bytes()).is_some())
    }

    /// The byte range of the first match in a text.
    pub fn find(&self, text: &str) -> Option<Range<usize>> {
        let mut folded = String::new();
        // The end offset of each character, in the folded text and in the original one.
        let mut ends = Vec::new();
        let mut codes = colours::find(text).peekable();
        for (at, c) in text.char_indices() {
            codes.next_if(|code| code.end <= at);
            if codes.peek().is_none_or(|code| at < code.start) {
                fold_char(c, &mut folded);
            }
            ends.push((folded.len(), at + c.len_utf8()));
        }
        let found = self.words.iter().filter_map(|word| word.find(folded.as_bytes()));
        let found = found.min_by_key(|found| (found.start, found.end))?;
        let before = ends.iter().take_while(|(end, _)| *end <= found.start).last();
        // With the accents that follow its last letter.
        let (folded_end, _) = ends.iter().find(|(end, _)| *end >= found.end)?;
        let (_, end) = ends.iter().rfind(|(end, _)| end == folded_end)?;
        Some(before.map_or(0, |(_, end)| *end)..*end)
    }
}

impl Word {
    /// Finds the word in a folded text: unchanged, or else with delimiters in between.
    fn find(&self, text: &[u8]) -> Option<Range<usize>> {
        if let Some(at) = self.finder.find(text) {
            return Some(at..at + self.folded.len());
        }
        if self.anchor.needle().len() == self.folded.len() {
            return None;
        }
        self.anchor.find(text)?;
        delimiters(text).next()?;
        let mut bare = Vec::with_capacity(text.len());
        let mut next = 0;
        for at in delimiters(text).chain([text.len()]) {
            bare.extend_from_slice(text.get(next..at)?);
            next = at + 1;
        }
        let first = self.finder.find(&bare)?;
        let last = first + self.folded.len() - 1;
        let in_text = |at| delimiters(text).fold(at, |at, skipped| at + usize::from(skipped <= at));
        Some(in_text(first)..in_text(last) + 1)
    }
}

/// The offsets of the characters that may mark emphasis or code. Those within a word, as in
/// `snake_case`, do not.
fn delimiters(text: &[u8]) -> impl Iterator<Item = usize> {
    let is_letter = |at: usize| text.get(at).is_some_and(u8::is_ascii_alphanumeric);
    let mut all = memchr::memchr3_iter(b'*', b'_', b'`', text).peekable();
    let runs = std::iter::from_fn(move || {
        let start = all.next()?;
        let mut end = start + 1;
        while all.next_if_eq(&end).is_some() {
            end += 1;
        }
        Some(start..end)
    });
    runs.filter(move |run| !(run.start > 0 && is_letter(run.start - 1) && is_letter(run.end)))
        .flatten()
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
            ("KIRMIZI", "kırmızı"),
            ("yazılım", "YAZILIM"),
            ("lodz", "Łódź"),
            ("da nang", "Đà Nẵng"),
            ("kobenhavn", "København"),
            ("oeuvre", "Œuvre"),
            ("thordur", "Þórður"),
            ("can't", "it can’t start"),
            ("п'ять", "пʼять"),
            ("\"ok\"", "„ok“"),
            ("1-3", "pages 1–3"),
            ("-5", "−5 °C"),
            ("wait...", "wait…"),
            ("a b", "a\u{a0}b"),
            ("2026", "٢٠٢٦"),
            ("احمد", "أحمد"),
            ("जरूर", "ज़रूर"),
            ("мой", "МОИ\u{306}"),
            ("disk is full", "the **disk** is full"),
            ("max_size is 5", "`max_size` is _5_"),
            ("host=db1", "\x1b[3mhost\x1b[0m\x1b[2m=\x1b[0mdb1"),
            ("timeout", "\x1b[01;31m\x1b[Ktime\x1b[m\x1b[Kout"),
            ("**disk**", "the **disk** is full"),
            ("これは重要", "これは**重要**です"),
        ] {
            assert!(finds(word, text), "{word} in {text}");
        }
        for (word, text) in [
            ("databases", "the database is down"),
            ("words two", "two words"),
            ("ハ", "パ"),
            ("障害", "the database is down"),
            ("a", ""),
            ("31m", "\x1b[31mred"),
            ("国", "中"),
            ("privet", "привет"),
            ("pop", "рор"),
            ("мои", "мой"),
            ("かな", "カナ"),
            ("하", "한"),
            ("कल", "काल"),
            ("*disk*", "the disk"),
            ("a maxsize", "a max_size"),
            ("a maxsize", "a max__size"),
        ] {
            assert!(!finds(word, text), "{word} in {text}");
        }
    }

    #[test]
    fn every_word_must_be_there_and_no_word_means_all() {
        let both = pattern(&["disk", "db2"]);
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
    fn the_required_part_has_no_place_for_a_delimiter() {
        let part = |words: &[&str]| pattern(words).required_part().map(str::to_owned);
        assert_eq!(part(&["db2", "the Disk is"]).as_deref(), Some("disk"));
        assert_eq!(part(&["database", "ж"]).as_deref(), Some("ж"));
        assert_eq!(part(&["->"]), None);
    }

    #[test]
    fn match_offsets_refer_to_the_original_text() {
        let found =
            |words: &[&str], text: &str| pattern(words).find(text).map(|at| text[at].to_owned());
        assert_eq!(found(&["resume"], "x Ré\u{301}sumé y").as_deref(), Some("Ré\u{301}sumé"));
        assert_eq!(found(&["b", "a"], "c a b").as_deref(), Some("a"), "the first one");
        assert_eq!(found(&["ss"], "Straße").as_deref(), Some("ß"));
        assert_eq!(found(&["x"], "Straße"), None);
        assert_eq!(found(&["s"], "ße").as_deref(), Some("ß"));
        assert_eq!(found(&["cafe"], "e\u{301}cafe\u{301}!").as_deref(), Some("cafe\u{301}"));
        assert_eq!(found(&["ガ"], "カカ\u{3099}カ").as_deref(), Some("カ\u{3099}"));
        assert_eq!(found(&["ab"], "\x1b[1ma\x1b[m\x1b[Kb").as_deref(), Some("a\x1b[m\x1b[Kb"));
        let phrase = found(&["disk is full"], "*Łódź*: the **disk** is `full` now");
        assert_eq!(phrase.as_deref(), Some("disk** is `full"));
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

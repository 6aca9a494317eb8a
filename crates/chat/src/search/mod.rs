//! Finds words in texts: whole words or any part of one, in any script, without regard to case, accents and
//! typographic variants. A phrase is also found across colour codes, and the marks of emphasis and
//! code.

pub(crate) mod fold;
mod tokens;
mod unicode;

pub use tokens::Term;

use crate::text::colours;
use fold::{fold, fold_char};
use memchr::memmem::Finder;
use std::ops::Range;

/// The versions of the Unicode data on which tokens depend, beside this crate's own tables.
pub const UNICODE_VERSIONS: [(u8, u8, u8); 2] =
    [char::UNICODE_VERSION, unicode_normalization::UNICODE_VERSION];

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
    /// It must not be a part of a longer word.
    is_whole: bool,
    finder: Finder<'static>,
    /// Its longest run of ASCII letters and digits, which no delimiter divides in a text.
    anchor: Finder<'static>,
}

impl Pattern {
    /// A pattern of these words, each of which may contain spaces. Without a word, every text
    /// matches. `None` if a word folds to nothing, as a lone accent does.
    pub fn new(words: &[String]) -> Option<Self> {
        Self::with_whole_words(words, &[])
    }

    /// Like [`Pattern::new`], with further words that must not be parts of longer ones: `db1` then
    /// matches `db1.example`, but not `db17`.
    pub fn with_whole_words(words: &[String], whole_words: &[String]) -> Option<Self> {
        let parts = words.iter().map(|word| Word::new(word, false));
        let whole = whole_words.iter().map(|word| Word::new(word, true));
        let mut words = parts.chain(whole).collect::<Option<Vec<_>>>()?;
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

    /// Those of [`Pattern::words`] that must not be parts of longer words.
    pub fn whole_words(&self) -> impl Iterator<Item = &str> {
        self.words.iter().filter(|word| word.is_whole).map(|word| word.given.as_str())
    }

    /// The conditions that the tokens of every matching text fulfil; see [`for_each_token`].
    pub fn terms(&self) -> Vec<Term> {
        let mut terms = Vec::new();
        for word in &self.words {
            tokens::add_terms(&word.folded, word.is_whole, &mut terms);
        }
        terms.sort();
        terms.dedup();
        terms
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
        fold_text(text, scratch);
        self.words.iter().all(|word| word.find(scratch).is_some())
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
        let found = self.words.iter().filter_map(|word| word.find(&folded));
        let found = found.min_by_key(|found| (found.start, found.end))?;
        let before = ends.iter().take_while(|(end, _)| *end <= found.start).last();
        // With the accents that follow its last letter.
        let (folded_end, _) = ends.iter().find(|(end, _)| *end >= found.end)?;
        let (_, end) = ends.iter().rfind(|(end, _)| end == folded_end)?;
        Some(before.map_or(0, |(_, end)| *end)..*end)
    }
}

impl Word {
    /// `None` if the word folds to nothing.
    fn new(given: &str, is_whole: bool) -> Option<Self> {
        let mut folded = String::new();
        fold(given, &mut folded);
        let finder = Finder::new(folded.as_bytes()).into_owned();
        let runs = folded.split(|c: char| !c.is_ascii_alphanumeric());
        let anchor = runs.max_by_key(|run| run.len()).unwrap_or_default();
        let anchor = Finder::new(anchor).into_owned();
        (!folded.is_empty()).then(|| Self {
            given: given.to_owned(),
            folded,
            is_whole,
            finder,
            anchor,
        })
    }

    /// Finds the word in a folded text: unchanged, or else with delimiters in between.
    fn find(&self, text: &str) -> Option<Range<usize>> {
        if let Some(at) = self.find_unchanged(text) {
            return Some(at..at + self.folded.len());
        }
        if self.anchor.needle().len() == self.folded.len() {
            return None;
        }
        self.anchor.find(text.as_bytes())?;
        let first = self.find_unchanged(&without_delimiters(text)?)?;
        let last = first + self.folded.len() - 1;
        let in_text = |at| {
            delimiters(text.as_bytes()).fold(at, |at, skipped| at + usize::from(skipped <= at))
        };
        Some(in_text(first)..in_text(last) + 1)
    }

    fn find_unchanged(&self, text: &str) -> Option<usize> {
        let mut from = 0;
        loop {
            let at = from + self.finder.find(text.as_bytes().get(from..)?)?;
            let ends = [at, at + self.folded.len()];
            if !self.is_whole || ends.iter().all(|end| tokens::is_word_boundary(text, *end)) {
                return Some(at);
            }
            // Occurrences may overlap, as those of `1.1` do in `11.1.1`.
            from = at + 1;
        }
    }
}

/// Replaces the content of `folded` with the form of a message's text that searches compare.
fn fold_text(text: &[u8], folded: &mut String) {
    folded.clear();
    match std::str::from_utf8(text) {
        Ok(text) => fold(&colours::strip(text), folded),
        Err(_) => fold(&colours::strip(&String::from_utf8_lossy(text)), folded),
    }
}

/// Calls `visit` with the index tokens of a message's text, which may repeat. If a [`Pattern`]
/// matches the text, each of its [terms](Pattern::terms) matches a token.
pub fn for_each_token(text: &[u8], scratch: &mut String, mut visit: impl FnMut(&str)) {
    fold_text(text, scratch);
    tokens::for_each_token(scratch, &mut visit);
    // Only beyond ASCII can the removal of a delimiter join two tokens.
    if !scratch.is_ascii()
        && let Some(bare) = without_delimiters(scratch)
    {
        tokens::for_each_token(&bare, &mut visit);
    }
}

/// `None` if the text has no [`delimiters`].
fn without_delimiters(text: &str) -> Option<String> {
    delimiters(text.as_bytes()).next()?;
    let mut bare = String::with_capacity(text.len());
    let mut next = 0;
    for at in delimiters(text.as_bytes()).chain([text.len()]) {
        bare.push_str(text.get(next..at)?);
        next = at + 1;
    }
    Some(bare)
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
    use rand::RngExt;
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
    fn a_whole_word_is_not_found_inside_a_longer_one() {
        let find = |word: &str, text: &str| {
            let pattern = Pattern::with_whole_words(&[], &[word.to_owned()]).unwrap();
            let found = pattern.find(text);
            assert_eq!(pattern.matches(text.as_bytes(), &mut String::new()), found.is_some());
            found.map(|found| found.start)
        };
        for (word, text, expected) in [
            ("db1", "db17 and db1.example", Some(9)),
            ("db1", "db17, mdb1", None),
            ("INC-42", "INC-421 (inc-42)", Some(9)),
            ("INC-42", "ZINC-42", None),
            ("ram", "the program's parameter", None),
            ("ram", "free_ram", Some(5)),
            ("1.1", "11.1.1", Some(3)),
            ("-v", "curl -vv -v", Some(9)),
            ("disk full", "**disk** _full_", Some(2)),
            ("disk full", "**disk** _fuller_", None),
            ("cafe", "cafés, café", Some(8)),
            ("диск", "дискета", None),
            ("障害", "大障害です", Some(3)),
            ("db1", "db1が停止", Some(0)),
            ("db1", "\x1b[1mdb1\x1b[0m7", None),
        ] {
            assert_eq!(find(word, text), expected, "{word} in {text}");
        }
    }

    #[test]
    fn every_term_of_a_matching_pattern_is_among_the_tokens() {
        const PIECES: [&str; 14] =
            ["a", "B", "1", "é", "ж", "日", "本", "👍", " ", "-", "*", "_", "`", "\x1b[1m"];
        let mut scratch = String::new();
        let mut matched = 0;
        seeds(5_000, |rng| {
            let length = rng.random_range(1..12);
            let text: Vec<&str> =
                (0..length).map(|_| PIECES[rng.random_range(0..PIECES.len())]).collect();
            let start = rng.random_range(0..length);
            let part = text[start..rng.random_range(start..length) + 1].iter().copied();
            let drops_markup = rng.random();
            let is_markup = |piece: &str| piece.starts_with(['*', '_', '`', '\x1b']);
            let word = [part.filter(|piece| !(drops_markup && is_markup(piece))).collect()];
            let (words, whole) =
                if rng.random() { (&word[..], &[][..]) } else { (&[][..], &word[..]) };
            let text = text.concat();
            let Some(pattern) = Pattern::with_whole_words(words, whole) else { return };
            if !pattern.matches(text.as_bytes(), &mut scratch) {
                return;
            }
            matched += 1;
            let mut tokens = Vec::new();
            for_each_token(text.as_bytes(), &mut scratch, |it| tokens.push(format!("<{it}>")));
            for term in pattern.terms() {
                let start = if term.is_prefix { "<" } else { "" };
                let end = if term.is_suffix { ">" } else { "" };
                let needle = format!("{start}{}{end}", term.text);
                assert!(tokens.iter().any(|token| token.contains(&needle)), "{word:?} in {text:?}");
            }
        });
        assert!(matched > 1_000 || std::env::var_os("RUSTCHAT_SEED").is_some(), "{matched}");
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

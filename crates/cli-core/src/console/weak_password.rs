//! Tells whether a password is easy to guess. The page has the same rule. Cases:
//! `tests/shared/passwords.json`.
//!
//! A password is split into pieces. A pattern is one piece, as is each other character.

use rustchat_chat::users::password::prepared;

const LEAST_PIECES: usize = 10;
/// Shorter patterns occur by chance.
const SHORTEST_PATTERN: usize = 3;
/// More letters in a row are probably several words.
const WORD_LETTERS: usize = 11;
/// Digits and signs that people append to a word, as in `2027!!`.
const SUFFIX_CHARACTERS: usize = 6;
/// A date or a telephone number, with its separators.
const NUMBER_CHARACTERS: usize = 16;

const WORDS: &str = "\
    rustchat chat password passwort passwd pass motdepasse contraseña senha welcome willkommen \
    admin administrator root login letmein changeme change default secret geheim test temp start \
    user guest company hello hallo iloveyou love trustno master dragon monkey shadow sunshine \
    princess superman batman starwars football baseball computer internet whatever spring summer \
    sommer autumn winter correcthorsebatterystaple";
/// The alphabet, and rows and columns of keyboards.
const SEQUENCES: &str = "\
    abcdefghijklmnopqrstuvwxyz 01234567890 !@#$%^&*() qwertyuiop qwertzuiop azertyuiop asdfghjkl \
    qsdfghjklm zxcvbnm yxcvbnm йцукенгшщзх 1qaz2wsx3edc4rfv5tgb qazwsxedcrfvtgb \
    1q2w3e4r5t6y7u8i9o0p a1b2c3d4e5f6";

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Weakness {
    #[error("it is short")]
    Short,
    #[error("it is little more than the user's name")]
    Name,
    #[error("it is little more than a word")]
    Word,
    #[error("it follows the alphabet or the keyboard")]
    Sequence,
    #[error("it repeats itself")]
    Repeat,
    #[error("it is little more than a number")]
    Number,
}

/// `names` has the user's name, and their full name if it is known.
pub fn weakness(password: &str, names: &str) -> Option<Weakness> {
    let password = prepared(password);
    let text: Vec<char> = password.to_lowercase().chars().collect();
    if text.len() < LEAST_PIECES {
        return Some(Weakness::Short);
    }
    match main_pattern(&text, &names.to_lowercase()) {
        // A year is often the suffix of an unlisted word.
        pattern @ (None | Some(Weakness::Number)) => weak_shape(&password).or(pattern),
        pattern => pattern,
    }
}

/// The longest pattern of a text that has too few pieces.
fn main_pattern(text: &[char], names: &str) -> Option<Weakness> {
    let mut found = Vec::new();
    let mut at = 0;
    while at < text.len() && found.len() < LEAST_PIECES {
        let (kind, length) = longest(patterns(text, at, names))?;
        at += if length >= SHORTEST_PATTERN { length } else { 1 };
        found.push((kind, length));
    }
    if found.len() < LEAST_PIECES { longest(found).map(|(kind, _)| kind) } else { None }
}

/// Of equally long patterns, the last one wins.
fn longest(all: impl IntoIterator<Item = (Weakness, usize)>) -> Option<(Weakness, usize)> {
    all.into_iter().max_by_key(|(_, length)| *length)
}

/// The number of characters from `at` on that each kind of pattern covers.
fn patterns(text: &[char], at: usize, names: &str) -> [(Weakness, usize); 5] {
    let rest = &text[at..];
    let copied = |source: &[char], starts: usize| {
        let length = |start: usize| {
            source[start..].iter().zip(rest).take_while(|(one, other)| one == other).count()
        };
        (0..starts).map(length).max().unwrap_or(0)
    };
    let letters: String = rest.iter().copied().map(plain_letter).collect();
    let word = |list: &str| {
        let begins =
            |word: &&str| letters.starts_with(&word.chars().map(plain_letter).collect::<String>());
        let words = list.split([' ', '.', '-', '_']).filter(begins);
        words.map(|word| word.chars().count()).max().unwrap_or(0)
    };
    let sequence = |keys: &str| {
        let there_and_back: Vec<char> = keys.chars().chain(keys.chars().rev()).collect();
        copied(&there_and_back, there_and_back.len())
    };
    let is_year =
        matches!(rest, ['1', '9', '0'..='9', '0'..='9', ..] | ['2', '0', '0'..='9', '0'..='9', ..]);
    [
        (Weakness::Number, if is_year { 4 } else { 0 }),
        (Weakness::Repeat, copied(text, at)),
        (Weakness::Sequence, SEQUENCES.split(' ').map(sequence).max().unwrap_or(0)),
        (Weakness::Word, word(WORDS)),
        (Weakness::Name, word(names)),
    ]
}

/// Undoes substitutions. `1` stands for both `i` and `l`, so these count as one letter.
const fn plain_letter(c: char) -> char {
    match c {
        '4' | '@' => 'a',
        '3' => 'e',
        '1' | '!' | 'l' => 'i',
        '0' => 'o',
        '5' | '$' => 's',
        '7' => 't',
        other => other,
    }
}

/// Finds a number, or a single word of any language with a suffix.
fn weak_shape(password: &str) -> Option<Weakness> {
    let word = password.trim_end_matches(|c: char| c.is_ascii() && !c.is_ascii_alphabetic());
    let suffix = password.len() - word.len();
    if word.is_empty() {
        return (suffix <= NUMBER_CHARACTERS).then_some(Weakness::Number);
    }
    let is_word = word.chars().count() <= WORD_LETTERS
        && (word.chars().skip(1).all(char::is_lowercase) || word.chars().all(char::is_uppercase));
    (is_word && suffix <= SUFFIX_CHARACTERS).then_some(Weakness::Word)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::Value;

    #[test]
    fn weak_passwords_are_those_that_the_page_warns_of() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/shared/passwords.json");
        let mut all: Value = serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
        let cases: Vec<([String; 2], Option<String>)> =
            serde_json::from_value(all["weaknesses"].take()).unwrap();
        for ([password, names], expected) in cases {
            let found = weakness(&password, &names).map(|why| why.to_string());
            assert_eq!(found, expected, "{password}");
        }
        assert_eq!(all["lists"], serde_json::json!([["words", WORDS], ["sequences", SEQUENCES]]));
    }
}

//! Splits full names into words that can be compared.

use super::words::{has_listed_word, unaccented};
use rustchat_chat::name::APOSTROPHES;

/// No valid full name has more.
const NAME_WORDS: usize = 64;
pub(super) const HONORIFICS: [&str; 7] = ["dr", "prof", "mr", "mrs", "ms", "phd", "md"];

/// The words of a full name, in lower case and without accents. The given name is first.
pub(super) fn name_words(full_name: &str) -> Vec<String> {
    let plain = unaccented(full_name).to_lowercase().replace(APOSTROPHES, "");
    let ordered = match plain.split_once(',') {
        Some((last, first)) if !has_listed_word("jr sr phd md", first) => format!("{first} {last}"),
        _ => plain,
    };
    let words = ordered.split(|c: char| !c.is_alphanumeric()).take(NAME_WORDS);
    words.filter(|word| !word.is_empty() && !HONORIFICS.contains(word)).map(str::to_owned).collect()
}

pub(super) fn given_name(full_name: &str) -> Option<String> {
    name_words(full_name).into_iter().next()
}

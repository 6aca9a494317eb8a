//! Compares titles and values without regard to case, accents, spaces and punctuation.

pub(super) use rustchat_chat::name::unaccented;

/// The form in which lists of words are written: "Prénom *" is `prenom`.
pub(super) fn key(text: &str) -> String {
    unaccented(text).chars().filter(|c| c.is_alphanumeric()).collect()
}

pub(super) fn is_listed(list: &str, key: &str) -> bool {
    !key.is_empty() && list.contains(key) && list.split(' ').any(|word| word == key)
}

pub(super) fn has_listed_word(list: &str, text: &str) -> bool {
    unaccented(text).split(|c: char| !c.is_alphanumeric()).any(|word| is_listed(list, word))
}

/// Whether the value of an option means this cell.
pub(super) fn is_same(typed: &str, cell: &str) -> bool {
    typed.to_lowercase().split_whitespace().eq(cell.to_lowercase().split_whitespace())
}

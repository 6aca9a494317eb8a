//! Ranks the names of rooms and people for what is typed. Cases: `tests/shared/names.json`.

use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;

/// How well a name matches a search. Greater is better.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rank {
    /// The letters appear in order, and have these points.
    Scattered(u32),
    Part,
    /// `dev` for `#web-dev`.
    WordPrefix,
    FullNamePrefix,
    Prefix,
    FullName,
    /// `ops` for `#ops`. A user of that name comes first, so that there is never a tie.
    RoomWithoutSign,
    Exact,
}

impl Rank {
    pub(crate) fn is_exact(self) -> bool {
        self >= Self::RoomWithoutSign
    }

    /// Whether the search begins the name, or words of the full name.
    pub(crate) fn is_prefix(self) -> bool {
        self >= Self::FullNamePrefix
    }
}

/// A room's name begins with `#`. A search that begins with `#` asks for rooms, and one with `@`
/// for people. An empty search matches all alike.
pub(crate) fn rank(search: &str, name: &str, full_name: &str) -> Option<Rank> {
    let typed = search.trim();
    let is_room = name.starts_with('#');
    if typed.starts_with(if is_room { '@' } else { '#' }) {
        return None;
    }
    let word = typed.strip_prefix(['#', '@']).unwrap_or(typed);
    let bare = name.strip_prefix('#').unwrap_or(name);
    if word.is_empty() {
        return Some(Rank::Prefix);
    }
    if word.to_lowercase() == bare.to_lowercase() {
        return Some(if is_room && word == typed { Rank::RoomWithoutSign } else { Rank::Exact });
    }
    let rank_as =
        |form: fn(&str) -> String| rank_folded(&form(word), &form(bare), &form(full_name));
    rank_as(fold).max(rank_as(spell))
}

fn rank_folded(search: &str, name: &str, full_name: &str) -> Option<Rank> {
    if search.is_empty() {
        None
    } else if search == full_name {
        Some(Rank::FullName)
    } else if name.starts_with(search) {
        Some(Rank::Prefix)
    } else if begins_words(search, full_name) {
        Some(Rank::FullNamePrefix)
    } else if begins_words(search, name) {
        Some(Rank::WordPrefix)
    } else if name.contains(search) || full_name.contains(search) {
        Some(Rank::Part)
    } else {
        points(search, name).max(points(search, full_name)).map(Rank::Scattered)
    }
}

/// Whether each word of the search begins a word of the text.
fn begins_words(search: &str, text: &str) -> bool {
    let is_separator = |c: char| !c.is_alphanumeric();
    let begins_word = |typed| text.split(is_separator).any(|word| word.starts_with(typed));
    !search.starts_with(is_separator) && search.split(is_separator).all(begins_word)
}

/// Scores the letters of a search, which must appear in order. Those that follow each other or
/// begin a word count more.
fn points(search: &str, name: &str) -> Option<u32> {
    let mut sum = 0;
    let mut next = 0;
    for letter in search.chars() {
        let at = next + name[next..].find(letter)?;
        sum += if at == next { 5 } else { 1 };
        if !name[..at].ends_with(char::is_alphanumeric) {
            sum += 3;
        }
        next = at + letter.len_utf8();
    }
    Some(sum)
}

/// Removes case and accents.
pub(crate) fn fold(text: &str) -> String {
    let mut folded = String::new();
    for letter in text.nfkd().flat_map(char::to_lowercase).filter(|c| !is_combining_mark(*c)) {
        // Unicode does not decompose these.
        match letter {
            'ß' => folded.push_str("ss"),
            'æ' => folded.push_str("ae"),
            'œ' => folded.push_str("oe"),
            'þ' => folded.push_str("th"),
            'ø' => folded.push('o'),
            'ł' => folded.push('l'),
            'đ' | 'ð' => folded.push('d'),
            'ı' => folded.push('i'),
            'ς' => folded.push('σ'),
            _ => folded.push(letter),
        }
    }
    folded
}

/// Folds `Müller` to `mueller`.
fn spell(text: &str) -> String {
    let mut spelled = String::new();
    for letter in text.to_lowercase().nfc() {
        match letter {
            'ä' => spelled.push_str("ae"),
            'ö' | 'ø' => spelled.push_str("oe"),
            'ü' => spelled.push_str("ue"),
            'å' => spelled.push_str("aa"),
            _ => spelled.push(letter),
        }
    }
    fold(&spelled)
}

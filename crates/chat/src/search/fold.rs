//! Folds texts to the form in which they are compared: NFKD, lower case, then the plain form that
//! Unicode's data gives a character. For ASCII that is only the lower case.

use super::unicode::{IGNORED, OWN_LETTERS, VARIANTS};
use std::sync::LazyLock;
use unicode_normalization::char::{compose, decompose_compatible};

/// Number of characters in the table: the Basic Multilingual Plane.
const PLANE: u32 = 0x1_0000;

/// The folded form of a character.
#[derive(Clone, Copy)]
enum Folded {
    Nothing,
    One(char),
    /// Several characters, or one that may join the character before it.
    Other,
}

/// The folded form of each character below [`PLANE`].
static TABLE: LazyLock<Vec<Folded>> = LazyLock::new(|| {
    let mut marks = Vec::new();
    for letter in OWN_LETTERS {
        decompose_compatible(*letter, |part| marks.extend(is_ignored(part).then_some(part)));
    }
    marks.sort_unstable();
    marks.dedup();
    let mut folded = String::new();
    let mut of = |c: char| {
        let mut first = None;
        decompose_compatible(c, |part| first = first.or(Some(part)));
        folded.clear();
        add_parts(&mut folded, c);
        let mut parts = folded.chars();
        match (parts.next(), parts.next()) {
            _ if first.is_some_and(|first| is_jamo(first) || marks.contains(&first)) => {
                Folded::Other
            }
            (None, _) => Folded::Nothing,
            (Some(only), None) => Folded::One(only),
            (Some(_), Some(_)) => Folded::Other,
        }
    };
    (0..PLANE).map(|code| char::from_u32(code).map_or(Folded::Nothing, &mut of)).collect()
});

/// Appends the folded form of a text.
pub(super) fn fold(text: &str, out: &mut String) {
    if text.is_ascii() {
        let begin = out.len();
        out.push_str(text);
        out.get_mut(begin..).into_iter().for_each(str::make_ascii_lowercase);
    } else {
        text.chars().for_each(|c| fold_char(c, out));
    }
}

pub(crate) fn fold_char(c: char, out: &mut String) {
    if c.is_ascii() {
        return out.push(c.to_ascii_lowercase());
    }
    match TABLE.get(c as usize) {
        Some(Folded::Nothing) => {}
        Some(Folded::One(folded)) => out.push(*folded),
        Some(Folded::Other) | None => add_parts(out, c),
    }
}

fn add_parts(out: &mut String, c: char) {
    decompose_compatible(c, |part| part.to_lowercase().for_each(|lower| add(out, lower)));
}

/// Appends a decomposed character in lower case. It joins the one before it if the two are a Hangul
/// syllable, or a letter of their own rather than one with an accent.
fn add(out: &mut String, c: char) {
    let whole = out.chars().next_back().and_then(|before| compose(before, c));
    if let Some(whole) = whole.filter(|it| is_jamo(c) || OWN_LETTERS.binary_search(it).is_ok()) {
        out.pop();
        return out.push(whole);
    }
    let variant = VARIANTS.binary_search_by_key(&c, |(variant, _)| *variant).ok();
    match variant.and_then(|at| VARIANTS.get(at)) {
        Some((_, plain)) => out.push_str(plain),
        None if is_ignored(c) => {}
        None => out.push(c),
    }
}

/// The vowels and final consonants of Hangul syllables.
const fn is_jamo(c: char) -> bool {
    matches!(c, '\u{1161}'..='\u{11c2}')
}

fn is_ignored(c: char) -> bool {
    let at = IGNORED.partition_point(|(_, last)| *last < c);
    IGNORED.get(at).is_some_and(|(first, _)| *first <= c)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn folded(text: &str) -> String {
        let mut out = String::new();
        fold(text, &mut out);
        out
    }

    #[test]
    fn every_character_folds_like_its_other_case_and_its_decomposition() {
        for c in (0..0x2_0000).filter_map(char::from_u32) {
            let own = folded(&c.to_string());
            let mut parts = String::new();
            decompose_compatible(c, |part| parts.push(part));
            assert_eq!(folded(&parts), own, "{c:?} decomposed");
            assert_eq!(folded(&own), own, "{c:?} twice");
            assert_eq!(folded(&c.to_lowercase().to_string()), own, "{c:?} in lower case");
            // In upper case, the Greek iota below a letter becomes a letter.
            if !parts.contains('\u{345}') {
                assert_eq!(folded(&c.to_uppercase().to_string()), own, "{c:?} in upper case");
            }
        }
    }
}

//! Splits the start of a message such as `ben, cho and Max Li: hello` into the words that may be
//! names. Like [`super::displayed_names`], this never runs in apply.

const COLONS: [char; 2] = [':', '：'];
const SEPARATORS: [char; 4] = [',', '，', '、', '&'];
const AND: &str = " and ";

/// The text before the first colon, if that is in the first line and ends a word.
pub(super) fn head(text: &str) -> Option<&str> {
    let line = text.lines().next()?;
    let (head, rest) = line.split_at(line.find(COLONS)?);
    // `db1:5432` is no address. No space follows a full-width colon.
    let is_in_word =
        rest.strip_prefix(':').is_some_and(|after| after.starts_with(|c: char| !c.is_whitespace()));
    (!is_in_word && !head.starts_with(char::is_whitespace)).then_some(head.trim_end())
}

/// The parts of a [`head`] between its separators, each with its offset.
pub(super) fn parts(head: &str) -> impl Iterator<Item = (usize, &str)> {
    let pieces = head.split_inclusive(SEPARATORS).flat_map(|piece| piece.split_inclusive(AND));
    let parts = pieces.scan(0, |offset, piece| {
        let start = *offset;
        *offset += piece.len();
        let part = piece.strip_suffix(AND).or_else(|| piece.strip_suffix(SEPARATORS));
        let part = part.unwrap_or(piece);
        Some((start + part.len() - part.trim_start().len(), part.trim()))
    });
    parts.filter(|(_, part)| !part.is_empty())
}

/// Whether a part is one word, or continues only with capitalized words.
pub(super) fn looks_like_name(part: &str) -> bool {
    part.starts_with(char::is_alphabetic)
        && part.chars().all(|c| c.is_alphanumeric() || " .-_'@".contains(c))
        && part.split_whitespace().skip(1).all(|word| word.starts_with(char::is_uppercase))
}

//! The arguments of `/create`. The topic is free text, so a mistyped `private` would become part of
//! it and leave the room open to everybody. Whatever resembles that word needs an explicit choice.

use crate::chat::model::commands::words;

const PRIVATE: &str = "private";
/// Other words with which people ask for a private room.
const SYNONYMS: [&str; 8] =
    ["secret", "hidden", "closed", "confidential", "invite", "inviteonly", "restricted", "locked"];

#[derive(Debug, PartialEq, Eq)]
pub(super) struct NewRoom<'a> {
    /// As typed.
    pub name: &'a str,
    pub private: bool,
    pub topic: &'a str,
}

impl<'a> NewRoom<'a> {
    /// Parses `#ROOM [private|public] [TOPIC]`. The kind may also come first.
    pub(crate) fn parse(text: &'a str) -> Result<Self, String> {
        let (first, rest) = words(text);
        let (second, after) = words(rest);
        let (name, kind, topic) = match (kind(first), kind(second)) {
            (None, None) => (first, None, rest),
            (_, Some(kind)) => (first, Some(kind), after),
            (Some(kind), None) => (second, Some(kind), after),
        };
        if name.is_empty() {
            return Err("/create #ROOM [private|public] [TOPIC]: the name is missing".to_owned());
        }
        let is_option = |word: &str| word.starts_with(['-', '+']) && word.len() > 1;
        let mut parts = text.split(|c: char| !c.is_alphabetic()).map(str::to_lowercase);
        let is_in_doubt = text.split_whitespace().any(is_option)
            || second.starts_with('#') && !first.starts_with('#')
            || parts.any(|part| resembles_private(&part));
        match kind {
            None if is_in_doubt => {
                Err("Not created: write private or public directly after the name".to_owned())
            }
            _ => Ok(Self { name, private: kind == Some(true), topic }),
        }
    }
}

/// True for `private` and false for `public`, in any case, also as `--private` or `[private]`.
fn kind(word: &str) -> Option<bool> {
    let word = word.trim_matches(|c: char| c.is_ascii_punctuation() && c != '#');
    match word.to_ascii_lowercase().as_str() {
        PRIVATE => Some(true),
        "public" => Some(false),
        _ => None,
    }
}

/// Whether a word in lower case is a synonym, an abbreviation or a misspelling of `private`.
fn resembles_private(word: &str) -> bool {
    let letters: Vec<char> = word.chars().take(2 * PRIVATE.len()).collect();
    // Whether its letters, except one, occur in this order in `private`.
    let is_within = |skipped: usize| {
        let mut left = PRIVATE.chars();
        letters.iter().enumerate().all(|(at, c)| at == skipped || left.any(|own| own == *c))
    };
    let is_short_form = letters.len() >= 5 || word.starts_with('p') && word.contains('v');
    word.contains("priv")
        || SYNONYMS.contains(&word)
        || is_short_form && is_within(usize::MAX)
        || letters.len() >= 6 && (0..letters.len()).any(is_within)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::text::shared_cases::check;
    use serde_json::json;

    #[test]
    fn the_kind_is_understood_in_every_spelling() {
        check("commands", "newRooms", |text: String| {
            json!(NewRoom::parse(&text).ok().map(|room| (room.name, room.private, room.topic)))
        });
    }

    #[test]
    fn no_slip_makes_a_public_room() {
        let is_public = |text: &str| NewRoom::parse(text).is_ok_and(|room| !room.private);
        let mut slips: Vec<String> =
            ["-p", "+i", "prv", "pvt", "privé", "secret", "invite-only", "private=true"]
                .map(str::to_owned)
                .into();
        for at in 0..PRIVATE.len() {
            let before = &PRIVATE[..at];
            let from = &PRIVATE[at..];
            let after = &PRIVATE[at + 1..];
            slips.extend([format!("{before}{after}"), format!("{before}x{after}")]);
            slips.push(format!("{before}x{from}"));
            let mut swapped: Vec<char> = PRIVATE.chars().collect();
            swapped.swap(at, (at + 1).min(PRIVATE.len() - 1));
            slips.push(swapped.into_iter().collect());
        }
        for slip in slips {
            for text in
                [format!("#pay {slip}"), format!("#pay wages {slip}"), format!("{slip} #pay")]
            {
                assert!(!is_public(&text), "{text}");
            }
        }
        assert!(!is_public("#payprivate") && !is_public("#private pay") && !is_public("private"));
    }
}

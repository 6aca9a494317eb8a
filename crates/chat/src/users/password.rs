//! Normalizes passwords, so that the same password matches however its characters are encoded.
//! Follows the OpaqueString profile of RFC 8265 but rejects nothing, so that existing passwords
//! stay usable.

use crate::limits::PASSWORD_BYTES;
use unicode_normalization::UnicodeNormalization;

/// Some editors put this in front of a text. It is not part of the password.
const BYTE_ORDER_MARK: char = '\u{feff}';

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a password has 1 to {PASSWORD_BYTES} bytes")]
pub struct WrongLength;

pub fn check_length(password: &str) -> Result<(), WrongLength> {
    if (1..=PASSWORD_BYTES).contains(&password.len()) { Ok(()) } else { Err(WrongLength) }
}

/// The normalized form that is sent and hashed: composed characters (NFC), plain spaces, no byte
/// order mark and no trailing line break.
pub fn prepared(given: &str) -> String {
    let text = given.trim_start_matches(BYTE_ORDER_MARK).trim_end_matches(['\r', '\n']);
    // Keep a password that would otherwise be empty.
    let text = if text.is_empty() { given } else { text };
    text.chars().map(|c| if is_space(c) { ' ' } else { c }).nfc().collect()
}

/// The forms in which a stored password may have been hashed, the normalized one first. Versions
/// without normalization hashed passwords as they were typed.
pub fn forms(given: &str) -> Vec<String> {
    let usual = prepared(given);
    let decomposed: String = usual.nfd().collect();
    let mut forms = vec![usual];
    for other in [given.to_owned(), decomposed] {
        if !forms.contains(&other) {
            forms.push(other);
        }
    }
    forms
}

/// Unicode spaces (category Zs) other than U+0020.
const fn is_space(c: char) -> bool {
    matches!(
        c,
        '\u{a0}' | '\u{1680}' | '\u{2000}'..='\u{200a}' | '\u{202f}' | '\u{205f}' | '\u{3000}'
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_as_it_was_given_is_among_its_forms() {
        assert_eq!(forms("secret"), ["secret"]);
        let decomposed = "cafe\u{301}";
        assert_eq!(forms(decomposed), ["caf\u{e9}", decomposed]);
        assert_eq!(forms("caf\u{e9}"), ["caf\u{e9}", decomposed]);
        assert_eq!(forms("\u{feff}secret"), ["secret", "\u{feff}secret"]);
        assert_eq!(forms("\u{feff}"), ["\u{feff}"]);
    }
}

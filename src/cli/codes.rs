//! Random codes that people type: invitations and temporary passwords.

use rand::Rng;

/// Characters of a code, without those that look alike.
const LETTERS: &[u8] = b"abcdefghjkmnpqrstuvwxyz23456789";

/// Groups of five characters: more than 100 bits in all.
const GROUPS: usize = 5;

pub(crate) fn new_code() -> String {
    let mut rng = rand::rng();
    let mut letter = || char::from(LETTERS[rng.random_range(0..LETTERS.len())]);
    let groups: Vec<String> = (0..GROUPS).map(|_| (0..5).map(|_| letter()).collect()).collect();
    groups.join("-")
}

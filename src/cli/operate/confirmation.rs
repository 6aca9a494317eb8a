//! Asks before a change that cannot be undone.

use crate::cli::connect::ask_line;
use crate::cli::outcome::{Failure, Kind};
use std::io::{self, IsTerminal};

/// Has the user type `word`. `purpose` continues "Type WORD to".
pub(super) async fn confirm_by_typing(word: &str, purpose: &str) -> Result<(), Failure> {
    if !io::stdin().is_terminal() {
        return Err(Failure::usage("there is no terminal to confirm this: add --yes"));
    }
    match ask_line(format!("Type {word} to {purpose}: ")).await? {
        Some(typed) if typed == word => Ok(()),
        _ => Err(Failure::text(Kind::Refused, "not confirmed: nothing was changed")),
    }
}

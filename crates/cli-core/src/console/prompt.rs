//! Questions on the terminal, and passwords from there or from a file.

use super::output::warn;
use super::weak_password::weakness;
use crate::outcome::{Failure, Kind};
use std::io::{self, BufRead, IsTerminal, Write};
use std::path::Path;

pub async fn confirm(question: String) -> io::Result<bool> {
    let answer = ask_line(question).await?.unwrap_or_default();
    Ok(matches!(answer.to_ascii_lowercase().as_str(), "y" | "yes"))
}

/// Asks a question on the terminal, and returns the line typed, without spaces around it; `None` at
/// the end of the input.
pub async fn ask_line(question: String) -> io::Result<Option<String>> {
    let asked = tokio::task::spawn_blocking(move || {
        io::stderr().lock().write_all(question.as_bytes())?;
        let mut answer = String::new();
        let count = io::stdin().lock().read_line(&mut answer)?;
        io::Result::Ok((count > 0).then(|| answer.trim().to_owned()))
    });
    asked.await.map_err(io::Error::other)?
}

/// Asks for a password on the terminal.
pub async fn ask(question: String) -> Result<String, Failure> {
    // Standard input may carry the messages to send, so read from the terminal directly.
    if !has_terminal() {
        let text = "a password is needed: use --password-file, or a terminal";
        return Err(Failure::text(Kind::Auth, text));
    }
    let asked = tokio::task::spawn_blocking(move || rpassword::prompt_password(question));
    asked.await.map_err(io::Error::other)?.map_err(|why| match why.kind() {
        io::ErrorKind::Interrupted => Failure::text(Kind::Again, "stopped by a signal"),
        _ => why.into(),
    })
}

/// Asks twice for a new password, and fails if the answers differ.
pub async fn ask_new(question: String, user: &str) -> Result<String, Failure> {
    loop {
        let password = ask(question.clone()).await?;
        match ask_again("Repeat it: ", &password, user).await? {
            Some(again) if again == password => return Ok(password),
            Some(_) => return Err(Failure::usage("the two passwords differ")),
            None => {}
        }
    }
}

/// Has a new password repeated; `None` if the user gives it up because it is weak. The warning
/// adds no question, since programs may type the answers.
pub async fn ask_again(
    question: &str,
    password: &str,
    user: &str,
) -> Result<Option<String>, Failure> {
    let is_weak = !password.is_empty() && warn_if_weak(password, user);
    if is_weak {
        warn("type it again to keep it, or only Enter to choose another one");
    }
    let again = ask(question.to_owned()).await?;
    Ok(if is_weak && again.is_empty() { None } else { Some(again) })
}

/// Returns whether it has warned.
pub fn warn_if_weak(password: &str, user: &str) -> bool {
    let Some(why) = weakness(password, user) else { return false };
    warn(&format!("warning: this password is weak: {why}. Four unrelated words are hard to guess"));
    true
}

pub fn new_password_from(file: &Path, user: &str) -> Result<String, Failure> {
    let password = password_from(file)?;
    warn_if_weak(&password, user);
    Ok(password)
}

/// Reads a password from the first line of a file, in UTF-8 or UTF-16.
pub fn password_from(file: &Path) -> Result<String, Failure> {
    let wrong = |why: &str| Failure::config(format!("password file {}: {why}", file.display()));
    let bytes = std::fs::read(file).map_err(|why| wrong(&why.to_string()))?;
    let text = match encoding_rs::Encoding::for_bom(&bytes) {
        Some((encoding, _)) if encoding != encoding_rs::UTF_8 => encoding.decode(&bytes).0,
        // A byte order mark is kept: the client strips it, but also tries the password with it, for
        // passwords that were set that way.
        _ => {
            let line = bytes.split(|byte| *byte == b'\n').next().unwrap_or_default();
            let line = std::str::from_utf8(line);
            line.map_err(|_| wrong("its first line is not UTF-8; save the file as UTF-8"))?.into()
        }
    };
    let line = text.lines().next().unwrap_or_default();
    let password = line.trim_matches(['\u{feff}', '\r']);
    if password.is_empty() {
        return Err(wrong("its first line must be the password"));
    }
    if password != password.trim() {
        let hint = "the spaces at the start or the end of its line count as part of the password";
        warn(&wrong(hint).to_string());
    }
    Ok(line.to_owned())
}

/// Has the user type `word`. `purpose` continues "Type WORD to".
pub async fn confirm_by_typing(word: &str, purpose: &str) -> Result<(), Failure> {
    if !io::stdin().is_terminal() {
        return Err(Failure::usage("there is no terminal to confirm this: add --yes"));
    }
    match ask_line(format!("Type {word} to {purpose}: ")).await? {
        Some(typed) if typed == word => Ok(()),
        _ => Err(Failure::text(Kind::Refused, "not confirmed: nothing was changed")),
    }
}

/// Whether [`ask`] can read a secret, even if standard input or error is redirected.
pub fn has_terminal() -> bool {
    io::stdin().is_terminal() || io::stderr().is_terminal()
}

/// Whether a person can see a question and answer it.
pub fn can_ask() -> bool {
    io::stdin().is_terminal() && io::stderr().is_terminal()
}

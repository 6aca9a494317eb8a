//! Quoting for commands that are printed to be pasted into a shell.

use crate::config::founded::absolute;
pub use rustchat_report::shell::word;
use std::path::Path;

/// The absolute path, quoted if necessary.
pub fn path(path: &Path) -> String {
    word(&absolute(path).to_string_lossy())
}

/// The words, each quoted if necessary and followed by a space.
pub fn words(words: &[String]) -> String {
    words.iter().map(|text| word(text) + " ").collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shell_reads_each_word_unchanged() {
        for text in ["/var/lib/a-1", "", "a b", "it's", "$HOME", "*", "a;b", "~", "#ops", "\\"] {
            let script = format!("printf '[%s]' {}", word(text));
            let output = std::process::Command::new("sh").args(["-c", &script]).output().unwrap();
            assert_eq!(String::from_utf8_lossy(&output.stdout), format!("[{text}]"));
        }
    }
}

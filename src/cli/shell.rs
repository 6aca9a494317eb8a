//! Quoting for commands that are printed to be pasted into a shell.

use crate::config::founded::absolute;
use std::path::Path;

/// The word, in quotes if a shell would change it.
pub(super) fn word(text: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "/._-:=,@+".contains(c);
    if !text.is_empty() && text.chars().all(is_plain) {
        return text.to_owned();
    }
    format!("'{}'", text.replace('\'', r"'\''"))
}

/// The absolute path, quoted if necessary.
pub(super) fn path(path: &Path) -> String {
    word(&absolute(path).to_string_lossy())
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

//! The user's own files and directories. These functions block.

use super::logs;
use crate::chat::text::paths;
use std::fs;
use std::path::{Path, PathBuf};

/// Entries of a directory that are offered for completion.
const COMPLETIONS: usize = 10_000;
/// Extensions of the files that the desktop may open. Their programs only show them.
const SHOWN: [&str; 31] = [
    "txt", "log", "md", "csv", "tsv", "json", "jsonl", "yaml", "yml", "toml", "diff", "patch",
    "png", "jpg", "jpeg", "gif", "webp", "pdf", "docx", "xlsx", "pptx", "mp3", "ogg", "wav", "mp4",
    "mov", "webm", "zip", "gz", "pcap", "pcapng",
];
/// Extensions of texts for which, as for a name without any, desktops go by the content.
const PLAIN: [&str; 7] = ["log", "txt", "out", "err", "conf", "cfg", "ini"];
/// They then take a text with one of these for a web page.
const MARKUP: [&str; 10] =
    ["<!", "<?", "<html", "<head", "<title", "<body", "<h1", "<a ", "<script", "<svg"];
/// How scripts, markup and programs for Linux, Windows and macOS begin.
const RUNNING: [&[u8]; 6] =
    [b"#!", b"<", b"\x7fELF", b"MZ", b"\xcf\xfa\xed\xfe", b"\xca\xfe\xba\xbe"];
/// A launcher has this among its first lines.
const LAUNCHER: &str = "[Desktop Entry]";

/// Expands a leading `~`, because no shell is involved.
pub(super) fn expand(path: impl AsRef<Path>) -> PathBuf {
    let path = path.as_ref();
    let home = path.strip_prefix("~").ok().zip(std::env::var_os("HOME"));
    home.map_or_else(|| path.to_owned(), |(rest, home)| PathBuf::from(home).join(rest))
}

/// The paths that begin with `typed`, sorted. Directories end with a slash.
pub(super) fn completions(typed: &str) -> Vec<String> {
    if typed == "~" {
        return vec!["~/".to_owned()];
    }
    let (directory, start) = typed.split_at(typed.rfind('/').map_or(0, |at| at + 1));
    let entries = fs::read_dir(Path::new(".").join(expand(directory)));
    let found = entries.into_iter().flatten().flatten().filter_map(|entry| {
        let name = entry.file_name().into_string().ok()?;
        let is_hidden = name.starts_with('.') && start.is_empty();
        let fits = name.starts_with(start) && !is_hidden && !name.contains(char::is_control);
        fits.then(|| format!("{directory}{name}{}", if entry.path().is_dir() { "/" } else { "" }))
    });
    let mut found: Vec<_> = found.take(COMPLETIONS).collect();
    found.sort();
    found
}

/// The user's directory for downloads, which may not exist yet.
pub(super) fn downloads(env: impl Fn(&str) -> Option<String>) -> PathBuf {
    const KEY: &str = "XDG_DOWNLOAD_DIR";
    let configured = || {
        let config = expand(env("XDG_CONFIG_HOME").unwrap_or_else(|| "~/.config".to_owned()));
        let text = fs::read_to_string(config.join("user-dirs.dirs")).ok()?;
        let value = text.lines().find_map(|line| line.strip_prefix(KEY)?.strip_prefix('='))?;
        Some(paths::first(value).0.replacen("$HOME", "~", 1))
    };
    expand(env(KEY).or_else(configured).unwrap_or_else(|| "~/Downloads".to_owned()))
}

/// Whether the desktop would only show a file that begins with `head`. Some desktops choose the
/// program by the name and others by the content, so both must be harmless.
pub(super) fn is_only_shown(path: &Path, head: &[u8]) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
    // Rotation appends a number or a date, as in `syslog.1` and `db.log-20261231`.
    let unrotated = name.trim_end_matches(|c: char| c.is_ascii_digit() || ".-_".contains(c));
    let has_one_of = |name: &str, extensions: &[&str]| {
        name.rsplit_once('.').is_some_and(|(_, extension)| extensions.contains(&extension))
    };
    let text = String::from_utf8_lossy(head).to_lowercase();
    let is_plain_text = (!unrotated.contains('.') || has_one_of(unrotated, &PLAIN))
        && logs::is_text(head)
        && !MARKUP.iter().any(|tag| text.contains(tag));
    let start = head.strip_prefix("\u{feff}".as_bytes()).unwrap_or(head).trim_ascii_start();
    (has_one_of(&name, &SHOWN) || is_plain_text)
        && !RUNNING.iter().any(|running| start.starts_with(running))
        && !String::from_utf8_lossy(head).contains(LAUNCHER)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn completions_hide_dot_files_and_mark_directories() {
        let dir = tempfile::tempdir().unwrap();
        for name in ["a b.log", ".hidden", "a\x1b[2J"] {
            fs::write(dir.path().join(name), "x").unwrap();
        }
        fs::create_dir(dir.path().join("archive")).unwrap();
        let root = format!("{}/", dir.path().display());
        let found =
            |typed: &str| completions(&format!("{root}{typed}")).join("|").replace(&root, "");
        assert_eq!(
            [found(""), found("a "), found("."), found("x/")],
            ["a b.log|archive/", "a b.log", ".hidden", ""]
        );
    }

    #[test]
    fn the_desktop_says_where_downloads_go() {
        let dir = tempfile::tempdir().unwrap();
        let env =
            |name: &str| (name == "XDG_CONFIG_HOME").then(|| dir.path().display().to_string());
        assert_eq!(downloads(env), expand("~/Downloads"));
        let dirs = "XDG_DESKTOP_DIR=\"$HOME/a\"\nXDG_DOWNLOAD_DIR=\"$HOME/My Téléchargements\"\n";
        fs::write(dir.path().join("user-dirs.dirs"), dirs).unwrap();
        assert_eq!(downloads(env), expand("~/My Téléchargements"));
    }

    #[test]
    fn nothing_that_could_run_is_opened() {
        let is_opened = |name: &str, head: &str| is_only_shown(Path::new(name), head.as_bytes());
        assert!(is_opened("trace.LOG", "12:00 <b> started") && is_opened("a.pdf", "%PDF-1.7"));
        for name in
            ["a.sh", "a.desktop", "a.html", "a.svg", "a.png.exe", "a.command", "a.jar", "a.sh.1"]
        {
            assert!(!is_opened(name, "text"), "{name}");
        }
        for name in ["syslog", "syslog (1).2", "db.log-20261231", "catalina.out"] {
            assert!(is_opened(name, "12:00 <info> up"), "{name}");
            for head in ["#!/bin/sh", "hi <SCRIPT>", "PK\x03\x04\0\0"] {
                assert!(!is_opened(name, head), "{name} {head:?}");
            }
        }
        for head in ["#!/bin/sh", "\u{feff}\n <svg>", "\x7fELF", "MZ", "# x\n[Desktop Entry]\n"] {
            assert!(!is_opened("a.txt", head), "{head:?}");
        }
    }
}

//! Tells the files that a text names from its caption. These functions block.

use super::disk::expand;
use crate::chat::model::conversation::tray::{AttachedFiles, LocalFile};
use crate::chat::text::paths::{self, Candidate};
use rustchat_net::dns::host_name;

/// The files that a text names.
#[derive(Clone, Debug, Default)]
pub(crate) struct Named {
    pub attachment: AttachedFiles,
    /// Why another of its paths cannot be attached.
    pub problem: Option<String>,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Arguments {
    Clear {
        files: Vec<LocalFile>,
        caption: String,
    },
    /// A word may be a file or a part of the caption, so the user must see the result first.
    Unclear(Vec<AttachedFiles>),
}

/// Returns the file at a path or URL, and whether it is a regular one.
fn look_up(word: &str) -> Result<(LocalFile, bool), String> {
    let path = match paths::host_and_path(word) {
        Some((host, path)) if is_this_machine(host) => path,
        Some((host, path)) => return Err(format!("{path} is on {host}: copy it to this machine")),
        None => word.to_owned(),
    };
    let unreadable = |why| format!("cannot read {path}: {why}");
    let absolute = std::path::absolute(expand(&path)).map_err(unreadable)?;
    let metadata = absolute.metadata().map_err(unreadable)?;
    if metadata.is_dir() {
        return Err(format!("{path} is a directory: send an archive of it"));
    }
    let path = absolute.into_os_string().into_string().unwrap_or(path);
    Ok((LocalFile::Path { path, size: metadata.len() }, metadata.is_file()))
}

/// One of the two names may lack the domain.
fn is_this_machine(host: &str) -> bool {
    let own = format!("{}.", host_name()).to_lowercase();
    let host = format!("{host}.").to_lowercase();
    own.starts_with(&host) || host.starts_with(&own)
}

fn regular(word: &str) -> Result<LocalFile, String> {
    match look_up(word)? {
        (file, true) => Ok(file),
        _ => Err(format!("{word} is a pipe or a device: /upload reads it")),
    }
}

/// False for a word such as `/retry` or `/healthz`.
fn may_be_dropped(path: &str) -> bool {
    path.rfind('/') > Some(0) || expand(path).exists()
}

/// The files at the absolute paths in a text.
pub(super) fn in_text(text: &str) -> Named {
    let mut named = Named::default();
    let AttachedFiles { files, caption, replaced } = &mut named.attachment;
    text.clone_into(replaced);
    let mut searched = 0;
    let mut copied = 0;
    while let Some(Candidate { word, is_inside_word, readings }) =
        paths::next_candidate(text, searched)
    {
        searched = word.end;
        let path = paths::first(&text[word.clone()]).0;
        // A slash between words, or the rest of a link.
        if path == "/" || path.starts_with("//") {
            continue;
        }
        let found = readings.iter().find_map(|(path, end)| Some((regular(path).ok()?, *end)));
        if let Some((file, end)) = found {
            caption.push_str(&text[copied..word.start]);
            searched = end;
            copied = end;
            if caption.is_empty() || caption.ends_with(char::is_whitespace) {
                copied = text.len() - text[end..].trim_start().len();
            }
            if !files.contains(&file) {
                files.push(file);
            }
        } else if !is_inside_word && named.problem.is_none() && may_be_dropped(&path) {
            named.problem = regular(&path).err();
        }
    }
    caption.push_str(&text[copied..]);
    named
}

/// Reads the text after `/upload`.
pub(super) fn in_command(text: &str) -> Result<Arguments, String> {
    let only = |files| Ok(Arguments::Clear { files, caption: String::new() });
    if let Ok(file) = regular(text.trim_end()) {
        return only(vec![file]);
    }
    let all = in_text(text).attachment;
    if all.caption.trim().is_empty() {
        return only(all.files);
    }
    let (word, caption) = paths::first(text);
    let caption = caption.trim_start();
    let first = match look_up(&word) {
        Ok((file, _)) => file,
        Err(why) if all.files.is_empty() => return Err(why),
        Err(_) => return Ok(Arguments::Unclear(vec![all])),
    };
    let (mut files, rest) = leading_files(caption);
    let Named { attachment: others, problem } = in_text(rest);
    files.extend(others.files);
    files.retain(|file| *file != first);
    let is_failed_drop = problem.is_some() && paths::first(rest).1.trim().is_empty();
    if files.is_empty() && !is_failed_drop {
        return Ok(Arguments::Clear { files: vec![first], caption: caption.to_owned() });
    }
    let others = AttachedFiles { files, replaced: caption.to_owned(), caption: others.caption };
    Ok(Arguments::Unclear(vec![AttachedFiles::of(first), others]))
}

/// The files that the first words name, also by relative paths, and the text after them.
fn leading_files(mut text: &str) -> (Vec<LocalFile>, &str) {
    let mut files = Vec::new();
    while let (word, rest) = paths::first(text)
        && let Ok(file) = regular(&word)
    {
        files.push(file);
        text = rest.trim_start();
    }
    (files, text)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks cases in which `/D` is a directory with some files.
    #[track_caller]
    fn check(cases: &[(&str, &str)], read: impl Fn(&str) -> String) {
        let dir = tempfile::tempdir().unwrap();
        for name in ["a", "a b", "c", "it's"] {
            std::fs::write(dir.path().join(name), "12345").unwrap();
        }
        let root = dir.path().to_str().unwrap();
        for (text, expected) in cases {
            let found = read(&text.replace("/D", root).replace("HOST", &host_name()));
            assert_eq!(found.replace(root, "/D"), *expected, "{text}");
        }
    }

    fn shown(files: &[LocalFile], caption: &str) -> String {
        let names: Vec<_> = files.iter().map(LocalFile::name).collect();
        format!("[{}]{caption}", names.join(","))
    }

    #[test]
    fn dropped_files_are_found_anywhere_in_a_caption() {
        let cases = [
            ("look at this '/D/a b' ", "[a b]look at this "),
            ("/D/a\\ b /D/c it's full", "[a b,c]it's full"),
            ("it's /D/a b and \"/D/c\" too", "[a b,c]it's and too"),
            ("größe/D/c, see", "[c]größe, see"),
            ("and/or's /D/c", "[c]and/or's "),
            ("see'/D/a''/D/c'", "[a,c]see"),
            ("/D/it's\n'/D/it'\\''s'\n/D/c", "[it's,c]"),
            ("file:///D/a%20b\nfile://localhost/D/a file://HOST/D/c", "[a b,a,c]"),
            ("try /retry", "[]try /retry"),
            ("and/or 1 / 2 https://D/c", "[]and/or 1 / 2 https://D/c"),
            ("see '/D' /D/c", "[c]see '/D' !/D is a directory: send an archive of it"),
            ("file://far/D/c", "[]file://far/D/c!/D/c is on far: copy it to this machine"),
            ("/dev/null", "[]/dev/null!/dev/null is a pipe or a device: /upload reads it"),
        ];
        check(&cases, |text| {
            let Named { attachment, problem } = in_text(text);
            let problem = problem.map(|why| format!("!{why}")).unwrap_or_default();
            shown(&attachment.files, &attachment.caption) + &problem
        });
    }

    #[test]
    fn a_command_sends_at_once_only_what_has_one_meaning() {
        let cases = [
            ("'/D/a' '/D/c' ", "[a,c]"),
            ("/D/a b", "[a b]"),
            ("/D/a /D is full", "[a]/D is full"),
            ("/D/a copied from /D/a", "[a]copied from /D/a"),
            ("/dev/null see", "[null]see"),
            ("/D/a /D/c is wrong", "?[a]?[c]is wrong"),
            ("/D/a Cargo.toml", "?[a]?[Cargo.toml]"),
            ("/D/a '/D'", "?[a]?[]'/D'"),
            ("look at '/D/c'", "?[c]look at "),
            ("/D see", "/D is a directory: send an archive of it"),
        ];
        check(&cases, |text| match in_command(text) {
            Ok(Arguments::Clear { files, caption }) => shown(&files, &caption),
            Ok(Arguments::Unclear(all)) => {
                all.iter().map(|it| "?".to_owned() + &shown(&it.files, &it.caption)).collect()
            }
            Err(why) => why,
        });
    }

    proptest::proptest! {
        #[test]
        fn a_text_without_files_is_all_caption(text in "(file://|[/~'\"\\\\ \nä%,]){0,20}") {
            proptest::prop_assert_eq!(in_text(&text).attachment.caption, text);
        }
    }
}

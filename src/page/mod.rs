//! Assembles the page for browsers from `assets/web`. Its scripts and styles are served below the
//! hash of all files, so that a browser never combines two versions.

mod bundle;
mod emoji;
mod module;

pub(crate) use emoji::emoji_module;

use bundle::Sources;
use module::SourceError;
use rustchat_chat::text::alert_state::ALERT_WORDS;
use rustchat_server::web::{Page, PageFile};
use rustchat_wire::javascript;

const FILES: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/page_files.rs"));
const SCHEMA: &str = include_str!(concat!(env!("OUT_DIR"), "/schema.js"));
/// The directory of the files whose paths get the hash. The others have placeholders.
const VERSIONED: &str = "app/";
/// The entries of the scripts, in the order in which `assets/web/app/parts.js` loads them.
const SCRIPTS: [&str; 4] = ["main.js", "chat-part.js", "rare-part.js", "emoji-part.js"];
const STYLES: [&str; 3] = ["styles.css", "chat-part.css", "rare-part.css"];
const TYPES: [(&str, &str); 6] = [
    (".html", "text/html; charset=utf-8"),
    (".js", "text/javascript; charset=utf-8"),
    (".css", "text/css; charset=utf-8"),
    (".webmanifest", "application/manifest+json"),
    (".svg", "image/svg+xml"),
    (".png", "image/png"),
];

/// This program's version as a number that rises with each release.
pub(crate) fn release() -> u64 {
    let parts = [
        env!("CARGO_PKG_VERSION_MAJOR"),
        env!("CARGO_PKG_VERSION_MINOR"),
        env!("CARGO_PKG_VERSION_PATCH"),
    ];
    parts.iter().fold(0, |number, part| number * 1000 + part.parse().unwrap_or(0))
}

/// The module with what the page shares with this program: the protocol and its constants.
pub(crate) fn generated_module(release: u64) -> String {
    let constants = javascript::constants();
    let words = ALERT_WORDS
        .map(|(name, list)| format!("{name}:{:?}", Vec::from_iter(list.split(' '))))
        .join(",");
    format!(
        "{SCHEMA}export const RELEASE = {release};\n{constants}\
         export const ALERT_WORDS = {{{words}}};\n"
    )
}

struct File {
    name: &'static str,
    content: Vec<u8>,
    is_versioned: bool,
}

impl File {
    fn path(&self, build: &str) -> String {
        if self.is_versioned {
            format!("/{build}/{}", self.name)
        } else {
            format!("/{}", self.name.trim_end_matches("index.html"))
        }
    }
}

fn content_type(name: &str) -> Option<&'static str> {
    let (_, content_type) = TYPES.iter().find(|(end, _)| name.ends_with(end))?;
    Some(content_type)
}

fn files(release: u64) -> Result<Vec<File>, SourceError> {
    let generated = generated_module(release);
    let emoji = emoji_module();
    let mut sources = Sources::from([
        ("generated.js", generated.as_str()),
        ("generated-emoji.js", emoji.as_str()),
    ]);
    let mut files = Vec::new();
    for &(name, content) in FILES {
        let is_versioned = name.starts_with(VERSIONED);
        let name = name.strip_prefix(VERSIONED).unwrap_or(name);
        if is_versioned && (name.ends_with(".js") || name.ends_with(".css")) {
            sources.extend(str::from_utf8(content).map(|text| (name, text)));
        } else if content_type(name).is_some() {
            files.push(File { name, content: content.to_vec(), is_versioned });
        }
    }
    let mut texts = bundle::scripts(&sources, &SCRIPTS)?;
    for entry in STYLES {
        texts.push(bundle::styles(&sources, entry)?);
    }
    for (name, text) in SCRIPTS.into_iter().chain(STYLES).zip(texts) {
        files.push(File { name, content: text.into_bytes(), is_versioned: true });
    }
    Ok(files)
}

pub(crate) fn page(release: u64) -> Result<Page, SourceError> {
    let files = files(release)?;
    let mut hasher = blake3::Hasher::new();
    for File { name, content, .. } in &files {
        hasher.update(name.as_bytes()).update(blake3::hash(content).as_bytes());
    }
    let build = format!("{release}-{}", &hasher.finalize().to_hex()[..12]);
    let paths: Vec<_> = files.iter().map(|file| file.path(&build)).collect();
    let all_paths = paths.join(" ");

    let mut page = Page::default();
    for (File { name, content, is_versioned }, path) in files.into_iter().zip(paths) {
        let content = match str::from_utf8(&content) {
            Ok(template) if !is_versioned => {
                template.replace("{{build}}", &build).replace("{{paths}}", &all_paths).into_bytes()
            }
            _ => content,
        };
        let content_type = content_type(name).unwrap_or_default();
        page.insert(path, PageFile::new(content_type, content.into(), is_versioned));
    }
    Ok(page)
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_tests_of_the_page_have_these_emoji() {
        let copy = std::fs::read_to_string("tests/web/generated-emoji.js").unwrap();
        assert!(copy == super::emoji_module(), "run tests/web/run generate");
    }

    #[test]
    fn the_sources_of_the_page_can_be_joined() {
        assert_eq!(super::page(0).err().map(|error| error.to_string()), None);
    }
}

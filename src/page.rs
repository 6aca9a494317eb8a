//! Assembles the page for browsers from `assets/web`. Its modules and styles are served below the
//! hash of all files, so that a browser never combines two versions.

use rustchat_server::web::{Page, PageFile};
use rustchat_wire::javascript;

const FILES: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/page_files.rs"));
const SCHEMA: &str = include_str!(concat!(env!("OUT_DIR"), "/schema.js"));
/// The directory of the files whose paths get the hash. The others have placeholders.
const VERSIONED: &str = "app/";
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
    format!("{SCHEMA}export const RELEASE = {release};\n{}", javascript::constants())
}

/// Drops indentation, and the comments that begin a line. Lines keep their numbers, for stack traces.
/// A test of the page compares each module's tokens with those of its source.
fn without_comments(module: &str) -> String {
    let mut code = String::new();
    let mut is_in_comment = false;
    for line in module.lines().map(str::trim_start) {
        is_in_comment |= line.starts_with("/*");
        if is_in_comment && let Some((_, rest)) = line.split_once("*/") {
            is_in_comment = false;
            code.push_str(rest);
        } else if !is_in_comment && !line.starts_with("//") {
            code.push_str(line);
        }
        code.push('\n');
    }
    code
}

pub(crate) fn page(release: u64) -> Page {
    let generated = generated_module(release);
    let files = FILES.iter().copied().chain([("app/generated.js", generated.as_bytes())]);
    let content_type = |name: &str| Some(TYPES.iter().find(|(end, _)| name.ends_with(end))?.1);
    let files: Vec<_> =
        files.filter_map(|(name, content)| Some((name, content, content_type(name)?))).collect();

    let mut hasher = blake3::Hasher::new();
    for (name, content, _) in &files {
        hasher.update(name.as_bytes()).update(blake3::hash(content).as_bytes());
    }
    let build = format!("{release}-{}", &hasher.finalize().to_hex()[..12]);
    let path = |name: &str| match name.strip_prefix(VERSIONED) {
        Some(rest) => format!("/{build}/{rest}"),
        None => format!("/{}", name.trim_end_matches("index.html")),
    };
    let paths: Vec<_> = files.iter().map(|(name, ..)| path(name)).collect();
    let modules = paths.iter().filter(|path| path.contains(&build) && path.ends_with(".js"));
    let preloads: String =
        modules.map(|path| format!("<link rel=\"modulepreload\" href=\"{path}\">")).collect();

    let mut page = Page::default();
    for (name, content, content_type) in files {
        let is_versioned = name.starts_with(VERSIONED);
        let content = match str::from_utf8(content) {
            Ok(template) if !is_versioned => template
                .replace("{{build}}", &build)
                .replace("{{paths}}", &paths.join(" "))
                .replace("<!-- modules -->", &preloads)
                .into_bytes(),
            Ok(module) if name.ends_with(".js") => without_comments(module).into_bytes(),
            _ => content.to_vec(),
        };
        page.insert(path(name), PageFile::new(content_type, content.into(), is_versioned));
    }
    page
}

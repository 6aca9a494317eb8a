//! The commands, files and sections that the documents name exist.

use super::{files, none, read, sources};
use crate::support::project;
use rustchat::cli::help;
use std::path::Path;

fn pages() -> Vec<String> {
    let at_the_top = ["README", "ARCHITECTURE", "CHANGELOG", "CONTRIBUTING", "SECURITY"];
    let manual = files("docs", ".md").into_iter().map(|page| page.name);
    manual.chain(at_the_top.map(|name| format!("{name}.md"))).collect()
}

fn without_code_blocks(text: &str) -> String {
    text.split("```").step_by(2).collect()
}

/// The targets of a page's links within the project.
fn links(text: &str) -> Vec<String> {
    let prose = without_code_blocks(text);
    let targets = prose.split("](").skip(1).filter_map(|rest| rest.split(')').next());
    targets.filter(|target| !target.contains("://")).map(str::to_owned).collect()
}

/// The anchor that GitHub gives a heading.
fn anchor_of(heading: &str) -> String {
    let title = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
    title.chars().filter(|c| c.is_alphanumeric() || matches!(c, '-' | '_')).collect()
}

fn has_section(page: &Path, anchor: &str) -> bool {
    let prose = without_code_blocks(&std::fs::read_to_string(page).unwrap());
    prose.lines().any(|line| line.starts_with('#') && anchor_of(line) == anchor)
}

/// Every `rustchat …` in a shell block of the README and the manual must parse.
#[test]
fn commands_in_the_documents_parse() {
    let mut parser = help::command();
    let mut seen = 0;
    let mut broken = Vec::new();
    for page in pages() {
        let text = read(&page);
        let blocks = text.split("```").skip(1).step_by(2);
        for line in blocks.filter_map(|block| block.strip_prefix("sh\n")).flat_map(str::lines) {
            let line = line.split(" #").next().unwrap_or("").trim().trim_start_matches("$ ");
            let line = &line.replace("SHA256:…", &format!("SHA256:{}", "A".repeat(43)));
            let starts = ["rustchat ", "cargo run --release -- "];
            let command = starts.iter().find_map(|start| line.strip_prefix(start));
            let command = command.or_else(|| Some(line.split_once("| rustchat ")?.1));
            let Some(command) = command else { continue };
            seen += 1;
            let command = command.split(['|', '>', '<', '&']).next().unwrap_or("");
            // As in a shell, spaces within single quotes do not end a word.
            let mut is_quoted = false;
            let words = command.split(|c: char| {
                is_quoted ^= c == '\'';
                c.is_whitespace() && !is_quoted
            });
            let unquoted = words.filter(|word| !word.is_empty()).map(|word| word.replace('\'', ""));
            let words = std::iter::once("rustchat".to_owned()).chain(unquoted);
            if let Err(why) = parser.try_get_matches_from_mut(words)
                && why.use_stderr()
            {
                broken.push(format!("{page}: {line}: {why}"));
            }
        }
    }
    assert!(seen >= 50, "only {seen} commands found");
    none("commands in the documents", broken);
}

#[test]
fn the_sources_that_the_documents_name_exist() {
    let mut broken = Vec::new();
    for page in pages() {
        let text = read(&page);
        let is_path = |word: &&str| {
            ["crates/", "src/", "tests/", "proto/"].iter().any(|start| word.starts_with(start))
        };
        let paths = text.split(['`', '"', ' ', '\n']).filter(is_path);
        let missing = paths.filter(|path| !project().join(path).exists());
        broken.extend(missing.map(|path| format!("{page}: {path}")));
    }
    none("files that do not exist", broken);
}

#[test]
fn links_lead_to_a_file_and_a_section() {
    let mut seen = 0;
    let mut broken = Vec::new();
    let beside_tests = files("tests", ".md").into_iter().map(|page| page.name);
    for page in pages().into_iter().chain(beside_tests) {
        let path = project().join(&page);
        for link in links(&read(&page)) {
            seen += 1;
            let (file, anchor) = link.split_once('#').unwrap_or((link.as_str(), ""));
            let target = if file.is_empty() { path.clone() } else { path.with_file_name(file) };
            let is_sound = target.exists() && (anchor.is_empty() || has_section(&target, anchor));
            if !is_sound {
                broken.push(format!("{page}: {link}"));
            }
        }
    }
    assert!(seen >= 200, "only {seen} links found");
    none("broken links", broken);
}

#[test]
fn the_index_lists_every_page() {
    let listed = links(&read("docs/README.md"));
    let parts = ["docs/user", "docs/admin", "docs/reference", "docs/internals"];
    let pages = parts.iter().flat_map(|part| files(part, ".md")).map(|page| page.name);
    let missing = pages.filter(|page| !listed.iter().any(|link| *page == format!("docs/{link}")));
    none("not in docs/README.md", missing.collect());
}

#[test]
fn the_pages_that_messages_and_comments_name_exist() {
    let mut broken = Vec::new();
    for file in sources().into_iter().chain(files("assets/prometheus", ".yml")) {
        let words = file.text.split(|c: char| !c.is_alphanumeric() && !"/.-".contains(c));
        for word in words.map(|word| word.trim_end_matches('.')) {
            let is_page = word.starts_with("docs/") && word.ends_with(".md");
            if is_page && !project().join(word).exists() {
                broken.push(format!("{}: {word}", file.name));
            }
        }
    }
    none("pages that do not exist", broken);
}

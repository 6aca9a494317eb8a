//! The commands and files that the documents name exist.

use super::{files, none, read};
use crate::support::project;
use rustchat::cli::help;

/// Every `rustchat …` in a shell block of the README and the manual must parse.
#[test]
fn commands_in_the_documents_parse() {
    let pages = files("docs", ".md").into_iter().map(|page| page.name);
    let mut parser = help::command();
    let mut seen = 0;
    let mut broken = Vec::new();
    for page in pages.chain(["README.md".to_owned()]) {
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
            // Strips quotes, as a shell does.
            let unquoted = command.split_whitespace().map(|word| word.trim_matches('\''));
            let words = std::iter::once("rustchat").chain(unquoted);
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
    for page in ["ARCHITECTURE.md", "CONTRIBUTING.md", "SECURITY.md", "docs/development.md"] {
        let text = read(page);
        let is_path = |word: &&str| {
            ["crates/", "src/", "tests/", "proto/"].iter().any(|start| word.starts_with(start))
        };
        let paths = text.split(['`', '"', ' ', '\n']).filter(is_path);
        let missing = paths.filter(|path| !project().join(path).exists());
        broken.extend(missing.map(|path| format!("{page}: {path}")));
    }
    none("files that do not exist", broken);
}

//! Rules of the project that neither Cargo nor the compiler checks.

mod architecture;
mod documents;
mod imports;
mod planted;
mod printed;
mod quick;
mod reference;
mod shares;

use crate::support::project;

struct File {
    /// The path, relative to the project.
    name: String,
    text: String,
}

fn read(name: &str) -> String {
    std::fs::read_to_string(project().join(name)).unwrap_or_else(|why| panic!("{name}: {why}"))
}

/// The files below a directory whose names end like this.
fn files(dir: &str, ending: &str) -> Vec<File> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(project().join(dir)).unwrap().map(Result::unwrap) {
        let name = format!("{dir}/{}", entry.file_name().display());
        if entry.file_name() == "node_modules" {
            continue;
        }
        if entry.file_type().unwrap().is_dir() {
            found.extend(files(&name, ending));
        } else if name.ends_with(ending) {
            found.push(File { text: read(&name), name });
        }
    }
    found.sort_by(|a, b| a.name.cmp(&b.name));
    found
}

fn sources() -> Vec<File> {
    ["crates", "src", "tests", "benches"].iter().flat_map(|dir| files(dir, ".rs")).collect()
}

#[track_caller]
fn none(rule: &str, broken: Vec<String>) {
    assert!(broken.is_empty(), "{rule}:\n  {}", broken.join("\n  "));
}

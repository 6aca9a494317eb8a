//! Project rules that the compiler does not check: dependencies between modules, the purity of
//! `chat`, the length of functions, and no sleeping or skipped tests.

use clap::CommandFactory;
use rustchat::cli::args::Cli;
use std::path::PathBuf;

/// The other modules that each module of `src` may use. A module that is missing here may use none.
const EDGES: [(&str, &[&str]); 24] = [
    ("limits", &[]),
    ("priority", &[]),
    ("clock", &[]),
    ("units", &[]),
    ("telemetry", &["chat"]),
    ("tls", &[]),
    ("config", &["limits", "units"]),
    ("chat", &["limits"]),
    ("wire", &["chat", "tls", "limits"]),
    ("store", &["wire", "chat", "limits"]),
    ("discovery", &["wire", "chat", "tls", "limits"]),
    ("raft", &["store", "wire", "chat", "tls", "clock", "limits"]),
    ("report", &["wire", "chat", "limits", "units"]),
    ("client", &["discovery", "report", "wire", "chat", "tls", "clock", "limits", "units"]),
    ("hooks", &["chat", "limits"]),
    ("irc", &["wire", "chat", "clock", "limits"]),
    ("federation", &["client", "wire", "chat", "tls", "limits"]),
    (
        "server",
        &[
            "raft",
            "store",
            "federation",
            "hooks",
            "irc",
            "client",
            "report",
            "discovery",
            "wire",
            "chat",
            "tls",
            "clock",
            "priority",
            "limits",
        ],
    ),
    ("ui", &["client", "report", "chat", "wire", "clock", "limits", "units"]),
    ("bench", &["client", "irc", "chat", "wire", "tls", "priority", "limits"]),
    ("cli", ALL),
    ("demo", ALL),
    ("main", ALL),
    ("lib", ALL),
];
const ALL: &[&str] = &[
    "bench",
    "chat",
    "cli",
    "client",
    "clock",
    "config",
    "demo",
    "discovery",
    "limits",
    "federation",
    "hooks",
    "irc",
    "priority",
    "raft",
    "report",
    "server",
    "store",
    "telemetry",
    "tls",
    "ui",
    "units",
    "wire",
];
/// The types of `chat` that `raft` may use.
const CHAT_IN_RAFT: &str = "crate::chat::ids";
const LONGEST_FUNCTION: usize = 70;

struct Source {
    /// The path, relative to the project.
    name: String,
    text: String,
    /// Whether it is only compiled for tests.
    test: bool,
}

impl Source {
    /// The module of `src` that the file belongs to.
    fn module(&self) -> Option<&str> {
        let path = self.name.strip_prefix("src/")?;
        Some(path.split_once('/').map_or(path.trim_end_matches(".rs"), |(module, _)| module))
    }

    /// Numbered lines of code, without comments. Strings are kept.
    fn code(&self) -> impl Iterator<Item = (usize, &str)> {
        let lines = self.text.lines().enumerate();
        let code = lines.map(|(n, line)| (n + 1, line.split("//").next().unwrap_or("").trim_end()));
        code.filter(|(_, line)| !line.trim().is_empty())
    }

    /// The same without tests, which are at the end of a file or in a file of their own.
    fn shipped(&self) -> impl Iterator<Item = (usize, &str)> {
        let mut lines = self.text.lines();
        let end = lines
            .position(|line| line == "#[cfg(test)]")
            .filter(|at| self.text.lines().nth(at + 1).is_some_and(|next| next.ends_with('{')));
        self.code().filter(move |(n, _)| !self.test && end.is_none_or(|end| *n <= end))
    }

    /// Files of the modules that are declared only for tests, without their extension.
    fn test_modules(&self) -> Vec<String> {
        let dir = self.name.trim_end_matches(".rs");
        let dir = ["/mod", "/lib", "/main"].iter().find_map(|end| dir.strip_suffix(end));
        let dir = dir.unwrap_or(self.name.trim_end_matches(".rs"));
        let lines = self.text.lines().zip(self.text.lines().skip(1));
        let declared =
            lines.filter(|(line, _)| line.trim() == "#[cfg(test)]").filter_map(|(_, next)| {
                let (_, module) = next.split_once("mod ")?;
                module.strip_suffix(';')
            });
        declared.map(|module| format!("{dir}/{module}")).collect()
    }
}

fn project() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

fn read(name: &str) -> String {
    std::fs::read_to_string(project().join(name)).unwrap_or_else(|why| panic!("{name}: {why}"))
}

fn files(dir: &str, wanted: &dyn Fn(&str) -> bool) -> Vec<Source> {
    let mut found = Vec::new();
    let mut dirs = vec![project().join(dir)];
    while let Some(dir) = dirs.pop() {
        for entry in std::fs::read_dir(&dir).unwrap() {
            let path = entry.unwrap().path();
            let name = path.strip_prefix(project()).unwrap().to_string_lossy().into_owned();
            if path.is_dir() {
                dirs.push(path);
            } else if wanted(&name) {
                let test = ["tests/", "benches/"].iter().any(|dir| name.starts_with(dir));
                found.push(Source { text: read(&name), name, test });
            }
        }
    }
    found.sort_by(|a, b| a.name.cmp(&b.name));
    let tests: Vec<_> = found.iter().flat_map(Source::test_modules).collect();
    for source in &mut found {
        source.test |= tests.iter().any(|test| {
            source.name.strip_prefix(test.as_str()).is_some_and(|rest| rest.starts_with(['.', '/']))
        });
    }
    found
}

fn rust(dir: &str) -> Vec<Source> {
    let found = files(dir, &|name| name.ends_with(".rs"));
    assert!(!found.is_empty(), "nothing in {dir}");
    found
}

fn everything() -> Vec<Source> {
    let mut all = rust("src");
    all.extend(rust("tests"));
    all.extend(rust("benches"));
    all
}

#[track_caller]
fn none(rule: &str, broken: Vec<String>) {
    assert!(broken.is_empty(), "{rule}:\n  {}", broken.join("\n  "));
}

/// The modules named by `crate::…` in a text, including groups and several lines.
fn named(text: &str) -> Vec<String> {
    let mut found = Vec::new();
    for rest in text.split("crate::").skip(1) {
        let list = rest.strip_prefix('{').map_or(rest, |group| {
            let mut depth = 1;
            let end = group.find(|c| {
                depth += i32::from(c == '{') - i32::from(c == '}');
                depth == 0
            });
            &group[..end.unwrap_or(group.len())]
        });
        let grouped = rest.starts_with('{');
        let mut depth = 0;
        let parts = list.split(move |c| {
            depth += i32::from(c == '{') - i32::from(c == '}');
            grouped && depth == 0 && c == ','
        });
        for part in parts.take(if grouped { usize::MAX } else { 1 }) {
            let part = part.trim_start();
            let end = part.find(|c: char| !c.is_ascii_alphanumeric() && c != '_');
            found.push(part[..end.unwrap_or(part.len())].to_owned());
        }
    }
    found.retain(|module| !module.is_empty());
    found
}

#[test]
fn groups_of_uses_are_read() {
    let text = "use crate::{chat::{a, b}, wire};\nuse crate::store::{x, y}; crate::limits::N";
    assert_eq!(named(text), ["chat", "wire", "store", "limits"]);
}

#[test]
fn modules_use_only_those_below_them() {
    let mut broken = Vec::new();
    for source in rust("src") {
        let module = source.module().unwrap();
        let allowed = EDGES.iter().find(|(name, _)| *name == module).map_or(&[][..], |(_, to)| to);
        let code: String = source.shipped().flat_map(|(_, line)| [line, "\n"]).collect();
        for other in named(&code) {
            if other != module && ALL.contains(&other.as_str()) && !allowed.contains(&&*other) {
                broken.push(format!("{}: {module} names {other}", source.name));
            }
        }
        if module == "raft" {
            let chat = source.shipped().filter(|(_, line)| line.contains("crate::chat"));
            let other = chat.filter(|(_, line)| !line.contains(CHAT_IN_RAFT));
            broken.extend(other.map(|(n, line)| format!("{}:{n}: {line}", source.name)));
        }
    }
    none("the table of allowed edges (ARCHITECTURE.md) says otherwise", broken);
}

fn words(dirs: &[Source], forbidden: &[&str]) -> Vec<String> {
    let mut broken = Vec::new();
    for source in dirs {
        for (n, line) in source.shipped() {
            if let Some(word) = forbidden.iter().find(|word| line.contains(**word)) {
                broken.push(format!("{}:{n}: {word}", source.name));
            }
        }
    }
    broken
}

#[test]
fn the_chat_is_pure() {
    let impure = [
        "std::time",
        "std::net",
        "std::fs",
        "std::io",
        "std::env",
        "std::thread",
        "rand::",
        "HashMap",
        "HashSet",
        "tokio",
        "async ",
        "SystemTime",
        "Instant",
        "prost",
        "serde",
    ];
    none("chat has no clock, randomness, hash order or I/O", words(&rust("src/chat"), &impure));
}

#[test]
fn openraft_protobuf_and_the_database_driver_stay_in_their_modules() {
    let outside = |dir: &str| {
        let all = rust("src").into_iter();
        all.filter(|source| !source.name.starts_with(dir)).collect::<Vec<_>>()
    };
    none("openraft is named in src/raft alone", words(&outside("src/raft/"), &["openraft"]));
    none(
        "protobuf types are seen in src/wire alone",
        words(&outside("src/wire/"), &["prost", "pb::"]),
    );
    none(
        "the database's driver is named in src/store/mongo alone",
        words(&outside("src/store/mongo/"), &["mongodb::", "bson"]),
    );
    none("every queue is bounded", words(&rust("src"), &["unbounded"]));
}

#[test]
fn functions_are_short_and_files_say_what_they_are() {
    let mut broken = Vec::new();
    for source in everything() {
        if !source.text.starts_with("//!") {
            broken.push(format!("{}: does not begin with //!", source.name));
        }
        broken.extend(long_functions(&source));
    }
    none("functions are short, and files begin with their purpose", broken);
}

/// Functions that are too long, from `fn` to the closing brace as rustfmt places it.
fn long_functions(source: &Source) -> Vec<String> {
    let lines: Vec<_> = source.text.lines().collect();
    let mut broken = Vec::new();
    for (at, line) in lines.iter().enumerate() {
        let code = line.trim_start();
        let indent = line.len() - code.len();
        let head = code.split('(').next().unwrap_or("");
        let declared = lines[at..].iter().find(|line| line.ends_with([';', '{']));
        if code.starts_with("//")
            || !head.split(' ').any(|word| word == "fn")
            || declared.is_none_or(|line| line.ends_with(';'))
        {
            continue;
        }
        let closing = format!("{}}}", " ".repeat(indent));
        let length = lines[at..].iter().position(|line| *line == closing).unwrap_or(0) + 1;
        if length > LONGEST_FUNCTION {
            broken.push(format!("{}:{}: a function of {length} lines", source.name, at + 1));
        }
    }
    broken
}

/// A test may be ignored only for something that `tests/all` installs, because that runs it.
#[test]
fn nothing_is_left_open_and_no_test_sleeps_or_is_skipped() {
    let open = [
        concat!("TO", "DO"),
        concat!("FIX", "ME"),
        concat!("XX", "X"),
        concat!("Being ", "written"),
    ];
    let mut broken = Vec::new();
    for source in everything() {
        for (n, line) in source.text.lines().enumerate() {
            let sleeps = source.test && line.contains(concat!("sleep", "("));
            let skipped = line.contains(concat!("#[ig", "nore")) && !line.contains("tests/all");
            if sleeps || skipped || open.iter().any(|word| line.contains(word)) {
                broken.push(format!("{}:{}: {}", source.name, n + 1, line.trim()));
            }
        }
    }
    none("left open, asleep or skipped", broken);
    let all = files("src", &|_| true).into_iter().map(|source| source.name);
    none("other things than code", all.filter(|name| !name.ends_with(".rs")).collect());
}

/// Every `rustchat …` in a shell block of the README and the manual must parse.
#[test]
fn commands_in_the_documents_parse() {
    let pages = files("docs", &|name| name.ends_with(".md")).into_iter().map(|page| page.name);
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
            if let Err(why) = Cli::command().try_get_matches_from(words)
                && why.use_stderr()
            {
                broken.push(format!("{page}: {line}: {why}"));
            }
        }
    }
    assert!(seen >= 50, "only {seen} commands found");
    none("commands in the documents", broken);
}

/// The file of each hunk of a patch, with the lines that the hunk expects there.
fn hunks(patch: &str) -> Vec<(&str, Vec<&str>)> {
    let mut file = "";
    let mut hunks: Vec<(&str, Vec<&str>)> = Vec::new();
    for line in patch.lines() {
        if let Some(name) = line.strip_prefix("--- a/") {
            file = name;
        } else if line.starts_with("@@ ") {
            hunks.push((file, Vec::new()));
        } else if let Some(expected) = line.strip_prefix([' ', '-'])
            && let Some((_, lines)) = hunks.last_mut()
        {
            lines.push(expected);
        }
    }
    hunks
}

/// Each patch must fit the code in exactly one place, and the tests that catch them must exist.
#[test]
fn planted_bugs_fit_the_code_and_name_tests_that_exist() {
    let all = everything();
    let mut broken = Vec::new();
    for patch in files("tests/planted", &|name| name.ends_with(".patch")) {
        for (file, expected) in hunks(&patch.text) {
            let source = all.iter().find(|source| source.name == file);
            let lines: Vec<&str> =
                source.into_iter().flat_map(|source| source.text.lines()).collect();
            let found = (0..lines.len()).filter(|at| lines[*at..].starts_with(&expected)).count();
            if found != 1 {
                broken.push(format!(
                    "{}: {file} has the lines of a hunk {found} times, not once: make the same \
                     mistake there by hand, save `git diff -U1` as the patch, and undo the mistake",
                    patch.name
                ));
            }
        }
    }
    let readme = read("tests/planted/README.md");
    for test in readme.split('`').skip(1).step_by(2).filter(|word| word.contains("::")) {
        let function = format!("fn {}(", test.rsplit("::").next().unwrap_or(test));
        let exists = all.iter().filter(|source| source.text.contains(&function)).any(|source| {
            let path = source.name.trim_start_matches("src/").trim_start_matches("tests/it/");
            let module = path.trim_end_matches(".rs").trim_end_matches("/mod").replace('/', "::");
            test.starts_with(&format!("{module}::"))
        });
        if !exists {
            broken.push(format!("tests/planted/README.md: no test {test}: write its present name"));
        }
    }
    none("planted bugs that cannot be planted or caught", broken);
}

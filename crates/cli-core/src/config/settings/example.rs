//! Generates `assets/rustchat.toml`, and checks that the file is up to date.

use super::declaration::Declaration;
use super::table::DECLARATIONS;
use crate::config::values::Kind;

const HEADER: &str = "\
# Per-server settings: /etc/rustchat/rustchat.toml. Cluster-wide settings are in nodes.conf.
# Flags and environment variables (RUSTCHAT_DATA, RUSTCHAT_LOG__LEVEL) override this file.
# Validate it with `rustchat config check`. See the effective settings with
# `rustchat config show --origin`. Relative paths are resolved from this file's directory.
";
/// The only setting that the file sets. The others are commented out.
const ACTIVE: &str = "nodes";
const COLUMNS: usize = 100;
/// If this variable is set, the test rewrites the file.
const UPDATE: &str = "RUSTCHAT_TEST_UPDATE";

/// The example or else the default, written as in a flag.
pub(super) fn value(setting: &Declaration) -> String {
    let value = setting.example.map(str::to_owned).or(setting.default.map(|show| show()));
    value.unwrap_or_else(|| panic!("{} needs an example or a default", setting.key))
}

pub(super) fn line(setting: &Declaration) -> String {
    let value = value(setting);
    match setting.kind == Kind::Amount && value.parse::<u32>().is_ok() {
        true => format!("{} = {value}\n", setting.key),
        false => format!("{} = {}\n", setting.key, setting.typed(&value).unwrap()),
    }
}

fn comment(text: &str) -> String {
    let mut lines = vec!["#".to_owned()];
    for word in text.split(' ') {
        match lines.last_mut().filter(|line| line.len() + 1 + word.len() <= COLUMNS) {
            Some(line) => *line += &format!(" {word}"),
            None => lines.push(format!("# {word}")),
        }
    }
    lines.join("\n") + "\n"
}

fn paragraph(setting: &Declaration) -> String {
    let mut text = format!("{}.", setting.description());
    let default = setting.notable_default().filter(|default| *default != value(setting));
    text.extend(default.map(|default| format!(" Default: {default}.")));
    let prefix = if setting.key == ACTIVE { "" } else { "# " };
    format!("\n{}{prefix}{}", comment(&text), line(setting))
}

#[test]
fn the_example_file_equals_the_generated_text() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../assets/rustchat.toml");
    let text = HEADER.to_owned() + &DECLARATIONS.iter().map(paragraph).collect::<String>();
    if std::env::var_os(UPDATE).is_some() {
        std::fs::write(path, &text).unwrap();
    }
    let is_current = std::fs::read_to_string(path).unwrap() == text;
    assert!(is_current, "assets/rustchat.toml is out of date; run this test with {UPDATE}=1");
}

//! The user's own settings for `rustchat chat`: `chat.toml`, and the environment, which overrides
//! it. Unknown keys are only warnings, because one file may serve several versions.

use super::error::{ConfigError, Given, Origin};
use super::toml_table::{Source, Table};
use super::values::{Kind, names, switch, values, variable};
use super::{dirs, nodes};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use toml::de::DeValue;

/// All keys and their types, except those of the table `[keys]`.
pub(super) const KEYS: [(&str, Kind); 21] = [
    ("user", Kind::Text),
    ("server", Kind::List),
    ("cluster", Kind::Text),
    ("password_file", Kind::Text),
    ("password_command", Kind::Text),
    ("theme", Kind::Text),
    ("time", Kind::Text),
    ("markdown", Kind::Switch),
    ("fold", Kind::Switch),
    ("emoji", Kind::Switch),
    ("sidebar", Kind::Switch),
    ("members", Kind::Switch),
    ("bare", Kind::Switch),
    ("mouse", Kind::Switch),
    ("images", Kind::Text),
    ("plain", Kind::Switch),
    ("notify.via", Kind::List),
    ("notify.when", Kind::Text),
    ("notify.preview", Kind::Switch),
    ("presence.me", Kind::Switch),
    ("presence.others", Kind::Switch),
];

/// The settings as texts. Callers parse the values, and errors name their source.
#[derive(Clone, Debug, Default)]
pub struct ChatSettings {
    /// The file that was read.
    file: Option<PathBuf>,
    values: BTreeMap<&'static str, Given<String>>,
    /// The lines of `[keys]`: a key and its action.
    pub keys: Vec<Given<(String, String)>>,
    /// Unknown keys, each with its line.
    pub warnings: Vec<ConfigError>,
}

impl ChatSettings {
    /// Reads `file`, or the user's default file if it exists, and the environment.
    ///
    /// # Errors
    /// All errors of the file.
    pub fn load(
        file: Option<&Path>,
        environment: &[(String, String)],
    ) -> Result<Self, Vec<ConfigError>> {
        let usual = || dirs::chat_file().ok().filter(|file| file.is_file());
        let file = file.map(Path::to_path_buf).or_else(usual);
        let mut settings = Self { file: file.clone(), ..Self::default() };
        let mut errors = Vec::new();
        if let Some(file) = &file {
            settings.read(file, &mut errors);
        }
        for (key, _) in KEYS {
            let name = variable(key);
            let set =
                environment.iter().find(|(set_name, text)| *set_name == name && !text.is_empty());
            if let Some((_, text)) = set {
                let given = Given { value: text.clone(), origin: Origin::Variable(name) };
                settings.values.insert(key, given);
            }
        }
        if errors.is_empty() { Ok(settings) } else { Err(errors) }
    }

    fn read(&mut self, file: &Path, errors: &mut Vec<ConfigError>) {
        let name = file.display().to_string();
        let bytes = std::fs::read(file)
            .map_err(|why| ConfigError::File { file: name.clone(), text: why.to_string() });
        match bytes.and_then(|bytes| nodes::decode(&name, &bytes)) {
            Ok(text) => self.parse(&name, &text, errors),
            Err(why) => errors.push(why),
        }
    }

    fn parse(&mut self, file: &str, text: &str, errors: &mut Vec<ConfigError>) {
        let source = Source { file, text };
        let root = match source.parse() {
            Ok(root) => root,
            Err(why) => return errors.push(why),
        };
        let title = "the settings of the chat";
        let root = Table { source, title, entries: root.get_ref(), at: 0 };
        let mut allowed = names(&KEYS, "");
        allowed.extend(["notify", "presence", "keys"]);
        self.warnings.extend(root.unknown(&allowed, &[]));
        self.values.extend(values(&root, "", &KEYS, errors));
        if let Some(notify) = below(&root, "notify", "[notify]", errors) {
            self.warnings.extend(notify.unknown(&names(&KEYS, "notify."), &allowed));
            self.values.extend(values(&notify, "notify.", &KEYS, errors));
        }
        if let Some(presence) = below(&root, "presence", "[presence]", errors) {
            self.warnings.extend(presence.unknown(&names(&KEYS, "presence."), &allowed));
            self.values.extend(values(&presence, "presence.", &KEYS, errors));
        }
        if let Some(keys) = below(&root, "keys", "[keys]", errors) {
            self.read_keys(&keys, errors);
        }
    }

    fn read_keys(&mut self, table: &Table<'_>, errors: &mut Vec<ConfigError>) {
        let mut lines: Vec<_> = table.entries.iter().collect();
        lines.sort_by_key(|(key, _)| key.span().start);
        for (key, action) in lines {
            let at = key.span().start;
            let Some(action) = action.get_ref().as_str() else {
                let text = "an action must be a string in quotes, such as \"switcher\"";
                errors.push(table.source.error(at, text));
                continue;
            };
            let file = table.source.file.to_owned();
            let line = table.source.line(at);
            let value = (key.get_ref().to_string(), action.to_owned());
            self.keys.push(Given { value, origin: Origin::Line { file, line } });
        }
    }

    /// The value of a key, parsed by `parse`; `None` if it is not set.
    ///
    /// # Errors
    /// The value is invalid. The error names its line or variable.
    pub fn get<T>(
        &self,
        key: &str,
        parse: impl FnOnce(&str) -> Result<T, String>,
    ) -> Result<Option<T>, ConfigError> {
        let Some(given) = self.values.get(key) else { return Ok(None) };
        parse(&given.value).map(Some).map_err(|why| given.origin.error(format!("{key}: {why}")))
    }

    /// The value of a string key.
    pub fn text(&self, key: &str) -> Option<String> {
        self.values.get(key).map(|given| given.value.clone())
    }

    /// The value of a key that is true or false.
    ///
    /// # Errors
    /// An environment variable has another value.
    pub fn switch(&self, key: &str) -> Result<Option<bool>, ConfigError> {
        self.get(key, switch)
    }

    /// The path that `key` is set to. `~/` is the home directory. Other relative paths in the file
    /// are resolved against the file's directory.
    pub fn path(&self, key: &str) -> Option<PathBuf> {
        let given = self.values.get(key)?;
        let home = || std::env::var_os("HOME").map(PathBuf::from);
        if let (Some(rest), Some(home)) = (given.value.strip_prefix("~/"), home()) {
            return Some(home.join(rest));
        }
        let dir = self.file.as_deref().and_then(Path::parent);
        Some(match (&given.origin, dir) {
            (Origin::Line { .. }, Some(dir)) => dir.join(&given.value),
            _ => PathBuf::from(&given.value),
        })
    }
}

/// The table `name` of the file, if it is there.
fn below<'a>(
    root: &Table<'a>,
    name: &str,
    title: &'static str,
    errors: &mut Vec<ConfigError>,
) -> Option<Table<'a>> {
    match root.get(name)? {
        (DeValue::Table(entries), span) => {
            Some(Table { source: root.source, title, entries, at: span.start })
        }
        (_, span) => {
            let text = format!("{name:?} is a table; write {title}, with its keys in lines below");
            errors.push(root.source.error(span.start, text));
            None
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "user = \"alice\"\ntheme = \"dark\"\t# at night\nmouse = true\n\n\
        [notify]\nvia = [\"bell\", \"osc\"]\n\n[keys]\n\"ctrl+t\" = \"switcher\"\nf2 = \"\"\n";

    fn load(bytes: &[u8], environment: &[(&str, &str)]) -> Result<ChatSettings, Vec<String>> {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("chat.toml");
        std::fs::write(&file, bytes).unwrap();
        let environment: Vec<_> =
            environment.iter().map(|(n, v)| ((*n).to_owned(), (*v).to_owned())).collect();
        let prefix = format!("{}:", file.display());
        let describe = |why: &ConfigError| why.to_string().replace(&prefix, "");
        ChatSettings::load(Some(&file), &environment)
            .map_err(|errors| errors.iter().map(describe).collect())
    }

    fn all(settings: &ChatSettings) -> Vec<(&str, &str)> {
        settings.values.iter().map(|(key, given)| (*key, given.value.as_str())).collect()
    }

    #[test]
    fn a_file_reads_the_same_however_an_editor_saved_it() {
        let expected =
            [("mouse", "true"), ("notify.via", "bell,osc"), ("theme", "dark"), ("user", "alice")];
        let forms = [
            TEXT.to_owned(),
            TEXT.replace('\n', "\r\n"),
            format!("\u{feff}{TEXT}"),
            format!("\u{feff}{}", TEXT.replace('\n', "\r\n")),
            TEXT.replace(" = ", "\t=\t").replace("via", "\tvia"),
            TEXT.trim_end().to_owned(),
        ];
        for text in forms {
            let settings =
                load(text.as_bytes(), &[]).unwrap_or_else(|why| panic!("{text:?}: {why:?}"));
            assert_eq!(all(&settings), expected, "{text:?}");
            let keys: Vec<_> = settings.keys.iter().map(|given| given.value.clone()).collect();
            let key = |key: &str, action: &str| (key.to_owned(), action.to_owned());
            assert_eq!(keys, [key("ctrl+t", "switcher"), key("f2", "")], "{text:?}");
            assert!(settings.warnings.is_empty(), "{text:?}: {:?}", settings.warnings);
        }
        let wide: Vec<u8> = TEXT.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let why = load(&[b"\xff\xfe", &wide[..]].concat(), &[]).unwrap_err();
        assert!(why[0].contains("save it as UTF-8"), "{why:?}");
    }

    #[test]
    fn an_unknown_key_is_a_warning_and_a_wrong_value_an_error_each_with_its_line() {
        let text =
            "thme = \"dark\"\r\n[notify]\r\n\twhn = \"never\"\r\n[sounds]\r\nloud = true\r\n";
        let settings = load(text.as_bytes(), &[]).unwrap();
        let messages: Vec<_> = settings.warnings.iter().map(ToString::to_string).collect();
        assert_eq!(messages.len(), 3, "{messages:#?}");
        for (line, words) in [
            (":1: ", "unknown key \"thme\" in the settings of the chat; did you mean \"theme\"?"),
            (":3: ", "did you mean \"when\"?"),
            (":4: ", "unknown key \"sounds\""),
        ] {
            let found = messages.iter().any(|text| text.contains(line) && text.contains(words));
            assert!(found, "{line}{words}: {messages:#?}");
        }
        let why = load(b"mouse = \"yes\"\nnotify = 1\n[keys]\nf2 = 2\n", &[]).unwrap_err();
        assert_eq!(why.len(), 3, "{why:#?}");
        assert!(why[0].starts_with("1: ") && why[0].contains("true or false"), "{why:#?}");
        assert!(why[1].starts_with("2: ") && why[1].contains("[notify]"), "{why:#?}");
        assert!(why[2].starts_with("4: "), "{why:#?}");
    }

    #[test]
    fn the_docs_list_every_key_and_their_example_is_valid() {
        let page = include_str!("../../../../docs/reference/chat-settings.md");
        for (key, _) in KEYS {
            assert!(
                page.contains(&format!("`{key}`")),
                "{key} is not in docs/reference/chat-settings.md"
            );
        }
        let example = page.split("```toml").nth(1).unwrap().split("```").next().unwrap();
        let settings = load(example.as_bytes(), &[]).unwrap();
        assert!(settings.warnings.is_empty(), "{:?}", settings.warnings);
        assert_eq!(settings.keys.len(), 2);
    }

    #[test]
    fn variables_override_the_file() {
        let environment =
            [("RUSTCHAT_USER", "bob"), ("RUSTCHAT_NOTIFY__WHEN", "never"), ("RUSTCHAT_THEME", "")];
        let settings = load(TEXT.as_bytes(), &environment).unwrap();
        let text = |key| settings.text(key);
        assert_eq!(text("user").as_deref(), Some("bob"));
        assert_eq!(text("theme").as_deref(), Some("dark"), "an empty variable says nothing");
        let why = settings.get("notify.when", |_| Err::<(), _>("no".to_owned())).unwrap_err();
        assert_eq!(why.to_string(), "env RUSTCHAT_NOTIFY__WHEN: notify.when: no");
    }

    #[test]
    fn paths_are_relative_to_the_file() {
        let settings = load(b"password_file = \"secret\"\n", &[]).unwrap();
        let dir = settings.file.as_deref().unwrap().parent().unwrap();
        assert_eq!(settings.path("password_file"), Some(dir.join("secret")));
        let settings = load(b"", &[("RUSTCHAT_PASSWORD_FILE", "secret")]).unwrap();
        assert_eq!(settings.path("password_file"), Some(PathBuf::from("secret")));
    }
}

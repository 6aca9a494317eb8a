//! Turns the options of `setup set` into the changed files of one server. Does no I/O.

use super::choices::WebChanges;
use crate::configuration::{Installation, named_files, web_certificate_file};
use crate::files::{HTTPS_ROOTS, HostFile, NODES, PUBLIC, SETTINGS};
use crate::given_files::GivenFiles;
use crate::protocol::{Change, Effect};
use crate::remote::backup_key;
use crate::remote::inherit::OWN_STORE;
use crate::settings_text;
use crate::values::{COPY_SETTING, Values, quoted, shown};
use crate::web::{Certificate, WebPlan};
use rustchat_cli_core::config::settings::{self, Applies};
use rustchat_cli_core::config::{Nodes, StoreUrl, secrets};
use rustchat_cli_core::machine::installed::CONFIG_DIR;
use rustchat_cli_core::outcome::Failure;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use toml::Value;

/// The changes that the options ask for.
#[derive(Default)]
pub(super) struct Wish {
    /// `None` returns a setting to its default.
    pub settings: BTreeMap<String, Option<Value>>,
    pub web: WebChanges,
    pub discovery: Option<u16>,
    pub store: Option<String>,
    pub files: GivenFiles,
    /// The files of `--tls-cert` and `--tls-key`, by the setting that names each.
    pub certificate: Vec<(&'static str, HostFile)>,
    /// The new certificate of `--web own`.
    pub own_certificate: Option<HostFile>,
}

impl Wish {
    pub(super) fn is_empty(&self) -> bool {
        self.settings.is_empty()
            && self.web == WebChanges::default()
            && self.discovery.is_none()
            && self.store.is_none()
            && self.files.names().next().is_none()
            && self.certificate.is_empty()
    }
}

/// The change of one server.
pub(super) struct Edit {
    pub change: Change,
    /// The configuration afterwards.
    pub after: Installation,
    /// The difference, for the administrator.
    pub lines: Vec<String>,
    pub refusals: Vec<String>,
    pub changed_keys: BTreeSet<String>,
    /// The URL of the server's database, if it changes.
    pub new_database: Option<String>,
}

impl Edit {
    /// `version` is that of the installed binary.
    pub(super) fn of(
        before: &Installation,
        version: &str,
        nodes: &Nodes,
        wish: &Wish,
    ) -> Result<Self, Failure> {
        let mut edit = Self {
            change: Change::default(),
            after: before.clone(),
            lines: Vec::new(),
            refusals: Vec::new(),
            changed_keys: BTreeSet::new(),
            new_database: None,
        };
        let old = WebPlan::of(before);
        let new = wish.web.applied_to(&old);
        if (new.certificate, &new.name) != (old.certificate, &old.name) {
            new.name.iter().chain([&before.host]).try_for_each(|host| new.check_host(host))?;
        }
        let [old_values, new_values] = [&old, &new].map(|it| it.settings(nodes, before.node_id));
        let mut settings = web_settings(&before.settings, &old_values, &new_values);
        settings.extend(wish.settings.clone());
        if let Some(url) = &wish.store {
            settings.extend(edit.set_store(url));
        }
        if !is_known(backup_key::SETTING, version)
            && let Some(recipients) = settings.remove(backup_key::SETTING)
        {
            edit.set_recipients_in_unit(recipients.as_ref());
        }
        for (key, value) in &settings {
            match is_known(key, version) {
                true => edit.set(key, value.as_ref())?,
                false => edit.refusals.push(format!(
                    "version {version} has no {key}: run `rustchat setup upgrade` first"
                )),
            }
        }
        if settings.contains_key(backup_key::SETTING)
            && let Some(path) = backup_key::released_drop_in(before)
        {
            edit.put(path, None, Effect::of(Applies::NextBackup));
        }
        if settings.get(COPY_SETTING) == Some(&None) && is_known(COPY_SETTING, version) {
            edit.stop_expecting_copies();
        }
        edit.put_files(wish, &new);
        if let Some(port) = wish.discovery.filter(|port| *port != nodes.discovery) {
            edit.lines.push(format!("discovery: {} -> {port}", nodes.discovery));
            edit.rewrite(NODES, "discovery", Some(&i64::from(port).into()), Applies::Restart)?;
        }
        for key in settings.keys() {
            edit.check_not_overridden(key);
        }
        let touched = before.files.iter().filter(|(path, _)| edit.change.files.contains_key(*path));
        edit.change.expected = touched.map(|(path, file)| (path.clone(), file.clone())).collect();
        Ok(edit)
    }

    /// The setting may be gone already, and the server then reports that as a failed copy.
    fn stop_expecting_copies(&mut self) {
        if self.changed_keys.insert(COPY_SETTING.to_owned()) {
            self.lines.push(format!("{COPY_SETTING}: stays unset, and no copies are expected"));
            self.change.effect = self.change.effect.and(Effect::of(Applies::NextBackup));
        }
    }

    /// For a server that may not have read its file: a value may be there, and not be in force.
    pub(super) fn activate_unchanged(&mut self, wish: &Wish) {
        let keys = wish.settings.keys().map(String::as_str).chain(wish.web.push.map(|_| "push"));
        let keys = keys.chain(wish.web.certificate.map(|_| "web"));
        for setting in
            keys.filter(|key| !self.changed_keys.contains(*key)).filter_map(settings::declaration)
        {
            if setting.applies != Applies::NextBackup {
                self.lines.push(format!(
                    "{}: in the file already, but perhaps not in force",
                    setting.key
                ));
                self.change.effect = self.change.effect.and(Effect::of(setting.applies));
            }
        }
    }

    /// Warns of changes that leave the servers healthy, but take a protection away.
    pub(super) fn risks(&self) -> Vec<String> {
        let value = |key: &str| self.after.settings.get(key);
        let is_on =
            |key: &str| value(key).is_some_and(|it| !matches!(it.as_str(), Some("off" | "")));
        let risk = |key: &str| match (key, value(key)) {
            ("web", _) if !is_on("web") && !is_on("hooks") => {
                Some("without the web UI's port, webhooks stop working unless you set \"hooks\"")
            }
            ("push", None | Some(Value::Boolean(false))) => {
                Some("without push, urgent messages reach no phone")
            }
            ("backup_recipients", Some(Value::Array(keys))) if keys.is_empty() => {
                Some("the nightly backups and their copies will not be encrypted")
            }
            (COPY_SETTING, _) if !is_on(key) => Some("the nightly backups will stay on the hosts"),
            ("copies", Some(Value::Integer(1))) => {
                Some("with one copy, a lost disk loses messages")
            }
            ("insecure_plain", Some(Value::Boolean(true))) => {
                Some("without TLS, anybody on the network can read and change everything")
            }
            _ => None,
        };
        self.changed_keys.iter().filter_map(|key| risk(key)).map(str::to_owned).collect()
    }

    /// Warns of new values that may have a secret, if all users of the host can read the settings.
    pub(super) fn exposed_secrets(&self) -> Vec<String> {
        let file = self.after.files.get(&Path::new(CONFIG_DIR).join(SETTINGS));
        if file.is_none_or(|file| file.mode != PUBLIC) {
            return Vec::new();
        }
        let is_exposed = |key: &&String| {
            let text = self.after.settings.get(*key).and_then(Value::as_str).unwrap_or_default();
            // A command that names a file in the configuration directory usually has its keys there.
            let may_have_secret =
                text.contains(['=', '@']) || (text.contains(' ') && !text.contains(CONFIG_DIR));
            may_have_secret && settings::declaration(key).is_some_and(|it| it.is_secret)
        };
        let warning = |key| {
            format!(
                "all users of the hosts can read {key} in {SETTINGS}: keep passwords and keys out of it"
            )
        };
        self.changed_keys.iter().filter(is_exposed).map(warning).collect()
    }

    fn set(&mut self, key: &str, value: Option<&Value>) -> Result<(), Failure> {
        let old = self.after.settings.get(key);
        if old == value {
            return Ok(());
        }
        let show =
            |value: Option<&Value>| value.map_or("(default)".to_owned(), |it| shown(key, it));
        self.lines.push(format!("{key}: {} -> {}", show(old), show(value)));
        self.changed_keys.insert(key.to_owned());
        self.after.settings.remove(key);
        self.after.settings.extend(value.map(|value| (key.to_owned(), value.clone())));
        let applies = settings::declaration(key).map_or(Applies::Restart, |it| it.applies);
        self.rewrite(SETTINGS, key, value, applies)
    }

    fn rewrite(
        &mut self,
        name: &str,
        key: &str,
        value: Option<&Value>,
        applies: Applies,
    ) -> Result<(), Failure> {
        let path = Path::new(CONFIG_DIR).join(name);
        let file = self.after.files.entry(path.clone()).or_insert(HostFile::public(Vec::new()));
        let text = String::from_utf8_lossy(&file.bytes);
        let text = settings_text::with(text.trim_start_matches('\u{feff}'), key, value);
        let about =
            |why| Failure::config(format!("{}: {}: {why}", self.after.host, path.display()));
        file.bytes = text.map_err(about)?.into();
        self.change.files.insert(path, Some(file.clone()));
        self.change.effect = self.change.effect.and(Effect::of(applies));
        Ok(())
    }

    /// Replaces or deletes a whole file.
    fn put(&mut self, path: PathBuf, file: Option<HostFile>, effect: Effect) {
        let old = self.after.files.get(&path);
        if old.map(|it| &it.bytes) == file.as_ref().map(|it| &it.bytes) {
            return;
        }
        let verb = match (old, &file) {
            (None, _) => "new",
            (_, None) => "deleted",
            _ => "replaced",
        };
        self.lines.push(format!("{}: {verb}", path.display()));
        self.after.files.remove(&path);
        self.after.files.extend(file.clone().map(|file| (path.clone(), file)));
        self.change.files.insert(path, file);
        self.change.effect = self.change.effect.and(effect);
    }

    fn put_files(&mut self, wish: &Wish, web: &WebPlan) {
        let restart = Effect::of(Applies::Restart);
        let dir = Path::new(CONFIG_DIR);
        let text = |key: &str| self.after.settings.get(key)?.as_str().map(str::to_owned);
        let copy_command = text(COPY_SETTING).unwrap_or_default();
        let mut files = Vec::new();
        for (key, file) in &wish.certificate {
            match text(key) {
                Some(name) => files.push((dir.join(name), file.clone())),
                None => self.refusals.push(format!("{key} is not set: add --web public")),
            }
        }
        if web.certificate == Certificate::Own
            && let Some(file) = &wish.own_certificate
        {
            files.push((web_certificate_file(), file.clone()));
        }
        if let Some(roots) = &wish.web.https_roots {
            let name = text("https_roots").unwrap_or(HTTPS_ROOTS.to_owned());
            files.push((dir.join(name), HostFile::public(roots.clone().into())));
        }
        let named = named_files(&self.after.settings);
        files.extend(
            named.iter().filter_map(|path| Some((path.clone(), wish.files.named_like(path)?))),
        );
        for name in wish.files.names().filter(|name| !named.iter().any(|path| path.ends_with(name)))
        {
            let path = dir.join(name);
            self.refusals.push(format!("no setting names {}: set one that does", path.display()));
        }
        for (path, file) in files {
            let is_for_copy = copy_command.contains(&*path.to_string_lossy());
            let effect = if is_for_copy { Effect::of(Applies::NextBackup) } else { restart };
            self.put(path, Some(file), effect);
        }
        for key in
            ["tls_cert", "tls_key"].into_iter().filter(|key| self.changed_keys.contains(*key))
        {
            let path =
                self.after.settings.get(key).and_then(Value::as_str).map(|name| dir.join(name));
            if path.is_some_and(|path| !self.after.files.contains_key(&path))
                && wish.web.certificate.is_some()
            {
                self.refusals
                    .push("--web public needs --tls-cert FILE and --tls-key FILE".to_owned());
            }
        }
    }

    /// Replaces the URL in the files that have it, else in a new one. Returns the settings for that.
    fn set_store(&mut self, url: &str) -> Vec<(String, Option<Value>)> {
        let restart = Effect::of(Applies::Restart);
        if self.after.database.as_deref() == Some(url) {
            return Vec::new();
        }
        let is_database = matches!(StoreUrl::parse(url), Ok(StoreUrl::Mongo(_)));
        if is_database != self.after.database.is_some() {
            let text = "--store-file names another kind of store, and moves no data: restore a backup into that store instead";
            self.refusals.push(text.to_owned());
        }
        self.new_database = is_database.then(|| url.to_owned());
        self.lines.push(format!("store: -> {}", secrets::shown(url)));
        let holders = self.after.files.iter().filter(|(_, file)| self.after.has_store_url(file));
        let holders: Vec<_> = holders.map(|(path, _)| path.clone()).collect();
        if holders.is_empty() {
            self.put(
                Path::new(CONFIG_DIR).join(OWN_STORE),
                Some(HostFile::private(url.into())),
                restart,
            );
            return vec![
                ("store".to_owned(), None),
                ("store_file".to_owned(), Some(quoted(OWN_STORE))),
            ];
        }
        for path in holders {
            self.put(path, Some(HostFile::private(url.into())), restart);
        }
        Vec::new()
    }

    /// Version 0.4 takes the recipients only from a variable.
    fn set_recipients_in_unit(&mut self, recipients: Option<&Value>) {
        let keys = recipients.and_then(Value::as_array).into_iter().flatten();
        let keys: Vec<_> = keys.filter_map(Value::as_str).collect();
        let (path, file) = backup_key::drop_in(&keys);
        if self.after.files.contains_key(&path)
            && backup_key::released_drop_in(&self.after).is_none()
        {
            return self.check_not_overridden(backup_key::SETTING);
        }
        let old = self.after.files.remove(&path);
        self.check_not_overridden(backup_key::SETTING);
        self.after.files.extend(old.map(|old| (path.clone(), old)));
        self.put(path, Some(file), Effect::of(Applies::NextBackup));
    }

    /// A flag or variable in a unit would silently win over the file.
    fn check_not_overridden(&mut self, key: &str) {
        let variable = settings::variable(key);
        let flag = settings::flag(key);
        let overrides = |line: &str| {
            let mut words = line.split(|c: char| c.is_whitespace() || "=\"'".contains(c));
            words.any(|word| word == variable || word == flag)
        };
        if let Some((path, _)) = self.after.unit_lines().find(|(_, line)| overrides(line)) {
            let text = format!("{} overrides {key}: remove it there first", path.display());
            self.refusals.push(text);
        }
    }
}

fn is_known(key: &str, version: &str) -> bool {
    let minor = version.strip_prefix("0.").and_then(|rest| rest.split('.').next()?.parse().ok());
    minor.zip(settings::declaration(key)).is_none_or(|(minor, setting)| setting.since <= minor)
}

/// The settings that a change of the setup choices affects. Others keep their values, and lists
/// keep the items that were added by hand.
fn web_settings(current: &Values, old: &Values, new: &Values) -> BTreeMap<String, Option<Value>> {
    let changed = old.keys().chain(new.keys()).filter(|key| old.get(*key) != new.get(*key));
    let value = |key: &String| {
        let items =
            |of: &Values| of.get(key).and_then(Value::as_array).cloned().unwrap_or_default();
        let value = new.get(key)?;
        let Some(mut merged) = value.as_array().cloned() else { return Some(value.clone()) };
        let by_hand = items(current)
            .into_iter()
            .filter(|it| !items(old).contains(it) && !items(new).contains(it));
        merged.extend(by_hand);
        Some(merged.into())
    };
    // Push services may need the same roots as the CA.
    let is_kept = |key: &&String| *key == "https_roots" && current.contains_key(*key);
    changed.filter(|key| !is_kept(key)).map(|key| (key.clone(), value(key))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::nodes_text;
    use crate::values::dotted;
    use rustchat_chat::ids::NodeId;

    const NODES_TEXT: &str =
        "cluster = 'west'\n[[node]]\nid = 1\nhost = 'c1.example'\nclient = 1\npeer = 2\n";
    const DROP_IN: &str = "/etc/systemd/system/rustchat-backup.service.d/10-setup.conf";

    fn server(text: &str, drop_in: &str) -> Installation {
        let files = [("/etc/rustchat/rustchat.toml", text), (DROP_IN, drop_in)];
        Installation {
            node_id: NodeId(1),
            host: "c1.example".into(),
            settings: dotted(text.parse().unwrap()),
            files: files.map(|(path, text)| (path.into(), HostFile::public(text.into()))).into(),
            ..Installation::default()
        }
    }

    fn edit(before: &Installation, wish: &Wish) -> Edit {
        Edit::of(before, "0.5.0", &nodes_text::parse(NODES_TEXT).unwrap(), wish).unwrap()
    }

    fn setting(key: &str, value: impl Into<Value>) -> Wish {
        Wish { settings: [(key.to_owned(), Some(value.into()))].into(), ..Wish::default() }
    }

    #[test]
    fn a_new_choice_keeps_what_was_edited_by_hand() {
        let text = "web = '0.0.0.0:8443' # ours\nacme = 'letsencrypt'\naudit_days = 90\n\
                    web_urls = ['https://old.example', 'https://c1.example', 'https://vpn.example']\n";
        let web = WebChanges {
            certificate: Some(Certificate::Own),
            name: Some("new.example".into()),
            push: Some(true),
            ..WebChanges::default()
        };
        let edit = edit(&server(text, ""), &Wish { web, ..Wish::default() });
        let expected = "web = '0.0.0.0:8443'\naudit_days = 90\npush = true\n\
                        web_urls = ['https://new.example', 'https://c1.example', 'https://vpn.example']";
        assert_eq!(edit.after.settings, dotted(expected.parse().unwrap()));
        let written =
            String::from_utf8(edit.change.files.into_values().flatten().next().unwrap().bytes)
                .unwrap();
        assert!(written.starts_with("web = '0.0.0.0:8443' # ours\n"));
        assert_eq!(dotted(written.parse().unwrap()), edit.after.settings);
    }

    #[test]
    fn only_a_setting_that_needs_it_restarts_the_server() {
        let before = server("audit_days = 90\n", "");
        let effect = |wish| edit(&before, &wish).change.effect;
        assert_eq!(effect(setting("audit_days", 90)), Effect::default());
        assert_eq!(effect(setting("irc", "off")), Effect::of(Applies::Restart));
        assert_eq!(effect(setting("log.level", "debug")), Effect::of(Applies::Reload));
        assert_eq!(effect(setting("backup_copy", "true")), Effect::of(Applies::NextBackup));
    }

    #[test]
    fn a_change_that_removes_a_protection_or_exposes_a_secret_gets_a_warning() {
        let warnings = |wish| {
            let edit = edit(&server("", ""), &wish);
            [edit.risks(), edit.exposed_secrets()].concat().join("\n")
        };
        assert!(
            warnings(setting("backup_recipients", Vec::<&str>::new())).contains("not be encrypted")
        );
        assert!(warnings(setting("backup_copy", "KEY=x copy")).contains("can read backup_copy"));
        assert_eq!(warnings(setting("backup_copy", "rclone --config /etc/rustchat/a copy")), "");
        assert_eq!(warnings(setting("copies", 2)), "");
    }

    #[test]
    fn version_0_4_gets_a_new_backup_key_but_no_newer_setting() {
        let before = server("", "[Service]\nEnvironment=RUSTCHAT_BACKUP_RECIPIENTS=age1old\n");
        let nodes = nodes_text::parse(NODES_TEXT).unwrap();
        let edit = |wish| Edit::of(&before, "0.4.0", &nodes, &wish).unwrap();
        let new_key = edit(setting(backup_key::SETTING, vec!["age1new"]));
        assert_eq!(backup_key::recipients_of(&new_key.after), ["age1new"]);
        assert!(new_key.after.settings.is_empty() && new_key.refusals.is_empty());
        assert!(edit(setting("backup_copy", "true")).refusals[0].contains("setup upgrade"));
    }

    #[test]
    fn a_unit_never_silently_overrides_the_new_value() {
        let released = "[Service]\nEnvironment=RUSTCHAT_BACKUP_RECIPIENTS=age1old\n";
        let wish = setting(backup_key::SETTING, vec!["age1new"]);
        let migrated = edit(&server("", released), &wish);
        assert_eq!(backup_key::recipients_of(&server("", released)), ["age1old"]);
        assert_eq!(backup_key::recipients_of(&migrated.after), ["age1new"]);
        assert!(migrated.refusals.is_empty());
        let by_hand = edit(&server("", &format!("{released}Nice=1\n")), &wish);
        assert!(by_hand.refusals[0].contains("10-setup.conf overrides backup_recipients"));
        for (line, count) in
            [("ExecStart=x --irc a:1", 1), ("# x --irc a:1", 0), ("ExecStart=x --irc-name a", 0)]
        {
            assert_eq!(
                edit(&server("", line), &setting("irc", "off")).refusals.len(),
                count,
                "{line}"
            );
        }
    }
}

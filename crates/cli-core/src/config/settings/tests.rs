//! Precedence of the sources, error messages, and that secrets never appear in them.

use super::*;
use crate::config::StoreUrl;
use std::io::Write;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use tempfile::NamedTempFile;

fn file(text: &str) -> NamedTempFile {
    let mut file = NamedTempFile::new().unwrap();
    file.write_all(text.as_bytes()).unwrap();
    file
}

fn sources(file: Option<&NamedTempFile>, env: &[(&str, &str)]) -> Sources {
    let none = std::path::PathBuf::from("/dev/null");
    let environment = env.iter().map(|(n, v)| ((*n).to_owned(), (*v).to_owned())).collect();
    let file = file.map_or(none, |file| file.path().to_owned());
    Sources { file: Some(file), environment, ..Sources::default() }
}

fn complaints(sources: &Sources) -> Vec<String> {
    sources.load().unwrap_err().iter().map(ToString::to_string).collect()
}

/// For each syntax, different valid values in the file, the environment and a flag.
const VALUES: [(&str, [&str; 3]); 31] = [
    ("node", ["1", "2", "3"]),
    ("data", ["\"/a\"", "/b", "/c"]),
    ("store", ["\"mongodb://a\"", "mongodb://b", "mongodb://c"]),
    ("insecure_plain", ["true", "false", "true"]),
    ("admin", ["\"127.0.0.1:1\"", "127.0.0.1:2", "off"]),
    ("irc", ["\"0.0.0.0:1\"", "[::]:2", "off"]),
    ("irc_name", ["\"a.example\"", "b.example", "c.example"]),
    ("web_urls", ["[\"https://a\", \"https://b:2\"]", "https://b", "https://c,http://localhost"]),
    ("web_proxies", ["[\"10.0.0.0/8\", \"::1/128\"]", "10.0.0.2/32", "fd00::/8,10.0.0.3/32"]),
    ("web_hsts", ["180", "0", "off"]),
    ("acme_email", ["\"a@x\"", "b@x", "c@x"]),
    ("https_proxy", ["\"http://a:1\"", "http://b:2", "http://[::1]:3"]),
    ("no_proxy", ["[\"a.org\", \"b.org:2\"]", "*.b.org", "c.org,d.org"]),
    ("push_hosts", ["[\"a.org\", \"b.org:2\"]", "*.b.org", "c.org,d.org"]),
    ("push_unlimited", ["[\"a.org\", \"b.org:2\"]", "*.b.org", "c.org,d.org"]),
    ("push_contact", ["\"mailto:a@a.org\"", "mailto:b@b.org", "https://c.org/it"]),
    ("push_delay", ["\"1s\"", "2m", "300ms"]),
    ("audit_days", ["1", "2", "3"]),
    ("links", ["[\"a:1\", \"b.c:2\"]", "b:2", "c:3,d:4"]),
    ("shutdown_grace", ["\"1s\"", "2m", "3h"]),
    ("snapshot_log_bytes", ["\"1MiB\"", "2KiB", "3"]),
    ("capacity", ["4", "0", "1000"]),
    ("copies", ["1", "2", "9"]),
    ("repair_after", ["\"1s\"", "2m", "3h"]),
    ("move_rate", ["\"1MiB/s\"", "2KiB/s", "3GiB/s"]),
    ("backup_recipients", ["[\"age1a\", \"age1b\"]", "age1b", "age1c,age1d"]),
    ("backup_compress", ["true", "false", "true"]),
    ("backup_copy", ["\"a,b\"", "cp 'b', c", "c"]),
    ("log.level", ["\"warn\"", "debug", "rustchat=trace"]),
    ("log.format", ["\"text\"", "json", "auto"]),
    ("log.keep", ["1", "2", "3"]),
];

fn value(settings: &Settings, key: &str) -> (String, Origin) {
    let row = settings.rows().into_iter().find(|row| row.key == key).unwrap();
    (row.whole, row.origin)
}

#[test]
fn flags_win_over_the_environment_over_the_file_over_the_default() {
    for (key, [in_file, in_env, in_flag]) in VALUES {
        let line = match key.split_once('.') {
            Some((table, name)) => format!("\n[{table}]\n{name} = {in_file}\n"),
            None => format!("\n\n{key} = {in_file}\n"),
        };
        let file = file(&line);
        let name = variable(key);
        let at = Origin::Line { file: file.path().display().to_string(), line: 3 };
        let mut sources = sources(Some(&file), &[]);
        let loaded = |sources: &Sources| value(&sources.load().unwrap(), key);
        assert_eq!(loaded(&sources), (in_file.replace(['"', '[', ']', ' '], ""), at), "{key}");
        sources.environment = vec![(name.clone(), in_env.to_owned())];
        assert_eq!(loaded(&sources), (in_env.to_owned(), Origin::Variable(name)), "{key}");
        sources.flags = vec![(key, in_flag.to_owned())];
        let flag = format!("--{}", key.replace(['.', '_'], "-"));
        assert_eq!(loaded(&sources), (in_flag.to_owned(), Origin::Flag(flag)), "{key}");
    }
    let broken = sources(None, &[("RUSTCHAT_DATA", "/a\u{fffd}")]);
    assert_eq!(complaints(&broken), ["env RUSTCHAT_DATA: data: it is not UTF-8"]);
    let nothing = sources(None, &[("RUSTCHAT_NODE", "")]).load().unwrap();
    assert_eq!((nothing.node, nothing.log.level.origin), (None, Origin::Default));
}

#[test]
fn all_errors_are_reported_together_with_their_source() {
    let file = file(
        "nod = 1\ninsecure_plain = \"yes\"\nshutdown_grace = \"soon\"\n\
         [log]\nlevel = \"debgu\"\nkeap = 2\n[sever]\n",
    );
    let messages = complaints(&sources(Some(&file), &[("RUSTCHAT_ADMIN", "7301")]));
    let at = |line: usize| format!("{}:{line}: ", file.path().display());
    let expected = [
        (at(1), "unknown key \"nod\" in the configuration; did you mean \"node\"?"),
        (at(2), "true or false"),
        (at(3), "is not a duration"),
        (at(5), "did you mean \"debug\"?"),
        (at(6), "did you mean \"keep\"?"),
        (at(7), "unknown key \"sever\""),
        ("env RUSTCHAT_ADMIN: ".to_owned(), "127.0.0.1:7301"),
    ];
    for (prefix, words) in &expected {
        let found = messages.iter().any(|line| line.starts_with(prefix) && line.contains(words));
        assert!(found, "{prefix}{words} is not in {messages:#?}");
    }
    assert_eq!(messages.len(), expected.len(), "{messages:#?}");
}

#[test]
fn an_unknown_variable_gets_a_suggestion() {
    let env = [
        ("RUSTCHAT_DTA", "/x"),
        ("RUSTCHAT_SERVICE_HOST", "10.0.0.1"),
        ("RUSTCHAT_TEST_LONG", "1"),
        ("RUSTCHAT_LOG", "debug"),
        ("RUSTCHAT_THEME", "dark"),
        ("PATH", "/bin"),
    ];
    let settings = sources(None, &env).load().unwrap();
    assert_eq!(settings.warnings.len(), 2, "{:?}", settings.warnings);
    assert!(settings.warnings[0].contains("did you mean RUSTCHAT_DATA?"));
    assert!(settings.warnings[1].ends_with("unknown variable RUSTCHAT_SERVICE_HOST"));
    assert_eq!(settings.log.level.origin, Origin::Variable("RUSTCHAT_LOG".into()));
}

#[test]
fn paths_are_relative_to_the_file() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("own.toml");
    std::fs::write(&path, "nodes = \"nodes.conf\"\ndata = \"/var/x\"\n").unwrap();
    let mut sources = sources(None, &[("RUSTCHAT_LOG__DIR", "log")]);
    sources.file = Some(path);
    let settings = sources.load().unwrap();
    assert_eq!(settings.nodes.unwrap().value, dir.path().join("nodes.conf"));
    assert_eq!(settings.data.unwrap().value, PathBuf::from("/var/x"));
    assert_eq!(settings.log.dir.unwrap().value, PathBuf::from("log"));
}

#[test]
fn a_secret_comes_from_a_file_or_a_credential_and_is_never_shown() {
    let dir = tempfile::tempdir().unwrap();
    let url = "mongodb://alice:secret@db.example/";
    let secret_file = dir.path().join(STORE_CREDENTIAL);
    std::fs::write(&secret_file, format!("\u{feff}{url} \r\n")).unwrap();
    let given = StoreUrl::Mongo(url.to_owned());
    let secret_file = secret_file.to_str().unwrap();
    let dir = dir.path().to_str().unwrap();
    let store = |env: &[(&str, &str)]| sources(None, env).load().unwrap().store.unwrap();
    let named = store(&[("RUSTCHAT_STORE_FILE", secret_file)]);
    assert_eq!(named.value, given);
    let of_unit = Sources { unit_credential: Some(secret_file.into()), ..sources(None, &[]) };
    assert_eq!(of_unit.load().unwrap().store.unwrap().value, given);
    let handed = store(&[("CREDENTIALS_DIRECTORY", dir)]);
    assert_eq!((handed.value, handed.origin.to_string()), (given, "credential store".to_owned()));
    let nearer = store(&[("CREDENTIALS_DIRECTORY", dir), ("RUSTCHAT_STORE", "embedded")]);
    assert_eq!(nearer.value, StoreUrl::Embedded);

    let both = [("RUSTCHAT_STORE_FILE", secret_file), ("RUSTCHAT_STORE", "embedded")];
    assert!(complaints(&sources(None, &both))[0].contains("both set"));
    std::fs::write(secret_file, "postgres://alice:secret@db.example/").unwrap();
    let messages = complaints(&sources(None, &[("RUSTCHAT_STORE_FILE", secret_file)]));
    assert!(messages[0].contains("first line") && !messages[0].contains("secret"), "{messages:?}");
}

#[test]
fn a_password_in_a_world_readable_file_gets_a_warning() {
    let warnings = |text: &str, mode, is_store_file| {
        let file = file(text);
        file.as_file().set_permissions(PermissionsExt::from_mode(mode)).unwrap();
        let sources = match is_store_file {
            true => sources(None, &[("RUSTCHAT_STORE_FILE", file.path().to_str().unwrap())]),
            false => sources(Some(&file), &[("RUSTCHAT_HTTPS_PROXY", "off")]),
        };
        sources.load().unwrap().warnings
    };
    for (text, is_store_file) in [
        ("https_proxy = 'http://ann:sesame@proxy:3128'", false),
        ("store = 'mongodb://ann:sesame@db/chat'", false),
        ("mongodb://ann:sesame@db/chat", true),
    ] {
        let found = warnings(text, 0o644, is_store_file);
        assert!(found.len() == 1 && !found[0].contains("sesame"), "{text}: {found:?}");
        assert_eq!(warnings(text, 0o640, is_store_file), [""; 0], "{text}");
        assert_eq!(warnings(&text.replace("ann:sesame@", ""), 0o644, is_store_file), [""; 0]);
    }
}

#[test]
fn a_log_level_is_a_level_or_filters() {
    for good in ["info", "off", "warn,rustchat=debug", "warn, rustchat::raft=trace"] {
        assert_eq!(check("log.level", good), Ok(()), "{good}");
    }
    for bad in ["", "debgu", "rustchat", "=debug", "rustchat=verbose", "[x]=info", "info,"] {
        assert!(check("log.level", bad).is_err(), "{bad}");
    }
}

#[test]
fn gateways_beyond_loopback_need_a_certificate_with_its_key() {
    let plain = ("RUSTCHAT_INSECURE_PLAIN", "1");
    let irc = ("RUSTCHAT_IRC", "0.0.0.0:6697");
    let chain = ("RUSTCHAT_TLS_CERT", "/c");
    let key = ("RUSTCHAT_TLS_KEY", "/k");
    assert!(complaints(&sources(None, &[plain, irc]))[0].contains("only on loopback"));
    assert!(complaints(&sources(None, &[chain]))[0].contains("without \"tls_key\""));
    sources(None, &[plain, ("RUSTCHAT_IRC", "127.0.0.1:6667")]).load().unwrap();
    let settings = sources(None, &[plain, irc, chain, key]).load().unwrap();
    assert_eq!(settings.tls_key.unwrap().value, Path::new("/k"));
}

#[test]
fn acme_is_off_unless_chosen_and_its_mistakes_are_explained() {
    let web = ("RUSTCHAT_WEB", "0.0.0.0:443");
    assert_eq!(sources(None, &[web]).load().unwrap().acme.value, None);
    for text in ["letsencrypt", "letsencrypt-staging", "https://ca.example:14000/dir"] {
        let settings = sources(None, &[web, ("RUSTCHAT_ACME", text)]).load().unwrap();
        assert_eq!(settings.acme.value.unwrap().to_string(), text);
    }
    for (lines, advice) in [
        ("acme = 'letsencrypt'", "set \"web\""),
        ("acme = 'letsencrypt'\ntls_cert = 'c'\ntls_key = 'k'", "leave one out"),
        ("acme = 'on'", "write \"letsencrypt\""),
        ("acme = 'http://ca.example/dir'", "https URL"),
        ("acme = 'https://ca.example:99999'", "https URL"),
        ("acme_email = 'a@x,b@x'", "not one mail address"),
        ("https_proxy = 'http://bob:secret@proxy.example:x'", "write it like"),
    ] {
        let complaint = &complaints(&sources(Some(&file(lines)), &[]))[0];
        assert!(complaint.contains(advice) && !complaint.contains("secret"), "{complaint}");
    }
}

#[test]
fn settings_of_sharding_have_bounds() {
    for (key, text, advice) in [
        ("capacity", "4TB", "0 to 1000"),
        ("capacity", "1001", "0 to 1000"),
        ("copies", "0", "1 to 9"),
        ("copies", "10", "1 to 9"),
        ("repair_after", "0", "1s to 365d"),
        ("move_rate", "8", "like 8MiB/s"),
    ] {
        assert!(super::check(key, text).unwrap_err().contains(advice), "{key} = {text}");
    }
}

#[test]
fn a_setting_can_be_appended_to_the_generated_files_of_all_releases() {
    for generated in [include_str!("../../../../../assets/rustchat.toml"), "[log]\nkeep = 2\n"] {
        let file = file(&format!("{generated}copies = 5\n"));
        assert_eq!(sources(Some(&file), &[]).load().unwrap().copies.value, 5);
    }
    let twice = file("copies = 3\n[log]\ncopies = 5\n");
    assert!(complaints(&sources(Some(&twice), &[]))[0].contains(":3: \"copies\" is set in line 1"));
}

#[test]
fn a_number_of_days_may_have_a_unit() {
    let file = file("audit_days = \"1y\"\n[log]\nkeep = \"2w\"\n");
    let settings = sources(Some(&file), &[]).load().unwrap();
    assert_eq!((settings.audit_days.value, settings.log.keep.value), (365, 14));
    for bad in ["0d", "36h", "11y", "200y"] {
        assert!(check("audit_days", bad).is_err(), "{bad}");
    }
}

#[test]
fn push_is_off_by_default_and_no_server_starts_with_settings_that_would_break_it() {
    let sources = |flags| Sources { file: Some("/dev/null".into()), flags, ..Sources::default() };
    assert!(!sources(Vec::new()).load().unwrap().push.is_on.value);
    for (key, wrong) in [
        // Apple refuses these two.
        ("push_contact", "mailto:root@localhost"),
        ("push_contact", "https://localhost"),
        ("push_hosts", "*"),
        ("push_hosts", "http://ntfy.example"),
        ("push_delay", "0"),
        ("urgent_interval", "2d"),
    ] {
        assert!(complaints(&sources(vec![(key, wrong.to_owned())]))[0].contains(key), "{wrong}");
    }
}

#[test]
fn every_setting_reads_its_example_from_the_file_and_from_its_variable() {
    for setting in DECLARATIONS.iter().filter(|setting| setting.is_listed) {
        let (key, text) = (setting.key, example::value(setting));
        assert_eq!(check(key, &text), Ok(()), "{key}");
        // Some settings are valid only together with others, so errors are ignored.
        let read = |sources: Sources| value(&sources.load_valid().0, key);
        let (in_file, origin) = read(sources(Some(&file(&example::line(setting))), &[]));
        assert!(matches!(origin, Origin::Line { line: 1, .. }), "{key}");
        let (in_variable, origin) = read(sources(None, &[(&variable(key), &text)]));
        assert_eq!(origin, Origin::Variable(variable(key)));
        // A path in the file starts at the file's directory.
        assert!(in_file.ends_with(&in_variable), "{key}: {in_file} is not {in_variable}");
    }
}

#[test]
fn declarations_name_the_files_and_the_secrets() {
    let keys = |has: fn(&Declaration) -> bool| {
        Vec::from_iter(KEYS.into_iter().filter(|key| has(declaration(key).unwrap())))
    };
    assert_eq!(keys(|it| it.is_file), ["store_file", "tls_cert", "tls_key", "https_roots"]);
    assert_eq!(keys(|it| it.is_secret), ["store", "https_proxy", "backup_copy"]);
    assert!(declaration("log").is_none());
}

#[test]
fn released_settings_keep_their_lines_in_the_listing() {
    let released = "node nodes data store keys insecure_plain admin irc irc_name hooks web \
        web_urls web_proxies tls_cert tls_key acme acme_email https_roots https_proxy push \
        push_hosts push_contact push_delay urgent_interval audit_days links trust_new_links \
        preferred_leader shutdown_grace snapshot_log_bytes capacity copies repair_after move_rate \
        file_rate log.level log.format log.dir log.keep ";
    let rows = sources(None, &[]).load().unwrap().rows();
    let keys = Vec::from_iter(rows.into_iter().map(|row| row.key)).join(" ");
    assert!(keys.starts_with(released), "a new setting needs `since`: {keys}");
}

#[test]
fn the_variables_of_backups_accept_any_text_but_the_file_does_not() {
    let backup = |name, text| sources(None, &[(name, text)]).load().unwrap().backup;
    for (text, is_on) in [("yes", true), ("zstd", true), ("\u{fffd}", true), ("OFF", false)] {
        assert_eq!(backup("RUSTCHAT_BACKUP_COMPRESS", text).compress.value, is_on, "{text}");
    }
    let env = [("RUSTCHAT_BACKUP_RECIPIENTS", "age1a, age1b AGE-SECRET-KEY-1X")];
    let settings = sources(None, &env).load().unwrap();
    assert_eq!(settings.backup.recipients.value, ["age1a", "age1b", "AGE-SECRET-KEY-1X"]);
    let row = settings.rows().into_iter().find(|row| row.key == "backup_recipients").unwrap();
    assert_eq!(row.shown, "age1a,age1b,…");
    let file = file("backup_recipients = ['AGE-SECRET-KEY-1X']");
    let complaint = &complaints(&sources(Some(&file), &[]))[0];
    assert!(complaint.contains("age1") && !complaint.contains("SECRET"), "{complaint}");
    for text in ["off", " "] {
        assert_eq!(backup("RUSTCHAT_BACKUP_COPY", text).copy.value, None);
    }
}

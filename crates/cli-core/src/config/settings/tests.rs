//! Precedence of the sources, error messages, and that secrets never appear in them.

use super::*;
use std::io::Write;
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

/// For every key, different valid values in the file, the environment and a flag.
const VALUES: [(&str, [&str; 3]); 45] = [
    ("node", ["1", "2", "3"]),
    ("nodes", ["\"/a\"", "/b", "/c"]),
    ("data", ["\"/a\"", "/b", "/c"]),
    ("store", ["\"mongodb://a\"", "mongodb://b", "mongodb://c"]),
    ("store_file", ["", "", ""]),
    ("keys", ["\"/a\"", "/b", "/c"]),
    ("insecure_plain", ["true", "false", "true"]),
    ("admin", ["\"127.0.0.1:1\"", "127.0.0.1:2", "off"]),
    ("irc", ["\"0.0.0.0:1\"", "[::]:2", "off"]),
    ("irc_name", ["\"a.example\"", "b.example", "c.example"]),
    ("hooks", ["\"0.0.0.0:1\"", "[::]:2", "off"]),
    ("web", ["\"0.0.0.0:1\"", "[::]:2", "off"]),
    ("web_urls", ["[\"https://a\", \"https://b:2\"]", "https://b", "https://c,http://localhost"]),
    ("web_proxies", ["[\"10.0.0.0/8\", \"::1/128\"]", "10.0.0.2/32", "fd00::/8,10.0.0.3/32"]),
    ("tls_cert", ["", "", ""]),
    ("tls_key", ["", "", ""]),
    ("acme", ["", "", ""]),
    ("acme_email", ["\"a@x\"", "b@x", "c@x"]),
    ("https_roots", ["\"/a\"", "/b", "/c"]),
    ("https_proxy", ["\"http://a:1\"", "http://b:2", "http://[::1]:3"]),
    ("no_proxy", ["[\"a.org\", \"b.org:2\"]", "*.b.org", "c.org,d.org"]),
    ("push", ["true", "false", "true"]),
    ("push_hosts", ["[\"a.org\", \"b.org:2\"]", "*.b.org", "c.org,d.org"]),
    ("push_unlimited", ["[\"a.org\", \"b.org:2\"]", "*.b.org", "c.org,d.org"]),
    ("push_contact", ["\"mailto:a@a.org\"", "mailto:b@b.org", "https://c.org/it"]),
    ("push_delay", ["\"1s\"", "2m", "300ms"]),
    ("urgent_interval", ["\"1s\"", "3m", "1h"]),
    ("audit_days", ["1", "2", "3"]),
    ("links", ["[\"a:1\", \"b.c:2\"]", "b:2", "c:3,d:4"]),
    ("trust_new_links", ["true", "false", "true"]),
    ("preferred_leader", ["true", "false", "true"]),
    ("shutdown_grace", ["\"1s\"", "2m", "3h"]),
    ("snapshot_log_bytes", ["\"1MiB\"", "2KiB", "3"]),
    ("capacity", ["4", "0", "1000"]),
    ("copies", ["1", "2", "9"]),
    ("repair_after", ["\"1s\"", "2m", "3h"]),
    ("move_rate", ["\"1MiB/s\"", "2KiB/s", "3GiB/s"]),
    ("file_rate", ["\"1MiB/s\"", "2KiB/s", "3GiB/s"]),
    ("backup_recipients", ["[\"age1a\", \"age1b\"]", "age1b", "age1c,age1d"]),
    ("backup_compress", ["true", "false", "true"]),
    ("backup_copy", ["\"a,b\"", "cp 'b', c", "c"]),
    ("log.level", ["\"warn\"", "debug", "rustchat=trace"]),
    ("log.format", ["\"text\"", "json", "auto"]),
    ("log.dir", ["\"/a\"", "/b", "/c"]),
    ("log.keep", ["1", "2", "3"]),
];

fn value(settings: &Settings, key: &str) -> (String, Origin) {
    fn of<T: Clone>(given: &Given<T>, show: impl Fn(T) -> String) -> (String, Origin) {
        (show(given.value.clone()), given.origin.clone())
    }
    fn joined<T: ToString>(all: Vec<T>) -> String {
        all.iter().map(T::to_string).collect::<Vec<_>>().join(",")
    }
    let path = |given: &Option<Given<PathBuf>>| {
        of(given.as_ref().unwrap(), |path| path.display().to_string())
    };
    let address = |at: Option<SocketAddr>| at.map_or("off".to_owned(), |at| at.to_string());
    match key {
        "node" => of(settings.node.as_ref().unwrap(), |n| n.to_string()),
        "nodes" => path(&settings.nodes),
        "data" => path(&settings.data),
        "store" => of(settings.store.as_ref().unwrap(), |url| match url {
            StoreUrl::Mongo(url) => url,
            StoreUrl::Embedded => "embedded".to_owned(),
        }),
        "keys" => path(&settings.keys),
        "insecure_plain" => of(&settings.insecure_plain, |on| on.to_string()),
        "admin" => of(settings.admin.as_ref().unwrap(), address),
        "irc" => of(&settings.irc, address),
        "irc_name" => of(settings.irc_name.as_ref().unwrap(), |name| name),
        "hooks" => of(&settings.hooks, address),
        "web" => of(&settings.web, address),
        "web_urls" => of(&settings.web_urls, joined),
        "web_proxies" => of(&settings.web_proxies, joined),
        "acme_email" => of(&settings.acme_email, Option::unwrap),
        "https_roots" => path(&settings.https_roots),
        "https_proxy" => of(&settings.https_proxy, |proxy| proxy.unwrap().to_string()),
        "no_proxy" => of(&settings.no_proxy, |hosts| joined(hosts.entries().to_vec())),
        "push_unlimited" => of(&settings.push.unlimited, |hosts| joined(hosts.entries())),
        "push" => of(&settings.push.is_on, |on| on.to_string()),
        "push_hosts" => of(&settings.push.hosts, |hosts| joined(hosts.entries())),
        "push_contact" => of(&settings.push.contact, |contact| contact.to_string()),
        "push_delay" => of(&settings.push.delay, units::show_duration),
        "urgent_interval" => of(&settings.push.urgent_interval, units::show_duration),
        "audit_days" => of(&settings.audit_days, |days| days.to_string()),
        "links" => of(&settings.links, joined),
        "trust_new_links" => of(&settings.trust_new_links, |on| on.to_string()),
        "preferred_leader" => of(&settings.preferred_leader, |on| on.to_string()),
        "shutdown_grace" => of(&settings.shutdown_grace, units::show_duration),
        "snapshot_log_bytes" => of(&settings.snapshot_log_bytes, units::show_size),
        "capacity" => of(&settings.capacity, |n| n.to_string()),
        "copies" => of(&settings.copies, |n| n.to_string()),
        "repair_after" => of(&settings.repair_after, units::show_duration),
        "file_rate" => of(&settings.file_rate, |rate| units::show_size(rate) + "/s"),
        "move_rate" => of(&settings.move_rate, |rate| units::show_size(rate) + "/s"),
        "backup_recipients" => of(&settings.backup.recipients, joined),
        "backup_compress" => of(&settings.backup.compress, |on| on.to_string()),
        "backup_copy" => of(&settings.backup.copy, Option::unwrap),
        "log.level" => of(&settings.log.level, |level| level),
        "log.format" => of(&settings.log.format, |format| format.name().to_owned()),
        "log.dir" => path(&settings.log.dir),
        "log.keep" => of(&settings.log.keep, |keep| keep.to_string()),
        other => panic!("{other}"),
    }
}

#[test]
fn flags_win_over_the_environment_over_the_file_over_the_default() {
    assert_eq!(VALUES.map(|(key, _)| key), KEYS);
    for (key, [in_file, in_env, in_flag]) in VALUES.into_iter().filter(|(_, v)| !v[0].is_empty()) {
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

//! A support bundle has what a bug report needs, and none of the secrets that were planted.

use super::Site;
use crate::harness::ends;
use std::fs;

#[test]
#[ignore = "slow: tests/all"]
fn planted_secrets_stay_out_of_the_bundle() {
    let mut site = Site::of(1, "1");
    let settings = "etc-1/rustchat.toml";
    let log = "[log]\ndir = \"logs\"\nlevel = \"debug,rustchat=trace\" # PLANTED comment";
    site.append(settings, log);
    site.edit(settings, "# hooks =", &format!("hooks = \"{}:7443\" #", site.subnet.host(1)));
    site.start(&[1]);
    let first_line = |words: &str| site.run(1, 0, words).lines().next().unwrap().to_owned();
    let mut secrets = vec!["PLANTED".to_owned(), site.first_code(), first_line("invite")];
    let alice = site.person("alice").with_password("PLANTED password");
    ends(&alice.run(&["--send", "alice", "--invite", &secrets[1]], &["PLANTED message"]), 0);
    alice.command("search", &["PLANTED"]);
    let wrong = site.person("alice").elsewhere("other").with_password("PLANTED mistake");
    ends(&wrong.run(&["--send", "alice"], &[]), 77);
    site.run(1, 0, "rooms create ops --topic PLANTED-topic");
    let url = first_line("hook add #ops --name alerts");
    let path = &url[url.find("/hooks/").unwrap()..];
    crate::operators::get((site.subnet.host(1), 7443).into(), path).unwrap();
    secrets.push(path.rsplit('/').next().unwrap().to_owned());
    let key = fs::read_to_string(site.path("etc-1/keys/node-1.pem")).unwrap();
    secrets
        .push(key.lines().skip_while(|line| !line.contains("PRIVATE KEY")).nth(1).unwrap().into());
    let store =
        "store = \"mongodb://u:PLANTED@db.example/d?tlsCertificateKeyFilePassword=PLANTED\" #";
    site.edit(settings, "# store =", store);

    let check = |site: &Site, code, name: &str, parts: &[&str]| {
        let mut command = site.on(1, &format!("support-bundle --timeout 30s --out {name}"));
        ends(&command.env("RUSTCHAT_INVITE", "PLANTED variable").output().unwrap(), code);
        let all = site.tar("-xO", name);
        for secret in &secrets {
            assert_eq!(all.lines().find(|line| line.contains(secret)), None);
        }
        for part in parts {
            assert!(all.contains(part), "{name} lacks {part}");
        }
    };
    let parts = [
        "\"verdict\"",
        "\"kind\":\"elected\"",
        "db.example",
        "rustchat_raft_term",
        "settings in force",
    ];
    check(&site, 0, "up", &parts);
    site.run(1, 5, "support-bundle --out up");
    site.stop(1);
    site.edit(settings, "# admin =", "admin = \"PLANTED in the wrong line\" #");
    check(&site, 1, "down", &["no server answers", "config check", "settings in force"]);
}

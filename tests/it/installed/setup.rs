//! From `rustchat setup` to a running cluster, and through an outage.

use super::{SOON, Site};
use crate::harness::{Terminal, ends, texts, wait_until};
use std::fs;
use std::os::unix::fs::PermissionsExt;

#[test]
fn three_archives_make_a_cluster_that_commands_find_also_in_an_outage() {
    let mut site = Site::of(3, "2");
    let admin = format!("admin = \"{}:7999\" #", site.subnet.host(3));
    site.edit("etc-3/rustchat.toml", "# admin =", &admin);
    site.start(&[1, 2, 3]);
    site.shows(2, "status", "registration: invite");
    let alice = site.person("alice");
    let bob = site.person("bob");
    let code = site.first_code();
    ends(&alice.run(&["--send", "alice"], &["uninvited"]), 77);
    ends(&alice.run(&["--send", "alice", "--invite", &code], &["invited"]), 0);
    ends(&bob.run(&["--send", "bob", "--invite", &code], &["used up"]), 77);
    site.shows(3, "health", &format!("[+]answer {}:7101", site.subnet.host(3)));
    site.shows(3, "keys show", "server 3: valid until");
    site.shows(3, "registration open", "anybody");
    site.shows(3, "status", "registration: open to anybody");
    site.shows(3, "drain 1 --wait", "you can stop it");
    for words in ["member list", "link list", "backup create --out west.backup"] {
        site.run(3, 0, words);
    }

    site.stop(1);
    site.stop(2);
    site.shows(3, "status", "no majority; 1 of 3");
    site.shows(3, "dash --once", "NO QUORUM");
    site.shows(3, "events", "n3");
    site.stop(3);
    assert!(site.run(3, 0, "store check --dump").contains("invited"));
    site.run(3, 0, "recover plan --out 3.plan");
    let merged = site.run(1, 0, "recover plan --merge 3.plan --out merged.plan");
    let mut pasted = site.pasted(3, &merged, "rustchat recover quorum");
    ends(&pasted.env_remove("RUSTCHAT_CONFIG").output().unwrap(), 0);
    let copy = fs::metadata(site.path("the data/west/3.before-recovery-1")).unwrap();
    assert_eq!(copy.permissions().mode() & 0o77, 0);
    site.start(&[3]);
    let (status, _) = texts(&site.on(3, "status --timeout 20s").output().unwrap());
    assert!(status.contains("degraded"), "two servers have yet to join: {status}");
    assert!(status.contains("registration: open"), "only the founding sets it: {status}");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_server_gets_its_own_secrets_only_and_nothing_is_overwritten() {
    let site = Site::of(2, "1");
    let archive = "rustchat-west/west-2.tar.gz";
    let names =
        "keys/cluster.crt\nkeys/first-invitations\nkeys/node-2.pem\nnodes.conf\nrustchat.toml\n";
    assert_eq!(site.tar("-t", archive), names);
    let contents = site.tar("-xO", archive);
    assert!(contents.contains("\ncluster_id = ") && !contents.contains(&site.first_code()));
    for name in ["rustchat-west", archive, "etc-2/keys/node-2.pem"] {
        assert_eq!(fs::metadata(site.path(name)).unwrap().permissions().mode() & 0o77, 0, "{name}");
    }
    site.run(2, 0, &format!("setup install {archive} --into etc-2"));
    site.run(1, 5, &format!("setup install {archive} --into etc-1"));
    assert!(!site.path("etc-1/keys/node-2.pem").exists());
    site.run(1, 5, "setup --cluster west --hosts 127.0.0.1");
    assert!(site.run(1, 64, "setup").contains("--hosts"));
    site.run(1, 64, "setup --cluster ../x --hosts 127.0.0.1");
    let whole = fs::read(site.path(archive)).unwrap();
    fs::write(site.path("cut"), &whole[..whole.len() - 4]).unwrap();
    site.run(1, 65, "setup install cut --into new");
    assert!(!site.path("new").exists());
    fs::write(site.path("etc-2/keys/first-invitations"), "half a line").unwrap();
    let mut serve = site.on(2, "serve");
    assert!(ends(&serve.output().unwrap(), 78).contains("first-invitations"));
}

#[test]
#[ignore = "slow: tests/all"]
fn setup_asks_again_after_a_wrong_answer() {
    let home = tempfile::tempdir().unwrap();
    let out = home.path().join("out");
    let mut terminal = Terminal::run(home.path(), ["setup", "--out", out.to_str().unwrap()]);
    for (shown, typed) in [
        ("Name of the cluster", "\r"),
        ("Addresses", "\r"),
        ("at least one server", "a.example b.example, c.example\r"),
        ("invitations", "3\r"),
        ("Page for browsers", "yes\r"),
        ("write off, acme, own", "own+push\r"),
        ("One host name", "chat.example\r"),
    ] {
        terminal.wait_for(SOON, shown);
        terminal.keys(typed);
    }
    assert_eq!(terminal.ended(SOON), 0);
    let choices = fs::read_to_string(out.join("web.toml")).unwrap();
    assert!(choices.contains("chat.example") && choices.contains("push = true"), "{choices}");
    assert!(out.join("chat-3.tar.gz").is_file());
    assert_eq!(fs::read_to_string(out.join("invitations.txt")).unwrap().lines().count(), 3);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_further_server_joins_by_the_printed_commands() {
    let mut site = Site::of(1, "0");
    site.start(&[1]);
    site.append("rustchat-west/nodes.conf", "store = \"embedded\"");
    let before = fs::read(site.path("rustchat-west/nodes.conf")).unwrap();
    let host = site.subnet.host(2);
    let own = site.subnet.host(1);
    for (code, words) in [
        (5, format!("--host {own}")),
        (5, format!("--host {host} --node 1")),
        (64, format!("--host {host} --node 1000")),
        (64, format!("--host {host}:7101")),
        (64, "--host 192.0.2.1".to_owned()),
        (64, format!("--host {host} --dir etc-1")),
    ] {
        site.run(1, code, &format!("setup add {words}"));
    }
    assert_eq!(fs::read(site.path("rustchat-west/nodes.conf")).unwrap(), before);

    let mut add = site.on(1, &format!("setup add --host {host} --data"));
    let printed = ends(&add.arg(site.path("the data")).output().unwrap(), 0);
    ends(&site.pasted(1, &printed, "rustchat member add").output().unwrap(), 0);
    site.run(2, 0, "setup install rustchat-west/west-2.tar.gz --into etc-2");
    assert_eq!(site.json(2, 0, "config check")["warnings"], serde_json::json!([]));
    site.start(&[2]);
    wait_until(SOON, "it is promoted", || {
        let promote = site.pasted(1, &printed, "rustchat member promote").output().unwrap();
        promote.status.success().then_some(())
    });
    site.shows(2, "status", "all is well; 2 of 2");
    assert!(site.path("the data/west/2/identity").exists());
    site.stop(2);
    site.start(&[2]);
    site.shows(2, "status", "all is well; 2 of 2");

    let beside = site.json(1, 0, &format!("setup add --host {host} --node 7"));
    assert_eq!(
        beside["commands"][0],
        format!("rustchat member add 7 {host} --client 7102 --peer 7202")
    );
}

#[test]
#[ignore = "slow: tests/all"]
fn archives_carry_the_choice_of_a_proxy_or_an_authority() {
    let site = Site::with(1, &["--web", "proxy"]);
    assert!(site.run(1, 0, "config check").contains("web: on (127.0.0.1:8080)"));

    let east = "setup --cluster east --web acme --acme https://ca.example/dir --hosts";
    for (rest, cause) in [
        ("10.0.0.1", "DNS names"),
        ("a.example,a.example", "a host for each"),
        ("a.example --dry-run", "--ssh"),
    ] {
        assert!(site.run(1, 64, &format!("{east} {rest}")).contains(cause), "{rest}");
        assert!(!site.path("rustchat-east").exists());
    }
    let roots = "rustchat-west/keys/cluster.crt";
    let public = format!("setup --cluster east --hosts {} --web public --ssh", site.subnet.host(2));
    let without_key = site.run(1, 78, &format!("{public} --tls-cert {roots} --tls-key {roots}"));
    assert!(without_key.contains(roots) && !without_key.contains("Checking"), "{without_key}");
    site.run(1, 0, &format!("{east} a.example --https-roots {roots}"));
    site.run(1, 0, "setup add --host b.example --dir rustchat-east");
    site.run(1, 0, "setup install rustchat-east/east-2.tar.gz --into east");
    let read = |name| fs::read_to_string(site.path(name)).unwrap();
    assert!(read("east/rustchat.toml").contains("\nacme = \"https://ca.example/dir\"\n"));
    assert_eq!(read("east/https-roots.pem"), read(roots));
}

#[test]
#[ignore = "slow: tests/all"]
fn push_is_off_until_it_is_chosen_and_further_servers_follow_the_choice() {
    for (options, is_on) in [(&[][..], false), (&["--push", "off"], false), (&["--push"], true)] {
        let site = Site::with(1, options);
        site.run(1, 0, &format!("setup add --host {} --dir rustchat-west", site.subnet.host(2)));
        for id in 1..=2 {
            site.run(1, 0, &format!("setup install rustchat-west/west-{id}.tar.gz --into to{id}"));
            let settings = fs::read_to_string(site.path(&format!("to{id}/rustchat.toml"))).unwrap();
            assert_eq!(settings.contains("\npush = true\n"), is_on, "{options:?}");
        }
    }
}

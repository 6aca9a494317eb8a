//! Commands use the store of the service, however that gets the URL.

use super::{SOON, Site};
use crate::harness::{PROGRAM, ends, inside, program_at, wait_until};
use crate::support::mongod::fresh_database;
use std::fs;
use std::path::Path;

#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn no_command_falls_back_to_the_embedded_store_and_printed_ones_work() {
    let mut site = Site::of(1, "0");
    let database = fresh_database("installed");
    let separator = if database.contains('?') { '&' } else { '?' };
    let url = format!("{database}{separator}appName=a&retryReads=true");
    fs::write(site.path("store.url"), &url).unwrap();
    site.spawn(1, site.on(1, "serve --store-file store.url"));
    let record = site.path("the data/west/1/database.founded");
    wait_until(SOON, "it records its store", || record.exists().then_some(()));
    site.run(1, 0, "backup create --out west.backup");
    site.stop(1);
    // As if the directory of the keys were read-only.
    fs::remove_file(site.path("etc-1/keys/node-1.founded")).unwrap();

    for words in [
        "serve --rejoin",
        "config check",
        "store check",
        "recover plan",
        "backup create --stopped --out other.backup",
        "backup restore west.backup --successor --move-aside",
        "backup merge west.backup",
    ] {
        assert!(site.run(1, 78, words).contains("last ran with the store mongodb://"), "{words}");
    }
    assert!(site.run(1, 0, "config show").contains("last ran with"));
    assert!(!site.path("the data/west/1/identity").exists());

    site.run(1, 0, "store check --store-file store.url");
    site.spawn(1, site.on(1, "serve --store-file store.url"));
    site.shows(1, "status", "from server 1");
    site.stop(1);
    for (plan, store) in [("a", "--store-file store.url"), ("b", &format!("--store {url}"))] {
        site.run(1, 0, &format!("recover plan {store} --out {plan}"));
        let merged = site.run(1, 0, &format!("recover plan --merge {plan} --out {plan}.merged"));
        ends(&site.pasted(1, &merged, "rustchat recover quorum").output().unwrap(), 0);
    }
}

#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn the_options_of_serve_name_its_database() {
    let mut site = Site::of(1, "0");
    fs::write(site.path("own.toml"), format!("store = {:?}", fresh_database("options"))).unwrap();
    let without_data = "--config own.toml --nodes etc-1/nodes.conf --node 1";
    let options = format!("{without_data} --data own");
    site.spawn(1, site.on(1, &format!("serve {options}")));
    let record = site.path("own/database.founded");
    wait_until(SOON, "it records its store", || record.exists().then_some(()));
    site.run(1, 0, "backup create --out b");
    site.stop(1);
    site.edit("etc-1/nodes.conf", "cluster_id", "# cluster_id");
    for options in [&options, without_data] {
        let restored = site.json(1, 0, &format!("backup restore b --move-aside {options}"));
        assert!(restored["moved_aside"].as_str().unwrap().contains("aside_"), "{restored}");
        let checked = site.json(1, 0, &format!("store check {options}"));
        assert_eq!(checked["cluster"], restored["cluster"]["id"]);
    }
    assert_eq!(site.json(1, 0, &format!("backup create --out c {options}"))["store"], "mongodb");
    assert!(site.run(1, 78, "backup restore b --move-aside --data own").contains("last ran with"));
    assert!(!site.path("own/identity").exists());

    let drill = format!("{without_data} --data drill");
    assert!(site.run(1, 78, &format!("backup restore b {drill}")).contains("--store embedded"));
    let restored = site.json(1, 0, &format!("backup restore b {drill} --store embedded"));
    let checked = site.json(1, 0, &format!("store check {drill}"));
    assert_eq!(checked["cluster"], restored["cluster"]["id"]);
}

#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn a_cluster_restored_into_a_database_keeps_encrypting() {
    let mut site = Site::of(1, "0");
    let public = super::encrypted::key(&site, "own").to_public();
    site.start(&[1]);
    site.run(1, 0, &format!("backup create --out b --recipient {public}"));
    site.stop(1);
    fs::remove_dir_all(site.path("the data")).unwrap();
    fs::remove_file(site.path("etc-1/keys/node-1.founded")).unwrap();
    site.edit("etc-1/nodes.conf", "cluster_id", "# cluster_id");
    fs::write(site.path("store.url"), fresh_database("keys_kept")).unwrap();
    site.run(1, 0, "backup restore b --identity own --successor --store-file store.url");
    site.spawn(1, site.on(1, "serve --store-file store.url"));
    let record = site.path("the data/west/1/backup-job");
    wait_until(SOON, "the state has the key", || {
        (!fs::read_to_string(&record).unwrap().contains("age1")).then_some(())
    });
    site.stop(1);
    site.spawn(1, site.on(1, "serve --store-file store.url"));
    site.shows(1, "backup create --dir all", ": ok, encrypted");
}

#[test]
#[ignore = "slow: tests/all"]
fn commands_use_the_directory_of_serve_or_ask() {
    let mut site = Site::of(1, "0");
    site.spawn(1, site.on(1, "serve --data own"));
    let record = site.path("etc-1/keys/node-1.founded");
    wait_until(SOON, "it records its store", || record.exists().then_some(()));
    site.run(1, 0, "backup create --out b");
    site.stop(1);
    assert!(site.run(1, 78, "backup restore b").contains("last ran with the data in"));

    fs::remove_dir_all(site.path("own")).unwrap();
    fs::copy(site.path("etc-1/nodes.conf"), site.path("nodes.conf")).unwrap();
    site.edit("nodes.conf", "\"west\"", "\"east\"");
    assert!(site.run(1, 78, "backup restore b --nodes nodes.conf").contains("--data DIR"));
    site.run(1, 0, "backup restore b");
    assert!(site.path("the data/west/1/identity").exists(), "./nodes.conf hides no settings");
    site.run(1, 0, "store check --nodes rustchat-west/nodes.conf");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_url_that_was_printed_without_its_password_is_completed_or_refused() {
    let site = Site::of(1, "0");
    let mut check = site.on(1, "store check --store mongodb://…@127.0.0.1:1/?tls=perhaps");
    check.env("RUSTCHAT_STORE", "mongodb://u:p@127.0.0.1:2/?tls=perhaps");
    assert!(ends(&check.output().unwrap(), 64).contains("--store-file"), "it is another URL");
    // The driver refuses the option, which shows that it has got the URL.
    check.env("RUSTCHAT_STORE", "mongodb://u:p@127.0.0.1:1/?tls=perhaps");
    assert!(ends(&check.output().unwrap(), 78).contains("`tls`"));
}

#[test]
#[ignore = "needs root: tests/all"]
fn root_reads_the_credential_for_the_user_of_the_service() {
    if !inside::is() {
        return inside::run_again(
            "installed::stores::root_reads_the_credential_for_the_user_of_the_service",
        );
    }
    let site = Site::of(1, "0");
    let home = site.home.path().display();
    inside::sh(&format!(
        "mount --make-rprivate / && ip link set lo up && cd {home} && chmod 755 . &&
         cp -p /etc/passwd . && mount -t tmpfs -o mode=755 none /etc && cp passwd /etc &&
         mount -t tmpfs -o mode=755 none /var/lib && mount -t tmpfs -o mode=755 none /run &&
         echo chat:x:7100:7100::/:/bin/false >> /etc/passwd &&
         install -d -o 7100 /var/lib/rustchat &&
         touch rustchat && mount --bind {PROGRAM} rustchat &&
         mkdir -p /etc/systemd/system/rustchat.service.d && cd /etc/systemd/system &&
         echo User=chat > rustchat.service &&
         echo LoadCredential=store:/etc/store.url > rustchat.service.d/override.conf &&
         umask 077 && echo 'mongodb://u:PLANTED@127.0.0.1:1/?tls=perhaps' > /etc/store.url"
    ));
    let run = |code: i32, words: &str| {
        let mut command = program_at(&site.path("rustchat"), site.home.path());
        let printed = ends(
            &command.env_remove("RUSTCHAT_CONFIG").args(words.split(' ')).output().unwrap(),
            code,
        );
        assert!(!printed.contains("PLANTED"), "{printed}");
        printed
    };
    run(0, "setup install rustchat-west/west-1.tar.gz");
    inside::sh("sed -i '/^data = /d' /etc/rustchat/rustchat.toml");
    let shown = run(0, "config show --origin");
    assert!(
        shown.contains("credential store") && shown.contains("/var/lib/rustchat/west/1"),
        "{shown}"
    );
    run(0, "config check");
    // The driver refuses the option, which shows that it has got the URL.
    for words in ["store check", "serve --rejoin", "serve --rejoin --store-file /etc/store.url"] {
        assert!(run(78, words).contains("`tls`"), "{words}");
    }
    assert!(!Path::new("/var/lib/rustchat/west/1/identity").exists());
    inside::sh("echo 'store_file = \"/etc/store.url\"' >> /etc/rustchat/rustchat.toml");
    assert!(run(78, "config check").contains("Permission denied"), "the service reads that itself");
    inside::sh(&format!("umount {home}/rustchat"));
}

//! A cluster that has encrypted its nightly backups never stops doing so silently.

use super::encrypted::key;
use super::{SOON, Site};
use crate::harness::{PROGRAM, ends, program_at, wait_until};
use rustchat_cli_core::backup_file;
use std::fs;

const NIGHTLY: &str = "backup create --dir all --keep 2";

/// Makes a backup, and returns its name.
fn create(site: &Site, node_id: u32, words: &str) -> String {
    site.json(node_id, 0, words)["file"].as_str().unwrap().to_owned()
}

fn restore(site: &mut Site, words: &str) -> String {
    site.stop(1);
    let printed = site.run(1, 0, &format!("backup restore {words} --successor --move-aside"));
    site.edit("etc-1/nodes.conf", "cluster_id", "# cluster_id");
    site.start(&[1]);
    printed
}

#[test]
#[ignore = "slow: tests/all"]
fn the_job_uses_the_settings_unless_a_flag_or_a_variable_differs() {
    let mut site = Site::of(1, "0");
    let [own, other] = ["own", "other"].map(|name| key(&site, name).to_public());
    site.start(&[1]);
    // A one-off backup does not decide about the nightly ones.
    site.run(1, 0, &format!("backup create --dir elsewhere --recipient {other}"));
    assert_eq!(site.json(1, 0, NIGHTLY)["encrypted"], false);

    let setting = format!("backup_recipients = [\"{own}\"]");
    site.append("etc-1/rustchat.toml", &format!("{setting}\nbackup_compress = true"));
    let file = create(&site, 1, NIGHTLY);
    assert!(file.ends_with(".backup.zst.age"), "{file}");
    site.run(1, 0, &format!("backup verify {file} --identity own"));
    for words in ["--out plain", "--dir plains --no-encryption"] {
        let made = site.json(1, 0, &format!("backup create {words}"));
        assert!(made["encrypted"] == false, "{made}");
    }
    assert!(fs::read(site.path("plain")).unwrap().starts_with(b"rustchat backup 1\n"));

    let mut job = site.on(1, "backup create --dir second");
    job.env("RUSTCHAT_BACKUP_RECIPIENTS", other.to_string()).env("RUSTCHAT_BACKUP_COMPRESS", "0");
    let printed = ends(&job.output().unwrap(), 0);
    let (file, _) = printed.split_once(": ok, encrypted").unwrap();
    site.run(1, 77, &format!("backup verify {file} --identity own"));

    // Only a mistake in the job's own settings stops it.
    site.append("etc-1/rustchat.toml", "audit_days = \"many\"");
    site.run(1, 0, NIGHTLY);
    for wrong in ["backup_recipient = []", "backup_recipients = [\"key\"]"] {
        site.edit("etc-1/rustchat.toml", &setting, wrong);
        site.run(1, 78, NIGHTLY);
        site.edit("etc-1/rustchat.toml", wrong, &setting);
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_server_without_the_setting_uses_the_clusters_keys_until_it_opts_out() {
    let mut site = Site::of(3, "0");
    let own = key(&site, "own").to_public();
    site.start(&[1, 2, 3]);
    let mut job = site.on(1, "backup create --dir first --keep 2");
    ends(&job.env("RUSTCHAT_BACKUP_RECIPIENTS", own.to_string()).output().unwrap(), 0);
    let job_of_2 = |site: &Site| {
        let status = site.on(2, "status --json").output().unwrap();
        serde_json::from_slice::<serde_json::Value>(&status.stdout).unwrap()["nodes"][1]
            ["backup_job"]
            .clone()
    };
    wait_until(SOON, "server 2 knows", || (job_of_2(&site)["encrypted"] == true).then_some(()));
    site.stop(1);

    site.shows(2, NIGHTLY, ": ok, encrypted");
    assert!(site.run(2, 0, NIGHTLY).contains("backup_recipients is not set"));
    site.run(2, 0, &format!("backup verify {} --identity own", create(&site, 2, NIGHTLY)));
    assert!(site.run(2, 1, "status").contains("nightly backups on n2: backup_recipients"));
    assert_eq!(job_of_2(&site)["recipients_missing"], true);

    site.append("etc-2/rustchat.toml", "backup_recipients = []");
    assert_eq!(site.json(2, 0, NIGHTLY)["encrypted"], false);
    assert_eq!(job_of_2(&site)["recipients_missing"], false);
    site.shows(3, "backup create --dir third", ": ok, cluster");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_restored_cluster_keeps_encrypting() {
    let mut site = Site::of(1, "0");
    let [old, _, new] = ["old", "unused", "new"].map(|name| key(&site, name).to_public());
    site.start(&[1]);
    site.run(1, 0, &format!("{NIGHTLY} --recipient {old}"));
    site.run(1, 0, "backup create --out plain");
    let rotated = create(&site, 1, &format!("{NIGHTLY} --recipient {new}"));

    for (words, key, lost) in [
        ("plain".to_owned(), "old", "new"),
        (format!("{rotated} --identity unused --identity new"), "new", "old"),
    ] {
        site.stop(1);
        fs::remove_dir_all(site.path("the data/west/1")).unwrap();
        let printed = site.run(1, 0, &format!("backup restore {words} --successor"));
        assert!(printed.contains("backup_recipients = [\"age1"), "{printed}");
        site.edit("etc-1/nodes.conf", "cluster_id", "# cluster_id");
        site.start(&[1]);
        let file = create(&site, 1, &format!("backup create --dir {key}-dir --keep 2"));
        site.run(1, 0, &format!("backup verify {file} --identity {key}"));
        site.run(1, 77, &format!("backup verify {file} --identity {lost} --identity unused"));
        site.shows(1, "status", "backup_recipients is not set");
    }

    // The data that a restore replaces knows of a later key than the backup.
    wait_until(SOON, "the state has the key", || {
        let record = fs::read_to_string(site.path("the data/west/1/backup-job")).unwrap();
        (!record.contains("age1")).then_some(())
    });
    assert!(restore(&mut site, "plain").contains(&new.to_string()));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_job_that_knows_no_keys_does_not_follow_an_encrypted_backup_with_a_plain_one() {
    let mut site = Site::of(1, "0");
    site.start(&[1]);
    // As an earlier version leaves it, which has told the cluster nothing.
    let public = key(&site, "own").to_public();
    site.run(1, 0, &format!("backup create --dir all --recipient {public}"));
    assert!(site.run(1, 5, NIGHTLY).contains("no backup was made"));
    assert_eq!(fs::read_dir(site.path("all")).unwrap().count(), 1);
    assert!(site.run(1, 1, "status").contains("none is made"));
    site.run(1, 0, &format!("{NIGHTLY} --no-encryption"));
    site.run(1, 0, NIGHTLY);
    site.run(1, 0, "status");
}

#[test]
#[ignore = "needs namespaces: tests/all"]
fn only_an_encrypted_backup_in_a_directory_has_the_servers_configuration() {
    let mut site = Site::of(1, "0");
    let own = key(&site, "own").to_public();
    site.start(&[1]);
    let configuration = |words: &str| {
        // Only this command sees the site's files as /etc/rustchat.
        let script = "mount -t tmpfs tmpfs /etc && cp -a etc-1 /etc/rustchat && exec \"$@\"";
        let mut job = program_at("unshare".as_ref(), site.home.path());
        job.args(["--mount", "--map-root-user", "sh", "-c", script, "-", PROGRAM]);
        job.args(["backup", "create"]).args(words.split(' ')).env_remove("RUSTCHAT_CONFIG");
        let printed = ends(&job.output().unwrap(), 0);
        let file = site.path(printed.split_once(": ok").unwrap().0);
        let plain = backup_file::open(&file, &[site.path("own")]).unwrap();
        rustchat_backup::check(plain).unwrap().configuration
    };
    assert_eq!(configuration("--dir all"), None);
    assert_eq!(configuration(&format!("--out once --recipient {own}")), None);
    let found = configuration(&format!("--dir all --compress --recipient {own}")).unwrap();
    assert!(String::from_utf8_lossy(&found).contains(&site.subnet.host(1).to_string()));
}

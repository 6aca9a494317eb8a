//! The command that copies each nightly backup off the host.

use super::encrypted::key;
use super::{SOON, Site};
use crate::harness::{PROGRAM, ends, signal, wait_until};
use crate::operators::get;
use serde_json::Value;
use std::fs::{self, File};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, SystemTime};

const NIGHTLY: &str = "backup create --dir all --keep 2";
const MANUAL: &str = include_str!("../../../docs/admin/backup.md");

fn failure(site: &Site, code: i32) -> Value {
    site.json(1, code, "status")["nodes"][0]["backup_job"]["copy_failure"]["why"].clone()
}

fn count(site: &Site, dir: &str) -> usize {
    fs::read_dir(site.path(dir)).unwrap().count()
}

#[test]
#[ignore = "slow: tests/all"]
fn a_failed_copy_is_reported_without_secrets_until_one_succeeds() {
    let mut site = Site::of(1, "0");
    let copy = r#"echo hunter2; cp "$RUSTCHAT_BACKUP_FILE" "$RUSTCHAT_BACKUP_DIR/../far/""#;
    site.append("etc-1/rustchat.toml", &format!("backup_copy = 'cd /; {copy}'"));
    site.start(&[1]);
    site.run(1, 0, "backup create --out once");
    let printed = site.run(1, 5, NIGHTLY);
    assert!(printed.contains("was not copied") && printed.contains("not encrypted"), "{printed}");
    assert_eq!(count(&site, "all"), 1);
    let unit = include_str!("../../../assets/rustchat-backup.service");
    assert!(unit.contains("\nRestartPreventExitStatus=5\n"), "a retry would rotate backups away");

    site.run(1, 0, &format!("{NIGHTLY} --copy off"));
    site.stop(1);
    site.start(&[1]);
    site.shows(1, "status", "backup copy on n1: failed at");
    assert_eq!(failure(&site, 1), "the command exited with code 1");
    assert_eq!(site.json(1, 1, "status")["reasons"][0], "backup_copy_failed");
    let page = |path| get((site.subnet.host(1), 7301).into(), path).unwrap().1;
    assert!(page("/metrics").contains("\nrustchat_backup_copy_failed 1\n"));
    for text in [
        site.run(1, 1, "status"),
        page("/v1/status"),
        fs::read_to_string(site.path("log")).unwrap(),
    ] {
        assert!(!text.contains("hunter2"), "{text}");
    }

    fs::create_dir(site.path("far")).unwrap();
    assert_eq!(site.json(1, 0, NIGHTLY)["copied"], true);
    assert_eq!([count(&site, "all"), count(&site, "far")], [2, 1]);
    assert!(site.run(1, 0, "status").contains("last backup copy: "));
    assert!(page("/metrics").contains("\nrustchat_backup_copy_failed 0\n"));

    // The variable wins over the setting, and the flag over both.
    let mut job = site.on(1, NIGHTLY);
    ends(&job.env("RUSTCHAT_BACKUP_COPY", "exit 7").output().unwrap(), 5);
    assert_eq!(failure(&site, 1), "the command exited with code 7");
    job.arg("--copy").arg(format!("'{PROGRAM}' config check"));
    let printed = ends(&job.output().unwrap(), 0);
    assert!(!printed.contains("RUSTCHAT_BACKUP_"), "{printed}");

    site.run(1, 5, &format!("{NIGHTLY} --copy false"));
    site.edit("etc-1/rustchat.toml", &format!("'cd /; {copy}'"), "'off'");
    site.run(1, 0, NIGHTLY);
    assert_eq!(failure(&site, 0), Value::Null);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_lost_copy_setting_is_reported_until_copying_is_turned_off() {
    const SETTING: &str = "backup_copy = 'true'";
    const LOST: &str = "backup_copy is not set";
    let mut site = Site::of(1, "0");
    site.start(&[1]);
    // A one-off copy does not decide about the nightly ones.
    site.run(1, 0, "backup create --dir elsewhere --copy true");
    assert!(!site.run(1, 0, NIGHTLY).contains(LOST));

    site.append("etc-1/rustchat.toml", SETTING);
    site.run(1, 0, NIGHTLY);
    let record = site.path("the data/west/1/backup-job");
    let is_replicated =
        || fs::read_to_string(&record).unwrap().contains(r#""pending_copying":null"#);
    wait_until(SOON, "the state has the setting", || is_replicated().then_some(()));
    site.run(1, 0, "backup create --out last");

    // The host is lost, with its data and its settings.
    site.stop(1);
    fs::remove_dir_all(site.path("the data/west/1")).unwrap();
    site.edit("etc-1/rustchat.toml", SETTING, "");
    site.run(1, 0, "backup restore last --successor");
    site.edit("etc-1/nodes.conf", "cluster_id", "# cluster_id");
    site.start(&[1]);
    assert!(!site.run(1, 0, &format!("{NIGHTLY} --copy off")).contains(LOST));
    assert!(site.run(1, 0, NIGHTLY).contains(LOST));
    assert!(failure(&site, 1).as_str().unwrap().starts_with(LOST));

    site.append("etc-1/rustchat.toml", "backup_copy = 'off'");
    site.run(1, 0, NIGHTLY);
    site.edit("etc-1/rustchat.toml", "backup_copy = 'off'", "");
    assert!(!site.run(1, 0, NIGHTLY).contains(LOST));
    assert_eq!(failure(&site, 0), Value::Null);
}

#[test]
#[ignore = "slow: tests/all"]
fn only_the_servers_that_have_copied_are_expected_to_until_all_are_removed() {
    let mut site = Site::of(3, "0");
    site.append("etc-3/rustchat.toml", "backup_copy = 'true'");
    site.start(&[1, 2, 3]);
    site.run(3, 0, NIGHTLY);
    let record = site.path("the data/west/3/backup-job");
    let is_replicated =
        || fs::read_to_string(&record).unwrap().contains(r#""pending_copying":null"#);
    wait_until(SOON, "the state has the setting", || is_replicated().then_some(()));
    assert!(!site.run(1, 0, NIGHTLY).contains("backup_copy"));
    site.run(1, 0, "member remove 3 --yes");
    let warns = || site.run(1, 0, NIGHTLY).contains("backup_copy is not set");
    wait_until(SOON, "the job warns", || warns().then_some(()));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_hanging_copy_is_killed_with_its_children_and_reported() {
    let mut site = Site::of(1, "0");
    site.append("etc-1/rustchat.toml", "backup_copy = 'touch started; sleep 3600 | cat'");
    site.start(&[1]);
    // The output ends only when the children, which have inherited it, are gone.
    site.run(1, 5, &format!("{NIGHTLY} --copy-within 1s"));
    assert_eq!(failure(&site, 1), "the command exceeded its time limit");

    drop(fs::remove_file(site.path("started")));
    let job = site.on(1, NIGHTLY).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    wait_until(SOON, "the copy starts", || site.path("started").exists().then_some(()));
    signal(job.id(), "TERM");
    ends(&job.wait_with_output().unwrap(), 5);
    assert_eq!(failure(&site, 1), "the job was stopped");
}

/// The part of the manual from `start` to just before `end`.
fn from_manual(start: &str, end: &str) -> &'static str {
    let rest = &MANUAL[MANUAL.find(start).unwrap()..];
    &rest[..rest.find(end).unwrap()]
}

#[test]
#[ignore = "needs rclone: tests/all"]
fn the_manuals_recipe_copies_prunes_and_fetches_with_rclone() {
    let mut site = Site::of(1, "0");
    let address = format!("{}:7900", site.subnet.host(1));
    fs::create_dir_all(site.path("s3/west-backups")).unwrap();
    for (name, days) in [("west-0-old.backup", 31), ("west-z-new.backup", 29), ("other", 99)] {
        let file = File::create(site.path("s3/west-backups").join(name)).unwrap();
        file.set_modified(SystemTime::now() - Duration::from_hours(24 * days)).unwrap();
    }
    let mut s3 = Command::new("rclone");
    s3.args(["serve", "s3", "--auth-key", "KEY_ID,SECRET_KEY", "--addr", &address]);
    s3.arg(site.path("s3")).env("HOME", site.home.path()).stderr(Stdio::null());
    // The site ends it with its servers.
    site.servers.insert(0, s3.spawn().unwrap());
    wait_until(SOON, "rclone listens", || TcpStream::connect(&address).ok());

    let config = from_manual("[offsite]", "```").replace("\n   ", "\n");
    let config = config.replace("https://s3.example.com", &format!("http://{address}"));
    fs::write(site.path("rclone.conf"), &config).unwrap();
    fs::write(site.path("etc-1/rclone.conf"), config.replace("SECRET_KEY", "wrong")).unwrap();
    let local = |text: &str| text.replace("/etc/rustchat", site.path("etc-1").to_str().unwrap());
    let simple = local(from_manual("backup_copy='", "\n"));
    let pruning = local(from_manual("backup_copy = \"\"\"", "```"));
    let public = key(&site, "backup.key").to_public();
    site.append("etc-1/rustchat.toml", &format!("backup_recipients = [\"{public}\"]\n{simple}"));
    site.start(&[1]);
    let shell = |script: &str| {
        let bin = Path::new(PROGRAM).parent().unwrap().display();
        let mut shell = Command::new("sh");
        shell.args(["-ec", script]).current_dir(site.home.path()).env_clear();
        shell.env("PATH", format!("{bin}:{}", std::env::var("PATH").unwrap()));
        shell.env("RUSTCHAT_CONFIG", site.path("etc-1/rustchat.toml"));
        shell.env("HOME", site.home.path()).output().unwrap()
    };
    let nightly = |code| ends(&shell(&format!("rustchat {NIGHTLY}")), code);
    nightly(5);
    assert!(failure(&site, 1).is_string());

    fs::write(site.path("etc-1/rclone.conf"), &config).unwrap();
    assert!(!nightly(0).contains("not encrypted"));
    assert_eq!(count(&site, "s3/west-backups"), 4);
    assert_eq!(failure(&site, 0), Value::Null);

    site.edit("etc-1/rustchat.toml", &simple, &pruning);
    site.run(1, 0, "rooms add ops");
    nightly(0);
    assert_eq!(count(&site, "s3/west-backups"), 4);
    assert!(!site.path("s3/west-backups/west-0-old.backup").exists());

    fs::remove_dir_all(site.path("all")).unwrap();
    let printed = ends(&shell(from_manual("newest=$(", "```")), 0);
    assert!(printed.contains(".age: whole") && printed.contains("1 conversations"), "{printed}");
}

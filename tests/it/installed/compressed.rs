//! Compressed backups, and the progress that is shown while a backup is read.

use super::{SOON, Site};
use crate::harness::{Terminal, ends};
use std::fs::{self, File};
use std::io::Write;
use std::process::Command;

const TEXT: &str = "the runbook is in the wiki";

fn with_a_message() -> Site {
    let mut site = Site::of(1, "0");
    site.start(&[1]);
    ends(&site.person("alice").run(&["--send", "alice"], &[TEXT]), 0);
    site
}

#[test]
#[ignore = "slow: tests/all"]
fn every_command_detects_compression_and_damage() {
    let mut site = with_a_message();
    site.run(1, 0, "backup create --out plain");
    assert!(fs::read(site.path("plain")).unwrap().starts_with(b"rustchat backup 1\n"));
    assert!(site.run(1, 0, "backup create --compress --out small").contains("ok, compressed"));
    site.stop(1);
    site.run(1, 0, "backup create --compress --stopped --out offline");

    let whole = fs::read(site.path("small")).unwrap();
    assert!(zstd::decode_all(&whole[..]).unwrap().starts_with(b"rustchat backup 1\n"));
    let mut changed = whole.clone();
    changed[whole.len() / 2] ^= 0xff;
    for (name, bytes, reason) in [
        ("changed", &changed[..], "is damaged"),
        ("half", &whole[..whole.len() / 2], "is damaged: it ends too early"),
        ("no-checksum", &whole[..whole.len() - 1], "is damaged: it ends too early"),
        ("longer", &[&whole[..], b"more text"].concat(), "is damaged"),
    ] {
        fs::write(site.path(name), bytes).unwrap();
        for command in ["inspect", "verify", "merge", "restore --move-aside"] {
            let printed = site.run(1, 65, &format!("backup {command} {name}"));
            assert!(printed.contains(reason), "{printed}");
        }
    }
    assert!(!site.path("the data/west/1.damaged-1").exists());

    site.run(1, 0, "backup inspect small");
    site.run(1, 0, "backup restore small --move-aside --successor");
    assert_eq!(site.json(1, 0, "backup merge offline")["missing"], 0);
    assert!(site.run(1, 0, "store check --dump").contains(TEXT));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_slow_command_shows_its_progress_only_on_a_terminal_and_erases_it() {
    let site = with_a_message();
    site.run(1, 0, "backup create --out plain");
    // A command that reads a pipe takes as long as the test wants.
    ends(&Command::new("mkfifo").args(["a", "b"]).current_dir(site.path("")).output().unwrap(), 0);
    let open = |name| File::options().write(true).open(site.path(name)).unwrap();
    let errors = File::create(site.path("errors")).unwrap();
    let mut script = site.on(1, "backup verify a").stderr(errors).spawn().unwrap();
    let to_script = open("a");
    let mut terminal = Terminal::run(site.home.path(), ["backup", "verify", "b"]);
    let to_terminal = open("b");
    terminal.wait_for(SOON, "] verifying the backup");
    for mut pipe in [to_script, to_terminal] {
        pipe.write_all(&fs::read(site.path("plain")).unwrap()).unwrap();
    }
    assert_eq!(terminal.ended(SOON), 0);
    let shown = terminal.text();
    assert!(shown.starts_with("b: whole") && !shown.contains("verifying"), "{shown}");
    assert!(script.wait().unwrap().success());
    assert_eq!(fs::read_to_string(site.path("errors")).unwrap(), "");
}

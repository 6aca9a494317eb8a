//! Backups that are encrypted to `age` recipients.

#![expect(deprecated, reason = "X25519 keys are the ones that Debian's `age-keygen` makes")]

use super::Site;
use crate::harness::ends;
use age::secrecy::ExposeSecret;
use age::{pq, x25519};
use std::fs;

const SECRET: &str = "the code of the vault is 4711";

/// Writes a new private key to this file, and returns it.
pub(super) fn key(site: &Site, name: &str) -> x25519::Identity {
    let key = x25519::Identity::generate();
    let text = format!("# public key: {}\n{}\n", key.to_public(), key.to_string().expose_secret());
    fs::write(site.path(name), text).unwrap();
    key
}

fn with_a_secret() -> Site {
    let mut site = Site::of(1, "0");
    site.start(&[1]);
    ends(&site.person("alice").run(&["--send", "alice"], &[SECRET]), 0);
    site
}

fn has_secret(bytes: &[u8]) -> bool {
    bytes.windows(SECRET.len()).any(|part| part == SECRET.as_bytes())
}

#[test]
#[ignore = "slow: tests/all"]
fn the_timer_encrypts_and_rotates_and_each_key_restores() {
    let mut site = with_a_secret();
    let [one, two] = ["one", "two"].map(|name| key(&site, name));
    let plain = site.json(1, 0, "backup create --dir all");
    assert!(has_secret(&fs::read(site.path(plain["file"].as_str().unwrap())).unwrap()));
    let mut timer = site.on(1, "backup create --dir all --keep 1");
    timer.env("RUSTCHAT_BACKUP_RECIPIENTS", format!("{}, {}", one.to_public(), two.to_public()));
    for compress in ["true", "true", "false"] {
        timer.env("RUSTCHAT_BACKUP_COMPRESS", compress);
        assert!(ends(&timer.output().unwrap(), 0).contains(": deleted"));
    }
    let left: Vec<_> = fs::read_dir(site.path("all")).unwrap().map(Result::unwrap).collect();
    let [only] = &left[..] else { panic!("{left:?}") };
    let file = format!("all/{}", only.file_name().display());
    let bytes = fs::read(only.path()).unwrap();
    assert!(file.ends_with(".backup.age") && !has_secret(&bytes));
    fs::write(site.path("decrypted"), age::decrypt(&two, &bytes).unwrap()).unwrap();
    site.run(1, 0, "backup verify decrypted");

    site.stop(1);
    let windows = fs::read_to_string(site.path("two")).unwrap().replace('\n', " \r\n");
    let wide = "\u{feff}".encode_utf16().chain(windows.encode_utf16()).flat_map(u16::to_le_bytes);
    fs::write(site.path("two"), wide.collect::<Vec<_>>()).unwrap();
    site.run(1, 0, &format!("backup inspect {file} --identity two"));
    site.run(1, 0, &format!("backup restore {file} --identity one --move-aside --successor"));
    assert_eq!(site.json(1, 0, &format!("backup merge {file} --identity one"))["missing"], 0);
    assert!(site.run(1, 0, "store check --dump").contains(SECRET));

    let key = pq::Identity::generate();
    fs::write(site.path("pq"), key.to_string().expose_secret()).unwrap();
    site.run(
        1,
        0,
        &format!("backup create --stopped --out pq.age --recipient {}", key.to_public()),
    );
    site.run(1, 0, "backup verify pq.age --identity one --identity pq");
}

#[test]
#[ignore = "slow: tests/all"]
fn wrong_keys_and_damage_are_told_apart_and_change_nothing() {
    let mut site = with_a_secret();
    let own = key(&site, "own");
    key(&site, "other");
    let private = own.to_string();
    for recipient in ["", "age1short", private.expose_secret()] {
        let printed = site.run(1, 64, &format!("backup create --dir all --recipient={recipient}"));
        assert!(printed.contains("age-keygen -y") && !printed.contains("SECRET"), "{printed}");
    }
    assert_eq!(fs::read_dir(site.path("all")).unwrap().count(), 0);
    site.run(1, 0, &format!("backup create --out west.age --recipient {}", own.to_public()));
    site.stop(1);

    let whole = fs::read(site.path("west.age")).unwrap();
    let mut changed = whole.clone();
    changed[whole.len() - 40] ^= 1;
    let longer = [&whole[..], b"more"].concat();
    for (name, bytes) in [
        ("changed", &changed[..]),
        ("cut", &whole[..whole.len() - 1]),
        ("head", &whole[..60]),
        ("longer", &longer),
    ] {
        fs::write(site.path(name), bytes).unwrap();
        site.run(1, 65, &format!("backup restore {name} --identity own --move-aside"));
    }
    assert!(site.run(1, 64, "backup restore west.age --move-aside").contains("--identity FILE"));
    site.run(1, 77, "backup restore west.age --identity other --move-aside");
    site.run(1, 64, "backup verify west.age --identity etc-1/nodes.conf");
    assert!(!site.path("the data/west/1.damaged-1").exists());
}

#[test]
#[ignore = "slow: tests/all"]
fn a_backup_is_compressed_before_it_is_encrypted() {
    let mut site = with_a_secret();
    let own = key(&site, "own");
    let create = format!("backup create --dir all --compress --recipient {}", own.to_public());
    let created = site.json(1, 0, &create);
    let file = created["file"].as_str().unwrap();
    assert!(file.ends_with(".backup.zst.age"), "{file}");
    let whole = fs::read(site.path(file)).unwrap();
    assert!(has_secret(&zstd::decode_all(&age::decrypt(&own, &whole).unwrap()[..]).unwrap()));
    site.stop(1);
    fs::write(site.path("cut"), &whole[..whole.len() - 1]).unwrap();
    site.run(1, 65, "backup restore cut --identity own --move-aside");
    site.run(1, 0, &format!("backup restore {file} --identity own --move-aside"));
    assert!(site.run(1, 0, "store check --dump").contains(SECRET));
}

//! A TOTP secret and its recovery codes reach nothing that an administrator reads or passes on.

use super::*;
use crate::harness::{ends, texts};
use base64::Engine as _;
use base64::prelude::{BASE64_STANDARD_NO_PAD, BASE64_URL_SAFE_NO_PAD};
use rustchat_chat::users::factor::Code;
use std::fs;
use std::io::Read as _;

fn from_base32(text: &str) -> Vec<u8> {
    let value = |letter| "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".find(letter).unwrap() as u64;
    let letters = Vec::from_iter(text.chars());
    let five_bytes = |group: &[char]| {
        let number = group.iter().fold(0, |number, letter| number << 5 | value(*letter));
        number.to_be_bytes()[3..].to_vec()
    };
    letters.chunks(8).flat_map(five_bytes).collect()
}

/// The ways in which a program may print these bytes, also inside a longer record.
fn spellings(bytes: &[u8]) -> Vec<String> {
    let numbers = Vec::from_iter(bytes.iter().map(u8::to_string));
    let mut all = vec![hex::encode(bytes), hex::encode_upper(bytes), numbers.join(", ")];
    all.extend([numbers.join(","), bytes.escape_ascii().to_string()]);
    for shift in 0..3 {
        let whole_groups = &bytes[shift..shift + 15];
        all.extend(
            [BASE64_STANDARD_NO_PAD, BASE64_URL_SAFE_NO_PAD].map(|it| it.encode(whole_groups)),
        );
    }
    all
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn secrets_are_in_no_log_export_or_support_bundle() {
    let mut cluster = Cluster::setup().option("--log-level", "trace").start(3);
    cluster.healthy();
    cluster.newest_format();
    let alice = cluster.person("alice");
    alice.register();
    let alice = alice.known();
    let mut app = enrol(&alice);
    let codes = [app.recovery_code(), app.recovery_code()];
    assert_eq!(log_in(&cluster, 2, DeviceId([7; 16]), &codes[0]), Ok(()));
    alice.send("alice", &["a note"]);

    let secret = from_base32(&app.secret);
    let mut needles = spellings(&secret);
    needles.push(app.secret.clone());
    for code in codes {
        let Some(Code::Recovery(Secret(hash))) = Code::parse(&code) else { panic!("{code}") };
        needles.extend(spellings(&hash));
        needles.extend([code.replace('-', ""), code]);
    }

    let home = cluster.home().display().to_string();
    let logs = (1..=3).map(|node_id| cluster.log(node_id)).collect::<String>();
    fs::write(format!("{home}/all.log"), logs).unwrap();
    let mut outputs = vec![("export".to_owned(), ends(&alice.command("export", &["alice"]), 0))];
    for line in [
        "user export alice",
        "user show alice --json",
        "user list --json",
        "user devices alice --json",
        "login-policy --json",
        "status --json",
        "verify --json",
        "events --json --kind audit",
        &format!("backup create --out {home}/all.backup --json"),
        &format!("backup inspect {home}/all.backup --json"),
        &format!("support-bundle --out {home}/bundle --log {home}/all.log --within 30s"),
    ] {
        let (out, err) = texts(&cluster.rustchat(&Vec::from_iter(line.split(' '))));
        assert!(!out.is_empty(), "{line}: {err}");
        outputs.push((line.to_owned(), out + &err));
    }
    let mut bundle = Vec::new();
    let archive = fs::File::open(format!("{home}/bundle")).unwrap();
    flate2::read::GzDecoder::new(archive).read_to_end(&mut bundle).unwrap();
    outputs.push(("the bundle".to_owned(), String::from_utf8_lossy(&bundle).into_owned()));
    cluster.kill_all();
    outputs.push(("the dump".to_owned(), ends(&cluster.node(1).check(&["--dump"]), 0)));
    outputs.extend((1..=3).map(|node_id| (format!("log {node_id}"), cluster.log(node_id))));

    for (source, text) in &outputs {
        let found = needles.iter().find(|needle| text.contains(*needle));
        assert_eq!(found, None, "in {source}");
    }
    // The search was for the right bytes.
    let encoded = Command::new("oathtool").args(["--totp", "-v", &hex::encode(secret)]).output();
    assert!(texts(&encoded.unwrap()).0.contains(&app.secret));
}

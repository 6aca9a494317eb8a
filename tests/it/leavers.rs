//! People leave: `user import --disable-missing`, and the secrets that they may still know.

mod memory;

use crate::harness::{Cluster, Stores, Terminal, ends, over_every_store, texts};
use serde_json::{Value, json};
use std::fs;
use std::time::Duration;

over_every_store! {
    #[ignore = "slow: tests/all"]
    a_nightly_import_disables_leavers_and_nobody_else,
    #[ignore = "slow: tests/all"]
    namesakes_and_renamed_people_keep_their_own_accounts,
}

const SOON: Duration = Duration::from_secs(20);
const REFUSED: i32 = 5;
const DATA: i32 = 65;
const IO: i32 = 74;
const NIGHTLY: &str = "user import staff.csv --disable-missing";

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

#[track_caller]
fn run(cluster: &Cluster, line: &str) -> Value {
    serde_json::from_str(&cluster.done(&words(&format!("{line} --json")))).unwrap()
}

#[track_caller]
fn remarks(cluster: &Cluster, line: &str) -> String {
    let output = cluster.rustchat(&words(line));
    let (_, remarks) = texts(&output);
    assert!(output.status.success(), "{line}: {remarks}");
    remarks
}

fn a_nightly_import_disables_leavers_and_nobody_else(stores: Stores) {
    let mut cluster = stores.start(1);
    cluster.newest_format();
    let file = cluster.home().join("staff.csv");
    let list = |rows: &str| fs::write(&file, format!("user,status\n{rows}")).unwrap();
    list("ann,active\nbob,active\ncy,active\nrescue,active\n");
    for line in [NIGHTLY, "bot add ci", "user emergency rescue on", "user rename ann lee"] {
        run(&cluster, line);
    }
    run(&cluster, "rooms add ops --owner bob");
    run(&cluster, "rooms role ops cy owner");
    cluster.kill_all();
    cluster.start_all();
    cluster.leader();
    let before = cluster.done(&["user", "list"]);
    assert_eq!(before.matches("emergency").count(), 1, "{before}");

    list("");
    cluster.fails(DATA, &words(&format!("{NIGHTLY} --yes")));
    list("ann,active\nbob,active\n");
    let text = remarks(&cluster, "user import staff.csv --skip-existing");
    assert!(text.contains("left active without --disable-missing: cy\n"), "{text}");
    list("ann,active\nbob,suspended\ndee,active\n");
    assert!(cluster.fails(REFUSED, &words(NIGHTLY)).contains("2 of 4 people"));
    cluster.fails(IO, &words(&format!("{NIGHTLY} --yes --out staff.csv")));
    let planned = run(&cluster, &format!("{NIGHTLY} --dry-run"));
    assert_eq!(planned["needs_yes"], true);
    assert_eq!(cluster.done(&["user", "list"]), before);

    for result in [planned, run(&cluster, &format!("{NIGHTLY} --yes"))] {
        assert_eq!(result["disabled"], json!(["cy", "bob"]));
        assert_eq!(result["ownerless"], json!(["#ops"]));
        assert_eq!(result["users"][0]["user"], "dee");
    }
    let after = cluster.done(&["user", "list"]);
    assert_eq!(after.matches("disabled").count(), 2, "{after}");
    assert_eq!(run(&cluster, NIGHTLY)["disabled"], json!([]));
    list("ann,active\nbob,active\ndee,active\n");
    assert_eq!(run(&cluster, NIGHTLY)["still_disabled"], json!(["bob"]));
    assert_eq!(cluster.done(&["user", "list"]), after);
    let trail = cluster.done(&["events", "--kind", "admin"]);
    assert!(trail.contains("--disable-missing # disables 2 users: cy bob"), "{trail}");
}

#[test]
#[ignore = "slow: tests/all"]
fn the_printed_commands_revoke_what_a_leaver_may_know() {
    let cluster = Cluster::start(1);
    cluster.newest_format();
    for line in [
        "user add ann",
        "user add bob",
        "user add olga",
        "user operator olga on",
        "user operator olga off",
        "user reset-password ann --link",
        "rooms add ops --owner bob",
        "rooms add board --owner ann",
        "hook add ops --name alerts --base http://127.0.0.1",
        "hook add board --name sales --base http://127.0.0.1",
        "bot add ci",
        "invite add --label support",
    ] {
        run(&cluster, line);
    }
    let of_member = remarks(&cluster, "user disable bob");
    let of_operator = remarks(&cluster, "user delete olga --yes");
    assert!(!of_operator.contains("had a shell"), "{of_operator}");
    for text in ["alerts in #ops", "invitation \"support\"", "anybody may register"] {
        assert!(of_member.contains(text) && of_operator.contains(text), "{of_member}{of_operator}");
    }
    for text in ["sales in #board", "the bot ci", "link of ann"] {
        assert!(
            !of_member.contains(text) && of_operator.contains(text),
            "{of_member}{of_operator}"
        );
    }
    for line in of_operator.lines().filter_map(|line| line.strip_prefix("rustchat:   rustchat ")) {
        cluster.done(&words(line.split_once("  #").unwrap().0));
    }
    let left = run(&cluster, "user disable bob")["may_know"].take();
    let replaced: Vec<_> = left.as_array().unwrap().iter().map(|one| &one["kind"]).collect();
    assert_eq!(replaced, ["bot", "password_link"]);
}

fn namesakes_and_renamed_people_keep_their_own_accounts(stores: Stores) {
    let mut cluster = stores.start(1);
    cluster.newest_format();
    let file = cluster.home().join("staff.csv");
    let list = |rows: &str| {
        fs::write(&file, format!("Employee ID,Name,Email,Status\n{rows}")).unwrap();
    };
    let nightly = format!("{NIGHTLY} --links");
    let bob = "73,Bob Roe,bob@example.org,active\n";
    list(&format!("71,John Smith,jsmith@example.org,active\n72,Ann Lee,alee@example.org,\n{bob}"));
    run(&cluster, &nightly);
    cluster.kill_all();
    cluster.start_all();
    cluster.leader();

    let others = "74,Jane Smith,jsmith@example.net,active\n72,Ann Ng,ang@example.org,active\n";
    list(&format!("{others}{bob}"));
    let result = run(&cluster, &nightly);
    assert_eq!(result["disabled"], json!(["jsmith"]));
    assert_eq!(result["listed_as"], json!({ "alee": "ang" }));
    let [jane] = &result["users"].as_array().unwrap()[..] else { panic!("{result}") };
    assert_eq!([&jane["user"], &jane["email"]], ["jsmith2", "jsmith@example.net"]);
    let links = cluster.done(&words("user links staff.csv"));
    for row in ["alee,Ann Lee,ang@example.org,", "jsmith2,Jane Smith,jsmith@example.net,"] {
        assert!(links.contains(row), "{links}");
    }

    // The cluster that a backup restores knows the same people.
    let backup = cluster.home().join("chat.backup");
    cluster.done(&["backup", "create", "--out", backup.to_str().unwrap()]);
    let mut restored = Cluster::of(1);
    let mut restore = restored.program();
    restore.args(["backup", "restore"]).arg(backup).args(words("--successor --node 1 --data"));
    ends(&restore.arg(&restored.node(1).data).output().unwrap(), 0);
    restored.start_all();
    restored.leader();
    list(&format!("{others}75,Cy Wu,cy@example.org,preboarding\n"));
    fs::copy(&file, restored.home().join("staff.csv")).unwrap();
    let error = restored.fails(DATA, &words(&nightly));
    assert!(error.contains("not in the list, so disabled: bob\n"), "{error}");
    assert!(
        error.contains("users disabled: 1, but nobody was added; rows to correct: 1"),
        "{error}"
    );
    assert_eq!(restored.done(&words("user list")).matches("disabled").count(), 2);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_match_by_the_user_name_alone_is_reported_and_the_advice_undoes_it() {
    let cluster = Cluster::start(1);
    cluster.newest_format();
    run(&cluster, "user add jsmith");
    let list = "Name,Email\nJane Smith,jsmith@example.net\n";
    fs::write(cluster.home().join("staff.csv"), list).unwrap();
    let dry_run = format!("{NIGHTLY} --dry-run");
    assert_eq!(run(&cluster, &dry_run)["unverified"], json!(["jsmith"]));
    let warning = remarks(&cluster, &dry_run);
    run(&cluster, "user reset-password jsmith --link");
    let of_links = remarks(&cluster, "user links staff.csv --dry-run");
    for text in [&warning, &of_links, &remarks(&cluster, NIGHTLY)] {
        assert!(text.contains("  jsmith: line 2 (\"Jane Smith\")\n"), "{text}");
    }
    assert_eq!(run(&cluster, NIGHTLY)["unverified"], json!([]));

    let advice = warning.lines().find(|line| line.contains("another person's")).unwrap();
    for command in advice.split('`').filter_map(|part| part.strip_prefix("rustchat ")) {
        run(&cluster, &command.replace("NAME", "jsmith"));
    }
    let result = run(&cluster, NIGHTLY);
    assert_eq!(result["users"][0]["user"], "jsmith");
    let users = cluster.done(&words("user list"));
    let old = users.lines().find(|line| line.starts_with("jsmith.old")).unwrap();
    assert!(old.contains("disabled"), "{users}");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_numbered_namesake_and_the_administrator_are_told_to_use_the_user_name() {
    const PASSWORD: &str = "plum anchor violet stairs";
    let cluster = Cluster::start(1);
    cluster.newest_format();
    let list = |rows: &str| {
        fs::write(cluster.home().join("staff.csv"), format!("Name,Email,Password\n{rows}"))
            .unwrap();
    };
    list("John Smith,jsmith@example.org,\n");
    run(&cluster, NIGHTLY);
    list(&format!("Jane Smith,jsmith@example.net,{PASSWORD}\nAnn Lee,ann@example.org,\n"));
    for line in [&format!("{NIGHTLY} --dry-run"), NIGHTLY] {
        let text = remarks(&cluster, line);
        assert!(text.contains("send them their user names, too: jsmith2\n"), "{text}");
    }

    let server = cluster.address(1);
    let laptop = cluster.person("laptop");
    let mut terminal = Terminal::run(laptop.home(), words(&format!("chat --server {server}")));
    for (question, answer) in [
        ("Your user name", "jsmith@example.net"),
        ("Log in as jsmith ", "yes"),
        ("Password for jsmith:", PASSWORD),
    ] {
        terminal.wait_for(SOON, question);
        terminal.keys(&format!("{answer}\r"));
    }
    terminal.wait_for(SOON, "is jsmith your user name? It may differ");
}

#[test]
#[ignore = "slow: tests/all"]
fn the_advised_rename_separates_namesakes_and_the_byte_order_mark_is_opt_in() {
    let cluster = Cluster::start(1);
    cluster.newest_format();
    let list = "Name,Team\nAnn Müller,IT\nAnn Müller,Sales\n";
    fs::write(cluster.home().join("staff.csv"), list).unwrap();
    let import = words("user import staff.csv --links --out links.csv --bom");
    let error = cluster.fails(DATA, &import);
    assert!(error.contains("add --rename 'Ann Müller/Sales=NAME'"), "{error}");
    cluster.done(&[&import[..], &["--rename", "Ann Müller/Sales=ann.sales"]].concat());
    let read = |name: &str| fs::read_to_string(cluster.home().join(name)).unwrap();
    let links = read("links.csv");
    assert!(links.starts_with("\u{feff}user,") && links.contains("\nann.sales,Ann Mü"), "{links}");
    assert!(remarks(&cluster, "user links --out plain.csv").contains("--bom"));
    assert!(read("plain.csv").starts_with("user,full_name,email,link\n"));
}

//! A regular `user import` keeps working after an upgrade.

use super::{Release, V0_3_0, V0_4_0, per_release, replace};
use crate::harness::{Cluster, PROGRAM, ends, program_at, texts};
use crate::rooms;
use serde_json::{Value, json};
use std::path::Path;
use std::process::Output;

const ROOMS: &str = "user,Rooms\ncy,board\n";
const TYPES: &str = "user,Type\ndee,Staff\neve,External\n";
const LISTS: [&str; 3] = ["Name,Surname,Email\nAnn,Lee,ann.lee@example.org\n", ROOMS, TYPES];
const REJECTED_BY_0_4: [&str; 6] = [
    "user,Status\nfay,backup\n",
    "Identifiant;Statut\ngus;Cadre\n",
    "user,Channels\nhal,\"phone, sms\"\n",
    "user,Rooms\nida,B 1/2\n",
    "email,Type\njo@example.net,External\n",
    "Kim,Roe\n",
];

#[track_caller]
fn import(cluster: &Cluster, binary: &Path, list: &str, options: &[&str]) -> Output {
    std::fs::write(cluster.home().join("list.csv"), list).unwrap();
    let mut command = program_at(binary, cluster.home());
    command.args(["user", "import", "list.csv", "--skip-existing", "--json"]).args(options);
    command.env_remove("RUSTCHAT_TEST_HASHES");
    let output = command.env("RUSTCHAT_NODES", cluster.conf()).output().unwrap();
    ends(&output, 0);
    output
}

fn is_member(cluster: &Cluster, name: &str) -> bool {
    cluster.done(&["rooms", "members", "board"]).contains(name)
}

per_release!(the_same_lists_add_nobody_twice, since V0_3_0);
fn the_same_lists_add_nobody_twice(release: Release) {
    let current = Path::new(PROGRAM);
    let mut cluster = Cluster::setup().real_hashes().of(1);
    cluster.node(1).runs_on(&release.program());
    cluster.up(1);
    crate::hooks::create_ops(&cluster);
    import(&cluster, &release.program(), "boss\n", &[]);
    rooms::create(&cluster, &["board", "--private", "--owner", "boss"]);
    let more: &[&str] = if release == V0_3_0 { &REJECTED_BY_0_4 } else { &[] };
    let lists = || LISTS.iter().chain(more);
    for list in lists() {
        import(&cluster, &release.program(), list, &[]);
    }

    // Neither the members of the room nor the other rows of the list affect the result.
    let joins_as_released = |cluster: &Cluster, rows: &str, name: &str| {
        let (_, warnings) = texts(&import(cluster, current, &format!("{rows}{name},board\n"), &[]));
        assert_eq!(is_member(cluster, name), release > V0_3_0, "{name}");
        let advice = format!("rooms join board {name}");
        assert_eq!(warnings.contains(&advice), release == V0_3_0, "{warnings}");
    };
    joins_as_released(&cluster, ROOMS, "uma");

    replace(&mut cluster, 1, current);
    cluster.newest_format();
    let document = |list: &str, options: &[&str]| -> Value {
        serde_json::from_slice(&import(&cluster, current, list, options).stdout).unwrap()
    };
    for list in lists() {
        assert_eq!(document(list, &[])["users"], json!([]), "{list}");
    }
    let skipped = json!([{ "line": 3, "person": "eve", "reason": "guest" }]);
    assert_eq!(document(TYPES, &[])["skipped"], skipped);
    let leavers = document(LISTS[0], &["--disable-missing", "--dry-run"])["disabled"].to_string();
    assert!(leavers.contains("boss") && !leavers.contains("ann"), "{leavers}");
    assert_eq!(document("user,Rooms\nida,B 1/2\nlou,B 1/3\n", &[])["result"], "done");

    joins_as_released(&cluster, ROOMS, "max");
    joins_as_released(&cluster, "user,Rooms\n", "pia");
    joins_as_released(&cluster, "user,Rooms\ndee,board\n", "rex");
    joins_as_released(&cluster, "user,Rooms\nboss,board\n", "sam");
    joins_as_released(&cluster, "Status,user,Rooms\nsuspended,bad name!,board\nactive,", "tom");
    import(&cluster, current, "user,Rooms,Type\nvic,board,External\n", &["--active", "External"]);
    assert_eq!(is_member(&cluster, "vic"), release > V0_3_0);
    import(&cluster, current, &format!("{ROOMS}noa,board\n"), &["--column", "rooms=Rooms"]);
    assert!(is_member(&cluster, "noa"));
}

#[test]
#[ignore = "needs released programs: tests/all"]
fn accounts_of_0_4_0_are_adopted_once_all_servers_are_upgraded() {
    let current = Path::new(PROGRAM);
    let old = V0_4_0.program();
    let mut cluster = Cluster::setup().real_hashes().of(2);
    for node_id in [1, 2] {
        cluster.node(node_id).runs_on(&old);
    }
    cluster.start_all();
    cluster.leader();
    let john = "Name,Email\nAnn Lee,ann@example.org\nJohn Smith,jsmith@example.org\n";
    let jane = "Name,Email\nAnn Lee,ann@example.org\nJane Smith,jsmith@example.net\n";
    import(&cluster, &old, john, &[]);
    let nightly = ["--disable-missing", "--links"];

    replace(&mut cluster, 1, current);
    let (_, warnings) =
        texts(&import(&cluster, current, &format!("{john}Cy Wu,cy@x.org\n"), &nightly));
    assert!(warnings.contains("matched only by user name and full name"), "{warnings}");
    std::fs::write(cluster.home().join("list.csv"), jane).unwrap();
    let error = cluster.fails(65, &[&["user", "import", "list.csv"], &nightly[..]].concat());
    assert!(error.contains(r#"jsmith ("John Smith") may be somebody else's"#), "{error}");

    replace(&mut cluster, 2, current);
    cluster.newest_format();
    import(&cluster, current, john, &nightly);
    let result: Value =
        serde_json::from_slice(&import(&cluster, current, jane, &nightly).stdout).unwrap();
    assert_eq!(result["disabled"], json!(["jsmith"]));
    assert_eq!(result["users"][0]["user"], "jsmith2");
}

//! User administration: `rustchat user`, and invitations that are listed and revoked.

use crate::harness::{
    ChatProcess, Cluster, Person, Stores, ends, over_every_store, program, wait_until,
};
use crate::links::linked;
use crate::rooms::create;
use serde_json::{Value, json};
use std::time::Duration;

over_every_store! {
    #[ignore = "slow: tests/all"]
    an_account_is_disabled_reset_and_renamed,
    #[ignore = "slow: tests/all"]
    a_deleted_user_leaves_name_and_room_and_by_choice_no_text,
}

const SOON: Duration = Duration::from_secs(30);
const REFUSED: i32 = 5;
const USAGE: i32 = 64;
const AUTH: i32 = 77;

/// A cluster whose format is raised, with Alice as the owner of `#ops`.
fn team(stores: Stores, servers: u32) -> (Cluster, Person) {
    let cluster = stores.start(servers);
    cluster.leader();
    let alice = cluster.person("alice");
    alice.register();
    create(&cluster, &["ops", "--owner", "alice"]);
    (cluster, alice.known())
}

#[track_caller]
fn json_of(cluster: &Cluster, words: &[&str]) -> Value {
    serde_json::from_str(&cluster.done(&[words, &["--json"]].concat())).unwrap()
}

/// The texts in a user's export.
#[track_caller]
fn exported(cluster: &Cluster, name: &str) -> Vec<String> {
    let all = cluster.done(&["user", "export", name]);
    assert!(!all.contains("argon2"));
    let lines = all.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let texts = lines.filter(|line| line["type"] == "message" && line["kind"] == "text");
    texts.map(|line| line["text"].as_str().unwrap().to_owned()).collect()
}

/// Starts a session, and waits until it is logged in.
fn online(cluster: &Cluster, person: &Person) -> ChatProcess {
    let sent = cluster.person("carol").send(&person.name, &["ping"]);
    let tail = person.tail();
    wait_until(SOON, "the ping arrives", || {
        tail.messages().into_iter().find(|message| message.id == sent[0].id)
    });
    tail
}

#[track_caller]
fn locked_out(person: &Person) -> String {
    ends(&person.run(&["--tail", "--count", "1"], &[]), AUTH)
}

fn an_account_is_disabled_reset_and_renamed(stores: Stores) {
    let (mut cluster, alice) = team(stores, 1);
    cluster.done(&["user", "operator", "alice", "on"]);
    let session = online(&cluster, &alice);
    cluster.done(&["user", "disable", "Alice"]);
    session.fails(SOON);
    cluster.kill_all();
    cluster.start_all();
    cluster.leader();
    assert!(locked_out(&alice).contains("disabled"));
    let listed = &json_of(&cluster, &["user", "list"])["users"][0];
    assert_eq!((&listed["status"], &listed["operator"]), (&json!("disabled"), &json!(true)));
    cluster.done(&["user", "enable", "alice"]);

    let session = online(&cluster, &alice);
    let devices = json_of(&cluster, &["user", "devices", "alice"]);
    let valid = devices["devices"].as_array().unwrap().iter().find(|one| one["revoked"] == false);
    let id = &valid.unwrap()["id"].as_str().unwrap()[..12];
    cluster.fails(USAGE, &["user", "revoke", "carol", id]);
    let printed = ends(&cluster.rustchat(&["user", "revoke", "alice", id]), 0);
    assert!(printed.contains("other devices stay logged in"), "{printed}");
    session.fails(SOON);

    let session = online(&cluster, &alice);
    let reset = json_of(&cluster, &["user", "reset-password", "alice"]);
    let password = reset["password"].as_str().unwrap();
    session.fails(SOON);
    locked_out(&alice);

    let session = online(&cluster, &alice.with_password(password));
    cluster.fails(REFUSED, &["user", "rename", "alice", "carol"]);
    cluster.fails(REFUSED, &["user", "rename", "alice", "nickserv"]);
    cluster.done(&["user", "rename", "alice", "alicia"]);
    session.fails(SOON);
    cluster.fails(USAGE, &["user", "show", "alice"]);
    cluster.person("alicia").known().with_password(password).send("#ops", &["still me"]);
    assert!(cluster.done(&["user", "show", "alicia"]).contains("#ops (owner)"));
    assert!(!cluster.log(1).contains(password));
}

#[test]
#[ignore = "slow: tests/all"]
fn disabling_names_the_rooms_that_lose_their_last_active_owner() {
    let (cluster, _) = team(Stores::Embedded, 1);
    cluster.person("dan").register();
    create(&cluster, &["dev", "--owner", "alice"]);
    cluster.done(&["rooms", "role", "dev", "dan", "owner"]);
    for (user, room) in [("alice", "#ops"), ("dan", "#dev")] {
        let said = cluster.done(&["user", "disable", user]);
        assert!(said.contains(&format!("no active owner is left in {room}: ")), "{said}");
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_message_to_a_disabled_user_is_stored_with_a_warning() {
    const WARNING: &str = "dan is disabled";
    let (cluster, alice) = team(Stores::Embedded, 1);
    cluster.person("dan").register();
    let warnings =
        |words: &[&str], lines: &[&str]| ends(&alice.run(words, lines), 0).matches(WARNING).count();
    assert_eq!(warnings(&["--send", "dan"], &["before"]), 0);
    assert!(!cluster.done(&["user", "disable", "dan"]).contains("nothing was changed"));
    assert!(cluster.done(&["user", "disable", "dan"]).contains("nothing was changed"));
    assert_eq!(warnings(&["--send", "dan"], &["one", "two"]), 1);
    assert_eq!(warnings(&["--tail", "--json", "--pipe"], &[r#"{"to":"dan","text":"three"}"#]), 1);
    assert_eq!(warnings(&["--send", "#ops"], &["elsewhere"]), 0);
    let mut chat = alice.screen();
    chat.wait_for(SOON, "#ops");
    chat.keys("/msg dan four\r");
    chat.wait_for(SOON, WARNING);
    cluster.done(&["user", "enable", "dan"]);
    assert_eq!(warnings(&["--send", "dan"], &["after"]), 0);
    assert_eq!(exported(&cluster, "dan"), ["before", "one", "two", "three", "four", "after"]);
}

fn a_deleted_user_leaves_name_and_room_and_by_choice_no_text(stores: Stores) {
    let (cluster, alice) = team(stores, if stores == Stores::Embedded { 3 } else { 1 });
    let bob = cluster.person("bob");
    let carol = cluster.person("carol");
    bob.send("#ops", &["of bob"]);
    carol.send("bob", &["of carol"]);
    alice.send("#ops", &["secret one", "secret two"]);
    alice.send("bob", &["secret three"]);
    bob.send("alice", &["an answer"]);
    assert_eq!(
        exported(&cluster, "alice"),
        ["secret one", "secret two", "secret three", "an answer"]
    );

    assert!(cluster.fails(USAGE, &["user", "delete", "alice"]).contains("--yes"));
    assert_eq!(
        json_of(&cluster, &["user", "delete", "alice", "--messages", "--yes"])["deleted"],
        3
    );
    cluster.done(&["user", "delete", "carol", "--yes"]);
    cluster.same_state();
    locked_out(&alice);
    assert_eq!(exported(&cluster, "bob"), ["of bob", "of carol", "an answer"]);
    let timeline = ends(&bob.command("export", &["#ops"]), 0);
    assert!(timeline.contains("of bob") && !timeline.contains("secret"), "{timeline}");
    let members = json_of(&cluster, &["rooms", "members", "ops"]);
    assert_eq!(members["members"], json!([{ "role": "owner", "user": "bob" }]));

    // The next user with the name inherits nothing, even on the same machine.
    let carol = carol.with_password("another one");
    assert!(locked_out(&carol).contains("rustchat logout"));
    let logout = ["logout", "--user", "carol", "--discovery", &cluster.discovery().to_string()];
    ends(&program(carol.home()).args(logout).output().unwrap(), 0);
    carol.register();
    assert_eq!(exported(&cluster, "carol"), [""; 0]);
}

#[test]
#[ignore = "slow: tests/all"]
fn more_messages_than_fit_one_answer_are_exported_and_deleted() {
    let (cluster, alice) = team(Stores::Embedded, 1);
    let lines: Vec<_> = (0..600).map(|number| format!("{number:>2000}")).collect();
    cluster.person("bob").register();
    alice.start_sending("bob", &lines).ended(SOON);
    assert!(exported(&cluster, "alice") == lines);
    assert_eq!(
        json_of(&cluster, &["user", "delete", "alice", "--messages", "--yes"])["deleted"],
        600
    );
    assert_eq!(exported(&cluster, "bob").len(), 0);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_revoked_invitation_admits_nobody() {
    let (cluster, _) = team(Stores::Embedded, 1);
    cluster.done(&["registration", "invite"]);
    let codes = [(); 3].map(|()| cluster.done(&["invite"]).lines().next().unwrap().to_owned());
    let open = || json_of(&cluster, &["invite", "list"])["invitations"].take();
    cluster.done(&["invite", "revoke", open()[0]["id"].as_str().unwrap()]);
    cluster.done(&["invite", "revoke", &codes[1]]);
    cluster.fails(USAGE, &["invite", "revoke", &codes[1]]);
    for (code, exit) in codes.iter().zip([AUTH, AUTH, 0]) {
        ends(&cluster.person("bob").run(&["--invite", code, "--send", "alice"], &[]), exit);
    }
    assert_eq!(open(), json!([]));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_linked_cluster_follows_a_rename_and_a_deletion() {
    let (west, east) = linked(Stores::Embedded);
    let bob = east.person("bob");
    bob.register();
    west.person("alice").send("bob@east", &["secret"]);
    // Refused until the clusters have exchanged their feature bits.
    let rename = ["user", "rename", "alice", "alicia"];
    wait_until(SOON, "alice is renamed", || west.rustchat(&rename).status.success().then_some(()));
    let knows = |name: &str| east.done(&["user", "export", "bob"]).contains(name).then_some(());
    wait_until(SOON, "east has the new name", || knows("alicia@west"));
    let next = west.person("alice").elsewhere("laptop");
    next.register();
    bob.send("alice@west", &["welcome"]);
    assert_eq!(next.tail().wait_for(1, SOON)[0].text, "welcome");
    west.done(&["user", "delete", "alicia", "--messages", "--yes"]);
    wait_until(SOON, "east has the deletion", || knows("deleted-1@west"));
    assert_eq!(exported(&east, "bob"), ["welcome"]);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_new_cluster_accepts_commands_at_once_and_reports_a_reserved_name() {
    let cluster = Cluster::start(1);
    cluster.leader();
    cluster.done(&["quota", "set", "1MB"]);
    let refused = ends(&cluster.person("nickserv").run(&["--send", "nickserv"], &[]), 77);
    assert!(refused.contains("nickserv is reserved"), "{refused}");
}

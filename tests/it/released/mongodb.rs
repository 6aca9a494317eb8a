//! The data that a release has written to MongoDB.

use super::data::{HOOK_PORT, check_favourite_and_paging, export};
use super::{Release, SOON, per_release, replace};
use crate::edits::change;
use crate::harness::{Cluster, PROGRAM, Person, Stores, block_on, ends, noise};
use crate::offline::start;
use crate::push::{Device, PushService};
use crate::rooms;
use rustchat_chat::command::Attribute;
use rustchat_chat::ids::{MessageId, Seq};
use rustchat_chat::push::PushKind;
use rustchat_chat::rows::Pin;
use rustchat_client_core::StartOptions;
use serde_json::Value;
use std::path::Path;

const CONVERSATIONS: [&str; 3] = ["#ops", "#board", "frank"];

fn write_history(cluster: &Cluster, erin: &Person, frank: &Person) {
    erin.register();
    rooms::create(cluster, &["ops", "--owner", "erin"]);
    rooms::create(cluster, &["board", "--private", "--owner", "erin"]);
    let sent = erin.send("#ops", &["the disk is ful", "a secret"]);
    change(erin, "#ops", &["--edit", &sent[0].id], &["the disk is full"]);
    change(erin, "#ops", &["--delete", &sent[1].id], &[]);
    erin.send("#board", &["for members only"]);
    frank.send("#ops", &["which one?"]);
    frank.send("erin", &["call me"]);
    let laptop = cluster.person("erin").elsewhere("laptop");
    block_on(async {
        let (client, _events) = start(cluster, &laptop, &StartOptions::new());
        let ops = client.join_room("#ops").await.unwrap();
        let pin = Pin { message: MessageId::parse(&sent[0].id).unwrap(), seq: Seq(sent[0].seq) };
        client.set_attribute(Attribute::Pin { room: ops, pin, on: true }).await.unwrap();
        let name = Attribute::DeviceName { device: client.device(), name: "laptop".to_owned() };
        client.set_attribute(name).await.unwrap();
        client.close().await;
    });
}

/// The IDs and names of a user's devices.
fn devices(person: &Person) -> Vec<[String; 2]> {
    let output = person.command("devices", &["--json"]);
    ends(&output, 0);
    let json: Value = serde_json::from_slice(&output.stdout).unwrap();
    let devices = json["devices"].as_array().unwrap().iter();
    devices.map(|device| ["id", "name"].map(|key| device[key].as_str().unwrap().into())).collect()
}

per_release!(
    the_database_of_a_release_opens_whole, since V0_3_0,
    #[ignore = "needs a MongoDB server and released programs: tests/all"]
);
fn the_database_of_a_release_opens_whole(release: Release) {
    let old = release.program();
    let mut cluster = Stores::Mongo.of(1);
    cluster.node(1).runs_on(&old);
    cluster.up(1);
    cluster.leader();
    let [erin, frank] = ["erin", "frank"].map(|name| cluster.person(name).with_program(&old));
    write_history(&cluster, &erin, &frank);
    let content = noise(300_000);
    let file = erin.send_file("#ops", "core", &content);
    let old_exports = CONVERSATIONS.map(|name| export(&erin, name));
    assert_eq!(old_exports[0][0]["pinned"], "the disk is full");
    let old_devices = devices(&erin);
    assert!(old_devices.iter().any(|[_, name]| name == "laptop"), "{old_devices:?}");

    replace(&mut cluster, 1, Path::new(PROGRAM));
    cluster.newest_format();
    let [erin, frank] =
        ["erin", "frank"].map(|name| cluster.person(name).known().without_password());
    assert_eq!(CONVERSATIONS.map(|name| export(&erin, name)), old_exports);
    assert_eq!(devices(&erin), old_devices);
    assert_eq!(frank.fetch_file(&file.id), content);
    assert!(!frank.run(&["--send", "#board"], &["may I?"]).status.success());
    assert_eq!(frank.send("#ops", &["after the upgrade"])[0].seq, file.seq + 1);
    cluster.done(&["verify"]);
    cluster.signal(1, "TERM");
    assert!(cluster.node(1).ended(SOON).success());
    ends(&cluster.node(1).check(&[]), 0);
}

per_release!(
    push_and_password_links_survive, since V0_4_0,
    #[ignore = "needs a MongoDB server and released programs: tests/all"]
);
fn push_and_password_links_survive(release: Release) {
    let service = PushService::start();
    let mut cluster = service.serves(Stores::Mongo.setup()).of(1);
    let hooks = format!("{}:{HOOK_PORT}", cluster.host(1));
    cluster.node(1).option("--hooks", &hooks);
    cluster.node(1).runs_on(&release.program());
    cluster.up(1);
    crate::hooks::create_ops(&cluster);
    let [mut erin, mut frank] = ["erin", "frank"].map(|name| Device::register(&cluster, 1, name));
    let room = erin.create("oncall", &mut [&mut frank]);
    erin.set(Attribute::Favourite { conversation: room, on: true }).unwrap();
    let phone = service.phone(PushKind::Web);
    frank.subscribe(&phone.endpoint).unwrap();
    erin.say(room, "[!urgent] @frank db1 is down");
    frank.say(room, "ack");
    let pager = cluster.done(&[
        "hook",
        "add",
        "oncall",
        "--name",
        "pager",
        "--mention",
        "frank",
        "--urgent",
    ]);
    let link = cluster.done(&["user", "add", "grace", "--link"]);
    drop((erin, frank));

    replace(&mut cluster, 1, Path::new(PROGRAM));
    cluster.newest_format();
    check_favourite_and_paging(&cluster, "the password of erin", &pager);
    phone.wait_for_text("db2 is down");
    std::fs::write(cluster.home().join("pw"), "plum anchor violet stairs").unwrap();
    cluster.done(&["chat", "--send", "erin", "--password-file", "pw", "--link", link.trim()]);
    cluster.done(&["verify"]);
}

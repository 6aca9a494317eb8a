//! Replies from before the upgrade form threads, and older clients see newer thread messages.

use super::{V0_4_0, replace};
use crate::catching_up::{Device, until};
use crate::harness::{Cluster, PROGRAM, ends};
use crate::threads::{a_forgotten_thread_notifies, in_shared_room};
use rustchat_chat::command::RoomAction;
use rustchat_chat::messages::Body;
use rustchat_chat::rows::RoomRole;
use std::path::Path;
use tokio::runtime::Runtime;

#[test]
#[ignore = "needs released programs: tests/all"]
fn the_replies_that_v0_4_0_has_stored_form_threads() {
    let old = V0_4_0.program();
    let runtime = Runtime::new().unwrap();
    let mut cluster = Cluster::setup().plain().of(1);
    cluster.node(1).runs_on(&old);
    cluster.start_all();
    cluster.healthy();
    let (ops, [root, secret, wait]) = runtime.block_on(async {
        let [ben, dan] = [Device::of(&cluster, "ben").await, Device::of(&cluster, "dan").await];
        let ops = ben.create("ops").await;
        dan.client.join_room("ops").await.unwrap();
        let root = ben.say(ops, Body::text("reboot?")).await.id(0);
        let secret = dan.say(ops, Body::reply("hunter2", root)).await.id(0);
        let wait = ben.say(ops, Body::reply("WAIT", secret)).await.id(0);
        assert_eq!(ben.thread_texts(ops, wait).await, ["reboot?", "hunter2", "WAIT"]);
        let eve = Device::of(&cluster, "eve").await;
        let invite = RoomAction::SetRole { user: eve.user, role: RoomRole::Invited };
        ben.client.change_room(ops, invite).await.unwrap();
        (ops, [root, secret, wait])
    });

    replace(&mut cluster, 1, Path::new(PROGRAM));
    cluster.newest_format();
    runtime.block_on(async {
        let [ben, dan] = [Device::of(&cluster, "ben").await, Device::of(&cluster, "dan").await];
        assert_eq!(ben.reply_counts(ops).await, [(root, 2)]);
        dan.say(ops, Body::deletion(secret)).await;
        ben.say(ops, Body::text("done").in_thread(root)).await;
        for message in [root, wait] {
            assert_eq!(ben.thread_texts(ops, message).await, ["reboot?", "WAIT", "done"]);
        }
        assert_eq!(ben.reply_counts(ops).await, [(root, 2)]);
        ben.say(ops, Body::text("@all evacuate")).await;
        let is_about_eve = |text: &String| text.contains("eve was invited before the upgrade");
        until("the warning", ben.seen.clone(), |seen| seen.warnings.iter().any(is_about_eve)).await;
    });
    let dan = cluster.person("dan").with_program(&old);
    let exported = ends(&dan.command("export", &["#ops", "--format", "json"]), 0);
    assert!(exported.lines().any(|line| line.contains("done") && line.contains(&format!("\"reply_to\":\"{root}\""))));
}

#[test]
#[ignore = "needs released programs: tests/all"]
fn a_room_of_v0_4_0_notifies_the_writers_of_a_thread_and_verifies_no_mention() {
    let mut west = Cluster::setup().named("west").of(1);
    west.node(1).runs_on(&V0_4_0.program());
    west.start_all();
    west.healthy();
    let east = Cluster::setup().named("east").start(1);
    east.newest_format();
    Runtime::new().unwrap().block_on(async {
        let [owner, guest] = in_shared_room(&west, &east).await;
        a_forgotten_thread_notifies(&guest, &owner).await;
        let (ben, copy) = guest;
        ben.say(copy, Body::text("@cho@west are you there?")).await;
        let warning = "cho@west is notified only if they are in #ops@west.";
        until("the warning", ben.seen.clone(), |seen| seen.warnings == [warning]).await;
    });
}

//! Threads, displayed names and unread counts, through the client and real servers.

use crate::catching_up::{Device, SOON, restart, start, texts, until};
use crate::harness::{Cluster, Stores, ends, over_every_store, wait_until};
use crate::shards::Sharded;
use rustchat_chat::command::{Attribute, RoomAction, Target};
use rustchat_chat::ids::{ConversationId, MessageId, Seq, SeqRange};
use rustchat_chat::limits;
use rustchat_chat::messages::{Body, Metadata};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::RoomRole;
use rustchat_client_core::ClientError;
use tokio::runtime::Runtime;

impl Device {
    pub(crate) async fn thread_texts(
        &self,
        room: ConversationId,
        message: MessageId,
    ) -> Vec<String> {
        let thread = self.client.thread(room, message).await.unwrap();
        assert!(!thread.is_incomplete);
        texts(&thread.runs)
    }

    /// The number of replies in each thread.
    pub(crate) async fn reply_counts(&self, room: ConversationId) -> Vec<(MessageId, u64)> {
        let seqs = SeqRange::new(Seq::FIRST, Seq(limits::FETCH_MESSAGES));
        let threads = self.client.reply_counts(room, seqs).await.unwrap().threads;
        threads.into_iter().map(|thread| (thread.root, thread.replies)).collect()
    }
}

fn a_thread_keeps_its_root_its_followers_and_its_count(stores: Stores) {
    let (mut cluster, runtime) = start(stores, 3);
    let (ops, root) = runtime.block_on(async {
        let ben = Device::of(&cluster, "ben").await;
        ben.client.create_room("ops", "the outage", false).await.unwrap();
        let ops = ben.client.join_room("ops").await.unwrap();
        let [ann, dan] = [Device::of(&cluster, "ann").await, Device::of(&cluster, "dan").await];
        for device in [&ann, &dan] {
            device.client.join_room("ops").await.unwrap();
        }
        let root = ben.say(ops, Body::text("Shall I drop the table?")).await.id(0);
        let secret = dan.say(ops, Body::text("Is it in use? hunter2").in_thread(root)).await;
        let wait = ben.say(ops, Body::reply("WAIT", secret.id(0))).await;
        assert_eq!(wait.bodies[0].metadata().thread, Some(root), "the sender learns the root");
        dan.say(ops, Body::deletion(secret.id(0))).await;
        ben.say(ops, Body::edit("WAIT, do not", wait.id(0))).await;
        ben.say(ops, Body::text("lunch?")).await;
        let unfollow = Attribute::FollowThread { conversation: ops, root, on: false };
        ben.client.set_attribute(unfollow).await.unwrap();
        let yes = ann.say(ops, Body::text("Yes").in_thread(root)).await.first_seq;
        dan.has("the reply for an earlier writer", ops, |it| it.mentions.contains(&yes)).await;
        let thread = ben.client.thread(ops, root).await.unwrap();
        assert!(!thread.is_following && dan.client.thread(ops, root).await.unwrap().is_following);
        ben.has("only the reply before unfollowing", ops, |it| !it.mentions.contains(&yes)).await;
        ben.say(ops, Body::deletion(root)).await;
        (ops, root)
    });
    let exported = ends(&cluster.person("ann").command("export", &["#ops"]), 0);
    assert!(exported.contains("**ann** wrote in the thread of a message (ben, "), "{exported}");
    assert!(exported.ends_with("\n\nTopic: the outage\n"), "{exported}");
    restart(&mut cluster);
    runtime.block_on(async {
        let ann = Device::of(&cluster, "ann").await;
        let expected = ["deleted", "deleted", "WAIT", "WAIT, do not", "Yes"];
        assert_eq!(ann.thread_texts(ops, root).await, expected);
        assert_eq!(ann.reply_counts(ops).await, [(root, 2)]);
    });
}

fn a_long_thread_comes_in_pages_and_a_hidden_one_not_at_all(stores: Stores) {
    const REPLIES: usize = 2_200;
    let (cluster, runtime) = start(stores, 1);
    runtime.block_on(async {
        let [ann, ben] = [Device::of(&cluster, "ann").await, Device::of(&cluster, "ben").await];
        ann.client.create_room("breach", "", true).await.unwrap();
        let room = ann.client.join_room("breach").await.unwrap();
        let root = ann.say(room, Body::text("an old secret")).await.id(0);
        for number in 1..REPLIES {
            let reply = Body::text(format!("step {number}")).in_thread(root);
            ann.client.send(Target::Conversation(room), reply).await.unwrap();
        }
        ann.say(room, Body::reaction("👍", root)).await;
        let refused = ben.client.thread(room, root).await;
        assert_eq!(refused, Err(ClientError::Refused(Refusal::NoSuchConversation)));
        let invite = RoomAction::SetRole { user: ben.user, role: RoomRole::Invited };
        ann.client.change_room(room, invite).await.unwrap();
        let last = ann.say(room, Body::text("the briefing").in_thread(root)).await.id(0);
        assert_eq!(ann.thread_texts(room, last).await.len(), 1 + REPLIES + 1);
        assert_eq!(ann.reply_counts(room).await, [(root, REPLIES as u64)]);
        assert_eq!(ben.thread_texts(room, last).await, ["the briefing"]);
        assert!(ben.reply_counts(room).await.is_empty());
    });
}

fn the_unread_count_is_exact_among_many_reactions(stores: Stores) {
    let (cluster, runtime) = start(stores, 1);
    runtime.block_on(async {
        let [ann, ben] = [Device::of(&cluster, "ann").await, Device::of(&cluster, "ben").await];
        let ops = ann.create("ops").await;
        ben.client.join_room("ops").await.unwrap();
        let mut seqs = Vec::new();
        for number in 0..40 {
            let message = ann.say(ops, Body::text(format!("update {number}"))).await;
            seqs.push(ann.say(ops, Body::reaction("👍", message.id(0))).await.first_seq);
        }
        ben.client.mark(ops, seqs[9], seqs[9]);
        let read = async {
            loop {
                let room = ben.client.rooms("ops").await.unwrap().remove(0).room.unwrap();
                if room.read == seqs[9] {
                    return room.unread;
                }
            }
        };
        assert_eq!(tokio::time::timeout(SOON, read).await, Ok(30));
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn a_script_reaches_a_displayed_name_or_is_warned_and_a_delay_is_stored() {
    const HOUR_MS: u64 = 3_600_000;
    let (cluster, runtime) = start(Stores::Embedded, 1);
    runtime.block_on(async {
        let [ann, jw] = [Device::of(&cluster, "ann").await, Device::of(&cluster, "jw").await];
        let ops = ann.create("ops").await;
        jw.client.join_room("ops").await.unwrap();
        jw.client.set_attribute(Attribute::FullName("Jürgen Weiß".to_owned())).await.unwrap();
        let seq = ann.say(ops, Body::text("＠Jürgen, ask @Victoria")).await.first_seq;
        jw.has("the mention", ops, |it| it.mentions == [seq]).await;
        let warning = "Nobody is called @Victoria, so nobody was notified.";
        until("the warning", ann.seen.clone(), |seen| seen.warnings == [warning]).await;
        let typo = ann.say(ops, Body::text("@Jürgen and @an")).await.id(0);
        ann.say(ops, Body::edit("@jw and @ann", typo)).await;
        let warning = "An edit notifies nobody. To notify ann, send a new message.";
        until("the warning", ann.seen.clone(), |seen| seen.warnings.ends_with(&[warning.into()]))
            .await;

        for waited_ms in [0, HOUR_MS] {
            let forged = Some(1);
            let metadata = Metadata {
                waited_ms: Some(waited_ms),
                written_at_ms: forged,
                ..Metadata::default()
            };
            let seq =
                ann.say(ops, Body::text("restart db2").with_metadata(metadata)).await.first_seq;
            let run =
                ann.client.history(ops, SeqRange::new(seq, seq), false).await.unwrap().remove(0);
            let written_ms = run.bodies[0].metadata().written_at_ms;
            let hours = written_ms.map(|written_ms| (run.at_ms + 1000 - written_ms) / HOUR_MS);
            assert_eq!(hours, (waited_ms > 0).then_some(1));
        }
    });
}

/// Links the clusters, and returns a member in each with their ID of a room that `west` owns.
pub(crate) async fn in_shared_room(
    west: &Cluster,
    east: &Cluster,
) -> [(Device, ConversationId); 2] {
    west.trusts(east.address(1), &east.fingerprint());
    east.trusts(west.address(1), &west.fingerprint());
    let [ann, ben] = [Device::of(west, "ann").await, Device::of(east, "ben").await];
    let ops = ann.create("ops").await;
    wait_until(SOON, "the east is invited", || {
        west.rustchat(&["rooms", "role", "ops", "*@east", "member"]).status.success().then_some(())
    });
    wait_until(SOON, "ben joins", || {
        east.person("ben").run(&["--send", "#ops@west"], &["hello"]).status.success().then_some(())
    });
    let copy = ben.client.join_room("ops@west").await.unwrap();
    [(ann, ops), (ben, copy)]
}

/// `writer` writes in a thread, and then in so many others that their row forgets the first.
/// Returns a reply of `replier` in that thread, and the seq of the writer's last message.
async fn forgotten_thread(
    (writer, writers_room): &(Device, ConversationId),
    (replier, repliers_room): &(Device, ConversationId),
) -> (MessageId, Seq) {
    let root = replier.say(*repliers_room, Body::text("Shall I drop the table?")).await.id(0);
    let text = format!("{root} looks unused");
    let own = replier.say(*repliers_room, Body::reply(&text, root)).await.id(0);
    writer.received(&text).await;
    writer.say(*writers_room, Body::text("Wait").in_thread(root)).await;
    for number in 1..=limits::FOLLOWED_THREADS as u64 {
        let other = MessageId { number: 1_000_000 + number, ..root };
        let reply = Body::text("elsewhere").in_thread(other);
        writer.client.send(Target::Conversation(*writers_room), reply).await.unwrap();
    }
    (own, writer.say(*writers_room, Body::text("done elsewhere")).await.first_seq)
}

/// Waits until a reply in a [`forgotten_thread`] has notified its earlier writer.
pub(crate) async fn a_forgotten_thread_notifies(
    writer: &(Device, ConversationId),
    replier: &(Device, ConversationId),
) {
    let (own, _) = forgotten_thread(writer, replier).await;
    let (writer, writers_room) = writer;
    let (replier, repliers_room) = replier;
    let text = format!("Dropping {own}");
    replier.say(*repliers_room, Body::reply(&text, own)).await;
    let seq = writer.received(&text).await.first_seq;
    writer.has("the reply", *writers_room, |it| it.mentions.contains(&seq)).await;
}

#[test]
#[ignore = "slow: tests/all"]
fn a_reply_from_another_cluster_notifies_the_writers_of_an_old_thread() {
    let [west, east] = ["west", "east"].map(|name| Cluster::setup().named(name).start(1));
    west.newest_format();
    east.newest_format();
    Runtime::new().unwrap().block_on(async {
        let [owner, guest] = in_shared_room(&west, &east).await;
        a_forgotten_thread_notifies(&owner, &guest).await;
        a_forgotten_thread_notifies(&guest, &owner).await;
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn a_reply_from_another_cluster_notifies_although_its_thread_cannot_be_read() {
    let mut west = Sharded::start_with(Cluster::setup().named("west"), &[0, 1, 0], 1, &[]);
    let east = Cluster::setup().named("east").start(1);
    east.newest_format();
    Runtime::new().unwrap().block_on(async {
        let [owner, guest] = in_shared_room(&west, &east).await;
        let (reply, last) = forgotten_thread(&owner, &guest).await;
        west.kill(2);
        let (ben, copy) = guest;
        ben.client.send(Target::Conversation(copy), Body::reply("Dropping", reply)).await.unwrap();
        let (ann, ops) = owner;
        ann.has("the reply", ops, |it| it.mentions.contains(&last.next())).await;
    });
}

over_every_store! {
    #[ignore = "slow: tests/all"]
    a_thread_keeps_its_root_its_followers_and_its_count,
    #[ignore = "slow: tests/all"]
    a_long_thread_comes_in_pages_and_a_hidden_one_not_at_all,
    #[ignore = "slow: tests/all"]
    the_unread_count_is_exact_among_many_reactions,
}

//! Who is online and who is writing, for clients on different servers and in linked clusters.

use crate::harness::{Cluster, Raw, Stores, wait_until};
use crate::{links, rooms};
use rustchat_chat::command::Target;
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_wire::message::{ClientFeatures, Reply, Request};
use std::collections::BTreeSet;
use std::time::Duration;

/// Time for changes to arrive, even if a dead server must time out first.
const SOON: Duration = Duration::from_secs(30);
const REQUEST: u32 = 9;

/// A client that shares its user's presence, and records that of the others.
pub struct Watcher {
    raw: Raw,
    online: BTreeSet<UserId>,
    writing: BTreeSet<(ConversationId, UserId)>,
}

impl Watcher {
    /// Registers a user on this server.
    pub fn register(cluster: &Cluster, node_id: u32, name: &str) -> Self {
        let device = u8::try_from(node_id).unwrap();
        let mut raw = rooms::connect(
            cluster,
            node_id,
            device,
            ClientFeatures::ROOMS | ClientFeatures::PRESENCE,
        );
        raw.register(name, &format!("the password of {name}"));
        Self::enter(raw)
    }

    /// Logs in with another device.
    fn log_in(cluster: &Cluster, node_id: u32, device: u8, name: &str) -> Self {
        let mut raw = rooms::connect(
            cluster,
            node_id,
            device,
            ClientFeatures::ROOMS | ClientFeatures::PRESENCE,
        );
        raw.login(name, &format!("the password of {name}"));
        Self::enter(raw)
    }

    fn enter(mut raw: Raw) -> Self {
        raw.resume(vec![]);
        let mut watcher = Self { raw, online: BTreeSet::new(), writing: BTreeSet::new() };
        watcher.show(true);
        watcher
    }

    pub const fn user(&self) -> UserId {
        self.raw.user
    }

    fn show(&mut self, visible: bool) {
        self.raw.send(&Request::SetPresence { visible, others: true });
    }

    /// Reads until `pick` accepts a message.
    fn until<T>(&mut self, what: &str, pick: impl Fn(&Reply) -> Option<T>) -> T {
        let Self { raw, online, writing } = self;
        raw.until(what, |message| {
            let found = pick(&message);
            if let Reply::Presence(news) = message {
                writing.extend(news.writing);
                for (user, is_online) in news.users {
                    if is_online {
                        online.insert(user);
                    } else {
                        online.remove(&user);
                    }
                }
            }
            found
        })
    }

    /// Reads everything that the server has sent until now.
    fn catch_up(&mut self) {
        self.raw.send(&Request::Ping(1));
        self.until("an answer", |message| matches!(message, Reply::Pong(_)).then_some(()));
    }

    /// Writes to a user. Returns the conversation.
    pub fn talk(&mut self, to: UserId, number: u64) -> ConversationId {
        self.raw.say(Target::User(to), number, &["hello"]);
        self.until("an acknowledgement", |message| {
            let Reply::Ack(ack) = message else { return None };
            let own = ack.outcomes.iter().find(|run| run.first_number == number)?;
            match own.outcome {
                Outcome::Committed { conversation, .. } => Some(conversation),
                other => panic!("{other:?}"),
            }
        })
    }

    /// Waits until exactly these users are online.
    #[track_caller]
    pub fn sees(&mut self, users: &[UserId]) {
        let expected: BTreeSet<UserId> = users.iter().copied().collect();
        wait_until(SOON, &format!("these are online: {expected:?}"), || {
            self.catch_up();
            (self.online == expected).then_some(())
        });
    }
}

/// Waits until `reader` sees that `writer` is writing. Each has an ID of its own for the
/// conversation.
#[track_caller]
fn sees_writing(
    (reader, here): (&mut Watcher, ConversationId),
    (writer, there): (&mut Watcher, ConversationId),
) {
    wait_until(SOON, "it is seen who is writing", || {
        writer.raw.send(&Request::Writing(there));
        reader.catch_up();
        reader.writing.contains(&(here, writer.user())).then_some(())
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn people_on_three_servers_see_who_comes_and_goes_and_writes() {
    let mut cluster = Cluster::start(3);
    let leader = cluster.leader().node_id;
    let [here, there] = [leader % 3 + 1, (leader + 1) % 3 + 1];
    let mut alice = Watcher::register(&cluster, here, "alice");
    let mut bob = Watcher::register(&cluster, there, "bob");
    let mut carol = Watcher::register(&cluster, leader, "carol");
    let chat = alice.talk(bob.user(), 1);
    alice.talk(carol.user(), 2);
    alice.sees(&[bob.user(), carol.user()]);
    // Bob and carol share no conversation.
    bob.sees(&[alice.user()]);
    carol.sees(&[alice.user()]);
    sees_writing((&mut alice, chat), (&mut bob, chat));
    carol.show(false);
    alice.sees(&[bob.user()]);
    carol.sees(&[alice.user()]);
    assert!(carol.writing.is_empty(), "{:?}", carol.writing);
    cluster.kill(there);
    alice.sees(&[]);
    cluster.up(there);
    cluster.healthy();
    let mut bob = Watcher::log_in(&cluster, there, 10, "bob");
    alice.sees(&[bob.user()]);
    bob.sees(&[alice.user()]);
}

#[test]
#[ignore = "slow: tests/all"]
fn people_in_linked_clusters_see_each_other() {
    let (west, east) = links::linked(Stores::Embedded);
    let mut alice = Watcher::register(&west, 1, "alice");
    let mut bob = Watcher::register(&east, 2, "bob");
    let found = wait_until(SOON, "bob@east is found", || {
        alice.raw.send(&Request::Lookup { request: REQUEST, name: "bob@east".to_owned() });
        alice.until("the answer to a lookup", |message| match message {
            Reply::Found { request: REQUEST, user, .. } => Some(Some(*user)),
            Reply::RequestRefused { request: REQUEST, .. } => Some(None),
            _ => None,
        })
    });
    assert_eq!(found, bob.user());
    let here = alice.talk(bob.user(), 1);
    alice.sees(&[bob.user()]);
    bob.sees(&[alice.user()]);
    let there = bob.talk(alice.user(), 1);
    sees_writing((&mut alice, here), (&mut bob, there));
    bob.show(false);
    alice.sees(&[]);
}

#[test]
fn screens_show_who_is_there_and_who_is_writing() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    alice.register();
    bob.send("alice", &["are you there?"]);
    let mut at_alice = alice.screen();
    at_alice.wait_for(SOON, "bob ○");
    at_alice.keys("\t");
    at_alice.wait_for_message(SOON, "bob", "are you there?");
    let mut at_bob = bob.screen();
    at_alice.wait_for(SOON, "bob ●");
    at_bob.wait_for(SOON, "alice ●");
    at_bob.keys("/switch alice\rhello");
    // Bob keeps typing, because a typing notice right after his message is ignored.
    crate::harness::wait_until(SOON, "alice sees that bob is writing", || {
        at_bob.keys("o");
        at_alice.text().contains("bob is writing").then_some(())
    });
    at_bob.keys("\x15/presence off\r");
    at_alice.wait_for(SOON, "bob ○");
}

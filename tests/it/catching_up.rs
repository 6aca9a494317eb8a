//! Mentions, pins, threads, unread marks and the directory, through the client and real servers.

use crate::harness::{Cluster, Stores, ends, over_every_store};
use rustchat_chat::command::{Attribute, RoomAction, RoomSetting, Target};
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::messages::{Body, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rooms::Switch;
use rustchat_chat::rows::{Pin, UnreadMark};
use rustchat_client_core::{
    Account, AllDetails, Client, ClientConfig, ClientError, ClientEvent, Connection, Finding,
    Presence, PresenceSettings, StartOptions,
};
use rustchat_wire::message::{Details, Person, RoomInfo};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::runtime::Runtime;
use tokio::sync::watch;

pub(crate) const SOON: Duration = Duration::from_secs(60);

/// The contents of a client's events so far.
#[derive(Default)]
pub(crate) struct Seen {
    user: Option<UserId>,
    rooms: BTreeMap<ConversationId, RoomInfo>,
    /// Each message alone.
    messages: Vec<Run>,
    details: AllDetails,
    people: BTreeMap<UserId, Person>,
    presence: Presence,
    pub(crate) warnings: Vec<String>,
    /// The number of own messages that are committed.
    committed: u64,
}

pub(crate) struct Device {
    pub(crate) client: Client,
    pub(crate) seen: watch::Receiver<Seen>,
    pub(crate) user: UserId,
}

pub(crate) async fn until<T>(
    what: &str,
    mut feed: watch::Receiver<T>,
    holds: impl FnMut(&T) -> bool,
) {
    let found = tokio::time::timeout(SOON, feed.wait_for(holds)).await;
    found.unwrap_or_else(|_| panic!("not in time: {what}")).unwrap();
}

impl Device {
    /// Starts a new device of a user, who is registered if need be.
    pub(crate) async fn of(cluster: &Cluster, name: &str) -> Self {
        let servers = cluster.running().into_iter().map(|id| cluster.address(id).to_string());
        let finding = Finding {
            servers: servers.collect(),
            cluster: None,
            home: None,
            discovery_port: 0,
            ask: Vec::new(),
            security: cluster.security(),
            from: None,
        };
        let password = Some(format!("the password of {name}"));
        let account = Account { name: name.to_owned(), password, register: true, invite: None };
        let config = ClientConfig { finding, account, state_dir: None, device: None };
        let options = StartOptions::new().report_details(true);
        let (client, mut events) = Client::start_with(config, &options).unwrap();
        let (record, seen) = watch::channel(Seen::default());
        tokio::spawn(async move {
            while let Some(event) = events.recv().await {
                record.send_modify(|seen| match event {
                    ClientEvent::Connection(Connection::Ready { user, .. }) => {
                        seen.user = Some(user);
                    }
                    ClientEvent::Conversation(info) => {
                        seen.rooms.extend(info.room.map(|room| (info.id, room)));
                    }
                    ClientEvent::Messages(run) => {
                        seen.messages.extend((0..run.bodies.len()).map(|at| run.part(at, 1)));
                    }
                    ClientEvent::Details(update) => update.apply_to(&mut seen.details),
                    ClientEvent::People(update) => update.apply_to(&mut seen.people),
                    ClientEvent::Presence(presence) => seen.presence = presence,
                    ClientEvent::Warning(text) => seen.warnings.push(text),
                    ClientEvent::Committed { count, .. } => seen.committed += count,
                    _ => {}
                });
            }
        });
        until("a login", seen.clone(), |seen| seen.user.is_some()).await;
        let user = seen.borrow().user.unwrap();
        Self { client, seen, user }
    }

    pub(crate) async fn create(&self, name: &str) -> ConversationId {
        self.client.create_room(name, "", false).await.unwrap();
        self.client.join_room(name).await.unwrap()
    }

    pub(crate) async fn say(&self, room: ConversationId, body: Body) -> Run {
        let number = self.client.send(Target::Conversation(room), body).await.unwrap();
        let is_it = |run: &Run| run.device == self.client.device() && run.first_number == number;
        until("the own message", self.seen.clone(), |seen| seen.messages.iter().any(is_it)).await;
        self.seen.borrow().messages.iter().find(|run| is_it(run)).unwrap().clone()
    }

    /// Waits for a message with this text, and returns the last one.
    pub(crate) async fn received(&self, text: &str) -> Run {
        let is_it = |run: &&Run| run.bodies[0].data() == text;
        until(text, self.seen.clone(), |seen| seen.messages.iter().any(|run| is_it(&run))).await;
        self.seen.borrow().messages.iter().rfind(is_it).unwrap().clone()
    }

    async fn pin(&self, room: ConversationId, run: &Run) -> Result<(), ClientError> {
        self.client.set_attribute(Attribute::Pin { room, pin: pin(run), on: true }).await
    }

    pub(crate) async fn has(
        &self,
        what: &str,
        id: ConversationId,
        holds: impl Fn(&Details) -> bool,
    ) {
        until(what, self.seen.clone(), |seen| {
            let all = seen.details.as_ref();
            all.is_some_and(|all| holds(all.get(&id).unwrap_or(&Details::default())))
        })
        .await;
    }

    fn room(&self, id: ConversationId) -> RoomInfo {
        self.seen.borrow().rooms[&id].clone()
    }
}

pub(crate) fn texts(runs: &[Run]) -> Vec<String> {
    runs.iter().map(|run| String::from_utf8_lossy(run.bodies[0].data()).into_owned()).collect()
}

fn pin(run: &Run) -> Pin {
    Pin { message: run.id(0), seq: run.first_seq }
}

pub(crate) fn start(stores: Stores, servers: u32) -> (Cluster, Runtime) {
    let cluster = stores.setup().plain().start(servers);
    cluster.newest_format();
    (cluster, Runtime::new().unwrap())
}

pub(crate) fn restart(cluster: &mut Cluster) {
    cluster.kill_all();
    cluster.start_all();
    cluster.healthy();
}

fn mentions_threads_and_pins_outlast_a_restart_and_a_restore(stores: Stores) {
    let (mut cluster, runtime) = start(stores, 3);
    let (ops, question, runbook) = runtime.block_on(async {
        let alice = Device::of(&cluster, "alice").await;
        let bob = Device::of(&cluster, "bob").await;
        let ops = alice.create("ops").await;
        let db = alice.create("db").await;
        bob.client.join_room("ops").await.unwrap();
        bob.client.join_room("db").await.unwrap();
        let question = bob.say(ops, Body::text("shall I fail over?")).await;
        alice.say(ops, Body::text("run `ssh @bob` or see https://wiki.example/@bob")).await;
        let answer = alice.say(ops, Body::reply("yes", question.id(0))).await;
        bob.say(ops, Body::reply("done", answer.id(0))).await;
        let request = alice.say(db, Body::text("@bob look at db1")).await;
        alice.say(db, Body::edit("@bob look at db2", request.id(0))).await;
        let mistake = alice.say(db, Body::text("@bob the password is hunter2")).await;
        alice.pin(db, &mistake).await.unwrap();
        bob.has("a pin", db, |details| details.pins == [pin(&mistake)]).await;
        alice.say(db, Body::deletion(mistake.id(0))).await;
        bob.has("the deletion unpins", db, |details| details.pins.is_empty()).await;
        let runbook = alice.say(ops, Body::text("runbook 1")).await;
        let refused = bob.pin(ops, &runbook).await;
        assert!(matches!(refused, Err(ClientError::Refused(Refusal::NotAllowed))), "{refused:?}");
        alice.pin(ops, &question).await.unwrap();
        alice.pin(ops, &runbook).await.unwrap();
        alice.say(ops, Body::edit("runbook 2", runbook.id(0))).await;
        until("the deleted message is not unread", bob.seen.clone(), |seen| {
            (seen.rooms[&db].unread, seen.rooms[&db].mentions) == (1, 1)
        })
        .await;
        let mark = UnreadMark { conversation: ops, first: runbook.first_seq, count: 1 };
        bob.client.set_attribute(Attribute::UnreadMark(mark)).await.unwrap();
        bob.client
            .set_attribute(Attribute::Favourite { conversation: ops, on: true })
            .await
            .unwrap();
        (ops, question, runbook)
    });
    restart(&mut cluster);
    runtime.block_on(async {
        let bob = Device::of(&cluster, "bob").await;
        assert_eq!(texts(&bob.client.mentions(10).await.unwrap()), ["@bob look at db2", "yes"]);
        assert_eq!(texts(&bob.client.mentions(1).await.unwrap()), ["@bob look at db2"]);
        let pins = bob.client.pins(ops).await.unwrap();
        assert_eq!(texts(&pins), ["runbook 2", "shall I fail over?"]);
        let thread = bob.client.thread(ops, question.id(0)).await.unwrap();
        assert_eq!(texts(&thread.runs), ["shall I fail over?", "yes", "done"]);
        let from_reply = bob.client.thread(ops, thread.runs[2].id(0)).await.unwrap();
        assert_eq!((from_reply.root, from_reply.runs), (thread.root, thread.runs));
        let marked = Some(runbook.first_seq);
        bob.has("the mark and the favourite of the other device", ops, |details| {
            details.unread_mark.map(|mark| mark.first) == marked && details.is_favourite
        })
        .await;
    });
    let exported = ends(&cluster.person("bob").command("export", &["#ops"]), 0);
    let (pins, timeline) = exported.split_once("## Timeline").expect(&exported);
    let pinned: Vec<_> = pins.lines().filter_map(|line| Some(line.split_once("Z` ")?.1)).collect();
    assert_eq!(pinned, ["**alice**: runbook 2", "**bob**: shall I fail over?"], "{exported}");
    assert!(timeline.contains("alice pinned \"runbook 1\" (alice, "), "{exported}");

    let file = cluster.home().join("cluster.backup");
    cluster.done(&["backup", "create", "--out", file.to_str().unwrap()]);
    cluster.kill_all();
    ends(&cluster.node(1).restore(&file, &["--successor", "--move-aside"]), 0);
    cluster.up(1);
    runtime.block_on(async {
        let bob = Device::of(&cluster, "bob").await;
        bob.has("the pins, the mark and the favourite of the backup", ops, |details| {
            details.pins.len() == 2 && details.unread_mark.is_some() && details.is_favourite
        })
        .await;
    });
}

fn the_directory_has_everybody_and_devices_have_names(stores: Stores) {
    let (mut cluster, runtime) = start(stores, 3);
    let (bob, laptop) = runtime.block_on(async {
        let alice = Device::of(&cluster, "alice").await;
        alice.client.watch_people();
        until("alice", alice.seen.clone(), |seen| seen.people.len() == 1).await;
        let bob = Device::of(&cluster, "bob").await;
        bob.client.set_attribute(Attribute::FullName("Bob Ångström".into())).await.unwrap();
        bob.client.set_attribute(Attribute::Away("at lunch".into())).await.unwrap();
        until("bob, who shares no room", alice.seen.clone(), |seen| {
            seen.people.get(&bob.user).is_some_and(|bob| bob.away == "at lunch")
        })
        .await;
        let two_lines = bob.client.set_attribute(Attribute::FullName("Bob\nroot".into())).await;
        assert!(matches!(two_lines, Err(ClientError::Refused(_))), "{two_lines:?}");
        let laptop = bob.client.device();
        let named = |name: &str| Attribute::DeviceName { device: laptop, name: name.to_owned() };
        bob.client.set_attribute(named("laptop")).await.unwrap();
        let foreign = alice.client.set_attribute(named("mine")).await;
        assert!(matches!(foreign, Err(ClientError::Refused(Refusal::NoSuchDevice))), "{foreign:?}");
        (bob.user, laptop)
    });
    restart(&mut cluster);
    runtime.block_on(async {
        let again = Device::of(&cluster, "bob").await;
        let names = again.client.device_names().await.unwrap();
        assert_eq!(names, BTreeMap::from([(laptop, "laptop".to_owned())]));
        again.client.watch_people();
        until("the full name", again.seen.clone(), |seen| {
            seen.people.get(&bob).is_some_and(|bob| bob.full_name == "Bob Ångström")
        })
        .await;
    });
}

over_every_store! {
    #[ignore = "slow: tests/all"]
    mentions_threads_and_pins_outlast_a_restart_and_a_restore,
    #[ignore = "slow: tests/all"]
    the_directory_has_everybody_and_devices_have_names,
}

#[test]
#[ignore = "slow: tests/all"]
fn a_room_of_more_than_twenty_has_presence_and_mentions_of_everybody() {
    let (cluster, runtime) = start(Stores::Embedded, 1);
    runtime.block_on(async {
        let alice = Device::of(&cluster, "alice").await;
        let all = alice.create("everybody").await;
        let mut members = Vec::new();
        for number in 0..21 {
            let member = Device::of(&cluster, &format!("member{number}")).await;
            member.client.join_room("everybody").await.unwrap();
            members.push(member);
        }
        let (writer, reader) = (&members[0], &members[1]);
        reader.client.watch_people();
        for device in [writer, reader] {
            device.client.set_presence(PresenceSettings { visible: true, others: true });
        }
        until("who is online", reader.seen.clone(), |seen| {
            seen.presence.online.contains(&writer.user)
        })
        .await;
        writer.client.writing(all);
        until("who is writing", reader.seen.clone(), |seen| {
            seen.presence.writing.contains(&(all, writer.user))
        })
        .await;

        writer.say(all, Body::text("@all prod is down")).await;
        // A warning about a message precedes its outcome.
        until("the outcome", writer.seen.clone(), |seen| seen.committed == 1).await;
        let warnings = writer.seen.borrow().warnings.clone();
        assert!(warnings.concat().contains("/mentionall on"), "{warnings:?}");
        let setting = RoomSetting::Switch(Switch::MentionAll, true);
        let action = RoomAction::Set { setting, version: alice.room(all).version };
        alice.client.change_room(all, action).await.unwrap();
        let second = writer.say(all, Body::text("@all it is still down")).await;
        reader.has("only the second", all, |it| it.mentions == [second.first_seq]).await;
    });
}

//! Composes the pushes to Bob about Alice's messages, on a real replica and store.

use crate::history::History;
use crate::hub::Hub;
use crate::push::job::{Job, Priority};
use crate::push::notice::{Content, LIFETIME, Notice, Pick};
use crate::push::payload::{Payload, compose};
use crate::push::receipt;
use crate::push::reports::is_recorded;
use crate::push::rounds::Rounds;
use crate::replica::Replica;
use crate::state_reader::StateReader;
use rustchat_chat::command::{
    AccountCommand, AddToken, Attribute, ChangeRoom, Command, HookPost, Import, Register,
    Requester, RoomAction, Send, SessionRef, SetAttribute, Target,
};
use rustchat_chat::ids::{
    ChangeId, ConversationId, Format, LogIndex, LoginId, MessageId, NodeId, Seq, UserId,
};
use rustchat_chat::limits;
use rustchat_chat::links::{Export, LinkFeatures, RoomExport, RoomUpdate};
use rustchat_chat::messages::{Body, Run};
use rustchat_chat::push::{
    Alert, AlertReport, Drill, Endpoint, HookCalls, Occasion, PushCommand, PushKind, Report,
    Secret, Status,
};
use rustchat_chat::rows::RoomRole;
use rustchat_chat::scripts::{CLUSTER, device, links, user};
use rustchat_net::push::{Host, PAYLOAD_BYTES};
use rustchat_raft::{Committed, Machine};
use rustchat_store::memory::Memory;
use rustchat_store::record::LogId;
use rustchat_wire::log::encode_command;
use serde_json::Value;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

const OPS: ConversationId = ConversationId(1);
const IN_OPS: Target = Target::Conversation(OPS);

fn browser() -> Endpoint {
    Endpoint {
        kind: PushKind::Web,
        url: Secret("https://push.example/1".to_owned()),
        public_key: vec![4; 65],
        auth: Secret(vec![0; 16]),
        page: "https://chat.example".to_owned(),
        with_text: true,
    }
}

struct Chat {
    replica: Replica,
    state: StateReader,
    history: History,
    entries: u64,
    sent: u64,
}

impl Chat {
    async fn new(endpoint: Endpoint) -> Self {
        let store = Arc::new(Memory::new(NodeId(1)));
        let (replica, state) =
            Replica::load(store.clone(), Hub::default(), String::new()).await.unwrap();
        let history = History::local(store, state.clone());
        let mut chat = Self { replica, state, history, entries: 0, sent: 0 };
        chat.commit(Command::InitCluster { cluster: CLUSTER, name: "west".to_owned() }).await;
        chat.commit(Command::SetFormat(Format::CURRENT)).await;
        chat.commit(Command::Push(PushCommand::SetKey(Secret(vec![1])))).await;
        let name = "ops".to_owned();
        chat.change(RoomAction::Create { name, topic: String::new(), private: true }).await;
        for (number, name, role) in [(1, "alice", RoomRole::Owner), (2, "bob", RoomRole::Member)] {
            let register = Register {
                name: name.to_owned(),
                password_hash: "hash".to_owned(),
                device: device(number),
                token_hash: [number; 32],
                device_key: Default::default(),
                session: LoginId([number; 16]),
                invite: None,
                proof: Default::default(),
            };
            chat.commit(Command::Register(register)).await;
            chat.change(RoomAction::SetRole { user: user(number.into()), role }).await;
        }
        chat.ask(Attribute::Subscribe(endpoint)).await;
        chat
    }

    async fn commit(&mut self, command: Command) {
        self.entries += 1;
        let id = LogId { term: 1, index: LogIndex(self.entries) };
        let items = vec![encode_command(&command)];
        let entry = Committed { id, at_ms: self.entries, items, membership: None };
        self.replica.apply(vec![entry]).await.unwrap();
    }

    async fn change(&mut self, action: RoomAction) {
        let change = ChangeId([self.entries as u8; 16]);
        let by = Requester::Operator;
        self.commit(Command::ChangeRoom(ChangeRoom { by, change, room: OPS, action })).await;
    }

    async fn ask(&mut self, attribute: Attribute) {
        let change = ChangeId([self.entries as u8; 16]);
        let by = Requester::User { user: user(2), by: SessionRef { device: device(2), epoch: 1 } };
        self.commit(Command::SetAttribute(SetAttribute { by, change, attribute })).await;
    }

    async fn post(&mut self, to: Target, mut body: Body) -> MessageId {
        body.interpret(false);
        let confirmed = self.sent;
        self.sent += 1;
        let device = device(1);
        let bodies = vec![body];
        let send =
            Send { device, epoch: 1, group: 0, first_number: self.sent, confirmed, to, bodies };
        self.commit(Command::Send(send)).await;
        MessageId { origin: CLUSTER, device, group: 0, number: self.sent }
    }

    /// Adds the bot with the number 3, and its webhook, which pages Bob.
    async fn add_webhook(&mut self) {
        self.commit(Command::Account(AccountCommand::AddBot {
            name: "alerts".to_owned(),
            after: 2,
        }))
        .await;
        let token = AddToken {
            by: Requester::Operator,
            change: ChangeId::default(),
            user: user(3),
            device: device(3),
            token_hash: [3; 32],
            label: String::new(),
            no_replay: false,
            calls: HookCalls { people: vec![user(2)], urgent: true, ..HookCalls::default() },
            hook: Some(OPS),
            code: None,
            operator_device: None,
        };
        self.commit(Command::Account(AccountCommand::AddToken(token))).await;
    }

    async fn fire(&mut self, id: u64) {
        self.fire_with(id, format!("alert {id}")).await;
    }

    async fn fire_with(&mut self, id: u64, text: String) {
        let post = HookPost {
            device: device(3),
            token_hash: [3; 32],
            id,
            subject: id,
            key: id,
            window_ms: 0,
            only_if_first: false,
            alert: None,
            report: Some(AlertReport { alerts: vec![Alert::Firing(id)], ..AlertReport::default() }),
            bodies: vec![Body::text(text)],
        };
        self.commit(Command::Account(AccountCommand::HookPost(post))).await;
    }

    /// Confirms a draft, reports it as accepted, and returns its notification.
    async fn deliver(&mut self, (job, notice): (Job, Notice)) -> Value {
        let notice = notice.confirm(&self.state, &self.history, &job).await.unwrap();
        let reports = notice.reports(&job, Status::Accepted);
        let shown = self.shown((job, notice)).await;
        self.record(reports).await;
        shown
    }

    async fn record(&mut self, reports: Vec<Report>) {
        let are_recorded =
            |chat: &Self| chat.state.read(|r| reports.iter().all(|it| is_recorded(&r.state, it)));
        assert!(!are_recorded(self), "{reports:?}");
        self.commit(Command::Push(PushCommand::Reports(reports.clone()))).await;
        assert!(are_recorded(self), "{reports:?}");
    }

    async fn draft(&self, now_ms: u64) -> (Job, Notice) {
        let job = self.state.read(|r| {
            let (_, subscription) = r.state.subscription(device(2)).unwrap();
            let due = r.state.due(device(2)).remove(0);
            Job {
                device: device(2),
                host: Host::of(&browser().url.0).unwrap(),
                since_ms: subscription.since_ms,
                priority: Priority::of(&r.state, subscription, due.occasion),
                due,
            }
        });
        let mut notice = self.state.read(|r| Notice::of(&r.state, &job, Pick::Newest)).unwrap();
        notice.draft(&self.state, &self.history, now_ms).await;
        (job, notice)
    }

    async fn payload(&self, (job, notice): (Job, Notice)) -> Option<Payload> {
        let notice = notice.confirm(&self.state, &self.history, &job).await?;
        self.state.read(|r| compose(&r.state, &job, &notice, 0)).map(|(_, payload)| payload)
    }

    async fn shown(&self, draft: (Job, Notice)) -> Value {
        let Some(Payload::Web { plaintext, .. }) = self.payload(draft).await else { panic!() };
        assert!(plaintext.len() <= PAYLOAD_BYTES);
        serde_json::from_slice::<Value>(&plaintext).unwrap()["notification"].take()
    }
}

#[tokio::test]
async fn a_push_has_the_newest_mention_as_it_reads_at_the_last_moment() {
    let mut chat = Chat::new(browser()).await;
    let first = chat.post(IN_OPS, Body::text("@bob one")).await;
    let second = chat.post(IN_OPS, Body::text("@bob two")).await;
    chat.post(IN_OPS, Body::text("chatter")).await;
    let draft = chat.draft(0).await;
    chat.post(IN_OPS, Body::deletion(second)).await;
    assert!(chat.payload(draft).await.is_none());

    let draft = chat.draft(0).await;
    chat.post(IN_OPS, Body::edit("@bob first\n\nline", first)).await;
    let shown = chat.shown(draft).await;
    assert_eq!(shown["title"], "alice in #ops");
    assert_eq!(shown["body"], "@bob first line");
    assert_eq!(shown["navigate"], format!("https://chat.example/#message={first}&in=1"));

    let draft = chat.draft(0).await;
    chat.change(RoomAction::SetRole { user: user(2), role: RoomRole::Banned }).await;
    assert!(chat.payload(draft).await.is_none());
}

#[tokio::test]
async fn reactions_hide_no_text_and_old_or_deleted_ones_are_skipped() {
    let mut chat = Chat::new(browser()).await;
    let id = chat.post(Target::User(user(2)), Body::text("hello")).await;
    for _ in 0..20 {
        chat.post(Target::User(user(2)), Body::reaction("👍", id)).await;
        assert_eq!(chat.shown(chat.draft(0).await).await["body"], "hello");
    }
    assert_eq!(chat.draft(2000 * LIFETIME.as_secs()).await.1.content, Content::Nothing);
    chat.post(Target::User(user(2)), Body::deletion(id)).await;
    assert_eq!(chat.draft(0).await.1.content, Content::Nothing);
}

#[tokio::test]
async fn an_old_message_from_another_cluster_does_not_hide_a_new_mention() {
    let mut chat = Chat::new(browser()).await;
    for command in links::message_to_remote_user(3) {
        chat.commit(command).await;
    }
    let link = chat.state.read(|r| r.state.links().next().unwrap().clone());
    chat.commit(Command::SetLinkFeatures { cluster: link.cluster, features: LinkFeatures::ROOMS })
        .await;
    let sender = UserId { cluster: link.cluster, number: 1 };
    chat.change(RoomAction::SetRole { user: sender, role: RoomRole::Invited }).await;
    chat.post(IN_OPS, Body::text("@bob new")).await;
    let name = "bob".to_owned();
    let before_the_subscription = Run {
        conversation: OPS,
        first_seq: Seq::FIRST,
        at_ms: 1,
        sender,
        sender_name: name.clone(),
        origin: link.cluster,
        device: device(4),
        group: 0,
        first_number: 1,
        bodies: vec![Body::text("@bob@west old")],
    };
    let join = RoomUpdate::Moved { user: sender, name, joins: true, change: ChangeId([99; 16]) };
    let updates = [join, RoomUpdate::Written(before_the_subscription)];
    let items = updates.map(|update| Export::Room(RoomExport { began_ms: 0, room: OPS, update }));
    let import = Import {
        cluster: link.cluster,
        generation: link.imported.generation,
        first: 1,
        before: link.imported.hash,
        items: items.to_vec(),
    };
    chat.commit(Command::Import(import)).await;

    let (job, notice) = chat.draft(0).await;
    assert_eq!(job.due.only.as_ref().map(Vec::len), Some(2), "both messages mention Bob");
    assert_ne!(notice.content, Content::Nothing);
    assert_eq!(chat.shown((job, notice)).await["body"], "@bob new");
}

#[tokio::test]
async fn without_text_ntfy_learns_no_name_either() {
    let topic = Endpoint { kind: PushKind::Ntfy, url: browser().url, ..Endpoint::default() };
    let mut chat = Chat::new(topic).await;
    for text in ["@bob secret", "[!urgent] @bob secret"] {
        chat.post(IN_OPS, Body::text(text)).await;
        let all = format!("{:?}", chat.payload(chat.draft(0).await).await.unwrap());
        assert!(!["alice", "bob", "ops", "secret"].iter().any(|word| all.contains(word)), "{all}");
    }
}

#[tokio::test]
async fn the_longest_payload_fits_and_only_its_own_receipt_counts() {
    let page = "\\".repeat(limits::ENDPOINT_FIELD_BYTES);
    let mut chat = Chat::new(Endpoint { page, ..browser() }).await;
    chat.post(IN_OPS, Body::text(format!("[!urgent] @bob {}", "\"\"\"é".repeat(500)))).await;
    let (job, notice) = chat.draft(0).await;
    let report = job.report(notice.due.occasion, Status::Shown);
    let shown = chat.shown((job, notice)).await;
    assert_eq!(shown["title"], "URGENT: alice in #ops");
    assert!(shown["body"].as_str().unwrap().starts_with("@bob \""));
    let token = shown["data"]["receipt"].as_str().unwrap().as_bytes();
    assert_eq!(chat.state.read(|r| receipt::verify(&r.state, token)), Some(vec![report]));
    for at in 0..token.len() {
        let mut changed = token.to_vec();
        changed[at] ^= 1;
        assert_eq!(chat.state.read(|r| receipt::verify(&r.state, &changed)), None);
    }
}

#[tokio::test]
async fn a_report_counts_as_recorded_exactly_once_it_is_applied() {
    for status in [Status::Accepted, Status::Shown, Status::Skipped, Status::Rejected(403)] {
        let mut chat = Chat::new(browser()).await;
        chat.post(IN_OPS, Body::text("[!urgent] @bob")).await;
        for _ in ["urgent", "test", "unread"] {
            let (job, _) = chat.draft(0).await;
            let report = job.report(job.due.occasion, status);
            chat.record(vec![report]).await;
            if let Occasion::Urgent { .. } = report.occasion {
                chat.ask(Attribute::TestPush { device: device(2) }).await;
            }
        }
    }
}

#[tokio::test]
async fn a_round_lasts_its_interval_unless_nobody_is_awaited() {
    let mut chat = Chat::new(browser()).await;
    chat.post(IN_OPS, Body::text("[!urgent] @bob")).await;
    let state = chat.state.clone();
    let mut rounds = Rounds::default();
    let begin = Instant::now();
    let mut at = |seconds| {
        let now = begin + Duration::from_secs(seconds);
        state.read(|r| rounds.on_tick(&r.state, Duration::from_secs(120), now))
    };
    assert_eq!([0, 119, 120, 120].map(|seconds| at(seconds).len()), [0, 0, 1, 0]);
    chat.commit(at(900).remove(0)).await;
    assert!(at(901).is_empty(), "missed rounds are not made up for");
    chat.change(RoomAction::SetRole { user: user(2), role: RoomRole::Banned }).await;
    assert_eq!(at(902).len(), 1);
}

#[tokio::test]
async fn one_push_covers_a_storm_even_if_its_message_is_replaced_meanwhile() {
    let mut chat = Chat::new(browser()).await;
    chat.add_webhook().await;
    for id in 1..=20 {
        chat.fire(id).await;
    }
    let draft = chat.draft(0).await;
    chat.fire(21).await;
    let first = chat.deliver(draft).await["body"].to_string();
    assert!(first.contains("(+20 more waiting)") && first.contains("alert 20"), "{first}");
    let last = chat.deliver(chat.draft(0).await).await["body"].to_string();
    assert!(last.contains("alert 21"), "{last}");
    let due = chat.state.read(|r| r.state.due(device(2)));
    assert!(!due.iter().any(|it| matches!(it.occasion, Occasion::Urgent { .. })), "{due:?}");
}

#[tokio::test]
async fn a_deleted_page_is_not_sent_or_else_is_replaced_silently() {
    let mut chat = Chat::new(browser()).await;
    let sent = chat.post(IN_OPS, Body::text("[!urgent] @bob hunter2")).await;
    let unsent = chat.post(IN_OPS, Body::text("[!urgent] @bob hunter3")).await;
    let draft = chat.draft(0).await;
    chat.post(IN_OPS, Body::deletion(unsent)).await;
    assert!(chat.payload(draft).await.is_none());

    let page = chat.deliver(chat.draft(0).await).await;
    // The servers cannot know that no push of the other message was on its way.
    assert_eq!(chat.deliver(chat.draft(0).await).await["silent"], true);
    chat.post(IN_OPS, Body::deletion(sent)).await;
    let replacement = chat.deliver(chat.draft(0).await).await;
    assert_eq!(replacement["tag"], page["tag"]);
    assert_eq!(replacement["silent"], true);
    assert!(!replacement.to_string().contains("hunter"));
}

#[tokio::test]
async fn every_kind_of_drill_push_has_the_code_and_links_have_a_token() {
    let page = "\\".repeat(limits::ENDPOINT_FIELD_BYTES);
    let topic = Endpoint {
        kind: PushKind::Ntfy,
        public_key: Vec::new(),
        auth: Secret::default(),
        ..browser()
    };
    for endpoint in
        [Endpoint { page, ..browser() }, Endpoint { kind: PushKind::Irc, ..browser() }, topic]
    {
        for with_text in [true, false] {
            let mut chat = Chat::new(Endpoint { with_text, ..endpoint.clone() }).await;
            chat.add_webhook().await;
            let drill = Drill {
                id: 1,
                bot: user(3),
                device: device(4),
                room: OPS,
                people: Vec::new(),
                rounds: 1,
            };
            chat.commit(Command::Push(PushCommand::Drill(drill))).await;
            let (job, notice) = chat.draft(0).await;
            let report = job.report(job.due.occasion, Status::Confirmed);
            let token = chat.state.read(|r| receipt::token(&r.state, report)).unwrap();
            let code = chat
                .state
                .read(|r| r.state.drill_code(r.state.open_urgent().next().unwrap(), device(2)));
            let text = match chat.payload((job, notice)).await.unwrap() {
                Payload::Web { plaintext, .. } => String::from_utf8(plaintext).unwrap(),
                Payload::Ntfy(message) => format!("{message:?}"),
            };
            assert!(text.contains(&format!("send: ack {code}")), "{text}");
            assert_eq!(text.contains(&token), endpoint.kind != PushKind::Irc, "{text}");
            chat.record(vec![report]).await;
        }
    }
}

#[tokio::test]
async fn the_page_for_a_long_alert_quotes_its_text() {
    let mut chat = Chat::new(browser()).await;
    chat.add_webhook().await;
    chat.fire_with(1, format!("{:.<width$}", "DiskFull", width = limits::BODY_BYTES)).await;
    let body = chat.deliver(chat.draft(0).await).await["body"].to_string();
    assert!(body.contains("DiskFull"), "{body}");
}

#[tokio::test]
async fn an_invitation_names_its_inviter_unless_the_subscription_wants_no_names() {
    for (with_text, title, body) in
        [(true, "#ops", "alice invited you."), (false, "rustchat", "You are invited to a room.")]
    {
        let mut chat = Chat::new(Endpoint { with_text, ..browser() }).await;
        chat.change(RoomAction::SetRole { user: user(2), role: RoomRole::None }).await;
        let by = Requester::User { user: user(1), by: SessionRef { device: device(1), epoch: 1 } };
        let action = RoomAction::SetRole { user: user(2), role: RoomRole::Invited };
        let change = ChangeId([0xaa; 16]);
        chat.commit(Command::ChangeRoom(ChangeRoom { by, change, room: OPS, action })).await;
        let draft = chat.draft(0).await;
        let shown = chat.deliver(draft).await;
        assert_eq!((shown["title"].as_str(), shown["body"].as_str()), (Some(title), Some(body)));
        assert_eq!(chat.state.read(|r| r.state.due(device(2))), []);
    }
}

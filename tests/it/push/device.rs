//! A user's connection to one server. It reads no message unless it is told to.

use super::SOON;
use crate::harness::{Cluster, Person, Raw, wait_until};
use rustchat_chat::command::{Attribute, RoomAction, Target};
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{ConversationId, DeviceId, Seq, UserId};
use rustchat_chat::push::Endpoint;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::RoomRole;
use rustchat_wire::message::{ClientFeatures, PushInfo, Reply, Request, SubscriptionInfo};

pub struct Device {
    pub raw: Raw,
    sent: u64,
}

impl Device {
    /// With the password that [`Cluster::person`] gives this name.
    #[track_caller]
    pub fn register(cluster: &Cluster, node_id: u32, name: &str) -> Self {
        Self::register_with(cluster, node_id, name, Self::features())
    }

    /// Like [`Self::register`], but the device also receives details and warnings.
    #[track_caller]
    pub fn register_with_details(cluster: &Cluster, node_id: u32, name: &str) -> Self {
        let features = Self::features() | ClientFeatures::DETAILS | ClientFeatures::WARNINGS;
        Self::register_with(cluster, node_id, name, features)
    }

    fn features() -> ClientFeatures {
        ClientFeatures::ROOMS | ClientFeatures::PUSH
    }

    #[track_caller]
    fn register_with(
        cluster: &Cluster,
        node_id: u32,
        name: &str,
        features: ClientFeatures,
    ) -> Self {
        Self::connect(cluster, node_id, features, |raw| {
            raw.register(name, &format!("the password of {name}"))
        })
    }

    #[track_caller]
    pub fn log_in(cluster: &Cluster, node_id: u32, person: &Person) -> Self {
        let password = std::fs::read_to_string(person.home().join("password")).unwrap();
        Self::connect(cluster, node_id, Self::features(), |raw| {
            raw.login(&person.name, password.trim_end())
        })
    }

    #[track_caller]
    fn connect(
        cluster: &Cluster,
        node_id: u32,
        features: ClientFeatures,
        log_in: impl FnOnce(&mut Raw),
    ) -> Self {
        let mut raw =
            Raw::connect_with(cluster.address(node_id), DeviceId(rand::random()), features);
        raw.accepts_all_replies = features != Self::features();
        log_in(&mut raw);
        raw.resume(Vec::new());
        Self { raw, sent: 0 }
    }

    pub fn request(&mut self, request: &Request) -> Result<(), Refusal> {
        self.raw.send(request);
        self.raw.until("the answer", |reply| match reply {
            Reply::Done { .. } => Some(Ok(())),
            Reply::RequestRefused { refusal, .. } => Some(Err(refusal)),
            _ => None,
        })
    }

    pub fn set(&mut self, attribute: Attribute) -> Result<(), Refusal> {
        self.request(&Request::SetAttribute { request: 1, attribute })
    }

    pub fn subscribe(&mut self, endpoint: &Endpoint) -> Result<(), Refusal> {
        self.set(Attribute::Subscribe(endpoint.clone()))
    }

    #[track_caller]
    pub fn push_info(&mut self) -> PushInfo {
        match self.raw.ask(&Request::PushInfo { request: 1 }) {
            Ok(Reply::PushInfo(info)) => info,
            other => panic!("{other:?}"),
        }
    }

    #[track_caller]
    pub fn wait_for_subscriptions(&mut self, are_expected: impl Fn(&[SubscriptionInfo]) -> bool) {
        wait_until(SOON, "the user's subscriptions are as expected", || {
            are_expected(&self.push_info().subscriptions).then_some(())
        });
    }

    #[track_caller]
    pub fn change(&mut self, room: ConversationId, action: RoomAction) {
        self.request(&Request::ChangeRoom { request: 1, room, action }).unwrap();
    }

    /// Creates a room, which these users join.
    #[track_caller]
    pub fn create(&mut self, name: &str, members: &mut [&mut Self]) -> ConversationId {
        let action =
            RoomAction::Create { name: name.to_owned(), topic: String::new(), private: false };
        self.change(ConversationId::default(), action);
        let room = crate::rooms::find(&mut self.raw, name);
        members.iter_mut().for_each(|member| member.join(room));
        room
    }

    #[track_caller]
    pub fn join(&mut self, room: ConversationId) {
        self.change(room, RoomAction::SetRole { user: UserId::default(), role: RoomRole::Member });
    }

    #[track_caller]
    pub fn tell(&mut self, other: &Self, text: &str) -> (ConversationId, Seq) {
        self.send(Target::User(other.raw.user), text)
    }

    #[track_caller]
    pub fn say(&mut self, room: ConversationId, text: &str) -> Seq {
        self.send(Target::Conversation(room), text).1
    }

    #[track_caller]
    fn send(&mut self, to: Target, text: &str) -> (ConversationId, Seq) {
        self.sent += 1;
        self.raw.say(to, self.sent, &[text]);
        match self.raw.ack(self.sent).outcomes.pop().unwrap().outcome {
            Outcome::Committed { conversation, first_seq, .. } => (conversation, first_seq),
            other => panic!("{text:?}: {other:?}"),
        }
    }
}

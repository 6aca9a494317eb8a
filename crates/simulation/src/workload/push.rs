//! Subscriptions, urgent messages and the answers to them.

use super::arguments::{anybody, name_at, text};
use super::user::{User, by_id};
use crate::chance::{one_in, pick};
use crate::model::{Destination, Message, Topic};
use crate::observer::message_id;
use crate::plan::PushOp;
use crate::push_service::endpoint;
use rustchat_chat::command::Attribute;
use rustchat_chat::ids::{ConversationId, DeviceId, Seq};
use rustchat_chat::messages::Body;
use rustchat_chat::push::Urgency;
use rustchat_client_core::ClientError;

impl User {
    /// `None` if there is nothing to do it to.
    pub(super) async fn on_push(&self, op: PushOp) -> Option<Result<(), ClientError>> {
        let attribute = match op {
            PushOp::Subscribe => {
                let mut model = self.world.model.borrow_mut();
                let mut all = model.at(self.reader.site).push.subscriptions.values();
                // A new subscription is owed nothing, so most should last.
                if all.any(|it| it.device == self.client.device().0 && it.ended.is_none())
                    && !one_in(20)
                {
                    return None;
                }
                Attribute::Subscribe(endpoint(Topic(model.next_number()), !one_in(4)))
            }
            PushOp::Unsubscribe => Attribute::Unsubscribe { device: self.subscribed_device()? },
            PushOp::Test => Attribute::TestPush { device: self.subscribed_device()? },
            PushOp::Acknowledge | PushOp::CallOff => {
                let message = self.urgent_message(op)?;
                let conversation = ConversationId(message.conversation);
                let seq = Seq(message.seq);
                match op {
                    PushOp::CallOff => Attribute::EndUrgent { conversation, seq },
                    _ => Attribute::Acknowledge { conversation, seq },
                }
            }
            PushOp::Urgent => return Some(self.write_urgent().await),
            PushOp::Reply | PushOp::React | PushOp::WriteAck | PushOp::Delete => {
                return Some(self.refer_to_urgent(op, self.urgent_message(op)?).await);
            }
        };
        note!("{} sets {attribute:?}", self.device.label());
        Some(self.client.set_attribute(attribute).await)
    }

    /// Mostly one of the user's own.
    fn subscribed_device(&self) -> Option<DeviceId> {
        let model = self.world.model.borrow();
        let all = model.at(self.reader.site).push.subscriptions.values();
        pick(all.filter(|it| it.person == self.device.person || one_in(8)))
            .map(|it| DeviceId(it.device))
    }

    /// Mostly an open one to which the user may do this.
    fn urgent_message(&self, op: PushOp) -> Option<Message> {
        let person = self.device.person;
        let model = self.world.model.borrow();
        let is_any = one_in(8);
        let calls = model.at(self.reader.site).push.calls.all.values().filter(|call| {
            let is_theirs = match op {
                PushOp::CallOff | PushOp::Delete => call.message.sender == Some(person),
                _ => call.recipients.contains_key(&person),
            };
            is_any || (is_theirs && call.record.is_open)
        });
        pick(calls).map(|call| call.message.clone())
    }

    async fn write_urgent(&self) -> Result<(), ClientError> {
        let site = self.reader.site;
        let (to, destination) = self.recipient();
        let token = self.token(destination);
        let name = name_at(self.world, site, anybody(self.world, site));
        let name = if one_in(2) { "all" } else { &name };
        let text = Urgency::Urgent.mark(&format!("@{name} {}", text(self.world, site, token)));
        note!("{} writes the urgent {token} to {to:?}", self.device.label());
        self.client.write(to, Body::text(text).with_must_page(one_in(2))).await?;
        self.device.unsent.borrow_mut().insert(token);
        Ok(())
    }

    async fn refer_to_urgent(&self, op: PushOp, message: Message) -> Result<(), ClientError> {
        let token = self.token(Destination::Conversation(message.conversation));
        let id = message_id(message.id);
        let body = match op {
            PushOp::Reply => Body::reply(text(self.world, self.reader.site, token), id),
            PushOp::React => Body::reaction(token.to_string(), id),
            PushOp::WriteAck => Body::text("ack"),
            _ => Body::deletion(id),
        };
        note!("{}: {op:?} {token} of {message:?}", self.device.label());
        self.client.write(by_id(message.conversation), body).await.map(drop)
    }
}

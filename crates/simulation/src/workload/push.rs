//! Subscriptions, urgent messages and the answers to them.

use super::arguments::{TEAM, anybody, name_at, some_names, text};
use super::user::{User, by_id};
use crate::chance::{in_range, one_in, pick};
use crate::model::{Destination, Page, Source, Token, Topic, WRONG_CODE};
use crate::observer::message_id;
use crate::plan::PushOp;
use crate::push_service::endpoint;
use crate::trace;
use rustchat_chat::command::Attribute;
use rustchat_chat::ids::{ConversationId, DeviceId, Seq};
use rustchat_chat::messages::Body;
use rustchat_chat::push::Urgency;
use rustchat_chat::refusal::Refusal;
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
            PushOp::Mute => Attribute::Mute {
                conversation: ConversationId(self.message(|_| true)?.conversation),
                until_ms: self.end_of_quiet(),
            },
            PushOp::Away => Attribute::AwayUntil { until_ms: self.end_of_quiet() },
            PushOp::ChangeShift => Attribute::TeamMembers {
                team: TEAM.to_owned(),
                members: some_names(self.world, self.reader.site),
            },
            PushOp::ConfirmDrill => return self.confirm_drill().await,
            PushOp::Acknowledge | PushOp::Take | PushOp::CallOff => {
                let message = self.urgent_message(op)?.message;
                let conversation = ConversationId(message.conversation);
                let seq = Seq(message.seq);
                match op {
                    PushOp::CallOff => Attribute::EndUrgent { conversation, seq },
                    PushOp::Take => Attribute::Take { conversation, seq },
                    _ => Attribute::Acknowledge { conversation, seq },
                }
            }
            PushOp::Urgent => return Some(self.write_urgent().await),
            PushOp::Reply
            | PushOp::React
            | PushOp::WriteAck
            | PushOp::EditRecipients
            | PushOp::Delete => {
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

    /// A log time in the near future, or sometimes in the past.
    fn end_of_quiet(&self) -> u64 {
        let now_ms = self.world.model.borrow().at(self.reader.site).push.now_ms;
        if one_in(4) { 1 } else { now_ms + in_range(1000..20_000) }
    }

    /// Sends the code from the last drill that has reached this device, or a wrong code.
    async fn confirm_drill(&self) -> Option<Result<(), ClientError>> {
        let site = self.reader.site;
        let (topic, (place, code)) = {
            let mut model = self.world.model.borrow_mut();
            let (history, arrivals) = model.with_arrivals(site);
            let (topic, _) = history
                .push
                .subscriptions
                .iter()
                .rfind(|(_, it)| it.device == self.client.device().0)?;
            (*topic, arrivals.drill_codes(history, *topic).last()?)
        };
        let code = if one_in(4) { WRONG_CODE } else { code };
        note!("{} sends the code {code} for the drill {place:?}", self.device.label());
        if one_in(3) {
            let to = by_id(self.message(|_| true)?.conversation);
            return Some(self.client.write(to, Body::text(format!("ack {code}"))).await.map(drop));
        }
        let result = self.client.set_attribute(Attribute::ConfirmDrill { code }).await;
        if self.reader.is_outdated() {
            return None;
        }
        let model = self.world.model.borrow();
        let push = &model.at(site).push;
        let drill = &push.pages.all.get(&place)?.record;
        let subscription = &push.subscriptions[&topic];
        if result.is_ok() {
            let has_passed = code != WRONG_CODE && drill.proven.contains(&self.device.person);
            ensure!(has_passed, "the code {code} is accepted, and the drill is {drill:?}");
            trace::record_event("drill:Confirmed");
        } else if result == Err(ClientError::Refused(Refusal::WrongDrillCode)) {
            let is_outdated =
                !drill.is_open || subscription.ended.is_some() || subscription.is_renewed;
            ensure!(code == WRONG_CODE || is_outdated, "the code of {place:?} is rejected");
        }
        Some(result)
    }

    /// Mostly an open one to which the user may do this.
    fn urgent_message(&self, op: PushOp) -> Option<Page> {
        let person = self.device.person;
        let model = self.world.model.borrow();
        let is_any = one_in(8);
        let pages = model.at(self.reader.site).push.pages.all.values().filter(|page| {
            let is_own = page.message.sender == Some(person);
            let is_theirs = match op {
                PushOp::CallOff | PushOp::Delete => is_own || page.source == Source::Webhook,
                PushOp::EditRecipients => is_own,
                _ => page.recipients.contains_key(&person),
            };
            is_any || (is_theirs && page.record.is_open)
        });
        let recent = if one_in(2) { 3 } else { usize::MAX };
        pick(pages.rev().take(recent)).cloned()
    }

    fn urgent_text(&self, token: Token) -> String {
        let site = self.reader.site;
        let name = name_at(self.world, site, anybody(self.world, site));
        let name = pick(["all", "all", &name, &name, TEAM]).unwrap();
        Urgency::Urgent.mark(&format!("@{name} {}", text(self.world, site, token)))
    }

    async fn write_urgent(&self) -> Result<(), ClientError> {
        let (to, destination) = self.recipient();
        let token = self.token(destination);
        let text = self.urgent_text(token);
        note!("{} writes the urgent {token} to {to:?}", self.device.label());
        self.client.write(to, Body::text(text).with_must_page(one_in(2))).await?;
        self.device.unsent.borrow_mut().insert(token);
        Ok(())
    }

    async fn refer_to_urgent(&self, op: PushOp, page: Page) -> Result<(), ClientError> {
        let Page { message, record, .. } = page;
        let token = self.token(Destination::Conversation(message.conversation));
        let id = message_id(message.id);
        let body = match op {
            PushOp::Reply => Body::reply(text(self.world, self.reader.site, token), id),
            PushOp::React => Body::reaction(token.to_string(), id),
            PushOp::WriteAck => {
                let name = if one_in(2) { format!("{}: ", record.sender) } else { String::new() };
                Body::text(name + pick(["ack", "ack", "ack", "ack all", "take"]).unwrap())
            }
            PushOp::EditRecipients => Body::edit(self.urgent_text(token), id),
            _ => Body::deletion(id),
        };
        note!("{}: {op:?} {token} of {message:?}", self.device.label());
        self.client.write(by_id(message.conversation), body).await.map(drop)
    }
}

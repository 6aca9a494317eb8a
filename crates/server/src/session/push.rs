//! A session's requests about push. Settings differ between servers, so apply cannot check them.

use super::{Session, SessionContext};
use crate::push::public_key;
use rustchat_chat::command::Attribute;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::UserId;
use rustchat_chat::push::Subscription;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::Device;
use rustchat_chat::state::State;
use rustchat_net::push::Host;
use rustchat_wire::message::{
    PushInfo, PushState, Reply, SubscriptionInfo, TeamInfo, is_request_number,
};

fn describe((device, subscription): (&Device, &Subscription)) -> SubscriptionInfo {
    let endpoint = &subscription.endpoint;
    SubscriptionInfo {
        device: device.id,
        kind: endpoint.kind,
        host: Host::of(&endpoint.url.0).map(|host| host.to_string()).unwrap_or_default(),
        with_text: endpoint.with_text,
        since_ms: subscription.since_ms,
        test_ms: subscription.test_ms,
        accepted_ms: subscription.accepted_ms,
        shown_ms: subscription.shown_ms,
        rejection: subscription.rejection,
    }
}

impl SessionContext {
    /// The public VAPID key, if this server offers push.
    pub(crate) fn push_key(&self, state: &State) -> Option<Vec<u8>> {
        if self.push.is_on { public_key(state) } else { None }
    }

    fn push_info(&self, state: &State, user: UserId, request: u32) -> Result<PushInfo, Refusal> {
        let subscriptions = state.subscriptions_of(user).map(describe).collect();
        let teams = TeamInfo::all(state, user);
        if !self.push.is_on {
            return Ok(PushInfo { request, subscriptions, teams, ..PushInfo::default() });
        }
        Ok(PushInfo {
            request,
            state: if state.meta().push.is_paused { PushState::Paused } else { PushState::On },
            // The key is on its way into the log, so the client should ask again.
            key: public_key(state).ok_or(Refusal::Overloaded)?,
            subscriptions,
            hosts: self.push.hosts.entries(),
            teams,
        })
    }
}

impl Session {
    pub(super) fn on_push_info(&mut self, user: UserId, request: u32) {
        if !is_request_number(request) {
            return self.reject("request numbers start at 1");
        }
        let context = &self.context;
        let read = |()| context.state.read(|r| context.push_info(&r.state, user, request));
        match context.state.require(Feature::Push).and_then(read) {
            Ok(info) => self.send(Reply::PushInfo(info)),
            Err(refusal) => self.refuse(request, refusal, ""),
        }
    }

    /// Refuses to subscribe or test an endpoint to which this server would not post.
    pub(super) fn check_push(&self, user: UserId, attribute: &Attribute) -> Result<(), Refusal> {
        let config = &self.context.push;
        match attribute {
            Attribute::Subscribe(endpoint) => config.check(endpoint),
            Attribute::TestPush { .. } if !config.is_on => Err(Refusal::PushOff),
            Attribute::TestPush { device } => self.context.state.read(|r| {
                let own = r.state.subscriptions_of(user).find(|(row, _)| row.id == *device);
                own.map_or(Ok(()), |(_, subscription)| config.check(&subscription.endpoint))
            }),
            _ => Ok(()),
        }
    }
}

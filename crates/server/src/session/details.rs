//! Sends a client the details of its conversations.
//!
//! Each receipt and answer of an urgent message changes the details of every member. So only what
//! concerns the user is sent at once, and the progress of other recipients is collected first.

use super::Session;
use super::subscriptions::UrgentFeed;
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::state::State;
use rustchat_wire::message::{ClientFeatures, Details, Reply};
use std::time::Duration;
use tokio::time::Instant;

/// Longer lists are sent less often, which keeps a client's traffic near 2 KB/s.
const DELAY_PER_RECIPIENT: Duration = Duration::from_millis(20);
const LONGEST_DELAY: Duration = Duration::from_secs(5);

fn own_part(state: &State, user: UserId, id: ConversationId) -> Details {
    Details::of(state, user, id).with_own_urgent(state, user)
}

impl Session {
    pub(super) fn on_details_changed(&mut self, id: ConversationId, now: Instant) {
        if let Some(own) = self.phase.account()
            && let Some(feed) = self.feeds.urgent.get_mut(&id)
            && feed.own_part == self.context.state.read(|r| own_part(&r.state, own.user, id))
        {
            feed.due.get_or_insert(now + feed.delay);
        } else {
            self.send_details(id);
        }
    }

    pub(super) fn details_tick(&self) -> Option<Instant> {
        self.feeds.urgent.values().filter_map(|feed| feed.due).min()
    }

    pub(super) fn send_due_details(&mut self, now: Instant) {
        let due = self.feeds.urgent.iter().filter(|(_, feed)| feed.due.is_some_and(|at| now >= at));
        for id in due.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.send_details(id);
        }
    }

    pub(super) fn send_details(&mut self, id: ConversationId) {
        self.feeds.urgent.remove(&id);
        let knows_urgent = self.knows(ClientFeatures::PUSH);
        let Some(own) = self.phase.account() else { return };
        let Some(detailed) = &mut self.feeds.detailed else { return };
        let details = self.context.state.read(|r| {
            let mut details = Details::of(&r.state, own.user, id);
            if knows_urgent {
                details = details.with_urgent(&r.state, own.user);
            }
            if !details.urgent.is_empty() {
                let recipients = details.urgent.iter().flat_map(|urgent| &urgent.recipients);
                let delay = LONGEST_DELAY.min(recipients.map(|_| DELAY_PER_RECIPIENT).sum());
                let own_part = own_part(&r.state, own.user, id);
                self.feeds.urgent.insert(id, UrgentFeed { own_part, delay, due: None });
            }
            details
        });
        if !details.is_empty() {
            detailed.insert(id);
        } else if !detailed.remove(&id) {
            return;
        }
        self.send(Reply::Details(details));
    }
}

//! Connects a translator and a session, sans-IO. The session produces only while the translator has
//! capacity, so a slow IRC client falls behind and is served from the store like any other.

use crate::hub::{Mailbox, SessionEvent};
use crate::presence::Presence;
use crate::session::{Output, QueryResult, Session, SessionContext};
use rustchat_chat::event::Event;
use rustchat_chat::ids::{LogIndex, UserId};
use rustchat_chat::state::State;
use rustchat_irc::{Action, OnlineCounts, Translator, View};
use rustchat_wire::client::decode_reply;
use rustchat_wire::message::Request;
use std::collections::BTreeSet;
use std::sync::Arc;
use tokio::time::Instant;

pub(crate) struct Bridge {
    pub translator: Translator,
    pub session: Session,
    context: Arc<SessionContext>,
    /// The session knows of all its messages up to this log index.
    scanned_upto: LogIndex,
    /// The mailbox gets the changes of all users.
    watches_people: bool,
}

impl Bridge {
    pub(crate) const fn new(
        translator: Translator,
        session: Session,
        context: Arc<SessionContext>,
    ) -> Self {
        Self { translator, session, context, scanned_upto: LogIndex::ZERO, watches_people: false }
    }

    /// Does one piece of work, after which the translator's actions and the session's outputs must
    /// be executed. Returns false if there is none.
    pub(crate) fn advance(&mut self, mailbox: &mut Mailbox, now: Instant, now_ms: u64) -> bool {
        if self.translator.is_closed() {
            return false;
        }
        if self.check_ended(mailbox) {
            return true;
        }
        if self.session.next_tick().is_some_and(|at| now >= at) {
            self.session.on_tick(now);
        }
        if self.translator.watches_people() && !std::mem::replace(&mut self.watches_people, true) {
            mailbox.watch_people();
        }
        if self.session.is_logged_in() {
            mailbox.watch_renames();
        }
        let presence = &self.context.presence;
        let is_online =
            &|user: UserId| presence.look_up([user].into_iter()).get(&user) == Some(&true);
        let translated = self.context.state.read(|r| {
            let state = &r.state;
            let applied = r.applied;
            let count_online = &|| count_online(presence, state);
            let push_key = &|| self.context.push_key(state);
            let now = now.into_std();
            self.translator.advance(View {
                state,
                applied,
                is_online,
                count_online,
                push_key,
                now,
                now_ms,
            })
        });
        translated || (self.translator.has_capacity() && self.advance_session(mailbox, now))
    }

    /// Ends the session if its device was revoked or has connected again. Returns whether it was.
    fn check_ended(&mut self, mailbox: &Mailbox) -> bool {
        let Some(why) = mailbox.ending() else { return false };
        self.session.on_ending(why);
        true
    }

    fn advance_session(&mut self, mailbox: &mut Mailbox, now: Instant) -> bool {
        // A `PONG` follows every message whose sender has got its echo from this server.
        if self.translator.is_settling() {
            mailbox.wait_for_publish();
        }
        // Renames go first, because later messages are written with the new nicks.
        if let Some(rename) = mailbox.take_rename() {
            self.translator.on_rename(rename);
            return true;
        }
        // Check the flag first: an empty mailbox then means that nothing up to `scanned_upto` was
        // dropped.
        if mailbox.take_behind() {
            self.record_scan();
            self.translator.on_behind();
            self.translator.on_details_changed();
            self.session.on_behind(now);
        } else if let Some(delivery) = mailbox.try_next() {
            // Events after the end of this session are not for it.
            if self.check_ended(mailbox) {
                return true;
            }
            self.scanned_upto = self.scanned_upto.max(delivery.index);
            for event in &delivery.events {
                match *event {
                    SessionEvent::Event(Event::ReadTime { conversation, .. }) => {
                        self.translator.on_marker(conversation);
                    }
                    SessionEvent::Event(Event::ProfileChanged { user, text }) => {
                        self.translator.on_profile(user, text);
                    }
                    SessionEvent::Event(Event::DetailsChanged { .. }) => {
                        self.translator.on_details_changed();
                    }
                    SessionEvent::Event(Event::PersonChanged { .. }) => {
                        self.translator.check_monitored();
                    }
                    _ => {}
                }
            }
            self.session.on_events(delivery, now);
        } else if let Some(mut updates) = mailbox.take_presence() {
            // Not through the session, which would hold them back for up to a second.
            self.translator.on_presence(std::mem::take(&mut updates.users).into_keys().collect());
            self.session.on_presence(updates, now);
        } else if !self.session.advance(now) {
            if self.session.is_caught_up() {
                return self.translator.on_caught_up(self.scanned_upto, now.into_std());
            }
            return self.session.has_pushed_reachable() && self.translator.on_idle(now.into_std());
        }
        true
    }

    /// Notes that the session is about to look up all its conversations in the state.
    fn record_scan(&mut self) {
        self.scanned_upto = self.context.state.read(|r| r.applied);
    }

    /// Handles the answer to a query of the session.
    pub(crate) fn on_answer(&mut self, answer: QueryResult, now: Instant) {
        // The check of a password includes a quorum read, so the state has all earlier logins now.
        let is_repeated = matches!(answer, QueryResult::Verified(Ok(Some(_))))
            && self.context.state.read(|r| self.translator.avoid_taken_device(&r.state));
        if !is_repeated {
            self.session.on_answer(answer, now);
        }
    }

    /// Executes an action that is for the session, and returns any other.
    pub(crate) fn on_action(&mut self, action: Action, now: Instant) -> Option<Action> {
        match action {
            Action::Send(message) => {
                if matches!(message, Request::Resume { .. }) {
                    self.record_scan();
                }
                self.session.on_frame(message, now);
            }
            other => return Some(other),
        }
        None
    }

    /// Executes an output of the session that concerns the connection.
    pub(crate) fn on_output(&mut self, output: Output) {
        match output {
            Output::Send(message) => self.translator.on_message(message),
            Output::Encoded(payload) => match decode_reply(payload) {
                Ok(message) => self.translator.on_message(message),
                Err(error) => {
                    tracing::error!(%error, "a message for an IRC client cannot be read");
                    self.translator.close("this server cannot read its store now");
                }
            },
            Output::Close => self.translator.close("the session has ended"),
            _ => {}
        }
    }
}

/// Leaves out the users of linked clusters, whom only their contacts may see.
fn count_online(presence: &Presence, state: &State) -> OnlineCounts {
    let (here, everywhere) = presence.online_users();
    let count = |users: BTreeSet<UserId>| users.iter().filter(|id| state.is_local(**id)).count();
    OnlineCounts { here: count(here), everywhere: count(everywhere) }
}

//! Session after the login: handles messages, outcomes and markers from the server.

use super::inbox::StartSeqs;
use super::requests::Reply;
use super::sends::Settled;
use super::session::{Output, Phase, Session, UnplacedMessages};
use super::{ClientError, ClientEvent, Connection};
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{Group, LogIndex, MessageId, Seq};
use rustchat_chat::messages::Run;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::MarkerPair;
use rustchat_wire::message::{
    Ack, ConversationInfo, MarkEntry, OutcomeRun, Ready, RoomInfo, ServerMsg, WARNING,
};

impl Session {
    pub(super) fn on_live_message(&mut self, now: u64, message: ServerMsg) {
        match message {
            ServerMsg::Conversations(infos) => {
                infos.into_iter().for_each(|info| self.on_conversation(now, info));
            }
            ServerMsg::Ready(ready) => self.on_ready(now, ready),
            ServerMsg::Push { runs, index } => {
                let index = LogIndex(index);
                self.index = self.index.max(index);
                if self.inbox.is_for_screen() {
                    self.log_entries.on_push(&runs, index);
                }
                self.on_runs(now, runs);
            }
            ServerMsg::Ack(ack) => self.on_ack(now, &ack),
            ServerMsg::Marked(marks) => marks.into_iter().for_each(|mark| self.on_marked(mark)),
            ServerMsg::Presence(update) => self.presence.on_update(now, update),
            ServerMsg::Busy { retry_after_ms } => {
                self.sends.busy(now, u64::from(retry_after_ms));
            }
            ServerMsg::Refused { request: 0, refusal, .. } if self.is_read_only => {
                self.on_unreadable(refusal);
            }
            // This device was revoked. It must not log in again by itself, even if it has the
            // password.
            ServerMsg::Refused { request: 0, refusal: Refusal::UnknownDevice, .. } => {
                self.identity.token = None;
                self.out.push_back(Output::Token(None));
                self.fail(ClientError::Refused(Refusal::UnknownDevice));
            }
            // Applies to the whole connection; the text gives the reason.
            ServerMsg::Refused { request: 0, refusal, text } => {
                let why = if text.is_empty() { refusal.to_string() } else { text };
                self.close(None, why);
            }
            ServerMsg::Refused { request: WARNING, text, .. } => self.warnings.push(text),
            message @ (ServerMsg::Found { .. }
            | ServerMsg::History { .. }
            | ServerMsg::Devices { .. }
            | ServerMsg::IrcAccess { .. }
            | ServerMsg::Done { .. }
            | ServerMsg::Certified { .. }
            | ServerMsg::RoomList { .. }
            | ServerMsg::MemberList { .. }
            | ServerMsg::Matches(_)
            | ServerMsg::Searched { .. }
            | ServerMsg::Refused { .. }) => self.on_answer(now, message),
            _ => {}
        }
    }

    fn on_ready(&mut self, now: u64, ready: Ready) {
        if self.phase == Phase::Live {
            return;
        }
        let again = self.cluster_to_save.is_some();
        // A read-only server may be behind, so its send numbers mean nothing.
        if !self.is_read_only && !self.begin_sending(now, &ready) {
            return;
        }
        let index =
            ready.cursor.positions.iter().filter(|p| p.group == 0).map(|p| p.log_index()).max();
        self.index = self.index.max(index.unwrap_or_default());
        self.phase = Phase::Live;
        if !std::mem::replace(&mut self.was_live, true) || again {
            self.out.push_back(Output::Begins(self.inbox.positions()));
        }
        self.redirects = 0;
        if let Some(feeds) = &mut self.feeds {
            feeds.ready((self.cluster, self.generation), self.features);
        }
        self.inbox.ready(now);
        self.marks.ready();
        self.event(ClientEvent::Connection(Connection::Ready {
            server: self.server.clone(),
            seat: self.node_id.0,
            cluster: self.cluster_name.clone(),
            user: self.user,
            via: self.via.clone(),
        }));
    }

    /// Compares the device's messages with those of the server. Returns true if the session can
    /// continue.
    fn begin_sending(&mut self, now: u64, ready: &Ready) -> bool {
        let group = |sends: &[(Group, u64)]| sends.iter().find(|s| s.0 == 0).map_or(0, |s| s.1);
        let last = group(&ready.sends);
        if last < self.sends.acked() && !self.on_lost_sends() {
            return false;
        }
        if let Some(known) = self.cluster_to_save.take() {
            self.restored = None;
            self.out.push_back(Output::ForgetHad);
            self.out.push_back(Output::Known(known));
        }
        self.out.push_back(Output::Settle(last));
        let outcomes = std::mem::take(&mut self.room_outcomes);
        self.out.push_back(Output::Unplaced(UnplacedMessages { outcomes, is_complete: true }));
        self.sends.ready(now, last, ready.window, ready.window_bytes);
        true
    }

    /// Handles a cluster that has lost messages of this device after acknowledging them. Returns
    /// true if the session can continue.
    fn on_lost_sends(&mut self) -> bool {
        match self.restored {
            // Nothing explains the loss, so the outbox reports an error.
            None => true,
            Some(_) if self.was_live => {
                let text = "the cluster was restored to an earlier state, without some messages \
                            that were shown here as sent: start this program again";
                self.on_lost();
                self.out.push_back(Output::Failed(ClientError::State(text.to_owned())));
                false
            }
            // Other clusters may have the lost messages under this device's send numbers, so they
            // must not be used again.
            Some(_) => {
                self.on_lost();
                self.out.push_back(Output::RenewKeeping);
                false
            }
        }
    }

    fn on_conversation(&mut self, now: u64, info: ConversationInfo) {
        if let Some(room) = info.room.clone() {
            return self.on_room(now, info, &room);
        }
        let own = info.members.iter().find(|m| m.user == self.user);
        let markers = own.map_or_else(MarkerPair::default, |member| MarkerPair {
            delivered: member.delivered_seq(),
            read: member.read_seq(),
        });
        let id = info.id;
        let last = info.newest_seq();
        self.marks.learn(id, markers);
        self.event(ClientEvent::Conversation(info));
        self.inbox.known(now, id, StartSeqs::after(markers.read), last);
    }

    fn on_room(&mut self, now: u64, info: ConversationInfo, room: &RoomInfo) {
        let id = info.id;
        let last = info.newest_seq();
        self.event(ClientEvent::Conversation(info));
        if !room.role.is_present() {
            self.inbox.forget(id);
            self.marks.forget(id);
            return;
        }
        let read = Seq(room.read);
        self.marks.learn(id, MarkerPair { delivered: read, read });
        // The server pushes only the last unread messages. The screen loads the others on demand.
        let unread = if self.inbox.is_for_screen() { Seq(room.pushed_from) } else { read.next() };
        let begin = StartSeqs { unread, new: Seq(room.since), visible: Seq(room.visible_from) };
        self.inbox.known(now, id, begin, last);
    }

    fn on_marked(&mut self, mark: MarkEntry) {
        if mark.user == Some(self.user) {
            let markers = MarkerPair { delivered: mark.delivered_seq(), read: mark.read_seq() };
            self.marks.learn(mark.conversation, markers);
        }
        self.event(ClientEvent::Marked(mark));
    }

    fn on_ack(&mut self, now: u64, ack: &Ack) {
        self.index = self.index.max(ack.log_index());
        if self.inbox.is_for_screen() {
            self.log_entries.on_ack(ack);
        }
        let acked = self.sends.acked();
        // Finds the final outcomes of accepted messages, and repeated ones. Includes messages that
        // still wait, because they may lie within a range of refused ones.
        let is_late = |run: &&OutcomeRun| run.first_number <= acked;
        let outcomes: Vec<OutcomeRun> = ack.outcomes.iter().filter(is_late).copied().collect();
        if outcomes.iter().any(|run| !matches!(run.outcome, Outcome::Accepted { .. })) {
            self.out.push_back(Output::Unplaced(UnplacedMessages { outcomes, is_complete: false }));
        }
        let settled = self.sends.ack(now, ack);
        self.on_settled(now, settled);
    }

    /// Handles outcomes of the device's messages. Committed messages are added to their
    /// conversation.
    fn on_settled(&mut self, now: u64, settled: Vec<Settled>) {
        if settled.is_empty() {
            return;
        }
        for one in settled {
            let mut run = match one {
                Settled::Refused(number, refusal) => {
                    self.out.push_back(Output::Refused(number, refusal));
                    self.event(ClientEvent::Refused { number, refusal });
                    continue;
                }
                Settled::Accepted { first_number, count, conversation, at_ms } => {
                    let origin = self.cluster;
                    let device = self.identity.device;
                    let id = MessageId { origin, device, group: 0, number: first_number };
                    self.out.push_back(Output::Accepted(first_number, count));
                    let first_seq = 0;
                    self.event(ClientEvent::Committed {
                        first_number,
                        count,
                        id,
                        conversation,
                        first_seq,
                        at_ms,
                    });
                    continue;
                }
                Settled::Committed(run) => run,
            };
            run.sender = self.user;
            run.origin = self.cluster;
            run.device = self.identity.device;
            self.event(ClientEvent::Committed {
                first_number: run.first_number,
                count: run.count(),
                id: run.id(0),
                conversation: run.conversation,
                first_seq: run.first_seq,
                at_ms: run.at_ms,
            });
            self.insert(now, run);
        }
        self.out.push_back(Output::Confirmed(self.sends.acked()));
    }

    /// Handles messages from a push or from the history.
    fn on_runs(&mut self, now: u64, runs: Vec<Run>) {
        for run in runs {
            if run.bodies.is_empty() || run.first_seq == 0 {
                continue;
            }
            if run.device == self.identity.device && run.group == 0 {
                let mut settled = Vec::new();
                let in_turn = self.sends.seen(now, &run, &mut settled);
                self.on_settled(now, settled);
                if !in_turn {
                    // Skip the message for now: it is passed on with its outcome, after those of
                    // smaller numbers.
                    if !run.sender_name.is_empty() {
                        // In a room of another cluster the outcome has no seq, so let the inbox
                        // fetch the message.
                        let begin = StartSeqs { unread: run.first(), ..StartSeqs::default() };
                        self.inbox.known(now, run.conversation, begin, run.last());
                    }
                    continue;
                }
            }
            self.insert(now, run);
        }
    }

    fn insert(&mut self, now: u64, run: Run) {
        let mut runs = Vec::new();
        self.inbox.insert(now, run, &mut runs);
        for run in runs {
            self.presence.on_run(now, &run);
            if self.is_own(&run) {
                self.marks.wrote(run.conversation, run.seqs());
            }
            self.event(ClientEvent::Messages(run));
        }
    }

    fn on_answer(&mut self, now: u64, message: ServerMsg) {
        match self.requests.answer(now, message) {
            None => {}
            Some(Reply::To(handle, result)) => self.out.push_back(Output::Reply(handle, result)),
            Some(Reply::Gap(id, runs)) => {
                let before = self.inbox.next(id);
                self.on_runs(now, runs);
                self.inbox.fetched(now, id, self.inbox.next(id) != before);
            }
            Some(Reply::Left(id)) => self.inbox.forget(id),
            Some(Reply::Certificate(certificate)) => {
                self.out.push_back(Output::Certificate(certificate))
            }
        }
    }
}

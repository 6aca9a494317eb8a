//! Session after the login: handles messages, outcomes and markers from the server.

use super::{Output, Phase, RoomOutcomes, Session};
use crate::inbox::StartSeqs;
use crate::requests::Routed;
use crate::sends::Settled;
use crate::{ClientError, ClientEvent, Connection};
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{ConversationId, Group, MessageId, ONLY_GROUP, Seq};
use rustchat_chat::messages::Run;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::MarkerPair;
use rustchat_wire::message::{
    Ack, ConversationInfo, MarkEntry, OutcomeRun, Ready, Reply, RoomInfo, Security, ServerFeatures,
    Unplaced,
};

impl Session {
    pub(super) fn on_live_message(&mut self, now: u64, message: Reply) {
        match message {
            Reply::Conversations(infos) => {
                infos.into_iter().for_each(|info| self.on_conversation(now, info));
            }
            Reply::Ready(ready) => self.on_ready(now, ready),
            Reply::Push { runs, index } => {
                self.index = self.index.max(index);
                if self.inbox.is_for_screen {
                    self.log_entries.on_push(&runs, index);
                }
                let (reports, runs): (Vec<_>, _) =
                    runs.into_iter().partition(|run| self.is_skipped_report(run));
                reports.into_iter().for_each(|run| self.event(ClientEvent::Messages(run)));
                self.on_runs(now, runs);
            }
            Reply::Skipped { conversation, to, unplaced, .. } if self.is_newest_first => {
                self.on_skipped(now, conversation, to, unplaced);
            }
            Reply::Ack(ack) => self.on_ack(now, &ack),
            Reply::Marked(marks) => marks.into_iter().for_each(|mark| self.on_marked(mark)),
            Reply::Presence(update) => self.presence.on_update(now, update),
            Reply::Busy { retry_after_ms } => {
                self.sends.busy(now, u64::from(retry_after_ms));
            }
            Reply::SessionRefused { refusal, .. } if self.is_read_only => {
                self.on_unreadable(refusal);
            }
            // This device was revoked. It must not log in again by itself, even if it has the
            // password.
            Reply::SessionRefused { refusal: Refusal::UnknownDevice, .. } => {
                self.identity.token = None;
                self.out.push_back(Output::SaveToken(None));
                self.fail(ClientError::Refused(Refusal::UnknownDevice));
            }
            // Applies to the whole connection; the text gives the reason.
            Reply::SessionRefused { refusal, text } => {
                let why = if text.is_empty() { refusal.to_string() } else { text };
                self.close(None, why);
            }
            Reply::Warning { text, .. } => self.event(ClientEvent::Warning(text)),
            Reply::Unnotified { conversation, text, invitees } => {
                self.event(ClientEvent::Unnotified { conversation, text, invitees });
            }
            Reply::Details(details) => {
                if let Some(update) = self.feeds.on_details(details) {
                    self.event(ClientEvent::Details(update));
                }
            }
            Reply::People { people, complete_ms } => {
                if let Some(update) = self.feeds.on_people(people, complete_ms) {
                    self.event(ClientEvent::People(update));
                }
            }
            Reply::Security(security @ Security { request: 0, .. }) => self.on_security(security),
            answer => self.on_answer(now, answer),
        }
    }

    fn on_security(&mut self, security: Security) {
        self.feeds.has_security = true;
        self.event(ClientEvent::Security(Security { request: 0, ..security }));
    }

    fn on_skipped(&mut self, now: u64, id: ConversationId, to: Seq, unplaced: Option<Unplaced>) {
        let mut runs = Vec::new();
        if let Some(seqs) = self.inbox.skip(now, id, to, &mut runs) {
            self.event(ClientEvent::Skipped { conversation: id, seqs });
        }
        self.pass_on(now, runs);
        // A read-only server may be behind, and lack messages that were accepted.
        if let Some(Unplaced { outcomes }) = unplaced.filter(|_| !self.is_read_only) {
            self.out.push_back(Output::RoomOutcomes(RoomOutcomes { outcomes, is_complete: true }));
        }
    }

    /// The only messages that a server pushes after it has skipped them.
    fn is_skipped_report(&self, run: &Run) -> bool {
        matches!(&run.bodies[..], [body] if body.metadata().is_unanswered)
            && self.inbox.was_skipped(run.conversation, run.first_seq)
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
            ready.cursor.positions.iter().filter(|p| p.group == ONLY_GROUP).map(|p| p.index).max();
        self.index = self.index.max(index.unwrap_or_default());
        self.phase = Phase::Live;
        if !std::mem::replace(&mut self.was_live, true) || again {
            self.out.push_back(Output::SaveStartPositions(self.inbox.positions()));
        }
        self.redirects = 0;
        let details = self.feeds.details_at_login(self.features);
        self.event(ClientEvent::Details(details));
        if let Some(update) = self.feeds.people_at_login() {
            self.event(ClientEvent::People(update));
        }
        // The server does not push the default state, which may have to replace an earlier one.
        if self.feeds.has_security && self.features.contains(ServerFeatures::SECOND_FACTOR) {
            self.requests.refresh_security();
        }
        self.inbox.ready(now);
        self.marks.ready();
        self.event(ClientEvent::Connection(Connection::Ready {
            server: self.server.clone(),
            node_id: self.node_id,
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
        // If no restore explains such a loss, the outbox reports an error.
        if last < self.sends.acked().max(self.last_overdue) && self.is_restored {
            self.on_lost_sends();
            return false;
        }
        if let Some(cluster) = self.cluster_to_save.take() {
            self.is_restored = false;
            self.out.push_back(Output::ClearPositions);
            self.out.push_back(Output::SaveCluster(cluster));
        }
        self.out.push_back(Output::Settle(last));
        let outcomes = std::mem::take(&mut self.room_outcomes);
        self.out.push_back(Output::RoomOutcomes(RoomOutcomes { outcomes, is_complete: true }));
        self.sends.ready(now, last, ready.window, ready.window_bytes);
        true
    }

    /// Handles a restore that may have lost messages of this device which will not be sent again.
    fn on_lost_sends(&mut self) {
        if self.was_live {
            let text = "the cluster was restored to an earlier state, without some messages that \
                        were shown here as sent: start this program again";
            return self.fail(ClientError::State(text.to_owned()));
        }
        // Other clusters may have the lost messages under this device's send numbers, so those must
        // not be used again.
        self.on_lost();
        self.out.push_back(Output::ReplaceDevice);
    }

    fn on_conversation(&mut self, now: u64, info: ConversationInfo) {
        if let Some(room) = info.room.clone() {
            return self.on_room(now, info, &room);
        }
        let own = info.members.iter().find(|m| m.user == self.user);
        let markers = own.map_or_else(MarkerPair::default, |member| MarkerPair {
            delivered: member.delivered,
            read: member.read,
        });
        let id = info.id;
        let last = info.last_seq;
        self.marks.learn(id, markers);
        self.event(ClientEvent::Conversation(info));
        let mut begin = StartSeqs::after(markers.read);
        if self.is_newest_first && self.phase == Phase::Resuming {
            // It may have begun while this client slept, and have been read on another device.
            begin.new = begin.unread;
        }
        self.inbox.add_conversation(now, id, begin, last);
    }

    fn on_room(&mut self, now: u64, info: ConversationInfo, room: &RoomInfo) {
        let id = info.id;
        let last = info.last_seq;
        self.event(ClientEvent::Conversation(info));
        if !room.is_readable() {
            self.on_not_member(id);
            self.marks.forget(id);
            return;
        }
        let read = room.read;
        self.marks.learn(id, MarkerPair { delivered: read, read });
        // The server pushes only the last unread messages. The screen loads the others on demand.
        let unread = if self.inbox.is_for_screen { room.pushed_from } else { read.next() };
        let mut begin = StartSeqs { unread, new: room.since, visible: room.visible_from };
        if self.is_newest_first {
            begin = StartSeqs { unread: room.pushed_from, new: room.pushed_from, ..begin };
        }
        self.inbox.add_conversation(now, id, begin, last);
    }

    /// A read-only server may be too far behind to know that the user has joined. Scripts keep their
    /// position, so that they get no message twice. An interactive client loads the room again.
    fn on_not_member(&mut self, id: ConversationId) {
        if self.is_read_only && !self.inbox.is_for_screen {
            self.inbox.pause(id);
        } else {
            self.inbox.forget(id);
        }
    }

    fn on_marked(&mut self, mark: MarkEntry) {
        if mark.user == Some(self.user) {
            let markers = MarkerPair { delivered: mark.delivered, read: mark.read };
            self.marks.learn(mark.conversation, markers);
        }
        self.event(ClientEvent::Marked(mark));
    }

    fn on_ack(&mut self, now: u64, ack: &Ack) {
        self.index = self.index.max(ack.index);
        if self.inbox.is_for_screen {
            self.log_entries.on_ack(ack);
        }
        let acked = self.sends.acked();
        // Finds the final outcomes of accepted messages, and repeated ones. Includes messages that
        // still wait, because they may lie within a range of refused ones.
        let is_late = |run: &&OutcomeRun| run.first_number <= acked;
        let outcomes: Vec<OutcomeRun> = ack.outcomes.iter().filter(is_late).copied().collect();
        if outcomes.iter().any(|run| !matches!(run.outcome, Outcome::Accepted { .. })) {
            self.out.push_back(Output::RoomOutcomes(RoomOutcomes { outcomes, is_complete: false }));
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
                    self.out.push_back(Output::Refused { number, refusal });
                    self.event(ClientEvent::Refused { number, refusal });
                    continue;
                }
                Settled::Accepted { first_number, count, conversation, at_ms } => {
                    let origin = self.cluster;
                    let device = self.identity.device;
                    let id = MessageId { origin, device, group: ONLY_GROUP, number: first_number };
                    self.out.push_back(Output::Accepted { first_number, count });
                    self.event(ClientEvent::Accepted {
                        first_number,
                        count,
                        id,
                        conversation,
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
            if run.bodies.is_empty() || run.first_seq == Seq::ZERO {
                continue;
            }
            if self.has_sent(&run) {
                self.on_own_run(now, run);
            } else {
                self.insert(now, run);
            }
        }
    }

    /// The run proves that its messages are committed. But outcomes are reported in order: while
    /// smaller numbers have none, it is skipped, and comes later with its own outcome.
    fn on_own_run(&mut self, now: u64, run: Run) {
        let mut settled = Vec::new();
        let is_in_turn = self.sends.seen(now, &run, &mut settled);
        for one in &mut settled {
            if let Settled::Committed(sent) = one {
                adopt_metadata(sent, &run);
            }
        }
        self.on_settled(now, settled);
        if is_in_turn {
            self.insert(now, run);
        } else if run.is_in_room() {
            // In a room of another cluster the outcome has no seq, so the inbox must fetch the run.
            let begin = StartSeqs { unread: run.first_seq, ..StartSeqs::default() };
            self.inbox.add_conversation(now, run.conversation, begin, run.last_seq());
        }
    }

    fn insert(&mut self, now: u64, run: Run) {
        let mut runs = Vec::new();
        self.inbox.insert(now, run, &mut runs);
        self.pass_on(now, runs);
    }

    fn pass_on(&mut self, now: u64, runs: Vec<Run>) {
        for run in runs {
            self.presence.on_run(now, &run);
            if run.sender == self.user {
                self.marks.wrote(run.conversation, run.seqs());
            }
            self.event(ClientEvent::Messages(run));
        }
    }

    fn on_answer(&mut self, now: u64, message: Reply) {
        match self.requests.answer(now, message) {
            None => {}
            Some(Routed::Program(handle, result)) => {
                self.out.push_back(Output::Answer(handle, result))
            }
            Some(Routed::Gap(id, runs)) => {
                let before = self.inbox.next(id);
                self.on_runs(now, runs);
                self.inbox.fetched(now, id, self.inbox.next(id) != before);
            }
            Some(Routed::Security(security)) => self.on_security(security),
            Some(Routed::Left(id)) => self.on_not_member(id),
            Some(Routed::Certificate(certificate)) => {
                self.out.push_back(Output::SaveCertificate(certificate))
            }
        }
    }
}

/// Gives sent messages what the servers have added to them, such as their threads and mentions.
fn adopt_metadata(sent: &mut Run, stored: &Run) {
    for (seq, body) in sent.seqs().iter().zip(&mut sent.bodies) {
        if let Some(stored) = stored.body_at(seq).filter(|stored| stored.kind == body.kind) {
            *body = body.clone().with_metadata(stored.metadata().clone());
        }
    }
}

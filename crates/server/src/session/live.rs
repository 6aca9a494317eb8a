//! A session after the login: pushes what the client lacks, then new messages, and handles
//! requests.

use super::annotate::annotate;
use super::delivery::Delivery;
use super::futile::Checked;
use super::output::Outcomes;
use super::pending_sends::{PendingSends, WindowExceeded, unplaced};
use super::phase::{Account, Live, Phase};
use super::{Failure, Output, Query, Session};
use crate::history::Pushes;
use rustchat_chat::command::{Advance, Command};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{ConversationId, LogIndex, MessageId, ONLY_GROUP, Position, Seq, UserId};
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_chat::messages::visibility::ReadAccess;
use rustchat_chat::name::{EVERYBODY, FullName};
use rustchat_chat::refusal::Refusal;
use rustchat_os::clock::now_ms;
use rustchat_raft::Submission;
use rustchat_wire::message::{
    Ack, ClientFeatures, Cursor, Fetch, MarkEntry, OutcomeRun, Ready, Reply, Request, SendRun,
    is_request_number,
};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// Retry delay for reads of what was applied but is not in the store yet.
const STORE_RETRY: Duration = Duration::from_millis(20);
/// Retry delay for reads of history whose holders do not answer.
const HOLDER_RETRY: Duration = Duration::from_millis(500);
/// Retry delay for a check of changes that no majority has confirmed.
const CHECK_RETRY: Duration = Duration::from_millis(500);
/// Retry delay for messages that wait for disk space.
const SPACE_RETRY: Duration = Duration::from_millis(500);
/// Higher message numbers are rejected: no device can have counted that far.
const LAST_NUMBER: u64 = 1 << 62;

impl Session {
    pub(super) fn on_caught_up(&mut self) {
        if let Phase::Waiting { account, received } = &mut self.phase {
            let account = *account;
            let received = std::mem::take(received);
            self.start(account, received);
        }
    }

    /// Starts to push, since this server has applied everything that the client has seen.
    pub(super) fn start(&mut self, account: Account, received: BTreeMap<ConversationId, Seq>) {
        let with_rooms = self.knows(ClientFeatures::ROOMS);
        let mut delivery =
            Box::new(Delivery::new(account.user, account.device, received, with_rooms));
        delivery.with_invitations = self.knows(ClientFeatures::INVITATIONS);
        delivery.is_newest_first = self.is_newest_first();
        self.phase = Phase::Starting { account, delivery };
        if self.presence.is_subscribed {
            // Before the members of the conversations are looked up, so that no change is missed.
            self.out.push(Output::WatchPresence(true));
        }
    }

    /// Sends the next conversations, or asks for the next page. The driver calls this while the
    /// output buffer is not full, until it returns false.
    pub(crate) fn advance(&mut self, now: Instant) -> bool {
        if self.release_early_request(now) {
            return true;
        }
        self.ask_for_outcomes(now);
        let Some(delivery) = self.phase.delivery() else { return false };
        if delivery.is_scanning() {
            let infos = self.context.state.read(|r| delivery.step(&r.state));
            let over = !delivery.is_scanning();
            if !infos.is_empty() {
                self.send_conversations(infos);
            }
            if over {
                match std::mem::replace(&mut self.phase, Phase::Closed) {
                    Phase::Starting { account, delivery } => self.ready(account, *delivery, now),
                    phase => self.phase = phase,
                }
                self.send_marks();
            }
            return true;
        }
        delivery.shorten_backlog();
        if self.send_skips() {
            return true;
        }
        match self.phase.delivery().and_then(Delivery::page) {
            Some(page) => {
                self.ask(Query::Page(page));
                true
            }
            None => self.advance_directory(),
        }
    }

    /// Enters the live phase, once the client has the list of its conversations.
    fn ready(&mut self, account: Account, delivery: Delivery, now: Instant) {
        let Account { device, epoch, .. } = account;
        let (last, unplaced, index, cursor) = self.context.state.read(|r| {
            let sent = r.state.sent(device, ONLY_GROUP);
            let last = sent.map_or(0, |sent| sent.last_number);
            let unplaced = sent.map_or_else(Vec::new, |sent| unplaced(sent, 0, u64::MAX));
            let meta = r.state.meta();
            let positions = vec![Position::new(ONLY_GROUP, r.applied)];
            let cursor = Cursor { cluster: meta.cluster, generation: meta.generation, positions };
            (last, unplaced, r.applied, cursor)
        });
        self.send_unplaced(unplaced, index);
        self.phase = Phase::Live(Box::new(Live {
            account,
            sends: PendingSends::new(device, epoch, last, now),
            delivery,
            paused_until: None,
            look_again: None,
            read_again: None,
            ask_holders_again: None,
        }));
        self.send(Reply::Ready(Ready {
            sends: vec![(0, last)],
            window: limits::WINDOW_MESSAGES,
            window_bytes: limits::WINDOW_BYTES,
            cursor,
        }));
        self.warn_of_lost_push(account.user);
        self.warn_of_restored_topic(account.user);
        self.send_security();
        self.begin_presence(now);
    }

    /// Sends the outcomes of messages that were accepted for rooms of other clusters.
    pub(super) fn send_unplaced(&mut self, outcomes: Vec<OutcomeRun>, index: LogIndex) {
        let last = |run: &OutcomeRun| run.first_number + u64::from(run.count) - 1;
        // Clients that do not know rooms could not read it.
        if !self.knows(ClientFeatures::ROOMS) {
            return;
        }
        let Some(upto) = outcomes.iter().map(last).max() else { return };
        self.send(Reply::Ack(Ack { group: ONLY_GROUP, upto, outcomes, expected: None, index }));
    }

    pub(super) fn on_live_message(&mut self, account: Account, message: Request, now: Instant) {
        let access = self.read_access(account.user);
        match message {
            Request::Send { runs, confirmed } => self.on_send(account.user, runs, confirmed, now),
            Request::Mark(marks) => self.on_mark(account.user, &marks),
            Request::Fetch(fetch) => self.on_fetch(access, fetch),
            Request::FetchMessage { request, conversation, message, with_changes } => {
                self.on_fetch_message(access, request, conversation, message, with_changes);
            }
            Request::FetchThread(fetch) => {
                self.on_thread_request(fetch.request, Query::Thread(access, fetch));
            }
            Request::CountReplies(count) => {
                self.on_thread_request(count.request, Query::ReplyCounts(access, count));
            }
            Request::Lookup { request, name } => self.on_lookup(account.user, request, &name),
            Request::NewToken { request, token } => {
                self.propose_token(account, request, token, now);
            }
            Request::IrcAccess { request } => {
                self.request(request, Query::IrcAccess { request, user: account.user })
            }
            Request::Devices { request } => self.on_devices(account, request),
            Request::Revoke { request, device, with_descendants } => {
                self.on_revoke(account, request, device, with_descendants, now);
            }
            Request::Certify { request } => self.on_certify(account, request),
            Request::ChangePassword(change) => self.on_change_password(account.user, change),
            Request::ChangeRoom { request, room, action } => {
                self.on_change_room(account, request, room, action, now);
            }
            Request::Rooms { request, search, after } => {
                self.on_rooms(account.user, request, &search, &after);
            }
            Request::Members { request, room, after } => {
                self.on_members(account.user, request, room, after);
            }
            Request::PreviewRoom { request, room } => {
                self.on_preview_room(account.user, request, room);
            }
            Request::Search(search) => self.on_search(account.user, search),
            Request::StopSearch { request } => self.out.push(Output::StopSearch(request)),
            Request::SetPresence { visible, others } => {
                self.on_set_presence(account, visible, others);
            }
            Request::Writing(conversation) => self.on_writing((conversation, account.user), now),
            // The other requests must wait for `Ready`.
            early if !matches!(self.phase, Phase::Live(_)) => self.hold(early),
            Request::SetAttribute { request, attribute } => {
                self.on_set_attribute(account, request, attribute, now);
            }
            Request::SuggestDeviceName(name) => self.on_suggested_name(account, name),
            Request::DeviceNames { request } => self.on_device_names(account, request),
            Request::IrcServers { request } => self.request(request, Query::IrcServers { request }),
            Request::WebUrls { request } => self.request(request, Query::WebUrls { request }),
            Request::NewDeviceLink { request, url, code } => {
                self.on_new_device_link(account, request, &url, code, now);
            }
            Request::Security { request } => self.on_security(account, request),
            Request::NewFactor { request } => self.on_new_factor(account, request),
            Request::ChangeFactor(change) => self.on_change_factor(account, change, now),
            Request::Descendants { request, device } => {
                self.on_descendants(account, request, device)
            }
            Request::PushInfo { request } => self.on_push_info(account.user, request),
            Request::Upload(part) => self.on_upload(account, part),
            Request::CancelUpload(upload) => self.on_cancel_upload(account, upload),
            Request::File { request, range } => {
                self.request(request, Query::File { request, access, range });
            }
            Request::WatchPeople { since_ms } => self.on_watch_people(since_ms),
            Request::Hello(_)
            | Request::Register(_)
            | Request::Login(_)
            | Request::Token { .. }
            | Request::Pair(_)
            | Request::Visit { .. }
            | Request::Resume { .. }
            | Request::Ping(_) => self.reject_unexpected(),
        }
    }

    fn on_send(&mut self, sender: UserId, mut runs: Vec<SendRun>, confirmed: u64, now: Instant) {
        self.context.state.read(|r| annotate(&r.state, sender, &mut runs, now_ms()));
        // A 0.4.0 client sends `--urgent` as a bare marker, and relies on the rejection.
        if self.knows(ClientFeatures::PUSH) && !self.knows(ClientFeatures::MUST_PAGE) {
            runs.iter_mut().flat_map(|run| &mut run.bodies).for_each(|body| body.must_page = true);
        }
        let Phase::Live(live) = &mut self.phase else {
            return self.reject("messages may be sent once the server is ready");
        };
        let bad = |run: &SendRun| {
            run.group != ONLY_GROUP || run.first_number == 0 || run.first_number > LAST_NUMBER
        };
        if runs.iter().any(bad) {
            return self.reject("a run has an invalid group or number");
        }
        // In an older format, edits, deletions and reactions would be stored as ordinary messages,
        // and get another meaning after the upgrade.
        let has_changes = runs.iter().any(|run| run.bodies.iter().any(Body::is_change));
        if has_changes && let Err(refusal) = self.context.state.require(Feature::Edits) {
            return self.end(Reply::SessionRefused { refusal, text: refusal.to_string() });
        }
        match live.sends.take(runs, confirmed, now) {
            Ok(()) => self.pump(now),
            Err(WindowExceeded) => self.reject("more was sent than the window allows"),
        }
    }

    fn on_mark(&mut self, user: UserId, marks: &[MarkEntry]) {
        let advances: Vec<Advance> = self.context.state.read(|r| {
            let advance = |mark: &MarkEntry| {
                let markers = r.state.markers(user, mark.conversation)?;
                let delivered = mark.delivered.min(markers.last);
                let read = mark.read.min(markers.last);
                let advances_marker =
                    (delivered > markers.delivered && markers.is_shared) || read > markers.read;
                advances_marker.then_some(Advance {
                    user,
                    conversation: mark.conversation,
                    delivered,
                    read,
                    notes: None,
                })
            };
            marks.iter().filter_map(advance).collect()
        });
        if !advances.is_empty() {
            self.out.push(Output::Marks(advances));
        }
    }

    fn on_fetch(&mut self, access: ReadAccess, fetch: Fetch) {
        if !is_request_number(fetch.request) {
            return self.reject("request numbers start at 1");
        }
        let id = fetch.conversation;
        match self.context.state.read(|r| access.visibility(&r.state, id)) {
            Err(refusal) => self.refuse(fetch.request, refusal, ""),
            Ok(visibility) => {
                let fetch = Fetch { from: fetch.from.max(visibility.first_seq()), ..fetch };
                self.request(fetch.request, Query::History(access, fetch));
            }
        }
    }

    fn on_fetch_message(
        &mut self,
        access: ReadAccess,
        request: u32,
        conversation: ConversationId,
        message: MessageId,
        with_changes: bool,
    ) {
        if !is_request_number(request) {
            return self.reject("request numbers start at 1");
        }
        match self.context.state.read(|r| access.visibility(&r.state, conversation)) {
            Err(refusal) => self.refuse(request, refusal, ""),
            Ok(visibility) => {
                let first = visibility.first_seq();
                let query =
                    Query::Message { request, conversation, message, access, first, with_changes };
                self.request(request, query);
            }
        }
    }

    /// Older servers could not answer for their parts of the history.
    fn on_thread_request(&mut self, request: u32, query: Query) {
        match self.context.state.require(Feature::Threads) {
            Err(refusal) if is_request_number(request) => self.refuse(request, refusal, ""),
            _ => self.request(request, query),
        }
    }

    fn on_lookup(&mut self, user: UserId, request: u32, name: &str) {
        if !is_request_number(request) {
            return self.reject("request numbers start at 1");
        }
        if let Some((EVERYBODY, alias)) = name.trim().split_once('@')
            && self.knows(ClientFeatures::ROOMS)
        {
            return self.on_lookup_everybody(request, &alias.to_ascii_lowercase());
        }
        match FullName::fold(name) {
            Err(error) => self.refuse(request, Refusal::NameInvalid, error.to_string()),
            Ok(name) => self.request(request, Query::Lookup { request, name, user }),
        }
    }

    /// Finds the ID that stands for all users of another cluster.
    fn on_lookup_everybody(&mut self, request: u32, alias: &str) {
        let found = self.context.state.read(|r| {
            let link = r.state.link_by_alias(alias).filter(|link| link.is_open())?;
            let user = UserId { cluster: link.cluster, number: 0 };
            Some((user, r.state.name_of(user)))
        });
        match found {
            Some((user, name)) => {
                self.send(Reply::Found { request, user, name, conversation: None });
            }
            None => self.refuse(request, Refusal::NotLinked, ""),
        }
    }

    fn on_certify(&mut self, account: Account, request: u32) {
        // A certificate would outlast the limit on reading without a leader.
        if self.is_read_only {
            return self.refuse(request, Refusal::NoMajority, self.waiting_for());
        }
        let Account { user, device, .. } = account;
        self.request(request, Query::Certify { request, user, device });
    }

    pub(super) fn request(&mut self, request: u32, query: Query) {
        if self.admit(request) {
            self.ask(query);
        }
    }

    /// Counts a request, or refuses it if too many are open.
    pub(super) fn admit(&mut self, request: u32) -> bool {
        if !is_request_number(request) {
            self.reject("request numbers start at 1");
            return false;
        }
        if self.requests >= limits::REQUESTS {
            self.refuse(request, Refusal::Overloaded, "");
            return false;
        }
        self.requests += 1;
        true
    }

    pub(super) fn on_page(
        &mut self,
        conversation: ConversationId,
        result: Result<Pushes, Failure>,
        now: Instant,
    ) {
        let Phase::Live(live) = &mut self.phase else { return };
        match result {
            Ok(mut page) => {
                let seqs = live.delivery.on_page(&mut page);
                if live.delivery.has_unwritten() {
                    live.read_again = Some(now + STORE_RETRY);
                }
                self.send_skips();
                if seqs > 0 {
                    self.pushed += seqs;
                    page.encoded.into_iter().for_each(|push| self.send_encoded(push));
                    if page.hides_edit_of_lost {
                        self.warn_of_hidden_edit(conversation);
                    }
                }
            }
            Err(Failure::NoHolder) => {
                live.ask_holders_again.get_or_insert(now + HOLDER_RETRY);
                if live.delivery.on_unreachable(conversation) {
                    self.warn_of_stalled_delivery(conversation);
                }
            }
            Err(_) => self.close_with("this server cannot read its store now"),
        }
    }

    pub(super) fn on_opened(&mut self, conversation: ConversationId) {
        let Some(delivery) = self.phase.delivery() else { return };
        let info = self.context.state.read(|r| delivery.on_opened(&r.state, conversation));
        if let Some(info) = info {
            self.send_conversations(vec![info]);
        }
    }

    /// Describes the conversation with a user again, so that the client has their present name.
    pub(super) fn on_renamed(&mut self, user: UserId) {
        let Some(own) = self.phase.account() else { return };
        if let Some(id) = self.context.state.read(|r| r.state.direct(own.user, user)) {
            self.describe_again(id);
        }
    }

    /// Describes a direct conversation, if the client knows it already.
    pub(super) fn describe_again(&mut self, id: ConversationId) {
        let Some(delivery) = self.phase.delivery() else { return };
        if let Some(info) = self.context.state.read(|r| delivery.listed_direct(&r.state, id)) {
            self.send(Reply::Conversations(vec![info]));
        }
    }

    pub(super) fn on_expected(&mut self, next: u64, index: LogIndex, now: Instant) {
        let Phase::Live(live) = &mut self.phase else { return };
        let device = live.account.device;
        let full = self.context.state.read(|r| {
            r.state
                .sent(device, ONLY_GROUP)
                .is_some_and(|sent| sent.refusals.len() >= limits::REFUSALS)
        });
        live.sends.on_expected(next, full, index, now);
    }

    /// Looks up outcomes whose events this session did not get.
    fn ask_for_outcomes(&mut self, now: Instant) {
        let Phase::Live(live) = &mut self.phase else { return };
        if live.look_again.is_some_and(|at| now < at) {
            return;
        }
        live.look_again = None;
        let device = live.account.device;
        if let Some((from, to, target)) = live.sends.next_lookup() {
            self.ask(Query::Outcomes { device, from, to, target });
        }
    }

    pub(super) fn on_outcomes(&mut self, result: Result<Outcomes, Failure>, now: Instant) {
        let Phase::Live(live) = &mut self.phase else { return };
        match result {
            Ok(Outcomes { runs, upto, applied }) => {
                if !live.sends.on_looked_up(runs, upto, applied) {
                    live.look_again = Some(now + STORE_RETRY);
                }
                self.pump(now);
            }
            Err(Failure::NoHolder) => {
                live.sends.on_looked_up(Vec::new(), 0, LogIndex::ZERO);
                live.look_again = Some(now + HOLDER_RETRY);
            }
            Err(_) => self.close_with("this server cannot read its store now"),
        }
    }

    pub(super) fn on_futile(&mut self, result: Result<Checked, Failure>, now: Instant) {
        let Phase::Live(live) = &mut self.phase else { return };
        match result {
            Ok(checked) => {
                live.sends.on_checked(&checked);
                self.warn_of_unverified(&checked.unverified);
                if checked.has_unplaced_reply {
                    self.warn_of_unplaced_reply();
                }
                for remnant in &checked.remnants {
                    self.warn_of_remnant(remnant);
                }
            }
            Err(Failure::NoQuorum) => {
                live.sends.check_again();
                live.paused_until = Some(now + CHECK_RETRY);
            }
            Err(_) => return self.close_with("this server cannot read its store now"),
        }
        self.pump(now);
    }

    /// Records that Raft has queued the send that begins with this number.
    pub(super) fn on_submitted(
        &mut self,
        number: u64,
        submission: Submission,
        idle_commit: Duration,
    ) {
        if let Phase::Live(live) = &mut self.phase {
            live.sends.on_submitted(number, submission, idle_commit);
        }
    }

    /// Submits more of a backlog at once, if `may_burst` allows that.
    pub(super) fn burst(&mut self, now: Instant, may_burst: impl FnOnce() -> bool) {
        if let Phase::Live(live) = &mut self.phase
            && live.sends.burst(now, may_burst)
        {
            self.pump(now);
        }
    }

    /// Holds back the messages from this number on, because the disks are full. Returns false if a
    /// deletion is among them: send numbers have no gaps, so it takes the earlier ones along.
    pub(super) fn hold_for_space(&mut self, number: u64, now: Instant) -> bool {
        let Phase::Live(live) = &mut self.phase else { return true };
        if live.sends.has_deletion_from(number) {
            return false;
        }
        live.sends.resubmit_from(number);
        live.paused_until = Some(now + SPACE_RETRY);
        true
    }

    /// Submits sends that are due, and acknowledges those with an outcome.
    pub(super) fn pump(&mut self, now: Instant) {
        self.ask_for_outcomes(now);
        let Phase::Live(live) = &mut self.phase else { return };
        if live.paused_until.is_none_or(|at| now >= at) {
            live.paused_until = None;
            let changes = live.sends.unchecked();
            if !changes.is_empty() {
                self.out.push(Output::Ask(Query::Futile(live.account.user, changes)));
            }
            let commands = live.sends.submissions(now).into_iter().map(Command::Send);
            self.out.extend(commands.map(Output::Submit));
        }
        if let Some(ack) = live.sends.ack(0) {
            self.warn_of_disabled_recipients(&ack);
            self.send(Reply::Ack(ack));
        }
    }

    /// Sends changed markers, once the client knows the conversations.
    pub(super) fn send_marks(&mut self) {
        let Phase::Live(live) = &mut self.phase else { return };
        for part in live.delivery.take_marks().chunks(limits::MARKS_PER_COMMAND) {
            self.send(Reply::Marked(part.to_vec()));
        }
    }
}

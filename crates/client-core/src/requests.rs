//! Questions to the server and their answers: history, lookups, and messages missing in the inbox.
//! The program's open questions are asked again on the next connection.

use super::inbox::Missing;
use super::{ClientError, SearchQuery};
use rustchat_chat::command::{Attribute, RoomAction};
use rustchat_chat::files::FileRefusal;
use rustchat_chat::ids::{ConversationId, DeviceId, MessageId, Seq, SeqRange, UserId};
use rustchat_chat::limits;
use rustchat_chat::messages::Run;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::secret::Secret;
use rustchat_wire::files::{FilePart, FileRange, UploadPart};
use rustchat_wire::message::{
    ChangeFactor, ChangePassword, ConversationInfo, CountReplies, DeviceCertificate, DeviceInfo,
    DeviceSummary, FactorChange, FactorOffer, Fetch, FetchThread, FoundRoom, IrcAccess, IrcServer,
    Matches, Member, NewToken, PushInfo, Reply, ReplyCounts, Request, RoomPreview, Search,
    Security, ServerFeatures, Thread, next_request_number,
};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// Maximum number of unanswered questions. A server accepts no more from one client.
const IN_FLIGHT: usize = 8;
/// Delay before a question is repeated that the server was too busy for, in milliseconds.
const RETRY_DELAY_MS: u64 = 500;
/// How often a question for history whose servers are down is repeated: they may be reconnecting.
const UNAVAILABLE_RETRIES: u32 = 2;

/// A question without an answer is repeated after this time, in milliseconds. A quorum read may
/// take 5 s.
const LOST_MS: u64 = 10_000;

/// A question to the server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Question {
    /// Finds a user by name.
    Lookup(String),
    Devices,
    Revoke(DeviceId),
    RevokeWithDescendants(DeviceId),
    Descendants(DeviceId),
    Security,
    NewFactor,
    ChangeFactor(FactorRequest),
    NewToken(NewToken),
    IrcAccess,
    ChangePassword(NewPassword),
    /// Requests a certificate for this device, for use with other clusters.
    Certify,
    /// Creates or changes a room.
    ChangeRoom {
        /// Ignored for a new room.
        room: ConversationId,
        action: RoomAction,
    },
    /// Rooms whose name contains `search`, after the name `after`.
    Rooms {
        search: String,
        after: String,
    },
    /// Members of a room, after the user `after`.
    Members {
        room: ConversationId,
        after: Option<UserId>,
    },
    /// One message of a conversation. The answer is [`Answer::History`].
    Message {
        conversation: ConversationId,
        message: MessageId,
        /// Whether its changes follow it.
        with_changes: bool,
    },
    /// Messages of a conversation.
    History {
        conversation: ConversationId,
        seqs: SeqRange,
        /// Whether to use a quorum read.
        current: bool,
        /// Whether the later changes of these messages follow them.
        with_changes: bool,
    },
    /// A page of the thread of a message.
    Thread {
        conversation: ConversationId,
        message: MessageId,
        after: Seq,
    },
    /// The sizes of the threads that begin at these seqs.
    ReplyCounts {
        conversation: ConversationId,
        seqs: SeqRange,
    },
    PreviewRoom(ConversationId),
    /// Searches messages. Has several answers.
    Search(SearchQuery),
    SetAttribute(Attribute),
    DeviceNames,
    IrcServers,
    WebUrls,
    PushInfo,
    /// Its number is set when it is sent.
    Upload(Box<UploadPart>),
    File(FileRange),
}

/// A user found by [`Client::lookup`](crate::Client::lookup).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FoundUser {
    pub user: UserId,
    /// The user's name in its folded form.
    pub name: String,
    /// The direct conversation with this user, if there is one.
    pub conversation: Option<ConversationId>,
}

/// A change of the user's password.
#[derive(Clone, PartialEq, Eq)]
pub struct NewPassword {
    /// The old password, which `Debug` leaves out.
    pub old: String,
    /// The new password, which `Debug` leaves out.
    pub new: String,
    /// If false, all other devices of the user are revoked.
    pub keep_devices: bool,
}

impl std::fmt::Debug for NewPassword {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "NewPassword(keep {})", self.keep_devices)
    }
}

/// A change of the user's second factor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FactorRequest {
    /// Not needed to confirm the device.
    pub password: Secret<String>,
    /// A code of the present factor; empty if the user has none.
    pub code: Secret<String>,
    pub action: FactorChange,
}

/// Answer to a [`Question`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    Found(FoundUser),
    /// In order of sequence numbers.
    History(Vec<Run>),
    /// In the server's order.
    Devices(Vec<DeviceInfo>),
    DeviceNames(Vec<(DeviceId, String)>),
    Descendants(Vec<DeviceSummary>),
    Security(Security),
    FactorOffer(Box<FactorOffer>),
    IrcAccess(IrcAccess),
    WebUrls(Vec<String>),
    PushInfo(PushInfo),
    Thread(Thread),
    ReplyCounts(ReplyCounts),
    RoomPreview(Box<RoomPreview>),
    IrcServers {
        servers: Vec<IrcServer>,
        unknown: Vec<String>,
    },
    Rooms {
        rooms: Vec<ConversationInfo>,
        /// More pages follow.
        more: bool,
    },
    Members {
        members: Vec<Member>,
        /// More pages follow.
        more: bool,
    },
    /// The change is committed.
    Done,
    Search(SearchPart),
    /// Bytes of the file that a majority has.
    Uploaded(Result<u64, FileRefusal>),
    File(FilePart),
}

/// A part of what a search returns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SearchPart {
    Found {
        /// Each message is a run of its own. The newest come first; those that came late from
        /// another cluster may follow later. May be empty.
        runs: Vec<Run>,
        /// The time back to which messages have been searched, in milliseconds of UNIX time; 0 if
        /// unknown.
        back_to_ms: u64,
        /// Number of messages that have been searched.
        searched: u64,
        /// The rooms of `runs` that the user has not joined.
        rooms: Vec<FoundRoom>,
    },
    /// The search is complete.
    End {
        /// Number of messages that were searched.
        searched: u64,
        /// Older messages match, too, or may do so.
        more: bool,
    },
}

/// An answer, tagged with its recipient.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Routed {
    /// For the program, with the handle of its question.
    Program(u64, Result<Answer, ClientError>),
    /// For the inbox: messages that were missing in a conversation.
    Gap(ConversationId, Vec<Run>),
    /// For the inbox: the user is no longer in this room, so nothing is missing.
    Left(ConversationId),
    Certificate(DeviceCertificate),
    Security(Security),
}

#[derive(Clone, Debug)]
enum Requester {
    Handle(u64),
    Inbox,
    Device,
    SecurityFeed,
}

#[derive(Clone, Debug)]
struct OpenQuestion {
    requester: Requester,
    question: Question,
    /// Pages received so far.
    runs: Vec<Run>,
    /// Results received so far.
    found: BTreeSet<(ConversationId, Seq)>,
    /// How often it may still be repeated for unavailable history.
    retries: u32,
}

impl OpenQuestion {
    const fn new(requester: Requester, question: Question) -> Self {
        Self {
            requester,
            question,
            runs: Vec::new(),
            found: BTreeSet::new(),
            retries: UNAVAILABLE_RETRIES,
        }
    }

    /// When to repeat it. The bytes of an upload would only lengthen the queue that they wait in.
    fn lost_at(&self, sent_at: u64) -> Option<u64> {
        let has_bytes = matches!(&self.question, Question::Upload(part) if !part.data.is_empty());
        (!has_bytes).then_some(sent_at + LOST_MS)
    }

    const fn is_search(&self) -> bool {
        matches!(self.question, Question::Search(_))
    }
}

/// All open questions.
#[derive(Debug, Default)]
pub(super) struct Requests {
    last: u32,
    /// By request ID, with the time of sending.
    in_flight: BTreeMap<u32, (u64, OpenQuestion)>,
    waiting: VecDeque<(u64, OpenQuestion)>,
}

impl Requests {
    /// Adds a question of the program.
    pub(super) fn ask(&mut self, handle: u64, question: Question) {
        self.waiting.push_back((0, OpenQuestion::new(Requester::Handle(handle), question)));
    }

    /// Requests messages that are missing in the inbox.
    pub(super) fn fetch(&mut self, missing: Missing) {
        let Missing { conversation, seqs } = missing;
        let question =
            Question::History { conversation, seqs, current: false, with_changes: false };
        self.waiting.push_front((0, OpenQuestion::new(Requester::Inbox, question)));
    }

    /// Requests a certificate, unless a request is already open.
    pub(super) fn certify(&mut self) {
        let asks = |asked: &OpenQuestion| matches!(asked.requester, Requester::Device);
        let mut all = self.waiting.iter().chain(self.in_flight.values());
        if !all.any(|(_, asked)| asks(asked)) {
            self.waiting.push_back((0, OpenQuestion::new(Requester::Device, Question::Certify)));
        }
    }

    pub(super) fn refresh_security(&mut self) {
        self.waiting.push_back((0, OpenQuestion::new(Requester::SecurityFeed, Question::Security)));
    }

    /// Drops the question with this handle. If it is a running search, returns the frame that stops
    /// it.
    pub(super) fn forget(&mut self, handle: u64) -> Option<Request> {
        let other =
            |asked: &OpenQuestion| !matches!(asked.requester, Requester::Handle(h) if h == handle);
        self.waiting.retain(|(_, asked)| other(asked));
        let mut running = self.in_flight.iter().filter(|(_, (_, asked))| !other(asked));
        let stop = running.find(|(_, (_, asked))| asked.is_search());
        let stop = stop.map(|(request, _)| Request::StopSearch { request: *request });
        self.in_flight.retain(|_, (_, asked)| other(asked));
        stop
    }

    /// Drops the questions that a server with these features does not know. Returns their handles,
    /// and why.
    pub(super) fn drop_unknown(&mut self, features: ServerFeatures) -> Vec<(u64, Refusal)> {
        let mut dropped = Vec::new();
        self.waiting.retain(|(_, asked)| {
            let Requester::Handle(handle) = asked.requester else { return true };
            let refusal = match frame(self.last, &asked.question).required_features() - features {
                missing if missing.is_empty() => return true,
                ServerFeatures::ROOMS => Refusal::NotUpgraded,
                ServerFeatures::EDITS => Refusal::NoEditsYet,
                ServerFeatures::SEARCH => Refusal::Version,
                _ => Refusal::OldServers,
            };
            dropped.push((handle, refusal));
            false
        });
        dropped
    }

    /// Handles the loss of the connection. The program's questions are asked again on the next one.
    pub(super) fn lost(&mut self) {
        let asked = std::mem::take(&mut self.in_flight).into_values();
        let all = asked.chain(std::mem::take(&mut self.waiting)).map(|(_, asked)| asked);
        let program = all.filter(|asked| matches!(asked.requester, Requester::Handle(_)));
        self.waiting = program.map(|asked| (0, asked)).collect();
    }

    pub(super) fn postpone_repeats(&mut self, now: u64) {
        self.in_flight.values_mut().for_each(|(at, _)| *at = now);
    }

    /// True while an answer is awaited.
    pub(super) fn is_waiting(&self) -> bool {
        !self.in_flight.is_empty()
    }

    /// Whether the unanswered questions could be repeated without harm or much cost.
    pub(super) fn are_short_reads(&self) -> bool {
        self.in_flight.values().all(|(_, asked)| {
            matches!(
                asked.question,
                Question::Lookup { .. } | Question::Rooms { .. } | Question::History { .. }
            )
        })
    }

    /// Returns the frames that may be sent now.
    pub(super) fn pump(&mut self, now: u64) -> Vec<Request> {
        let old = |(_, (at, asked)): &(&u32, &(u64, OpenQuestion))| {
            asked.lost_at(*at).is_some_and(|at| now >= at)
        };
        let lost: Vec<u32> = self.in_flight.iter().filter(old).map(|(id, _)| *id).collect();
        for id in lost {
            self.waiting.extend(self.in_flight.remove(&id).map(|(_, asked)| (now, asked)));
        }
        let mut frames = Vec::new();
        let mut later = VecDeque::new();
        let mut searches = self.in_flight.values().any(|(_, asked)| asked.is_search());
        while self.in_flight.len() < IN_FLIGHT
            && let Some((at, asked)) = self.waiting.pop_front()
        {
            if now < at {
                later.push_back((at, asked));
                continue;
            }
            // A second search would cancel the running one.
            if asked.is_search() && std::mem::replace(&mut searches, true) {
                later.push_back((now + RETRY_DELAY_MS, asked));
                continue;
            }
            self.last = next_request_number(self.last);
            frames.push(frame(self.last, &asked.question));
            self.in_flight.insert(self.last, (now, asked));
        }
        self.waiting.append(&mut later);
        frames
    }

    /// When [`Requests::pump`] has something to send.
    pub(super) fn wake(&self) -> Option<u64> {
        let can_send = self.in_flight.len() < IN_FLIGHT;
        let next = if can_send { self.waiting.iter().map(|(at, _)| *at).min() } else { None };
        let lost = self.in_flight.values().filter_map(|(at, asked)| asked.lost_at(*at)).min();
        next.into_iter().chain(lost).min()
    }

    /// Handles an answer from the server.
    pub(super) fn answer(&mut self, now: u64, message: Reply) -> Option<Routed> {
        let (request, answer) = match message {
            Reply::Found { request, user, name, conversation } => {
                (request, Answer::Found(FoundUser { user, name, conversation }))
            }
            Reply::Devices { request, devices } => (request, Answer::Devices(devices)),
            Reply::DeviceNames { request, devices } => (request, Answer::DeviceNames(devices)),
            Reply::Descendants { request, devices } => (request, Answer::Descendants(devices)),
            Reply::Security(security) => (security.request, Answer::Security(security)),
            Reply::FactorOffer(offer) => (offer.request, Answer::FactorOffer(offer)),
            Reply::IrcAccess { request, access } => (request, Answer::IrcAccess(access)),
            Reply::IrcServers { request, servers, unknown } => {
                (request, Answer::IrcServers { servers, unknown })
            }
            Reply::WebUrls { request, urls, .. } => (request, Answer::WebUrls(urls)),
            Reply::PushInfo(info) => (info.request, Answer::PushInfo(info)),
            Reply::Thread(thread) => (thread.request, Answer::Thread(thread)),
            Reply::ReplyCounts(counts) => (counts.request, Answer::ReplyCounts(counts)),
            Reply::RoomPreview(it) => (it.request, Answer::RoomPreview(Box::new(it))),
            Reply::RoomList { request, rooms, more } => (request, Answer::Rooms { rooms, more }),
            Reply::MemberList { request, members, more, .. } => {
                (request, Answer::Members { members, more })
            }
            Reply::Done { request } => (request, Answer::Done),
            Reply::Uploaded { request, stored } => (request, Answer::Uploaded(Ok(stored))),
            Reply::UploadRefused { request, refusal } => (request, Answer::Uploaded(Err(refusal))),
            Reply::File { request, part } => (request, Answer::File(part)),
            Reply::Searched { request, searched, more } => {
                (request, Answer::Search(SearchPart::End { searched, more }))
            }
            Reply::Certified { request, certificate } => {
                self.in_flight.remove(&request)?;
                return Some(Routed::Certificate(certificate));
            }
            Reply::History { request, to, runs, .. } => return self.page(request, to, runs),
            Reply::Matches(matches) => return self.matches(now, matches),
            Reply::RequestRefused { request, refusal, text } => {
                return self.refused(now, request, refusal, text);
            }
            _ => return None,
        };
        let (_, asked) = self.in_flight.remove(&request)?;
        reply(asked.requester, Ok(answer))
    }

    fn refused(
        &mut self,
        now: u64,
        request: u32,
        refusal: Refusal,
        text: String,
    ) -> Option<Routed> {
        let (_, mut asked) = self.in_flight.remove(&request)?;
        if let (Requester::Inbox, &Question::History { conversation, .. }) =
            (&asked.requester, &asked.question)
        {
            // A gap is given up only if the user may not read it. Otherwise the inbox asks again.
            return Some(match refusal {
                Refusal::NotMember | Refusal::Banned | Refusal::NoSuchConversation => {
                    Routed::Left(conversation)
                }
                _ => Routed::Gap(conversation, Vec::new()),
            });
        }
        if refusal == Refusal::HistoryUnavailable && asked.retries > 0 && !asked.is_search() {
            asked.retries -= 1;
        } else if !refusal.is_temporary() && refusal != Refusal::SearchBusy {
            return reply(asked.requester, Err(ClientError::refused(refusal, text)));
        }
        self.waiting.push_back((now + RETRY_DELAY_MS, asked));
        None
    }

    /// Handles results of a search. After a reconnect it begins again, so earlier results are
    /// dropped.
    fn matches(&mut self, now: u64, matches: Matches) -> Option<Routed> {
        let Matches { request, mut runs, back_to_ms, searched, rooms } = matches;
        let (at, asked) = self.in_flight.get_mut(&request).filter(|(_, a)| a.is_search())?;
        *at = now;
        let found = &mut asked.found;
        runs.retain(|run| {
            let is_alone = run.bodies.len() == 1 && found.len() < limits::SEARCH_RESULTS;
            is_alone && found.insert((run.conversation, run.first_seq))
        });
        let part = SearchPart::Found { runs, back_to_ms, searched, rooms };
        reply(asked.requester.clone(), Ok(Answer::Search(part)))
    }

    /// Handles a page of history. Requests the next page if there is one.
    fn page(&mut self, request: u32, upto: Seq, mut runs: Vec<Run>) -> Option<Routed> {
        let (_, mut asked) = self.in_flight.remove(&request)?;
        if matches!(asked.question, Question::Message { .. }) {
            return reply(asked.requester, Ok(Answer::History(runs)));
        }
        let Question::History { conversation, seqs, .. } = &mut asked.question else {
            return None;
        };
        if matches!(asked.requester, Requester::Inbox) {
            return Some(Routed::Gap(*conversation, runs));
        }
        let more = upto < seqs.to && upto >= seqs.from && !runs.is_empty();
        seqs.from = upto.next();
        // Changes within the requested range come with the next pages.
        runs.retain(|run| run.first_seq <= upto || run.first_seq > seqs.to);
        asked.runs.append(&mut runs);
        if more {
            self.waiting.push_front((0, asked));
            return None;
        }
        asked.runs.sort_by_key(|run| run.first_seq);
        reply(asked.requester, Ok(Answer::History(asked.runs)))
    }
}

fn reply(requester: Requester, result: Result<Answer, ClientError>) -> Option<Routed> {
    match (requester, result) {
        (Requester::Handle(handle), result) => Some(Routed::Program(handle, result)),
        (Requester::SecurityFeed, Ok(Answer::Security(state))) => Some(Routed::Security(state)),
        (Requester::Inbox | Requester::Device | Requester::SecurityFeed, _) => None,
    }
}

fn frame(request: u32, question: &Question) -> Request {
    match question {
        Question::SetAttribute(attribute) => {
            Request::SetAttribute { request, attribute: attribute.clone() }
        }
        Question::DeviceNames => Request::DeviceNames { request },
        Question::IrcServers => Request::IrcServers { request },
        Question::WebUrls => Request::WebUrls { request },
        Question::PushInfo => Request::PushInfo { request },
        &Question::Thread { conversation, message, after } => {
            Request::FetchThread(FetchThread { request, conversation, message, after })
        }
        &Question::ReplyCounts { conversation, seqs: SeqRange { from, to } } => {
            Request::CountReplies(CountReplies { request, conversation, from, to })
        }
        Question::Upload(part) => Request::Upload(UploadPart { request, ..(**part).clone() }),
        Question::File(range) => Request::File { request, range: *range },
        Question::Lookup(name) => Request::Lookup { request, name: name.clone() },
        Question::NewToken(token) => Request::NewToken { request, token: token.clone() },
        Question::IrcAccess => Request::IrcAccess { request },
        Question::Devices => Request::Devices { request },
        Question::Certify => Request::Certify { request },
        &Question::Revoke(device) => Request::Revoke { request, device, with_descendants: false },
        &Question::RevokeWithDescendants(device) => {
            Request::Revoke { request, device, with_descendants: true }
        }
        &Question::Descendants(device) => Request::Descendants { request, device },
        Question::Security => Request::Security { request },
        Question::NewFactor => Request::NewFactor { request },
        Question::ChangeFactor(change) => {
            let FactorRequest { password, code, action } = change.clone();
            Request::ChangeFactor(ChangeFactor { request, password, code, action })
        }
        Question::ChangePassword(p) => Request::ChangePassword(ChangePassword {
            request,
            old: p.old.clone(),
            new: p.new.clone(),
            keep_devices: p.keep_devices,
        }),
        Question::ChangeRoom { room, action } => {
            Request::ChangeRoom { request, room: *room, action: action.clone() }
        }
        Question::Rooms { search, after } => {
            Request::Rooms { request, search: search.clone(), after: after.clone() }
        }
        Question::Members { room, after } => {
            Request::Members { request, room: *room, after: *after }
        }
        &Question::Message { conversation, message, with_changes } => {
            Request::FetchMessage { request, conversation, message, with_changes }
        }
        &Question::History { conversation, seqs: SeqRange { from, to }, current, with_changes } => {
            Request::Fetch(Fetch { request, conversation, from, to, current, with_changes })
        }
        &Question::PreviewRoom(room) => Request::PreviewRoom { request, room },
        Question::Search(query) => Request::Search(Search {
            request,
            words: query.words.clone(),
            author: query.author.clone(),
            place: query.place.clone(),
            after_ms: query.after_ms,
            before_ms: query.before_ms,
            limit: query.limit,
            whole_words: query.whole_words.clone(),
            excluded_authors: query.excluded_authors.clone(),
            excluded_places: query.excluded_places.clone(),
            hide_bots: query.hide_bots,
            public_rooms: query.public_rooms,
        }),
    }
}

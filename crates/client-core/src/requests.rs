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
use rustchat_wire::additions::{HAS_ADDITIONS, IrcServer, Request};
use rustchat_wire::files::{FilePart, FileRange, HAS_FILES, UploadPart};
use rustchat_wire::message::{
    ChangePassword, ClientMsg, ConversationInfo, DeviceCertificate, DeviceInfo, Fetch, HAS_EDITS,
    HAS_ROOMS, HAS_SEARCH, HAS_TOKENS, IrcAccess, Matches, Member, NewToken, Search, ServerMsg,
    WARNING,
};
use rustchat_wire::web::HAS_WEB;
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
    /// Searches messages. Has several answers.
    Search(SearchQuery),
    SetAttribute(Attribute),
    DeviceNames,
    IrcServers,
    WebUrls,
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
    /// The old password. Never logged.
    pub old: String,
    /// The new password. Never logged.
    pub new: String,
    /// If false, all other devices of the user are revoked.
    pub keep_devices: bool,
}

impl std::fmt::Debug for NewPassword {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "NewPassword(keep {})", self.keep_devices)
    }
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
    IrcAccess(IrcAccess),
    WebUrls(Vec<String>),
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
pub(super) enum Reply {
    /// For the program, with the handle of its question.
    To(u64, Result<Answer, ClientError>),
    /// For the inbox: messages that were missing in a conversation.
    Gap(ConversationId, Vec<Run>),
    /// For the inbox: the user is no longer in this room, so nothing is missing.
    Left(ConversationId),
    Certificate(DeviceCertificate),
}

#[derive(Clone, Debug)]
enum Asker {
    Handle(u64),
    Inbox,
    Device,
}

#[derive(Clone, Debug)]
struct OpenQuestion {
    asker: Asker,
    question: Question,
    /// Pages received so far.
    runs: Vec<Run>,
    /// Results received so far.
    found: BTreeSet<(ConversationId, Seq)>,
    /// How often it may still be repeated for unavailable history.
    retries: u32,
}

impl OpenQuestion {
    const fn new(asker: Asker, question: Question) -> Self {
        Self {
            asker,
            question,
            runs: Vec::new(),
            found: BTreeSet::new(),
            retries: UNAVAILABLE_RETRIES,
        }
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
    /// Frames to send for which [`ClientMsg`] has no variant.
    pub added: Vec<Request>,
}

impl Requests {
    /// Adds a question of the program.
    pub(super) fn ask(&mut self, handle: u64, question: Question) {
        let asker = Asker::Handle(handle);
        self.waiting.push_back((0, OpenQuestion::new(asker, question)));
    }

    /// Requests messages that are missing in the inbox.
    pub(super) fn fetch(&mut self, missing: Missing) {
        let Missing { conversation, seqs } = missing;
        let question =
            Question::History { conversation, seqs, current: false, with_changes: false };
        self.waiting.push_front((0, OpenQuestion::new(Asker::Inbox, question)));
    }

    /// Requests a certificate, unless a request is already open.
    pub(super) fn certify(&mut self) {
        let asks = |asked: &OpenQuestion| matches!(asked.asker, Asker::Device);
        let mut all = self.waiting.iter().chain(self.in_flight.values());
        if !all.any(|(_, asked)| asks(asked)) {
            let asker = Asker::Device;
            let question = Question::Certify;
            self.waiting.push_back((0, OpenQuestion::new(asker, question)));
        }
    }

    /// Drops the question with this handle. If it is a running search, returns the frame that stops
    /// it.
    pub(super) fn forget(&mut self, handle: u64) -> Option<ClientMsg> {
        let other = |asked: &OpenQuestion| !matches!(asked.asker, Asker::Handle(h) if h == handle);
        self.waiting.retain(|(_, asked)| other(asked));
        let mut running = self.in_flight.iter().filter(|(_, (_, asked))| !other(asked));
        let stop = running.find(|(_, (_, asked))| asked.is_search());
        let stop = stop.map(|(request, _)| ClientMsg::StopSearch { request: *request });
        self.in_flight.retain(|_, (_, asked)| other(asked));
        stop
    }

    /// Drops the questions that a server with these features does not know. Returns their handles,
    /// and why.
    pub(super) fn drop_unknown(&mut self, features: u64) -> Vec<(u64, Refusal)> {
        let mut dropped = Vec::new();
        self.waiting.retain(|(_, asked)| {
            let (feature, refusal) = match &asked.question {
                Question::ChangeRoom { .. } | Question::Rooms { .. } | Question::Members { .. } => {
                    (HAS_ROOMS, Refusal::NotUpgraded)
                }
                Question::Message { .. } => (HAS_EDITS, Refusal::NoEditsYet),
                Question::NewToken(_) | Question::IrcAccess => (HAS_TOKENS, Refusal::OldServers),
                Question::Search(_) => (HAS_SEARCH, Refusal::Version),
                Question::SetAttribute(_) | Question::DeviceNames | Question::IrcServers => {
                    (HAS_ADDITIONS, Refusal::OldServers)
                }
                Question::WebUrls => (HAS_WEB, Refusal::OldServers),
                Question::Upload(_) | Question::File(_) => (HAS_FILES, Refusal::OldServers),
                _ => return true,
            };
            match asked.asker {
                Asker::Handle(handle) if features & feature == 0 => {
                    dropped.push((handle, refusal));
                    false
                }
                _ => true,
            }
        });
        dropped
    }

    /// Handles the loss of the connection. The program's questions are asked again on the next one.
    pub(super) fn lost(&mut self) {
        self.added.clear();
        let asked = std::mem::take(&mut self.in_flight).into_values();
        let all = asked.chain(std::mem::take(&mut self.waiting)).map(|(_, asked)| asked);
        let program = all.filter(|asked| matches!(asked.asker, Asker::Handle(_)));
        self.waiting = program.map(|asked| (0, asked)).collect();
    }

    /// Whether this frame also asks for later changes, for which [`ClientMsg`] has no field.
    pub(super) fn wants_changes(&self, frame: &ClientMsg) -> bool {
        let (ClientMsg::Fetch(Fetch { request, .. }) | ClientMsg::FetchMessage { request, .. }) =
            frame
        else {
            return false;
        };
        matches!(
            self.in_flight.get(request).map(|(_, asked)| &asked.question),
            Some(
                Question::History { with_changes: true, .. }
                    | Question::Message { with_changes: true, .. }
            )
        )
    }

    /// True while an answer is awaited.
    pub(super) fn is_waiting(&self) -> bool {
        !self.in_flight.is_empty()
    }

    /// Returns the frames that may be sent now.
    pub(super) fn pump(&mut self, now: u64) -> Vec<ClientMsg> {
        let old = |(_, (at, _)): &(&u32, &(u64, OpenQuestion))| now >= at + LOST_MS;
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
            self.last = self.last % (WARNING - 1) + 1;
            match frame(self.last, &asked.question) {
                Frame::Released(message) => frames.push(message),
                Frame::Added(request) => self.added.push(request),
            }
            self.in_flight.insert(self.last, (now, asked));
        }
        self.waiting.append(&mut later);
        frames
    }

    /// When [`Requests::pump`] has something to send.
    pub(super) fn wake(&self) -> Option<u64> {
        let can_send = self.in_flight.len() < IN_FLIGHT;
        let next = if can_send { self.waiting.iter().map(|(at, _)| *at).min() } else { None };
        let lost = self.in_flight.values().map(|(at, _)| at + LOST_MS).min();
        next.into_iter().chain(lost).min()
    }

    /// Handles an answer from the server.
    pub(super) fn answer(&mut self, now: u64, message: ServerMsg) -> Option<Reply> {
        match message {
            ServerMsg::Found { request, user, name, conversation } => {
                let (_, asked) = self.in_flight.remove(&request)?;
                let found = FoundUser { user, name, conversation };
                reply(asked.asker, Ok(Answer::Found(found)))
            }
            ServerMsg::Devices { request, devices } => {
                let (_, asked) = self.in_flight.remove(&request)?;
                reply(asked.asker, Ok(Answer::Devices(devices)))
            }
            ServerMsg::IrcAccess { request, access } => {
                let (_, asked) = self.in_flight.remove(&request)?;
                reply(asked.asker, Ok(Answer::IrcAccess(access)))
            }
            ServerMsg::Certified { request, certificate } => {
                self.in_flight.remove(&request)?;
                Some(Reply::Certificate(certificate))
            }
            ServerMsg::RoomList { request, rooms, more } => {
                let (_, asked) = self.in_flight.remove(&request)?;
                reply(asked.asker, Ok(Answer::Rooms { rooms, more }))
            }
            ServerMsg::MemberList { request, members, more, .. } => {
                let (_, asked) = self.in_flight.remove(&request)?;
                reply(asked.asker, Ok(Answer::Members { members, more }))
            }
            ServerMsg::Done { request } => {
                let (_, asked) = self.in_flight.remove(&request)?;
                reply(asked.asker, Ok(Answer::Done))
            }
            ServerMsg::History { request, to, runs, .. } => self.page(request, Seq(to), runs),
            ServerMsg::Matches(matches) => self.matches(now, matches),
            ServerMsg::Searched { request, searched, more } => {
                let (_, asked) = self.in_flight.remove(&request)?;
                reply(asked.asker, Ok(Answer::Search(SearchPart::End { searched, more })))
            }
            ServerMsg::Refused { request, refusal, .. } => {
                let (_, asked) = self.in_flight.remove(&request)?;
                match (refusal, &asked.asker, &asked.question) {
                    (
                        Refusal::NotMember | Refusal::NoSuchConversation,
                        Asker::Inbox,
                        Question::History { conversation, .. },
                    ) => Some(Reply::Left(*conversation)),
                    (_, Asker::Inbox, Question::History { conversation, .. }) => {
                        Some(Reply::Gap(*conversation, Vec::new()))
                    }
                    (Refusal::Overloaded | Refusal::SearchBusy, ..) => {
                        self.waiting.push_back((now + RETRY_DELAY_MS, asked));
                        None
                    }
                    (Refusal::HistoryUnavailable, ..)
                        if asked.retries > 0 && !asked.is_search() =>
                    {
                        let asked = OpenQuestion { retries: asked.retries - 1, ..asked };
                        self.waiting.push_back((now + RETRY_DELAY_MS, asked));
                        None
                    }
                    _ => reply(asked.asker, Err(ClientError::Refused(refusal))),
                }
            }
            _ => None,
        }
    }

    /// Handles an answer that came as a notice.
    pub(super) fn answered(&mut self, request: u32, answer: Answer) -> Option<Reply> {
        let (_, asked) = self.in_flight.remove(&request)?;
        reply(asked.asker, Ok(answer))
    }

    /// Handles results of a search. After a reconnect it begins again, so earlier results are
    /// dropped.
    fn matches(&mut self, now: u64, matches: Matches) -> Option<Reply> {
        let Matches { request, mut runs, back_to_ms, searched } = matches;
        let (at, asked) = self.in_flight.get_mut(&request).filter(|(_, a)| a.is_search())?;
        *at = now;
        let found = &mut asked.found;
        runs.retain(|run| {
            let is_alone = run.bodies.len() == 1 && found.len() < limits::SEARCH_RESULTS;
            is_alone && found.insert((run.conversation, run.first()))
        });
        let part = SearchPart::Found { runs, back_to_ms, searched };
        reply(asked.asker.clone(), Ok(Answer::Search(part)))
    }

    /// Handles a page of history. Requests the next page if there is one.
    fn page(&mut self, request: u32, upto: Seq, mut runs: Vec<Run>) -> Option<Reply> {
        let (_, mut asked) = self.in_flight.remove(&request)?;
        if matches!(asked.question, Question::Message { .. }) {
            return reply(asked.asker, Ok(Answer::History(runs)));
        }
        let Question::History { conversation, seqs, .. } = &mut asked.question else {
            return None;
        };
        if matches!(asked.asker, Asker::Inbox) {
            return Some(Reply::Gap(*conversation, runs));
        }
        let more = upto < seqs.to && upto >= seqs.from && !runs.is_empty();
        seqs.from = upto.next();
        // Changes within the requested range come with the next pages.
        runs.retain(|run| run.first() <= upto || run.first() > seqs.to);
        asked.runs.append(&mut runs);
        if more {
            self.waiting.push_front((0, asked));
            return None;
        }
        asked.runs.sort_by_key(Run::first);
        reply(asked.asker, Ok(Answer::History(asked.runs)))
    }
}

fn reply(asker: Asker, result: Result<Answer, ClientError>) -> Option<Reply> {
    match asker {
        Asker::Handle(handle) => Some(Reply::To(handle, result)),
        Asker::Inbox | Asker::Device => None,
    }
}

enum Frame {
    Released(ClientMsg),
    Added(Request),
}

fn frame(request: u32, question: &Question) -> Frame {
    Frame::Released(match question {
        Question::SetAttribute(attribute) => {
            return Frame::Added(Request::SetAttribute { request, attribute: attribute.clone() });
        }
        Question::DeviceNames => return Frame::Added(Request::DeviceNames { request }),
        Question::IrcServers => return Frame::Added(Request::IrcServers { request }),
        Question::WebUrls => return Frame::Added(Request::WebUrls { request }),
        Question::Upload(part) => {
            return Frame::Added(Request::Upload(UploadPart { request, ..(**part).clone() }));
        }
        Question::File(range) => return Frame::Added(Request::File { request, range: *range }),
        Question::Lookup(name) => ClientMsg::Lookup { request, name: name.clone() },
        Question::NewToken(token) => ClientMsg::NewToken { request, token: token.clone() },
        Question::IrcAccess => ClientMsg::IrcAccess { request },
        Question::Devices => ClientMsg::Devices { request },
        Question::Certify => ClientMsg::Certify { request },
        Question::Revoke(device) => ClientMsg::Revoke { request, device: *device },
        Question::ChangePassword(p) => ClientMsg::ChangePassword(ChangePassword {
            request,
            old: p.old.clone(),
            new: p.new.clone(),
            keep_devices: p.keep_devices,
        }),
        Question::ChangeRoom { room, action } => {
            ClientMsg::ChangeRoom { request, room: *room, action: action.clone() }
        }
        Question::Rooms { search, after } => {
            ClientMsg::Rooms { request, search: search.clone(), after: after.clone() }
        }
        Question::Members { room, after } => {
            ClientMsg::Members { request, room: *room, after: *after }
        }
        Question::Message { conversation, message, .. } => {
            ClientMsg::FetchMessage { request, conversation: *conversation, message: *message }
        }
        Question::History { conversation, seqs, current, .. } => ClientMsg::Fetch(Fetch {
            request,
            conversation: *conversation,
            from: seqs.from.0,
            to: seqs.to.0,
            current: *current,
        }),
        Question::Search(query) => ClientMsg::Search(Search {
            request,
            words: query.words.clone(),
            author: query.author.clone(),
            place: query.place.clone(),
            after_ms: query.after_ms,
            before_ms: query.before_ms,
            limit: query.limit,
        }),
    })
}

//! Messages from servers.

use crate::convert::with::{
    bits, cluster_or_zero, fixed, fixed_or_zero, former_clusters, known, narrow, or_default,
    or_none, required, unless_default,
};
use crate::convert::{Convert, conversion, range};
use crate::message::{
    Ack, ClusterState, ConversationInfo, DeviceCertificate, DeviceInfo, FoundRoom, IrcAccess,
    Matches, Member, NO_REQUEST, OutcomeRun, Person, PushInfo, PushState, Ready, Reply, ReplyCount,
    ReplyCounts, RoomPreview, SubscriptionInfo, TeamInfo, Thread, Unlisted, Unplaced,
    UnreachedInfo, UrgentInfo, UrgentRecipient, WARNING, Welcome, Where,
};
use crate::pb::server_frame::Frame;
use crate::web::DeviceLink;
use crate::{WireError, pb};
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{ConversationId, Group, LogIndex, Position, Seq};
use rustchat_chat::refusal::Refusal;

conversion!(struct Reply = pb::ServerFrame (frame: known("server message")));
conversion!(enum Reply = Frame {
    Welcome(welcome: _) = Welcome,
    Redirect(to: required("server address")) = Redirect(pb::Redirect),
    Where(servers: _) = Where,
    Status(status: _) = Status,
    RequestRefused { request, refusal as code: _, text } = Refused(pb::Refused),
    Authenticated { user: _, name, token } = Authenticated(pb::Authenticated),
    Ready(ready: _) = Ready,
    Conversations(conversations: _) = Conversations(pb::Conversations),
    Push { runs: _, index: _ } = Push(pb::Runs),
    Ack(ack: _) = Ack,
    Marked(marks: _) = Marked(pb::Marked),
    History { request, conversation: _, from: _, to: _, runs: _ } = History(pb::History),
    Found { request, user: _, name, conversation: or_none } = Found(pb::Found),
    Devices { request, devices: _ } = DeviceList(pb::DeviceList),
    Certified { request, certificate: required("certificate") } = Certified(pb::Certified),
    RoomList { request, rooms: _, more } = RoomList(pb::RoomList),
    MemberList { request, room: _, members: _, more, open_topic, voiced: _ }
        = MemberList(pb::MemberList),
    Matches(matches: _) = Matches,
    Searched { request, searched, more } = Searched(pb::Searched),
    Presence(presence: _) = Presence,
    Visiting {} = Visiting(pb::Visiting),
    Done { request } = Done(pb::Done),
    Busy { retry_after_ms } = Busy(pb::Busy),
    GoAway { retry_after_ms, text } = GoAway(pb::GoAway) except { code: 0 },
    Pong(token) = Pong(pb::Pong),
    Cluster(state: _) = Cluster,
    Features(features: bits) = Features(pb::Features),
    Details(details: _) = Details,
    People { people: _, complete_ms } = People(pb::People),
    DeviceNames { request, devices: _ } = DeviceNames(pb::DeviceNames),
    IrcServers { request, servers: _, unknown } = IrcServers(pb::IrcServers),
    Uploaded { request, stored } = Uploaded(pb::Uploaded),
    File { request, part: or_default } = FetchedFile(pb::FetchedFile),
    WebUrls { request, urls, complete } = WebUrls(pb::WebUrls),
    DeviceLink(link: _) = DeviceLink,
    PushInfo(info: _) = PushInfo,
    Thread(thread: _) = Thread,
    ReplyCounts(counts: _) = ReplyCounts,
    RoomPreview(preview: _) = RoomPreview,
    Security(security: _) = Security,
    FactorOffer(offer: _) = FactorOffer,
    Descendants { request, devices: _ } = Descendants(pb::Descendants),
    Unnotified { conversation: _, text, invitees } = Unnotified(pb::Unnotified),
    Skipped { conversation: _, from: _, to: _, unplaced: _ } = Skipped(pb::Skipped),
} to_pb {
    Self::UploadRefused { request, refusal } => {
        Frame::UploadRefused(pb::UploadRefused { request: *request, ..refusal.to_pb() })
    }
    Self::SessionRefused { refusal, text } => refused(NO_REQUEST, *refusal, text),
    Self::Warning { cause, text } => refused(WARNING, *cause, text),
    Self::AdminAccepted => Frame::Done(pb::Done { request: NO_REQUEST }),
    Self::IrcAccess { request, access } => {
        Frame::IrcAccess(pb::IrcAccess { request: *request, ..access.to_pb() })
    }
} from_pb {
    Frame::IrcAccess(a) => Self::IrcAccess { request: a.request, access: IrcAccess::from_pb(a)? },
    Frame::UploadRefused(refused) => {
        Self::UploadRefused { request: refused.request, refusal: Convert::from_pb(refused)? }
    }
    Frame::Refused(pb::Refused { request: NO_REQUEST, code, text }) => {
        Self::SessionRefused { refusal: Refusal::from_pb(code)?, text }
    }
    Frame::Refused(pb::Refused { request: WARNING, code, text }) => {
        Self::Warning { cause: Refusal::from_pb(code)?, text }
    }
    Frame::Done(pb::Done { request: NO_REQUEST }) => Self::AdminAccepted,
});

fn refused(request: u32, refusal: Refusal, text: &str) -> Frame {
    Frame::Refused(pb::Refused { request, code: refusal.code(), text: text.to_owned() })
}

conversion!(struct Welcome = pb::Welcome {
    version,
    features: bits,
    cluster: cluster_or_zero,
    cluster_name,
    generation,
    node_id as seat: _,
    servers: _,
    state: or_default,
    began_ms,
    former: former_clusters,
    challenge: fixed_or_zero("challenge"),
});
conversion!(struct ClusterState = pb::Cluster {
    leader as leader_seat: or_none,
    term,
    live,
    voters,
});
conversion!(struct Where = pb::Where {
    cluster: cluster_or_zero,
    cluster_name,
    leader: _,
    servers: _,
    term,
    generation,
    far_apart,
});

conversion!(struct Ready = pb::Ready { sends: _, window, window_bytes, cursor: or_default });
conversion!(struct (Group, u64) = pb::SendState (group: narrow("group"), last_number));

conversion!(struct Unplaced = pb::Unplaced { outcomes: _ });

conversion!(struct Thread = pb::Thread {
    request,
    root: required("message id"),
    runs: _,
    more_after: or_none,
    upto: _,
    is_following,
    is_incomplete,
});
conversion!(struct ReplyCounts = pb::ReplyCounts { request, threads: _, upto: _, is_incomplete });
conversion!(struct ReplyCount = pb::ReplyCount {
    seq: _,
    root: required("message id"),
    replies,
    last_at_ms,
    writers: _,
});

conversion!(struct DeviceLink = pb::DeviceLink { request, link, device: _, valid_ms, qr_width, qr });
conversion!(struct DeviceInfo = pb::DeviceInfo {
    id: _,
    added_at_ms,
    seen_at_ms,
    revoked,
    own,
    added_by: or_none,
});
conversion!(struct DeviceCertificate = pb::DeviceCertificate {
    cluster: _,
    user: _,
    device: _,
    key: fixed("device key"),
    until_ms,
    node_id as seat: _,
    signature,
});

conversion!(struct ConversationInfo = pb::Conversation {
    id: _,
    kind: _,
    members: _,
    last_seq: _,
    title,
    last_at_ms,
    removed_upto: _,
    room: _,
});
conversion!(struct Member = pb::Member { user: _, name, delivered: _, read: _, role: _, since: _ });
conversion!(struct Person = pb::Person {
    user: _,
    name,
    full_name,
    away,
    is_bot as bot,
    is_disabled as disabled,
    away_until_ms,
});
conversion!(struct Matches = pb::Matches { request, runs: _, back_to_ms, searched, rooms: _ });
conversion!(struct FoundRoom = pb::FoundRoom { id: _, name, is_archived });
conversion!(struct RoomPreview = pb::RoomPreview { request, room: required("room"), pins: _ });

conversion!(numbers PushState, "state of push" { Off = 0, On = 1, Paused = 2 });
conversion!(struct PushInfo = pb::PushInfo {
    request,
    state: _,
    key: _,
    subscriptions: _,
    hosts,
    teams: _,
});
conversion!(struct TeamInfo = pb::TeamInfo { name, members, may_manage });
conversion!(struct SubscriptionInfo = pb::SubscriptionInfo {
    device: _,
    kind: _,
    host,
    with_text,
    since_ms,
    test_ms,
    accepted_ms,
    shown_ms,
    rejection,
});
conversion!(struct UrgentInfo = pb::UrgentInfo {
    seq: _,
    is_drill,
    is_open,
    recipients: _,
    message: required("message id"),
    sender,
    unreached: _,
    taken_by,
    merged,
    needs_code,
    unlisted: unless_default,
});
conversion!(struct Unlisted = pb::Unlisted { acknowledged, unacknowledged, unreached });
conversion!(struct UnreachedInfo = pb::UnreachedInfo { name, cause, reason, until_ms });
conversion!(struct UrgentRecipient = pb::UrgentRecipient {
    user: _,
    name,
    reach: _,
    round,
    acknowledged_ms,
    is_awaited,
});

impl Convert<pb::Ack> for Ack {
    fn to_pb(&self) -> pb::Ack {
        pb::Ack {
            group: self.group.into(),
            upto: self.upto,
            outcomes: self.outcomes.to_pb(),
            expected: self.expected.unwrap_or(0),
            position: Some(Position { group: self.group, index: self.index }.to_pb()),
        }
    }

    fn from_pb(a: pb::Ack) -> Result<Self, WireError> {
        Ok(Self {
            group: narrow::from_pb(a.group, "group")?,
            upto: a.upto,
            outcomes: Vec::from_pb(a.outcomes)?,
            expected: (a.expected != 0).then_some(a.expected),
            index: LogIndex(a.position.map_or(0, |position| position.index)),
        })
    }
}

impl Convert<pb::Outcome> for OutcomeRun {
    fn to_pb(&self) -> pb::Outcome {
        let Self { first_number, count, outcome } = *self;
        let numbers = pb::Outcome { first_number, count, ..pb::Outcome::default() };
        match outcome {
            Outcome::Committed { conversation, first_seq: Seq(first_seq), at_ms } => {
                pb::Outcome { conversation: conversation.0, first_seq, at_ms, ..numbers }
            }
            Outcome::Accepted { conversation, at_ms } => {
                pb::Outcome { conversation: conversation.0, at_ms, ..numbers }
            }
            Outcome::Refused(refusal) => pb::Outcome { refusal: refusal.code(), ..numbers },
        }
    }

    fn from_pb(o: pb::Outcome) -> Result<Self, WireError> {
        range(o.first_number, u64::from(o.count), "send number")?;
        let conversation = ConversationId(o.conversation);
        let outcome = match (o.refusal, o.first_seq) {
            (0, 0) => Outcome::Accepted { conversation, at_ms: o.at_ms },
            (0, first_seq) => {
                range(first_seq, u64::from(o.count), "seq")?;
                Outcome::Committed { conversation, first_seq: Seq(first_seq), at_ms: o.at_ms }
            }
            (code, _) => Outcome::Refused(Refusal::from_pb(code)?),
        };
        Ok(Self { first_number: o.first_number, count: o.count, outcome })
    }
}

//! Messages from clients.

use crate::convert::with::{
    bits, cluster_or_zero, fixed, fixed_or_none, known, narrow, or_default, or_none, required,
    unless_default,
};
use crate::convert::{Convert, conversion, range};
use crate::message::{
    ChangePassword, CountReplies, Credentials, Cursor, Fetch, FetchThread, Hello, MarkEntry,
    NewToken, Purpose, Request, Search, SendRun,
};
use crate::pb::attribute::Attribute::OpenMentions;
use crate::pb::client_frame::Frame;
use crate::types::{mention_all_attribute, outgoing};
use crate::web::Pairing;
use crate::{WireError, pb};
use bytes::Bytes;
use rustchat_chat::command::{RoomAction, RoomSetting};
use rustchat_chat::ids::{ConversationId, Position, Seq};
use rustchat_chat::rooms::Switch;

conversion!(struct Request = pb::ClientFrame (frame: known("client message")));
conversion!(enum Request = Frame {
    Hello(hello: _) = Hello,
    Register(credentials: _) = Register,
    Login(credentials: _) = Login,
    Token { name, token, signature } = Token(pb::Token),
    Resume { cursor: or_default, have: _ } = Resume(pb::Resume),
    Send { runs: _, confirmed } = Send(pb::Send) except { signature: Bytes::new() },
    Mark(marks: _) = Mark(pb::Mark),
    Fetch(fetch: _) = Fetch,
    FetchMessage {
        request,
        conversation: _,
        message: required("message id"),
        with_changes,
    } = FetchMessage(pb::FetchMessage),
    Lookup { request, name } = Lookup(pb::Lookup),
    IrcAccess { request } = AskIrcAccess(pb::AskIrcAccess),
    Devices { request } = Devices(pb::Devices),
    Revoke { request, device: _, with_descendants } = Revoke(pb::Revoke),
    ChangePassword(change: _) = ChangePassword,
    Certify { request } = Certify(pb::Certify),
    Visit { certificate: required("certificate"), signature } = Visit(pb::Visit),
    ChangeRoom {
        request,
        room: _,
        action: required("change of a room"),
    } = ChangeRoom(pb::ChangeRoom),
    Rooms { request, search, after } = Rooms(pb::Rooms),
    Members { request, room: _, after: _ } = Members(pb::Members),
    Search(search: _) = Search,
    StopSearch { request } = StopSearch(pb::StopSearch),
    SetPresence { visible, others } = SetPresence(pb::SetPresence),
    Writing(conversation: _) = Writing(pb::Writing),
    Ping(token) = Ping(pb::Ping),
    SetAttribute { request, attribute: required("attribute") } = SetAttribute(pb::SetAttribute),
    WatchPeople { since_ms } = WatchPeople(pb::WatchPeople),
    DeviceNames { request } = AskDeviceNames(pb::AskDeviceNames),
    SuggestDeviceName(name) = SuggestDeviceName(pb::SuggestDeviceName),
    IrcServers { request } = AskIrcServers(pb::AskIrcServers),
    Upload(part: _) = Upload,
    CancelUpload(id: _) = CancelUpload(pb::CancelUpload),
    File { request, range: required("range of a file") } = FetchFile(pb::FetchFile),
    WebUrls { request } = AskWebUrls(pb::AskWebUrls),
    Pair(pairing: _) = Pair,
    NewDeviceLink { request, url, code: _ } = NewDeviceLink(pb::NewDeviceLink),
    PushInfo { request } = AskPush(pb::AskPush),
    FetchThread(fetch: _) = FetchThread,
    CountReplies(count: _) = CountReplies,
    PreviewRoom { request, room: _ } = PreviewRoom(pb::PreviewRoom),
    Security { request } = AskSecurity(pb::AskSecurity),
    NewFactor { request } = NewFactor(pb::NewFactor),
    ChangeFactor(change: _) = ChangeFactor,
    Descendants { request, device: _ } = AskDescendants(pb::AskDescendants),
} to_pb {
    &Self::ChangeRoom {
        request,
        room,
        action: RoomAction::Set { setting: RoomSetting::Switch(Switch::MentionAll, on), version },
    } => {
        let attribute = Some(mention_all_attribute(room, on, version));
        Frame::SetAttribute(pb::SetAttribute { request, attribute })
    }
    Self::NewToken { request, token } => {
        Frame::NewToken(pb::NewToken { request: *request, ..token.to_pb() })
    }
} from_pb {
    Frame::NewToken(t) => Self::NewToken { request: t.request, token: NewToken::from_pb(t)? },
    Frame::SetAttribute(pb::SetAttribute {
        request,
        attribute: Some(pb::Attribute { attribute: Some(OpenMentions(change)) }),
    }) => Self::ChangeRoom { request, room: ConversationId(change.room), action: change.into() },
});

conversion!(struct Hello = pb::Hello {
    min,
    max,
    features: bits,
    purpose: _,
    device: or_none,
    placed,
    cluster: or_none,
    events_after,
} before(check_device));
conversion!(numbers Purpose, "purpose" {
    Chat = 1,
    Where = 2,
    Status = 3,
    Link = 4,
    Visit = 5,
    Admin = 6,
});

fn check_device(hello: &pb::Hello) -> Result<(), WireError> {
    if hello.purpose == Purpose::Chat.to_pb() && hello.device.is_empty() {
        return Err(WireError::Field("device id"));
    }
    Ok(())
}

conversion!(struct Credentials = pb::Register {
    name,
    password,
    key as device_key: fixed_or_none("device key"),
    invite,
    factor: unless_default,
});

/// A login has no invitation.
impl Convert<pb::Login> for Credentials {
    fn to_pb(&self) -> pb::Login {
        let pb::Register { name, password, device_key, invite: _, factor } = self.to_pb();
        pb::Login { name, password, device_key, factor }
    }

    fn from_pb(login: pb::Login) -> Result<Self, WireError> {
        let pb::Login { name, password, device_key, factor } = login;
        Self::from_pb(pb::Register { name, password, device_key, invite: String::new(), factor })
    }
}

conversion!(struct Pairing = pb::Pair {
    secret: fixed("secret of a link"),
    key as device_key: fixed_or_none("device key"),
});
conversion!(struct ChangePassword = pb::ChangePassword { request, old, new, keep_devices });

conversion!(struct Cursor = pb::Cursor { cluster: cluster_or_zero, generation, positions: _ });
conversion!(struct Position = pb::Position { group: narrow("group"), index: _ });
conversion!(struct (ConversationId, Seq) = pb::Have (conversation: _, seq: _));

conversion!(struct SendRun = pb::SendRun {
    group: narrow("group"),
    first_number,
    to: required("target"),
    bodies: outgoing,
} before(check_run));

fn check_run(run: &pb::SendRun) -> Result<(), WireError> {
    if run.bodies.is_empty() {
        return Err(WireError::Field("run without bodies"));
    }
    range(run.first_number, run.bodies.len() as u64, "send number")
}

conversion!(struct MarkEntry = pb::MarkEntry { conversation: _, user: _, delivered: _, read: _ });
conversion!(struct Fetch = pb::Fetch {
    request,
    conversation: _,
    from: _,
    to: _,
    current,
    with_changes,
});
conversion!(struct FetchThread = pb::FetchThread {
    request,
    conversation: _,
    message: required("message id"),
    after: _,
});
conversion!(struct CountReplies = pb::CountReplies { request, conversation: _, from: _, to: _ });
conversion!(struct Search = pb::Search {
    request,
    words,
    author,
    place,
    after_ms,
    before_ms,
    limit,
    whole_words,
    excluded_authors,
    excluded_places,
    hide_bots,
    public_rooms,
});

//! Messages from clients.

use crate::convert::with::{
    cluster_or_zero, fixed_or_none, known, narrow, or_default, or_none, required,
};
use crate::convert::{Convert, conversion, range};
use crate::message::{
    ChangePassword, ClientMsg, Credentials, Cursor, Fetch, Hello, MarkEntry, NewToken, Purpose,
    Search, SendRun,
};
use crate::pb::client_frame::Frame;
use crate::{WireError, pb};
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, Position};
use rustchat_chat::limits;

conversion!(struct ClientMsg = pb::ClientFrame (frame: known("client message")));
conversion!(enum ClientMsg = Frame {
    Hello(hello: _) = Hello,
    Register(credentials: _) = Register,
    Login(credentials: _) = Login,
    Token { name, token, signature } = Token(pb::Token),
    Resume { cursor: or_default, have: _ } = Resume(pb::Resume),
    Send { runs: _, confirmed } = Send(pb::Send)
        except { signature: Bytes::new() } before(check_window),
    Mark(marks: _) = Mark(pb::Mark),
    Fetch(fetch: _) = Fetch,
    FetchMessage {
        request,
        conversation: _,
        message: required("message id"),
    } = FetchMessage(pb::FetchMessage) except { with_changes: false },
    Lookup { request, name } = Lookup(pb::Lookup),
    IrcAccess { request } = AskIrcAccess(pb::AskIrcAccess),
    Devices { request } = Devices(pb::Devices),
    Revoke { request, device: _ } = Revoke(pb::Revoke),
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
} to_pb {
    Self::NewToken { request, token } => {
        Frame::NewToken(pb::NewToken { request: *request, ..token.to_pb() })
    }
} from_pb {
    Frame::NewToken(t) => Self::NewToken { request: t.request, token: NewToken::from_pb(t)? },
    Frame::SetAttribute(_)
    | Frame::WatchPeople(_)
    | Frame::AskDeviceNames(_)
    | Frame::AskIrcServers(_)
    | Frame::AskWebUrls(_)
    | Frame::Pair(_)
    | Frame::Upload(_)
    | Frame::CancelUpload(_)
    | Frame::FetchFile(_)
    | Frame::SuggestDeviceName(_) => return Err(WireError::Unknown("client message")),
});

/// Rejects more messages than the largest window: a correct client never sends them.
fn check_window(send: &pb::Send) -> Result<(), WireError> {
    let messages: usize = send.runs.iter().map(|run| run.bodies.len()).sum();
    if messages > limits::WINDOW_MESSAGES as usize {
        return Err(WireError::Field("number of messages"));
    }
    Ok(())
}

conversion!(struct Hello = pb::Hello {
    min,
    max,
    features,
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
});

/// A login has no invitation.
impl Convert<pb::Login> for Credentials {
    fn to_pb(&self) -> pb::Login {
        let pb::Register { name, password, device_key, invite: _ } = self.to_pb();
        pb::Login { name, password, device_key }
    }

    fn from_pb(login: pb::Login) -> Result<Self, WireError> {
        let pb::Login { name, password, device_key } = login;
        Self::from_pb(pb::Register { name, password, device_key, invite: String::new() })
    }
}

conversion!(struct ChangePassword = pb::ChangePassword { request, old, new, keep_devices });

conversion!(struct Cursor = pb::Cursor { cluster: cluster_or_zero, generation, positions: _ });
conversion!(struct Position = pb::Position { group: narrow("group"), index });
conversion!(struct (ConversationId, u64) = pb::Have (conversation: _, seq));

conversion!(struct SendRun = pb::SendRun {
    group: narrow("group"),
    first_number,
    to: required("target"),
    bodies: _,
} before(check_run));

fn check_run(run: &pb::SendRun) -> Result<(), WireError> {
    if run.bodies.is_empty() {
        return Err(WireError::Field("run without bodies"));
    }
    range(run.first_number, run.bodies.len() as u64, "send number")
}

conversion!(struct MarkEntry = pb::MarkEntry { conversation: _, user: _, delivered, read });
conversion!(struct Fetch = pb::Fetch {
    request,
    conversation: _,
    from,
    to,
    current,
} except { with_changes: false });
conversion!(struct Search = pb::Search {
    request,
    words,
    author,
    place,
    after_ms,
    before_ms,
    limit,
});

//! The frames of [`crate::additions`].

use crate::additions::{ClientFrame, Details, IrcServer, Notice, Person, Request, ServerFrame};
use crate::convert::with::{fixed, fixed_or_none, narrow, or_default, required};
use crate::convert::{self, Convert, conversion};
use crate::message::{ClientMsg, ServerMsg};
use crate::pb::{client_frame, server_frame};
use crate::web::Pairing;
use crate::{WireError, pb};
use bytes::Bytes;

/// Decodes any frame from a client; bodies share `payload`.
pub fn decode_client_frame(payload: Bytes) -> Result<ClientFrame, WireError> {
    let mut frame = super::read_client_frame(payload)?;
    let with_changes = super::with_changes_of(&mut frame).is_some_and(|field| *field);
    Ok(match frame.frame {
        Some(
            added @ (client_frame::Frame::SetAttribute(_)
            | client_frame::Frame::WatchPeople(_)
            | client_frame::Frame::AskDeviceNames(_)
            | client_frame::Frame::AskIrcServers(_)
            | client_frame::Frame::AskWebUrls(_)
            | client_frame::Frame::Pair(_)
            | client_frame::Frame::Upload(_)
            | client_frame::Frame::CancelUpload(_)
            | client_frame::Frame::FetchFile(_)
            | client_frame::Frame::SuggestDeviceName(_)),
        ) => ClientFrame::Added(Request::from_pb(added)?),
        _ => ClientFrame::Released { message: ClientMsg::from_pb(frame)?, with_changes },
    })
}

/// Decodes any frame from a server; bodies share `payload`.
pub fn decode_server_frame(payload: Bytes) -> Result<ServerFrame, WireError> {
    let frame = super::read_server_frame(payload)?;
    Ok(match frame.frame {
        Some(
            added @ (server_frame::Frame::Details(_)
            | server_frame::Frame::People(_)
            | server_frame::Frame::IrcServers(_)
            | server_frame::Frame::WebUrls(_)
            | server_frame::Frame::Uploaded(_)
            | server_frame::Frame::UploadRefused(_)
            | server_frame::Frame::FetchedFile(_)
            | server_frame::Frame::DeviceNames(_)),
        ) => ServerFrame::Added(Notice::from_pb(added)?),
        _ => ServerFrame::Released(ServerMsg::from_pb(frame)?),
    })
}

pub fn encode_added_request(request: &Request) -> Bytes {
    convert::write(&pb::ClientFrame { frame: Some(request.to_pb()) })
}

pub fn encode_notice(notice: &Notice) -> Bytes {
    convert::write(&pb::ServerFrame { frame: Some(notice.to_pb()) })
}

conversion!(enum Request = client_frame::Frame {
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
} from_pb {
    _ => return Err(WireError::Unknown("client message")),
});
conversion!(enum Notice = server_frame::Frame {
    Details(details: _) = Details,
    People { people: _, complete_ms } = People(pb::People),
    DeviceNames { request, devices: _ } = DeviceNames(pb::DeviceNames),
    IrcServers { request, servers: _, unknown } = IrcServers(pb::IrcServers),
    Uploaded { request, stored } = Uploaded(pb::Uploaded),
    File { request, part: or_default } = FetchedFile(pb::FetchedFile),
    WebUrls { request, urls, complete } = WebUrls(pb::WebUrls),
} to_pb {
    Self::UploadRefused { request, refusal } => {
        server_frame::Frame::UploadRefused(pb::UploadRefused { request: *request, ..refusal.to_pb() })
    }
} from_pb {
    server_frame::Frame::UploadRefused(refused) => {
        Self::UploadRefused { request: refused.request, refusal: Convert::from_pb(refused)? }
    }
    _ => return Err(WireError::Unknown("server message")),
});
conversion!(struct Details = pb::Details {
    conversation: _,
    mentions: _,
    pins: _,
    unread_mark: _,
    open_mentions,
});
conversion!(struct IrcServer = pb::IrcServer { host, port: narrow("port"), tls, fingerprint: _ });
conversion!(struct Pairing = pb::Pair {
    secret: fixed("secret of a link"),
    key as device_key: fixed_or_none("device key"),
});
conversion!(struct Person = pb::Person {
    user: _,
    name,
    full_name,
    away,
    is_bot as bot,
    is_disabled as disabled,
});

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::additions::{notice, request};
    use rustchat_chat::scripts::seeds;

    #[test]
    fn added_frames_come_back_and_are_unknown_to_the_released_types() {
        seeds(500, |rng| {
            let request = request(rng);
            let encoded = encode_added_request(&request);
            assert_eq!(decode_client_frame(encoded.clone()), Ok(ClientFrame::Added(request)));
            assert!(matches!(crate::client::decode_client(encoded), Err(WireError::Unknown(_))));
            let notice = notice(rng);
            let encoded = encode_notice(&notice);
            assert_eq!(decode_server_frame(encoded.clone()), Ok(ServerFrame::Added(notice)));
            assert!(matches!(crate::client::decode_server(encoded), Err(WireError::Unknown(_))));
        });
    }
}

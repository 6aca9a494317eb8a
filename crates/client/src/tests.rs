//! Tests the conversions and the wrappers that keep state. `tests/it/library` runs whole programs.

use crate::codec::{decode_client, decode_server, encode_request, encode_server};
use crate::convert::Convert;
use crate::device::Device;
use crate::frames::{ACCOUNTS, ClientMsg, EDITS, ROOMS, ServerMsg, WARNING, WARNINGS};
use crate::session::{Identity, Output, Session};
use crate::status::WireError;
use crate::watched::Watched;
use crate::{
    Account, Body, Client, ClientEvent, ConversationId, DeviceId, FileLine, MessageId, Refusal,
    RoomSetting, Target, Update,
};
use rustchat_chat::refusal::Refusal as InnerRefusal;
use rustchat_chat::scripts::seeds;
use rustchat_client_core as inner;
use rustchat_wire::client as wire;
use rustchat_wire::message::{Reply, Request};
use rustchat_wire::random;
use std::cell::RefCell;
use std::collections::HashSet;
use std::mem::discriminant;
use std::panic::{RefUnwindSafe, UnwindSafe};

const CHAT: ConversationId = ConversationId(1);

#[test]
fn released_requests_keep_their_bytes() {
    let variants = RefCell::new(HashSet::new());
    seeds(10, |rng| {
        for _ in 0..1000 {
            let mut request = random::request(rng);
            // No release had the other fields.
            match &mut request {
                Request::Search(search) => {
                    let released: crate::frames::Search = search.clone().convert();
                    *search = released.convert();
                }
                Request::Register(login) | Request::Login(login) => {
                    login.factor = Default::default()
                }
                Request::NewToken { token, .. } => token.code = Default::default(),
                Request::Revoke { with_descendants, .. } => *with_descendants = false,
                _ => {}
            }
            let with_changes = match &request {
                Request::Fetch(fetch) => fetch.with_changes,
                Request::FetchMessage { with_changes, .. } => *with_changes,
                _ => false,
            };
            let bytes = wire::encode_request(&request);
            match decode_client(bytes.clone()) {
                Ok(released) => {
                    variants.borrow_mut().insert(discriminant::<ClientMsg>(&released));
                    assert_eq!(encode_request(&released, with_changes), bytes, "{request:?}");
                }
                Err(error) => assert_eq!(error, WireError::Unknown("client message")),
            }
        }
    });
    assert_eq!(variants.borrow().len(), 25);
}

#[test]
fn released_replies_survive_a_round_trip() {
    let variants = RefCell::new(HashSet::new());
    seeds(10, |rng| {
        for _ in 0..1000 {
            let mut reply = random::reply(rng);
            // No release had these fields.
            match &mut reply {
                Reply::Matches(matches) => matches.rooms.clear(),
                Reply::Devices { devices, .. } => {
                    devices.iter_mut().for_each(|it| it.added_by = None)
                }
                Reply::Where(found) => found.far_apart = false,
                Reply::MemberList { open_topic, voiced, members, .. } => {
                    members.iter_mut().for_each(|member| member.since = Default::default());
                    *open_topic = None;
                    voiced.clear();
                }
                _ => {}
            }
            let bytes = wire::encode_reply(&reply);
            let Ok(released) = decode_server(bytes.clone()) else { continue };
            variants.borrow_mut().insert(discriminant(&released));
            let again = encode_server(&released);
            // Statuses and rooms may have fields that no release had.
            if !matches!(reply, Reply::Status(_) | Reply::Conversations(_) | Reply::RoomList { .. })
            {
                assert_eq!(again, bytes, "{reply:?}");
            }
            assert_eq!(decode_server(again), Ok(released));
        }
    });
    assert_eq!(variants.borrow().len(), 28);
}

#[test]
fn a_warning_is_a_refusal_of_no_request() {
    let warning = Reply::Warning { cause: InnerRefusal::Disabled, text: "away".into() };
    let released =
        ServerMsg::Refused { request: WARNING, refusal: Refusal::Disabled, text: "away".into() };
    assert_eq!(warning.clone().convert(), Some(released.clone()));
    assert_eq!(released.convert(), warning);
}

/// A server would answer other bits with frames that the program cannot decode.
#[test]
fn a_session_asks_for_no_later_frames() {
    let account = Account { name: "alice".into(), password: None, register: false, invite: None };
    let mut session = Session::new(Identity {
        account,
        device: DeviceId([1; 16]),
        token: None,
        key: None,
        cluster: None,
        generation: None,
        done: 0,
        had: [].into(),
    });
    session.on_connected(0, "there:1".into(), false);
    let Some(Output::Send(ClientMsg::Hello(hello))) = session.pop() else { panic!() };
    assert_eq!(hello.features, ROOMS | EDITS | ACCOUNTS | WARNINGS);
}

#[test]
fn refusals_convert_by_their_codes() {
    for code in 1..=48 {
        let released = Refusal::from_code(code).unwrap();
        let converted: InnerRefusal = released.convert();
        assert_eq!(format!("{converted:?}"), format!("{released:?}"));
        assert_eq!(converted.convert(), released);
    }
    assert_eq!(InnerRefusal::NoMajority.convert(), Refusal::Overloaded);
    assert_eq!(InnerRefusal::UploadGone.convert(), Refusal::MessageLost);
    assert_eq!(InnerRefusal::TooManyUrgent.convert(), Refusal::NotAllowed);
}

#[test]
fn each_setting_is_the_switch_of_its_name() {
    use RoomSetting::{Archived, Default, Moderated, OpenTopic, Private, SharedHistory};
    for setting in [Private, Moderated, SharedHistory, Default, Archived, OpenTopic] {
        let converted = setting(true).convert();
        let rustchat_chat::command::RoomSetting::Switch(switch, on) = converted else { panic!() };
        assert_eq!(format!("{switch:?}({on})"), format!("{:?}", setting(true)));
        assert_eq!(converted.convert(), Some(setting(true)));
    }
}

#[test]
fn accepted_messages_are_committed_without_a_seq_except_in_the_ordered_stream() {
    let id = MessageId { number: 7, ..MessageId::default() };
    let accepted = inner::ClientEvent::Accepted {
        first_number: 7,
        count: 2,
        id,
        conversation: CHAT,
        at_ms: 9,
    };
    let committed = ClientEvent::Committed {
        first_number: 7,
        count: 2,
        id,
        conversation: CHAT,
        first_seq: 0,
        at_ms: 9,
    };
    assert_eq!(accepted.clone().convert(), Some(committed));
    assert_eq!(
        Update::of(accepted),
        Some(Update::Accepted { id, count: 2, conversation: CHAT, at_ms: 9 })
    );
}

#[test]
fn a_file_is_the_last_line_and_outlasts_an_edit() {
    let text = "see\nthis\n[file: a, b.txt, 9 B]";
    let expected = FileLine {
        caption: "see\nthis",
        line: "[file: a, b.txt, 9 B]",
        name: "a, b.txt",
        size: "9 B",
    };
    assert_eq!(FileLine::of(text), Some(expected));
    assert_eq!(FileLine::of("[file: a, large]"), None);
    let mut body = Body::text(text);
    body.apply_edit(&Body::edit("look", MessageId::default()));
    assert_eq!(body, Body::text("look\n[file: a, b.txt, 9 B]"));
}

#[test]
fn a_report_from_before_the_subscription_is_not_missed() {
    let watched = Watched::default();
    assert!(!watched.subscribe_to_presence().has_changed().unwrap());
    let presence = inner::Presence { is_known: true, ..inner::Presence::default() };
    watched.on_event(&inner::ClientEvent::Presence(presence));
    assert!(watched.subscribe_to_presence().has_changed().unwrap());
}

#[test]
fn the_fields_of_a_device_and_the_messages_of_its_outbox_are_current() {
    let state = tempfile::tempdir().unwrap();
    let (mut device, mut outbox) = Device::take(state.path(), "alice", None).unwrap();
    device.have.insert(CHAT, 3);
    device.keep_seen().unwrap();
    device.set_token(Some("token".into())).unwrap();
    assert_eq!(device.token, Some("token".into()));
    assert_eq!(outbox.messages().count(), 0);
    outbox.append(Target::Conversation(CHAT), vec![Body::text("hello")]).unwrap();
    assert_eq!(outbox.messages().next().unwrap().body, Body::text("hello"));
    device.release();

    let (next, outbox) = Device::take(state.path(), "alice", None).unwrap();
    assert_eq!((next.id, next.have[&CHAT], outbox.pending()), (device.id, 3, 1));
}

const _: () = {
    const fn has_auto_traits<T: Send + Sync + Unpin + UnwindSafe + RefUnwindSafe>() {}
    has_auto_traits::<(Client, crate::Search, crate::Download)>();
    has_auto_traits::<(Session, Output, Device, crate::outbox::Outbox)>();
};

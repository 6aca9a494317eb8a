//! Values whose released encoding has another shape than their type.

use crate::client::{
    decode_reply, decode_request, encode_reply, encode_request, known_refusal, with_older_refusals,
};
use crate::convert::{self, Convert};
use crate::log::{decode_command, encode_command};
use crate::message::{ClientFeatures, Reply, Request, next_request_number};
use crate::status::{LinkView, Status, Undelivered};
use crate::stored::{rows, write_of};
use crate::types::outgoing;
use crate::{pb, random};
use rustchat_chat::command::{ChangeRoom, Command, Requester, RoomAction, RoomSetting};
use rustchat_chat::ids::{ChangeId, ClusterId, ConversationId, LogIndex};
use rustchat_chat::messages::Body;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rooms::{Switch, Switches};
use rustchat_chat::rows::{Room, Sent, Unplaced, Write};
use rustchat_chat::scripts::seeds;

const ROOM: ConversationId = ConversationId(5);

fn turn_on(switch: Switch) -> RoomAction {
    RoomAction::Set { setting: RoomSetting::Switch(switch, true), version: 3 }
}

fn command(action: RoomAction) -> Command {
    let change = ChangeId([1; 16]);
    Command::ChangeRoom(ChangeRoom { by: Requester::Operator, change, room: ROOM, action })
}

fn assert_is_stored(write: Write) {
    assert_eq!(write_of(&rows(LogIndex(1), &write)[0]), Ok(write));
}

#[test]
fn requests_and_replies_round_trip() {
    seeds(1500, |rng| {
        let request = random::request(rng);
        assert_eq!(decode_request(encode_request(&request)), Ok(request));
        let reply = random::reply(rng);
        assert_eq!(decode_reply(encode_reply(&reply)), Ok(reply));
    });
}

#[test]
fn reserved_request_numbers_are_replies_of_their_own() {
    let refusal = Refusal::Disabled;
    for (reply, bytes) in [
        (Reply::SessionRefused { refusal, text: String::new() }, "2a021028"),
        (Reply::RequestRefused { request: 7, refusal, text: String::new() }, "2a0408071028"),
        (Reply::Warning { cause: refusal, text: String::new() }, "2a0808ffffffff0f1028"),
        (Reply::AdminAccepted, "9a0100"),
    ] {
        assert_eq!(hex::encode(encode_reply(&reply)), bytes);
        assert_eq!(decode_reply(hex::decode(bytes).unwrap().into()), Ok(reply));
    }
    assert_eq!([0, 1, u32::MAX - 1].map(next_request_number), [1, 2, 1]);
}

#[test]
fn only_the_bodies_of_a_send_carry_must_page() {
    let plain = Body::text("a");
    let bodies = vec![plain.clone().with_must_page(true), plain.clone()];
    let sent = outgoing::to_pb(&bodies);
    let stored: pb::Body = bodies[0].to_pb();
    assert_eq!(stored, sent[1]);
    assert_eq!(Body::from_pb(sent[0].clone()), Ok(plain));
    assert_eq!(outgoing::from_pb(sent), Ok(bodies));
}

#[test]
fn mention_all_travels_as_an_attribute() {
    let change = pb::OpenMentions { room: 5, on: true, version: 3 };
    let attribute =
        Some(pb::Attribute { attribute: Some(pb::attribute::Attribute::OpenMentions(change)) });
    let request =
        Request::ChangeRoom { request: 1, room: ROOM, action: turn_on(Switch::MentionAll) };
    let frame: pb::ClientFrame = convert::read(encode_request(&request)).unwrap();
    let Some(pb::client_frame::Frame::SetAttribute(sent)) = frame.frame else { panic!() };
    assert_eq!(sent.attribute, attribute);
    let entry: pb::Command =
        convert::read(encode_command(&command(turn_on(Switch::MentionAll)))).unwrap();
    let Some(pb::command::Command::SetAttribute(logged)) = entry.command else { panic!() };
    assert_eq!(logged.attribute, attribute);
}

#[test]
fn every_switch_is_sent_logged_and_stored() {
    for &switch in Switch::ALL {
        let request = Request::ChangeRoom { request: 1, room: ROOM, action: turn_on(switch) };
        assert_eq!(decode_request(encode_request(&request)), Ok(request));
        let command = command(turn_on(switch));
        assert_eq!(decode_command(encode_command(&command)), Ok(command));
        // A row has `shared_from` instead of this switch.
        if switch != Switch::SharedHistory {
            let switches = Switches::from_iter([switch]);
            assert_is_stored(Write::Room(Room { switches, ..Room::default() }));
        }
    }
}

#[test]
fn a_row_keeps_the_refusal_that_apply_wrote() {
    let refusal = Some(Refusal::UploadGone);
    assert_is_stored(Write::Sent(Sent {
        refusals: vec![(1, Refusal::UploadGone)],
        unplaced: vec![Unplaced { room: ROOM, first_number: 2, count: 1, at_ms: 3, refusal }],
        ..Sent::default()
    }));
}

#[test]
fn older_clients_get_a_substitute_for_each_refusal_with_an_unknown_code() {
    for refusal in [Refusal::MessageLost, Refusal::UploadGone, Refusal::FileLost] {
        let refused = |refusal, text| Reply::RequestRefused { request: 1, refusal, text };
        assert_eq!(
            with_older_refusals(refused(refusal, String::new()), ClientFeatures::empty()),
            refused(Refusal::NoSuchConversation, refusal.to_string())
        );
    }
}

#[test]
fn released_clients_know_each_refusal_that_they_get() {
    for refusal in (1..).map_while(Refusal::from_code) {
        assert_eq!(known_refusal(refusal, ClientFeatures::all()), refusal);
        let before_factors = ClientFeatures::all() - ClientFeatures::SECOND_FACTOR;
        assert!(known_refusal(refusal, before_factors).code() <= 62, "{refusal:?}");
        let known = known_refusal(refusal, before_factors - ClientFeatures::PUSH);
        assert!(known.code() <= 48, "{refusal:?}");
        assert_eq!(known.is_temporary(), refusal.is_temporary());
    }
    for refusal in [Refusal::TooManyUrgent, Refusal::UrgentRecipients, Refusal::UrgentLinked] {
        assert!(known_refusal(refusal, ClientFeatures::empty()).code() <= 20, "{refusal:?}");
    }
}

#[test]
fn a_status_without_details_reports_none() {
    let link = LinkView { cluster: ClusterId([9; 16]), ..LinkView::default() };
    let old = Status { clusters: vec![link], ..Status::default() };
    let mut new = Status { lag_ms: Some(0), ..old.clone() };
    new.clusters[0].undelivered = Some(Undelivered { refused: 2, last_ms: 1 });
    let mut message: pb::Status = new.to_pb();
    assert_eq!(message.details.take().unwrap().links[0].refused, 2);
    assert_eq!(message, old.to_pb());
    assert_eq!(Status::from_pb(message), Ok(old));
}

//! Tests that only a client that asks for them gets readable invitations.

use super::frames::{CLUSTER, DIRECT, conversation, of_bob};
use super::login::of_first_generation;
use crate::ClientEvent;
use crate::recent::remove_invitations;
use rustchat_chat::rows::RoomRole;
use rustchat_wire::message::{ClientFeatures, Reply, RoomInfo};

#[test]
fn the_feature_is_off_by_default() {
    let session = of_first_generation(CLUSTER, 0);
    assert!(!session.hello(false).features.contains(ClientFeatures::INVITATIONS));
    let session = session.reading_invitations(true);
    assert!(session.hello(false).features.contains(ClientFeatures::INVITATIONS));
}

#[test]
fn cached_invitations_are_hidden_from_other_programs() {
    let Reply::Conversations(mut infos) = conversation(0, 2) else { panic!() };
    let mut info = infos.remove(0);
    info.members[0].role = RoomRole::Invited;
    info.room = Some(RoomInfo { invitation: Some(Default::default()), ..RoomInfo::default() });
    let mut events = vec![ClientEvent::Conversation(info), ClientEvent::Messages(of_bob(1..=2, 0))];
    remove_invitations(&mut events);
    let [ClientEvent::Conversation(info)] = &events[..] else { panic!("{events:?}") };
    assert_eq!((info.id, info.members.len()), (DIRECT, 1));
    assert_eq!(info.room, Some(RoomInfo::default()));
}

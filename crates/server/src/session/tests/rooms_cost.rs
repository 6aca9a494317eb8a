//! The cost of rooms: the memory of a server, and the bytes of a login.

use crate::session::describe::{Viewer, describe};
use bytes::Bytes;
use rustchat_chat::command::{ChangeRoom, Command, Register, Requester, RoomAction};
use rustchat_chat::ids::{ChangeId, ConversationId, DeviceId, Format, LoginId};
use rustchat_chat::name::RoomName;
use rustchat_chat::rows::RoomRole;
use rustchat_chat::scripts::{CLUSTER, user};
use rustchat_chat::state::State;
use rustchat_wire::client::encode_reply;
use rustchat_wire::message::Reply;
use std::ops::Bound;
use std::slice;

/// A state with this many users and no room.
fn with_users(count: u64) -> State {
    let mut state = State::default();
    let found = Command::InitCluster { cluster: CLUSTER, name: "west".to_owned() };
    state.apply(1, &[found, Command::SetFormat(Format::CURRENT)]);
    for number in 1..=count {
        let id = u128::from(number).to_be_bytes();
        let register = Register {
            name: format!("user{number}"),
            password_hash: String::new(),
            device: DeviceId(id),
            token_hash: [0; 32],
            device_key: Bytes::new(),
            session: LoginId(id),
            invite: None,
            proof: Default::default(),
        };
        state.apply(1, &[Command::Register(register)]);
    }
    state
}

/// Adds rooms with `members` users each.
fn add_rooms(state: &mut State, rooms: u64, members: u64, users: u64) {
    let mut changes = 0_u128;
    let mut change = |state: &mut State, room, action| {
        changes += 1;
        let change = ChangeId(changes.to_be_bytes());
        let order = ChangeRoom { by: Requester::Operator, change, room, action };
        state.apply(1, slice::from_ref(&Command::ChangeRoom(order)));
    };
    for number in 0..rooms {
        let name = format!("room-{number}");
        let topic = "deploys and pages".to_owned();
        let folded = RoomName::fold(&name).unwrap();
        change(state, ConversationId(0), RoomAction::Create { name, topic, private: false });
        let room = state.rooms_from(Bound::Included(&folded)).next().unwrap().row.id;
        for member in 0..members {
            let user = user(1 + (number + member) % users);
            change(state, room, RoomAction::SetRole { user, role: RoomRole::Member });
        }
        assert_eq!(state.room(room).unwrap().present().len() as u64, members);
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn ten_thousand_rooms_of_thirty_users_take_at_most_63_mb() {
    let mut state = with_users(1_000);
    let bytes =
        allocation_counter::measure(|| add_rooms(&mut state, 10_000, 30, 1_000)).bytes_current;
    assert!(bytes <= 63_000_000, "{bytes} bytes");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_login_with_two_hundred_large_rooms_takes_at_most_100_kb() {
    let mut state = with_users(1_000);
    add_rooms(&mut state, 200, 1_000, 1_000);
    let rooms = state.rooms_from(Bound::Unbounded);
    let viewer = Viewer { user: user(1), with_invitations: true };
    let all: Vec<_> = rooms.map(|room| describe(&state, room, viewer, true)).collect();
    assert_eq!(all.len(), 200);
    let bytes = encode_reply(&Reply::Conversations(all)).len();
    assert!(bytes <= 100_000, "{bytes} bytes");
}

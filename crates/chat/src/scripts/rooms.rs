//! Random changes of rooms: by members, non-members, administrators and stale sessions.

use super::links;
use super::values::{conversation, mostly, session, user};
use crate::command::{ChangeRoom, Command, Requester, RoomAction, RoomSetting};
use crate::ids::{ChangeId, ConversationId};
use crate::rooms::Switch;
use crate::rows::{Notify, RoomRole};
use crate::state::State;
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::{IndexedRandom as _, IteratorRandom as _};

const NAMES: [&str; 6] = ["ops", "general", "4th-floor", "lunch", "Bad name", ""];
const TOPICS: [&str; 4] = ["", "deploys", "the database is down", "two\nlines"];

/// A change of a room. Many are refused.
pub fn change(rng: &mut StdRng, state: &State) -> Command {
    let by = requester(rng, state);
    let own = match by {
        Requester::User { user, .. } => user,
        Requester::Operator => user(1),
    };
    let room = room(rng, state);
    let action = match rng.random_range(0..21) {
        0..3 => RoomAction::Create {
            name: any(rng, &NAMES).to_owned(),
            topic: any(rng, &TOPICS).to_owned(),
            private: rng.random_bool(0.4),
        },
        3..8 => {
            let version = state.room(room).map_or(0, |room| room.row.version);
            let version = if rng.random_bool(0.9) { version } else { rng.random_range(0..4) };
            RoomAction::Set { setting: setting(rng), version }
        }
        8 => RoomAction::SetNotify(any(rng, &[Notify::All, Notify::Mentions, Notify::Nothing])),
        18 => RoomAction::Remove { user: links::anyone(rng), reason: any(rng, &TOPICS).to_owned() },
        19 => RoomAction::SetVoice { user: links::anyone(rng), on: rng.random() },
        20 => RoomAction::CreateGroup(
            (0..rng.random_range(0..4)).map(|_| links::anyone(rng)).collect(),
        ),
        9..14 => {
            let role = if rng.random_bool(0.7) { RoomRole::Member } else { RoomRole::None };
            RoomAction::SetRole { user: own, role }
        }
        _ => RoomAction::SetRole { user: links::anyone(rng), role: role(rng) },
    };
    Command::ChangeRoom(ChangeRoom { by, change: ChangeId(rng.random()), room, action })
}

fn any<T: Copy>(rng: &mut StdRng, all: &[T]) -> T {
    *all.choose(rng).expect("there are some")
}

/// Mostly the user of a device, with its current session.
pub(super) fn requester(rng: &mut StdRng, state: &State) -> Requester {
    if rng.random_bool(0.1) {
        return Requester::Operator;
    }
    let by = session(rng, state);
    let owner = state.device(by.device).map(|device| device.row.user);
    let user = mostly(rng, owner, 0.95).unwrap_or_else(|| links::anyone(rng));
    Requester::User { user, by }
}

/// Mostly a room that exists.
pub(super) fn room(rng: &mut StdRng, state: &State) -> ConversationId {
    let known = state.rooms.keys().copied().choose(rng);
    mostly(rng, known, 0.95).unwrap_or_else(|| conversation(rng, state))
}

fn setting(rng: &mut StdRng) -> RoomSetting {
    let on = rng.random();
    match rng.random_range(0..10) {
        0 => RoomSetting::Name(any(rng, &NAMES).to_owned()),
        1 | 2 => RoomSetting::Topic(any(rng, &TOPICS).to_owned()),
        3 => RoomSetting::Switch(Switch::Private, on),
        4 => RoomSetting::Switch(Switch::Moderated, on),
        5 => RoomSetting::Switch(Switch::SharedHistory, on),
        6 | 7 => RoomSetting::Switch(Switch::Default, on),
        8 => RoomSetting::Switch(Switch::OpenTopic, on),
        _ => RoomSetting::Switch(Switch::Archived, rng.random_bool(0.3)),
    }
}

fn role(rng: &mut StdRng) -> RoomRole {
    use RoomRole::{Banned, Invited, Member, Moderator, None, Owner};
    any(rng, &[Banned, None, None, Invited, Invited, Invited, Member, Moderator, Owner])
}

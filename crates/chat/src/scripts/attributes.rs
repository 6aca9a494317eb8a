//! Random attributes and resolved deletions. Many are refused.

use super::rooms::{requester, room};
use super::values::{CLUSTER, conversation, device};
use crate::command::{
    Attribute, ChangeRoom, Command, ResolveDeletions, RoomAction, RoomSetting, SetAttribute,
};
use crate::ids::{ChangeId, MessageId, Seq, SeqRange};
use crate::rooms::Switch;
use crate::rows::{Pin, UnreadMark};
use crate::state::State;
use crate::users::irc::IrcProfile;
use rand::RngExt;
use rand::rngs::StdRng;

const TEXTS: [&str; 4] = ["", "Zoë Ng", "at lunch", "two\nlines"];

pub fn command(rng: &mut StdRng, state: &State) -> Command {
    let room = room(rng, state);
    if let Some(known) = state.room(room)
        && rng.random_bool(0.03)
    {
        return Command::DeleteRoom { room, created_by: known.row.created_by };
    }
    let last = state.last_seq(room).unwrap_or_default().0;
    let seq = Seq(rng.random_range(0..last + 2));
    let text = TEXTS[rng.random_range(0..TEXTS.len())].to_owned();
    let device = device(rng.random_range(0..9));
    let on = rng.random_bool(0.7);
    let attribute = match rng.random_range(0..12) {
        0 if on => Attribute::FullName(text),
        0 => Attribute::Irc(IrcProfile { real_name: text, ..IrcProfile::default() }),
        1 => Attribute::Away(text),
        2 => Attribute::DeviceName { device, name: text },
        3 => Attribute::UnreadMark(UnreadMark {
            conversation: conversation(rng, state),
            first: seq,
            count: rng.random_range(0..3),
        }),
        4 => {
            let version = state.room(room).map_or(0, |room| room.row.version);
            let action =
                RoomAction::Set { setting: RoomSetting::Switch(Switch::MentionAll, on), version };
            let by = requester(rng, state);
            let change = ChangeId(rng.random());
            return Command::ChangeRoom(ChangeRoom { by, change, room, action });
        }
        5 => {
            let deleted = vec![SeqRange::new(seq, Seq(rng.random_range(0..last + 2)))];
            let upto = Seq(rng.random_range(0..last + 2));
            return Command::ResolveDeletions(ResolveDeletions { room, upto, deleted });
        }
        6 => Attribute::Favourite { conversation: room, on },
        7 => Attribute::Favourite { conversation: conversation(rng, state), on },
        8 => Attribute::SeeMentions { conversation: room, seqs: vec![seq, seq.next()] },
        9 => {
            let root = MessageId { origin: CLUSTER, device, group: 0, number: 1 };
            Attribute::FollowThread { conversation: room, root, on }
        }
        _ => {
            let number = rng.random_range(1..4);
            let message = MessageId { origin: CLUSTER, device, group: 0, number };
            Attribute::Pin { room, pin: Pin { message, seq }, on }
        }
    };
    let by = requester(rng, state);
    Command::SetAttribute(SetAttribute { by, change: ChangeId(rng.random()), attribute })
}

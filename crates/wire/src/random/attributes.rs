//! Random attributes, with their frames, commands and rows.

use super::parts::{irc_server, pin, seqs};
use super::{
    conversation, device, files, list, push_frames, push_log, rooms, seq, small, some, text, user,
};
use crate::message::{Details, Person, Reply, Request};
use rand::RngExt;
use rand::rngs::StdRng;
use rustchat_chat::command::{
    Attribute, ChangeRoom, Command, ResolveDeletions, RoomAction, RoomSetting, SetAttribute,
};
use rustchat_chat::ids::{ChangeId, ConversationId};
use rustchat_chat::rooms::{Switch, Switches};
use rustchat_chat::rows::{Profile, UnreadMark};
use rustchat_chat::users::irc::{IrcDevice, IrcProfile, ReplayGap};

fn unread_mark(rng: &mut StdRng) -> UnreadMark {
    UnreadMark { conversation: conversation(rng), first: seq(rng), count: rng.random() }
}

pub(super) fn profile(rng: &mut StdRng) -> Profile {
    Profile {
        full_name: text(rng),
        away: text(rng),
        changed_at_ms: rng.random(),
        unread_marks: list(rng, 0, unread_mark),
        favourites: list(rng, 0, conversation),
        away_until_ms: some(rng, |rng| rng.random()),
        has_lost_push: rng.random(),
        mutes: list(rng, 0, |rng| (conversation(rng), rng.random())),
        changes: list(rng, 0, |rng| ChangeId(rng.random())),
        irc: some(rng, irc_profile).unwrap_or_default(),
    }
}

fn irc_profile(rng: &mut StdRng) -> IrcProfile {
    IrcProfile { nick: text(rng), username: text(rng), real_name: text(rng), is_bot: rng.random() }
}

pub(super) fn gap(rng: &mut StdRng) -> ReplayGap {
    ReplayGap { conversation: conversation(rng), first: seq(rng) }
}

pub(super) fn irc_device(rng: &mut StdRng) -> IrcDevice {
    IrcDevice { gaps: list(rng, 0, gap), ended_epoch: rng.random() }
}

/// `None` stands for [`mention_all`], which is encoded as an attribute, too.
fn attribute(rng: &mut StdRng, room: ConversationId) -> Option<Attribute> {
    Some(match rng.random_range(0..10) {
        8 | 9 => push_log::attribute(rng),
        6 => Attribute::Irc(irc_profile(rng)),
        0 => Attribute::FullName(text(rng)),
        1 => Attribute::Away(text(rng)),
        2 => Attribute::UnreadMark(unread_mark(rng)),
        3 => Attribute::DeviceName { device: device(rng), name: text(rng) },
        4 => Attribute::Pin { room, pin: pin(rng), on: rng.random() },
        5 => Attribute::Favourite { conversation: room, on: rng.random() },
        _ => return None,
    })
}

fn mention_all(rng: &mut StdRng) -> RoomAction {
    let setting = RoomSetting::Switch(Switch::MentionAll, rng.random());
    RoomAction::Set { setting, version: rng.random() }
}

pub(super) fn command(rng: &mut StdRng) -> Command {
    if rng.random_bool(0.3) {
        return Command::Files(files::command(rng));
    }
    if rng.random_bool(0.3) {
        return Command::Push(push_log::command(rng));
    }
    let change = rooms::change(rng);
    if rng.random_bool(0.2) {
        let deleted = list(rng, 0, seqs);
        let found = ResolveDeletions { room: change.room, upto: seq(rng), deleted };
        return Command::ResolveDeletions(found);
    }
    if rng.random_bool(0.1) {
        return Command::DeleteRoom { room: change.room, created_by: change.change };
    }
    let room = conversation(rng);
    let Some(attribute) = attribute(rng, room) else {
        return Command::ChangeRoom(ChangeRoom { room, action: mention_all(rng), ..change });
    };
    Command::SetAttribute(SetAttribute { by: change.by, change: change.change, attribute })
}

pub(super) fn request(rng: &mut StdRng) -> Request {
    match rng.random_range(0..6) {
        2 => Request::SuggestDeviceName(text(rng)),
        0 => Request::WatchPeople { since_ms: rng.random() },
        1 => Request::DeviceNames { request: small(rng) },
        3 => Request::IrcServers { request: small(rng) },
        _ => {
            let request = small(rng);
            let room = conversation(rng);
            match attribute(rng, room) {
                Some(attribute) => Request::SetAttribute { request, attribute },
                None => Request::ChangeRoom { request, room, action: mention_all(rng) },
            }
        }
    }
}

pub(super) fn reply(rng: &mut StdRng) -> Reply {
    let person = |rng: &mut StdRng| Person {
        user: user(rng),
        name: text(rng),
        full_name: text(rng),
        away: text(rng),
        is_bot: rng.random(),
        is_disabled: rng.random(),
        away_until_ms: some(rng, |rng| rng.random()),
    };
    match rng.random_range(0..4) {
        3 => {
            let servers = list(rng, 0, irc_server);
            Reply::IrcServers { request: small(rng), servers, unknown: list(rng, 0, text) }
        }
        0 => Reply::People { people: list(rng, 0, person), complete_ms: some(rng, RngExt::random) },
        1 => {
            let devices = list(rng, 0, |rng| (device(rng), text(rng)));
            Reply::DeviceNames { request: small(rng), devices }
        }
        _ => Reply::Details(Details {
            conversation: conversation(rng),
            mentions: list(rng, 0, seq),
            seen_mentions: list(rng, 0, seq),
            has_unlisted_mentions: rng.random(),
            pins: list(rng, 0, pin),
            unread_mark: some(rng, unread_mark),
            is_favourite: rng.random(),
            urgent: list(rng, 0, push_frames::urgent),
            muted_until_ms: some(rng, |rng| rng.random()),
            switches: Switches::default().with(Switch::MentionAll, rng.random()),
        }),
    }
}

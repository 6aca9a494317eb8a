//! Random attributes, with their frames, commands and rows.

use super::{conversation, device, files, list, rooms, seq, small, some, text, user};
use crate::additions::{Details, IrcServer, Notice, Person, Request};
use crate::web::Pairing;
use rand::Rng;
use rand::rngs::StdRng;
use rustchat_chat::command::{Attribute, Command, ResolveDeletions, SetAttribute};
use rustchat_chat::ids::{ChangeId, ClusterId, MessageId, SeqRange};
use rustchat_chat::rows::{Pin, Profile, UnreadMark};
use rustchat_chat::users::irc::{IrcDevice, IrcProfile, ReplayGap};

pub(super) fn pin(rng: &mut StdRng) -> Pin {
    let origin = ClusterId(rng.random());
    let message = MessageId { origin, device: device(rng), group: 0, number: seq(rng).0 };
    Pin { message, seq: seq(rng) }
}

pub(super) fn seqs(rng: &mut StdRng) -> SeqRange {
    SeqRange::new(seq(rng), seq(rng))
}

fn unread_mark(rng: &mut StdRng) -> UnreadMark {
    UnreadMark { conversation: conversation(rng), first: seq(rng), count: rng.random() }
}

pub(super) fn profile(rng: &mut StdRng) -> Profile {
    Profile {
        full_name: text(rng),
        away: text(rng),
        changed_at_ms: rng.random(),
        unread_marks: list(rng, 0, unread_mark),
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

fn irc_server(rng: &mut StdRng) -> IrcServer {
    let fingerprint = text(rng).into_bytes();
    IrcServer { host: text(rng), port: rng.random(), tls: rng.random(), fingerprint }
}

fn attribute(rng: &mut StdRng) -> Attribute {
    let room = conversation(rng);
    match rng.random_range(0..7) {
        6 => Attribute::Irc(irc_profile(rng)),
        0 => Attribute::FullName(text(rng)),
        1 => Attribute::Away(text(rng)),
        2 => Attribute::UnreadMark(unread_mark(rng)),
        3 => Attribute::DeviceName { device: device(rng), name: text(rng) },
        4 => Attribute::Pin { room, pin: pin(rng), on: rng.random() },
        _ => Attribute::OpenMentions { room, on: rng.random(), version: rng.random() },
    }
}

pub(super) fn command(rng: &mut StdRng) -> Command {
    if rng.random_bool(0.3) {
        return Command::Files(files::command(rng));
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
    let attribute = attribute(rng);
    Command::SetAttribute(SetAttribute { by: change.by, change: change.change, attribute })
}

pub fn request(rng: &mut StdRng) -> Request {
    match rng.random_range(0..11) {
        9 => Request::WebUrls { request: small(rng) },
        10 => Request::Pair(Pairing { secret: rng.random(), key: some(rng, Rng::random) }),
        6.. => files::request(rng),
        2 => Request::SuggestDeviceName(text(rng)),
        0 => Request::WatchPeople { since_ms: rng.random() },
        1 => Request::DeviceNames { request: small(rng) },
        3 => Request::IrcServers { request: small(rng) },
        _ => Request::SetAttribute { request: small(rng), attribute: attribute(rng) },
    }
}

pub fn notice(rng: &mut StdRng) -> Notice {
    let person = |rng: &mut StdRng| Person {
        user: user(rng),
        name: text(rng),
        full_name: text(rng),
        away: text(rng),
        is_bot: rng.random(),
        is_disabled: rng.random(),
    };
    match rng.random_range(0..8) {
        7 => {
            let urls = list(rng, 0, text);
            Notice::WebUrls { request: small(rng), urls, complete: rng.random() }
        }
        4.. => files::notice(rng),
        3 => {
            let servers = list(rng, 0, irc_server);
            Notice::IrcServers { request: small(rng), servers, unknown: list(rng, 0, text) }
        }
        0 => Notice::People { people: list(rng, 0, person), complete_ms: some(rng, Rng::random) },
        1 => {
            let devices = list(rng, 0, |rng| (device(rng), text(rng)));
            Notice::DeviceNames { request: small(rng), devices }
        }
        _ => Notice::Details(Details {
            conversation: conversation(rng),
            mentions: list(rng, 0, seq),
            pins: list(rng, 0, pin),
            unread_mark: some(rng, unread_mark),
            open_mentions: rng.random(),
        }),
    }
}

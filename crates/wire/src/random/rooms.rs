//! Random rooms: rows, commands and messages to clients.

use super::{conversation, device, list, number, parts, role, seq, small, some, text, user};
use crate::message::RoomInfo;
use rand::RngExt;
use rand::rngs::StdRng;
use rustchat_chat::command::{ChangeRoom, Requester, RoomAction, RoomSetting, SessionRef};
use rustchat_chat::ids::{ChangeId, Seq, UserId};
use rustchat_chat::links::LinkNumber;
use rustchat_chat::name::RoomName;
use rustchat_chat::rooms::{
    Attention, MessageKey, MissedMention, RoomInvitation, Switch, Switches,
};
use rustchat_chat::rows::{Notify, OriginalRoom, Room, RoomMember};

fn notify(rng: &mut StdRng) -> Notify {
    [Notify::All, Notify::Mentions, Notify::Nothing][rng.random_range(0..3)]
}

fn setting(rng: &mut StdRng) -> RoomSetting {
    match rng.random_range(0..8) {
        0 => RoomSetting::Name(text(rng)),
        1 => RoomSetting::Topic(text(rng)),
        2 => RoomSetting::Switch(Switch::Private, rng.random()),
        3 => RoomSetting::Switch(Switch::Moderated, rng.random()),
        4 => RoomSetting::Switch(Switch::SharedHistory, rng.random()),
        5 => RoomSetting::Switch(Switch::Default, rng.random()),
        6 => RoomSetting::Switch(Switch::OpenTopic, rng.random()),
        _ => RoomSetting::Switch(Switch::Archived, rng.random()),
    }
}

pub(super) fn action(rng: &mut StdRng) -> RoomAction {
    match rng.random_range(0..7) {
        0 => RoomAction::Create { name: text(rng), topic: text(rng), private: rng.random() },
        1 => RoomAction::Set { setting: setting(rng), version: rng.random() },
        // The default ID means the requesting user.
        2 => {
            let user: UserId = some(rng, user).unwrap_or_default();
            RoomAction::SetRole { user, role: role(rng) }
        }
        3 => RoomAction::Remove { user: user(rng), reason: text(rng) },
        4 => RoomAction::SetVoice { user: user(rng), on: rng.random() },
        5 => RoomAction::CreateGroup(list(rng, 0, user)),
        _ => RoomAction::SetNotify(notify(rng)),
    }
}

pub(super) fn change(rng: &mut StdRng) -> ChangeRoom {
    let by = some(rng, |rng| Requester::User { user: user(rng), by: session_ref(rng) });
    ChangeRoom {
        by: by.unwrap_or(Requester::Operator),
        change: ChangeId(rng.random()),
        room: conversation(rng),
        action: action(rng),
    }
}

pub(super) fn room(rng: &mut StdRng) -> Room {
    let mut room = Room {
        id: conversation(rng),
        name: some(rng, |_| RoomName::exact("4th-floor.b_2").unwrap()),
        created_by: ChangeId(rng.random()),
        creator: some(rng, user),
        topic_seq: Seq(rng.random()),
        former_names: list(rng, 0, |_| RoomName::exact("hr").unwrap()),
        topic: text(rng),
        switches: switches(
            rng,
            &[Switch::Private, Switch::Moderated, Switch::Default, Switch::Archived],
        ),
        shared_from: some(rng, seq),
        version: rng.random(),
        last_seq: Seq(rng.random()),
        last_at_ms: rng.random(),
        notes: rng.random(),
        recent_notes: list(rng, 0, seq),
        all_mentions: list(rng, 0, seq),
        ..Room::default()
    };
    room.switches.set(Switch::MentionAll, rng.random());
    room.pins = list(rng, 0, parts::pin);
    room.deleted = list(rng, 0, parts::seqs);
    room.unresolved_deletions = some(rng, parts::seqs);
    room.shared = list(rng, 0, |rng| LinkNumber(number(rng)));
    room.switches.set(Switch::OpenTopic, rng.random());
    Room {
        created_at_ms: rng.random(),
        is_group: rng.random(),
        missed_mentions: list(rng, 0, |rng| MissedMention {
            user: user(rng),
            sender: user(rng),
            message: MessageKey(rng.random()),
            seq: seq(rng),
            notes: rng.random(),
            at_ms: rng.random(),
        }),
        topic_set: some(rng, |rng| (user(rng), rng.random())),
        space: super::space::of_history(rng),
        original: some(rng, |rng| OriginalRoom {
            link: LinkNumber(number(rng)),
            id: conversation(rng),
            members: rng.random(),
        }),
        ..room
    }
}

fn switches(rng: &mut StdRng, possible: &[Switch]) -> Switches {
    possible.iter().fold(Switches::default(), |set, switch| set.with(*switch, rng.random()))
}

pub(super) fn room_member(rng: &mut StdRng) -> RoomMember {
    RoomMember {
        voiced: rng.random(),
        added_by: rng.random(),
        is_unconfirmed: rng.random(),
        room: conversation(rng),
        user: user(rng),
        role: role(rng),
        notify: notify(rng),
        since: Seq(rng.random()),
        visible_from: Seq(rng.random()),
        delivered: Seq(rng.random()),
        read: Seq(rng.random()),
        notes_read: rng.random(),
        mentions: list(rng, 0, seq).into(),
        changes: some(rng, |rng| [0; 2].map(|_| ChangeId(rng.random()))).unwrap_or_default(),
        attention: some(rng, |rng| {
            Box::new(Attention {
                invitation: some(rng, invitation),
                replies: list(rng, 0, seq),
                seen: list(rng, 0, seq),
                followed: list(rng, 0, |rng| MessageKey(rng.random())),
                subscribed: list(rng, 0, |rng| MessageKey(rng.random())),
                unfollowed: list(rng, 0, |rng| MessageKey(rng.random())),
            })
        }),
    }
}

fn invitation(rng: &mut StdRng) -> RoomInvitation {
    RoomInvitation { by: text(rng), seq: seq(rng), from: seq(rng) }
}

pub(super) fn info(rng: &mut StdRng) -> RoomInfo {
    use Switch::{Archived, Default, Moderated, Private, SharedHistory};
    RoomInfo {
        topic: text(rng),
        switches: switches(rng, &[Private, Moderated, Archived, Default, SharedHistory]),
        members: small(rng),
        version: rng.random(),
        role: role(rng),
        notify: notify(rng),
        visible_from: Seq(rng.random()),
        pushed_from: Seq(rng.random()),
        read: Seq(rng.random()),
        unread: rng.random(),
        mentions: small(rng),
        invitation: some(rng, invitation),
        is_group: rng.random(),
        may_write: some(rng, RngExt::random),
        may_pin: some(rng, RngExt::random),
        since: Seq(rng.random()),
    }
}

pub(super) fn session_ref(rng: &mut StdRng) -> SessionRef {
    SessionRef { device: device(rng), epoch: rng.random() }
}

//! The audit lines of the `rooms` commands.

use super::{Line, on_or_off};
use rustchat_admin_api::rooms::{RoomQuery, RoomRequest, SetRequest};
use rustchat_chat::rooms::Switch;

pub(crate) fn list(query: RoomQuery) -> Line {
    match query.members {
        Some(room) => Line::new("rooms members").word(room),
        None => Line::new("rooms list"),
    }
}

pub(crate) fn change(request: RoomRequest) -> Line {
    match request {
        RoomRequest::Create(new) => Line::new("rooms create")
            .or_typed("rooms add")
            .word(new.room)
            .text("--topic", &new.topic)
            .flag("--private", new.private)
            .flag("--default", new.default)
            .option("--owner", new.owner),
        RoomRequest::Set(request) => settings(request),
        RoomRequest::Role(it) => Line::new("rooms role").words([it.room, it.user, it.role]),
        RoomRequest::Join(it) => {
            Line::new("rooms join").word(it.room).words(it.users).flag("--everybody", it.everybody)
        }
        RoomRequest::Delete(it) => {
            Line::new("rooms delete").word(it.room).flag("--dry-run", it.dry_run)
        }
    }
}

fn settings(request: SetRequest) -> Line {
    let command = match request.switches.get(Switch::Archived) {
        Some(true) => "rooms archive",
        Some(false) => "rooms unarchive",
        None => "rooms set",
    };
    let mut line = Line::new(command).word(request.room).option("--name", request.name);
    for (switch, on) in request.switches.iter().filter(|(switch, _)| *switch != Switch::Archived) {
        line = line.word(format!("--{}", switch.word())).word(on_or_off(on));
    }
    // The topic is last, since a long record is cut off.
    line.option("--topic", request.topic)
}

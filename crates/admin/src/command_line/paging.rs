//! The audit lines of the commands for push notifications, teams and drills.

use super::{Line, time};
use rustchat_admin_api::push::{DRILL_BOT, DrillRequest, KeyRequest, PauseRequest};
use rustchat_admin_api::teams::TeamRequest;

pub(crate) fn push_status((): ()) -> Line {
    Line::new("push status")
}

pub(crate) fn pause(PauseRequest { paused }: PauseRequest) -> Line {
    Line::new(if paused { "push pause" } else { "push resume" })
}

pub(crate) fn change_keys(request: KeyRequest) -> Line {
    match request {
        KeyRequest::Rotate {} => Line::new("push rotate-key"),
        KeyRequest::EndOld { dry_run } => Line::new("push end-old-keys").flag("--dry-run", dry_run),
    }
}

pub(crate) fn list_teams((): ()) -> Line {
    Line::new("team list")
}

pub(crate) fn change_team(request: TeamRequest) -> Line {
    match request {
        TeamRequest::Set { team, members, empty_ok } => {
            Line::new("team set").word(team).flag("--empty-ok", empty_ok).words(members)
        }
        TeamRequest::Delete { team } => Line::new("team delete").word(team),
        TeamRequest::Allow { team, user } => Line::new("team allow").word(team).id(&user),
        TeamRequest::Disallow { team, user } => Line::new("team disallow").word(team).id(&user),
    }
}

pub(crate) fn drill(request: DrillRequest) -> Line {
    match request {
        DrillRequest::Start(new) => Line::new("drill")
            .word(new.room)
            .text("--within", &time(new.within_s))
            .option("--name", Some(new.name).filter(|name| name != DRILL_BOT))
            .words(new.people),
        DrillRequest::End(_) => Line::new("drill").comment("ends it"),
    }
}

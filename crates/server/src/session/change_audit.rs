//! Describes a user's changes to devices, tokens, links, passwords, factors and roles for the audit
//! trail. No description has a secret or a hash.

use rustchat_chat::command::{
    AccountCommand, ChangeRoom, Command, FactorAction, RemoveDevice, RoomAction,
};
use rustchat_chat::ids::UserId;
use rustchat_chat::rooms::note::role_word;
use rustchat_chat::rows::RoomRole;
use rustchat_chat::state::State;

/// Describes `user`'s command before it is applied; `None` if the trail does not record it.
pub(super) fn describe(state: &State, user: UserId, command: &Command) -> Option<String> {
    Some(match command {
        Command::RemoveDevice(remove) => of_revocation(state, remove),
        Command::SetPassword(set) if set.keep_devices => "change the password".to_owned(),
        Command::SetPassword(_) => "change the password and revoke the other devices".to_owned(),
        Command::Account(AccountCommand::AddToken(add)) => {
            format!("add the token or link {} {:?}", add.device.short(), add.label)
        }
        Command::Account(AccountCommand::ChangeFactor(change)) => match change.action {
            FactorAction::Enrol(_) if state.factor_of(user).is_some() => {
                "replace the second factor".to_owned()
            }
            FactorAction::Enrol(_) => "set up a second factor".to_owned(),
            FactorAction::Remove => "remove the second factor".to_owned(),
            FactorAction::Confirm => "confirm this device with a code".to_owned(),
        },
        Command::ChangeRoom(change) => of_role(state, user, change)?,
        _ => return None,
    })
}

fn of_revocation(state: &State, remove: &RemoveDevice) -> String {
    let others = if remove.with_descendants {
        state.descendants_for(remove.by.device, remove.device).iter().map(|row| row.id).collect()
    } else if remove.device == remove.by.device {
        return "log out".to_owned();
    } else {
        state.unused_tokens_from(remove.user, &[remove.device])
    };
    let all: Vec<_> = [remove.device].into_iter().chain(others).map(|id| id.short()).collect();
    format!("revoke {}", all.join(", "))
}

/// Joining and leaving are left out, because they give nobody else access.
fn of_role(state: &State, own: UserId, change: &ChangeRoom) -> Option<String> {
    let (user, role) = match change.action {
        RoomAction::SetRole { user, role } => (user, role),
        RoomAction::Remove { user, .. } => (user, RoomRole::None),
        _ => return None,
    };
    if user == own && role <= RoomRole::Member {
        return None;
    }
    let room = state.room(change.room)?.row.name.as_ref()?;
    Some(format!("set the role of {} in {room} to {}", state.name_of(user), role_word(role)))
}

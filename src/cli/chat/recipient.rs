//! Finds the user or the room that an option names.

use rustchat_chat::command::Target;
use rustchat_chat::ids::ConversationId;
use rustchat_chat::name::{FullName, RoomName};
use rustchat_chat::refusal::Refusal;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::outcome::Failure;
use rustchat_client_core::{Client, ClientError, FoundUser};
use std::time::Duration;

/// Retry interval while something needed is not available, such as the user's own cluster.
pub(super) const RETRY_DELAY: Duration = Duration::from_secs(1);

/// Parses the name of a user or room given in an option, as `eve`, `@eve`, `eve@east` or `#ops`.
pub(super) fn full_name(option: &str, name: &str) -> Result<String, Failure> {
    let folded = if name.starts_with('#') {
        RoomName::fold(name).map(|room| room.to_string())
    } else {
        FullName::fold(name.strip_prefix('@').unwrap_or(name)).map(|user| user.to_string())
    };
    folded.map_err(|why| Failure::usage(format!("{option} {name:?}: {why}")))
}

/// Finds a room and joins it, unless the user is in it. Retries until a server answers and the
/// cluster supports rooms.
pub(super) async fn join(client: &Client, room: &str) -> Result<ConversationId, Failure> {
    let mut warned = false;
    loop {
        match client.join_room(room).await {
            Err(ClientError::Timeout) => {}
            Err(ClientError::Refused(why @ Refusal::NotUpgraded)) => {
                if !std::mem::replace(&mut warned, true) {
                    warn(&format!("{room}: {why}; trying again"));
                }
                tokio::time::sleep(RETRY_DELAY).await;
            }
            Err(ClientError::Refused(Refusal::NoSuchConversation)) => {
                return Err(Failure::usage(format!("there is no room {room}")));
            }
            joined => return Ok(joined?),
        }
    }
}

/// Finds the user or room with this name.
pub(super) async fn recipient(client: &Client, name: &str) -> Result<Target, Failure> {
    if name.starts_with('#') {
        return Ok(Target::Conversation(join(client, name).await?));
    }
    Ok(Target::User(look_up(client, name).await?.user))
}

/// Looks the user up. Retries until a server, or the user's own cluster, answers.
async fn look_up(client: &Client, name: &str) -> Result<FoundUser, Failure> {
    let mut warned = false;
    loop {
        match client.lookup(name).await {
            Err(ClientError::Timeout) => {}
            Err(ClientError::Refused(why @ Refusal::Unreachable)) => {
                if !std::mem::replace(&mut warned, true) {
                    warn(&format!("{name}: {why}; trying again"));
                }
                tokio::time::sleep(RETRY_DELAY).await;
            }
            Err(ClientError::Refused(why @ Refusal::NotLinked)) => {
                return Err(Failure::usage(format!("{name:?}: {why}")));
            }
            Err(ClientError::Refused(Refusal::NoSuchUser)) => {
                return Err(Failure::usage(format!("there is no user {name:?}")));
            }
            other => return Ok(other?),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_name_users_and_rooms() {
        let name = |name: &str| full_name("--send", name).ok();
        assert_eq!(name("@Eve@East").as_deref(), Some("eve@east"));
        assert_eq!(name("#Ops").as_deref(), Some("#ops"));
        assert_eq!(name("#2026-q1").as_deref(), Some("#2026-q1"));
        for bad in ["", "#", "##ops", "#o ps", "2026", "@"] {
            assert_eq!(name(bad), None, "{bad:?}");
        }
    }
}

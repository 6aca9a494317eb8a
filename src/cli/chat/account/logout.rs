//! `rustchat logout`: logs a user out on this machine.

use super::args::LogoutArgs;
use super::{log_in_once, login_failure, revoke_device};
use crate::cli::chat::connect::{client_config, state_dir};
use rustchat_cli_core::console::output::{print_lines, warn};
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_client_core::device::{Device, DeviceSummary};
use rustchat_client_core::{ClientError, LoginFactor};
use rustchat_tui::chat::erase_texts;

/// Revokes the user's devices on this machine and deletes their data.
///
/// Exits with 5 if a chat is running or messages are unsent, and with 75 if no server answers in
/// time. Devices that were not revoked then stay as they are.
pub(crate) async fn run(args: &LogoutArgs) -> Outcome {
    let mut config = client_config(&args.connect)?;
    // Use only the token: logging out must not create a new login.
    config.account.password = None;
    config.account.register = false;
    let state = state_dir(&args.connect)?;
    let name = config.account.name.clone();
    let devices = Device::list(&state, &name)?;
    check_removable(&devices, args.accept_loss, &name)?;
    loop {
        let all = Device::list(&state, &name)?;
        for unknown in all.iter().filter(|device| !device.has_token) {
            Device::remove(&unknown.dir)?;
        }
        if all.iter().all(|device| !device.has_token) {
            break;
        }
        match log_in_once(config.clone(), LoginFactor::default()).await {
            Ok(client) => {
                let client = client.discarding_queued();
                let device = client.device();
                revoke_device(client, device).await?;
            }
            // The device was revoked already, so its token is gone.
            Err(ClientError::PasswordNeeded) => {}
            Err(error) => return Err(login_failure(error, &config)),
        }
    }
    let dir = state.join(&name);
    match erase_texts(&dir, args.accept_loss) {
        Ok(false) => {}
        Ok(true) => warn(&format!(
            "drafts of {name} stay for the next login: to remove them, repeat with --accept-loss"
        )),
        Err(why) => warn(&format!("saved texts stay ({why}): delete {}", dir.display())),
    }
    let result = if devices.is_empty() { "not logged in" } else { "logged out" };
    print_lines(&format!("{name} is {result} here"))?;
    Ok(End::Done)
}

fn check_removable(
    devices: &[DeviceSummary],
    accept_loss: bool,
    name: &str,
) -> Result<(), Failure> {
    if devices.iter().any(|device| device.is_held) {
        let text = format!("a chat of {name} is running here: quit it first");
        return Err(Failure::text(Kind::Refused, text));
    }
    let unsent: u64 = devices.iter().map(|device| device.unsent).sum();
    if unsent > 0 && !accept_loss {
        return Err(Failure::text(
            Kind::Refused,
            format!(
                "{unsent} messages of {name} are not sent yet: open the chat once more while a \
                 server answers, or discard them with --accept-loss"
            ),
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::command::Target;
    use rustchat_chat::ids::ConversationId;
    use rustchat_chat::messages::Body;

    #[test]
    fn a_device_that_is_in_use_or_has_unsent_messages_stays() {
        let state = tempfile::tempdir().unwrap();
        let look = || Device::list(state.path(), "alice").unwrap();
        assert_eq!(look(), []);
        let (device, mut outbox) = Device::take(state.path(), "alice", None).unwrap();
        let why = check_removable(&look(), true, "alice").unwrap_err();
        assert_eq!(why.kind, Kind::Refused);
        assert!(why.to_string().contains("a chat of alice is running here"), "{why}");
        let to = Target::Conversation(ConversationId(1));
        outbox.append(to, vec![Body::text("not sent")]).unwrap();
        drop((device, outbox));
        let why = check_removable(&look(), false, "alice").unwrap_err();
        assert!(why.to_string().starts_with("1 messages of alice are not sent yet"), "{why}");
        assert!(check_removable(&look(), true, "alice").is_ok());
        let dir = look().remove(0).dir;
        Device::remove(&dir).unwrap();
        assert!(!dir.exists() && look().is_empty());
    }
}

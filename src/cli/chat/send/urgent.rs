//! `--urgent` on servers that cannot do all that it asks for.

use rustchat_chat::refusal::Refusal;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::outcome::End;
use rustchat_client_core::{Client, ClientError};
use rustchat_tui::chat::push::{NOT_URGENT, describe_state};
use rustchat_wire::message::PushState;

/// The result for a message that gets committed. It is sent in any case, since an alert that does
/// not repeat is better than none.
pub(super) async fn check(client: &Client, is_urgent: bool) -> End {
    if !is_urgent {
        return End::Done;
    }
    match client.push_info().await {
        Err(ClientError::Refused(Refusal::OldServers)) => {
            warn(NOT_URGENT);
            return End::Degraded;
        }
        Ok(info) if info.state == PushState::Paused => warn(describe_state(info.state)),
        _ => {}
    }
    End::Done
}

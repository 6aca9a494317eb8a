//! Follows an acknowledgement to its outcome. It is not in the outbox, so the user must learn if
//! no server confirms it, even when they quit meanwhile.

use crate::chat::msg::Msg;
use rustchat_client_core::ClientError;

/// Waits for `sending`, at most until `deadline` resolves. `origin` is such as `bob in #ops`.
pub(crate) async fn outcome(
    command: &str,
    origin: &str,
    sending: impl Future<Output = Result<(), ClientError>>,
    deadline: impl Future<Output = ()>,
) -> Msg {
    let result = tokio::select! {
        biased;
        result = sending => result,
        () = deadline => Err(ClientError::Timeout),
    };
    let why = match result {
        Ok(()) => return Msg::EffectDone(Ok(format!("You have answered {origin}"))),
        Err(ClientError::Timeout) => format!("no server has confirmed it. Type {command} again"),
        Err(why) => why.to_string(),
    };
    Msg::NotAcknowledged(format!("Your answer to {origin} was not sent: {why}"))
}

//! `rustchat passwd`: changes a user's password.

use super::args::PasswdArgs;
use super::{log_in, subscribed, warn_after_revocation};
use crate::cli::chat::connect::client_config;
use rustchat_chat::refusal::Refusal;
use rustchat_cli_core::console::output::{print_lines, warn};
use rustchat_cli_core::console::prompt::{ask, ask_new, new_password_from};
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_client_core::{ClientError, NewPassword};

/// Changes the password, and logs the other devices out unless `--keep-devices` is given.
///
/// Exits with 77 if the old password is wrong, and with 75 if no server answers in time.
pub(crate) async fn run(args: &PasswdArgs) -> Outcome {
    let mut config = client_config(&args.connect)?;
    let name = config.account.name.clone();
    let old = match config.account.password.take() {
        Some(old) => old,
        None => ask(format!("Password for {name}: ")).await?,
    };
    let new = match &args.new_password_file {
        Some(file) => new_password_from(file, &name)?,
        None => ask_new(format!("New password for {name}: "), &name).await?,
    };
    // A device without a token needs the password to log in.
    config.account.password = Some(old.clone());
    let client = log_in(config, &args.connect).await?;
    let what = if new == old { "is the same as before" } else { "is changed" };
    let request = NewPassword { old, new, keep_devices: args.keep_devices };
    let ends_push =
        !args.keep_devices && subscribed(&client).await.iter().any(|it| *it != client.device());
    let result = client.change_password(request).await;
    if result.is_ok() && !args.keep_devices {
        warn_after_revocation(&client).await;
    }
    client.close().await;
    match result {
        Ok(()) => {}
        Err(ClientError::Refused(Refusal::BadCredentials)) => {
            return Err(Failure::text(Kind::Auth, "the old password is wrong"));
        }
        Err(why) => return Err(why.into()),
    }
    let others = if args.keep_devices { "stay logged in" } else { "are logged out" };
    print_lines(&format!("the password of {name} {what}; all other devices {others}"))?;
    if ends_push {
        warn(
            "their push has ended: turn it on again in each browser, and see `rustchat ntfy show`",
        );
    }
    Ok(End::Done)
}

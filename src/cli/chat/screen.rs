//! `rustchat chat` with its terminal interface: log file, first login, and what is printed after
//! the interface closes.

use super::account::{factor, login_failure};
use super::args::ChatArgs;
use super::connect::{ask_about, ask_which, client_config, own_settings, state_dir, user_name};
use super::enrolment::Reader;
use super::first_login::{self, why_a_password};
use super::options::chat_options;
use crate::telemetry;
use rustchat_chat::refusal::Refusal;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_cli_core::runtime::interruptible;
use rustchat_cli_core::shared_args::ConnectArgs;
use rustchat_client_core::device::Device;
use rustchat_client_core::{ClientConfig, ClientError};
use rustchat_tui::chat::{self, ChatOptions, Ended};
use std::io::{self, IsTerminal};

/// Runs the chat until the user quits.
pub(crate) async fn run(args: &ChatArgs) -> Outcome {
    if args.json {
        return Err(Failure::usage("--json needs --send or --tail"));
    }
    let has_terminal = io::stdin().is_terminal() && io::stdout().is_terminal();
    let mut connect = args.connect.clone();
    let settings = own_settings(&connect)?;
    if has_terminal && user_name(&connect, &settings)?.is_none() {
        first_login::ask_name(&mut connect).await?;
    }
    connect.user = user_name(&connect, &settings)?;
    let mut config = client_config(&connect)?;
    if !has_terminal {
        return Err(Failure::usage("no terminal; without one use --send TO or --tail"));
    }
    let options = chat_options(args)?;
    ask_which(&mut config).await?;
    // Kept until the end, since dropping it flushes the log file.
    let _log = telemetry::to_file(&state_dir(&connect)?, "chat");
    let name = config.account.name.clone();
    show(connect.clone(), config, options).await.inspect_err(|_| print_stranded(&connect, &name))
}

/// Reports the messages that stay in the outbox after a failure, such as a rejected login.
fn print_stranded(args: &ConnectArgs, name: &str) {
    let devices = state_dir(args).ok().and_then(|state| Device::list(&state, name).ok());
    if devices.iter().flatten().any(|device| device.unsent > 0) {
        warn(&format!("unsent messages are saved here, and are sent when {name} logs in"));
    }
}

/// Runs the chat. Asks for a password and a code if the device turns out to need them.
async fn show(mut args: ConnectArgs, mut config: ClientConfig, options: ChatOptions) -> Outcome {
    loop {
        let ended = Box::pin(chat::run(config.clone(), options.clone())).await;
        match ended.map_err(|why| Failure::new(Kind::Io, why))? {
            Ended::Quit { unsent } => {
                let name = &config.account.name;
                print_unsent(&unsent, name);
                first_login::remember(
                    &state_dir(&args)?,
                    args.user.as_deref().unwrap_or(name),
                    name,
                );
                return Ok(End::Done);
            }
            Ended::Failed(ClientError::PasswordNeeded) if config.account.password.is_none() => {
                warn(&why_a_password(&config));
                log_in(&mut args, &mut config).await?;
            }
            Ended::Failed(why) if why.wants_code() => log_in(&mut args, &mut config).await?,
            Ended::FactorSetup => {
                // A link that the chat has used must not be tried again.
                config.account.register = false;
                if let Err(why) = Box::pin(set_up_factor(&args, config.clone())).await {
                    warn(&why.to_string());
                }
                first_login::wait_for_enter().await?;
            }
            Ended::Failed(ClientError::NewCluster { server, key }) => {
                ask_about(&mut config.finding, &server, key).await?;
            }
            Ended::Failed(ClientError::Refused(Refusal::BadCredentials))
                if !config.account.register =>
            {
                let text = "wrong name or password. New here? Add --register";
                return Err(Failure::text(Kind::Auth, text));
            }
            Ended::Failed(why) => return Err(login_failure(why, &config)),
        }
    }
}

async fn log_in(args: &mut ConnectArgs, config: &mut ClientConfig) -> Result<(), Failure> {
    Box::pin(first_login::log_in(args, config)).await?;
    // At a later login they would be wrong guesses.
    args.code.clear();
    Ok(())
}

/// Runs `factor setup` for `/factor`.
async fn set_up_factor(args: &ConnectArgs, mut config: ClientConfig) -> Outcome {
    warn("the chat is closed until you are done; Ctrl+C cancels");
    let args = ConnectArgs { code: Vec::new(), ..args.clone() };
    // A password that was typed earlier does not prove who is at the keyboard now.
    config.account.password = client_config(&args)?.account.password;
    interruptible(factor::set_up(&args, config, Reader::Text)).await
}

/// Lists the messages that are still unsent and stay on this machine.
fn print_unsent(unsent: &[(u64, String)], name: &str) {
    let count: u64 = unsent.iter().map(|(count, _)| count).sum();
    if count == 0 {
        return;
    }
    let each: Vec<_> = unsent.iter().map(|(count, to)| format!("{count} for {to}")).collect();
    let (messages, are) = if count == 1 { ("message", "is") } else { ("messages", "are") };
    let text = format!("{count} {messages} not sent yet ({})", each.join(", "));
    warn(&format!("{text}; saved here, and {are} sent when {name} starts the chat again"));
}

//! The first login of `rustchat chat` on a machine: asks for the name and the password, offers to
//! register a new name, and remembers the user.

use super::account::{AccountClient, log_in_once, login_failure, try_log_in};
use super::connect::{LAST_USER, ask_password, last_user, password_command};
use super::second_factor::SecondFactor;
use rustchat_chat::limits;
use rustchat_chat::name::{FullName, UserName};
use rustchat_chat::refusal::Refusal;
use rustchat_cli_core::codes::PastedLink;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::console::prompt::{ask_again, ask_line, confirm};
use rustchat_cli_core::outcome::{Failure, Kind};
use rustchat_cli_core::shared_args::ConnectArgs;
use rustchat_client_core::device::{Device, LocalDevice};
use rustchat_client_core::{ClientConfig, ClientError, LoginFactor};
use std::io::Write;
use std::path::Path;
use std::time::Duration;
use tokio::time::timeout;

/// How often a name or a password may be typed.
const ATTEMPTS: usize = 5;
/// Time limit for the logins. After it, the chat opens and keeps retrying.
const LOGIN_TIMEOUT: Duration = Duration::from_secs(15);
/// Time limit for the login of a spare device.
const SPARE_LOGIN_TIMEOUT: Duration = Duration::from_secs(5);

/// Remembers a user who is logged in on this machine. Errors are only logged: the next chat asks
/// for the name.
pub(super) fn remember(state: &Path, user: &str, name: &str) {
    let is_known =
        Device::list(state, name).is_ok_and(|all| all.iter().any(|device| device.has_token));
    if !is_known || last_user(state).as_deref() == Some(user) {
        return;
    }
    let file = std::fs::File::create(state.join(LAST_USER));
    if let Err(error) = file.and_then(|mut file| writeln!(file, "{user}")) {
        tracing::warn!(event = "client.state", %error, "cannot remember the user");
    }
}

/// Asks for the user name or a link. The default is the name of the operating system account.
pub(super) async fn ask_name(args: &mut ConnectArgs) -> Result<(), Failure> {
    let account = std::env::var("USER").ok().and_then(|name| FullName::fold(&name).ok());
    let account = account.map(|name| name.to_string());
    let usual = account.as_ref().map_or_else(String::new, |name| format!(" [{name}]"));
    warn("if you were sent a link for choosing a password, paste it in place of your name");
    for _ in 0..ATTEMPTS {
        let Some(typed) = ask_line(format!("Your user name{usual}: ")).await? else { break };
        let name = if typed.is_empty() { account.clone().unwrap_or_default() } else { typed };
        let name = without_mail_domain(name).await?;
        match (PastedLink::parse(&name), FullName::fold(&name)) {
            (Ok(link), _) => args.link = Some(link),
            (Err(why), _) if name.contains('/') => warn(&why.to_string()),
            (_, Err(why)) => warn(&why.to_string()),
            _ => args.user = Some(name),
        }
        if args.link.is_some() || args.user.is_some() {
            return Ok(());
        }
    }
    Err(Failure::usage("no user name: give one with --user NAME"))
}

/// Only the user can tell a mail address from `NAME@CLUSTER`, since a cluster's name may have dots.
/// A wrong guess would send a guest's password to another cluster.
async fn without_mail_domain(typed: String) -> Result<String, Failure> {
    let Some(name) = UserName::of_address(&typed) else { return Ok(typed) };
    let question = format!("That looks like a mail address. Log in as {name} (yes/no)? ");
    Ok(if confirm(question).await? { name.to_string() } else { typed })
}

/// Gets the password and logs in. An unknown user may register.
///
/// # Errors
/// The user gives up, or the servers refuse permanently.
pub(super) async fn log_in(args: &ConnectArgs, config: &mut ClientConfig) -> Result<(), Failure> {
    let mut factor = SecondFactor::new(args, &config.account.name);
    for _ in 0..ATTEMPTS {
        if config.account.password.is_none() {
            ask_password(args, &mut config.account).await?;
        }
        let refusal = match factor.log_in(async |input| attempt(config, input).await).await? {
            Ok(Login::Done) => {
                if config.account.uses_link() {
                    config.account.register = false;
                }
                return if factor.has_enrolled() { wait_for_enter().await } else { Ok(()) };
            }
            Ok(Login::Waiting) => return Ok(()),
            Err(ClientError::Refused(refusal)) => refusal,
            Err(why) if why.refusal() == Some(Refusal::PasswordTooShort) => {
                if password_command(args)?.is_some() {
                    return Err(why.into());
                }
                warn(&why.to_string());
                config.account.password = None;
                continue;
            }
            Err(why) => return Err(login_failure(why, config)),
        };
        let name = config.account.name.clone();
        match refusal {
            Refusal::BadCredentials if !config.account.register => {
                if offer_registration(config).await? {
                    continue;
                }
            }
            Refusal::NameTaken => {
                check_reserved(&name)?;
                warn(&format!("{name} is registered already, with another password"));
                config.account.register = false;
            }
            Refusal::InvitationNeeded if config.account.invite.is_none() => {
                let question = "New users need an invitation. Its code: ".to_owned();
                config.account.invite = ask_line(question).await?;
                continue;
            }
            refusal => return Err(login_failure(ClientError::Refused(refusal), config)),
        }
        if password_command(args)?.is_some() {
            // No retry: the command would print the same password.
            let text = "wrong name or password: check password_command in your settings";
            return Err(Failure::text(Kind::Auth, text));
        }
        config.account.password = None;
    }
    Err(Failure::text(Kind::Auth, "wrong name or password"))
}

/// Lets the user read the terminal before the chat covers it.
pub(super) async fn wait_for_enter() -> Result<(), Failure> {
    ask_line("Press Enter to open the chat ".to_owned()).await?;
    Ok(())
}

/// Rejects a reserved name with its own message: the servers would report it as taken.
pub(super) fn check_reserved(name: &str) -> Result<(), Failure> {
    if UserName::fold(name).is_ok_and(|name| name.is_reserved()) {
        let text = format!("the name {name} is reserved: choose another one");
        return Err(Failure::text(Kind::Auth, text));
    }
    Ok(())
}

/// The servers do not say whether a name exists, so ask the user whether to register it.
async fn offer_registration(config: &mut ClientConfig) -> Result<bool, Failure> {
    let name = &config.account.name;
    warn(&format!(
        "is {name} your user name? It may differ from your email address: ask your administrator, \
         and start again with --user NAME"
    ));
    warn("forgot your password? Ask your administrator for a link, and paste that instead");
    let question =
        format!("No user {name} has this password. Register {name} as a new user (yes/no)? ");
    if !confirm(question).await? {
        return Ok(false);
    }
    let password = config.account.password.as_deref().unwrap_or_default();
    let again = ask_again("Repeat the password: ", password, name).await?;
    if again.as_deref().is_some_and(|again| again != password) {
        warn("the two passwords differ");
        return Ok(false);
    }
    config.account.password = again;
    config.account.register = true;
    Ok(true)
}

enum Login {
    Done,
    /// No server has answered in time. The chat opens and keeps retrying.
    Waiting,
}

async fn attempt(config: &ClientConfig, factor: LoginFactor) -> Result<Login, ClientError> {
    if factor != LoginFactor::default() {
        // A code expires too soon for the chat to retry with it.
        let first = log_in_once(config.clone(), factor).await?;
        let state = config.state_dir.iter();
        let mut local = state.flat_map(|state| LocalDevice::all(state, &config.account.name));
        let parent = local.find(|device| device.id == first.device());
        add_spares(config, first, parent.as_ref().map(LoginFactor::spare_of).unwrap_or_default())
            .await;
        return Ok(Login::Done);
    }
    let Ok(first) = timeout(LOGIN_TIMEOUT, try_log_in(config.clone(), factor)).await else {
        return Ok(Login::Waiting);
    };
    add_spares(config, first?, LoginFactor::default()).await;
    Ok(Login::Done)
}

/// Logs spare devices in, and closes them and `first`. A device serves one process at a time, and
/// only the password can add one.
async fn add_spares(config: &ClientConfig, first: AccountClient, factor: LoginFactor) {
    let mut clients = vec![first];
    let mut spare = config.clone();
    spare.account.register = false;
    // Each client holds its device, so that the next one takes another.
    while clients.len() <= limits::SPARE_DEVICES {
        // After a failure, a later process asks for the password.
        let login = try_log_in(spare.clone(), factor.clone());
        let Ok(Ok(client)) = timeout(SPARE_LOGIN_TIMEOUT, login).await else {
            break;
        };
        clients.push(client);
    }
    for client in clients {
        client.close().await;
    }
}

/// Explains the password prompt: the user may have logged in on this machine before.
pub(super) fn why_a_password(config: &ClientConfig) -> String {
    let name = &config.account.name;
    let devices = config.state_dir.as_ref().map(|state| Device::list(state, name));
    let is_in_use = devices.and_then(Result::ok).is_some_and(|all| all.iter().any(|d| d.is_held));
    match (is_in_use && !config.account.uses_link(), config.account.register) {
        (true, _) => format!(
            "{name} is chatting in other windows on this machine. One more needs the password once"
        ),
        (false, true) => format!("choose a password for {name}"),
        (false, false) => format!("{name} is not logged in on this machine yet"),
    }
}

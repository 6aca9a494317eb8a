//! Turns command line options into what the client library needs: names, addresses, passwords and
//! cluster keys.

use rustchat_chat::ids::ClusterId;
use rustchat_chat::name::UserName;
use rustchat_chat::text::printable;
use rustchat_cli_core::codes::PastedLink;
use rustchat_cli_core::config::chat_settings::ChatSettings;
use rustchat_cli_core::config::{self, ConfigError};
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::console::prompt::{
    ask, ask_new, can_ask, confirm, password_from, warn_if_weak,
};
use rustchat_cli_core::outcome::{Failure, Kind};
use rustchat_cli_core::shared_args::ConnectArgs;
use rustchat_client_core::device::Device;
use rustchat_client_core::{Account, ClientConfig, ClientError, Finding, stand_in};
use rustchat_net::dns as names;
use rustchat_net::dns::NoAddress;
use rustchat_net::security::Security;
use rustchat_net::tls::Fingerprint;
use std::io::{self, IsTerminal};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;
use tokio::process::Command;

/// How long to check whether a server's name exists before the command starts.
const DNS_TIMEOUT: Duration = Duration::from_secs(1);
/// The file with the name of the last user. No user's directory can have this name.
pub(super) const LAST_USER: &str = ".user";

/// Builds the client's configuration, with a password only if a file provides one. A device with a
/// token needs none, so [`ask_password`] asks for it later, when the client returns
/// [`rustchat_client_core::ClientError::PasswordNeeded`].
pub(super) fn client_config(args: &ConnectArgs) -> Result<ClientConfig, Failure> {
    let settings = own_settings(args)?;
    settings.warnings.iter().for_each(|warning| warn(&warning.to_string()));
    let Some(named) = user_name(args, &settings)? else {
        return Err(Failure::usage("no user name: give one with --user NAME"));
    };
    let (name, home) = user(&named).map_err(|why| Failure::usage(format!("--user {why}")))?;
    let own = if is_own(args, &settings) { settings.path("password_file") } else { None };
    let file = args.password_file.clone().or(own);
    let password = file.as_deref().map(password_from).transpose()?;
    // Scripts pass `--register` at every run, and cron would mail each warning.
    if let Some(password) = &password
        && (args.link.is_some() || (args.register && io::stderr().is_terminal()))
    {
        warn_if_weak(password, &name);
    }
    let register = args.register || args.link.is_some();
    let invite = args.link.as_ref().map(|link| link.code.clone()).or_else(|| args.invite.clone());
    Ok(ClientConfig {
        finding: finding(args, &settings, home)?,
        account: Account { name, password, register, invite },
        state_dir: Some(state_dir(args)?),
        device: None,
    })
}

/// The user's own settings for the chat.
pub(super) fn own_settings(args: &ConnectArgs) -> Result<ChatSettings, Vec<ConfigError>> {
    // Lossy: text that is not UTF-8 is reported where the setting is parsed.
    let text = |name: std::ffi::OsString| name.to_string_lossy().into_owned();
    let environment = std::env::vars_os().map(|(name, value)| (text(name), text(value)));
    ChatSettings::load(args.config.as_deref(), &environment.collect::<Vec<_>>())
}

/// The name from the command line, else from the settings, else of the last chat on this machine.
/// If only scripts have logged in here, the name of their user, provided there is just one.
pub(super) fn user_name(
    args: &ConnectArgs,
    settings: &ChatSettings,
) -> Result<Option<String>, Failure> {
    if let Some(link) = &args.link {
        return Ok(Some(link.name.to_string()));
    }
    let state = state_dir(args)?;
    let named = match &args.user {
        Some(given) => Some(given.clone()),
        None => settings.get("user", |text| user(text).map(|_| text.to_owned()))?,
    };
    if let Some(name) = named.or_else(|| last_user(&state)) {
        return Ok(Some(name));
    }
    let users = Device::users(&state)?;
    Ok(<[String; 1]>::try_from(users).ok().map(|[only]| only))
}

/// Whether the settings belong to the user who logs in. Somebody else's password must not be tried,
/// and a link must not set the earlier one again.
fn is_own(args: &ConnectArgs, settings: &ChatSettings) -> bool {
    let named = args.user.as_ref();
    let own = settings.text("user");
    args.link.is_none() && named.is_none_or(|named| own.is_none_or(|own| own == *named))
}

/// Splits `alice`, `@alice` or `alice@west` into name and cluster.
pub(super) fn user(text: &str) -> Result<(String, Option<String>), String> {
    let wrong = |why: &str| format!("{text:?}: {why}");
    let bare = text.strip_prefix('@').unwrap_or(text);
    let (name, home) = match bare.split_once('@') {
        Some((name, "")) => {
            let why =
                format!("name the cluster after the @, as in {name}@west, or leave the @ out");
            return Err(wrong(&why));
        }
        Some((name, cluster)) => (name, Some(cluster.to_owned())),
        None => (bare, None),
    };
    let name = UserName::fold(name).map_err(|why| wrong(&why.to_string()))?;
    Ok((name.to_string(), home))
}

/// The directory for the client's devices and logs.
pub(super) fn state_dir(args: &ConnectArgs) -> Result<PathBuf, Failure> {
    match &args.state {
        Some(dir) => Ok(dir.clone()),
        None => Ok(config::dirs::state()?),
    }
}

fn finding(
    args: &ConnectArgs,
    settings: &ChatSettings,
    home: Option<String>,
) -> Result<Finding, Failure> {
    for server in &args.server {
        check_server(server).map_err(|why| Failure::usage(format!("--server {why}")))?;
    }
    let mut servers = args.server.clone();
    let mut cluster = args.cluster.clone();
    if let Some(link) = &args.link
        && servers.is_empty()
        && cluster.is_none()
    {
        // The servers' own names may be unknown outside their network.
        servers.extend(link.servers.iter().filter(|server| check_server(server).is_ok()).cloned());
    }
    if servers.is_empty() && cluster.is_none() {
        let checked = |server: &str| check_server(server).map(|()| server.to_owned());
        let all = |text: &str| -> Result<Vec<String>, String> {
            text.split(',').map(str::trim).map(checked).collect()
        };
        servers = settings.get("server", all)?.unwrap_or_default();
        cluster = settings.text("cluster");
    }
    let security = Security { trust_new: args.trust_new, ..args.trust.security() };
    Ok(Finding {
        servers,
        cluster,
        home,
        discovery_port: args.discovery,
        ask: vec![],
        security,
        from: None,
    })
}

/// Rejects mistyped addresses at once. Other errors may be temporary: the client retries.
fn check_server(server: &str) -> Result<(), String> {
    let wrong = |why: &str| format!("{server:?}: {why}");
    let Some((host, _)) = names::split(server) else {
        return Err(wrong("write it as HOST:PORT, for example 127.0.0.1:7101 or [::1]:7101"));
    };
    match names::check(host, DNS_TIMEOUT) {
        Err(NoAddress::Unknown) => Err(wrong("there is no host of this name; check the spelling")),
        _ => Ok(()),
    }
}

/// Asks the user to compare the key of a cluster that is new here. If it is right, the client
/// expects it from then on.
///
/// # Errors
///
/// There is no terminal, or the user says no.
pub(super) async fn ask_about(
    finding: &mut Finding,
    server: &str,
    key: Fingerprint,
) -> Result<(), Failure> {
    let new = || ClientError::NewCluster { server: server.to_owned(), key };
    if !can_ask() {
        return Err(new().into());
    }
    let question = format!(
        "The cluster at {} is new here. Its key is\n\n    {key}\n\n\
         Compare it with what its administrator sees in `rustchat keys show`.\n\
         Is it the same (yes/no)? ",
        printable(server)
    );
    match confirm(question).await? {
        true => {
            finding.security.expected = Some(key);
            Ok(())
        }
        false => Err(Failure::text(Kind::Auth, "not trusted: nothing was sent to it")),
    }
}

/// If another cluster answers in place of the one that the user knows, asks whether to use it.
/// Without a terminal, the client waits for the known cluster.
pub(super) async fn ask_which(config: &mut ClientConfig) -> Result<(), Failure> {
    let by_id = config.finding.cluster.as_deref().and_then(ClusterId::parse).is_some();
    if by_id || !can_ask() {
        return Ok(());
    }
    let Some(other) = stand_in(config).await else { return Ok(()) };
    let own_name = printable(&other.known);
    let what = match other.copy {
        true => "Messages written to a copy are lost when its administrator deletes it.".to_owned(),
        false => format!("Unsent messages for {own_name} stay on this machine."),
    };
    let question = format!(
        "{own_name} does not answer; {}.\nIt is not the cluster that you know: its ID is\n\n    \
         {}, not {}\n\n{what}\nUse the other cluster (yes), or wait for {own_name} (no)? ",
        other.describe(),
        other.cluster,
        other.known_id
    );
    if !confirm(question).await? {
        return Ok(());
    }
    if !other.copy
        && let Some(state) = &config.state_dir
    {
        Device::leave(state, &config.account.name, other.known_id)?;
    }
    config.finding.cluster = Some(other.cluster.to_string());
    Ok(())
}

/// Gets the user's password from the `password_command` of their settings, or asks for it on the
/// terminal, twice for a new user.
pub(super) async fn ask_password(args: &ConnectArgs, account: &mut Account) -> Result<(), Failure> {
    if let Some(command) = password_command(args)? {
        account.password = Some(password_by(&command).await?);
        return Ok(());
    }
    let question = format!("Password for {}: ", account.name);
    let mut password = if account.register {
        ask_new(question, &account.name).await?
    } else {
        ask(question).await?
    };
    // After a reset, a known user is asked for nothing else. Unlike `--link`, this is not in `ps`.
    if let Ok(link) = PastedLink::parse(&password)
        && link.name.as_str() == account.name
    {
        account.register = true;
        account.invite = Some(link.code);
        password = ask_new(format!("New password for {}: ", link.name), &account.name).await?;
    }
    account.password = Some(password);
    Ok(())
}

/// The `password_command` of the user's settings.
pub(super) fn password_command(args: &ConnectArgs) -> Result<Option<String>, Failure> {
    let settings = own_settings(args)?;
    Ok(if is_own(args, &settings) { settings.text("password_command") } else { None })
}

/// Runs a command that prints the password in its first line.
async fn password_by(command: &str) -> Result<String, Failure> {
    let wrong = |why: String| Failure::config(format!("password_command: {why}"));
    let mut shell = Command::new("sh");
    // The command may prompt on the terminal, but must not consume piped messages.
    let stdin = if io::stdin().is_terminal() { Stdio::inherit() } else { Stdio::null() };
    shell.args(["-c", command]).stdin(stdin).stdout(Stdio::piped());
    let printed = async { shell.spawn()?.wait_with_output().await };
    let output = printed.await.map_err(|why| wrong(why.to_string()))?;
    if !output.status.success() {
        return Err(wrong(format!("it failed with {}", output.status)));
    }
    let text = String::from_utf8(output.stdout)
        .map_err(|_| wrong("its output is not UTF-8".to_owned()))?;
    let line = text.lines().next().filter(|line| !line.is_empty());
    line.map(str::to_owned).ok_or_else(|| wrong("it printed nothing".to_owned()))
}

/// The user who chatted last on this machine.
pub(super) fn last_user(state: &Path) -> Option<String> {
    let text = std::fs::read_to_string(state.join(LAST_USER)).ok()?;
    Some(text.trim().to_owned()).filter(|name| !name.is_empty())
}

//! `rustchat irc`: creates, lists and revokes the tokens of a user's IRC clients.

use super::args::IrcCommand;
use super::devices::{row, table};
use super::irc_settings::{IrcSettings, fingerprint};
use super::log_in_with;
use super::revocation::{self, Descendants};
use crate::cli::chat::connect::client_config;
use crate::cli::chat::second_factor::SecondFactor;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::text::printable_lines;
use rustchat_chat::users::tokens::LABEL_BYTES;
use rustchat_cli_core::console::output::print_lines;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_client_core::{Client, ClientError};
use rustchat_irc::token::DeviceToken;
use rustchat_wire::message::{IrcAccess, IrcServer, NewToken};
use serde_json::{Value, json};

/// The result of a subcommand, as text and as JSON.
struct IrcOutput {
    text: String,
    document: Value,
}

/// Exits with 64 for a name that is taken or unknown, and with 69 if no server has IRC.
pub(crate) async fn run(command: &IrcCommand) -> Outcome {
    let (IrcCommand::Add { args, .. } | IrcCommand::List(args) | IrcCommand::Revoke { args, .. }) =
        command;
    let config = client_config(&args.connect)?;
    let user = config.account.name.clone();
    let mut factor = SecondFactor::new(&args.connect, &user);
    let client = log_in_with(config, &args.connect, &mut factor).await?;
    let result = match command {
        IrcCommand::Add { name, no_replay, .. } => {
            add(&client, &mut factor, &user, name, *no_replay).await
        }
        IrcCommand::List(_) => list(&client).await,
        IrcCommand::Revoke { name, with_descendants, .. } => {
            revoke(&client, name, Descendants::of(*with_descendants, args.json)).await
        }
    };
    client.close().await;
    let IrcOutput { text, document } = result?;
    print_lines(&if args.json { format!("{document:#}") } else { text })?;
    Ok(End::Done)
}

async fn add(
    client: &Client,
    factor: &mut SecondFactor,
    user: &str,
    name: &str,
    no_replay: bool,
) -> Result<IrcOutput, Failure> {
    if !(1..=LABEL_BYTES).contains(&name.len()) || name.contains(char::is_control) {
        return Err(Failure::usage(format!(
            "{name:?} is not a valid token name: {}",
            Refusal::LabelInvalid
        )));
    }
    let access = client.irc_access().await?;
    let (servers, unknown) = servers(client, &access).await?;
    let Some(first) = servers.first() else {
        let why = "this server has IRC turned off: an administrator can set irc = \"0.0.0.0:6697\" \
                   in the settings of each server";
        return Err(Failure::text(Kind::Unavailable, why));
    };
    if access.tokens.iter().any(|(_, label)| label == name) {
        let why = format!("you have a token {name:?}: choose another name, or revoke it first");
        return Err(Failure::usage(why));
    }
    let token = DeviceToken::new(rand::random(), rand::random());
    let device = token.device;
    let token_hash = *blake3::hash(&token.secret).as_bytes();
    let new = |code| NewToken { device, token_hash, label: name.to_owned(), no_replay, code };
    factor.request(async |code| client.add_token(new(code)).await).await??;
    let settings = IrcSettings { first, servers: &servers, user, token: &token.text() };
    let hosts = if access.hosts.is_empty() { vec![first.host.clone()] } else { access.hosts };
    let entry = |server: &IrcServer| {
        let IrcServer { host, port, tls, .. } = server;
        json!({ "fingerprint": fingerprint(server, ""), "host": host, "port": port, "tls": tls })
    };
    let document = json!({
        "device": device.to_string(),
        "fingerprint": fingerprint(first, ""),
        "hosts": hosts,
        "name": name,
        "port": first.port,
        "schema": 1,
        "servers": servers.iter().map(entry).collect::<Vec<_>>(),
        "tls": first.tls,
        "token": settings.token,
        "unknown_hosts": unknown,
        "user": user,
    });
    let title = format!("The token for {name} is shown only now. Use it in one client only.");
    let mut parts = vec![title];
    if !unknown.is_empty() {
        let hosts = unknown.join(", ");
        parts.push(format!("Not listed, because they are down or of an older version: {hosts}"));
    }
    parts.push(settings.text());
    let lines: Vec<_> = printable_lines(&parts.join("\n\n")).map(String::from).collect();
    Ok(IrcOutput { text: lines.join("\n"), document })
}

/// The servers that offer IRC, and the hosts of which that is not known. A member that does not say
/// is taken to have the settings of the answering one, if those can fit it.
async fn servers(
    client: &Client,
    access: &IrcAccess,
) -> Result<(Vec<IrcServer>, Vec<String>), ClientError> {
    let (mut servers, mut unknown) = match client.irc_servers().await {
        Err(ClientError::Refused(Refusal::OldServers)) => (Vec::new(), access.hosts.clone()),
        answer => answer?,
    };
    let IrcAccess { hosts, port, tls, fingerprint, .. } = access;
    let alike = |host| IrcServer { host, port: *port, tls: *tls, fingerprint: fingerprint.clone() };
    servers.extend(unknown.extract_if(.., |host| hosts.contains(host)).map(alike));
    servers.dedup();
    Ok((servers, unknown))
}

async fn list(client: &Client) -> Result<IrcOutput, Failure> {
    let mut tokens = client.irc_access().await?.tokens;
    let devices = client.devices().await?;
    tokens.sort_by(|a, b| a.1.cmp(&b.1));
    let named = tokens.iter().filter_map(|(id, name)| {
        Some((devices.iter().find(|device| device.id == *id)?, name.as_str()))
    });
    let rows: Vec<_> = named.clone().map(|(device, name)| row(device, name)).collect();
    let text = match rows.is_empty() {
        true => "You have no tokens. `rustchat irc add NAME` creates one.".to_owned(),
        false => table(["NAME", ""], named.map(|(device, name)| (device, [name, ""]))),
    };
    Ok(IrcOutput { text, document: json!({ "schema": 1, "tokens": rows }) })
}

async fn revoke(client: &Client, name: &str, choice: Descendants) -> Result<IrcOutput, Failure> {
    let tokens = client.irc_access().await?.tokens;
    // Not quoted: it may be the token itself.
    let unknown = || Failure::usage("you have no token of this name: see `rustchat irc list`");
    let (device, _) = tokens.iter().find(|(_, label)| label == name).ok_or_else(unknown)?;
    let mut document = json!(revocation::revoke(client, *device, choice).await?);
    document["revoked"] = name.into();
    document["schema"] = 1.into();
    Ok(IrcOutput { text: format!("{name} is revoked"), document })
}

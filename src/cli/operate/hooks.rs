//! `rustchat hook` and `rustchat bot`. Secrets are made here and shown once; the servers store only
//! hashes.

use super::api::{AdminReply, fetch, read, report};
use super::args::AdminArgs;
use crate::cli::outcome::{End, Outcome};
use crate::cli::output::{print_lines, warn};
use clap::Subcommand;
use rand::distr::{Alphanumeric, SampleString};
use rustchat_chat::ids::DeviceId;
use rustchat_chat::name::{RoomName, UserName};
use rustchat_chat::text::printable_json;
use rustchat_gateways::hooks::secret::Credential;
use serde_json::{Value, json};

const PATH: &str = "/v1/hooks";
/// Length of a bot's token in letters and digits: more than 200 bits.
const TOKEN_LENGTH: usize = 40;

#[derive(Clone, Debug, Subcommand)]
pub enum HookCommand {
    /// Create a webhook that posts into a room, and print its URL
    Add {
        /// Name of the room
        #[arg(value_parser = RoomName::fold)]
        room: RoomName,
        /// The bot in whose name it posts; created if there is none
        #[arg(long, value_parser = UserName::fold)]
        name: UserName,
        /// Where senders reach the servers, such as https://chat.example.org:7443 [default: the
        /// address of the server that runs this command]
        #[arg(long, value_name = "URL", value_parser = base)]
        base: Option<String>,
        #[command(flatten)]
        admin: AdminArgs,
    },
    /// List the webhooks
    List {
        /// Print one JSON document
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        admin: AdminArgs,
    },
    /// Make a webhook's URL invalid; its messages stay
    Revoke {
        /// Its name, or its ID as `list` shows it
        hook: String,
        #[command(flatten)]
        admin: AdminArgs,
    },
}

#[derive(Clone, Debug, Subcommand)]
pub enum BotCommand {
    /// Create a bot, and print the token that it uses in place of a password
    Add {
        /// User name of the bot
        #[arg(value_parser = UserName::fold)]
        name: UserName,
        #[command(flatten)]
        admin: AdminArgs,
    },
    /// Print a new token for a bot; the old one becomes invalid, and the bot is logged out
    Token {
        /// User name of the bot
        #[arg(value_parser = UserName::fold)]
        name: UserName,
        #[command(flatten)]
        admin: AdminArgs,
    },
}

fn base(url: &str) -> Result<String, &'static str> {
    let is_valid = url.parse::<hyper::Uri>().is_ok_and(|url| {
        matches!(url.scheme_str(), Some("http" | "https")) && url.query().is_none()
    });
    let base = is_valid.then(|| url.trim_end_matches('/').to_owned());
    base.ok_or("write it as https://HOST:PORT")
}

/// `rustchat hook`. Exits with 64 if there is no such room or hook.
pub(in crate::cli) async fn hook(command: &HookCommand) -> Outcome {
    match command {
        HookCommand::Add { room, name, base, admin } => {
            let (hook, path) = Credential::new(DeviceId(rand::random()), rand::random());
            let request = json!({
                "base": base,
                "id": hook.device.to_string(),
                "name": name.as_str(),
                "order": "add",
                "room": room.as_str(),
                "token_hash": blake3::Hash::from_bytes(hook.token_hash).to_string(),
            });
            show_secret(admin, &request, |done| format!("{}{path}", text(done, "base"))).await
        }
        HookCommand::List { json, admin } => match done(admin, None).await {
            Ok(list) if *json => {
                let document = format!("{:#}", json!({ "hooks": list["hooks"], "schema": 1 }));
                report(AdminReply::Done(printable_json(&document).into_owned()))
            }
            Ok(list) => report(AdminReply::Done(table(&list["hooks"]))),
            Err(answer) => report(answer),
        },
        HookCommand::Revoke { hook, admin } => {
            // A whole URL must not reach the servers' logs.
            let id = hook.split('/').find(|part| DeviceId::parse(part).is_some());
            let request = json!({ "hook": id.unwrap_or(hook), "order": "revoke" });
            report(done(admin, Some(&request)).await.map_or_else(|other| other, |done| read(&done)))
        }
    }
}

pub(in crate::cli) async fn bot(command: &BotCommand) -> Outcome {
    let (order, name, admin) = match command {
        BotCommand::Add { name, admin } => ("add_bot", name, admin),
        BotCommand::Token { name, admin } => ("bot_token", name, admin),
    };
    let token = format!("rcbot_{}", Alphanumeric.sample_string(&mut rand::rng(), TOKEN_LENGTH));
    let request = json!({ "name": name.as_str(), "order": order, "token": token });
    show_secret(admin, &request, |_| token).await
}

/// Sends a command. Only the secret goes to standard output, so that scripts can capture it.
async fn show_secret(
    admin: &AdminArgs,
    request: &Value,
    secret: impl FnOnce(&Value) -> String,
) -> Outcome {
    match done(admin, Some(request)).await {
        Ok(done) => {
            print_lines(&secret(&done))?;
            warn(text(&done, "text"));
            done["advice"].as_str().into_iter().flat_map(str::lines).for_each(warn);
            Ok(End::Done)
        }
        Err(answer) => report(answer),
    }
}

/// The document of a successful request, or else the server's reply.
async fn done(admin: &AdminArgs, request: Option<&Value>) -> Result<Value, AdminReply> {
    let document = fetch(PATH, admin, request).await?;
    if document["result"] == "done" { Ok(document) } else { Err(read(&document)) }
}

fn text<'a>(row: &'a Value, key: &str) -> &'a str {
    row[key].as_str().unwrap_or_default()
}

fn table(hooks: &Value) -> String {
    let Some(hooks) = hooks.as_array().filter(|hooks| !hooks.is_empty()) else {
        return "there are no hooks; `rustchat hook add ROOM --name NAME` creates one".to_owned();
    };
    let line = |[id, name, room, last, state]: [&str; 5]| {
        format!("{id:<10.8}{name:<19} {room:<19} {last:<18.16}{state}")
    };
    let rows = hooks.iter().map(|hook| {
        let last = hook["last_at"].as_str().unwrap_or("-").replace('T', " ");
        let state = hook["refused"].as_str().unwrap_or("ok");
        line([text(hook, "id"), text(hook, "name"), text(hook, "room"), &last, state])
    });
    let head = line(["ID", "NAME", "ROOM", "LAST POST (UTC)", "STATE"]);
    std::iter::once(head).chain(rows).collect::<Vec<_>>().join("\n")
}

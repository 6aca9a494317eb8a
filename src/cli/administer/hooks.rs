//! `rustchat hook` and `rustchat bot`. Secrets are made here and shown once; the servers store only
//! hashes. Only the secret goes to standard output, so that scripts can capture it.

use super::hook_test;
use super::print::{minute, print_list, print_secret, print_secrets};
use clap::builder::BoolishValueParser;
use clap::{Args, Subcommand};
use rand::distr::{Alphanumeric, SampleString};
use rustchat_admin_api::hooks::{
    AddRequest, CurrentLayout, Fields, HookAdded, HookChanged, HookEntry, HookRequest, LayoutName,
    ServerBase, SetRequest,
};
use rustchat_admin_api::{Answer, Empty, HOOKS, Request};
use rustchat_chat::ids::DeviceId;
use rustchat_chat::name::{RoomName, UserName};
use rustchat_cli_core::connection::api::{ask, execute};
use rustchat_cli_core::console::json::print;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::outcome::{End, Failure, Outcome};
use rustchat_cli_core::shared_args::CallArgs;
use rustchat_report::columns::{Column, lay_out};
use rustchat_webhooks::secret::Credential;
use serde_json::json;
use std::io::IsTerminal;

/// Length of a bot's token in letters and digits: more than 200 bits.
const TOKEN_LENGTH: usize = 40;

#[derive(Clone, Debug, Subcommand)]
pub enum HookCommand {
    /// Create an incoming webhook that posts to a room, and print its URL
    #[command(alias = "create")]
    Add {
        /// Name of the room
        #[arg(value_parser = RoomName::fold)]
        room: RoomName,
        /// Bot account that the webhook posts as (created if it does not exist)
        #[arg(long, value_parser = UserName::fold)]
        name: UserName,
        /// Base URL of the webhook, such as https://chat.example.org [default: the servers' shared
        /// host name, or one server's address]
        #[expect(rustdoc::bare_urls, reason = "the text is the help")]
        #[arg(long, value_name = "URL", value_parser = base)]
        base: Option<String>,
        /// Comma-separated room members and teams to mention in each post, or `all`. Posts about
        /// resolved alerts do not mention them
        #[arg(long, value_name = "NAMES", value_delimiter = ',', value_parser = mentioned)]
        mention: Vec<String>,
        /// Page the mentioned members repeatedly until they acknowledge or the alert is resolved
        #[arg(long, requires = "mention")]
        urgent: bool,
        #[command(flatten)]
        fields: FieldArgs,
        #[command(flatten)]
        call: CallArgs,
    },
    /// Change whom a webhook pages and how it reads alerts. Its URL stays the same
    Set {
        /// Name or ID of the webhook, as shown by `hook list`
        hook: String,
        /// Replace the recipients with these comma-separated room members and teams, or `all`
        #[arg(long, value_name = "NAMES", value_delimiter = ',', value_parser = mentioned)]
        mention: Option<Vec<String>>,
        /// Stop mentioning and paging anyone
        #[arg(long, conflicts_with = "mention")]
        no_mention: bool,
        /// Page the recipients (on), or only mention them (off)
        #[arg(long, value_name = "on|off", num_args = 0..=1, default_missing_value = "on")]
        #[arg(value_parser = BoolishValueParser::new(), hide_possible_values = true)]
        urgent: Option<bool>,
        #[command(flatten)]
        fields: FieldArgs,
        #[command(flatten)]
        call: CallArgs,
    },
    /// Dry run: show how a webhook would read the body on standard input, and whom it would page
    Test {
        /// Name or ID of the webhook, as shown by `hook list`
        hook: String,
        /// Content-Type header of the request [default: detected from the body]
        #[arg(long, value_name = "TYPE")]
        content_type: Option<String>,
        #[command(flatten)]
        call: CallArgs,
    },
    /// List the webhooks
    List(CallArgs),
    /// Show or change the layout of a webhook's messages
    Layout {
        /// Name or ID of the webhook, as shown by `hook list`
        hook: String,
        /// New layout: 0.4 (headlines and file attachments), 0.3 (a list of fields) or 0.2 (JSON)
        #[arg(value_parser = LayoutName::parse)]
        layout: Option<LayoutName>,
        #[command(flatten)]
        call: CallArgs,
    },
    /// Revoke a webhook's URL. The messages it has posted are kept
    Revoke {
        /// Name or ID of the webhook, as shown by `hook list`
        hook: String,
        #[command(flatten)]
        call: CallArgs,
    },
}

#[derive(Clone, Debug, Args)]
pub struct FieldArgs {
    /// Dotted path of the field that identifies an alert, such as incident.id. Separate several
    /// paths with commas. Guessed if empty
    #[arg(long, value_name = "PATH")]
    id_field: Option<String>,
    /// Dotted path of the field with an alert's state. Guessed if empty
    #[arg(long, value_name = "PATH")]
    state_field: Option<String>,
    /// Dotted path of the field with an alert's title. Guessed if empty
    #[arg(long, value_name = "PATH")]
    title_field: Option<String>,
    /// Comma-separated values of the state field that resolve an alert. Guessed if empty
    #[arg(long, value_name = "VALUES", value_delimiter = ',', allow_negative_numbers = true)]
    resolved_value: Option<Vec<String>>,
}

impl FieldArgs {
    fn requested(&self) -> Fields {
        let Self { id_field, state_field, title_field, resolved_value } = self.clone();
        Fields { id: id_field, state: state_field, title: title_field, resolved: resolved_value }
    }
}

#[derive(Clone, Debug, Subcommand)]
pub enum BotCommand {
    /// Create a bot account and print its token, which the bot uses instead of a password
    #[command(alias = "create")]
    Add {
        /// User name of the bot
        #[arg(value_parser = UserName::fold)]
        name: UserName,
        #[command(flatten)]
        call: CallArgs,
    },
    /// Rotate a bot's token: print a new token, revoke the old one and log the bot out
    Token {
        /// User name of the bot
        #[arg(value_parser = UserName::fold)]
        name: UserName,
        #[command(flatten)]
        call: CallArgs,
    },
}

fn base(url: &str) -> Result<String, &'static str> {
    let is_valid = url.parse::<hyper::Uri>().is_ok_and(|url| {
        matches!(url.scheme_str(), Some("http" | "https")) && url.query().is_none()
    });
    let base = is_valid.then(|| url.trim_end_matches('/').to_owned());
    base.ok_or("write it as https://HOST:PORT")
}

fn mentioned(name: &str) -> Result<String, &'static str> {
    let name = UserName::fold(name.trim().trim_start_matches('@'));
    name.map(|name| name.to_string())
        .map_err(|_| "name users or teams of this cluster, as in bob,carol")
}

/// `rustchat hook`. Exits with 64 if there is no such room or hook.
pub(crate) async fn hook(command: &HookCommand) -> Outcome {
    match command {
        HookCommand::Add { room, name, base, mention, urgent, fields, call } => {
            let (hook, path) = Credential::new(DeviceId(rand::random()), rand::random());
            let request = HookRequest::Add(AddRequest {
                room: room.as_str().to_owned(),
                name: name.to_string(),
                id: hook.device.to_string(),
                token_hash: blake3::Hash::from_bytes(hook.token_hash).to_string(),
                base: base.clone(),
                mention: mention.clone(),
                urgent: *urgent,
                fields: fields.requested(),
            });
            let added = ask::<HookAdded>(&call.admin, &Request::post(HOOKS, &request)).await?;
            print_urls(call.json, &added, &path)
        }
        HookCommand::Set { hook, mention, no_mention, urgent, fields, call } => {
            let request = SetRequest {
                hook: without_secret(hook),
                mention: if *no_mention { Some(Vec::new()) } else { mention.clone() },
                urgent: *urgent,
                fields: fields.requested(),
            };
            set(request, call).await
        }
        HookCommand::Test { hook, content_type, call } => {
            hook_test::run(without_secret(hook), content_type.clone().unwrap_or_default(), call)
                .await
        }
        HookCommand::List(call) => {
            let list = ask(&call.admin, &Request::get(HOOKS, &Empty {})).await?.fields;
            let if_empty = "there are no hooks; `rustchat hook add ROOM --name NAME` creates one";
            print_list(call.json, &list, table, if_empty)
        }
        HookCommand::Layout { hook, layout, call } => {
            let request = HookRequest::Layout { hook: without_secret(hook), layout: *layout };
            let answer = ask::<CurrentLayout>(&call.admin, &Request::post(HOOKS, &request)).await?;
            print(call.json, &answer, &answer.text)
        }
        HookCommand::Revoke { hook, call } => {
            execute(call, HOOKS, &HookRequest::Revoke { hook: without_secret(hook) }).await
        }
    }
}

async fn set(request: SetRequest, call: &CallArgs) -> Outcome {
    if request.mention.is_none() && request.urgent.is_none() && request.fields.is_empty() {
        return Err(Failure::usage("nothing to change: give an option such as --mention"));
    }
    let request = Request::post(HOOKS, &HookRequest::Set(request));
    let answer = ask::<HookChanged>(&call.admin, &request).await?;
    if let Some(warning) = answer.fields.hook.warning() {
        warn(&warning);
    }
    print(call.json, &answer, &answer.text)
}

/// Reduces a webhook's URL to its ID, so that the secret does not reach the servers' logs.
fn without_secret(hook: &str) -> String {
    hook.split('/').find(|part| DeviceId::parse(part).is_some()).unwrap_or(hook).to_owned()
}

fn print_urls(as_json: bool, added: &Answer<HookAdded>, path: &str) -> Outcome {
    let HookAdded { base, advice, servers } = &added.fields;
    let url = format!("{base}{path}");
    let own_url = |server: &ServerBase| format!("{}{path}", server.base);
    let listed: Vec<_> =
        servers.iter().map(|it| json!({ "node": it.node, "url": own_url(it) })).collect();
    let answer = Answer::done(&added.text).with(json!({ "servers": listed, "url": url }));
    print_secrets(as_json, &answer, &url, "revoke the hook, and add it again")?;
    warn(&added.text);
    if servers.len() > 1 && !as_json {
        warn("give a sender that takes several URLs, such as Alertmanager, one for each server:");
        // A script's standard error often goes into a log, which must not get the secret.
        let path = if std::io::stderr().is_terminal() { path } else { "/hooks/ID/TOKEN" };
        for server in servers {
            warn(&format!("  {}{path}", server.base));
        }
    }
    advice.lines().for_each(warn);
    Ok(End::Done)
}

pub(crate) async fn bot(command: &BotCommand) -> Outcome {
    let secret = format!("rcbot_{}", Alphanumeric.sample_string(&mut rand::rng(), TOKEN_LENGTH));
    let (BotCommand::Add { name, call } | BotCommand::Token { name, call }) = command;
    let name = name.to_string();
    let request = match command {
        BotCommand::Add { .. } => HookRequest::AddBot { name, token: secret.clone() },
        BotCommand::Token { .. } => HookRequest::BotToken { name, token: secret.clone() },
    };
    let answer = ask::<Empty>(&call.admin, &Request::post(HOOKS, &request)).await?;
    let remedy = "`rustchat bot token NAME` prints a new token";
    print_secret(call.json, &answer.text, "token", &secret, remedy)?;
    warn(&answer.text);
    Ok(End::Done)
}

fn state(hook: &HookEntry) -> String {
    let calls = match (&hook.refused, &hook.calls) {
        (Some(why), _) => return why.clone(),
        (None, None) => return "ok".to_owned(),
        (None, Some(calls)) => calls,
    };
    let called = match calls.mention.join(", ") {
        names if names.is_empty() => "calls nobody".to_owned(),
        names if calls.urgent => format!("calls {names} urgently"),
        names => format!("mentions {names}"),
    };
    match calls.unreached_text().as_str() {
        "" => format!("ok, {called}"),
        unreached => format!("{called}; cannot call {unreached}"),
    }
}

fn table(hooks: &[HookEntry]) -> Vec<String> {
    let columns = [
        Column::left("ID", 10),
        Column::left("NAME", 19).gap(1),
        Column::left("ROOM", 19).gap(1),
        Column::left("LAST POST (UTC)", 18),
        Column::fit("STATE"),
    ];
    let row = |hook: &HookEntry| {
        let room = hook.room.clone().unwrap_or_default();
        let state = state(hook);
        [format!("{:.8}", hook.id), hook.name.clone(), room, minute(hook.last_at.as_deref()), state]
    };
    lay_out(columns, hooks.iter().map(row))
}

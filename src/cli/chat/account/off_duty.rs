//! `rustchat offduty`: sets, ends or shows the time until which a user is not paged.

use super::LOGIN_TIMEOUT;
use crate::cli::chat::connect::client_config;
use crate::cli::chat::session::{Offline, ScriptClient, with_client};
use clap::Args;
use jiff::tz::TimeZone;
use rustchat_chat::command::Attribute;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::text::time::rfc3339;
use rustchat_cli_core::console::json::print;
use rustchat_cli_core::outcome::{Failure, Outcome};
use rustchat_cli_core::shared_args::ConnectArgs;
use rustchat_client_core::{Client, ClientError, ClientEvent, PeopleUpdate};
use rustchat_os::clock::now_ms;
use rustchat_tui::chat::off_duty;
use serde_json::json;
use tokio::time::timeout;

#[derive(Clone, Debug, Args)]
#[command(mut_arg("register", |arg| arg.hide(true)))]
#[command(mut_arg("invite", |arg| arg.hide(true)))]
pub struct OffDutyArgs {
    /// A duration (8h, 3d), a local time (17:00), the day of your return (2027-01-10), or `off` to
    /// be paged again [default: show the current state]
    pub until: Option<String>,
    #[command(flatten)]
    pub connect: ConnectArgs,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
}

pub(crate) async fn run(args: &OffDutyArgs) -> Outcome {
    let Some(until) = &args.until else {
        return with_client(async |started| {
            let current = timeout(LOGIN_TIMEOUT, current(&args.connect, started)).await;
            report(args, current.map_err(|_| ClientError::Timeout)??)
        })
        .await;
    };
    let until_ms = off_duty::parse(until, now_ms(), &TimeZone::system())
        .map_err(|why| Failure::usage(why.to_string()))?;
    let client = super::log_in(client_config(&args.connect)?, &args.connect).await?;
    let result =
        client.set_attribute(Attribute::AwayUntil { until_ms: until_ms.unwrap_or(0) }).await;
    client.close().await;
    result?;
    report(args, until_ms)
}

/// Reads the end of the user's absence from the directory.
async fn current(
    connect: &ConnectArgs,
    started: &mut Option<Client>,
) -> Result<Option<u64>, Failure> {
    let mut session = ScriptClient::start_reader(Offline::Wait, connect, started).await?;
    if !session.client.has_paging() {
        return Err(ClientError::Refused(Refusal::OldServers).into());
    }
    session.client.watch_people();
    loop {
        if let ClientEvent::People(PeopleUpdate::Changed(people)) = session.next().await?
            && let Some(own) = people.iter().find(|person| person.user == session.me)
        {
            return Ok(own.away_until_ms.filter(|until_ms| *until_ms > now_ms()));
        }
    }
}

fn report(args: &OffDutyArgs, until_ms: Option<u64>) -> Outcome {
    let text = off_duty::describe(until_ms, now_ms(), &TimeZone::system());
    print(args.json, &json!({ "away_until": until_ms.map(rfc3339) }), &text)
}

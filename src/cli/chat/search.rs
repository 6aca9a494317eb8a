//! `rustchat search WORDS`: prints the messages that match, the newest first, as the server finds
//! them. Without a server, it searches the messages on this machine.

use super::print::{describe_and_print, print};
use super::session::{Offline, ScriptClient, with_client};
use clap::Args;
use jiff::tz::TimeZone;
use rustchat_chat::limits;
use rustchat_chat::messages::Run;
use rustchat_cli_core::console::output::{output, warn};
use rustchat_cli_core::outcome::{End, Failure, Outcome};
use rustchat_cli_core::shared_args::ConnectArgs;
use rustchat_client_core::{Client, ClientError, SearchPart, SearchQuery};
use rustchat_os::clock::now_ms;
use std::collections::BTreeMap;
use std::io::Write;

/// Maximum number of results that a server returns.
const MAX_LIMIT: i64 = limits::SEARCH_RESULTS as i64;
const MORE: &str = "older messages may match, too: set --limit, or add before:TIME";
const NOT_JOINED: &str =
    "nothing found; add --public-rooms to also search the rooms that you have not joined";

#[derive(Clone, Debug, Args)]
#[command(mut_arg("register", |arg| arg.hide(true)))]
#[command(mut_arg("invite", |arg| arg.hide(true)))]
pub struct SearchArgs {
    #[command(flatten)]
    pub connect: ConnectArgs,
    /// Words or substrings to search for, and filters: word:db1 from:bob -from:monitor in:#ops
    /// -in:#alerts after:2h before:2026-12-01. To search for a phrase, put double quotes inside the shell's quotes: '"no space left"'
    #[arg(required = true, value_name = "WORDS")]
    pub query: Vec<String>,
    /// Match only whole words, so that db1 does not find db10
    #[arg(long)]
    pub whole_words: bool,
    /// Leave out the messages of bots and webhooks
    #[arg(long)]
    pub hide_bots: bool,
    /// Also search the public rooms that you have not joined, including archived ones
    #[arg(long)]
    pub public_rooms: bool,
    /// Print one JSON object per message
    #[arg(long)]
    pub json: bool,
    /// Print at most N messages
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=MAX_LIMIT))]
    pub limit: u32,
}

/// Exits with 1 if nothing is found.
pub(crate) async fn run(args: &SearchArgs) -> Outcome {
    let query = SearchQuery::parse(&args.query.join(" "), now_ms(), &TimeZone::system());
    let query = query.map_err(Failure::usage)?;
    let query = if args.whole_words { query.with_whole_words() } else { query };
    let SearchArgs { limit, hide_bots, public_rooms, .. } = *args;
    let query = SearchQuery { limit, hide_bots, public_rooms, ..query };
    with_client(async |started| search(&args.connect, query, args.json, started).await).await
}

async fn search(
    connect: &ConnectArgs,
    query: SearchQuery,
    json: bool,
    started: &mut Option<Client>,
) -> Outcome {
    let mut session = ScriptClient::start_reader(Offline::UseSaved, connect, started).await?;
    if let Some(saved) = &session.saved {
        return search_saved(&session, saved, &query, json);
    }
    // The names of users and rooms have arrived with the login.
    while session.try_next()?.is_some() {}
    let has_skipped_rooms = !query.public_rooms && query.place.is_empty();
    let mut search = session.client.search(query).await?;
    let mut found = false;
    loop {
        let part = tokio::select! {
            part = search.next() => part,
            event = session.next() => {
                event?;
                continue;
            }
        };
        match part.unwrap_or(Err(ClientError::Closed.into()))? {
            SearchPart::Found { runs, rooms, .. } => {
                session.add_rooms(rooms);
                let mut out = output();
                for run in &runs {
                    describe_and_print(&mut out, &mut session, run, json).await?;
                }
                out.flush()?;
                if out.is_unread() {
                    return Ok(End::Done);
                }
                found |= !runs.is_empty();
            }
            SearchPart::End { more: true, .. } if found => {
                warn(MORE);
                return Ok(End::Done);
            }
            SearchPart::End { .. } if found => return Ok(End::Done),
            SearchPart::End { .. } => {
                if has_skipped_rooms {
                    warn(NOT_JOINED);
                }
                return Ok(End::Degraded);
            }
        }
    }
}

fn search_saved(session: &ScriptClient, saved: &[Run], query: &SearchQuery, json: bool) -> Outcome {
    warn(&format!("offline: searching only the {} messages on this machine", saved.len()));
    if query.hide_bots {
        warn("offline: the messages of bots cannot be hidden; use -from:NAME");
    }
    let pattern = query.pattern();
    let mut scratch = String::new();
    let mut found = saved.iter().filter(|run| {
        let conversation = session.addressee(run.conversation, session.me);
        query.selects(&session.sender(run), &conversation, run.at_ms)
            && run.bodies.iter().any(|body| pattern.matches(body.data(), &mut scratch))
    });
    let shown: Vec<_> = found.by_ref().take(query.limit as usize).collect();
    let mut out = output();
    shown.iter().try_for_each(|run| print(&mut out, session, run, &BTreeMap::new(), json))?;
    out.flush()?;
    if found.next().is_some() {
        warn(MORE);
    }
    Ok(if shown.is_empty() { End::Degraded } else { End::Done })
}

//! `rustchat chat --send TO`: sends each line of standard input as a message to a user or room.
//! Succeeds only once all of them are committed.

mod bodies;
mod deletion;
mod earlier;
mod ending;
pub(crate) mod file;
mod progress;
mod receipt;
mod texts;
mod unreached;
mod urgent;

use super::args::ChatArgs;
use super::lines::Lines;
use super::recipient::full_name;
use super::session::{self, ScriptClient};
use bodies::{bodies, is_change};
use earlier::{earlier_files, is_uploading};
use ending::{Ending, stopped};
use futures::future::{FusedFuture, FutureExt};
use progress::Progress;
use rustchat_cli_core::console::output::{output, warn};
use rustchat_cli_core::console::signals::Signals;
use rustchat_cli_core::outcome::{Failure, Outcome};
use rustchat_client_core::Client;
use std::io::Write;
use std::time::Duration;
use texts::TextSender;
use tokio::io::AsyncRead;
use tokio::time::timeout;

/// How long to wait for further input after the time limit. Data that is already in the pipe
/// arrives within this time.
const DRAIN_TIMEOUT: Duration = Duration::from_millis(100);

/// Sends standard input to the user or room named by `--send`. Joins the room if necessary.
///
/// Exits with 5 if a message is refused, with 64 if there is no such user or room, with 65 if lines
/// were changed or split (after all are committed), and with 75 if a signal or `--within` stops it
/// before everything is committed. Exits with 1 if the servers are too old for `--urgent`, or if
/// `--require-paged` is not met.
pub(crate) async fn run(args: &ChatArgs) -> Outcome {
    // An edit, a reaction or an urgent message uses all of the input as one text.
    let args = &ChatArgs { whole: args.whole || args.urgent || is_change(args), ..args.clone() };
    let to = full_name("--send", args.send.as_deref().unwrap_or_default())?;
    let mut signals = Signals::new()?;
    let mut started = None;
    let mut sending = None;
    let mut time_is_up = std::pin::pin!(session::time_is_up(args.within));
    let ending = tokio::select! {
        result = send(args, &to, &mut started, &mut sending) => Ending::Finished(result),
        () = signals.next() => Ending::Signal,
        time = &mut time_is_up => Ending::TimeIsUp(time),
    };
    let result = match ending {
        Ending::Finished(mut result) => {
            if let Some(TextSender { session, first, .. }) = &mut sending {
                let mut stop = std::pin::pin!(stopped(&mut signals, time_is_up).fuse());
                result = unreached::report(args, session, *first, result, &mut stop).await;
                if result.is_ok() && !stop.is_terminated() {
                    let client = session.client.clone();
                    tokio::select! {
                        _ = session.ignoring_events(earlier_files(&client)) => {}
                        () = stop => {}
                    }
                }
            }
            result
        }
        _ if sending.as_ref().is_some_and(|sending| sending.awaits_owner) => {
            Err(deletion::unconfirmed(&to))
        }
        Ending::Signal | Ending::TimeIsUp(_) => {
            let reading = sending.as_ref().filter(|sending| sending.reading);
            let mut progress =
                reading.map_or_else(|| Progress::new(args.whole), |sender| sender.progress.clone());
            if matches!(ending, Ending::TimeIsUp(_))
                && reading.is_none()
                && let Some(client) = &started
            {
                save_input(client, &to, args, &mut progress).await;
            }
            if args.json && args.within.is_some() {
                writeln!(output(), "{}", progress.json())?;
            }
            let nobody = if sending.is_none() { "not logged in; " } else { "" };
            ending.outcome(&format!("{nobody}{}", progress.text()))
        }
    };
    drop(sending);
    if let Some(client) = started {
        client.close().await;
    }
    result
}

/// Logs in and sends. `started` and `sending` let the caller see the progress.
async fn send(
    args: &ChatArgs,
    to: &str,
    started: &mut Option<Client>,
    sending: &mut Option<TextSender>,
) -> Outcome {
    let session = ScriptClient::start(args, started).await?;
    let files = session.client.uploads().iter().filter(|file| is_uploading(file)).count();
    let waiting = session.client.unfinished().saturating_sub(files as u64);
    if waiting > 0 {
        let text = "messages of an earlier run are still in the outbox and are sent first";
        warn(&format!("{waiting} {text}"));
    }
    let sending = sending.insert(TextSender::new(session, args, to));
    match args.delete {
        Some(message) if to.contains('@') => sending.delete_across_link(message).await,
        _ => sending.run(input(args)).await,
    }
}

/// Standard input; a deletion needs none.
fn input(args: &ChatArgs) -> Box<dyn AsyncRead + Send + Unpin> {
    if args.delete.is_some() { Box::new(&b"delete"[..]) } else { Box::new(tokio::io::stdin()) }
}

/// Puts the lines that have arrived into the outbox. Needs no server, and no earlier look-up of the
/// recipient.
async fn save_input(client: &Client, to: &str, args: &ChatArgs, progress: &mut Progress) {
    let mut lines = Lines::new(input(args), args.whole).urgent(args.urgent);
    while let Ok(Ok(batch)) = timeout(DRAIN_TIMEOUT, lines.next()).await {
        let saved = match bodies(args, &batch.pieces) {
            Ok(bodies) if !bodies.is_empty() => {
                client.write_many(to, bodies).await.map(drop).map_err(Failure::from)
            }
            nothing => nothing.map(drop),
        };
        if let Err(why) = saved {
            return warn(&why.to_string());
        }
        progress.record_unnumbered(&batch);
        if batch.last {
            return;
        }
    }
}

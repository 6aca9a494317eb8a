//! `rustchat download MESSAGE-ID`: saves the file of a message.

use super::chat_args::message_id;
use super::chat_session::{self, ScriptClient};
use super::connect_args::ConnectArgs;
use super::outcome::{End, Failure, Kind, Outcome};
use super::output::{output, print_lines};
use super::reserve::Reserve;
use super::signals::Signals;
use clap::Args;
use rustchat_chat::ids::MessageId;
use rustchat_chat::text::printable_json;
use rustchat_chat::text::units::duration;
use rustchat_client_core::{Client, Download, StartOptions};
use rustchat_report::message_object::FileObject;
use std::io::{self, IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

#[derive(Clone, Debug, Args)]
#[command(mut_arg("register", |arg| arg.hide(true)))]
#[command(mut_arg("invite", |arg| arg.hide(true)))]
pub struct DownloadArgs {
    #[command(flatten)]
    pub connect: ConnectArgs,
    /// The ID of the message, as --json prints it
    #[arg(value_name = "MESSAGE-ID", value_parser = message_id)]
    pub message: MessageId,
    /// A new file, a directory in which the file gets its own name, or - for standard output
    #[arg(long, value_name = "PATH", default_value = ".")]
    pub output: PathBuf,
    /// Describe the saved file as a JSON object, instead of printing its path
    #[arg(long)]
    pub json: bool,
    /// Exit with code 75 if the file is not complete within this time
    #[arg(long, alias = "timeout", value_name = "TIME", value_parser = duration)]
    pub within: Option<Duration>,
}

impl DownloadArgs {
    fn is_to_stdout(&self) -> bool {
        self.output == Path::new("-")
    }
}

pub(super) async fn run(args: &DownloadArgs) -> Outcome {
    if args.is_to_stdout() && args.json {
        return Err(Failure::usage("--json and --output - both need standard output: choose one"));
    }
    if args.is_to_stdout() && io::stdout().is_terminal() {
        let text = "a file could take control of this terminal: add `| less`, or name a path";
        return Err(Failure::usage(text));
    }
    let mut signals = Signals::new()?;
    let mut started = None;
    let result = tokio::select! {
        result = log_in_and_fetch(args, &mut started) => result,
        () = signals.next() => Err(Failure::text(Kind::Again, "stopped by a signal")),
        time = chat_session::time_is_up(args.within) => {
            Err(Failure::text(Kind::Again, format!("not done within {time:?}; try again later")))
        }
    };
    if let Some(client) = started {
        client.close().await;
    }
    result
}

/// Stores the client in `started`, so that the caller can close it.
async fn log_in_and_fetch(args: &DownloadArgs, started: &mut Option<Client>) -> Outcome {
    let options = StartOptions::new().read_in_outage(true);
    let mut session = ScriptClient::start_as(&args.connect, &options, started).await?;
    let client = session.client.clone();
    session.ignoring_events(fetch(&client, args)).await?
}

async fn fetch(client: &Client, args: &DownloadArgs) -> Outcome {
    let download = client.download(args.message).await?;
    if args.is_to_stdout() {
        return print(download).await;
    }
    Reserve::if_beside_server(&args.output).check(download.info().size)?;
    let file = FileObject::of(download.info());
    let path = download.save(&args.output).await?.display().to_string();
    if args.json {
        let file = serde_json::to_string(&FileObject { path: Some(path), ..file });
        writeln!(output(), "{}", printable_json(&file.map_err(io::Error::from)?))?;
    } else {
        print_lines(&path)?;
    }
    Ok(End::Done)
}

async fn print(mut download: Download) -> Outcome {
    while let Some(data) = download.next().await? {
        // A slow reader must not delay signals.
        let written = tokio::task::spawn_blocking(move || {
            let mut out = output();
            out.write_all(&data).and_then(|()| out.flush()).map(|()| out.is_unread())
        });
        let is_unread = written.await.map_err(io::Error::other)??;
        if is_unread {
            break;
        }
    }
    Ok(End::Done)
}

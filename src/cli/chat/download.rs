//! `rustchat download MESSAGE-ID`: saves the file of a message.

use super::args::message_id;
use super::session::{self, Offline, ScriptClient, with_client};
use clap::Args;
use rustchat_chat::ids::MessageId;
use rustchat_chat::text::printable_json;
use rustchat_chat::text::units::duration;
use rustchat_cli_core::console::output::{output, print_lines};
use rustchat_cli_core::machine::reserve::Reserve;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_cli_core::shared_args::ConnectArgs;
use rustchat_client_core::export::message_object::FileObject;
use rustchat_client_core::{Client, Download};
use std::io::{self, IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

#[derive(Clone, Debug, Args)]
#[command(mut_arg("register", |arg| arg.hide(true)))]
#[command(mut_arg("invite", |arg| arg.hide(true)))]
pub struct DownloadArgs {
    #[command(flatten)]
    pub connect: ConnectArgs,
    /// Message ID (as printed by --json) or permalink
    #[arg(value_name = "MESSAGE-ID", value_parser = message_id)]
    pub message: MessageId,
    /// Where to save the file: a new file, a directory (keeps the original file name), or - for
    /// standard output
    #[arg(long, value_name = "PATH", default_value = ".")]
    pub output: PathBuf,
    /// Print a JSON object that describes the saved file, instead of its path
    #[arg(long)]
    pub json: bool,
    /// Exit with code 75 if the download has not finished within this time
    #[arg(long, alias = "timeout", value_name = "TIME", value_parser = duration)]
    pub within: Option<Duration>,
}

impl DownloadArgs {
    fn is_to_stdout(&self) -> bool {
        self.output == Path::new("-")
    }
}

pub(crate) async fn run(args: &DownloadArgs) -> Outcome {
    if args.is_to_stdout() && args.json {
        return Err(Failure::usage("--json and --output - both need standard output: choose one"));
    }
    if args.is_to_stdout() && io::stdout().is_terminal() {
        let text = "a file could take control of this terminal: add `| less`, or name a path";
        return Err(Failure::usage(text));
    }
    with_client(async |started| {
        tokio::select! {
            result = log_in_and_fetch(args, started) => result,
            time = session::time_is_up(args.within) => {
                let text = format!("not done within {time:?}; try again later");
                Err(Failure::text(Kind::Again, text))
            }
        }
    })
    .await
}

async fn log_in_and_fetch(args: &DownloadArgs, started: &mut Option<Client>) -> Outcome {
    let mut session = ScriptClient::start_reader(Offline::Wait, &args.connect, started).await?;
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

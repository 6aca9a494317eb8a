//! `rustchat export CONVERSATION`: writes a conversation as a timeline for a post-mortem.

use super::recipient::full_name;
use super::session::{Offline, ScriptClient, with_client};
use clap::{Args, ValueEnum};
use jiff::tz::TimeZone;
use rustchat_chat::refusal::Refusal;
use rustchat_cli_core::console::output::{output, warn};
use rustchat_cli_core::machine::archive::already_exists;
use rustchat_cli_core::machine::reserve::Reserve;
use rustchat_cli_core::outcome::{End, Failure, Outcome};
use rustchat_cli_core::shared_args::ConnectArgs;
use rustchat_client_core::export::transcript::ExportFormat;
use rustchat_client_core::export::{
    ExportError, ExportRequest, export, export_to, export_with_files,
};
use rustchat_client_core::{Client, ClientError, MEMBERS_ONLY, point_in_time};
use rustchat_os::clock::now_ms;
use std::io;
use std::path::PathBuf;

#[derive(Clone, Debug, Args)]
#[command(mut_arg("register", |arg| arg.hide(true)))]
#[command(mut_arg("invite", |arg| arg.hide(true)))]
pub struct ExportArgs {
    #[command(flatten)]
    pub connect: ConnectArgs,
    /// Conversation to export: a '#room', or a user name for your direct messages with that user
    #[arg(value_name = "CONVERSATION")]
    pub conversation: String,
    /// Start time: 2h (ago), 14:30, 2026-12-01 or 2026-12-01T14:30 [default: the first message]
    #[arg(long, value_name = "TIME")]
    pub since: Option<String>,
    /// End time, exclusive [default: now]
    #[arg(long, value_name = "TIME")]
    pub until: Option<String>,
    /// Output format
    #[arg(long, value_enum, default_value_t = FormatName::Markdown)]
    pub format: FormatName,
    /// The same as --format json
    #[arg(long, conflicts_with = "format")]
    pub json: bool,
    /// Write to this new file [default: standard output]
    #[arg(long, alias = "out", value_name = "FILE")]
    pub output: Option<PathBuf>,
    /// Also save file attachments in this new directory, and link to them from the export
    #[arg(long, value_name = "DIR", requires = "output")]
    pub files: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum FormatName {
    /// A Markdown list with a title
    Markdown,
    /// One JSON object per line
    Json,
    /// Plain text, one line per entry
    Text,
}

/// Exits with 1 if files are missing, or events may be, because a server does not answer.
pub(crate) async fn run(args: &ExportArgs) -> Outcome {
    let conversation = full_name("the conversation", &args.conversation)?;
    let from_ms = time("--since", args.since.as_deref())?.unwrap_or(0);
    let to_ms = time("--until", args.until.as_deref())?.unwrap_or(u64::MAX);
    if from_ms >= to_ms {
        return Err(Failure::usage("--since must be earlier than --until"));
    }
    let format = match args.format {
        _ if args.json => ExportFormat::Json,
        FormatName::Markdown => ExportFormat::Markdown,
        FormatName::Json => ExportFormat::Json,
        FormatName::Text => ExportFormat::Text,
    };
    let request = ExportRequest { conversation, own_name: String::new(), from_ms, to_ms, format };
    let reserve = args.files.as_deref().map(Reserve::if_beside_server).unwrap_or_default();
    with_client(async |started| {
        tokio::select! {
            full = reserve.reached() => Err(full.into()),
            result = write(args, request, started) => result,
        }
    })
    .await
}

fn time(option: &str, text: Option<&str>) -> Result<Option<u64>, Failure> {
    let Some(text) = text else { return Ok(None) };
    let at = point_in_time(text, now_ms(), &TimeZone::system());
    let wrong = || {
        let how = "write 2h (ago), 14:30, 2026-12-01 or 2026-12-01T14:30";
        Failure::usage(format!("{option} {text:?}: {how}"))
    };
    at.map(Some).ok_or_else(wrong)
}

async fn write(args: &ExportArgs, request: ExportRequest, started: &mut Option<Client>) -> Outcome {
    let mut session = ScriptClient::start_reader(Offline::Wait, &args.connect, started).await?;
    let request = ExportRequest { own_name: session.name.clone(), ..request };
    let client = session.client.clone();
    let writing = async {
        match (&args.output, &args.files) {
            (Some(file), Some(dir)) => export_with_files(&client, &request, file, dir).await,
            (Some(file), None) => export_to(&client, &request, file).await,
            (None, _) => export(&client, &request, &mut output()).await,
        }
    };
    let exported = session.ignoring_events(writing).await?.map_err(|why| failure(args, why))?;
    for (message, why) in &exported.missing_files {
        warn(&format!("the file of {message} is missing: {why}"));
    }
    for server in &exported.silent {
        warn(&format!("{server} does not answer: events that only it knows are missing"));
    }
    if let count @ 1.. = exported.lost {
        let messages = if count == 1 { "message is" } else { "messages are" };
        let caveat = if args.until.is_some() { ", which may be after --until" } else { "" };
        warn(&format!(
            "{count} {messages} lost, not deleted: markers from (lost) replace them, with the time \
             of a later message{caveat}"
        ));
    }
    let is_complete = exported.silent.is_empty() && exported.missing_files.is_empty();
    Ok(if is_complete { End::Done } else { End::Degraded })
}

/// Converts an export error. An existing file is a refusal, as in `backup create`.
fn failure(args: &ExportArgs, why: ExportError) -> Failure {
    match (&args.output, why) {
        (Some(file), ExportError::Write(why)) if why.kind() == io::ErrorKind::AlreadyExists => {
            already_exists(file)
        }
        (_, why @ ExportError::Client(ClientError::Refused(Refusal::NotMember))) => {
            Failure::from(why).with_hint(MEMBERS_ONLY)
        }
        (_, why) => why.into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_read_or_explained() {
        assert_eq!(time("--since", None).unwrap(), None);
        assert!(time("--since", Some("2h")).unwrap().is_some_and(|at| at < now_ms()));
        let why = time("--until", Some("soon")).unwrap_err().to_string();
        assert!(why.starts_with("--until \"soon\": write 2h"), "{why}");
    }
}

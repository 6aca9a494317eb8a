//! Asks all servers for their status, for lists that need no leader.

use clap::Args;
use rustchat_chat::text::printable;
use rustchat_cli_core::console::output::print_lines;
use rustchat_cli_core::outcome::{End, Failure, Outcome};
use rustchat_cli_core::shared_args::TargetArgs;
use rustchat_net::survey::ask_and_confirm;
use rustchat_report::NodeReport;
use std::time::Duration;

/// Timeout for the answer of one server.
pub(super) const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);

/// The answers of all servers.
pub(super) async fn survey(args: &TargetArgs) -> Result<Vec<NodeReport>, Failure> {
    let target = args.target()?;
    Ok(ask_and_confirm(target.addresses()?, ANSWER_TIMEOUT, None, target.security()?).await)
}

pub(super) fn no_answer(rows: &[NodeReport]) -> Outcome {
    for row in rows {
        let why = row.error.as_ref().map_or("no answer", |failure| failure.text.as_str());
        print_lines(&format!("{}: {}", printable(&row.addr), printable(why)))?;
    }
    Ok(End::NoAnswer)
}

#[derive(Clone, Debug, Args)]
pub struct SurveyArgs {
    #[command(flatten)]
    pub target: TargetArgs,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
}

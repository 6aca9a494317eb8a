//! Fetches the operators who lack a required second factor. That would help an intruder, so the
//! public status does not have it. `status` works without it, so this never prompts and never fails.

use super::paging_names::local_endpoints;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use rustchat_admin_api::login_policy::FactorGaps;
use rustchat_admin_api::{Empty, FACTOR_GAPS, Request};
use rustchat_cli_core::connection::api::done;
use rustchat_cli_core::connection::http;
use rustchat_cli_core::shared_args::TargetArgs;
use rustchat_report::NodeReport;
use std::time::Duration;
use tokio::time::timeout;

/// The server is on this machine, and if it hangs, `status` must not wait for it a second time.
const TIME_LIMIT: Duration = Duration::from_millis(500);

/// Empty unless the caller is an administrator of a server on this machine. A login for each poll
/// of a monitoring script would fill the audit trail.
pub(super) async fn operators_without_factor(
    args: &TargetArgs,
    rows: &[NodeReport],
) -> Vec<String> {
    let answer = timeout(TIME_LIMIT, Box::pin(first_answer(args, rows))).await;
    answer.ok().flatten().unwrap_or_default()
}

async fn first_answer(args: &TargetArgs, rows: &[NodeReport]) -> Option<Vec<String>> {
    let cluster = rows.iter().find_map(NodeReport::fresh)?.cluster.to_string();
    let request = Request::get(FACTOR_GAPS, &Empty {});
    let endpoints = local_endpoints(args)?;
    let mut answers: FuturesUnordered<_> =
        endpoints.iter().map(|at| http::ask(at, &request, TIME_LIMIT)).collect();
    while let Some(answer) = answers.next().await {
        let Ok(Ok(answer)) = answer.map(|document| done::<FactorGaps>(&document)) else { continue };
        if answer.fields.cluster == cluster {
            return Some(answer.fields.operators_without_factor);
        }
    }
    None
}

//! Fetches the names of those who cannot be paged, which only administrators get. `status` works
//! without them, so this never prompts and never fails.

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use rustchat_admin_api::push::PagingReport;
use rustchat_admin_api::{Empty, PAGING, Request};
use rustchat_cli_core::connection::api::{done, endpoints};
use rustchat_cli_core::connection::error::Error;
use rustchat_cli_core::connection::http::{self, Endpoint};
use rustchat_cli_core::console::prompt::can_ask;
use rustchat_cli_core::machine::installed::named_file;
use rustchat_cli_core::shared_args::TargetArgs;
use rustchat_report::NodeReport;
use rustchat_report::paging::{Gaps, has_gaps};
use std::time::Duration;
use tokio::time::timeout;

pub(super) struct PagingNames<'a> {
    args: &'a TargetArgs,
    time_limit: Duration,
    /// `--watch` must not try a wrong password every second.
    has_login_failed: bool,
}

impl<'a> PagingNames<'a> {
    pub(super) const fn new(args: &'a TargetArgs, time_limit: Duration) -> Self {
        Self { args, time_limit, has_login_failed: false }
    }

    pub(super) async fn fetch(&mut self, rows: &[NodeReport]) -> Option<Gaps> {
        if !has_gaps(rows) || self.has_login_failed {
            return None;
        }
        timeout(self.time_limit, Box::pin(self.first_answer(rows))).await.ok()?
    }

    async fn first_answer(&mut self, rows: &[NodeReport]) -> Option<Gaps> {
        let request = Request::get(PAGING, &Empty {});
        let endpoints = self.endpoints(rows).await?;
        let mut answers: FuturesUnordered<_> =
            endpoints.iter().map(|at| http::ask(at, &request, self.time_limit)).collect();
        while let Some(answer) = answers.next().await {
            self.has_login_failed |= matches!(answer, Err(Error::Login(_)));
            let Ok(Ok(answer)) = answer.map(|document| done(&document)) else { continue };
            let PagingReport { cluster, paging } = answer.fields;
            let mut statuses = rows.iter().filter_map(NodeReport::fresh);
            // A server that finds no gaps is behind the one that has reported them.
            if !paging.gaps.is_empty() && statuses.any(|it| it.cluster.to_string() == cluster) {
                return Some(paging);
            }
        }
        None
    }

    async fn endpoints(&self, rows: &[NodeReport]) -> Option<Vec<Endpoint>> {
        let admin = &self.args.admin;
        if admin.operator.is_some() {
            let knows_key = admin.target().ok()?.security().ok()?.expected.is_some();
            if admin.operator_password_file.is_none() || !knows_key && can_ask() {
                return None;
            }
            let is_down = |at: &Endpoint| {
                rows.iter().any(|row| row.addr == at.to_string() && row.fresh().is_none())
            };
            return Some(vec![endpoints(admin).await.ok()?.into_iter().find(|at| !is_down(at))?]);
        }
        local_endpoints(self.args)
    }
}

/// The admin ports on this machine, unless the command is about another one.
pub(super) fn local_endpoints(args: &TargetArgs) -> Option<Vec<Endpoint>> {
    let admin = &args.admin;
    let is_elsewhere = args.names_a_server()
        && admin.admin.is_empty()
        && named_file(admin.nodes.as_deref()).is_none();
    // SSH may prompt for a passphrase.
    if is_elsewhere || admin.is_remote() || admin.operator.is_some() {
        return None;
    }
    Some(admin.admin_addresses().ok()?.into_iter().map(Endpoint::Local).collect())
}

//! Reads the audit trails of all servers through one of them.

use rustchat_admin_api::cluster::AuditQuery;
use rustchat_admin_api::{AUDIT, Empty, Request};
use rustchat_chat::ids::NodeId;
use rustchat_cli_core::connection::api::{done, endpoints, nobody};
use rustchat_cli_core::connection::error::Error;
use rustchat_cli_core::connection::http::{self, Endpoint};
use rustchat_cli_core::outcome::{Failure, Kind};
use rustchat_cli_core::shared_args::AdminArgs;
use rustchat_report::audit::{Page, Record};
use rustchat_wire::status::Status;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::time::Duration;

pub(crate) struct AuditReader {
    admin: AdminArgs,
    /// The endpoint that answered most recently comes first.
    endpoints: Vec<Endpoint>,
    timeout: Duration,
    /// The record ID after which reading starts. The next field has the last ID read from each
    /// server.
    start: u64,
    read: BTreeMap<NodeId, u64>,
}

impl AuditReader {
    pub(crate) async fn new(
        admin: AdminArgs,
        from_ms: u64,
        timeout: Duration,
    ) -> Result<Self, Failure> {
        let endpoints = endpoints(&admin).await?;
        let start = from_ms.saturating_mul(1000);
        Ok(Self { admin, endpoints, timeout, start, read: BTreeMap::new() })
    }

    /// Passes on the records of this server that were not read yet.
    pub(crate) async fn read(
        &mut self,
        server: &Status,
        mut take: impl FnMut(Record),
    ) -> Result<(), Failure> {
        loop {
            let after = self.read.get(&server.node_id).copied().unwrap_or(self.start);
            let query = AuditQuery { node: Some(server.node_id), after };
            let page = self.page(&Request::get(AUDIT, &query)).await?;
            if page.cluster != server.cluster.to_string() {
                let text = "the server on this machine belongs to another cluster: add --operator";
                return Err(Failure::text(Kind::Auth, text));
            }
            let last = page.records.last().map_or(after, |record| record.id);
            self.read.insert(server.node_id, last);
            page.records.into_iter().for_each(&mut take);
            if !page.more || last <= after {
                return Ok(());
            }
        }
    }

    async fn page(&mut self, request: &Request) -> Result<Page, Failure> {
        let mut unreachable = Vec::new();
        let mut failed = None;
        for _ in 0..self.endpoints.len() {
            let Some(at) = self.endpoints.first() else { break };
            match http::ask(at, request, self.timeout).await {
                Ok(document) => match (Page::deserialize(&document), done::<Empty>(&document)) {
                    (Ok(page), _) => return Ok(page),
                    (_, Err(why)) if why.kind == Kind::Auth => return Err(why),
                    (_, Err(why)) => failed = Some(why),
                    (Err(why), _) => failed = Some(Failure::new(Kind::Data, why)),
                },
                Err(Error::Login(why)) => return Err(why),
                Err(why) => unreachable.push(format!("{at}: {why}")),
            }
            self.endpoints.rotate_left(1);
        }
        Err(failed.unwrap_or_else(|| Failure::text(Kind::Again, nobody(&self.admin, &unreachable))))
    }
}

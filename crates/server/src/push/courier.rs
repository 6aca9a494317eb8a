//! Carries out one job, from reading the message to the report.

use super::job::Job;
use super::notice::{Content, Notice, Pick};
use super::payload::{Payload, compose};
use super::pusher::Pusher;
use super::reports::Reporter;
use super::signers::Signers;
use super::takeover::later_servers;
use crate::handle::ServerHandle;
use crate::history::History;
use rustchat_chat::limits;
use rustchat_chat::push::{Endpoint, Report, Status};
use rustchat_net::https::HttpsClient;
use rustchat_net::push::{self, Answer, Host, Quota, Reply, Vapid};
use rustchat_os::task_thread::TaskThread;
use rustchat_os::{priority, simulation};
use std::io;
use std::time::Duration;
use tokio::sync::OnceCell;
use tokio::time::sleep;
use tokio_util::task::AbortOnDropHandle;

/// A job without a result may start again at once, and would spin without this pause.
const PAUSE: Duration = Duration::from_millis(20);

pub(super) struct Courier<'a> {
    server: &'a ServerHandle,
    history: &'a History,
    pusher: &'a Pusher,
    signers: Signers,
    reporter: Reporter,
    /// Made on demand, so that an unreadable file of roots is retried and shown like any failure.
    client: OnceCell<HttpsClient>,
    /// Encrypts and runs TLS at a low priority. It never locks the state, so apply cannot wait for
    /// it.
    thread: TaskThread,
}

impl<'a> Courier<'a> {
    pub(super) fn new(
        server: &'a ServerHandle,
        history: &'a History,
        pusher: &'a Pusher,
        reporter: Reporter,
    ) -> io::Result<Self> {
        let thread = TaskThread::start("push")?;
        if !simulation::is_active() {
            drop(thread.enter(|| tokio::spawn(async { priority::lower_priority_moderately() })));
        }
        let signers = Signers::default();
        Ok(Self { server, history, pusher, signers, reporter, client: OnceCell::new(), thread })
    }

    pub(super) async fn deliver(&self, job: Job) -> Job {
        match self.attempt(&job).await {
            Some(reports) => self.reporter.report(reports).await,
            None => sleep(PAUSE).await,
        }
        job
    }

    pub(super) async fn ntfy_quota(&self, host: &Host) -> Option<Quota> {
        push::ntfy_quota(self.client.get()?, host).await
    }

    async fn attempt(&self, job: &Job) -> Option<Vec<Report>> {
        let ServerHandle { node, state, .. } = self.server;
        let mut notice = self.prepare(job, Pick::Newest).await;
        if notice.is_none() && job.priority.is_page() {
            notice = self.prepare(job, Pick::Oldest).await;
        }
        let notice = notice?;
        if notice.content == Content::Nothing {
            return Some(notice.reports(job, Status::Skipped));
        }
        let now_ms = node.now_ms();
        let ((endpoint, payload), key) = state.read(|r| {
            let (_, subscription) = r.state.subscription(job.device)?;
            let key = r.state.push_key_of(subscription).clone();
            Some((compose(&r.state, job, &notice, now_ms)?, key))
        })?;
        let signer = self.signers.get(key)?;
        let reply = self.post(job, endpoint, payload, &signer, now_ms).await?;
        let answer = self.pusher.on_reply(job, &reply, later_servers(self.server));
        match answer {
            Answer::Final(status) => Some(notice.reports(job, status)),
            Answer::Throttled(_) | Answer::Absent | Answer::Failed(_) => None,
        }
    }

    async fn prepare(&self, job: &Job, pick: Pick) -> Option<Notice> {
        let ServerHandle { node, state, .. } = self.server;
        let (notice, applied) = state.read(|r| (Notice::of(&r.state, job, pick), r.applied));
        let mut notice = notice?;
        if !node.wait_applied(applied, limits::READ_TIME).await {
            return None;
        }
        notice.draft(state, self.history, node.now_ms()).await;
        // A server that is cut off might not know of a removal, a deletion or an acknowledgement.
        node.read_barrier().await.ok()?;
        notice.confirm(state, self.history, job).await
    }

    async fn post(
        &self,
        job: &Job,
        endpoint: Endpoint,
        payload: Payload,
        signer: &Vapid,
        now_ms: u64,
    ) -> Option<Reply> {
        let config = &self.pusher.config;
        // Two subscriptions of a device can have the same time, and only this host is known to be
        // listed.
        if Host::of(&endpoint.url.0)? != job.host {
            return None;
        }
        let client = match self.client.get_or_try_init(|| config.client()).await {
            Ok(client) => client.clone(),
            Err(error) => return Some(error.into()),
        };
        let authorization = signer.authorization(&job.host, &config.contact, now_ms)?;
        let send = async move {
            let request = match payload {
                Payload::Ntfy(message) => push::ntfy_request(&endpoint, &message),
                Payload::Web { plaintext, ttl } => {
                    push::web_request(&endpoint, &authorization, &plaintext, ttl)
                }
            };
            let Some(request) = request else {
                return Reply {
                    answer: Answer::Final(Status::Rejected(400)),
                    reason: "a subscription has an invalid key or topic".to_owned(),
                    is_from_ntfy: false,
                };
            };
            push::post(&client, &endpoint, request).await
        };
        AbortOnDropHandle::new(self.thread.enter(|| tokio::spawn(send))).await.ok()
    }
}

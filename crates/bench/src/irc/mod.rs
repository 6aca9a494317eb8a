//! The cost of the IRC gateway: the memory of idle clients, and a stream from a rustchat sender to
//! an IRC receiver. For comparison, the same stream goes through another IRC server.

mod connection;

use crate::Plan;
use crate::body::{age_of_text_ns, now_ns, stamped};
use crate::clients::{AT_ONCE, BenchClient, DEADLINE, account, close_all, log_in, log_in_all};
use crate::figures::{Counted, Figures};
use crate::report::{Report, secured};
use crate::sending::Sender;
use crate::verdict::Bounds;
use anyhow::Context;
use connection::IrcConnection;
use futures::{StreamExt, TryStreamExt, stream};
use hdrhistogram::Histogram;
use rustchat_chat::command::Target;
use rustchat_chat::ids::NodeId;
use rustchat_chat::refusal::Refusal;
use rustchat_client_core::ClientError;
use rustchat_irc::token::DeviceToken;
use rustchat_net::status::status;
use rustchat_wire::message::NewToken;
use serde::Serialize;
use std::time::{Duration, Instant};
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout_at};

/// Idle clients of one user. Each user costs a password hash.
const DEVICES: usize = 20;
/// Pause for a server's background work after the logins.
const SETTLE: Duration = Duration::from_secs(1);
/// Lines that an IRC sender writes at once.
const BATCH: u64 = 64;

pub struct IrcPlan {
    /// The IRC address of each server, in the order of [`Plan::finding`].
    pub gateways: Vec<String>,
    /// Idle clients; at least 1.
    pub clients: u32,
    /// `host:port` of an IRC server without TLS, accounts or flood limits.
    pub other: Option<String>,
}

#[derive(Debug, Serialize)]
pub struct IrcDetails {
    idle_clients: u32,
    /// Growth of their server's resident memory, divided by their number.
    bytes_per_client: u64,
    /// The stream through the other server. Its `sent_s` ends when the last line is written.
    other: Option<Report<Figures>>,
}

impl IrcDetails {
    fn report(self, figures: Figures, bounds: Bounds) -> Report<Figures, Self> {
        let Figures { messages, size, tls, .. } = figures;
        let mut lines = vec![
            format!("{messages} messages of {size} bytes to an IRC client, {}", secured(tls)),
            figures.lines("sending"),
            format!("{} idle clients: {} bytes each", self.idle_clients, self.bytes_per_client),
        ];
        if let Some(Report { figures: other, .. }) = &self.other {
            lines.push(format!(
                "the other server, no TLS: all received after {:.2} s ({:.0}/s), p99 {:.2} ms",
                other.received_s, other.deliveries_per_s, other.p99_ms
            ));
        }
        figures.report("irc", &lines, bounds).with(self)
    }
}

pub async fn run(plan: &Plan, irc: &IrcPlan) -> anyhow::Result<Report<Figures, IrcDetails>> {
    // Measured first, or the clients would reuse memory that the stream has freed.
    let bytes_per_client = idle(plan, irc).await?;
    let figures = through_gateway(plan, irc).await?;
    let other = match &irc.other {
        Some(address) => Some(through_other(plan, address).await.context("--other")?),
        None => None,
    };
    let details = IrcDetails { idle_clients: irc.clients, bytes_per_client, other };
    Ok(details.report(figures, plan.bounds))
}

/// Connects all clients to the first server. Returns its memory for each, in bytes.
async fn idle(plan: &Plan, irc: &IrcPlan) -> anyhow::Result<u64> {
    let count = usize::try_from(irc.clients)?;
    let security = plan.finding.security;
    let (server, gateway) =
        plan.finding.servers.first().zip(irc.gateways.first()).context("there is no server")?;
    let accounts = (0..count.div_ceil(DEVICES)).map(|n| account(format!("idle-{n}"))).collect();
    let users = log_in_all(&plan.finding, accounts, plan.progress).await?;
    let mut logins = Vec::new();
    for user in users.iter().cycle().take(count) {
        logins.push((user.name.clone(), token(user).await?));
    }
    close_all(users.into_iter().map(|user| user.client)).await;
    let resident = || async {
        sleep(SETTLE).await;
        anyhow::Ok(status(server, DEADLINE, security).await?.resident_bytes)
    };
    let before = resident().await?;
    let mut connecting = stream::iter(&logins)
        .map(|(name, token)| IrcConnection::log_in(gateway, security.expected, name, Some(token)))
        .buffer_unordered(AT_ONCE);
    let mut clients = JoinSet::new();
    while let Some(connection) = connecting.try_next().await? {
        clients.spawn(connection.idle());
    }
    let after = resident().await?;
    if let Some(ended) = clients.try_join_next() {
        return Err(ended?.context("an idle client was disconnected"));
    }
    clients.shutdown().await;
    sleep(SETTLE).await;
    Ok(after.saturating_sub(before) / u64::from(irc.clients))
}

/// Creates a token for an IRC client. A new cluster takes a moment until it supports tokens.
async fn token(user: &BenchClient) -> anyhow::Result<String> {
    let token = DeviceToken::new(rand::random(), rand::random());
    let device = token.device;
    let token_hash = *blake3::hash(&token.secret).as_bytes();
    let deadline = Instant::now() + DEADLINE;
    loop {
        let new = NewToken {
            device,
            token_hash,
            label: "bench".to_owned(),
            no_replay: false,
            code: Default::default(),
        };
        match user.client.add_token(new).await {
            Err(ClientError::Refused(Refusal::OldServers)) if Instant::now() < deadline => {
                sleep(SETTLE).await;
            }
            added => return added.map(|()| token.text()).context("creating a token"),
        }
    }
}

/// Streams from a rustchat sender to an IRC receiver. The leader assigns the two to its followers
/// in turn, as in the job `stream`.
async fn through_gateway(plan: &Plan, irc: &IrcPlan) -> anyhow::Result<Figures> {
    let from = log_in(&plan.finding, account("sender".to_owned())).await?;
    let to = log_in(&plan.finding, account("receiver".to_owned())).await?;
    let token = token(&to).await?;
    to.client.close().await;
    let mut gateways = (1..).zip(&irc.gateways);
    let (_, gateway) =
        gateways.find(|(id, _)| NodeId(*id) == to.node_id).context("no such server")?;
    let key = plan.finding.security.expected;
    let receiver = IrcConnection::log_in(gateway, key, &to.name, Some(&token)).await?;
    let mut sender = Sender::new(from, vec![Target::User(to.user)], plan.size)?;
    let figures = measure(plan, sender.run(plan.messages, plan.pace()), receiver, || {}).await;
    sender.client.close().await;
    figures
}

/// IRC has no acknowledgements, so the window counts what is not received yet.
async fn through_other(plan: &Plan, address: &str) -> anyhow::Result<Report<Figures>> {
    let [from, to] = rand::random::<[u32; 2]>().map(|tag| format!("b{tag:08x}"));
    let mut sender = IrcConnection::log_in(address, None, &from, None).await?;
    let receiver = IrcConnection::log_in(address, None, &to, None).await?;
    let window = Semaphore::new(usize::try_from(plan.window.min(plan.messages))?);
    let send = async {
        let mut left = plan.messages;
        while left > 0 {
            let count = left.min(BATCH).min(plan.window);
            window.acquire_many(u32::try_from(count)?).await?.forget();
            let line = |_| {
                let body = stamped(plan.size, now_ns());
                [b"PRIVMSG ", to.as_bytes(), b" :", &body.data()[..], b"\r\n"].concat()
            };
            sender.send(&(0..count).map(line).collect::<Vec<_>>().concat()).await?;
            left -= count;
        }
        Ok(())
    };
    let figures = measure(plan, send, receiver, || window.add_permits(1)).await?;
    let mut report = Report::new("irc", Figures { tls: false, ..figures }, &[], None);
    report.system = "other";
    Ok(report)
}

async fn measure(
    plan: &Plan,
    send: impl Future<Output = anyhow::Result<()>>,
    mut receiver: IrcConnection,
    on_received: impl Fn(),
) -> anyhow::Result<Figures> {
    let start = Instant::now();
    let mut ages = Histogram::new(3)?;
    let sent = async { send.await.map(|()| start.elapsed().as_secs_f64()) };
    let received = async {
        let mut deadline = start + DEADLINE;
        while ages.len() < plan.messages {
            let line = timeout_at(deadline.into(), receiver.next()).await;
            if let ("PRIVMSG", rest) = line.context("messages are missing")??
                && let Some((_, text)) = rest.split_once(' ')
                && let Some(age) = age_of_text_ns(text.trim_start_matches(':').as_bytes())
            {
                ages.record(age.max(1))?;
                deadline = Instant::now() + DEADLINE;
                on_received();
            }
        }
        Ok(start.elapsed().as_secs_f64())
    };
    let (sent_s, received_s) = tokio::try_join!(sent, received)?;
    let Plan { messages, window, .. } = *plan;
    Ok(Figures::of(plan, &Counted { messages, window, sent_s, received_s, ages: &ages }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{FIGURES, FIGURES_JSON, assert_json, assert_text};

    #[test]
    fn the_report_has_its_released_form() {
        let other = Some(Report::new("irc", FIGURES, &[], None));
        let details = IrcDetails { idle_clients: 20, bytes_per_client: 900, other };
        let report = details.report(FIGURES, Bounds::default());
        assert_json(
            &report,
            &format!(
                r#"{{"system":"rustchat", "job":"irc", {FIGURES_JSON}, "verdict":null,
                "idle_clients":20, "bytes_per_client":900, "other":{{"system":"rustchat",
                "job":"irc", {FIGURES_JSON}, "verdict":null}}}}"#
            ),
        );
        assert_text(
            &report,
            &[
                "irc: 10 messages of 100 bytes to an IRC client, TLS",
                "  all acknowledged after 2.00 s (5/s), all received after 4.00 s (6/s)",
                "  from sending to receiving: p50 1.50 ms, p99 2.50 ms, max 3.50 ms",
                "  20 idle clients: 900 bytes each",
                "  the other server, no TLS: all received after 4.00 s (6/s), p99 2.50 ms",
            ],
        );
    }
}

//! The task that orders a certificate whenever one is due. No other task waits for it.

use super::config::AcmeConfig;
use super::schedule::{Attempts, Cost, renewal_at_s};
use super::sharing::Sharing;
use crate::succession::is_copy;
use rustchat_chat::ids::{ClusterId, NodeId};
use rustchat_net::acme::{Account, AcmeError, Issued, Order, RenewalAdvice};
use rustchat_net::https::HttpsError;
use rustchat_net::tls::PublicCertificate;
use rustchat_os::clock::{now_ms, system_time};
use rustchat_os::threads::spawn_blocking;
use rustchat_wire::peer::challenges::Challenge;
use std::collections::BTreeSet;
use std::io;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinError;
use tokio::time::{Instant, sleep, timeout};

/// The files and the clock are looked at this often.
const CHECK_INTERVAL: Duration = Duration::from_secs(60);
/// The same while the task waits for the cluster, a server or the disk.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// A validation waits this long for servers that are away, and may just be starting.
const PEER_PATIENCE: Duration = Duration::from_secs(45);
/// Time limit for the other servers' validations of a shared name.
const TURN_TIME: Duration = Duration::from_secs(300);
/// The authority is asked for its advice at least this often.
const ADVICE_INTERVAL: Duration = Duration::from_secs(6 * 3600);

#[derive(Debug, thiserror::Error)]
enum OrderError {
    #[error(transparent)]
    Authority(#[from] AcmeError),
    #[error("https_roots: {0}")]
    Roots(#[from] HttpsError),
    #[error(transparent)]
    Disk(#[from] io::Error),
    #[error(transparent)]
    Thread(#[from] JoinError),
    #[error("other servers keep validating the shared name")]
    NoTurn,
}

impl OrderError {
    /// The shortest pause, if the authority has put the order off for a known or a short time.
    fn deferral(&self) -> Option<Duration> {
        match self {
            Self::Authority(AcmeError::Busy { retry_after: None, .. }) => Some(Duration::ZERO),
            Self::Authority(error) => error.retry_after(),
            _ => None,
        }
    }
}

pub(super) struct Renewal {
    config: AcmeConfig,
    sharing: Sharing,
    shown: Arc<PublicCertificate>,
    attempts: Attempts,
    /// The servers that were missing in the last validation, if that failed.
    absent: BTreeSet<NodeId>,
    advised_window_s: Option<Range<u64>>,
    advice_due: Instant,
    /// This server's place in an advised window, which spreads the authority's load.
    percent: u64,
}

impl Renewal {
    pub(super) fn new(config: AcmeConfig, sharing: Sharing, shown: Arc<PublicCertificate>) -> Self {
        let attempts = config.stored_attempts();
        shown.set_order_error(attempts.problem());
        Self {
            config,
            sharing,
            shown,
            attempts,
            absent: BTreeSet::new(),
            advised_window_s: None,
            advice_due: Instant::now(),
            percent: rand::random_range(0..100),
        }
    }

    /// `reloads` changes at each reload of the configuration, which ends a pause.
    pub(super) async fn run(mut self, mut reloads: watch::Receiver<bool>) {
        reloads.mark_unchanged();
        // The names lead to the original's servers, and a copy must not use up their limits.
        if is_copy(self.cluster().await) {
            let text = "a copy for inspection orders no certificate: turn acme and web off";
            return self.shown.set_order_error(Some(text.to_owned()));
        }
        loop {
            let wait = Box::pin(self.step()).await;
            tokio::select! {
                () = sleep(wait.min(CHECK_INTERVAL)) => {}
                Ok(()) = reloads.changed() => {
                    self.advice_due = Instant::now();
                    self.end_pause().await;
                }
            }
        }
    }

    async fn cluster(&self) -> ClusterId {
        let server = &self.sharing.server;
        loop {
            let applied = server.state.identity().map(|(cluster, _)| cluster);
            if let Some(cluster) = applied.or(server.store.identity().cluster) {
                return cluster;
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Orders if that is due and allowed. Returns when to look again.
    async fn step(&mut self) -> Duration {
        let current = self.stored_certificate().await;
        if let Some(current) = &current {
            let left_s = self.renewal_at_s(current).await.saturating_sub(now_s());
            if left_s > 0 {
                self.shown.set_order_error(None);
                return Duration::from_secs(left_s);
            }
        }
        self.shown.set_order_error(self.attempts.problem());
        let pause_s = self.attempts.pause_left_s(now_s());
        if pause_s == 0 {
            self.attempt(current.as_ref()).await;
            self.publish_attempts().await;
            return Duration::ZERO;
        }
        if self.absent.is_empty() || !self.attempts.has_spare() {
            return Duration::from_secs(pause_s);
        }
        let still_absent = self.sharing.withdraw().await;
        if !still_absent.is_superset(&self.absent) {
            self.end_pause().await;
        }
        POLL_INTERVAL
    }

    async fn stored_certificate(&self) -> Option<Issued> {
        let file = self.config.files.certificate();
        let text = spawn_blocking(|| std::fs::read_to_string(file)).await.ok()?.ok()?;
        Issued::parse(text, &self.config.directory, &self.config.names)
    }

    async fn renewal_at_s(&mut self, current: &Issued) -> u64 {
        if Instant::now() >= self.advice_due {
            let mut interval = ADVICE_INTERVAL;
            match self.advice(current).await {
                Ok(advice) => {
                    self.advised_window_s = Some(advice.window_s);
                    interval = advice.ask_again_in.clamp(CHECK_INTERVAL, ADVICE_INTERVAL);
                }
                Err(why) => {
                    tracing::debug!(%why, "the authority gives no advice on the renewal");
                    interval = why.deferral().map_or(interval, |pause| pause.max(CHECK_INTERVAL));
                }
            }
            self.advice_due = Instant::now() + interval;
        }
        renewal_at_s(&current.life_s, self.advised_window_s.as_ref(), self.percent)
    }

    async fn advice(&self, current: &Issued) -> Result<RenewalAdvice, OrderError> {
        Ok(self.account().await?.renewal_advice(current).await?)
    }

    async fn account(&self) -> Result<Account, OrderError> {
        let client = self.blocking(AcmeConfig::client).await??;
        let key = self.blocking(|config| config.files.account_key()).await??;
        Ok(Account::open(client, self.config.directory.clone(), key).await?)
    }

    async fn attempt(&mut self, current: Option<&Issued>) {
        let names = self.config.names.join(", ");
        tracing::info!(authority = %self.config.directory, names, "ordering a certificate");
        let patience = self.patience(current);
        self.absent.clear();
        let (mut order, challenges) = match self.prepare(current, patience).await {
            Ok(prepared) => prepared,
            Err(error) => {
                self.sharing.withdraw().await;
                return self.on_failure(error, Cost::Free);
            }
        };
        let validation = self.sharing.hold_during(&challenges, &mut self.absent, order.validate());
        if let Err(error) = validation.await {
            return self.on_failure(error.into(), Cost::Limited);
        }
        self.absent.clear();
        match order.finish().await {
            Ok(issued) => self.install(issued).await,
            Err(error) => self.on_failure(error.into(), Cost::Limited),
        }
    }

    /// Does all that comes before the validation. The last step writes to the disk, so a server
    /// that could not keep a certificate asks for none.
    async fn prepare(
        &mut self,
        current: Option<&Issued>,
        patience: Duration,
    ) -> Result<(Order, Vec<Challenge>), OrderError> {
        let account = self.account().await?;
        if let Some(email) = &self.config.email {
            account.set_email(email).await?;
        }
        let mut order = account.order(&self.config.names, current).await?;
        let challenges = order.challenges().await?;
        if !challenges.is_empty() {
            self.sharing.wait_for_all(patience).await;
        }
        let turn = timeout(TURN_TIME, self.sharing.acquire(&challenges));
        turn.await.map_err(|_| OrderError::NoTurn)?;
        let mut attempts = self.attempts.clone();
        attempts.on_validation(now_s());
        self.save(attempts.clone()).await?;
        self.attempts = attempts;
        Ok((order, challenges))
    }

    /// Servers are waited for neither twice, nor until the certificate expires.
    fn patience(&self, current: Option<&Issued>) -> Duration {
        if !self.absent.is_empty() {
            return Duration::ZERO;
        }
        let left_s = current.and_then(|current| current.life_s.end.checked_sub(now_s()));
        left_s.map_or(PEER_PATIENCE, |left_s| PEER_PATIENCE.min(Duration::from_secs(left_s) / 4))
    }

    /// Waits for a full disk, since authorities issue few equal certificates.
    async fn install(&mut self, issued: Issued) {
        while let Err(error) = self.save_and_show(issued.text.clone()).await {
            self.shown.set_order_error(Some(format!("the new certificate waits: {error}")));
            sleep(POLL_INTERVAL).await;
        }
        tracing::info!(authority = %self.config.directory, "received a certificate");
        self.attempts.on_certificate(&issued.life_s, now_s());
        self.advised_window_s = None;
        self.advice_due = Instant::now();
    }

    async fn save_and_show(&self, text: String) -> Result<(), OrderError> {
        self.blocking(move |config| config.files.save_certificate(&text)).await??;
        let shown = Arc::clone(&self.shown);
        // `certificate_renewal` reports a failure to load it, and retries.
        drop(spawn_blocking(move || shown.load(system_time())).await);
        Ok(())
    }

    fn on_failure(&mut self, error: OrderError, cost: Cost) {
        let deferral = error.deferral();
        let cost = match error {
            OrderError::Authority(AcmeError::RateLimited { .. }) => Cost::Exhausted,
            _ => cost,
        };
        if deferral.is_some() || matches!(cost, Cost::Exhausted) {
            // Absent servers are not the cause, so their return must not end the pause.
            self.absent.clear();
        }
        let mut why = match error {
            OrderError::Authority(error) => format!("{}: {error}", self.config.directory),
            other => other.to_string(),
        };
        for server in self.absent.iter().filter_map(|id| self.sharing.server.address(*id)) {
            why += &format!("; server {} ({}) answered no challenge", server.node_id, server.host);
        }
        tracing::warn!(why, "the order of a certificate failed");
        match deferral {
            // The present second has begun, and counts as none.
            Some(pause) => self.attempts.on_deferral(&why, pause.as_secs() + 1, now_s()),
            None => self.attempts.on_failure(&why, cost, now_s()),
        }
    }

    async fn end_pause(&mut self) {
        self.attempts.end_pause();
        self.publish_attempts().await;
    }

    async fn publish_attempts(&self) {
        if let Err(why) = self.save(self.attempts.clone()).await {
            tracing::warn!(%why, "cannot save the time of the next order");
        }
        self.shown.set_order_error(self.attempts.problem());
    }

    async fn save(&self, attempts: Attempts) -> Result<(), OrderError> {
        Ok(self.blocking(move |config| config.files.save_attempts(&attempts)).await??)
    }

    async fn blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce(&AcmeConfig) -> T + Send + 'static,
    ) -> Result<T, JoinError> {
        let config = self.config.clone();
        spawn_blocking(move || work(&config)).await
    }
}

fn now_s() -> u64 {
    now_ms() / 1000
}

//! Admin requests that may be repeated, for a command that has to outlive servers.

use super::api::{done, endpoints};
use super::http::{self, Endpoint};
use crate::console::output::warn;
use crate::outcome::{Failure, Kind};
use crate::shared_args::AdminArgs;
use rustchat_admin_api::{Answer, Request};
use serde::de::DeserializeOwned;
use std::time::{Duration, Instant};

/// A frozen server is left after this time.
const ANSWER_TIME: Duration = Duration::from_secs(15);
const RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// The servers, beginning with the one that has answered last.
pub struct Failover(Vec<Endpoint>);

impl Failover {
    pub async fn new(admin: &AdminArgs) -> Result<Self, Failure> {
        Ok(Self(endpoints(admin).await?))
    }

    /// Tries the servers in turn, until one gives a final answer or `patience` is over.
    pub async fn ask<T: DeserializeOwned>(
        &mut self,
        request: &Request,
        patience: Duration,
    ) -> Result<Answer<T>, Failure> {
        let started = Instant::now();
        let mut failures = 0;
        while let Some(endpoint) = self.0.first() {
            let document = http::ask(endpoint, request, ANSWER_TIME).await;
            let why = match document.map_err(|why| why.failure(endpoint)).and_then(|it| done(&it)) {
                Err(why) if why.kind == Kind::Again && started.elapsed() < patience => why,
                answer => return answer,
            };
            failures += 1;
            if failures == self.0.len() {
                warn(&format!("waiting for a server ({why})"));
            }
            self.0.rotate_left(1);
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
        Err(Failure::text(Kind::NoAnswer, "no server takes admin commands"))
    }
}

//! Chooses the server for an admin command. A command may not be idempotent, so it is sent only
//! once, and harmless preflight requests first find a server that can run it.

use super::error::Error;
use super::http::{self, Endpoint};
use crate::outcome::Failure;
use hyper::StatusCode;
use rustchat_admin_api::{Empty, ORDERS, PREFLIGHT, Request, SCRUB};
use std::time::{Duration, Instant};
use tokio::sync::Mutex;

/// A server that needs longer for a preflight request is used only if there is no better one.
const PREFLIGHT_TIME: Duration = Duration::from_secs(3);
/// How long a passed check covers further requests, such as the pages of a list.
const VALID_FOR: Duration = Duration::from_secs(2);
/// Servers of all versions answer this. Drained servers and learners can run admin commands, and
/// a full disk may need one.
const READINESS: &str = "/readyz?exclude=voter,draining,disk";

static LAST_PASSED: Mutex<Option<Passed>> = Mutex::const_new(None);

#[derive(Clone)]
struct Passed {
    endpoint: String,
    need: Need,
    at: Instant,
}

/// What a request needs from its server. Each level includes the previous ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Need {
    Connection,
    Read,
    Write,
}

impl Need {
    pub(super) fn of(request: &Request) -> Self {
        match (request.path.as_str(), &request.body) {
            // A scrub cleans the server that receives it, so a healthier one is no substitute.
            (SCRUB, _) => Self::Connection,
            // The leader runs these commands, and they are the remedy when nothing commits.
            (ORDERS, _) | (_, None) => Self::Read,
            (_, Some(_)) => Self::Write,
        }
    }
}

/// A server's condition, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Fitness {
    Fit,
    /// It considers itself ready, but has failed the preflight request.
    Slow,
    /// It has no leader, or is lagging.
    Unready,
    /// It accepts connections, but does not answer.
    Silent,
}

pub struct Selection {
    /// The servers to try, best first.
    pub endpoints: Vec<Endpoint>,
    /// The connection errors of the other servers.
    pub unreachable: Vec<String>,
}

/// Checks the servers until one is fit. It checks one at a time, because a login may prompt the
/// user. Unfit servers stay in the selection, since some commands work without a leader.
pub async fn select(mut endpoints: Vec<Endpoint>, need: Need) -> Result<Selection, Failure> {
    let mut unreachable = Vec::new();
    if endpoints.len() < 2 || need == Need::Connection {
        return Ok(Selection { endpoints, unreachable });
    }
    let last = LAST_PASSED.lock().await.clone();
    if let Some(last) = last {
        endpoints.sort_by_key(|endpoint| endpoint.to_string() != last.endpoint);
        let is_listed = endpoints.first().is_some_and(|first| first.to_string() == last.endpoint);
        if is_listed && last.need >= need && last.at.elapsed() < VALID_FOR {
            return Ok(Selection { endpoints, unreachable });
        }
    }
    let mut ranked = Vec::new();
    let mut unchecked = endpoints.into_iter();
    for endpoint in unchecked.by_ref() {
        // Boxed, to keep the future of every command small.
        match Box::pin(check(&endpoint, need)).await {
            Ok(Fitness::Fit) => {
                let passed = Passed { endpoint: endpoint.to_string(), need, at: Instant::now() };
                *LAST_PASSED.lock().await = Some(passed);
                ranked.push((Fitness::Fit, endpoint));
                break;
            }
            Ok(fitness) => ranked.push((fitness, endpoint)),
            Err(Error::Connect(why)) => unreachable.push(format!("{endpoint}: {why}")),
            Err(Error::Login(failure)) => return Err(failure),
            Err(Error::Refused(_) | Error::After(_)) => ranked.push((Fitness::Silent, endpoint)),
        }
    }
    ranked.extend(unchecked.map(|endpoint| (Fitness::Fit, endpoint)));
    ranked.sort_by_key(|(fitness, _)| *fitness);
    let endpoints = ranked.into_iter().map(|(_, endpoint)| endpoint).collect();
    Ok(Selection { endpoints, unreachable })
}

async fn check(endpoint: &Endpoint, need: Need) -> Result<Fitness, Error> {
    let readiness = Request { path: READINESS.to_owned(), body: None };
    if !status_of(endpoint, &readiness).await?.is_success() {
        return Ok(Fitness::Unready);
    }
    let preflight = match need {
        Need::Write => Request::post(PREFLIGHT, &Empty {}),
        Need::Read | Need::Connection => Request::get(PREFLIGHT, &Empty {}),
    };
    match status_of(endpoint, &preflight).await {
        // Versions up to 0.4 answer 404. A caller without permission gets that error from the
        // command itself.
        Ok(status) if !status.is_server_error() => Ok(Fitness::Fit),
        Ok(_) | Err(Error::After(_)) => Ok(Fitness::Slow),
        Err(error) => Err(error),
    }
}

async fn status_of(endpoint: &Endpoint, request: &Request) -> Result<StatusCode, Error> {
    let response = http::open(endpoint, request, PREFLIGHT_TIME).await?;
    let status = response.status;
    // The connection can be reused only after the body has been read.
    response.bytes().await?;
    Ok(status)
}

//! Holds the requests that a client sends directly behind its login, until the session can handle
//! them. That saves the client two round trips.

use super::Session;
use super::phase::Phase;
use rustchat_wire::message::Request;
use std::collections::VecDeque;
use tokio::time::Instant;

/// The most frames that may wait, with the `Resume`.
const EARLY_REQUESTS: usize = 16;

impl Session {
    /// Returns the request unless it has to wait.
    pub(super) fn hold_if_early(&mut self, request: Request) -> Option<Request> {
        let is_logging_in = matches!(self.phase, Phase::Login { .. });
        if matches!(self.phase, Phase::Live(_)) {
            // An emptied queue would keep its memory for the rest of the session.
            self.early_requests.take_if(|held| held.is_empty());
        }
        match request {
            Request::Register(_) | Request::Login(_) | Request::Token { .. } | Request::Pair(_) => {
                // The requests behind a refused attempt go with it.
                self.early_requests = Some(VecDeque::new());
                return Some(request);
            }
            // The driver has to see a send at the time when it takes memory.
            Request::Send { .. } => return Some(request),
            _ => {}
        }
        let Some(held) = &self.early_requests else { return Some(request) };
        let is_first = is_logging_in && matches!(request, Request::Resume { .. });
        if held.is_empty() && !is_first {
            return Some(request);
        }
        self.hold(request);
        None
    }

    pub(super) fn hold(&mut self, request: Request) {
        match &mut self.early_requests {
            Some(held) if held.len() < EARLY_REQUESTS => held.push_back(request),
            _ => self.reject("too many requests were sent before the server was ready"),
        }
    }

    /// Handles the next request that has waited, if its time has come. Returns false otherwise.
    pub(super) fn release_early_request(&mut self, now: Instant) -> bool {
        if matches!(self.phase, Phase::Authenticated(_) | Phase::Live(_))
            && let Some(request) = self.early_requests.as_mut().and_then(VecDeque::pop_front)
        {
            self.on_request(request, now);
            return true;
        }
        false
    }
}

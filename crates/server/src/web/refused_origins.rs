//! The origins whose WebSockets were refused. Each is a name that `web_urls` lacks, or a stranger's
//! invention, so the list and its warnings are bounded.

use super::origin::Origin;
use rustchat_wire::code::GatewayFault;
use rustchat_wire::status::GatewayProblem;
use std::time::Duration;
use tokio::time::Instant;

const KEPT: usize = 3;
/// Bytes of the longest DNS name, with a scheme and a port.
const LONGEST: usize = 268;
/// Long enough for a user's complaint to reach the operator.
const KEPT_FOR: Duration = Duration::from_secs(3600);
const WARNING_INTERVAL: Duration = Duration::from_secs(60);

#[derive(Default)]
pub(super) struct RefusedOrigins {
    /// Newest first.
    refusals: Vec<Refusal>,
    warned_at: Option<Instant>,
}

struct Refusal {
    origin: Origin,
    at: Instant,
}

impl RefusedOrigins {
    pub(super) fn record(&mut self, origin: Origin, now: Instant) {
        // No page comes from such an origin.
        if origin.host().is_none() || origin.to_string().len() > LONGEST {
            return;
        }
        if self.warned_at.is_none_or(|at| now - at >= WARNING_INTERVAL) {
            self.warned_at = Some(now);
            tracing::warn!(%origin, "refused a page's origin: if it is yours, add it to web_urls");
        }
        self.refusals.retain(|refusal| refusal.origin != origin);
        self.refusals.insert(0, Refusal { origin, at: now });
        self.refusals.truncate(KEPT);
    }

    pub(super) fn recent(&self, now: Instant) -> impl Iterator<Item = &Origin> {
        let recent = self.refusals.iter().filter(move |refusal| now - refusal.at < KEPT_FOR);
        recent.map(|refusal| &refusal.origin)
    }
}

pub(super) fn problem(origin: &Origin) -> GatewayProblem {
    let text = format!("refused the origin {origin}: if it is yours, add it to web_urls");
    GatewayProblem { cause: GatewayFault::OriginRefused.into(), text }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_last_few_real_hosts_are_kept_for_a_time() {
        let origin = |host: &str| Origin::parse(&format!("https://{host}")).unwrap();
        let mut refused = RefusedOrigins::default();
        let now = Instant::now();
        let padded = format!("e{}", ".".repeat(300));
        for host in ["a", "b", "c", "d", "c", "$(x)", &"x".repeat(300), &padded] {
            refused.record(origin(host), now);
        }
        assert!(refused.recent(now).eq(&["c", "d", "b"].map(origin)));
        refused.record(origin("b"), now + KEPT_FOR / 2);
        assert!(refused.recent(now + KEPT_FOR).eq([&origin("b")]));
    }
}

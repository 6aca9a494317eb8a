//! Chooses between the addresses that servers report and the one that answered. Servers report the
//! addresses in `nodes.conf`, which may be unreachable through a tunnel, a forwarded port, NAT or a
//! firewall. Any one server that answers is enough.

/// Which server addresses work in this session.
#[derive(Debug, Default)]
pub(super) struct Reachability {
    /// The address that answered last, if no server reports it.
    own: Option<String>,
    /// Reported addresses have failed while `own` answered.
    limited: bool,
    /// The server that sent the client to the one that it is dialling.
    referrer: Option<String>,
    /// The server that sent the client to the one that it has connected to.
    last_referrer: Option<String>,
}

impl Reachability {
    /// Returns the address to connect to after the server at `asked` has named the `leader`, and
    /// whether to stay there instead of following redirects. `reported` are the addresses that
    /// servers report.
    pub(super) fn route(
        &mut self,
        asked: Option<String>,
        leader: String,
        reported: &[String],
    ) -> (String, bool) {
        self.referrer = asked.clone().filter(|asked| *asked != leader);
        self.own = asked.filter(|asked| !reported.contains(asked) && *asked != leader);
        match &self.own {
            Some(own) if self.limited => (own.clone(), true),
            _ => (leader, false),
        }
    }

    /// Records that `address` is unreachable, and returns the address to fall back to.
    pub(super) fn failed(&mut self, address: &str) -> Option<String> {
        let own = self.own.clone().filter(|own| own != address)?;
        self.limited = true;
        Some(own)
    }

    /// Returns the server that sent the client to one that it cannot reach, once.
    pub(super) const fn take_referrer(&mut self) -> Option<String> {
        self.referrer.take()
    }

    /// Returns the server that sent the client to one that accepted the connection and then stayed
    /// silent, once.
    pub(super) fn stayed_silent(&mut self) -> Option<String> {
        self.referrer = None;
        self.last_referrer.take()
    }

    /// Records that the server at `address` answers. `no_redirect` means that the client asks to
    /// stay there. A server that redirects it all the same is drained, and no use as a fallback.
    pub(super) fn connected(&mut self, address: &str, no_redirect: bool) {
        self.limited &= self.own.as_deref() == Some(address);
        self.last_referrer = self.referrer.take();
        self.referrer = (!no_redirect).then(|| address.to_owned());
    }

    /// True if reported addresses are not worth a try.
    pub(super) const fn is_limited(&self) -> bool {
        self.limited
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_address_that_works_counts_until_a_told_one_does() {
        let reported = ["10.0.0.1:1".to_owned(), "10.0.0.2:1".to_owned()];
        let mut reach = Reachability::default();
        let route = |reach: &mut Reachability, asked: &str| {
            reach.route(Some(asked.to_owned()), reported[1].clone(), &reported)
        };
        assert_eq!(route(&mut reach, "tunnel:1"), (reported[1].clone(), false));
        assert_eq!(reach.failed(&reported[1]).as_deref(), Some("tunnel:1"));
        reach.connected("tunnel:1", true);
        assert!(reach.is_limited());
        assert_eq!(route(&mut reach, "tunnel:1"), ("tunnel:1".to_owned(), true));
        assert_eq!(reach.failed("tunnel:1"), None, "there is nothing else");
        // The client is back in the network of the servers.
        assert_eq!(route(&mut reach, &reported[0]), (reported[1].clone(), false));
        reach.connected(&reported[1], false);
        assert!(!reach.is_limited());
    }

    #[test]
    fn the_client_returns_to_the_server_that_sent_it_on() {
        let reported = ["10.0.0.1:1".to_owned(), "10.0.0.2:1".to_owned()];
        let [follower, leader] = reported.clone();
        let mut reach = Reachability::default();
        reach.route(Some(follower.clone()), leader.clone(), &reported);
        assert_eq!(reach.take_referrer(), Some(follower));
        assert_eq!(reach.take_referrer(), None, "if that fails too, the client waits");

        reach.route(None, leader.clone(), &reported);
        assert_eq!(reach.take_referrer(), None, "discovery proves no way to the client port");
        reach.connected(&leader, false);
        assert_eq!(reach.take_referrer(), Some(leader.clone()));
        reach.connected(&leader, true);
        assert_eq!(reach.take_referrer(), None, "a drained server would redirect again");
    }

    #[test]
    fn a_dead_server_does_not_count_against_other_addresses() {
        let reported = ["10.0.0.1:1".to_owned(), "10.0.0.2:1".to_owned()];
        let mut reach = Reachability::default();
        reach.route(Some(reported[0].clone()), reported[1].clone(), &reported);
        assert_eq!(reach.failed(&reported[1]), None);
        assert!(!reach.is_limited());
    }

    #[test]
    fn a_silent_server_leads_back_to_the_one_that_named_it() {
        let mut reachability = Reachability::default();
        let reported = ["leader:1".to_owned(), "follower:1".to_owned()];
        reachability.route(Some(reported[1].clone()), reported[0].clone(), &reported);
        reachability.connected("leader:1", false);
        assert_eq!(reachability.stayed_silent().as_deref(), Some("follower:1"));
        reachability.connected("follower:1", true);
        assert_eq!(reachability.stayed_silent(), None, "the two do not alternate");
    }
}

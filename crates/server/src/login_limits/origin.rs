//! The unit for limits on client addresses: one IPv4 address or one IPv6 /64, since a single owner
//! of IPv6 addresses has at least a /64.

use std::net::{IpAddr, Ipv6Addr};

/// An address or network whose clients share one limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct ClientNetwork(IpAddr);

/// The bits of an IPv6 address that name a network.
const NETWORK: u128 = !0 << 64;

impl ClientNetwork {
    /// The origin of an address. An IPv4-mapped IPv6 address counts as its IPv4 address.
    pub(crate) fn of(address: IpAddr) -> Self {
        Self(match address.to_canonical() {
            IpAddr::V6(six) => Ipv6Addr::from_bits(six.to_bits() & NETWORK).into(),
            four @ IpAddr::V4(_) => four,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::super::origin::*;

    #[test]
    fn an_ipv4_address_stands_alone_and_an_ipv6_network_is_one() {
        let of = |text: &str| ClientNetwork::of(text.parse().unwrap());
        assert_eq!(of("10.1.2.3"), of("::ffff:10.1.2.3"));
        assert_ne!(of("10.1.2.3"), of("10.1.2.4"));
        assert_eq!(of("2001:db8:0:1::1"), of("2001:db8:0:1:ffff::9"));
        assert_ne!(of("2001:db8:0:1::1"), of("2001:db8:0:2::1"));
    }
}

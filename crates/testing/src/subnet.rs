//! Addresses for one cluster: 127.a.b.N and a discovery port. They are reserved while the cluster
//! exists, because a killed server needs the same ones again.

use std::net::{Ipv4Addr, TcpListener};
use std::sync::atomic::{AtomicU32, Ordering};

/// Bound on the address that ends with .250, to reserve all addresses of the cluster.
const GUARD_PORT: u16 = 7099;
const DISCOVERY_FROM: u32 = 10_000;
const DISCOVERY_COUNT: u32 = 22_000;

static NEXT: AtomicU32 = AtomicU32::new(0);

/// The addresses of one cluster.
pub struct Subnet {
    a: u8,
    b: u8,
    /// The UDP port for discovery.
    pub discovery: u16,
    _guards: [TcpListener; 2],
}

impl Subnet {
    /// Reserves addresses that no other cluster on this machine has.
    pub fn take() -> Self {
        for _ in 0..1000 {
            let count = NEXT.fetch_add(1, Ordering::Relaxed);
            let number = std::process::id().wrapping_mul(67).wrapping_add(count);
            let a = u8::try_from(1 + number / 254 % 250).unwrap();
            let b = u8::try_from(1 + number % 254).unwrap();
            let discovery = DISCOVERY_FROM + (number.wrapping_mul(7)) % DISCOVERY_COUNT;
            let discovery = u16::try_from(discovery).unwrap();
            let addresses = TcpListener::bind((Ipv4Addr::new(127, a, b, 250), GUARD_PORT));
            // The servers share the UDP port, so the TCP port with the same number reserves it.
            let port = TcpListener::bind((Ipv4Addr::LOCALHOST, discovery));
            if let (Ok(addresses), Ok(port)) = (addresses, port) {
                return Self { a, b, discovery, _guards: [addresses, port] };
            }
        }
        panic!("no free loopback addresses");
    }

    /// The address on which the server `node_id` listens.
    pub fn host(&self, node_id: u32) -> Ipv4Addr {
        Ipv4Addr::new(127, self.a, self.b, u8::try_from(node_id).unwrap())
    }

    /// An address that none of the servers has; `n` is below 40.
    pub fn elsewhere(&self, n: u8) -> Ipv4Addr {
        assert!(n < 40, "there are 40 of them");
        Ipv4Addr::new(127, self.a, self.b, 20 + n)
    }

    /// The address of the proxy in front of a server, as the other servers know it.
    pub fn front(&self, node_id: u32) -> Ipv4Addr {
        Ipv4Addr::new(127, self.a, self.b, 100 + u8::try_from(node_id).unwrap())
    }
}

//! Connections: TLS and keys, framed streams, name lookups, discovery by UDP, and the requests
//! that need no login. Clients, servers and links all use them.
//!
//! Start at [`dial::dial`], which connects to a server, and at [`connection::frames`].

pub mod acme;
pub mod admin;
pub mod connection;
pub mod dial;
pub mod discovery;
pub mod dns;
pub mod https;
pub mod keygen;
pub mod listener;
pub mod nat;
pub mod path_mtu;
pub mod push;
pub mod security;
pub mod socket;
pub mod status;
pub mod survey;
pub mod tls;
pub mod window;

mod minimum_rate;
mod outgoing;

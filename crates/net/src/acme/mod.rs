//! The requests to an ACME authority (RFC 8555), on `instant-acme`. The server decides when to make
//! them, and has the challenges answered.

mod account;
mod directory;
mod error;
mod issued;
mod order;
mod retries;
mod transport;

pub use account::{Account, AccountKey, RenewalAdvice};
pub use directory::Directory;
pub use error::AcmeError;
pub use issued::Issued;
pub use order::Order;

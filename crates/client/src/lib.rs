//! The client library of rustchat, for bots and other programs. It finds the cluster, logs in,
//! reconnects by itself, and sends each message exactly once.
//!
//! Start at [`Client::start`], which takes a [`ClientConfig`] and returns the client with a channel
//! of [`ClientEvent`]s. It needs a tokio runtime, and no other crate of rustchat.
//!
//! ```no_run
//! use rustchat_client::{Account, Body, Client, ClientConfig, ClientEvent, Connection, Finding};
//!
//! # async fn example() -> Result<(), Box<dyn std::error::Error>> {
//! let (client, mut events) = Client::start(ClientConfig {
//!     finding: Finding { servers: vec!["127.0.0.1:7101".into()], ..Finding::default() },
//!     account: Account {
//!         name: "helper".into(),
//!         password: Some(std::fs::read_to_string("helper.token")?.trim_end().into()),
//!         register: false,
//!         invite: None,
//!     },
//!     state_dir: Some("helper-state".into()),
//!     device: None,
//! })?;
//! client.write("#ops", Body::text("the build is green")).await?;
//! while let Some(event) = events.recv().await {
//!     match event {
//!         ClientEvent::Messages(run) => println!("{} new in {}", run.count(), run.conversation),
//!         ClientEvent::Connection(Connection::Failed(error)) => return Err(error.into()),
//!         _ => {}
//!     }
//! }
//! # Ok(())
//! # }
//! ```
//!
//! `examples/echo_bot.rs` is a whole program, and `docs/library.md` in the repository is the guide.

pub use rustchat_client_core::*;

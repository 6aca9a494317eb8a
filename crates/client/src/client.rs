//! The handle of a running client: how it starts and ends.

mod conversations;
mod messages;
mod users;

use crate::config::{ClientConfig, StartOptions};
use crate::convert::Convert;
use crate::error::ClientError;
use crate::event::ClientEvent;
use crate::factor::FactorError;
use crate::shared::{ConversationId, DeviceId};
use crate::update::Update;
use crate::watched::Watched;
use rustchat_client_core as inner;
use std::collections::BTreeMap;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::Arc;
use tokio::sync::mpsc;

/// Handle of a running client. Cheap to clone; the client ends when the last clone is dropped.
#[derive(Clone)]
pub struct Client {
    inner: inner::Client,
    watched: Arc<Watched>,
}

// A panic leaves the data behind its locks usable.
impl UnwindSafe for Client {}
impl RefUnwindSafe for Client {}

impl Client {
    /// Takes a device and starts to connect. Needs a tokio runtime.
    ///
    /// The program must receive the events: while the channel is full, the client reads nothing
    /// more from its server.
    ///
    /// # Errors
    /// The state directory cannot be used.
    pub fn start(config: ClientConfig) -> Result<(Self, mpsc::Receiver<ClientEvent>), ClientError> {
        Self::start_with(config, &StartOptions::new())
    }

    /// Like [`Client::start`], with options.
    ///
    /// # Errors
    /// The state directory cannot be used.
    pub fn start_with(
        config: ClientConfig,
        options: &StartOptions,
    ) -> Result<(Self, mpsc::Receiver<ClientEvent>), ClientError> {
        Self::start_converting(config, options.clone().convert(), Convert::convert)
    }

    /// Like [`Client::start_with`], with all that the client reports in one ordered stream.
    ///
    /// # Errors
    /// The state directory cannot be used.
    pub fn start_ordered(
        config: ClientConfig,
        options: &StartOptions,
    ) -> Result<(Self, mpsc::Receiver<Update>), ClientError> {
        let options: inner::StartOptions = options.clone().convert();
        Self::start_converting(config, options.report_waiting(true), Update::of)
    }

    /// The inner client fills the program's channel itself. A task between the two would report
    /// messages as delivered that the program has not taken.
    fn start_converting<E: Send + 'static>(
        config: ClientConfig,
        options: inner::StartOptions,
        to_released: fn(inner::ClientEvent) -> Option<E>,
    ) -> Result<(Self, mpsc::Receiver<E>), ClientError> {
        let watched = Arc::new(Watched::default());
        let updated = Arc::clone(&watched);
        let on_event = move |event| {
            updated.on_event(&event);
            to_released(event)
        };
        let options = options.report_details(true);
        let started = inner::Client::start_converting(config.convert(), &options, on_event);
        let (inner, events) = started.map_err(Convert::<ClientError>::convert)?;
        Ok((Self { inner, watched }, events))
    }

    /// Whether the latest [`Connection::Ready`](crate::Connection::Ready) is of a server without a
    /// leader, which [`StartOptions::read_in_outage`](crate::StartOptions::read_in_outage) allows.
    /// Its answers may be outdated. Messages, markers and changes wait until the client has
    /// connected again, which it does by itself when there is a leader.
    #[must_use]
    pub fn is_read_only(&self) -> bool {
        self.inner.is_read_only()
    }

    /// After [`Connection::Failed`](crate::Connection::Failed): why the login failed, if the reason
    /// is the second factor. The event has it only as the text of a [`ClientError::State`]. To try
    /// again, start a new client with a [code](StartOptions::code).
    #[must_use]
    pub fn factor_error(&self) -> Option<FactorError> {
        *self.watched.factor_error.lock()
    }

    /// The ID of this device.
    #[must_use]
    pub fn device(&self) -> DeviceId {
        self.inner.device()
    }

    /// Drops the connection and searches for the leader again.
    pub async fn reconnect(&self) {
        self.inner.reconnect().await;
    }

    /// Revokes this device, ends the client and deletes the device's directory.
    ///
    /// # Errors
    /// The revocation is not confirmed: the client ends, but the directory stays. Or the directory
    /// cannot be deleted.
    pub async fn log_out(self) -> Result<(), ClientError> {
        self.inner.log_out().await.convert()
    }

    /// Ends the client and releases its device.
    pub async fn close(self) {
        self.inner.close().await;
    }
}

/// The names of earlier releases.
impl Client {
    #[doc(hidden)]
    pub async fn room(&self) {
        self.wait_for_capacity().await;
    }

    #[doc(hidden)]
    pub fn keep_have(&self, positions: &BTreeMap<ConversationId, u64>) -> Result<(), ClientError> {
        self.save_positions(positions)
    }

    #[doc(hidden)]
    pub fn forget_have(&self) -> Result<(), ClientError> {
        self.reset_positions()
    }
}

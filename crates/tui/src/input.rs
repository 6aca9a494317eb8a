//! Reads terminal input on a thread of its own, so that an incomplete key sequence never blocks the
//! screen.

use crossterm::event::{Event, EventStream};
use futures::StreamExt;
use rustchat_chat::limits;
use std::io;
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

/// Delay after a read error, so that a terminal that keeps failing uses no processor time.
const RETRY_DELAY: Duration = Duration::from_millis(100);
/// How long to wait for the reader to stop. It may also stop later, with the next key.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(200);

/// Keys, pasted text and other events from the terminal.
pub(crate) struct Input {
    events: mpsc::Receiver<Event>,
    stop: CancellationToken,
}

impl Input {
    /// Starts reading. Needs a tokio runtime.
    ///
    /// # Errors
    /// The thread cannot be spawned.
    pub(crate) fn open() -> io::Result<Self> {
        let (sender, events) = mpsc::channel(limits::UI_BATCH);
        let stop = CancellationToken::new();
        let runtime = Handle::current();
        let stopped = stop.clone();
        let reader = std::thread::Builder::new().name("input".to_owned());
        reader.spawn(move || runtime.block_on(read(&sender, &stopped)))?;
        Ok(Self { events, stop })
    }

    pub(crate) async fn next(&mut self) -> Event {
        match self.events.recv().await {
            Some(event) => event,
            // The reader ends only when it is stopped.
            None => std::future::pending().await,
        }
    }

    /// An event that has already arrived.
    pub(crate) fn try_next(&mut self) -> Option<Event> {
        self.events.try_recv().ok()
    }

    /// Stops reading, so that later input goes to the next program.
    pub(crate) async fn close(mut self) {
        self.pause().await;
    }

    /// Stops reading until [`Input::resume`]. Meanwhile [`Input::next`] waits.
    pub(crate) async fn pause(&mut self) {
        self.stop.cancel();
        let ended = async { while self.events.recv().await.is_some() {} };
        drop(tokio::time::timeout(CLOSE_TIMEOUT, ended).await);
    }

    /// Reads again.
    ///
    /// # Errors
    /// The thread cannot be spawned.
    pub(crate) fn resume(&mut self) -> io::Result<()> {
        *self = Self::open()?;
        Ok(())
    }
}

impl Drop for Input {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}

/// Errors do not end the reader: the screen finds out whether the terminal is gone.
async fn read(sender: &mpsc::Sender<Event>, stop: &CancellationToken) {
    let mut keys = EventStream::new();
    loop {
        let event = tokio::select! {
            event = keys.next() => event,
            () = stop.cancelled() => return,
        };
        let sent = match event {
            Some(Ok(event)) => sender.send(event).await.is_ok(),
            Some(Err(_)) | None => {
                tokio::time::sleep(RETRY_DELAY).await;
                true
            }
        };
        if !sent {
            return;
        }
    }
}

//! A value that the user changes at once, also offline, and that the servers then take to the
//! user's other devices.

/// A value that no server has taken is sent again after this time, in milliseconds.
const SEND_AGAIN_MS: u64 = 30_000;

/// Times are Unix time in milliseconds.
#[derive(Clone, Debug, Default)]
pub(crate) struct Synced<T> {
    value: T,
    /// It was changed here, and is to be sent from this time on.
    due_ms: Option<u64>,
    is_sending: bool,
    /// When it arrived from another device.
    pub(super) received_ms: Option<u64>,
}

impl<T: Copy + PartialEq> Synced<T> {
    pub(crate) const fn get(&self) -> T {
        self.value
    }

    /// The value, while no server has it.
    pub(crate) fn unsent(&self) -> Option<T> {
        (self.due_ms.is_some() || self.is_sending).then_some(self.value)
    }

    pub(crate) const fn due_ms(&self) -> Option<u64> {
        self.due_ms
    }

    pub(crate) fn set(&mut self, value: T) {
        if self.value != value {
            *self = Self { value, due_ms: Some(0), received_ms: None, ..*self };
        }
    }

    /// An unsent value is newer than the server's, and stays.
    pub(crate) fn on_reported(&mut self, value: T, now_ms: u64) {
        if self.unsent().is_none() && self.value != value {
            self.value = value;
            self.received_ms = Some(now_ms);
        }
    }

    /// The value to send now. Only one is on its way at a time, so that they stay in order.
    pub(crate) fn send(&mut self, now_ms: u64) -> Option<T> {
        if self.is_sending {
            return None;
        }
        self.due_ms.take_if(|due_ms| *due_ms <= now_ms)?;
        self.is_sending = true;
        Some(self.value)
    }

    /// Ends the request. Unless it is settled, the value is sent again later.
    pub(crate) fn on_answered(&mut self, is_settled: bool, now_ms: u64) {
        self.is_sending = false;
        if !is_settled {
            self.due_ms.get_or_insert(now_ms + SEND_AGAIN_MS);
        }
    }
}

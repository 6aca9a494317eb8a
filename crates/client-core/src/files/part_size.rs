//! The size of the parts in which a file travels. A message on the same connection waits for the
//! part before it, so parts grow only while they are fast.

use rustchat_chat::limits::{FILE_CHUNK, FILE_PART};
use std::time::Duration;

/// The longest that a part should take.
const PART_TIME: Duration = Duration::from_millis(500);

#[derive(Clone, Copy, Debug)]
pub(crate) struct PartSize(u32);

impl PartSize {
    pub(crate) const SMALLEST: Self = Self(FILE_CHUNK as u32);

    pub(crate) const fn bytes(self) -> u32 {
        self.0
    }

    /// The size of the part after one that took this long.
    pub(crate) fn after(self, time: Duration) -> Self {
        if time > PART_TIME {
            Self::SMALLEST
        } else if time * 2 <= PART_TIME {
            Self((self.0 * 2).min(FILE_PART as u32))
        } else {
            self
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_grow_only_as_far_as_the_connection_is_fast() {
        for (kib_per_second, expected_kib) in [(50, 64), (200, 64), (300, 128), (10_000, 256)] {
            let mut size = PartSize::SMALLEST;
            for _ in 0..5 {
                size = size.after(Duration::from_secs(1) * size.bytes() / (kib_per_second << 10));
            }
            assert_eq!(size.bytes() >> 10, expected_kib, "at {kib_per_second} KiB/s");
            assert_eq!(size.after(Duration::from_secs(2)).bytes() >> 10, 64);
        }
    }
}

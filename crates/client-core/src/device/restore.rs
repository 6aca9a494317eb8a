//! Keeps what a device had printed when it learned of a restore, which clears its positions. A
//! reader needs that to find its place again, even if another process has learned of the restore.

use super::choose::READER;
use super::files::{read_json, write_json};
use super::{Device, POSITIONS, PrintedBefore};
use rustchat_chat::ids::{ConversationId, Seq};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::time::{Duration, UNIX_EPOCH};

const FILE: &str = "restored.json";
/// How far this machine's clock may be behind the servers' without causing repeated messages.
const CLOCK_SKEW: Duration = Duration::from_secs(1);

#[derive(Serialize, Deserialize)]
struct Stored {
    positions: BTreeMap<u64, Seq>,
    began_ms: u64,
    saved_ms: u64,
}

impl Device {
    /// What was printed before the last restore, until [`Self::rewind_positions`] is called.
    pub(crate) fn printed_before(&self) -> Option<PrintedBefore> {
        let stored = || {
            let file = self.directory()?.join(FILE);
            let Stored { positions, began_ms, saved_ms } = read_json(&file).ok()??;
            let positions = positions.into_iter().map(|(id, seq)| (ConversationId(id), seq));
            Some(PrintedBefore { positions: positions.collect(), began_ms, saved_ms })
        };
        stored().or_else(|| self.printed_before.clone())
    }

    /// Call this before the positions are cleared. `began_ms` is zero for old servers.
    pub(crate) fn record_restore(&mut self, began_ms: u64) -> io::Result<()> {
        if !self.complete || began_ms == 0 {
            return Ok(());
        }
        let saved_ms = self.positions_saved_ms().map_or(began_ms, |saved| saved.min(began_ms));
        self.printed_before =
            Some(PrintedBefore { positions: self.positions.clone(), began_ms, saved_ms });
        let Some(dir) = self.directory() else { return Ok(()) };
        // If the reader has not run since an earlier restore, that one's record still holds.
        if !dir.join(READER).exists() || dir.join(FILE).exists() {
            return Ok(());
        }
        let positions = self.positions.iter().map(|(id, seq)| (id.0, *seq)).collect();
        write_json(&dir.join(FILE), &Stored { positions, began_ms, saved_ms })
    }

    /// Replaces all positions. Other conversations then start at their first message.
    pub(crate) fn rewind_positions(
        &mut self,
        positions: BTreeMap<ConversationId, Seq>,
    ) -> io::Result<()> {
        self.positions = positions;
        self.complete = true;
        self.write_positions()?;
        self.printed_before = None;
        match self.directory().map(|dir| fs::remove_file(dir.join(FILE))) {
            Some(Err(why)) if why.kind() != io::ErrorKind::NotFound => Err(why),
            _ => Ok(()),
        }
    }

    fn positions_saved_ms(&self) -> Option<u64> {
        let saved = self.directory()?.join(POSITIONS).metadata().ok()?.modified().ok()?;
        (saved.duration_since(UNIX_EPOCH).ok()? + CLOCK_SKEW).as_millis().try_into().ok()
    }
}

//! The audit trail on disk: one file for each day in UTC, one line of JSON for each record. All
//! calls block.

use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::Offset;
use rustchat_report::audit::Record;
use std::collections::BTreeMap;
use std::fs::{self, DirBuilder, File};
use std::io::{self, BufRead, BufReader, ErrorKind, Write};
use std::path::PathBuf;

const DAY_MS: u64 = 86_400_000;
const SUFFIX: &str = ".jsonl";

#[derive(Debug)]
pub(super) struct AuditFiles {
    pub dir: PathBuf,
    pub days: u32,
}

impl AuditFiles {
    pub(super) fn retained_from_ms(&self, now_ms: u64) -> u64 {
        now_ms.saturating_sub(u64::from(self.days) * DAY_MS)
    }

    /// Appends and syncs. Only the owner can read the files.
    pub(super) fn append(&self, records: &[Record]) -> io::Result<()> {
        let mut directory = DirBuilder::new();
        let mut options = File::options();
        #[cfg(unix)]
        {
            std::os::unix::fs::DirBuilderExt::mode(&mut directory, 0o700);
            std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        }
        directory.recursive(true).create(&self.dir)?;
        let mut days: BTreeMap<Date, Vec<u8>> = BTreeMap::new();
        for record in records {
            let lines = days.entry(day(record.id / 1000)).or_default();
            // The line break comes first, so that a line that was cut off does not damage this one.
            lines.push(b'\n');
            serde_json::to_writer(lines, record)?;
        }
        for (day, lines) in days {
            let path = self.dir.join(format!("{day}{SUFFIX}"));
            let mut file = options.append(true).create(true).open(path)?;
            file.write_all(&lines)?;
            file.sync_data()?;
        }
        Ok(())
    }

    /// The first `most` records after this ID. Damaged lines are skipped.
    pub(super) fn read(&self, after: u64, most: usize) -> io::Result<Vec<Record>> {
        // Sorted here, since the clock may have been set back between two runs of the server.
        let mut found = BTreeMap::new();
        for (_, path) in self.list()?.range(day(after / 1000)..) {
            for line in BufReader::new(File::open(path)?).split(b'\n') {
                let line = line?;
                let last = if found.len() >= most { found.last_key_value() } else { None };
                let ids = after.saturating_add(1)..last.map_or(u64::MAX, |(id, _)| *id);
                if id_of(&line).is_some_and(|id| ids.contains(&id))
                    && let Ok(record) = serde_json::from_slice::<Record>(&line)
                {
                    found.insert(record.id, record);
                }
                if found.len() > most {
                    found.pop_last();
                }
            }
            if found.len() >= most {
                break;
            }
        }
        Ok(found.into_values().collect())
    }

    /// Removes the files whose records are all too old.
    pub(super) fn expire(&self, now_ms: u64) -> io::Result<()> {
        let files = self.list()?;
        files
            .range(..day(self.retained_from_ms(now_ms)))
            .try_for_each(|(_, old)| fs::remove_file(old))
    }

    fn list(&self) -> io::Result<BTreeMap<Date, PathBuf>> {
        let entries = match fs::read_dir(&self.dir) {
            Err(why) if matches!(why.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
                return Ok(BTreeMap::new());
            }
            entries => entries?,
        };
        let dated = |entry: fs::DirEntry| {
            Some((entry.file_name().to_str()?.strip_suffix(SUFFIX)?.parse().ok()?, entry.path()))
        };
        Ok(entries.flatten().filter_map(dated).collect())
    }
}

/// The ID with which a line begins. Most lines of a file are not on the requested page.
fn id_of(line: &[u8]) -> Option<u64> {
    let digits = line.strip_prefix(br#"{"id":"#)?.split(|byte| *byte == b',').next()?;
    std::str::from_utf8(digits).ok()?.parse().ok()
}

fn day(ms: u64) -> Date {
    let time = i64::try_from(ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    time.map_or(Date::MAX, |time| Offset::UTC.to_datetime(time).date())
}

#[cfg(test)]
mod tests {
    use super::super::Entry;
    use super::*;

    #[test]
    fn old_days_go_and_a_torn_line_costs_no_other() {
        let dir = tempfile::tempdir().unwrap();
        let files = AuditFiles { dir: dir.path().to_owned(), days: 30 };
        let now = 1_800_000_000_000;
        let record = Entry::login("alice", [10, 0, 0, 1].into(), "chat").into_record();
        let at = |at_ms| Record { id: at_ms * 1000, at_ms, ..record.clone() };
        let records = [now - 31 * DAY_MS, now - 30 * DAY_MS, now - 1, now].map(at);
        fs::write(dir.path().join("2027-01-15.jsonl"), b"\xff\n{\"id\":7,\"at").unwrap();
        fs::write(dir.path().join("notes"), "").unwrap();
        for record in records.iter().rev() {
            files.append(std::slice::from_ref(record)).unwrap();
        }
        assert_eq!(files.read(0, 9).unwrap(), records);
        assert_eq!(files.read(records[0].id, 2).unwrap(), records[1..3]);
        assert_eq!(files.read(u64::MAX, 9).unwrap(), []);
        files.expire(now).unwrap();
        assert_eq!(files.read(0, 9).unwrap(), records[1..]);
        assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 3);
    }
}

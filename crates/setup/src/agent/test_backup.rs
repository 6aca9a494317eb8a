//! Runs the nightly backup job as a test, without rotating the earlier backups away.
//!
//! The job keeps a fixed number of backups, so a few attempts at a working copy command would
//! replace the whole week. Each test therefore takes the place of the test before it.

use super::disk::{read_record, remove, write_record};
use rustchat_cli_core::outcome::Failure;
use std::ffi::OsString;
use std::fs;
use std::path::Path;

/// The directory in the job's unit.
const DIR: &str = "/var/backups/rustchat";
/// Has the name of the last test's backup.
const RECORD: &str = "setup-backup.json";
/// The last test's backup has this name while the job runs, so that the job does not count it.
const HELD: &str = ".previous-test";

pub(super) async fn run(job: impl Future<Output = Result<(), Failure>>) -> Result<(), Failure> {
    let last: Option<OsString> = read_record(RECORD)?;
    let (result, made) = replacing(DIR.as_ref(), last, job).await?;
    made.iter().try_for_each(|name| write_record(RECORD, name))?;
    result
}

/// Returns the job's result, and the name of the backup that it has made.
async fn replacing<T>(
    dir: &Path,
    last_test: Option<OsString>,
    job: impl Future<Output = T>,
) -> Result<(T, Option<OsString>), Failure> {
    let held = dir.join(HELD);
    let last_test = last_test.filter(|name| newest(dir).as_ref() == Some(name) || held.exists());
    if let Some(name) = last_test.as_ref().filter(|name| dir.join(name).exists()) {
        fs::rename(dir.join(name), &held)?;
    }
    let before = newest(dir);
    let result = job.await;
    let made = newest(dir).filter(|name| Some(name) != before.as_ref());
    match (&made, last_test) {
        (None, Some(name)) => fs::rename(held, dir.join(name))?,
        _ => remove(&held)?,
    }
    Ok((result, made))
}

fn newest(dir: &Path) -> Option<OsString> {
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    let is_backup =
        |name: &str| name.contains(".backup") && !name.starts_with('.') && !name.ends_with(".part");
    let backups = entries.filter(|entry| is_backup(&entry.file_name().to_string_lossy()));
    let dated = backups
        .filter_map(|entry| Some((entry.metadata().ok()?.modified().ok()?, entry.file_name())));
    dated.max().map(|(_, name)| name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn repeated_tests_cost_one_nightly_backup() {
        let dir = tempfile::tempdir().unwrap();
        let dir = dir.path();
        let names = || {
            let all =
                fs::read_dir(dir).unwrap().map(|it| it.unwrap().file_name().into_string().unwrap());
            Vec::from_iter(all.collect::<std::collections::BTreeSet<_>>())
        };
        // Like `backup create --keep 3`.
        let job = async |number: u32| {
            fs::write(dir.join(format!("{number}.backup")), "").unwrap();
            let counted = names().into_iter().filter(|name| name != HELD);
            counted.rev().skip(3).for_each(|name| fs::remove_file(dir.join(name)).unwrap());
        };
        let mut last = None;
        for number in 1..=3 {
            job(number).await;
        }
        for number in 4..=7 {
            last = replacing(dir, last, job(number)).await.unwrap().1;
        }
        assert_eq!(names(), ["2.backup", "3.backup", "7.backup"]);
        // A job that makes no backup keeps the last test's.
        assert_eq!(replacing(dir, last, async {}).await.unwrap().1, None);
        assert_eq!(names(), ["2.backup", "3.backup", "7.backup"]);
    }
}

//! The check of a stopped server's data, which must find the same in every store.

use crate::check::{Replay, Report, StoppedStore, check};
use crate::record::LogEntry;
use crate::samples::{SECRET, Sample, SampleEntry, noise, take};
use crate::{Store, StoreError};
use rustchat_chat::command::Command;
use std::io::{self, Write as Out};

/// Opens the data of a store that was closed. Blocks.
pub trait OpenStopped:
    FnOnce() -> Result<Box<dyn StoppedStore>, StoreError> + Send + 'static
{
}

impl<F: FnOnce() -> Result<Box<dyn StoppedStore>, StoreError> + Send + 'static> OpenStopped for F {}

/// A sequence of entries written to a store, with a decoder for them.
pub struct Scenario {
    sample: Sample,
    commands: Vec<(u64, Vec<Command>)>,
}

impl Scenario {
    pub async fn written_to(store: &dyn Store) -> Self {
        let mut sample = Sample::new();
        let steps = [
            sample.found(),
            sample.send(&["one"]),
            sample.send(&["two"]),
            sample.send(&["three"]),
            sample.room(),
            sample.post(&["@bob look"]),
            sample.link(),
            sample.tell(&["four", "five"]),
            sample.answered("six"),
            sample.send(&["seven"]),
        ];
        Self::of(store, sample, steps).await
    }

    pub async fn of(
        store: &dyn Store,
        sample: Sample,
        steps: impl IntoIterator<Item = SampleEntry>,
    ) -> Self {
        let mut commands = Vec::new();
        for (step, index) in steps.into_iter().zip(0..) {
            commands.push((1000 + index, step.commands.clone()));
            take(store, step).await.unwrap();
            // Flushes each entry separately: the rows of the last flush are stored with the
            // checkpoint too, which would hide edits of their documents.
            store.persist().await.unwrap();
        }
        store.close().await.unwrap();
        Self { sample, commands }
    }

    pub fn check(&self, stopped: &dyn StoppedStore) -> Result<Report, StoreError> {
        self.dump(stopped, &mut io::sink())
    }

    fn dump(&self, stopped: &dyn StoppedStore, out: &mut dyn Out) -> Result<Report, StoreError> {
        let decode = |entry: &LogEntry| Ok(self.commands[entry.id.index.0 as usize].clone());
        check(stopped, out, &decode, true)
    }
}

pub async fn is_found_consistent(store: impl Store, open: impl OpenStopped) {
    let story = Scenario::written_to(&store).await;
    drop(store);
    rustchat_os::threads::spawn_blocking(move || {
        let report = story.check(&*open().unwrap()).unwrap();
        assert_eq!(report.broken, None);
        assert_eq!(report.replay, Some(Replay::Whole));
        assert_eq!((report.users, report.rooms, report.messages), (3, 1, 11));
        assert_eq!(report.checkpoint, story.sample.checkpoint);
    })
    .await
    .unwrap();
}

pub async fn shows_nothing_deleted(store: impl Store, open: impl OpenStopped) {
    let mut sample = Sample::new();
    let mut steps = sample.secrets();
    steps.extend(sample.deletions());
    steps.extend(sample.replace_file(&SECRET.into(), &noise(1, 70_000)));
    let story = Scenario::of(&store, sample, steps).await;
    drop(store);
    rustchat_os::threads::spawn_blocking(move || {
        let mut out = Vec::new();
        let report = story.dump(&*open().unwrap(), &mut out).unwrap();
        assert_eq!((report.broken, report.replay), (None, Some(Replay::Whole)));
        assert_eq!((report.files, report.file_bytes), (1, 70_000));
        let text = String::from_utf8(out).unwrap();
        assert_eq!(text.matches("\nmessage ").count() as u64, report.messages);
        assert!(text.contains(" from alice bytes 70000 ") && !text.contains(" kind "), "{text}");
        assert!(!text.contains(SECRET), "{text}");
        let id = format!("{}-{}-0-1", "01".repeat(16), "01".repeat(16));
        for part in [" from alice deleted\n", &format!(" from alice deletes {id}\n")] {
            assert!(text.contains(part), "{part:?} in\n{text}");
        }
    })
    .await
    .unwrap();
}

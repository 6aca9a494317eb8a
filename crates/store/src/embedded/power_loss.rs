//! Random lives of the embedded store. A crash loses the write buffer, and cuts the journal of the
//! state at any byte that was not synced.

use super::damage::open;
use super::dir::STATE;
use super::journal::{end_of_batches, journals};
use crate::Store;
use crate::conformance::random::{Rig, live, live_with_files};
use async_trait::async_trait;
use rand::RngExt;
use rand::rngs::StdRng;
use rustchat_chat::scripts::seeds;
use rustchat_testing::long::usual_or_long;
use std::fs::{self, File};
use std::io::{BufReader, Read as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

struct Directory {
    temp: tempfile::TempDir,
    /// The length of the journal at the last sync.
    synced: u64,
}

impl Directory {
    fn journal(&self) -> PathBuf {
        journals(&self.temp.path().join(STATE)).unwrap().pop().unwrap()
    }
}

fn written(journal: &Path) -> u64 {
    end_of_batches(&mut BufReader::new(File::open(journal).unwrap())).unwrap()
}

/// The contents of all files, without the zeros that a journal is allocated with.
fn contents(path: &Path, all: &mut Vec<u8>) {
    if path.is_dir() {
        return fs::read_dir(path).unwrap().for_each(|file| contents(&file.unwrap().path(), all));
    }
    let is_journal = path.extension().is_some_and(|extension| extension == "jnl");
    // A thread of `fjall` may delete the file meanwhile.
    if let Ok(file) = File::open(path) {
        file.take(if is_journal { written(path) } else { u64::MAX }).read_to_end(all).unwrap();
    }
}

#[async_trait(?Send)]
impl Rig for Directory {
    async fn open(&mut self) -> Arc<dyn Store> {
        Arc::new(open(self.temp.path()).unwrap())
    }

    async fn crash(&mut self, store: Arc<dyn Store>, rng: &mut StdRng) {
        drop(store);
        let journal = self.journal();
        let unsynced = written(&journal) - self.synced;
        // One draw, however much the store's thread has written.
        let kept = self.synced + (unsynced * rng.random_range(0..150) / 100).min(unsynced);
        File::options().write(true).open(journal).unwrap().set_len(kept).unwrap();
    }

    fn synced(&mut self) {
        self.synced = written(&self.journal());
    }

    async fn find_text(&mut self, texts: Vec<String>) -> Option<String> {
        let mut all = Vec::new();
        contents(self.temp.path(), &mut all);
        let all = String::from_utf8_lossy(&all);
        texts.into_iter().find(|text| all.contains(text))
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn the_store_survives_a_random_life() {
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    seeds(usual_or_long(3, 200), |rng| {
        let mut directory = Directory { temp: tempfile::tempdir().unwrap(), synced: 0 };
        runtime.block_on(live(&mut directory, rng));
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn the_store_survives_a_life_with_files() {
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    seeds(usual_or_long(1, 100), |rng| {
        let mut directory = Directory { temp: tempfile::tempdir().unwrap(), synced: 0 };
        runtime.block_on(live_with_files(&mut directory, rng));
    });
}

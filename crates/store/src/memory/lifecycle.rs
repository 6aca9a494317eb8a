//! Identity and failures of the store in memory.

use super::{Memory, unavailable};
use crate::disk::{Disk, DiskSpace};
use crate::{Identity, Lifecycle, StateStore as _, StoreError};
use async_trait::async_trait;

#[async_trait]
impl Lifecycle for Memory {
    fn kind(&self) -> &'static str {
        "memory"
    }

    fn identity(&self) -> Identity {
        self.lock().identity
    }

    async fn save_identity(&self, identity: Identity) -> Result<(), StoreError> {
        self.sync_file().await?.identity = identity;
        Ok(())
    }

    async fn failed(&self) -> StoreError {
        self.until(|inner| inner.faults.unavailable.is_some()).await;
        unavailable()
    }

    fn disk(&self) -> Option<(Disk, DiskSpace)> {
        let space = self.lock().space;
        Some((space.disk(), space.level))
    }

    fn draw_spare(&self, bytes: u64) -> bool {
        self.lock().space.draw_spare(bytes)
    }

    fn ran_out_of_space(&self) -> bool {
        self.lock().space.ran_out
    }

    fn owns_data(&self) -> bool {
        !self.lock().faults.taken_over
    }

    async fn close(&self) -> Result<(), StoreError> {
        if self.lock().faults.unavailable.is_some() {
            return Ok(());
        }
        self.sync_log().await?;
        self.lock().space.close();
        self.persist().await
    }
}

//! Identity and failures of the embedded store.

use super::dir;
use super::store::{Embedded, Inner};
use crate::disk::{Disk, DiskSpace};
use crate::{Identity, Lifecycle, StoreError};
use async_trait::async_trait;

#[async_trait]
impl Lifecycle for Embedded {
    fn kind(&self) -> &'static str {
        "embedded"
    }

    fn medium(&self) -> &'static str {
        "data disk"
    }

    fn identity(&self) -> Identity {
        self.inner.identity()
    }

    async fn save_identity(&self, identity: Identity) -> Result<(), StoreError> {
        self.blocking(move |inner| inner.save_identity(identity)).await
    }

    /// The log or the small state may become damaged while the store is open.
    async fn failed(&self) -> StoreError {
        let mut damage = self.inner.damage.subscribe();
        let error = damage.wait_for(Option::is_some).await.ok().and_then(|error| error.clone());
        match error {
            Some(error) => error,
            None => std::future::pending().await,
        }
    }

    fn disk(&self) -> Option<(Disk, DiskSpace)> {
        let gauge = &self.inner.gauge;
        Some((gauge.disk(), gauge.space())).filter(|(disk, _)| disk.total > 0)
    }

    fn draw_spare(&self, bytes: u64) -> bool {
        self.inner.spare.draw(bytes)
    }

    fn ran_out_of_space(&self) -> bool {
        self.inner.gauge.was_spent() || Disk::is_spent(&self.inner.dir)
    }

    async fn close(&self) -> Result<(), StoreError> {
        self.blocking(Inner::close).await
    }
}

impl Inner {
    fn identity(&self) -> Identity {
        *self.identity.lock()
    }

    fn save_identity(&self, identity: Identity) -> Result<(), StoreError> {
        dir::save(&self.dir, &identity)?;
        self.log.guard().save_identity(&identity)?;
        *self.identity.lock() = identity;
        Ok(())
    }

    fn close(&self) -> Result<(), StoreError> {
        self.gauge.close();
        self.freeing.close();
        drop(self.spare_keeper.lock().take());
        self.commit_syncs.close();
        let log = self.log.close();
        let state = self.state.close();
        drop(self.lock.lock().take());
        log.and(state)
    }
}

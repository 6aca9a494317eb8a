//! A user's operations on files.

use super::arguments::text;
use super::user::User;
use crate::chance::{around, in_range, one_in, pick};
use crate::model::{File, Kind, Message};
use crate::plan::{FileOp, UserOp};
use rustchat_client_core::{FileError, LocalId, NewFile};
use std::time::Duration;
use tokio::time::sleep;

/// The unit in which servers store a file. A request carries four.
const CHUNK: usize = 64 << 10;

impl User {
    /// `None` if there is nothing to do it to.
    pub(super) async fn on_files(&self, op: FileOp) -> Option<Result<(), FileError>> {
        let has_file = |message: &Message| self.world.model.borrow().file_of(message).is_some();
        match op {
            FileOp::Upload if self.owes_bulk() => {
                Some(self.upload(in_range(8 * CHUNK..16 * CHUNK)).await.map(drop))
            }
            FileOp::Upload => Some(self.upload(size()).await.map(drop)),
            FileOp::Cancel => {
                let id = self.upload(in_range(1..6 * CHUNK)).await.ok()?;
                sleep(around(Duration::from_millis(200))).await;
                self.withdraw(self.client.waiting().into_iter().find(|it| it.id == id)?).await;
                None
            }
            FileOp::Download => {
                let is_any = one_in(8);
                let message =
                    self.message(|it| has_file(it) || (is_any && it.kind == Kind::Text))?;
                Some(self.reader.file(&self.client, &message, !one_in(4)).await)
            }
            FileOp::Delete => Some(self.refer(UserOp::Delete, has_file).await?.map_err(Into::into)),
        }
    }

    pub(super) fn owes_bulk(&self) -> bool {
        self.world.model.borrow().file_bytes() < self.world.plan.bulk_bytes
    }

    async fn upload(&self, size: usize) -> Result<LocalId, FileError> {
        let (to, destination) = self.recipient();
        let token = self.token(destination);
        let (name, caption) = match one_in(2) {
            true => (format!("{token}.log"), String::new()),
            false => ("trace.log".to_owned(), text(self.world, self.reader.site, token)),
        };
        let file = File { token, name, size };
        note!("{} writes {file:?} to {to:?}", self.device.label());
        let new = NewFile::from_bytes(&file.name, file.bytes()).caption(&caption);
        self.world.model.borrow_mut().files.insert(token, file);
        let written = self.client.write_file(to, new).await?;
        self.device.unsent.borrow_mut().insert(token);
        Ok(written.id)
    }
}

/// Mostly small, since bytes take processor time. Large ones end at or near the end of a chunk.
fn size() -> usize {
    if one_in(4) {
        pick([1, 1, 2, 4, 5]).unwrap() * CHUNK + in_range(0..3) - 1
    } else {
        in_range(1..3000)
    }
}

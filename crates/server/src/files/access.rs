//! Whoever may read a message may read its file. A file stays in its sender's cluster, which other
//! clusters ask for it.

use super::reading::{FileError, read};
use crate::federation::links::Federation;
use crate::history::Locator;
use parking_lot::Mutex;
use rustchat_chat::ids::{ConversationId, Group, MessageId, Seq, UserId};
use rustchat_chat::limits;
use rustchat_chat::link::{Link, LinkNumber};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::state::State;
use rustchat_chat::visibility::Subject;
use rustchat_federation::dial::{self, LinkConnection, LinkConnectionError};
use rustchat_wire::files::{FilePart, FileRange};
use rustchat_wire::link::{LinkAnswer, LinkAsk, LinkReason};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// Deadline for a part from another cluster, which may have to ask its holders.
const LINK_TIME: Duration = Duration::from_secs(8);

/// Answers the users of this server.
pub(crate) struct Downloads {
    federation: Arc<Federation>,
    /// The last connection to each cluster, which saves a handshake for each part.
    idle: Mutex<BTreeMap<LinkNumber, LinkConnection>>,
}

impl Downloads {
    pub(crate) fn new(federation: Arc<Federation>) -> Self {
        Self { federation, idle: Mutex::default() }
    }

    /// A message that the user may not read is refused like one that does not exist.
    pub(crate) async fn fetch(
        &self,
        user: UserId,
        range: FileRange,
    ) -> Result<FilePart, FileError> {
        let Federation { server, history, .. } = &*self.federation;
        let message = range.message;
        let mut found = self.position(user, message).await?;
        // This replica may be behind.
        if found.is_none() && server.node_status().leader.is_some() {
            server.node.read_barrier().await.map_err(|_| Refusal::Overloaded)?;
            found = self.position(user, message).await?;
        }
        let (conversation, _) = found.ok_or(Refusal::NoSuchMessage)?;
        let (is_copy, home) = server.state.read(|r| {
            let author = r.state.device(message.device).map(|known| known.row.user);
            (r.state.is_copy(conversation), author.and_then(|user| r.state.link_of(user)).cloned())
        });
        match home {
            // A copy gives such IDs to the messages of third clusters, which do not know them.
            None if is_copy && message.group == Group::MAX => {
                let text = "its sender is a guest from a third cluster, whose files stay there";
                Err(FileError::Refused(Refusal::ThirdCluster, text.to_owned()))
            }
            None => read(history, &server.state, range).await,
            Some(link) if !link.is_open() => Err(Refusal::NotLinked.into()),
            Some(link) => self.ask(&link, range).await.map_err(|why| {
                let text = format!("the file is in {}, and {why}", link.alias);
                FileError::Refused(Refusal::Unreachable, text)
            }),
        }
    }

    /// The conversation and seq of a message that the user may read.
    async fn position(
        &self,
        user: UserId,
        message: MessageId,
    ) -> Result<Option<(ConversationId, Seq)>, FileError> {
        let Federation { server, history, .. } = &*self.federation;
        let mut found = server.state.read(|r| position_of_file(&r.state, message));
        if found.is_none() {
            let located = Locator::default().find(history, message).await?;
            let located = located.filter(|located| !located.body.is_deleted());
            found = located.map(|located| (located.conversation, located.seq));
        }
        Ok(found.filter(|&(id, seq)| {
            server.state.read(|r| {
                let visibility = r.state.visibility(user, id);
                seq > r.state.removed_upto(id)
                    && visibility.is_ok_and(|visibility| visibility.reaches(Subject::At(seq)))
            })
        }))
    }

    async fn ask(&self, link: &Link, range: FileRange) -> Result<FilePart, LinkConnectionError> {
        let ask = LinkAsk::File(range);
        let mut idle = self.idle.lock().remove(&link.number);
        let (answer, connection) = loop {
            let is_new = idle.is_none();
            let mut connection = match idle.take() {
                Some(connection) => connection,
                None => dial::connect(&*self.federation, link).await?,
            };
            match connection.ask(&ask, LINK_TIME).await {
                Ok(answer) => break (answer, connection),
                Err(error) if is_new => return Err(error),
                // The other cluster closes a connection that is idle.
                Err(_) => {}
            }
        };
        self.idle.lock().insert(link.number, connection);
        match answer {
            LinkAnswer::File(part) if part.data.len() as u64 <= limits::FILE_PART => Ok(part),
            // It is too old to have files.
            LinkAnswer::Refused(refused) if refused.reason == LinkReason::Unknown => {
                Ok(FilePart::default())
            }
            other => Err(dial::unexpected_answer(&other)),
        }
    }
}

/// The conversation and seq of a message with a file in this cluster. The seq is 0 while the message
/// is on its way to the owner of a room.
fn position_of_file(state: &State, message: MessageId) -> Option<(ConversationId, Seq)> {
    let file = state.file_of(message)?.file.as_ref()?;
    Some((state.unplaced_in(message).unwrap_or(file.conversation), file.seq))
}

/// Answers another cluster, which decides for its own users. A message that it does not have has no
/// file for it.
pub(crate) async fn for_cluster(
    federation: &Federation,
    link: LinkNumber,
    range: FileRange,
) -> Result<FilePart, FileError> {
    let Federation { server, history, .. } = federation;
    let find = || server.state.read(|r| position_of_file(&r.state, range.message));
    // This replica may be behind.
    if find().is_none() {
        server.node.read_barrier().await.map_err(|_| Refusal::Overloaded)?;
    }
    let Some((id, seq)) = find() else { return Ok(FilePart::default()) };
    let (has_all, is_shared) = server.state.read(|r| match r.state.room(id) {
        Some(room) => {
            let owner = room.row.original.map(|original| original.link);
            (owner == Some(link), room.row.shared.contains(&link))
        }
        None => {
            let home = r.state.remote_member(id).and_then(|user| r.state.link_of(user));
            (home.is_some_and(|home| home.number == link), false)
        }
    });
    if has_all || (is_shared && history.was_exported(link, id, seq).await?) {
        read(history, &server.state, range).await
    } else {
        Ok(FilePart::default())
    }
}

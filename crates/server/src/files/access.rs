//! Whoever may read a message may read its file. A file stays in its sender's cluster, which other
//! clusters ask for it.

use super::error::FileError;
use super::reading::read;
use super::{linked, sha256_of};
use crate::federation::handle::Federation;
use crate::handle::ServerHandle;
use crate::history::Locator;
use rustchat_chat::ids::{ConversationId, MessageId, Seq};
use rustchat_chat::links::LinkNumber;
use rustchat_chat::messages::visibility::{ReadAccess, Subject};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::state::State;
use rustchat_wire::files::{FilePart, FileRange, GuestFileRange};
use rustchat_wire::link::LinkAsk;

/// Answers a user of this server. A message that they may not read is refused like one that does
/// not exist.
pub(crate) async fn for_user(
    federation: &Federation,
    access: ReadAccess,
    range: FileRange,
) -> Result<FilePart, FileError> {
    let Federation { server, history, .. } = federation;
    let message = range.message;
    let mut found = position(federation, access, message).await?;
    if found.is_none() && server.node_status().leader.is_some() {
        catch_up(server).await?;
        found = position(federation, access, message).await?;
    }
    let (conversation, _) = found.ok_or(Refusal::NoSuchMessage)?;
    let at_owner = server.state.read(|r| {
        let (owner, room, seq) = r.state.place_at_owner(conversation, message)?;
        Some((owner.clone(), room, seq))
    });
    let Some((owner, room, seq)) = at_owner else { return from_home(federation, range).await };
    let located = Locator::default().find(history, message).await?;
    let sha256 = sha256_of(located.ok_or(Refusal::NoSuchMessage)?.body.data());
    let ask =
        |offset, length| LinkAsk::GuestFile(GuestFileRange { room, seq, sha256, offset, length });
    linked::fetch(federation, &owner, ask, range).await
}

/// A file is denied only after a quorum read, since this replica may be behind.
async fn catch_up(server: &ServerHandle) -> Result<(), FileError> {
    server.node.read_barrier().await.map(drop).map_err(|_| Refusal::NoMajority.into())
}

/// Reads a file in the cluster of its sender, or through the owner of a room that has relayed it.
async fn from_home(federation: &Federation, range: FileRange) -> Result<FilePart, FileError> {
    let Federation { server, history, .. } = federation;
    let home = server.state.read(|r| {
        let author = r.state.device(range.message.device)?.row.user;
        r.state.link_of(author).cloned()
    });
    match home {
        None => read(&federation.downloads, history, &server.state, range).await,
        Some(link) => {
            let message = server.state.read(|r| r.state.translated(link.number, range.message));
            let ask = |offset, length| LinkAsk::File(FileRange { message, offset, length });
            linked::fetch(federation, &link, ask, range).await
        }
    }
}

/// The conversation and seq of a message that the user may read.
async fn position(
    federation: &Federation,
    access: ReadAccess,
    message: MessageId,
) -> Result<Option<(ConversationId, Seq)>, FileError> {
    let Federation { server, history, .. } = federation;
    let mut found = server.state.read(|r| position_of_file(&r.state, message));
    if found.is_none() {
        let located = Locator::default().find(history, message).await?;
        let located = located.filter(|located| !located.body.is_deleted());
        found = located.map(|located| (located.conversation, located.seq));
    }
    Ok(found.filter(|&(id, seq)| server.state.read(|r| may_read(&r.state, access, id, seq))))
}

/// Retention removes a file a while after its message, so the cut is checked, too.
fn may_read(state: &State, access: ReadAccess, id: ConversationId, seq: Seq) -> bool {
    let Ok(visibility) = access.visibility(state, id) else { return false };
    seq > state.removed_upto(id) && visibility.reaches(Subject::At(seq))
}

/// The conversation and seq of a message with a file in this cluster. The seq is 0 while the
/// message is on its way to the owner of a room.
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
    if find().is_none() {
        catch_up(server).await?;
    }
    let Some((id, seq)) = find() else { return relayed(federation, link, range).await };
    if has_message(federation, link, id, seq).await? {
        read(&federation.downloads, history, &server.state, range).await
    } else {
        Ok(FilePart::default())
    }
}

/// A cluster has all messages of its own rooms and of its users' direct conversations. Of a room
/// that it shares, it has only those that were sent to it.
async fn has_message(
    federation: &Federation,
    link: LinkNumber,
    id: ConversationId,
    seq: Seq,
) -> Result<bool, FileError> {
    let (has_all, is_shared) = federation.server.state.read(|r| match r.state.room(id) {
        Some(room) => {
            let owner = room.row.original.map(|original| original.link);
            (owner == Some(link), room.row.shared.contains(&link))
        }
        None => {
            let home = r.state.remote_member(id).and_then(|user| r.state.link_of(user));
            (home.is_some_and(|home| home.number == link), false)
        }
    });
    Ok(has_all || (is_shared && federation.history.was_exported(link, id, seq).await?))
}

/// Answers a cluster that has a copy of a room, with a file that another guest has sent there.
async fn relayed(
    federation: &Federation,
    link: LinkNumber,
    range: FileRange,
) -> Result<FilePart, FileError> {
    let Federation { server, history, .. } = federation;
    if server.state.read(|r| r.state.relays(range.message, link))
        && let Some(found) = Locator::default().find(history, range.message).await?
        && !found.body.is_deleted()
        && has_copy(federation, link, found.conversation, found.seq).await?
    {
        return from_home(federation, range).await;
    }
    Ok(FilePart::default())
}

/// Whether a cluster was sent this message of a room, and still shares the room.
async fn has_copy(
    federation: &Federation,
    link: LinkNumber,
    room: ConversationId,
    seq: Seq,
) -> Result<bool, FileError> {
    let Federation { server, history, .. } = federation;
    let is_shared = || {
        server.state.read(|r| {
            r.state.room(room).is_some_and(|shared| {
                let kept = r.state.removed_upto(room).next()..=shared.row.last_seq;
                shared.row.shared.contains(&link) && kept.contains(&seq)
            })
        })
    };
    if !is_shared() {
        catch_up(server).await?;
    }
    Ok(is_shared() && history.was_exported(link, room, seq).await?)
}

/// Like [`relayed`], for a message that the copy knows only by its seq.
pub(crate) async fn of_guest(
    federation: &Federation,
    link: LinkNumber,
    range: GuestFileRange,
) -> Result<FilePart, FileError> {
    let Federation { history, .. } = federation;
    let GuestFileRange { room, seq, sha256, offset, length } = range;
    if !has_copy(federation, link, room, seq).await? {
        return Ok(FilePart::default());
    }
    match history.message(room, seq).await? {
        Some(run) if run.bodies.first().is_some_and(|body| sha256_of(body.data()) == sha256) => {
            from_home(federation, FileRange { message: run.id(0), offset, length }).await
        }
        _ => Ok(FilePart::default()),
    }
}

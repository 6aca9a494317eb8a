//! Finds what may remain of a room's messages after their deletion, so that the user who deletes
//! them can be warned. Only a room's owner knows its copies, so a guest's server asks the owner.

use super::handle::Federation;
use crate::history::{HistoryError, Locator};
use rustchat_chat::ids::{ConversationId, MessageId};
use rustchat_chat::limits;
use rustchat_chat::links::{Link, LinkFeatures, LinkNumber};
use rustchat_chat::rooms::note::Note;
use rustchat_federation::dial::{self, LinkConnectionError};
use rustchat_wire::link::{LinkAnswer, LinkAsk};
use std::collections::BTreeSet;
use std::fmt;
use tokio::time::timeout;

/// Something that a deletion may leave behind. Its `Display` is the warning.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Remnant {
    /// The room's name, with the `#`.
    room: String,
    kind: Kind,
}

/// Clusters are named by their aliases.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    /// The copy of a room of this cluster.
    Copy { cluster: String },
    /// A third cluster's copy, as the room's owner reports.
    ThirdCopy,
    /// The room's owner sends no deletions to ended copies, and cannot be asked about them.
    OldOwner { owner: String },
    /// The room's owner could not be asked about its copies.
    SilentOwner { owner: String },
    /// The name in a note, which the room's row and its exported settings also have.
    Name,
    /// The topic in a note, which the room's exported settings may also have.
    Topic,
    /// The history could not be read.
    Unknown,
}

impl fmt::Display for Remnant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let room = &self.room;
        let in_copy = |cluster: &str| {
            format!(
                "the deletion may not reach {cluster}, which got the message while {room} was \
                 shared with it"
            )
        };
        let in_any_copy = |cause: String| {
            format!(
                "{cause}, so the deletion may not reach clusters with which {room} was shared \
                 earlier, if there are any"
            )
        };
        let warning = match &self.kind {
            Kind::Copy { cluster } => in_copy(cluster),
            Kind::ThirdCopy => in_copy("another cluster"),
            Kind::OldOwner { owner } => in_any_copy(format!("{owner} runs an older version")),
            Kind::SilentOwner { owner } => in_any_copy(format!("{owner} does not respond")),
            Kind::Unknown => format!(
                "the deletion may leave a copy of a message in {room}, which cannot be read now"
            ),
            Kind::Name => format!(
                "the deletion does not erase the name itself, because the cluster's data and \
                 backups keep the current and former names of {room}"
            ),
            Kind::Topic => format!(
                "the deletion may not erase this topic of {room} from the cluster's federation \
                 events and backups, because it was set before an upgrade"
            ),
        };
        write!(f, "{warning}: if it contains a secret, change that secret")
    }
}

/// Adds to `found` what may remain of these messages if they are deleted now.
pub(crate) async fn find(
    federation: &Federation,
    id: ConversationId,
    messages: &[MessageId],
    found: &mut BTreeSet<Remnant>,
) {
    let described = federation.server.state.read(|r| {
        let row = &r.state.room(id)?.row;
        let owner = row.original.and_then(|original| {
            let link = r.state.links().find(|link| link.number == original.link)?;
            Some((link.clone(), original.id))
        });
        Some((row.name.as_ref().map(ToString::to_string), owner))
    });
    let Some((name, owner)) = described else { return };
    let room = name.unwrap_or_else(|| "the room".to_owned());
    let kinds = match owner {
        // One warning about the owner is enough, and each request may take until its timeout.
        Some(_) if found.iter().any(|remnant| remnant.room == room) => return,
        Some((owner, original)) => {
            Vec::from_iter(at_owner(federation, &owner, original, messages).await)
        }
        None => in_own_room(federation, id, messages).await.unwrap_or_else(|_| vec![Kind::Unknown]),
    };
    found.extend(kinds.into_iter().map(|kind| Remnant { room: room.clone(), kind }));
}

async fn in_own_room(
    federation: &Federation,
    room: ConversationId,
    messages: &[MessageId],
) -> Result<Vec<Kind>, HistoryError> {
    let Federation { server, history, .. } = federation;
    let clusters = history.clusters_that_keep(room, messages).await?;
    let mut kinds: Vec<_> = clusters.into_iter().map(|cluster| Kind::Copy { cluster }).collect();
    let mut locator = Locator::default();
    for &id in messages.iter().filter(|id| !id.is_from_device()) {
        let note = locator.find(history, id).await?;
        let Some(note) = note.filter(|note| note.conversation == room) else { continue };
        let is_exported = server.state.read(|r| r.state.may_have_exported_topic(room, note.at_ms));
        match Note::of(&note.body) {
            Some(Note::Renamed(_)) => kinds.push(Kind::Name),
            Some(Note::Topic(_)) if is_exported => kinds.push(Kind::Topic),
            _ => {}
        }
    }
    Ok(kinds)
}

/// `room` is the room's ID at its owner.
async fn at_owner(
    federation: &Federation,
    owner: &Link,
    room: ConversationId,
    messages: &[MessageId],
) -> Option<Kind> {
    // Without trust, the deletion is rejected.
    if messages.is_empty() || !owner.is_open() {
        return None;
    }
    if !owner.knows(LinkFeatures::ERASED) {
        return Some(Kind::OldOwner { owner: owner.alias.clone() });
    }
    match timeout(limits::DELETION_CHECK_TIME, ask(federation, owner, room, messages)).await {
        Ok(Ok(may_remain)) => may_remain.then_some(Kind::ThirdCopy),
        Ok(Err(_)) | Err(_) => Some(Kind::SilentOwner { owner: owner.alias.clone() }),
    }
}

async fn ask(
    federation: &Federation,
    owner: &Link,
    room: ConversationId,
    messages: &[MessageId],
) -> Result<bool, LinkConnectionError> {
    let mut connection = dial::connect(federation, owner).await?;
    for messages in messages.chunks(limits::CHECKED_DELETIONS) {
        let request = LinkAsk::CheckDeletions { room, messages: messages.to_vec() };
        match connection.ask(&request, limits::LINK_ANSWER).await? {
            LinkAnswer::DeletionsChecked { may_remain: true } => return Ok(true),
            LinkAnswer::DeletionsChecked { may_remain: false } => {}
            other => return Err(dial::unexpected_answer(&other)),
        }
    }
    Ok(false)
}

/// Answers [`LinkAsk::CheckDeletions`]. A cluster learns only about its own users' messages, and
/// only while the room is shared with it.
pub(crate) async fn check_for_guest(
    federation: &Federation,
    link: LinkNumber,
    room: ConversationId,
    messages: &[MessageId],
) -> Option<bool> {
    let Federation { server, history, .. } = federation;
    // This replica may not have the messages yet, or the end of a sharing.
    server.node.read_barrier().await.ok()?;
    let own: Vec<MessageId> = server.state.read(|r| {
        let is_shared = r.state.room(room).is_some_and(|room| room.row.shared.contains(&link));
        let is_own = |id: &MessageId| {
            let home = r.state.owner(id.device).and_then(|author| r.state.link_of(author));
            home.is_some_and(|home| home.number == link)
        };
        messages.iter().copied().filter(|id| is_shared && is_own(id)).collect()
    });
    Some(!history.clusters_that_keep(room, &own).await.ok()?.is_empty())
}

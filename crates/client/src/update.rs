//! All that a client reports, as one stream.

use crate::conversations::Details;
use crate::convert::Convert;
use crate::event::ClientEvent;
use crate::shared::{ConversationId, MessageId, UserId};
use crate::users::{Person, Presence};
use crate::waiting::{WaitingFile, WaitingMessage};
use inner::ClientEvent as Inner;
use rustchat_client_core as inner;
use rustchat_client_core::{DetailsUpdate, PeopleUpdate};
use std::collections::BTreeMap;

/// An item of the stream of [`Client::start_ordered`](crate::Client::start_ordered).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Update {
    /// In this stream, [`ClientEvent::Committed`] always has a seq.
    Event(ClientEvent),
    /// The cluster has `count` messages of this device, from `id` on, for a room of another
    /// cluster. That one gives them their seqs, with which they appear as messages.
    #[non_exhaustive]
    Accepted { id: MessageId, count: u64, conversation: ConversationId, at_ms: u64 },
    /// An untrusted text for people. A warning about a message precedes its outcome.
    Warning(String),
    /// Replaces all details, at each login. `None` with a server before version 0.3.0.
    AllDetails(Option<BTreeMap<ConversationId, Details>>),
    /// Precedes the messages that cause it.
    Details(Details),
    /// Changes of the directory, once [`Client::people`](crate::Client::people) was called.
    #[non_exhaustive]
    People { changed: Vec<Person>, deleted: Vec<UserId> },
    /// The cluster was restored or recovered, so the directory is sent again.
    PeopleCleared,
    /// Needs [`PresenceSettings::others`](crate::PresenceSettings::others).
    Presence(Presence),
    /// All waiting messages, at the start and after the events that change them. Changes are merged
    /// while such an update is unread.
    ///
    /// At a login, an accepted message can leave the list before it arrives from its room.
    #[non_exhaustive]
    Waiting { messages: Vec<WaitingMessage>, files: Vec<WaitingFile> },
}

impl Update {
    /// `None` for an event that the library does not offer.
    pub(crate) fn of(event: inner::ClientEvent) -> Option<Self> {
        Some(match event {
            Inner::Accepted { id, count, conversation, at_ms, .. } => {
                Self::Accepted { id, count, conversation, at_ms }
            }
            Inner::Warning(text) => Self::Warning(text),
            Inner::Details(DetailsUpdate::All(all)) => Self::AllDetails(all.map(Details::all)),
            Inner::Details(DetailsUpdate::One(details)) => Self::Details(details.convert()),
            Inner::People(PeopleUpdate::Changed(mut people)) => {
                let deleted =
                    people.extract_if(.., |it| it.is_deleted()).map(|it| it.user).collect();
                Self::People { changed: people.convert(), deleted }
            }
            Inner::People(PeopleUpdate::Cleared) => Self::PeopleCleared,
            Inner::Presence(presence) => Self::Presence(presence.convert()),
            Inner::Waiting { messages, files, .. } => {
                Self::Waiting { messages: messages.convert(), files: files.convert() }
            }
            other => Self::Event(other.convert()?),
        })
    }
}

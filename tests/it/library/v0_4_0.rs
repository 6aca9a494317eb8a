//! What version 0.4.0 added to the client library. It also has everything in `v0_3_0.rs`.

use rustchat::client::{
    Body, Client, ClientConfig, ClientError, ClientEvent, ConversationId, Details, Download,
    MessageId, Person, Presence, StartOptions, Update, UserId, WaitingFile, WaitingMessage,
};
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::path::{Path, PathBuf};
use tokio::sync::mpsc;

open_enums! {
    Update {
        Event(ClientEvent), Warning(String), AllDetails(Option<BTreeMap<ConversationId, Details>>),
        Details(Details), PeopleCleared, Presence(Presence),
    }
}

// A program can match these variants, but not build them.
const _: fn(rustchat_client::Update) = |update| match update {
    Update::Accepted { id, count, conversation, at_ms, .. } => {
        super::uses::keep::<(MessageId, u64, ConversationId, u64)>((
            id,
            count,
            conversation,
            at_ms,
        ));
    }
    Update::People { changed, deleted, .. } => {
        super::uses::keep::<(Vec<Person>, Vec<UserId>)>((changed, deleted));
    }
    Update::Waiting { messages, files, .. } => {
        super::uses::keep::<(Vec<WaitingMessage>, Vec<WaitingFile>)>((messages, files));
    }
    _ => {}
};

fn has_traits<T: Clone + Debug + Eq + Send + Sync>(_: &T) {}
const _: fn(&Update) = has_traits;

functions! {
    Body::apply_edit(&mut Body, &Body) -> ();
    Client::start_ordered(ClientConfig, &StartOptions)
        -> Result<(Client, mpsc::Receiver<Update>), ClientError>;
}

async_functions! {
    Download::find_saved(&Download, &Path) -> Option<PathBuf>;
}

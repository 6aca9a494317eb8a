//! Validates a session's search requests. [`crate::search`] runs them.

use super::{Output, Session};
use crate::search::SearchOrder;
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::limits;
use rustchat_chat::messages::visibility::ReadAccess;
use rustchat_chat::name::{FullName, RoomName, UserName};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::search::Pattern;
use rustchat_chat::state::State;
use rustchat_wire::message::{ClientFeatures, Search, is_request_number};
use std::collections::BTreeSet;
use std::ops::Bound;

/// Why a search is refused.
struct Refused {
    refusal: Refusal,
    /// An explanation for people.
    text: String,
}

impl Session {
    pub(super) fn on_search(&mut self, user: UserId, search: Search) {
        let request = search.request;
        if !is_request_number(request) {
            return self.reject("request numbers start at 1");
        }
        let words = || search.words.iter().chain(&search.whole_words);
        let bytes: usize = words().map(String::len).sum();
        let fits = words().count() <= limits::SEARCH_WORDS && bytes <= limits::SEARCH_BYTES;
        if !fits || Pattern::with_whole_words(&search.words, &search.whole_words).is_none() {
            return self.refuse(
                request,
                Refusal::SearchInvalid,
                Refusal::SearchInvalid.to_string(),
            );
        }
        let access = self.read_access(user);
        match self.context.state.read(|r| order(&r.state, access, self.client_features, search)) {
            Ok(order) => self.out.push(Output::Search(order)),
            Err(Refused { refusal, text }) => self.refuse(request, refusal, text),
        }
    }
}

fn order(
    state: &State,
    access: ReadAccess,
    features: ClientFeatures,
    search: Search,
) -> Result<SearchOrder, Refused> {
    let author = Some(&search.author).filter(|name| !name.is_empty());
    let only = Some(&search.place).filter(|name| !name.is_empty());
    let or = |number: u64, none: u64| if number == 0 { none } else { number };
    let mut excluded_authors = (search.excluded_authors.iter())
        .map(|name| user_named(state, name))
        .collect::<Result<BTreeSet<_>, _>>()?;
    if search.hide_bots {
        let bots = state.users_after(Bound::Unbounded).filter(|user| user.account.bot);
        excluded_authors.extend(bots.map(|bot| bot.id));
    }
    let mut excluded_conversations = BTreeSet::new();
    for name in &search.excluded_places {
        excluded_conversations.extend(excluded_conversation(state, access.user, name)?);
    }
    Ok(SearchOrder {
        request: search.request,
        user: access.user,
        rooms: features.contains(ClientFeatures::ROOMS),
        features,
        author: author.map(|name| user_named(state, name)).transpose()?,
        conversation: only.map(|name| conversation(state, access, name)).transpose()?,
        after_ms: search.after_ms,
        before_ms: or(search.before_ms, u64::MAX),
        limit: usize::try_from(or(search.limit.into(), u64::MAX)).unwrap_or(usize::MAX),
        words: search.words,
        public_rooms: access.public_rooms && (search.public_rooms || only.is_some()),
        whole_words: search.whole_words,
        excluded_authors,
        excluded_conversations,
    })
}

fn user_named(state: &State, name: &str) -> Result<UserId, Refused> {
    let full = FullName::fold(name)
        .map_err(|error| Refused { refusal: Refusal::NameInvalid, text: error.to_string() })?;
    let user = state.user_by_name(&full.name, full.cluster.as_ref().map(UserName::as_str));
    user.ok_or_else(|| Refused {
        refusal: Refusal::NoSuchUser,
        text: format!("there is no user {full}"),
    })
}

/// A room, or the direct conversation with a user, if there is one.
fn named(state: &State, user: UserId, name: &str) -> Result<Option<ConversationId>, Refused> {
    if !name.starts_with('#') {
        return Ok(state.direct(user, user_named(state, name)?));
    }
    let room = RoomName::fold(name)
        .map_err(|error| Refused { refusal: Refusal::RoomNameInvalid, text: error.to_string() })?;
    let room = state.room_named(&room).ok_or_else(|| unknown(name))?;
    Ok(Some(room.row.id))
}

fn unknown(name: &str) -> Refused {
    let text = format!("you have no conversation {name}");
    Refused { refusal: Refusal::NoSuchConversation, text }
}

/// The only conversation to search.
fn conversation(state: &State, access: ReadAccess, name: &str) -> Result<ConversationId, Refused> {
    let id = named(state, access.user, name)?.ok_or_else(|| unknown(name))?;
    match access.visibility(state, id) {
        Ok(_) => Ok(id),
        Err(Refusal::NoSuchConversation) => Err(unknown(name)),
        Err(refusal) => Err(Refused { refusal, text: String::new() }),
    }
}

/// A mistyped room is rejected. So is a private one, because success would reveal that it exists.
fn excluded_conversation(
    state: &State,
    user: UserId,
    name: &str,
) -> Result<Option<ConversationId>, Refused> {
    match named(state, user, name)? {
        Some(id) if state.visibility(user, id) == Err(Refusal::NoSuchConversation) => {
            Err(unknown(name))
        }
        id => Ok(id),
    }
}

//! Validates a session's search requests. [`crate::search`] runs them.

use super::{Output, Session};
use crate::search::SearchOrder;
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::limits;
use rustchat_chat::name::{FullName, RoomName, UserName};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::search::Pattern;
use rustchat_chat::state::State;
use rustchat_wire::message::{ClientFeatures, Search, is_request_number};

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
        let bytes: usize = search.words.iter().map(String::len).sum();
        let fits = search.words.len() <= limits::SEARCH_WORDS && bytes <= limits::SEARCH_BYTES;
        if !fits || Pattern::new(&search.words).is_none() {
            return self.refuse(
                request,
                Refusal::SearchInvalid,
                Refusal::SearchInvalid.to_string(),
            );
        }
        match self.context.state.read(|r| order(&r.state, user, self.client_features, search)) {
            Ok(order) => self.out.push(Output::Search(order)),
            Err(Refused { refusal, text }) => self.refuse(request, refusal, text),
        }
    }
}

fn order(
    state: &State,
    user: UserId,
    features: ClientFeatures,
    search: Search,
) -> Result<SearchOrder, Refused> {
    let author = Some(&search.author).filter(|name| !name.is_empty());
    let only = Some(&search.place).filter(|name| !name.is_empty());
    let or = |number: u64, none: u64| if number == 0 { none } else { number };
    Ok(SearchOrder {
        request: search.request,
        user,
        rooms: features.contains(ClientFeatures::ROOMS),
        features,
        author: author.map(|name| user_named(state, name)).transpose()?,
        conversation: only.map(|name| conversation(state, user, name)).transpose()?,
        after_ms: search.after_ms,
        before_ms: or(search.before_ms, u64::MAX),
        limit: usize::try_from(or(search.limit.into(), u64::MAX)).unwrap_or(usize::MAX),
        words: search.words,
        public_rooms: false,
        whole_words: Vec::new(),
        excluded_authors: Default::default(),
        excluded_conversations: Default::default(),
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

/// A room, or the direct conversation with a user.
fn conversation(state: &State, user: UserId, name: &str) -> Result<ConversationId, Refused> {
    let unknown = || Refused {
        refusal: Refusal::NoSuchConversation,
        text: format!("you have no conversation {name}"),
    };
    let id = if name.starts_with('#') {
        let room = RoomName::fold(name);
        let room = room.map_err(|error| Refused {
            refusal: Refusal::RoomNameInvalid,
            text: error.to_string(),
        })?;
        state.room_named(&room).map(|room| room.row.id)
    } else {
        state.direct(user, user_named(state, name)?)
    };
    let id = id.ok_or_else(unknown)?;
    match state.visibility(user, id) {
        Ok(_) => Ok(id),
        Err(Refusal::NoSuchConversation) => Err(unknown()),
        Err(refusal) => Err(Refused { refusal, text: String::new() }),
    }
}

//! Validates a session's search requests. [`crate::search`] runs them.

use super::{Output, Session};
use crate::search::SearchOrder;
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::limits;
use rustchat_chat::name::{FullName, RoomName, UserName};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::search::Pattern;
use rustchat_chat::state::State;
use rustchat_wire::message::Search;

/// Why a search is refused, with an explanation for people.
type Refused = (Refusal, String);

impl Session {
    pub(super) fn on_search(&mut self, user: UserId, wanted: Search) {
        let request = wanted.request;
        if request == 0 {
            return self.reject("request numbers start at 1");
        }
        let bytes: usize = wanted.words.iter().map(String::len).sum();
        let fits = wanted.words.len() <= limits::SEARCH_WORDS && bytes <= limits::SEARCH_BYTES;
        if !fits || Pattern::new(&wanted.words).is_none() {
            return self.refuse(request, Refusal::Protocol, "nothing can match these words");
        }
        let rooms = self.knows_rooms;
        let knows_accounts = self.knows_accounts;
        match self.setup.state.read(|r| order(&r.state, user, (rooms, knows_accounts), wanted)) {
            Ok(order) => self.out.push(Output::Search(order)),
            Err((refusal, text)) => self.refuse(request, refusal, text),
        }
    }
}

fn order(
    state: &State,
    user: UserId,
    (rooms, knows_accounts): (bool, bool),
    wanted: Search,
) -> Result<SearchOrder, Refused> {
    let author = Some(&wanted.author).filter(|name| !name.is_empty());
    let place = Some(&wanted.place).filter(|name| !name.is_empty());
    let or = |number: u64, none: u64| if number == 0 { none } else { number };
    Ok(SearchOrder {
        request: wanted.request,
        user,
        rooms,
        knows_accounts,
        author: author.map(|name| user_named(state, name)).transpose()?,
        place: place.map(|name| conversation(state, user, name)).transpose()?,
        after_ms: wanted.after_ms,
        before_ms: or(wanted.before_ms, u64::MAX),
        limit: usize::try_from(or(wanted.limit.into(), u64::MAX)).unwrap_or(usize::MAX),
        words: wanted.words,
    })
}

fn user_named(state: &State, name: &str) -> Result<UserId, Refused> {
    let full = FullName::fold(name).map_err(|error| (Refusal::NameInvalid, error.to_string()))?;
    let user = state.user_by_name(&full.name, full.cluster.as_ref().map(UserName::as_str));
    user.ok_or_else(|| (Refusal::NoSuchUser, format!("there is no user {full}")))
}

/// A room, or the direct conversation with a user.
fn conversation(state: &State, user: UserId, name: &str) -> Result<ConversationId, Refused> {
    let unknown = || (Refusal::NoSuchConversation, format!("you have no conversation {name}"));
    let id = if name.starts_with('#') {
        let room = RoomName::fold(name);
        let room = room.map_err(|error| (Refusal::RoomNameInvalid, error.to_string()))?;
        state.room_named(&room).map(|room| room.row.id)
    } else {
        state.direct(user, user_named(state, name)?)
    };
    let id = id.ok_or_else(unknown)?;
    match state.visibility(user, id) {
        Ok(_) => Ok(id),
        Err(Refusal::NoSuchConversation) => Err(unknown()),
        Err(refusal) => Err((refusal, String::new())),
    }
}

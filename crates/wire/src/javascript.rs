//! The codes, limits and sentences that the page for browsers shares with this program.

use crate::VERSION;
use crate::convert::Convert;
use crate::message::{ClientFeatures, Purpose, PushState, ServerFeatures, WARNING};
use rustchat_chat::messages::BodyKind;
use rustchat_chat::push::{PushKind, Reach};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rooms::Switch;
use rustchat_chat::rows::{Notify, RoomRole};
use rustchat_chat::{ids, limits, space, text};
use std::fmt::{Debug, Display};

const PAGE_FEATURES: ClientFeatures = ClientFeatures::ROOMS
    .union(ClientFeatures::EDITS)
    .union(ClientFeatures::PRESENCE)
    .union(ClientFeatures::ACCOUNTS)
    .union(ClientFeatures::WARNINGS)
    .union(ClientFeatures::READ_ONLY)
    .union(ClientFeatures::DETAILS)
    .union(ClientFeatures::PUSH)
    .union(ClientFeatures::MUST_PAGE)
    .union(ClientFeatures::INVITATIONS)
    .union(ClientFeatures::NEWEST_FIRST)
    .union(ClientFeatures::PUBLIC_ROOMS)
    .union(ClientFeatures::SECOND_FACTOR)
    .union(ClientFeatures::SECURITY_FEED);

// To keep the page small, these lists have only the values that it names.
const FEATURES: ServerFeatures = ServerFeatures::SUCCEEDS
    .union(ServerFeatures::EDITS)
    .union(ServerFeatures::READ_ONLY)
    .union(ServerFeatures::FILE_PIECES)
    .union(ServerFeatures::FAR_APART)
    .union(ServerFeatures::EARLY_RESUME)
    .union(ServerFeatures::FAVOURITES)
    .union(ServerFeatures::PUSH)
    .union(ServerFeatures::PAGING)
    .union(ServerFeatures::THREADS)
    .union(ServerFeatures::FULL_SEARCH)
    .union(ServerFeatures::SECOND_FACTOR);
const KINDS: &[BodyKind] = {
    use BodyKind::*;
    &[Text, Note, Edit, Deletion, Reaction, Deleted, File]
};
const CODES: &[Refusal] = &[
    Refusal::NoSuchUser,
    Refusal::NoSuchConversation,
    Refusal::NotMember,
    Refusal::UnknownDevice,
    Refusal::BadCredentials,
    Refusal::DeviceTaken,
    Refusal::Overloaded,
    Refusal::InvitationNeeded,
    Refusal::Unreachable,
    Refusal::Banned,
    Refusal::NoSuchMessage,
    Refusal::NoEditsYet,
    Refusal::HistoryUnavailable,
    Refusal::CodeNeeded,
    Refusal::EnrolmentNeeded,
];
/// The page lacks the sentences of these refusals, so servers send them along.
pub const EXPLAINED: &[Refusal] = {
    use Refusal::*;
    &[EndpointInvalid, PushOff, PushHost, TooManySubscriptions, NoSubscription]
};
const LIMITS: &[(&str, &dyn Display)] = &[
    ("bodyBytes", &limits::BODY_BYTES),
    ("favourites", &limits::FAVOURITES),
    ("fileChunk", &limits::FILE_CHUNK),
    ("fileNameBytes", &limits::FILE_NAME_BYTES),
    ("filePart", &limits::FILE_PART),
    ("marks", &text::MARKS),
    ("mentions", &limits::ROOM_MENTIONS),
    ("nearMarginMs", &limits::NEAR_MARGIN.as_millis()),
    ("requests", &limits::REQUESTS),
    ("searchBytes", &limits::SEARCH_BYTES),
    ("searchWords", &limits::SEARCH_WORDS),
    ("smallRoom", &limits::ROOM_SHARED_MARKERS),
    ("socketMessage", &limits::WEB_MESSAGE),
    ("uploads", &limits::DEVICE_UPLOADS),
    ("windowBytes", &limits::WINDOW_BYTES),
    ("windowMessages", &limits::WINDOW_MESSAGES),
    ("writingIntervalMs", &limits::WRITING_INTERVAL.as_millis()),
    ("writingMs", &limits::WRITING_TIME.as_millis()),
];

/// Exports of a JavaScript module.
pub fn constants() -> String {
    let features = FEATURES.iter_names().map(|(name, bit)| (name, format!("{}n", bit.bits())));
    // Servers always send a text with the refusals about the login policy.
    let is_explained =
        |refusal: &Refusal| EXPLAINED.contains(refusal) || refusal.is_about_login_policy();
    let refusals = (1..).map_while(Refusal::from_code).filter(|refusal| !is_explained(refusal));
    [
        export("VERSION", VERSION),
        export("PURPOSE_CHAT", Purpose::Chat.to_pb()),
        export("WARNING", WARNING),
        export("ONLY_GROUP", ids::ONLY_GROUP),
        export("PLACEHOLDER_DEVICE", format!("{}n", space::PLACEHOLDER_DEVICE)),
        export("CLIENT_FEATURES", format!("{}n", PAGE_FEATURES.bits())),
        object("Feature", features),
        object("Kind", KINDS.iter().map(|kind| (constant_name(kind), kind.code()))),
        object("Role", variants::<RoomRole>()),
        object("Notify", variants::<Notify>()),
        object("PushKind", variants::<PushKind>()),
        object("PushState", variants::<PushState>()),
        object("Reach", variants::<Reach>()),
        object("CODES", CODES.iter().map(|refusal| (constant_name(refusal), refusal.code()))),
        object("LIMITS", LIMITS.iter().copied()),
        texts("REFUSALS", refusals.map(|refusal| (refusal.code(), refusal.to_string()))),
        texts("SWITCHES", Switch::ALL.iter().copied().flat_map(sentences)),
    ]
    .concat()
}

/// The keys are the words in a stored note.
fn sentences(switch: Switch) -> [(String, &'static str); 2] {
    let key = |value| format!("{} {value}", switch.word());
    [(key("on"), switch.sentence(true)), (key("off"), switch.sentence(false))]
}

/// All variants of an enum whose numbers begin at 0 and have no gaps.
fn variants<T: Convert<u32> + Debug>() -> impl Iterator<Item = (String, u32)> {
    (0..).map_while(|number| Some((constant_name(&T::from_pb(number).ok()?), number)))
}

/// `NO_SUCH_USER` for `NoSuchUser`.
fn constant_name(variant: &impl Debug) -> String {
    let mut name = String::new();
    for letter in format!("{variant:?}").chars() {
        if letter.is_ascii_uppercase() && !name.is_empty() {
            name.push('_');
        }
        name.push(letter.to_ascii_uppercase());
    }
    name
}

fn export(name: &str, value: impl Display) -> String {
    format!("export const {name} = {value};\n")
}

fn object(name: &str, entries: impl Iterator<Item = (impl Display, impl Display)>) -> String {
    let entries: Vec<_> = entries.map(|(key, value)| format!("{key}:{value}")).collect();
    export(name, format!("{{{}}}", entries.join(",")))
}

/// Rust's literals for strings and numbers are valid JavaScript.
fn texts(name: &str, entries: impl Iterator<Item = (impl Debug, impl Debug)>) -> String {
    let literals = entries.map(|(key, text)| (format!("{key:?}"), format!("{text:?}")));
    format!("/** @type {{Record<string, string | undefined>}} */\n{}", object(name, literals))
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_tests_of_the_page_have_these_constants() {
        let copy = std::fs::read_to_string("../../tests/web/generated.js").unwrap();
        assert!(copy.contains(&super::constants()), "run tests/web/run generate");
    }
}

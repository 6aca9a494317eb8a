//! Documents of users.

use super::forms::{Date, Nullable, Optional, Sparse, exists};
use super::layout::document;
use super::values::value;
use rustchat_chat::ids::ConversationId;
use rustchat_chat::name::UserName;
use rustchat_chat::rows::{Account, PasswordLink, Profile, UnreadMark, User, UserStatus};
use rustchat_chat::users::irc::IrcProfile;

document!(User {
    id as "_id",
    name,
    password_hash,
    registered_at_ms as "registered_at": Date,
    passwords: Optional,
    account [if exists("account")],
    profile [if exists("profile")],
    space: Sparse,
    urgent: Sparse,
});

document!(Account {
    status,
    bot,
    operator,
    version,
    read_times,
    invitation: Optional,
    password_link: Sparse,
    emergency: Sparse,
    was_operator: Sparse,
    former_names: Sparse,
    identity: Sparse,
    drill: Sparse,
    factor: Sparse,
    password_changed_at_ms: Sparse,
    promoted_at_ms: Sparse,
    factor_reset_at_ms: Sparse,
    password_reset_at_ms: Sparse,
    disabled_at_ms: Sparse,
});

document!(PasswordLink {
    code_hash,
    expires_at_ms as "expires_at": Date,
    began_ms as "began_at": Date,
    origin: Sparse,
});

document!((ConversationId, u64) as (conversation, at_ms) { conversation, at_ms as "at": Date });

document!(Profile {
    full_name,
    away,
    changed_at_ms as "changed_at": Date,
    unread_marks,
    favourites: Sparse,
    changes,
    irc: Nullable,
    away_until_ms: Sparse,
    has_lost_push: Sparse,
    mutes: Sparse,
});

document!(UnreadMark { conversation, first, count });

document!(IrcProfile { nick, username, real_name, is_bot as "bot" });

value!(UserName as text, |name| name.as_str().to_owned(), |text| Self::exact(text).ok());
value!(UserStatus as text, |status| status.word(), |word| {
    Self::ALL.into_iter().find(|status| status.word() == word)
});

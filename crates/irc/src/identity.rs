//! A user as IRC shows them.

use super::names;
use rustchat_chat::ids::UserId;
use rustchat_chat::rows::User;
use rustchat_chat::state::State;

pub(super) struct Identity<'a> {
    pub nick: String,
    /// `None` for a name that the state does not know.
    user: Option<(&'a State, &'a User)>,
}

impl<'a> Identity<'a> {
    pub(super) fn of(state: &'a State, id: UserId) -> Self {
        let name = state.name_of(id);
        let user = state.user(id);
        let spelled = user.map(|user| &user.profile.irc.nick);
        let name = spelled.filter(|nick| nick.eq_ignore_ascii_case(&name)).unwrap_or(&name);
        Self { nick: names::nick(name), user: user.map(|user| (state, user)) }
    }

    pub(super) fn unknown(name: &str) -> Self {
        Self { nick: names::nick(name), user: None }
    }

    pub(super) fn account(&self) -> String {
        self.nick.to_ascii_lowercase()
    }

    /// The part of a source between `!` and `@`. A name that the client chose has IRC's `~` for
    /// "unverified", and is never that of an account: bans and bots match on it.
    pub(super) fn username(&self) -> String {
        let chosen = self.user.and_then(|(state, user)| {
            let name = &user.profile.irc.username;
            let is_free = !name.is_empty() && names::find_user(state, name).is_none();
            is_free.then(|| format!("~{name}"))
        });
        chosen.unwrap_or_else(|| self.account())
    }

    pub(super) fn host(&self) -> String {
        names::host(&self.account())
    }

    /// `nick!user@host`. Without the last two parts, clients mistake a nick with a dot for a
    /// server.
    pub(super) fn source(&self) -> String {
        [&self.nick, "!", &self.username(), "@", &self.host()].concat()
    }

    pub(super) fn real_name(&self) -> String {
        let profile = self.user.map(|(_, user)| &user.profile);
        let mut names = profile.into_iter().flat_map(|it| [&it.full_name, &it.irc.real_name]);
        names.find(|name| !name.is_empty()).cloned().unwrap_or_else(|| self.account())
    }

    /// The text that the user has set with `AWAY` or in the chat.
    pub(super) fn away(&self) -> Option<&'a str> {
        self.user.map(|(_, user)| user.profile.away.as_str()).filter(|text| !text.is_empty())
    }

    pub(super) fn is_bot(&self) -> bool {
        self.user.is_some_and(|(_, user)| user.account.bot || user.profile.irc.is_bot)
    }
}

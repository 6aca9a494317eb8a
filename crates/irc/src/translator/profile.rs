//! The user's own away text, names and bot mode. They belong to the account, so that all servers
//! and all of the user's clients show the same.

use super::{Action, Refusable, Translator};
use crate::capabilities::Cap;
use crate::line::Line;
use crate::model::command::{ProfileChange, REQUEST, Step, Waiting};
use crate::model::login::UserLine;
use crate::numeric::{RPL_NOWAWAY, RPL_UNAWAY};
use crate::text::one_line;
use rustchat_chat::command::Attribute;
use rustchat_chat::event::ProfileText;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::UserId;
use rustchat_chat::limits;
use rustchat_chat::rows::{Profile, User};
use rustchat_chat::state::State;
use rustchat_chat::users::irc::IrcProfile;
use rustchat_chat::users::tokens::LABEL_BYTES;
use rustchat_wire::message::Request;

impl Translator {
    /// `AWAY *` hides the connection. So does any text while the servers cannot store one.
    pub(super) fn on_away(&mut self, state: &State, text: &str) {
        let can_store = state.supports(Feature::Attributes);
        let text = one_line(text, limits::TOPIC_BYTES);
        self.people.is_hidden = text == "*" || (!can_store && !text.is_empty());
        self.subscribe();
        if self.people.is_hidden {
            self.out.reply(self.away_reply(true));
        } else {
            self.then(Step::Profile(ProfileChange::Away(text)));
        }
    }

    pub(super) fn on_setname(&mut self, name: &str) -> Refusable {
        if name.len() > LABEL_BYTES {
            let text = format!("A name has at most {LABEL_BYTES} bytes");
            return Err(self.fail_or_notice(&["SETNAME", "INVALID_REALNAME"], &text));
        }
        self.then(Step::Profile(ProfileChange::FullName(one_line(name, LABEL_BYTES))));
        Ok(())
    }

    pub(super) fn change_profile(&mut self, state: &State, change: ProfileChange) {
        let attribute = state.user(self.user).and_then(|user| self.attribute(user, &change));
        let Some(attribute) = attribute else {
            return self.on_profile_changed(state, &change, Ok(()));
        };
        if let Some(why) = self.refusal_in_outage() {
            return self.on_profile_changed(state, &change, Err(why));
        }
        self.actions.push(Action::Send(Request::SetAttribute { request: REQUEST, attribute }));
        self.waiting = Some(Waiting::Profile(change));
    }

    /// `None` if the change is none.
    fn attribute(&self, user: &User, change: &ProfileChange) -> Option<Attribute> {
        let Profile { away, full_name, irc, .. } = &user.profile;
        let new = match change {
            ProfileChange::Away(text) => {
                return (text != away).then(|| Attribute::Away(text.clone()));
            }
            ProfileChange::FullName(name) => {
                return (name != full_name).then(|| Attribute::FullName(name.clone()));
            }
            ProfileChange::Bot(on) => IrcProfile { is_bot: *on, ..irc.clone() },
            ProfileChange::Login(UserLine { username, real_name }) => {
                let differs = |text: &&str| *text != user.name.as_str();
                let kept = |text: &str| Some(text).filter(differs).unwrap_or_default().to_owned();
                let word =
                    |text| if IrcProfile::is_word(text) { kept(text) } else { String::new() };
                IrcProfile {
                    nick: word(&self.nick),
                    username: word(username),
                    real_name: kept(&one_line(real_name, LABEL_BYTES)),
                    is_bot: irc.is_bot,
                }
            }
        };
        (new != *irc).then_some(Attribute::Irc(new))
    }

    pub(super) fn on_profile_changed(
        &mut self,
        state: &State,
        change: &ProfileChange,
        result: Result<(), String>,
    ) {
        let line = match (change, result) {
            // The next login tries again.
            (ProfileChange::Login(_), _) => None,
            (ProfileChange::Away(text), Ok(())) => Some(self.away_reply(!text.is_empty())),
            (ProfileChange::FullName(_), Ok(())) => self.name_line(state, self.user),
            (ProfileChange::Bot(_), Ok(())) => {
                let mode = if self.identity(state, self.user).is_bot() { "+B" } else { "-B" };
                Some(self.line_of(state, self.user, "MODE").params(&[&self.nick, mode]))
            }
            (ProfileChange::FullName(_), Err(why)) => {
                Some(self.fail_or_notice(&["SETNAME", "CANNOT_CHANGE_REALNAME"], &why))
            }
            (_, Err(why)) => Some(self.fail_or_notice(&["*", "REFUSED"], &why)),
        };
        self.reply_all(line.into_iter().collect());
    }

    /// Reports a change by another client of the user. That of this one gets its own answer.
    pub(super) fn write_own_profile(&mut self, state: &State, text: ProfileText) {
        let line = match (text, &self.waiting) {
            (ProfileText::Away, Some(Waiting::Profile(ProfileChange::Away(_))))
            | (ProfileText::FullName, Some(Waiting::Profile(ProfileChange::FullName(_)))) => None,
            (ProfileText::Away, _) => {
                Some(self.away_reply(self.identity(state, self.user).away().is_some()))
            }
            (ProfileText::FullName, _) => self.name_line(state, self.user),
        };
        line.into_iter().for_each(|line| self.out.push(line));
    }

    pub(super) fn away_reply(&self, is_away: bool) -> Line {
        if is_away {
            self.numeric(RPL_NOWAWAY, &[], "You are marked as away")
        } else {
            self.numeric(RPL_UNAWAY, &[], "You are no longer marked as away")
        }
    }

    /// `None` if the client does not support `SETNAME`.
    pub(super) fn name_line(&self, state: &State, user: UserId) -> Option<Line> {
        let name = self.identity(state, user).real_name();
        self.caps.has(Cap::SetName).then(|| self.line_of(state, user, "SETNAME").text(&name))
    }
}

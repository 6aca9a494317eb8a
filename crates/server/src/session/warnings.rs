//! Warns a client of messages that are committed, but do not reach those whom they are for.

use super::Session;
use super::futile::Change;
use crate::federation::remnants::Remnant;
use crate::status::paging::PagingCheck;
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::limits;
use rustchat_chat::messages::{BodyKind, MentionOutcome, Unnotified};
use rustchat_chat::name::UserName;
use rustchat_chat::push::{PagingWarning, Unpaged};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::UserStatus;
use rustchat_chat::text::time::rfc3339;
use rustchat_wire::message::{Ack, ClientFeatures, Reply};
use std::collections::BTreeSet;

impl Session {
    pub(super) fn warn_of_ignored_all(&mut self) {
        if self.knows(ClientFeatures::WARNINGS) {
            let text = format!(
                "your @all has notified nobody: in a room of more than {} it is for moderators, \
                 unless an owner allows it with /mentionall on",
                limits::ROOM_SHARED_MARKERS
            );
            self.send(Reply::Warning { cause: Refusal::NotAllowed, text });
        }
    }

    pub(super) fn warn_of_ignored_urgent(&mut self, why: Unpaged) {
        if self.knows(ClientFeatures::WARNINGS) {
            let reason = match why {
                Unpaged::NoRecipient => {
                    "it is not addressed to another person in this conversation"
                }
                Unpaged::OtherCluster => "urgent messages stay within one cluster",
                Unpaged::OldServers => "not all servers have been upgraded yet",
            };
            let text = format!(
                "your [!urgent] message pages nobody and is sent as an ordinary message: {reason}"
            );
            // For a cause that an older client does not know, the text would be replaced.
            self.send(Reply::Warning { cause: Refusal::NotAllowed, text });
        }
    }

    pub(super) fn warn_of_unplaced_reply(&mut self) {
        if self.knows(ClientFeatures::WARNINGS) {
            let text = "the thread could not be read completely, so your reply may not notify \
                        everyone in it: mention those who must see it";
            self.send(Reply::Warning { cause: Refusal::NotAllowed, text: text.to_owned() });
        }
    }

    pub(super) fn warn_of_remnant(&mut self, remnant: &Remnant) {
        if self.knows(ClientFeatures::WARNINGS) {
            self.send(Reply::Warning { cause: Refusal::NotAllowed, text: remnant.to_string() });
        }
    }

    /// Tells the sender what becomes of changes whose messages could not be read.
    pub(super) fn warn_of_unverified(&mut self, changes: &[Change]) {
        if !self.knows(ClientFeatures::WARNINGS) {
            return;
        }
        let consequence = |change: &Change| match change.kind {
            BodyKind::Deletion => {
                "your deletion takes effect only if the message is in this conversation: check \
                 that when they are back"
            }
            _ => "your edit or reaction is rejected: try again when they are back",
        };
        for consequence in changes.iter().map(consequence).collect::<BTreeSet<_>>() {
            let text =
                format!("the servers that store the message do not answer, so {consequence}");
            self.send(Reply::Warning { cause: Refusal::NotAllowed, text });
        }
    }

    /// The client may have got the message before it was lost, and would keep showing its old text.
    pub(super) fn warn_of_hidden_edit(&mut self, conversation: ConversationId) {
        if self.knows(ClientFeatures::WARNINGS) {
            let place = self.place(conversation);
            let text = format!(
                "an edit in {place} cannot be shown, because the cluster no longer has its \
                 message: if you still see that message, its text is out of date"
            );
            self.send(Reply::Warning { cause: Refusal::NotAllowed, text });
        }
    }

    /// Tells a client that receives messages in order why it gets none in this conversation.
    pub(super) fn warn_of_stalled_delivery(&mut self, conversation: ConversationId) {
        if self.knows(ClientFeatures::WARNINGS) {
            let place = self.place(conversation);
            let text = format!(
                "messages in {place} are delayed, including new and urgent ones, until a server \
                 that stores them answers: see `rustchat status`"
            );
            self.send(Reply::Warning { cause: Refusal::NotAllowed, text });
        }
    }

    /// How a warning names a conversation.
    fn place(&self, conversation: ConversationId) -> String {
        let name = self.context.state.read(|r| {
            let room = r.state.room(conversation).filter(|room| !room.is_group());
            room.and_then(|room| room.row.name.as_ref()).map(ToString::to_string)
        });
        name.unwrap_or_else(|| "one of your conversations".to_owned())
    }

    /// Tells the sender which of the names in their messages have notified nobody.
    pub(super) fn warn_of_unnotified(
        &mut self,
        conversation: ConversationId,
        names: &[Unnotified],
    ) {
        let (place, hides_history) = self.context.state.read(|r| {
            let room = r.state.room(conversation);
            let name = room.filter(|room| !room.is_group()).and_then(|room| room.row.name.as_ref());
            let place = name.map_or_else(|| "this conversation".to_owned(), ToString::to_string);
            (place, room.is_some_and(|room| room.row.shared_from.is_none()))
        });
        let mut sentences: Vec<String> = names.iter().map(|name| name.sentence(&place)).collect();
        let invitees = names.iter().filter(|name| name.can_invite);
        let invitees: Vec<String> = invitees.map(|name| name.name.clone()).collect();
        let absent =
            names.iter().filter(|it| it.outcome == MentionOutcome::Absent).map(|it| &it.name);
        for name in absent.filter(|name| self.has_old_invitation(conversation, name)) {
            sentences.push(format!(
                "{name} was invited before the upgrade, and can read the room only after joining \
                 it or after a new invitation."
            ));
        }
        // Another cluster gets no message from before the invitation.
        if hides_history && !invitees.is_empty() && !invitees.iter().any(|it| it.contains('@')) {
            sentences.push(format!(
                "If you invite them within {} minutes, they can read from this message on.",
                limits::INVITATION_PROMPT_MS / 60_000
            ));
        }
        let text = sentences.join(" ");
        if self.knows(ClientFeatures::INVITATIONS) {
            self.send(Reply::Unnotified { conversation, text, invitees });
        } else if self.knows(ClientFeatures::WARNINGS) {
            self.send(Reply::Warning { cause: Refusal::NotAllowed, text });
        }
    }

    fn has_old_invitation(&self, conversation: ConversationId, name: &str) -> bool {
        self.context.state.read(|r| {
            let user = UserName::exact(name).ok().and_then(|name| r.state.user_named(&name));
            let room = r.state.room(conversation);
            room.zip(user).is_some_and(|(room, user)| r.state.has_old_invitation(room, user.id))
        })
    }

    pub(super) fn warn_about_paging(&mut self, warning: &PagingWarning) {
        if self.knows(ClientFeatures::WARNINGS) {
            self.send(Reply::Warning { cause: Refusal::NotAllowed, text: warning.to_string() });
        }
    }

    pub(super) fn warn_of_lost_push(&mut self, user: UserId) {
        if let Some(warning) = self.context.state.read(|r| r.state.login_warning(user)) {
            self.warn_about_paging(&warning);
        }
    }

    pub(super) fn warn_of_restored_topic(&mut self, user: UserId) {
        let restored_ms = self.context.state.read(|r| {
            let restored_ms = r.state.recent_restore_ms(r.state.meta().last_at_ms)?;
            r.state.has_restored_topic(user).then_some(restored_ms)
        });
        if let Some(restored_ms) = restored_ms
            && self.knows(ClientFeatures::WARNINGS)
        {
            let text = format!(
                "the cluster was restored to an earlier state at {}, and your ntfy topic with it. \
                 If you had changed the topic or turned ntfy off, do that again. To check that \
                 pages reach you, run `rustchat ntfy test`",
                rfc3339(restored_ms)
            );
            self.send(Reply::Warning { cause: Refusal::NotAllowed, text });
        }
    }

    /// Tells a user who has replaced a team's members which of them cannot be paged.
    pub(super) fn warn_about_team(&mut self, name: &str) {
        let Some(own) = self.phase.account().filter(|_| self.knows(ClientFeatures::WARNINGS))
        else {
            return;
        };
        let warnings = self.context.state.read(|r| {
            let check = PagingCheck {
                state: &r.state,
                is_push_on: self.context.push.is_on,
                // The change has just advanced the log's time.
                now_ms: r.state.meta().last_at_ms,
            };
            let team = r.state.team(UserName::fold(name).ok()?.as_str())?;
            Some(check.team_warnings(team, Some(own.user)))
        });
        for text in warnings.unwrap_or_default() {
            self.send(Reply::Warning { cause: Refusal::NotAllowed, text });
        }
    }

    /// The messages are stored all the same, since the account may be enabled again.
    pub(super) fn warn_of_disabled_recipients(&mut self, ack: &Ack) {
        if !self.knows(ClientFeatures::WARNINGS) {
            return;
        }
        let committed = ack.outcomes.iter().filter_map(|run| match run.outcome {
            Outcome::Committed { conversation, .. } => Some(conversation),
            _ => None,
        });
        let disabled: BTreeSet<String> = self.context.state.read(|r| {
            let direct = committed.filter_map(|id| r.state.conversation(id));
            let members = direct.flat_map(|direct| &direct.row.members);
            let users = members.filter_map(|id| r.state.user(*id));
            let disabled = users.filter(|user| user.account.status == UserStatus::Disabled);
            disabled.map(|user| user.name.to_string()).collect()
        });
        for name in disabled {
            let text = format!(
                "{name} is disabled, and cannot read your message unless an administrator enables \
                 the account"
            );
            self.send(Reply::Warning { cause: Refusal::Disabled, text });
        }
    }
}

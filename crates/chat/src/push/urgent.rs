//! The record of an urgent message.

use crate::ids::{ConversationId, DeviceId, MessageId, Seq, UserId};
use crate::limits;
use crate::push::alert::AlertFields;
use crate::push::unreached::Unreached;
use crate::refusal::Refusal;

/// The effect of a user's message with the urgent marker.
pub(crate) enum Paging {
    Urgent(Box<Urgent>),
    Ordinary(Unpaged),
}

/// Why a message with the urgent marker would page nobody.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unpaged {
    NoRecipient,
    /// The message is for a user or room of another cluster.
    OtherCluster,
    /// Not all servers support urgent messages yet.
    OldServers,
}

/// An urgent message and its recipients' progress. Stored in the sender's row, also for a time after
/// its end. Times are log times, and 0 means not yet.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Urgent {
    pub conversation: ConversationId,
    pub seq: Seq,
    pub message: MessageId,
    pub is_drill: bool,
    /// The ID of the drill, or of a hook's alert; else 0.
    pub cause: u64,
    pub at_ms: u64,
    /// From 1 to `rounds`.
    pub round: u32,
    pub rounds: u32,
    /// When the present round began.
    pub round_ms: u64,
    pub ended_ms: u64,
    /// A deleted message is shown to nobody, but counts against its sender's limits.
    pub is_deleted: bool,
    /// Sorted by user.
    pub recipients: Vec<Recipient>,
    /// Those whom the message addresses, but who could not become recipients.
    pub excluded: Vec<Unreached>,
    /// The author of the message that this one replies to, who stays addressed after an edit.
    pub replied_to: Option<UserId>,
    pub taken_by: Option<UserId>,
    /// The number of the webhook's earlier messages for whose alerts this one pages too.
    pub merged: u64,
    /// It pages for alerts that the webhook no longer tracks, so resolving the others does not end it.
    pub has_untracked: bool,
}

impl Urgent {
    pub const fn is_open(&self) -> bool {
        self.ended_ms == 0
    }

    pub fn recipient(&self, user: UserId) -> Option<&Recipient> {
        self.recipients.get(self.recipients.binary_search_by_key(&user, |it| it.user).ok()?)
    }

    pub(crate) fn recipient_mut(&mut self, user: UserId) -> Option<&mut Recipient> {
        let index = self.recipients.binary_search_by_key(&user, |it| it.user).ok()?;
        self.recipients.get_mut(index)
    }

    /// Whether any recipient has acknowledged it.
    pub fn is_acknowledged(&self) -> bool {
        self.recipients.iter().any(|it| it.acknowledged_ms > 0)
    }

    /// Adds those who are not recipients yet, and extends the rounds for them. Repeated edits cannot
    /// extend them without end.
    pub(crate) fn add_recipients(&mut self, mut users: Vec<UserId>) {
        users.retain(|user| self.recipient(*user).is_none());
        if users.is_empty() {
            return;
        }
        // A device remembers its last round, which may be this high if the user was a recipient before.
        let round = self.round;
        self.recipients.extend(users.into_iter().map(|user| Recipient {
            user,
            round,
            ..Recipient::default()
        }));
        self.recipients.sort_by_key(|it| it.user);
        self.rounds = round.saturating_sub(1).min(limits::URGENT_ROUNDS) + limits::URGENT_ROUNDS;
    }
}

pub(crate) const fn set_once(time_ms: &mut u64, now_ms: u64) {
    if *time_ms == 0 {
        *time_ms = now_ms;
    }
}

/// Each time is that of the first such event on any of the user's devices.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Recipient {
    pub user: UserId,
    /// Their devices ring whenever this rises.
    pub round: u32,
    pub accepted_ms: u64,
    pub shown_ms: u64,
    pub acknowledged_ms: u64,
    /// They have acknowledged, but the history does not record that yet.
    pub is_unlogged: bool,
    /// In a drill: the device whose push is known to have arrived.
    pub proof: Option<DeviceId>,
}

/// How far an urgent message has got with one person.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reach {
    #[default]
    NoSubscription,
    /// No service has accepted a push.
    NotAccepted,
    Accepted,
    Shown,
    Acknowledged,
}

/// A person's last drill, as it stood at its end. `at_ms` is 0 if they have had none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DrillResult {
    pub at_ms: u64,
    pub reach: Reach,
    /// A push is known to have arrived. Before format 8: a service has accepted one.
    pub was_pushed: bool,
}

/// The people whom a hook calls while its alert fires.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HookCalls {
    pub people: Vec<UserId>,
    pub all: bool,
    pub urgent: bool,
    /// Names of teams, which are expanded for each alert.
    pub teams: Vec<String>,
    pub fields: AlertFields,
}

impl HookCalls {
    /// Whether a firing alert mentions anybody.
    pub const fn names_anybody(&self) -> bool {
        self.all || !self.people.is_empty() || !self.teams.is_empty()
    }

    pub fn check(&self) -> Result<(), Refusal> {
        let AlertFields { id, state, title, resolved } = &self.fields;
        if self.people.len() + self.teams.len() > limits::ROOM_MENTIONS {
            return Err(Refusal::UrgentRecipients);
        }
        let mut texts = [id, state, title].into_iter().chain(resolved).chain(&self.teams);
        let fits = |text: &String| {
            text.len() <= limits::ALERT_FIELD_BYTES && !text.contains(char::is_control)
        };
        (resolved.len() <= limits::RESOLVED_VALUES && texts.all(fits))
            .then_some(())
            .ok_or(Refusal::LabelInvalid)
    }
}

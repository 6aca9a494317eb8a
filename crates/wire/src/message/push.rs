//! Push subscriptions and urgent messages as one user sees them.

use rustchat_chat::ids::{ConversationId, DeviceId, MessageId, Seq, UserId};
use rustchat_chat::limits;
use rustchat_chat::push::{PushKind, Reach, Recipient, Team, Unreached, Urgent};
use rustchat_chat::rows::RoomRole;
use rustchat_chat::state::State;
use std::cmp::Reverse;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum PushState {
    #[default]
    Off,
    On,
    /// Devices can subscribe, but nothing is sent.
    Paused,
}

/// The answering server's offer of push, and the user's subscriptions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PushInfo {
    pub request: u32,
    pub state: PushState,
    /// The public VAPID key, as an uncompressed P-256 point; empty while push is off.
    pub key: Vec<u8>,
    pub subscriptions: Vec<SubscriptionInfo>,
    /// The allowed services: `host`, `*.host` or `host:port`.
    pub hosts: Vec<String>,
    pub teams: Vec<TeamInfo>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TeamInfo {
    pub name: String,
    pub members: Vec<String>,
    /// The user may replace its members.
    pub may_manage: bool,
}

impl TeamInfo {
    pub fn all(state: &State, user: UserId) -> Vec<Self> {
        let describe = |team: &Team| Self {
            name: team.name.clone(),
            members: team.members.iter().map(|member| state.name_of(*member)).collect(),
            may_manage: state.may_manage(user, team),
        };
        state.teams().teams.iter().map(describe).collect()
    }
}

/// A [`rustchat_chat::push::Subscription`] without its secrets.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SubscriptionInfo {
    pub device: DeviceId,
    pub kind: PushKind,
    pub host: String,
    pub with_text: bool,
    pub since_ms: u64,
    pub test_ms: u64,
    pub accepted_ms: u64,
    pub shown_ms: u64,
    pub rejection: u32,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UrgentInfo {
    pub seq: Seq,
    pub is_drill: bool,
    pub is_open: bool,
    pub recipients: Vec<UrgentRecipient>,
    pub message: MessageId,
    pub sender: String,
    /// Those who are addressed but cannot be paged, whether or not they are among the recipients.
    pub unreached: Vec<UnreachedInfo>,
    /// Empty unless a recipient has taken it.
    pub taken_by: String,
    /// It also pages for the alerts of this many earlier messages.
    pub merged: u64,
    /// A drill awaits proof that its push reached this user.
    pub needs_code: bool,
    pub unlisted: Unlisted,
}

/// The numbers of people whom the lists of an [`UrgentInfo`] leave out.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Unlisted {
    pub acknowledged: u32,
    pub unacknowledged: u32,
    pub unreached: u32,
}

/// An [`Unreached`] in words, so that a client can also show the causes of later versions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UnreachedInfo {
    pub name: String,
    /// See [`rustchat_chat::push::Cause::code`].
    pub cause: String,
    /// The same for people.
    pub reason: String,
    pub until_ms: Option<u64>,
}

impl From<Unreached> for UnreachedInfo {
    fn from(unreached: Unreached) -> Self {
        let reason = unreached.reason();
        let Unreached { name, cause, until_ms } = unreached;
        Self { name, cause: cause.code().to_owned(), reason, until_ms }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UrgentRecipient {
    pub user: UserId,
    pub name: String,
    pub reach: Reach,
    /// Their clients ring whenever this rises.
    pub round: u32,
    /// Log time; 0 if they have not acknowledged.
    pub acknowledged_ms: u64,
    /// The message still calls them.
    pub is_awaited: bool,
}

impl UrgentRecipient {
    fn of(state: &State, urgent: &Urgent, recipient: &Recipient) -> Self {
        Self {
            user: recipient.user,
            name: state.name_of(recipient.user),
            reach: state.reach(recipient),
            round: recipient.round,
            acknowledged_ms: recipient.acknowledged_ms,
            is_awaited: state.awaits(urgent, recipient),
        }
    }
}

impl UrgentInfo {
    /// The messages share [`limits::LISTED_NAMES`]: short lists take what they need, and long ones
    /// divide the rest.
    pub(super) fn all_in(state: &State, user: UserId, id: ConversationId) -> Vec<Self> {
        let is_moderator =
            state.room(id).is_some_and(|room| room.role(user) >= RoomRole::Moderator);
        let wanted = |urgent: &Urgent| {
            let is_sender =
                state.device(urgent.message.device).is_some_and(|it| it.row.user == user);
            let all = urgent.recipients.len() + urgent.excluded.len();
            if is_sender || is_moderator { all } else { all.min(limits::BYSTANDER_NAMES) }
        };
        let mut visible = state.urgent_in(user, id);
        visible.sort_by_key(|urgent| Reverse(wanted(urgent)));
        let mut left = limits::LISTED_NAMES;
        let mut all = Vec::new();
        while let Some(urgent) = visible.pop() {
            let most = wanted(urgent).min(left / (visible.len() + 1));
            left -= most;
            all.push(Self::with_others(state, urgent, user, most));
        }
        all.sort_by_key(|info| info.seq);
        all
    }

    pub(super) fn own_part(state: &State, urgent: &Urgent, user: UserId) -> Self {
        let own = urgent.recipient(user);
        let device = state.device(urgent.message.device);
        Self {
            seq: urgent.seq,
            is_drill: urgent.is_drill,
            is_open: urgent.is_open(),
            recipients: Vec::from_iter(own.map(|own| UrgentRecipient::of(state, urgent, own))),
            message: urgent.message,
            sender: device.map(|device| state.name_of(device.row.user)).unwrap_or_default(),
            taken_by: urgent.taken_by.map(|taker| state.name_of(taker)).unwrap_or_default(),
            merged: urgent.merged,
            needs_code: own.is_some_and(|own| state.needs_proof(urgent, own)),
            ..Self::default()
        }
    }

    /// Each list has at most `most` names: the user's, then of those who have not acknowledged.
    fn with_others(state: &State, urgent: &Urgent, user: UserId, most: usize) -> Self {
        let mut listed: Vec<_> = urgent.recipients.iter().collect();
        listed.sort_by_key(|it| (it.user != user, it.acknowledged_ms > 0));
        let rest = listed.split_off(most.min(listed.len()));
        listed.sort_by_key(|it| it.user);
        let acknowledged = rest.iter().filter(|it| it.acknowledged_ms > 0).count();
        let unreached = state.unreached_by(urgent);
        Self {
            recipients: listed.iter().map(|it| UrgentRecipient::of(state, urgent, it)).collect(),
            unlisted: Unlisted {
                acknowledged: acknowledged as u32,
                unacknowledged: (rest.len() - acknowledged) as u32,
                unreached: unreached.len().saturating_sub(most) as u32,
            },
            unreached: unreached.into_iter().take(most).map(UnreachedInfo::from).collect(),
            ..Self::own_part(state, urgent, user)
        }
    }
}

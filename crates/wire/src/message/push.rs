//! Push subscriptions and urgent messages as one user sees them.

use rustchat_chat::ids::{DeviceId, MessageId, Seq, UserId};
use rustchat_chat::push::{PushKind, Reach, Recipient, Urgent};
use rustchat_chat::state::State;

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

impl UrgentInfo {
    pub(super) fn of(state: &State, urgent: &Urgent, is_listed: impl Fn(UserId) -> bool) -> Self {
        let describe = |recipient: &Recipient| UrgentRecipient {
            user: recipient.user,
            name: state.name_of(recipient.user),
            reach: state.reach(recipient),
            round: recipient.round,
            acknowledged_ms: recipient.acknowledged_ms,
            is_awaited: state.awaits(urgent, recipient),
        };
        let listed = urgent.recipients.iter().filter(|recipient| is_listed(recipient.user));
        let device = state.device(urgent.message.device);
        Self {
            seq: urgent.seq,
            is_drill: urgent.is_drill,
            is_open: urgent.is_open(),
            recipients: listed.map(describe).collect(),
            message: urgent.message,
            sender: device.map(|device| state.name_of(device.row.user)).unwrap_or_default(),
        }
    }
}

//! Commands about users and their devices, and what they add to the rows.

use crate::convert::{all, bytes, change, device, each, fixed, need, user};
use crate::pb::account_command::Command as Kind;
use crate::pb::change_user::Action;
use crate::types::rooms::{requester, requester_fields};
use crate::{WireError, pb};
use rustchat_chat::command::{AccountCommand, AddToken, ChangeUser, Erase, HookPost, UserAction};
use rustchat_chat::ids::{ConversationId, DeviceId, LogIndex};
use rustchat_chat::write::{Account, RecentPost, Token, UserStatus};

impl From<&AccountCommand> for pb::AccountCommand {
    fn from(command: &AccountCommand) -> Self {
        let kind = match command {
            AccountCommand::AddBot { name, after } => {
                Kind::AddBot(pb::AddBot { name: name.clone(), after: *after })
            }
            AccountCommand::ChangeUser(c) => Kind::ChangeUser(pb::ChangeUser {
                user: Some((&c.user).into()),
                version: c.version,
                action: Some((&c.action).into()),
            }),
            AccountCommand::Erase(e) => Kind::Erase(pb::EraseMessages {
                user: Some((&e.user).into()),
                version: e.version,
                change: bytes(&e.change.0),
                device: bytes(&e.device.0),
                conversation: e.conversation.0,
                messages: each(&e.messages),
            }),
            AccountCommand::RevokeInvitation(hash) => Kind::RevokeInvitation(bytes(hash)),
            AccountCommand::AddToken(a) => {
                let (requester, by) = requester_fields(&a.by);
                Kind::AddToken(pb::AddTokenAs {
                    requester,
                    by,
                    change: bytes(&a.change.0),
                    user: Some((&a.user).into()),
                    device: bytes(&a.device.0),
                    token_hash: bytes(&a.token_hash),
                    label: a.label.clone(),
                    no_replay: a.no_replay,
                    hook: a.hook.map(|room| room.0),
                })
            }
            AccountCommand::HookPost(p) => Kind::HookPost(pb::HookPost {
                device: bytes(&p.device.0),
                token_hash: bytes(&p.token_hash),
                id: p.id,
                subject: p.subject,
                key: p.key,
                window_ms: p.window_ms,
                bodies: each(&p.bodies),
            }),
            AccountCommand::Replayed(positions) => {
                Kind::Replayed(pb::ReplayPositions { positions: each(positions) })
            }
            AccountCommand::ReadTime { user, conversation, at_ms } => {
                let user = Some(user.into());
                let conversation = conversation.0;
                Kind::ReadTime(pb::AdvanceReadTime { user, conversation, at_ms: *at_ms })
            }
        };
        Self { command: Some(kind) }
    }
}

impl TryFrom<pb::AccountCommand> for AccountCommand {
    type Error = WireError;

    fn try_from(command: pb::AccountCommand) -> Result<Self, WireError> {
        Ok(match command.command.ok_or(WireError::Unknown("command"))? {
            Kind::AddBot(a) => Self::AddBot { name: a.name, after: a.after },
            Kind::ChangeUser(c) => Self::ChangeUser(ChangeUser {
                user: user(c.user)?,
                version: c.version,
                action: need(c.action, "change of a user")?.try_into()?,
            }),
            Kind::Erase(e) => Self::Erase(Erase {
                user: user(e.user)?,
                version: e.version,
                change: change(&e.change)?,
                device: device(&e.device)?,
                conversation: ConversationId(e.conversation),
                messages: all(e.messages)?,
            }),
            Kind::RevokeInvitation(hash) => Self::RevokeInvitation(fixed(&hash, "invitation")?),
            Kind::AddToken(a) => Self::AddToken(AddToken {
                by: requester(a.requester, a.by)?,
                change: change(&a.change)?,
                user: user(a.user)?,
                device: device(&a.device)?,
                token_hash: fixed(&a.token_hash, "token hash")?,
                label: a.label,
                no_replay: a.no_replay,
                hook: a.hook.map(ConversationId),
            }),
            Kind::HookPost(p) => Self::HookPost(HookPost {
                device: device(&p.device)?,
                token_hash: fixed(&p.token_hash, "token hash")?,
                id: p.id,
                subject: p.subject,
                key: p.key,
                window_ms: p.window_ms,
                bodies: all(p.bodies)?,
            }),
            Kind::Replayed(r) => Self::Replayed(all(r.positions)?),
            Kind::ReadTime(r) => Self::ReadTime {
                user: user(r.user)?,
                conversation: ConversationId(r.conversation),
                at_ms: r.at_ms,
            },
        })
    }
}

impl From<&UserAction> for Action {
    fn from(action: &UserAction) -> Self {
        match action {
            UserAction::Disable => Self::Enabled(false),
            UserAction::Enable => Self::Enabled(true),
            UserAction::Delete => Self::Delete(pb::DeleteUser {}),
            UserAction::Rename(name) => Self::Name(name.clone()),
            UserAction::ResetPassword { password_hash, keep_devices } => {
                let password_hash = password_hash.clone();
                let keep_devices = *keep_devices;
                Self::Password(pb::ResetPassword { password_hash, keep_devices })
            }
            UserAction::Revoke(devices) => {
                let devices = devices.iter().map(|id| bytes(&id.0)).collect();
                Self::Revoke(pb::RevokeDevices { devices })
            }
            UserAction::SetOperator(on) => Self::Operator(*on),
        }
    }
}

impl TryFrom<Action> for UserAction {
    type Error = WireError;

    fn try_from(action: Action) -> Result<Self, WireError> {
        Ok(match action {
            Action::Enabled(false) => Self::Disable,
            Action::Enabled(true) => Self::Enable,
            Action::Delete(_) => Self::Delete,
            Action::Name(name) => Self::Rename(name),
            Action::Password(pb::ResetPassword { password_hash, keep_devices }) => {
                Self::ResetPassword { password_hash, keep_devices }
            }
            Action::Revoke(r) => {
                Self::Revoke(r.devices.iter().map(|id| device(id)).collect::<Result<_, _>>()?)
            }
            Action::Operator(on) => Self::SetOperator(on),
        })
    }
}

impl From<&(DeviceId, LogIndex)> for pb::ReplayPosition {
    fn from((device, index): &(DeviceId, LogIndex)) -> Self {
        Self { device: bytes(&device.0), index: index.0 }
    }
}

impl TryFrom<pb::ReplayPosition> for (DeviceId, LogIndex) {
    type Error = WireError;

    fn try_from(p: pb::ReplayPosition) -> Result<Self, WireError> {
        Ok((device(&p.device)?, LogIndex(p.index)))
    }
}

const fn status_number(status: UserStatus) -> u32 {
    match status {
        UserStatus::Active => 0,
        UserStatus::Disabled => 1,
        UserStatus::Deleted => 2,
        UserStatus::Renamed => 3,
    }
}

/// `None` for the default, so that rows of earlier formats keep their bytes.
pub(crate) fn account_row(a: &Account) -> Option<pb::AccountRow> {
    let time = |&(id, at_ms): &(ConversationId, u64)| pb::ReadTimeRow { conversation: id.0, at_ms };
    (*a != Account::default()).then(|| pb::AccountRow {
        status: status_number(a.status),
        bot: a.bot,
        operator: a.operator,
        version: a.version,
        read_times: a.read_times.iter().map(time).collect(),
    })
}

impl TryFrom<pb::AccountRow> for Account {
    type Error = WireError;

    fn try_from(a: pb::AccountRow) -> Result<Self, WireError> {
        let status = UserStatus::ALL.into_iter().find(|status| status_number(*status) == a.status);
        let time = |row: &pb::ReadTimeRow| (ConversationId(row.conversation), row.at_ms);
        Ok(Self {
            status: status.ok_or(WireError::Unknown("status of a user"))?,
            bot: a.bot,
            operator: a.operator,
            version: a.version,
            read_times: a.read_times.iter().map(time).collect(),
        })
    }
}

impl From<&Token> for pb::TokenRow {
    fn from(t: &Token) -> Self {
        let post = |&RecentPost { id, subject, key, at_ms, until_ms }: &RecentPost| {
            pb::RecentPostRow { id, subject, key, at_ms, until_ms }
        };
        Self {
            label: t.label.clone(),
            no_replay: t.no_replay,
            hook: t.hook.map(|room| room.0),
            posts: t.posts.iter().map(post).collect(),
        }
    }
}

impl From<pb::TokenRow> for Token {
    fn from(t: pb::TokenRow) -> Self {
        let post = |pb::RecentPostRow { id, subject, key, at_ms, until_ms }| RecentPost {
            id,
            subject,
            key,
            at_ms,
            until_ms,
        };
        Self {
            label: t.label,
            no_replay: t.no_replay,
            hook: t.hook.map(ConversationId),
            posts: t.posts.into_iter().map(post).collect(),
        }
    }
}

//! The operation that puts each kind of command into the log. No match here has a wildcard, so
//! a new kind does not compile until it has a cause.

#![deny(clippy::wildcard_enum_match_arm)]

use crate::plan::{AdminOp, Fault, FileOp, IrcOp, PushOp, UserOp};
use rustchat_chat::command::{
    AccountCommand, Attribute, Command, RoomAction, RoomSetting, UserAction,
};
use rustchat_chat::files::FileCommand;
use rustchat_chat::push::PushCommand;
use rustchat_chat::rooms::Switch;
use rustchat_chat::shards::ShardCommand;
use rustchat_chat::space::SpaceCommand;
use std::fmt;

pub(crate) enum Cause {
    User(UserOp),
    File(FileOp),
    Irc(IrcOp),
    Push(PushOp),
    Admin(AdminOp),
    Fault(Fault),
    /// Servers and clients do it by themselves.
    Routine(&'static str),
}

impl fmt::Display for Cause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::User(op) => write!(f, "user:{op:?}"),
            Self::File(op) => write!(f, "file:{op:?}"),
            Self::Irc(op) => write!(f, "irc:{op:?}"),
            Self::Push(op) => write!(f, "push:{op:?}"),
            Self::Admin(op) => write!(f, "admin:{op:?}"),
            Self::Fault(fault) => write!(f, "fault:{fault:?}"),
            Self::Routine(name) => write!(f, "routine:{name}"),
        }
    }
}

pub(crate) const fn cause_of(command: &Command) -> Cause {
    match command {
        Command::InitCluster { .. } | Command::SetFormat(_) => Cause::Routine("Founding"),
        Command::Register(_) | Command::AddDevice(_) | Command::Attach(_) => {
            Cause::Routine("Login")
        }
        Command::RemoveDevice(_) => Cause::User(UserOp::RevokeDevice),
        Command::SetPassword(_) => Cause::User(UserOp::ChangePassword),
        Command::SetRegistration(_) => Cause::Admin(AdminOp::Registration),
        Command::SetLoginPolicy(_) => Cause::Admin(AdminOp::SecondFactor),
        Command::SetBackupRecipients(_) | Command::SetBackupCopying { .. } => {
            Cause::Routine("BackupJob")
        }
        Command::Invite(_) => Cause::Admin(AdminOp::Invite),
        Command::Send(_) => Cause::User(UserOp::Write),
        Command::Marks(_) => Cause::User(UserOp::Mark),
        Command::Trust(_) | Command::Rekey { .. } | Command::ObserveCluster(_) => {
            Cause::Admin(AdminOp::Trust)
        }
        Command::Forget { .. } => Cause::Routine("Forget"),
        Command::Distrust { .. } => Cause::Admin(AdminOp::Distrust),
        Command::Resume { .. } => Cause::Admin(AdminOp::Resume),
        Command::StopLink { .. } | Command::AddFormerIds { .. } => Cause::Fault(Fault::Restore),
        Command::Recover { .. } | Command::Rewind { .. } => Cause::Fault(Fault::Recover),
        Command::AddRemoteUser(_) | Command::Import(_) | Command::SetLinkFeatures { .. } => {
            Cause::Routine("Import")
        }
        Command::ChangeRoom(change) => of_room(&change.action),
        Command::SetAttribute(request) => of_attribute(&request.attribute),
        Command::Push(command) => of_push(command),
        Command::DeleteRoom { .. } => Cause::Admin(AdminOp::DeleteRoom),
        Command::ResolveDeletions(_) => Cause::User(UserOp::Delete),
        Command::Files(FileCommand::Begin(_) | FileCommand::Chunk { .. }) => {
            Cause::File(FileOp::Upload)
        }
        Command::Files(FileCommand::Cancel { .. }) => Cause::File(FileOp::Cancel),
        Command::Files(FileCommand::Expire(_)) => Cause::Routine("Expire"),
        Command::Space(SpaceCommand::SetRetention { .. } | SpaceCommand::SetFileLimits { .. }) => {
            Cause::Admin(AdminOp::Retention)
        }
        Command::Space(SpaceCommand::SetQuota { .. }) => Cause::Admin(AdminOp::Quota),
        Command::Space(SpaceCommand::Adjust(_)) => Cause::Routine("Cut"),
        Command::Shards(command) => of_shards(command),
        Command::Account(command) => of_account(command),
    }
}

const fn of_attribute(attribute: &Attribute) -> Cause {
    match attribute {
        Attribute::Irc(_) => Cause::Routine("Irc"),
        Attribute::FullName(_) | Attribute::Away(_) | Attribute::DeviceName { .. } => {
            Cause::User(UserOp::Profile)
        }
        Attribute::UnreadMark(_) => Cause::User(UserOp::MarkUnread),
        Attribute::Favourite { .. } => Cause::User(UserOp::Favourite),
        Attribute::Pin { .. } => Cause::User(UserOp::Pin),
        Attribute::Subscribe(_) => Cause::Push(PushOp::Subscribe),
        Attribute::Unsubscribe { .. } => Cause::Push(PushOp::Unsubscribe),
        Attribute::TestPush { .. } => Cause::Push(PushOp::Test),
        Attribute::Acknowledge { .. } => Cause::Push(PushOp::Acknowledge),
        Attribute::EndUrgent { .. } => Cause::Push(PushOp::CallOff),
        Attribute::Take { .. } => Cause::Push(PushOp::Take),
        Attribute::ConfirmDrill { .. } => Cause::Push(PushOp::ConfirmDrill),
        Attribute::Mute { .. } => Cause::Push(PushOp::Mute),
        Attribute::AwayUntil { .. } => Cause::Push(PushOp::Away),
        Attribute::DevicesSeen { .. } => Cause::Routine("DevicesSeen"),
        Attribute::SeeMentions { .. } => Cause::Routine("SeeMentions"),
        Attribute::FollowThread { .. } => Cause::Routine("FollowThread"),
        Attribute::TeamMembers { .. } => Cause::Push(PushOp::ChangeShift),
    }
}

const fn of_push(command: &PushCommand) -> Cause {
    match command {
        PushCommand::SetKey(_) | PushCommand::RotateKey(_) | PushCommand::EndKeys { .. } => {
            Cause::Routine("PushKey")
        }
        PushCommand::Reports(_) => Cause::Routine("PushReport"),
        PushCommand::NextRound { .. } => Cause::Push(PushOp::Urgent),
        PushCommand::Pause { .. } => Cause::Admin(AdminOp::PausePush),
        PushCommand::Drill(_) | PushCommand::End { .. } => Cause::Admin(AdminOp::Drill),
        PushCommand::Team(_) => Cause::Admin(AdminOp::SetTeam),
    }
}

const fn of_room(action: &RoomAction) -> Cause {
    match action {
        RoomAction::Create { .. } | RoomAction::CreateGroup(_) => Cause::User(UserOp::CreateRoom),
        RoomAction::SetRole { .. } => Cause::User(UserOp::SetRole),
        RoomAction::SetNotify(_) => Cause::User(UserOp::Notify),
        RoomAction::Remove { .. } => Cause::User(UserOp::Kick),
        RoomAction::SetVoice { .. } => Cause::User(UserOp::Voice),
        RoomAction::Set { setting, .. } => match setting {
            RoomSetting::Name(_) => Cause::User(UserOp::RenameRoom),
            RoomSetting::Switch(Switch::Private | Switch::SharedHistory, _) => {
                Cause::User(UserOp::Privacy)
            }
            RoomSetting::Switch(Switch::MentionAll, _) => Cause::User(UserOp::OpenMentions),
            RoomSetting::Switch(Switch::Default | Switch::Archived, _) => {
                Cause::Admin(AdminOp::SetRoom)
            }
            RoomSetting::Topic(_)
            | RoomSetting::Switch(Switch::Moderated | Switch::OpenTopic, _) => {
                Cause::User(UserOp::SetRoom)
            }
        },
    }
}

const fn of_shards(command: &ShardCommand) -> Cause {
    match command {
        ShardCommand::Plan { .. } | ShardCommand::Hold { .. } | ShardCommand::Release { .. } => {
            Cause::Fault(Fault::Capacity)
        }
        ShardCommand::Leave { .. } => Cause::Fault(Fault::RemoveServer),
        ShardCommand::Collapse { .. } | ShardCommand::Complete { .. } => {
            Cause::Fault(Fault::Recover)
        }
        ShardCommand::Lose { .. } => Cause::Fault(Fault::LoseDisk),
    }
}

const fn of_account(command: &AccountCommand) -> Cause {
    match command {
        AccountCommand::AddBot { .. } | AccountCommand::HookPost(_) => {
            Cause::Admin(AdminOp::AddHook)
        }
        AccountCommand::AddUsers(_) => Cause::Admin(AdminOp::AddUsers),
        AccountCommand::ChoosePassword(_) => Cause::Admin(AdminOp::PasswordLink),
        AccountCommand::ChangeFactor(_) => Cause::Admin(AdminOp::SecondFactor),
        AccountCommand::Erase(_) => Cause::Admin(AdminOp::Erase),
        AccountCommand::RevokeInvitation(_) => Cause::Admin(AdminOp::RevokeInvitation),
        AccountCommand::AddToken(_)
        | AccountCommand::Replayed(_)
        | AccountCommand::ReplayedExcept { .. }
        | AccountCommand::Disconnected { .. } => Cause::Routine("Irc"),
        AccountCommand::ReadTime { .. } => Cause::Irc(IrcOp::MarkRead),
        AccountCommand::ChangeUser(change) => Cause::Admin(match change.action {
            UserAction::Disable | UserAction::Enable => AdminOp::Disable,
            UserAction::Delete => AdminOp::DeleteUser,
            UserAction::Rename(_) => AdminOp::RenameUser,
            UserAction::ResetWithLink { .. } => AdminOp::PasswordLink,
            UserAction::ResetPassword { .. } => AdminOp::ResetPassword,
            UserAction::ResetFactor => AdminOp::SecondFactor,
            UserAction::Revoke(_) | UserAction::CancelPasswordLink => AdminOp::RevokeDevices,
            UserAction::SetOperator(_)
            | UserAction::SetEmergency(_)
            | UserAction::SetIdentity(_) => AdminOp::Operator,
            UserAction::SetHookLayout { .. } => AdminOp::AddHook,
            UserAction::SetHookCalls { .. } => AdminOp::AddMonitor,
        }),
    }
}

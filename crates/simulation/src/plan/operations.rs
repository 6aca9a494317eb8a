//! The operations that a plan chooses among, with their usual weights.

choices! {
    UserOp {
        Write,
        WriteMany,
        Reply,
        Edit,
        Delete,
        React,
        Withdraw,
        Retry,
        Mark,
        MarkUnread,
        Favourite,
        Pin,
        OpenMentions,
        Profile,
        CatchUp,
        Typing,
        History,
        Quote,
        Search,
        Export,
        CreateRoom,
        Join,
        Leave,
        Invite,
        InviteCluster,
        SetRole,
        Kick,
        Voice,
        Notify,
        Privacy,
        RenameRoom,
        SetRoom,
        Reconnect,
        Restart,
        RevokeDevice,
        ChangePassword,
    }
}

impl UserOp {
    pub(crate) const fn weight(self) -> u32 {
        match self {
            Self::Write => 24,
            Self::Edit | Self::Delete | Self::Join | Self::Invite | Self::History => 8,
            Self::Reply | Self::React | Self::Mark | Self::Pin | Self::Privacy | Self::SetRole => 4,
            Self::Export | Self::Restart | Self::RevokeDevice | Self::ChangePassword => 1,
            _ => 2,
        }
    }
}

choices! {
    FileOp {
        Upload,
        Cancel,
        Download,
        Delete,
    }
}

impl FileOp {
    pub(crate) const fn weight(self) -> u32 {
        match self {
            Self::Upload | Self::Download => 4,
            Self::Cancel | Self::Delete => 1,
        }
    }
}

choices! {
    PushOp {
        Subscribe,
        Unsubscribe,
        Test,
        Urgent,
        Mute,
        Away,
        /// Replaces the members of the team.
        ChangeShift,
        ConfirmDrill,
        /// This and the following ones refer to an urgent message.
        Acknowledge,
        Reply,
        React,
        /// Writes `ack`, `ack all` or `take`, with or without the sender's name.
        WriteAck,
        Take,
        EditRecipients,
        CallOff,
        Delete,
    }
}

choices! {
    IrcOp {
        Say,
        Tell,
        Join,
        Part,
        Mode,
        Invite,
        Kick,
        Topic,
        History,
        MarkRead,
        Quit,
    }
}

impl IrcOp {
    pub(crate) const fn weight(self) -> u32 {
        match self {
            Self::Say | Self::Tell | Self::History | Self::Join | Self::Mode => 4,
            _ => 1,
        }
    }
}

choices! {
    AdminOp {
        CreateRoom,
        SetRoom,
        SetRole,
        Retention,
        Quota,
        Scrub,
        Verify,
        AddHook,
        RevokeHook,
        Registration,
        Invite,
        RevokeInvitation,
        /// And enable again.
        Disable,
        RenameUser,
        ResetPassword,
        /// Issues a password link, which new devices then try to use.
        PasswordLink,
        /// Adds a user who enrols and logs in with codes. Also resets the factor and sets the policy.
        SecondFactor,
        RevokeDevices,
        Operator,
        ExportUser,
        Erase,
        DeleteUser,
        Trust,
        Distrust,
        Resume,
        AddUsers,
        JoinEverybody,
        DeleteRoom,
        Drill,
        /// Pauses push, and resumes it after a few seconds.
        PausePush,
        SetTeam,
        /// Adds an urgent webhook, and a monitor that reports alerts to it.
        AddMonitor,
    }
}

impl AdminOp {
    pub(crate) const fn weight(self) -> u32 {
        match self {
            Self::SetRoom | Self::SetRole => 12,
            Self::AddHook | Self::Retention => 8,
            Self::CreateRoom | Self::Trust | Self::Verify => 3,
            // Only the seeds with their feature have these.
            Self::Drill
            | Self::PausePush
            | Self::SetTeam
            | Self::AddMonitor
            | Self::PasswordLink
            | Self::SecondFactor => 0,
            _ => 1,
        }
    }
}

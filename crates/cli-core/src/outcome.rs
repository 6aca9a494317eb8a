//! The results of commands. Only `main` turns them into exit codes.

use rustchat_backup::BackupError;
use rustchat_backup::recovery::error::PlanError;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::text::printable;
use rustchat_raft::recovery::RecoveryError;
use rustchat_server::ServeError;
use rustchat_store::StoreError;
use std::fmt;
use std::io::ErrorKind;

pub type Outcome = Result<End, Failure>;

/// The result of a command that did what it was asked to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    Done,
    /// The cluster works but is degraded, a check failed, or the result is empty or incomplete.
    Degraded,
    NotServing,
    /// No server answered.
    NoAnswer,
}

/// The kind of a failure, by what the caller can do about it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// No server accepted an admin command.
    NoAnswer,
    Refused,
    /// The command line is invalid.
    Usage,
    /// Data on disk or in the input is damaged.
    Data,
    /// There is no leader or no majority, and the command needs one.
    Unavailable,
    /// A bug in the program.
    Bug,
    /// Reading, writing or syncing failed.
    Io,
    /// Worth a retry: a timeout or a change of leader. The outcome may be unknown.
    Again,
    /// The user name, the password or a key was rejected.
    Auth,
    Config,
}

#[derive(Debug)]
pub struct Failure {
    pub kind: Kind,
    /// Says what happened and what to do, with the causes.
    pub error: anyhow::Error,
}

impl Failure {
    pub fn new(kind: Kind, error: impl Into<anyhow::Error>) -> Self {
        Self { kind, error: error.into() }
    }

    pub fn usage(text: impl fmt::Display) -> Self {
        Self::text(Kind::Usage, text)
    }

    pub fn config(text: impl fmt::Display) -> Self {
        Self::text(Kind::Config, text)
    }

    pub fn text(kind: Kind, text: impl fmt::Display) -> Self {
        Self { kind, error: anyhow::Error::msg(text.to_string()) }
    }

    /// Appends a text that says what to do.
    #[must_use]
    pub fn with_hint(self, hint: &str) -> Self {
        Self::text(self.kind, format!("{self}{hint}"))
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut text = String::new();
        for cause in self.error.chain().map(ToString::to_string) {
            // Many errors include the text of their cause.
            if !text.contains(&cause) {
                text = if text.is_empty() { cause } else { format!("{text}: {cause}") };
            }
        }
        f.write_str(&text)
    }
}

impl From<std::io::Error> for Failure {
    fn from(error: std::io::Error) -> Self {
        Self::new(Kind::Io, error)
    }
}

impl From<rustchat_client_core::ClientError> for Failure {
    fn from(error: rustchat_client_core::ClientError) -> Self {
        use rustchat_client_core::ClientError as E;
        let kind = match &error {
            E::Refused(refusal) | E::Policy { refusal, .. } => kind_of_refusal(*refusal),
            E::PasswordNeeded | E::EnrolmentNeeded(_) => Kind::Auth,
            E::NoCertificate { .. } | E::NoGuest { .. } | E::GoHome { .. } => Kind::Auth,
            E::NewCluster { .. } | E::KeyChanged { .. } | E::NoKey { .. } => Kind::Auth,
            E::ChooseCluster(_) | E::ChooseKey { .. } => Kind::Usage,
            E::State(_) => Kind::Io,
            E::Closed => Kind::Bug,
            E::Timeout => Kind::Again,
        };
        let hint = match &error {
            // The servers do not reveal whether a user exists.
            E::Refused(Refusal::BadCredentials) => ". New here? Add --register",
            E::NoCertificate { home, .. } if home.contains('.') => {
                ". If that is your mail address, give your user name instead. It is usually the \
                 part before the @; your administrator can tell you"
            }
            E::Refused(Refusal::DeviceTaken) => {
                ", who had this name before. `rustchat logout --user NAME` removes their data here"
            }
            _ => "",
        };
        // Keep the message on one line, even if a cluster's name contains a line break.
        Self::text(kind, printable(&format!("{error}{hint}")))
    }
}

impl From<rustchat_client_core::SearchError> for Failure {
    fn from(error: rustchat_client_core::SearchError) -> Self {
        use rustchat_client_core::SearchError as E;
        let hint = error.hint();
        match error {
            E::Client(error) => Self::from(error).with_hint(hint),
            older @ (E::Older | E::Unsupported) => Self::new(Kind::Unavailable, older),
        }
    }
}

impl From<rustchat_client_core::export::ExportError> for Failure {
    fn from(error: rustchat_client_core::export::ExportError) -> Self {
        use rustchat_client_core::export::ExportError as E;
        match error {
            E::Client(error) => error.into(),
            E::Write(error) => error.into(),
            E::File(error) => error.into(),
        }
    }
}

impl From<rustchat_client_core::FileError> for Failure {
    fn from(error: rustchat_client_core::FileError) -> Self {
        use rustchat_chat::files::FileRefusal;
        use rustchat_client_core::FileError as E;
        use std::io::ErrorKind::{IsADirectory, NotFound};
        let kind = match &error {
            E::Client(error) => return error.clone().into(),
            E::Refused(FileRefusal::Other(Refusal::OldServers)) => Kind::Again,
            E::Refused(_) | E::Exists(_) => Kind::Refused,
            E::Empty | E::CaptionTooLong | E::NoMessage | E::NoFile => Kind::Usage,
            E::Read { kind: NotFound | IsADirectory, .. } => Kind::Usage,
            E::Lost | E::Damaged => Kind::Data,
            _ => Kind::Io,
        };
        Self::text(kind, printable(&error.to_string()))
    }
}

/// Every command exits with the same code for the same refusal.
const fn kind_of_refusal(refusal: Refusal) -> Kind {
    use Refusal as R;
    match refusal {
        R::NameInvalid | R::NoSuchUser | R::NoSuchConversation | R::NoSuchDevice => Kind::Usage,
        R::NotMember | R::NotLinked => Kind::Usage,
        R::RoomNameInvalid | R::TopicInvalid | R::LocalOnly | R::NoSuchMessage => Kind::Usage,
        R::RoomNameTaken | R::NotAllowed | R::Banned | R::RoomFull | R::Archived => Kind::Refused,
        R::NotAuthor | R::NoEditsThere | R::NotShared | R::ThirdCluster => Kind::Refused,
        R::BodySize | R::MessageLost | R::UploadGone | R::CopyLost | R::FileLost => Kind::Data,
        R::Overloaded | R::NoMajority | R::StoreUnavailable => Kind::Again,
        R::Stopping | R::SlowReader | R::Overtaken | R::Unreachable => Kind::Again,
        R::RoomChanged | R::NotUpgraded | R::OldCluster => Kind::Again,
        R::NoEditsYet | R::SearchBusy | R::HistoryUnavailable => Kind::Again,
        R::Version | R::Protocol => Kind::Unavailable,
        R::SearchInvalid | R::CannotCertify | R::NoLinks => Kind::Unavailable,
        R::NotOperator => Kind::Refused,
        R::NameTaken | R::UnknownDevice | R::BadCredentials | R::DeviceTaken => Kind::Auth,
        R::WrongCluster | R::InvitationNeeded | R::InvitationInvalid => Kind::Auth,
        R::RegistrationClosed | R::Disabled => Kind::Auth,
        R::CodeNeeded | R::WrongCode | R::CodeUsed | R::CodeDelayed => Kind::Auth,
        R::EnrolmentNeeded | R::DeviceUnconfirmed => Kind::Auth,
        R::PasswordTooShort | R::FactorRequired => Kind::Refused,
        R::OldServers | R::UserChanged => Kind::Again,
        R::NoRenamesThere | R::NotBot | R::TooManyTokens | R::OverQuota => Kind::Refused,
        R::LabelInvalid | R::EndpointInvalid | R::NoSubscription => Kind::Usage,
        R::UrgentRecipients | R::UrgentLinked => Kind::Usage,
        R::NoSuchTeam | R::TeamMemberInvalid | R::TeamTooLarge | R::WrongDrillCode => Kind::Usage,
        R::NotTeamManager | R::TooManyMutes => Kind::Refused,
        R::PushOff | R::PushHost | R::TooManySubscriptions | R::TooManyUrgent => Kind::Refused,
    }
}

impl From<rustchat_net::tls::KeysError> for Failure {
    fn from(error: rustchat_net::tls::KeysError) -> Self {
        use rustchat_net::tls::KeysError as E;
        let kind = match &error {
            E::Missing(_) | E::Bad { .. } => Kind::Config,
            E::Exists(_) => Kind::Usage,
            E::Io { .. } => Kind::Io,
            E::Failed(_) => Kind::Bug,
        };
        Self::new(kind, error)
    }
}

impl From<crate::config::ConfigError> for Failure {
    fn from(error: crate::config::ConfigError) -> Self {
        Self::new(kind_of(&error), error)
    }
}

/// Several errors, one per line.
impl From<Vec<crate::config::ConfigError>> for Failure {
    fn from(errors: Vec<crate::config::ConfigError>) -> Self {
        let typed = errors.iter().all(|error| kind_of(error) == Kind::Usage);
        let lines: Vec<_> = errors.iter().map(ToString::to_string).collect();
        let kind = if typed { Kind::Usage } else { Kind::Config };
        Self::text(kind, lines.join("\n"))
    }
}

fn kind_of(error: &crate::config::ConfigError) -> Kind {
    use crate::config::{ConfigError, settings::Origin};
    match error {
        ConfigError::Setting { origin: Origin::Flag(_), .. } => Kind::Usage,
        _ => Kind::Config,
    }
}

impl From<StoreError> for Failure {
    fn from(error: StoreError) -> Self {
        let kind = match &error {
            StoreError::Io(_) => Kind::Io,
            StoreError::Corrupt(_) | StoreError::Damaged(_) | StoreError::NewerFormat(_) => {
                Kind::Data
            }
            StoreError::NotOurs(_) => Kind::Config,
            StoreError::Unavailable(_) => Kind::Unavailable,
        };
        Self::new(kind, error)
    }
}

impl From<BackupError> for Failure {
    fn from(error: BackupError) -> Self {
        match error {
            BackupError::Store(StoreError::NotOurs(text)) | BackupError::Refused(text) => {
                Self::text(Kind::Refused, text)
            }
            BackupError::Store(error) => error.into(),
            BackupError::Damaged(_) => Self::new(Kind::Data, error),
            // Decryption and decompression report changed and missing bytes as errors of the read.
            BackupError::Io(why)
                if matches!(why.kind(), ErrorKind::InvalidData | ErrorKind::UnexpectedEof) =>
            {
                BackupError::Damaged(why.to_string()).into()
            }
            BackupError::Io(why) if why.kind() == ErrorKind::StorageFull => {
                Self::new(Kind::Refused, why)
            }
            BackupError::Io(_) => Self::new(Kind::Io, error),
            BackupError::NoQuorum | BackupError::NoHolder(_) => Self::new(Kind::Unavailable, error),
        }
    }
}

impl From<PlanError> for Failure {
    fn from(error: PlanError) -> Self {
        match error {
            PlanError::Store(error) => error.into(),
            PlanError::Damaged(_) | PlanError::NodeId(_) => Self::new(Kind::Data, error),
            _ => Self::new(Kind::Refused, error),
        }
    }
}

impl From<RecoveryError> for Failure {
    fn from(error: RecoveryError) -> Self {
        match error {
            RecoveryError::Store(StoreError::NotOurs(text)) | RecoveryError::Refused(text) => {
                Self::text(Kind::Refused, text)
            }
            RecoveryError::Store(error) => error.into(),
        }
    }
}

impl From<ServeError> for Failure {
    fn from(error: ServeError) -> Self {
        let kind = match &error {
            ServeError::Config(_) => Kind::Config,
            ServeError::Data(_) => Kind::Data,
            ServeError::Disk(_) => Kind::Io,
            ServeError::Listen { .. } | ServeError::Unavailable(_) => Kind::Unavailable,
            ServeError::Failed(_) => Kind::Bug,
        };
        Self::new(kind, error)
    }
}

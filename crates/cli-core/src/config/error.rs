//! The origin of a value, and the errors that name it.

use super::secrets;
use std::fmt;

/// An error in the configuration. It may quote a store's URL that stands in the wrong place.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ConfigError {
    /// An error in a line of a file. The text says what to write instead.
    #[error("{file}:{line}: {}", secrets::hidden_in(.text))]
    Line {
        /// The path, as given.
        file: String,
        /// From 1.
        line: usize,
        text: String,
    },
    #[error("{}: {text}", secrets::hidden_in(.file))]
    File {
        /// The path, as given.
        file: String,
        text: String,
    },
    /// An invalid setting from a flag, a variable or a credential.
    #[error("{origin}: {}", secrets::hidden_in(.text))]
    Setting { origin: Origin, text: String },
    /// This machine is none of the servers in `nodes.conf`, or could be several.
    #[error("{0}")]
    NodeId(String),
    /// No server has an address of this machine, although all host names could be resolved.
    #[error("{0}")]
    Elsewhere(String),
    /// A host name cannot be resolved at present.
    #[error("{0}")]
    Unresolved(String),
    #[error("no home directory: set HOME, or name a directory with {0}")]
    NoHome(&'static str),
}

impl ConfigError {
    /// Whether the error may resolve itself: host names resolve once there is a network. Without
    /// one, a resolver may also report that a name does not exist.
    pub const fn is_temporary(&self) -> bool {
        matches!(self, Self::Unresolved(_))
    }
}

/// The source of a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Origin {
    Flag(String),
    Variable(String),
    Line {
        /// The path, as given.
        file: String,
        /// From 1.
        line: usize,
    },
    /// A credential that systemd passes to the service.
    Credential(String),
    Default,
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Flag(name) => write!(f, "flag {name}"),
            Self::Variable(name) => write!(f, "env {name}"),
            Self::Line { file, line } => write!(f, "{file}:{line}"),
            Self::Credential(name) => write!(f, "credential {name}"),
            Self::Default => write!(f, "default"),
        }
    }
}

impl Origin {
    /// An error about the value from this origin.
    pub fn error(&self, text: impl Into<String>) -> ConfigError {
        let text = text.into();
        match self {
            Self::Line { file, line } => {
                ConfigError::Line { file: file.clone(), line: *line, text }
            }
            other => ConfigError::Setting { origin: other.clone(), text },
        }
    }
}

/// A value and its origin.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Given<T> {
    pub value: T,
    pub origin: Origin,
}

impl<T> Given<T> {
    pub(crate) fn default_of(value: T) -> Self {
        Self { value, origin: Origin::Default }
    }
}

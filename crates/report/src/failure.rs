//! The causes of a failed request for a status.

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    pub cause: FailureCause,
    /// For people.
    pub text: String,
}

/// Why a node does not answer. The codes are stable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FailureCause {
    /// The connection was refused: the process is down.
    Refused,
    /// No answer in time: the machine is down, suspended or disconnected.
    Timeout,
    /// The node closed the connection.
    Closed,
    /// There is no route to the host.
    NoRoute,
    /// The node has no capacity for the request.
    Busy,
    /// The answer is unreadable: another program, or an incompatible version.
    Protocol,
    Other,
}

impl FailureCause {
    pub const ALL: [Self; 7] = [
        Self::Refused,
        Self::Timeout,
        Self::Closed,
        Self::NoRoute,
        Self::Busy,
        Self::Protocol,
        Self::Other,
    ];

    /// Parses a code; unknown ones, from newer versions, become `Other`.
    pub fn of(code: &str) -> Self {
        Self::ALL.into_iter().find(|cause| cause.code() == code).unwrap_or(Self::Other)
    }

    /// The code, as displayed and in JSON.
    pub const fn code(self) -> &'static str {
        match self {
            Self::Refused => "conn_refused",
            Self::Timeout => "timeout",
            Self::Closed => "closed",
            Self::NoRoute => "no_route",
            Self::Busy => "busy",
            Self::Protocol => "protocol",
            Self::Other => "error",
        }
    }
}

//! Push notifications in a server's status. Anybody may ask for that, so it has no endpoint.

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PushStatus {
    /// The server's setting.
    pub is_on: bool,
    /// A pause applies to the whole cluster.
    pub is_paused: bool,
    pub failing: Vec<FailingHost>,
}

/// A push service to which the server's requests fail.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FailingHost {
    pub host: String,
    /// The reason in words, which is only for display.
    pub why: String,
}

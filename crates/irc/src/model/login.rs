//! The progress of a login.

use crate::token::DeviceToken;
use rustchat_chat::ids::DeviceId;

#[derive(Default)]
pub(crate) struct Login {
    /// The device ID to use if the state does not know the user yet.
    pub new_device: DeviceId,
    /// The client has begun with `CAP`, and not sent `CAP END`.
    pub negotiating: bool,
    pub user: Option<UserLine>,
    pub pass: Option<String>,
    /// The SASL response so far.
    pub sasl: Option<String>,
    pub attempt: Option<Attempt>,
    pub refused: u8,
    /// The user's name, once the login has succeeded.
    pub account: Option<String>,
}

impl Login {
    pub(crate) fn new(new_device: DeviceId) -> Self {
        Self { new_device, ..Self::default() }
    }
}

/// The parameters of `USER`.
#[derive(Clone)]
pub(crate) struct UserLine {
    pub username: String,
    pub real_name: String,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Method {
    Sasl,
    Pass,
    Register,
}

pub(crate) struct Attempt {
    pub method: Method,
    pub name: String,
    pub secret: String,
    /// Set if the secret is tried as a token.
    pub token: Option<DeviceToken>,
}

//! Requests and answers about the login policy: who needs a second factor, and how long a new
//! password must be.

use serde::{Deserialize, Serialize};

/// Changes the settings that are given, and keeps the others.
#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct LoginPolicyRequest {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub second_factor: Option<FactorPolicyName>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub min_password_chars: Option<u32>,
}

/// The users of whom the policy requires a second factor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum FactorPolicyName {
    Off,
    Operators,
    All,
}

impl FactorPolicyName {
    pub const fn word(self) -> &'static str {
        match self {
            Self::Off => "off",
            Self::Operators => "operators",
            Self::All => "all",
        }
    }
}

/// The current policy, and the active users who do not meet it.
#[derive(Debug, Deserialize, Serialize)]
pub struct LoginPolicyReport {
    pub second_factor: FactorPolicyName,
    /// 0 if any length is accepted.
    pub min_password_chars: u32,
    /// The users who must have a second factor, and have none.
    pub not_enrolled: Vec<String>,
    /// The operators among them. They cannot run admin commands.
    pub operators_without_factor: Vec<String>,
}

/// The part of the report that `status` shows to administrators.
#[derive(Debug, Deserialize, Serialize)]
pub struct FactorGaps {
    /// The cluster's ID, since this machine's server may belong to another one than the status.
    pub cluster: String,
    pub operators_without_factor: Vec<String>,
}

//! Requests and answers about webhooks and bots.

use super::Entry;
use rustchat_chat::rows::HookLayout;
use serde::{Deserialize, Serialize};

#[derive(Deserialize, Serialize)]
#[serde(tag = "order", rename_all = "snake_case", deny_unknown_fields)]
pub enum HookRequest {
    Add(AddRequest),
    Revoke {
        hook: String,
    },
    /// Returns the layout of a webhook, after changing it if `layout` is set.
    Layout {
        hook: String,
        layout: Option<LayoutName>,
    },
    AddBot {
        name: String,
        token: String,
    },
    BotToken {
        name: String,
        token: String,
    },
}

#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct AddRequest {
    pub room: String,
    pub name: String,
    /// A new device ID.
    pub id: String,
    /// BLAKE3 of the token, in hexadecimal digits.
    pub token_hash: String,
    /// The beginning of the URL, if the server is not to choose it.
    pub base: Option<String>,
    /// The names of those whom a firing alert calls, or `all`. Releases up to 0.3.0 refuse this
    /// field and the next.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub mention: Vec<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub urgent: bool,
}

#[derive(Debug, Deserialize, Serialize)]
pub struct HookAdded {
    /// The beginning of the URL.
    pub base: String,
    /// Advice for senders, in lines. May be empty.
    pub advice: String,
    /// The servers that have an address of their own. Releases up to 0.3.0 send none.
    #[serde(default)]
    pub servers: Vec<ServerBase>,
}

#[derive(Debug, Deserialize, Serialize)]
pub struct ServerBase {
    pub node: String,
    /// The beginning of a URL that leads only to this server.
    pub base: String,
}

#[derive(Debug, Deserialize, Serialize)]
pub struct HookEntry {
    pub id: String,
    pub name: String,
    pub room: Option<String>,
    /// Why the hook cannot post now.
    pub refused: Option<String>,
    pub added_at: String,
    pub last_at: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub calls: Option<Calls>,
    /// Releases up to 0.4.0 send none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub layout: Option<LayoutName>,
}

#[derive(Debug, Deserialize, Serialize)]
pub struct CurrentLayout {
    pub layout: LayoutName,
}

/// A webhook layout, written as the version that introduced it.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
#[serde(try_from = "String", into = "String")]
pub struct LayoutName(pub HookLayout);

impl LayoutName {
    pub const fn as_str(self) -> &'static str {
        match self.0 {
            HookLayout::Json => "0.2",
            HookLayout::List => "0.3",
            HookLayout::Headline => "0.4",
        }
    }

    pub fn parse(name: &str) -> Result<Self, &'static str> {
        let all = [HookLayout::Json, HookLayout::List, HookLayout::Headline].map(Self);
        all.into_iter()
            .find(|layout| layout.as_str() == name)
            .ok_or("the layouts are 0.2, 0.3 and 0.4")
    }
}

impl TryFrom<String> for LayoutName {
    type Error = &'static str;

    fn try_from(name: String) -> Result<Self, Self::Error> {
        Self::parse(&name)
    }
}

impl From<LayoutName> for String {
    fn from(layout: LayoutName) -> Self {
        layout.as_str().to_owned()
    }
}

/// The people that a hook calls while its alert fires.
#[derive(Debug, Deserialize, Serialize)]
pub struct Calls {
    pub mention: Vec<String>,
    /// The hook also names these, but they have left the room or are disabled.
    pub absent: Vec<String>,
    pub urgent: bool,
}

impl Entry for HookEntry {
    const LIST: &'static str = "hooks";
}

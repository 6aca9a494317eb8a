//! Requests and answers about webhooks and bots.

use super::Entry;
use rustchat_chat::rows::HookLayout;
use rustchat_report::paging::UnreachedPerson;
use serde::{Deserialize, Serialize};

/// The largest body that a dry run takes.
pub const TESTED_BYTES: usize = 512 * 1024;

#[derive(Deserialize, Serialize)]
#[serde(tag = "order", rename_all = "snake_case", deny_unknown_fields)]
pub enum HookRequest {
    Add(AddRequest),
    Set(SetRequest),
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
    /// Releases up to 0.4.0 reject this field.
    #[serde(default, skip_serializing_if = "Fields::is_empty")]
    pub fields: Fields,
}

/// Changes a webhook. Whatever is not set stays as it is.
#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct SetRequest {
    pub hook: String,
    pub mention: Option<Vec<String>>,
    pub urgent: Option<bool>,
    #[serde(default)]
    pub fields: Fields,
}

/// The paths of the fields that describe an alert. In a request, an empty value removes a setting.
#[derive(Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub struct Fields {
    pub id: Option<String>,
    pub state: Option<String>,
    pub title: Option<String>,
    /// The values of the state field that end an alert.
    pub resolved: Option<Vec<String>>,
}

impl Fields {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

#[derive(Debug, Deserialize, Serialize)]
pub struct HookChanged {
    pub hook: HookEntry,
}

#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct TestRequest {
    pub hook: String,
    /// In hexadecimal digits.
    pub body: String,
    #[serde(default)]
    pub content_type: String,
}

/// The result of a dry run of a webhook request.
#[derive(Debug, Deserialize, Serialize)]
pub struct TestResult {
    /// Without the line that mentions the recipients.
    pub messages: Vec<String>,
    pub files: Vec<String>,
    pub alerts: Vec<TestedAlert>,
    pub more_alerts: usize,
    pub urgent: bool,
    pub pages: bool,
    /// The number of firing alerts that would end.
    pub resolves: usize,
    /// The users that a new firing alert would mention or page.
    pub recipients: Vec<String>,
    /// The room's owners or moderators who would be paged as a fallback.
    pub owners: Vec<String>,
    pub unreached: Vec<UnreachedPerson>,
    pub warnings: Vec<String>,
}

#[derive(Debug, Deserialize, Serialize)]
pub struct TestedAlert {
    pub firing: bool,
    pub effect: Effect,
    pub id: Option<Found>,
    pub state: Option<Found>,
    pub title: Option<Found>,
    /// The words that tell the alert from others with the same ID.
    pub description: Option<Found>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Effect {
    Pages,
    Resolves,
    AlreadyPaged,
    Mentions,
    None,
}

/// A value, and the part of the request that it comes from.
#[derive(Debug, Deserialize, Serialize)]
pub struct Found {
    pub value: String,
    pub source: String,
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
    #[serde(default, skip_serializing_if = "Fields::is_empty")]
    pub fields: Fields,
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
    /// The first of those whom an alert would not reach. Releases up to 0.4.0 send none.
    #[serde(default)]
    pub unreached: Vec<UnreachedPerson>,
    #[serde(default)]
    pub more_unreached: usize,
}

impl Calls {
    /// Those whom an alert would not reach, with the reasons. Empty if it would reach everybody.
    pub fn unreached_text(&self) -> String {
        if self.unreached.is_empty() {
            return self.absent.join(", ");
        }
        let more = (self.more_unreached > 0).then(|| format!("{} more", self.more_unreached));
        self.unreached.iter().map(ToString::to_string).chain(more).collect::<Vec<_>>().join(", ")
    }
}

impl HookEntry {
    /// Tells an administrator who has just chosen the recipients which of them are unreachable.
    pub fn warning(&self) -> Option<String> {
        let calls = self.calls.as_ref().filter(|calls| !calls.unreached.is_empty())?;
        let verb = if calls.urgent { "page" } else { "notify" };
        Some(format!("at the moment, this hook cannot {verb} {}", calls.unreached_text()))
    }
}

impl Entry for HookEntry {
    const LIST: &'static str = "hooks";
}

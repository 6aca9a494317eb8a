//! The mentions in a message's metadata. The server that receives a message finds them, and apply
//! decides whom they reach.

use crate::name::UserName;
use std::borrow::Cow;
use std::ops::Range;

/// A mention in a text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MentionSpan {
    /// Its bytes, with the `@`.
    pub range: Range<usize>,
    /// The user or team that is meant, if the text does not spell that name out.
    pub name: Option<UserName>,
    pub outcome: MentionOutcome,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum MentionOutcome {
    Notified,
    /// Nobody has this name.
    Unknown,
    /// Several people have this name.
    Ambiguous,
    /// The user is not in the conversation.
    Absent,
    Disabled,
    /// The message has too many mentions, or its sender may not use this one here.
    Ignored,
    /// Only the cluster that owns the room knows whether the user is in it.
    Unverified,
    /// The rest of a full name whose first word was read as another user's login.
    Shadowed,
    /// An edit added the mention, and edits notify nobody.
    AddedInEdit,
}

impl MentionSpan {
    /// The name as the released rule for mentions would find it, without the `@`.
    pub fn login<'a>(&'a self, text: &'a str) -> &'a str {
        self.name.as_ref().map_or_else(|| self.written(text), UserName::as_str)
    }

    /// The name as the sender wrote it, without the `@`.
    pub fn written<'a>(&self, text: &'a str) -> &'a str {
        text.get(self.range.clone()).unwrap_or_default().trim_start_matches(['@', '＠'])
    }
}

/// The text with `@login` in place of each displayed name, so that one rule finds all mentions.
pub(crate) fn with_logins<'a>(text: &'a str, spans: &[MentionSpan]) -> Cow<'a, str> {
    let mut replaced = String::new();
    let mut from = 0;
    for span in spans {
        // Another cluster may have sent any range.
        if let Some(name) = &span.name
            && span.outcome != MentionOutcome::Shadowed
            && let Some(before) = text.get(from..span.range.start)
            && text.get(span.range.clone()).is_some()
        {
            replaced.extend([before, " @", name.as_str(), " "]);
            from = span.range.end;
        }
    }
    if replaced.is_empty() { Cow::Borrowed(text) } else { Cow::Owned(replaced + &text[from..]) }
}

/// A name in a message that notified nobody.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Unnotified {
    pub outcome: MentionOutcome,
    pub name: String,
    /// The sender may invite this user.
    pub can_invite: bool,
}

impl Unnotified {
    /// Tells the sender what happened, and what to do. `place` names the conversation.
    pub fn sentence(&self, place: &str) -> String {
        let name = &self.name;
        match self.outcome {
            MentionOutcome::Notified => format!("{name} was notified."),
            MentionOutcome::Unknown => format!("Nobody is called @{name}, so nobody was notified."),
            MentionOutcome::Ambiguous => format!(
                "Several people are called {name}, so nobody was notified. Use the login or the \
                 full name."
            ),
            MentionOutcome::Absent => format!("{name} is not in {place} and was not notified."),
            MentionOutcome::Disabled => format!("The account of {name} is disabled."),
            MentionOutcome::Ignored => {
                format!("{name} was not notified, because the message mentions too many people.")
            }
            MentionOutcome::Unverified => {
                format!("{name} is notified only if they are in {place}.")
            }
            MentionOutcome::Shadowed => format!(
                "{name} was not notified, because a name in lower case is read as a login. Use \
                 their login, or write the full name with its capitals."
            ),
            MentionOutcome::AddedInEdit => {
                format!("An edit notifies nobody. To notify {name}, send a new message.")
            }
        }
    }
}

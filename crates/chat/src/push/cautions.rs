//! Tells a webhook's recipients when paging rests on a guess. The response warns the sender too, but
//! monitoring systems ignore that.

use crate::ids::MessageId;
use crate::messages::Body;
use crate::push::urgent::HookCalls;
use crate::state::State;

/// A message that follows a request's own. If several apply, the greatest is posted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Caution {
    StillPaging,
    Unlisted,
    GuessedRecovery,
}

impl Caution {
    /// Apply writes these texts, so they can change only with the format of the state.
    pub const fn text(self) -> &'static str {
        match self {
            Self::StillPaging => {
                "This recovery may not cover every alert of its group, so paging continues until \
                 you acknowledge."
            }
            Self::Unlisted => {
                "This notification does not list all of its alerts, and did not page. Check at its \
                 source whether one of them is new."
            }
            Self::GuessedRecovery => {
                "This recovery stopped paging for an alert with the same title, but with another ID \
                 or description. Check that the alert has ended."
            }
        }
    }
}

impl State {
    /// A caution replies to its request instead of quoting it, so it keeps no text of a deleted alert.
    pub(super) fn caution_body(
        &self,
        caution: Caution,
        calls: &HookCalls,
        request: MessageId,
    ) -> Body {
        let mentions = match caution {
            Caution::StillPaging => String::new(),
            Caution::Unlisted | Caution::GuessedRecovery => self.mention_line(calls),
        };
        let text = format!("{mentions}\n[rustchat] {}", caution.text());
        Body::reply(text.trim_start(), request)
    }
}

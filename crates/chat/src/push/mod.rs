//! Push notifications and paging.
//!
//! Everyone whom an urgent message addresses is paged until they act on that message, or it ends.
//! Anyone who cannot be paged is named. Load merges pages, and never drops one. `paging` and
//! `hook_alerts` start paging, `rounds` continues it, and `responses` ends it.
//!
//! [`State::due`] derives from the read markers and a subscription's progress what is still to be
//! sent, so any server can send it.
//!
//! [`State::due`]: crate::state::State::due

pub(crate) mod alert;
mod alert_details;
mod alert_plan;
mod audience;
mod availability;
mod cautions;
mod command;
mod drills;
mod due;
mod format_7;
mod hook_alerts;
pub(crate) mod index;
mod keys;
mod merges;
mod occasion;
mod outcomes;
mod paging;
mod records;
mod recoveries;
mod responses;
mod rounds;
mod subscription;
mod subscriptions;
mod team;
mod teams;
mod unlisted;
mod unreached;
pub(crate) mod urgency;
mod urgent;

pub use alert::{
    Alert, AlertFields, AlertKey, AlertReport, Caution, FiringAlert, Omitted, Tally, Unlisted,
    UnlistedKind,
};
pub use alert_details::{AlertDetails, Severity};
pub use alert_plan::AlertPlan;
pub use audience::{Coverage, HookAudience};
pub use command::{Drill, PushCommand, Report, Status};
pub use due::Due;
pub use occasion::{Occasion, QueuedKind, QueuedPush};
pub(crate) use responses::Responder;
pub use subscription::{ClusterPush, Endpoint, PushKey, PushKind, Pushed, Secret, Subscription};
pub use team::{ChangeTeam, Team, TeamAction, Teams};
pub use unreached::{Cause, PagingWarning, Unreached};
pub use urgency::Urgency;
pub(crate) use urgent::Paging;
pub use urgent::{DrillResult, HookCalls, Reach, Recipient, Unpaged, Urgent};

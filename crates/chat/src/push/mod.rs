//! Push notifications and urgent messages. There is no queue: [`State::due`] derives from the read
//! markers and a subscription's progress what is still to be sent, so any server can send it.
//!
//! [`State::due`]: crate::state::State::due

mod alert;
mod calls;
mod command;
mod drills;
mod due;
pub(crate) mod index;
mod rounds;
mod subscription;
mod subscriptions;
mod urgent;

pub use alert::{Alert, AlertFields, AlertReport};
pub use command::{Drill, Occasion, PushCommand, Report, Status};
pub use due::Due;
pub use subscription::{ClusterPush, Endpoint, PushKind, Pushed, Secret, Subscription};
pub(crate) use urgent::Paging;
pub use urgent::{DrillResult, HookCalls, Reach, Recipient, Unpaged, Urgency, Urgent};

//! Posts notifications to push services: by Web Push (RFC 8030, 8291 and 8292), or to ntfy. Start
//! at [`web_request`] and [`post`].

mod answer;
mod encryption;
mod quota;
mod reason;
mod request;
mod settings;
#[cfg(test)]
mod tests;
mod vapid;

pub use answer::{Answer, Failure, Reply, post, probe};
pub use encryption::{PAYLOAD_BYTES, encrypt};
pub use quota::{Quota, ntfy_quota};
pub use request::{NtfyButton, NtfyMessage, is_usable, ntfy_request, web_request};
pub use settings::{Contact, Host, Hosts, SettingError};
pub use vapid::Vapid;

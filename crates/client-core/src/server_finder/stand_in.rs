//! Describes a cluster that answers in place of the one that the client knows.

use rustchat_chat::ids::ClusterId;
use rustchat_chat::text::printable;
use std::fmt;

/// A cluster that answers in place of the one that the client knows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StandIn {
    /// Name of the known cluster.
    pub known: String,
    /// ID of the known cluster.
    pub known_id: ClusterId,
    /// ID of the answering cluster.
    pub cluster: ClusterId,
    /// Name of the answering cluster.
    pub name: String,
    /// When the cluster was restored from a backup, in milliseconds of UNIX time; `None` if it was
    /// not.
    pub restored_ms: Option<u64>,
    /// The cluster is a temporary copy for looking into a backup.
    pub copy: bool,
}

impl StandIn {
    /// Describes the answering cluster for people.
    pub fn describe(&self) -> String {
        let name = printable(&self.name);
        let date = self.restored_ms.map(|ms| {
            let at = jiff::Timestamp::from_millisecond(i64::try_from(ms).unwrap_or(i64::MAX));
            let at = at.unwrap_or_default().to_zoned(jiff::tz::TimeZone::system());
            at.strftime("%Y-%m-%d %H:%M").to_string()
        });
        match date {
            Some(date) if self.copy => {
                format!("a copy, restored from a backup on {date}, answers as {name}")
            }
            Some(date) => format!("a cluster restored from a backup on {date} answers as {name}"),
            None if self.name == self.known => format!("a new cluster answers as {name}"),
            None => format!("another cluster, {name}, answers in its place"),
        }
    }
}

impl fmt::Display for StandIn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let known = printable(&self.known);
        let other = self.describe();
        write!(
            f,
            "{known} does not answer, still trying; {other} (to use it: --cluster {})",
            self.cluster
        )
    }
}

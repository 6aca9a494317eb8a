//! The result of `rustchat verify`, as JSON and as text.

use crate::columns::{Column, lay_out};
use rustchat_chat::ids::LogIndex;
use serde::{Deserialize, Serialize};
use std::fmt;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Agreement {
    Equal,
    Diverged,
    /// The servers that answered are equal, but some did not answer.
    Incomplete,
}

#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Verification {
    pub schema: u32,
    pub verdict: Agreement,
    /// The log index at which the servers were compared.
    pub index: LogIndex,
    pub nodes: Vec<NodeResult>,
    /// Ranges of log indexes that were not compared, because their messages were being removed.
    pub skipped: Vec<(LogIndex, LogIndex)>,
    /// Some messages differ, and no majority of their holders agrees: any copy may be the good one.
    #[serde(default, rename = "tie")]
    pub has_tie: bool,
}

#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub struct NodeResult {
    pub id: String,
    /// The rolling hash at the index, in hexadecimal.
    pub hash: Option<String>,
    /// Stored rows that were compared.
    pub rows: u64,
    /// The parts in which no majority agrees with this server.
    pub differs: Vec<String>,
    /// Why this server was not compared to the end.
    pub error: Option<String>,
}

impl Verification {
    pub fn new(
        index: LogIndex,
        nodes: Vec<NodeResult>,
        skipped: Vec<(LogIndex, LogIndex)>,
    ) -> Self {
        let verdict = if nodes.iter().any(|node| !node.differs.is_empty()) {
            Agreement::Diverged
        } else if nodes.iter().any(|node| node.error.is_some()) {
            Agreement::Incomplete
        } else {
            Agreement::Equal
        };
        Self { schema: 1, verdict, index, nodes, skipped, has_tie: false }
    }
}

impl fmt::Display for Verification {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let columns = [
            Column::left("ID", 5),
            Column::left("HASH", 14),
            Column::right("ROWS", 10).gap(2),
            Column::fit("RESULT"),
        ];
        let rows = self.nodes.iter().map(|node| {
            let result = match (&node.error, node.differs.as_slice()) {
                (None, []) => "equal".to_owned(),
                (Some(why), []) => format!("not compared: {why}"),
                (_, parts) => format!("differs: {}", parts.join(", ")),
            };
            let hash = node.hash.as_deref().unwrap_or("-");
            [format!("n{}", node.id), format!("{hash:.12}"), node.rows.to_string(), result]
        });
        writeln!(f, "{}", lay_out(columns, rows).join("\n"))?;
        for (from, to) in &self.skipped {
            writeln!(f, "left out: messages of log entries {from} to {to} are being removed")?;
        }
        let index = self.index;
        let all = self.nodes.len();
        let good = self.nodes.iter().filter(|n| n.error.is_none() && n.differs.is_empty()).count();
        let same = format!("{good} of {all} servers have the same data at log index {index}");
        match self.verdict {
            Agreement::Equal if all == 1 => {
                write!(f, "equal: one server, read up to log index {index}")
            }
            Agreement::Equal => write!(f, "equal: {same}"),
            Agreement::Incomplete => write!(f, "incomplete: {same}"),
            Agreement::Diverged if 2 * good > all && !self.has_tie => {
                write!(
                    f,
                    "diverged: {same}; replace the data of the others (docs/admin/damaged-data.md)"
                )
            }
            Agreement::Diverged => write!(
                f,
                "diverged: no majority has the same data at log index {index}; back up each \
                 server, and compare `rustchat store check --dump`"
            ),
        }
    }
}

//! The form of every job's report: a JSON object, a text, and a verdict.

use crate::verdict::Verdict;
use rustchat_client_core::Finding;
use rustchat_wire::message::Status;
use serde::Serialize;
use std::fmt;

/// The JSON object has its keys in the order of these fields.
#[derive(Clone, Debug, Serialize)]
pub struct Report<F, D = ()> {
    /// `rustchat`, unless the figures are those of a server that it is compared with.
    pub(crate) system: &'static str,
    job: &'static str,
    #[serde(flatten)]
    pub(crate) figures: F,
    /// `None` without bounds.
    pub verdict: Option<Verdict>,
    /// Further keys of a job that shares its figures with others.
    #[serde(flatten)]
    pub(crate) details: D,
    #[serde(skip)]
    pub text: String,
}

impl<F> Report<F> {
    /// The first line is the title. The others are indented, and followed by the verdict.
    pub(crate) fn new(
        job: &'static str,
        figures: F,
        lines: &[String],
        verdict: Option<Verdict>,
    ) -> Self {
        let mut lines = lines.to_vec();
        lines.extend(verdict.as_ref().map(Verdict::text));
        let text = format!("{job}: {}", lines.join("\n").replace('\n', "\n  "));
        Self { system: "rustchat", job, figures, verdict, details: (), text }
    }

    pub(crate) fn with<D>(self, details: D) -> Report<F, D> {
        let Self { system, job, figures, verdict, text, .. } = self;
        Report { system, job, figures, verdict, details, text }
    }
}

/// The servers that a job has measured.
#[derive(Clone, Debug, Serialize)]
pub struct Setup {
    pub servers: usize,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub store: Option<String>,
    pub tls: bool,
}

impl Setup {
    pub(crate) fn of(finding: &Finding) -> Self {
        Self { servers: finding.servers.len(), store: None, tls: !finding.security.plain }
    }

    /// Counts only the servers that have answered, and names their store.
    pub(crate) fn answering(finding: &Finding, statuses: &[Status]) -> Self {
        let store = statuses.first().map(|status| status.store.clone()).unwrap_or_default();
        Self { servers: statuses.len(), store: Some(store), ..Self::of(finding) }
    }
}

impl fmt::Display for Setup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let store = self.store.as_ref().map(|store| format!("{store}, ")).unwrap_or_default();
        write!(f, "{} servers ({store}{})", self.servers, secured(self.tls))
    }
}

pub(super) const fn secured(tls: bool) -> &'static str {
    if tls { "TLS" } else { "no TLS" }
}

//! The state of the dashboard: the cluster, and how it is shown.

use super::cluster::ClusterView;
use super::settings::ViewSettings;

/// Progress of the player.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Replay {
    /// Number of rounds played.
    pub at: usize,
    /// Number of rounds in the recording.
    pub of: usize,
    pub paused: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dashboard {
    pub(super) state: ClusterView,
    /// The state when the screen was frozen.
    pub(super) frozen: Option<Box<ClusterView>>,
    pub(super) settings: ViewSettings,
    /// Whether changes to the cluster are allowed.
    pub(super) admin: bool,
    /// Whether the answers are recorded.
    pub(super) recording: bool,
    /// Only while a recording is played.
    pub(super) replay: Option<Replay>,
}

impl Dashboard {
    pub(crate) fn new(addresses: Vec<String>, now_ms: u64) -> Self {
        Self {
            state: ClusterView::new(addresses, now_ms),
            frozen: None,
            settings: ViewSettings::default(),
            admin: false,
            recording: false,
            replay: None,
        }
    }

    /// The state that is shown: the frozen one, if any.
    pub(crate) fn shown(&self) -> &ClusterView {
        self.frozen.as_deref().unwrap_or(&self.state)
    }
}

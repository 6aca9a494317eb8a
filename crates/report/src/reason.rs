//! The codes that say why a node or a cluster is not healthy, with a text for people. `status`,
//! `dash`, the probes and alerts all use this closed list.

use rustchat_wire::status::Status;

/// A reason, sorted by urgency, the most urgent first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Reason {
    /// Two nodes lead in the same term, which is a bug.
    SplitView,
    /// Two nodes have different states at the same log index.
    Diverged,
    /// The node has stopped at a committed log entry that it cannot apply.
    PoisonEntry,
    /// The node waits for the other servers of a new cluster.
    NotCreated,
    /// Fewer voters are up than a majority.
    NoQuorum,
    /// Commands wait on the node, and it has applied nothing for several seconds.
    CommitsStalled,
    /// There is no leader.
    NoLeader,
    /// All holders of a part of the history are down.
    HistoryUnreachable,
    /// The running holders of a part of the history have not caught up.
    HistoryBehind,
    /// A voter does not answer, and no other node hears from it.
    VoterDown,
    /// The node is down, and has not joined the cluster since that was restored.
    NotJoined,
    /// The node belongs to another cluster than the others.
    ClusterMismatch,
    /// The node belongs to another generation of the cluster.
    GenerationMismatch,
    /// The node answers but is not a member.
    Stray,
    /// The node's database does not answer.
    StorageUnavailable,
    /// The node's data disk is full.
    DiskFull,
    /// The node cannot read a part of its history.
    HistoryDamaged,
    /// The node has the only live copy of a part of the history that should have more.
    LastCopy,
    /// A part of the history has fewer live copies than needed.
    CopiesMissing,
    /// The node's data disk is nearly full.
    DiskLow,
    /// The node's data disk takes long to sync.
    SlowDisk,
    /// Commands wait long on the node until they are committed and applied.
    SlowCommits,
    /// The node is connected to some of the other nodes, but not to all.
    PartialPartition,
    /// The node lacks entries that the leader has committed.
    Lagging,
    /// The node has committed entries that it has not applied.
    ApplyBacklog,
    /// A voter does not answer the caller, but another node hears from it.
    UnreachableFromHere,
    /// Clients cannot use the node's page, webhooks or IRC.
    GatewayUnusable,
    /// The node is ordering the first certificate for them.
    CertificatePending,
    /// Another cluster's history contradicts what was imported from it before, so the link is
    /// stopped.
    LinkStopped,
    /// A trusted cluster cannot be reached.
    LinkDown,
    /// This cluster or a linked one has recently turned down a direct message of the other.
    LinkTurnedDown,
    /// An urgent webhook can page none of its recipients.
    HookPagesNobody,
    /// Push is on, but an administrator or a restore has paused it.
    PushPaused,
    /// The node's requests to a push service fail.
    PushFailing,
    /// The command that copies the node's nightly backup elsewhere has failed.
    BackupCopyFailed,
    /// The node's nightly backup job has no keys, although earlier backups were encrypted.
    BackupRecipientsMissing,
    /// The leader changes often.
    Flapping,
    /// The node's certificate expires soon, or has expired.
    CertExpiring,
    /// The same for a certificate of its gateways.
    TlsCertExpiring,
    /// The node cannot load the files of either certificate, and still uses the old one.
    TlsRenewalFailed,
    /// The node's last order of such a certificate has failed, and the earlier one is still valid.
    OrderFailed,
    /// The node's clock differs from those of the others.
    ClockSkew,
    /// The time of the last message is ahead of the nodes' clocks.
    LogAhead,
    /// The node has refused its changed configuration, and runs with the earlier one.
    ReloadFailed,
    /// The node runs another version of the program.
    VersionSkew,
    /// The node does not vote yet.
    Learner,
    /// The node was drained: it accepts no new clients.
    Draining,
    /// The node's settings say nothing of a gateway that the others have.
    GatewayMissing,
    /// The node has push off, unlike another one.
    PushMissing,
}

impl Reason {
    #[cfg(test)]
    pub const ALL: [Self; 49] = [
        Self::SplitView,
        Self::Diverged,
        Self::PoisonEntry,
        Self::NotCreated,
        Self::NoQuorum,
        Self::CommitsStalled,
        Self::NoLeader,
        Self::HistoryUnreachable,
        Self::HistoryBehind,
        Self::VoterDown,
        Self::NotJoined,
        Self::ClusterMismatch,
        Self::GenerationMismatch,
        Self::Stray,
        Self::StorageUnavailable,
        Self::DiskFull,
        Self::HistoryDamaged,
        Self::LastCopy,
        Self::CopiesMissing,
        Self::DiskLow,
        Self::SlowDisk,
        Self::SlowCommits,
        Self::PartialPartition,
        Self::Lagging,
        Self::ApplyBacklog,
        Self::UnreachableFromHere,
        Self::GatewayUnusable,
        Self::CertificatePending,
        Self::LinkStopped,
        Self::LinkDown,
        Self::LinkTurnedDown,
        Self::HookPagesNobody,
        Self::PushPaused,
        Self::PushFailing,
        Self::BackupCopyFailed,
        Self::BackupRecipientsMissing,
        Self::Flapping,
        Self::CertExpiring,
        Self::TlsCertExpiring,
        Self::TlsRenewalFailed,
        Self::OrderFailed,
        Self::ClockSkew,
        Self::LogAhead,
        Self::ReloadFailed,
        Self::VersionSkew,
        Self::Learner,
        Self::Draining,
        Self::GatewayMissing,
        Self::PushMissing,
    ];

    pub fn is_reported_by(self, status: &Status) -> bool {
        status.reasons.iter().any(|code| code == self.code())
    }

    /// The code, which never changes.
    pub const fn code(self) -> &'static str {
        match self {
            Self::SplitView => "split_view",
            Self::Diverged => "diverged",
            Self::PoisonEntry => "poison_entry",
            Self::NotCreated => "not_created",
            Self::NoQuorum => "no_quorum",
            Self::CommitsStalled => "commits_stalled",
            Self::NoLeader => "no_leader",
            Self::HistoryUnreachable => "history_unreachable",
            Self::HistoryBehind => "history_behind",
            Self::VoterDown => "voter_down",
            Self::NotJoined => "not_joined",
            Self::ClusterMismatch => "cluster_mismatch",
            Self::GenerationMismatch => "generation_mismatch",
            Self::Stray => "stray",
            Self::StorageUnavailable => "storage_unavailable",
            Self::DiskFull => "disk_full",
            Self::HistoryDamaged => "history_damaged",
            Self::LastCopy => "last_copy",
            Self::CopiesMissing => "copies_missing",
            Self::DiskLow => "disk_low",
            Self::SlowDisk => "slow_disk",
            Self::SlowCommits => "slow_commits",
            Self::PartialPartition => "partial_partition",
            Self::Lagging => "lagging",
            Self::ApplyBacklog => "apply_backlog",
            Self::UnreachableFromHere => "unreachable_from_here",
            Self::GatewayUnusable => "gateway_unusable",
            Self::CertificatePending => "certificate_pending",
            Self::LinkStopped => "link_stopped",
            Self::LinkDown => "link_down",
            Self::LinkTurnedDown => "link_turned_down",
            Self::HookPagesNobody => "hook_pages_nobody",
            Self::PushPaused => "push_paused",
            Self::PushFailing => "push_failing",
            Self::BackupCopyFailed => "backup_copy_failed",
            Self::BackupRecipientsMissing => "backup_recipients_missing",
            Self::Flapping => "flapping",
            Self::CertExpiring => "cert_expiring",
            Self::TlsCertExpiring => "tls_cert_expiring",
            Self::TlsRenewalFailed => "tls_renewal_failed",
            Self::OrderFailed => "order_failed",
            Self::ClockSkew => "clock_skew",
            Self::LogAhead => "log_ahead",
            Self::ReloadFailed => "reload_failed",
            Self::VersionSkew => "version_skew",
            Self::Learner => "learner",
            Self::Draining => "draining",
            Self::GatewayMissing => "gateway_missing",
            Self::PushMissing => "push_missing",
        }
    }

    /// The meaning, and what to do about it.
    pub const fn advice(self) -> &'static str {
        match self {
            Self::SplitView => "two servers lead in one term: stop one and report this bug",
            Self::Diverged => "two servers differ at one log index: run `rustchat verify`",
            Self::PoisonEntry => {
                "it cannot apply a log entry: see its log, and docs/admin/damaged-data.md"
            }
            Self::NotCreated => "start the other servers of the new cluster",
            Self::NoQuorum => "new messages wait: start the missing servers or their databases",
            Self::CommitsStalled => "its messages are not committed: check the disks and network",
            Self::NoLeader => "new messages wait until a leader is elected",
            Self::HistoryUnreachable => {
                "some history cannot be read: start or reconnect its holders"
            }
            Self::HistoryBehind => "some history cannot be read until its holder has caught up",
            Self::VoterDown => "start it, or find out why it cannot be reached",
            Self::NotJoined => {
                "the cluster was restored: run `rustchat serve --rejoin` on each server that is \
                 down, or delete it from nodes.conf"
            }
            Self::ClusterMismatch => "compare cluster_id in nodes.conf and the data directories",
            Self::GenerationMismatch => "it missed a recovery: start it with --rejoin",
            Self::Stray => "it is not a member: add it with `member add`, or stop it",
            Self::StorageUnavailable => "check its database; the server then continues by itself",
            Self::DiskFull => {
                "free space on its data disk, or delete files: messages may have to wait"
            }
            Self::HistoryDamaged => "keep its data: its note says if the repair needs anything",
            Self::LastCopy => "it has the last live copy of some history: keep it running",
            Self::CopiesMissing => "stop no further server until the history has all its copies",
            Self::DiskLow => "its data disk is nearly full: free space, or delete files",
            Self::SlowDisk => "its data disk syncs slowly: move leadership off it",
            Self::SlowCommits => "messages are delayed: check the disks and the leader's network",
            Self::PartialPartition => "it cannot reach a server that is running: check the network",
            Self::Lagging => "it is catching up, or too slow",
            Self::ApplyBacklog => "it applies entries more slowly than they are committed",
            Self::UnreachableFromHere => "it is running: check the network from this machine to it",
            Self::GatewayUnusable => "correct its certificate: see `rustchat config check` there",
            Self::CertificatePending => "it is ordering its certificate: wait a minute",
            Self::LinkStopped => "`link list` says why; then `link trust` or `link resume`",
            Self::LinkDown => "another cluster cannot be reached: `link list` says why",
            Self::LinkTurnedDown => "messages between clusters were turned down: see `link list`",
            Self::HookPagesNobody => "an urgent webhook pages nobody: see `rustchat push status`",
            Self::PushPaused => "no phone is called until you run `rustchat push resume`",
            Self::PushFailing => "a push service fails: see `rustchat push status`",
            Self::BackupCopyFailed => "its last backup was not copied: check backup_copy",
            Self::BackupRecipientsMissing => {
                "its nightly backups have no keys: set backup_recipients"
            }
            Self::Flapping => "the leader changes often: check disks and network",
            Self::CertExpiring => "renew its key: `keys renew ID`",
            Self::TlsCertExpiring => {
                "renew the files in tls_cert and tls_key, or see why acme fails"
            }
            Self::TlsRenewalFailed => "correct its certificate's files before it restarts",
            Self::OrderFailed => "it gets no new certificate: correct the cause, and reload it",
            Self::ClockSkew => "set its clock",
            Self::LogAhead => {
                "a clock was ahead: new messages keep its time until other clocks reach it"
            }
            Self::ReloadFailed => "correct what `rustchat config check` finds there, and reload",
            Self::VersionSkew => "an upgrade is not finished",
            Self::Learner => "it votes once it has caught up and was promoted",
            Self::Draining => "it was drained: `undrain` returns it to service",
            Self::GatewayMissing => {
                "give that setting an address or \"off\", and restart the server"
            }
            Self::PushMissing => "set push = true on every server, and restart it",
        }
    }
}

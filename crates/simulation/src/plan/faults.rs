//! The faults that a plan chooses among, with their usual weights.

choices! {
    Fault {
        Stop,
        Kill,
        PowerOff,
        /// A server is away while much happens.
        Absence,
        /// Each server stops in turn, as for an upgrade.
        RollingRestart,
        PowerOffAll,
        KillLaptop,
        /// Of any two groups of machines, in one or both directions.
        Partition,
        CutOnePair,
        Delay,
        SlowDisk,
        /// The syncs of one server never return.
        HungDisk,
        /// All disks are equally slow, and the leader crashes.
        SlowDisks,
        SlowPreferredDisk,
        /// A device pipes a large log through slow network links.
        Flood,
        FullDisk,
        FailingDisk,
        LoseDisk,
        WrongClock,
        Capacity,
        Copies,
        Transfer,
        Drain,
        AddServer,
        RemoveServer,
        /// Adds a server and removes another.
        ReplaceServer,
        /// Replaces each server in turn.
        Migration,
        Backup,
        Restore,
        Recover,
        /// Only one server is left, and may restart.
        Outage,
        /// For long, neither the users nor some of the servers reach a server.
        Isolation,
        /// All lose power, and the last one runs alone before and after.
        Blackout,
        /// A follower's line has little bandwidth.
        SlowLine,
        /// A server catches up over a line that keeps failing.
        InterruptedSnapshot,
        /// The leader's line has little bandwidth.
        SlowLeader,
        /// Another program fills a disk to its end.
        LastByte,
        /// Other programs fill disks into their reserve, until users have deleted their files.
        CrowdedDisks,
        /// A stored row cannot be read any more.
        Damage,
        /// A holder is away, while the servers without history restart in turn.
        RestartsWithoutHolder,
        /// A holder is away, while the other servers are replaced.
        MigrationWithoutHolder,
        PushOutage,
        /// For a while, some servers cannot reach the push service.
        PushLines,
        /// The leader cannot reach the push service, until all pushes have arrived.
        OfflineLeader,
        /// One server loses many of its packets.
        PacketLoss,
    }
}

impl Fault {
    pub(crate) const fn weight(self) -> u32 {
        match self {
            Self::PowerOffAll
            | Self::Outage
            | Self::HungDisk
            | Self::Restore
            | Self::Recover
            | Self::AddServer
            | Self::Migration
            | Self::RemoveServer => 1,
            Self::Kill | Self::Stop | Self::Partition | Self::Capacity => 4,
            // Only the seeds of their areas have these.
            Self::Isolation
            | Self::Blackout
            | Self::SlowDisks
            | Self::SlowPreferredDisk
            | Self::Flood
            | Self::PacketLoss
            | Self::SlowLine
            | Self::InterruptedSnapshot
            | Self::SlowLeader
            | Self::LastByte
            | Self::CrowdedDisks
            | Self::Damage
            | Self::RestartsWithoutHolder
            | Self::MigrationWithoutHolder
            | Self::PushOutage
            | Self::PushLines
            | Self::OfflineLeader => 0,
            _ => 2,
        }
    }

    /// Several of these at once would mostly leave no majority. A second restore would excuse what
    /// has gone wrong after the first.
    pub(crate) const fn is_long(self) -> bool {
        matches!(
            self,
            Self::Absence | Self::HungDisk | Self::RollingRestart | Self::Migration | Self::Restore
        )
    }
}

choices! {
    Nuisance {
        ResetConnection,
        /// To one follower, the leader's port seems closed.
        ClosedPort,
        OneWayCut,
        RestartFollower,
        /// Jitter and loss between all servers, until the round ends.
        BadNetwork,
        KillLeader,
    }
}

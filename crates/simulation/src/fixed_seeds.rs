//! The seeds of `tests/all`. Each is a test, and CI always runs those whose names begin with `core`.
//!
//! A seed's number only chooses its settings. Its faults and features are required: the run adds
//! rounds until all of them have occurred, so its coverage survives changes in timing.

use crate::plan::Fault::{self, *};
use crate::plan::features::Feature::{self, *};

pub(crate) struct FixedSeed {
    pub name: &'static str,
    pub area: &'static str,
    pub seed: u64,
    pub features: &'static [Feature],
    pub faults: &'static [Fault],
    /// Required in addition to the events of its features and faults.
    pub events: &'static [&'static str],
    /// Runs twice, and both traces must be equal.
    pub is_repeated: bool,
}

pub(crate) const FIXED_SEEDS: &[FixedSeed] = &[
    seed("core_crashes", "general", 121).features(&[Chat, Irc]).faults(&[
        Stop,
        Kill,
        PowerOff,
        PowerOffAll,
        KillLaptop,
        RollingRestart,
    ]),
    seed("core_repeats_exactly", "general", 61)
        .features(&[Federation, Files, Irc, Push, PasswordLinks])
        .faults(&[Partition, Kill])
        .repeated(),
    seed("core_network_and_disks", "general", 90).features(&[Administration, Webhooks]).faults(&[
        CutOnePair,
        Delay,
        SlowDisk,
        FullDisk,
        FailingDisk,
        WrongClock,
    ]),
    seed("core_sharded_storage", "storage", 3)
        .features(&[Sharding])
        .faults(&[Absence, Capacity, Copies]),
    seed("core_linked_restores", "linked-restores", 1)
        .features(&[Federation, PasswordLinks])
        .faults(&[Restore, Backup]),
    seed("core_three_clusters", "three-clusters", 28)
        .features(&[Federation, Files, Push])
        .faults(&[FullDisk]),
    seed("core_elections", "elections", 22),
    seed("core_push_outages", "push-outages", 13)
        .features(&[Push])
        .faults(&[PushOutage, PushLines]),
    seed("core_alert_storms", "alert-storms", 1).faults(&[Kill]).events(&[
        "alerts:Storm",
        "alerts:Growth",
        "alerts:PartialRecovery",
        "alerts:Flapping",
        "alerts:Handover",
        "admin:SetTeam",
        "push:Merged",
        "push:Take",
        "drill:Confirmed",
    ]),
    seed("core_crowded_disks", "crowded-disks", 1).features(&[Push]).faults(&[CrowdedDisks]),
    seed("core_damage", "damage", 12).features(&[Files]).faults(&[Damage]),
    seed("core_isolation", "lasting-faults", 10).features(&[PasswordLinks]).faults(&[Isolation]),
    seed("core_membership_changes", "general", 150).faults(&[
        AddServer,
        RemoveServer,
        ReplaceServer,
        Drain,
        Transfer,
    ]),
    seed("core_hung_disk", "gray-failures", 1).features(&[Irc, Push, Webhooks]).faults(&[HungDisk]),
    seed("core_slow_disks", "slow-disks", 1).faults(&[SlowDisks]),
    seed("slow_preferred_leader", "slow-preferred-leader", 1).faults(&[SlowPreferredDisk]),
    seed("core_flood", "floods", 1).faults(&[Flood]),
    seed("core_lossy_server", "lossy-server", 62).faults(&[PacketLoss]),
    // Its move rate lets a removal finish within a round.
    seed("migration", "general", 81).features(&[Files]).faults(&[Migration]),
    seed("lost_disk", "general", 102).features(&[Push]).faults(&[LoseDisk]),
    seed("core_recovery", "general", 923).features(&[PasswordLinks]).faults(&[Recover, Outage]),
    seed("core_second_factor", "general", 121)
        .features(&[SecondFactor])
        .faults(&[Kill, Partition, WrongClock])
        .events(&[
            "second-factor:Enrolled",
            "second-factor:EnrolledAtLogin",
            "second-factor:CodeNeeded",
            "second-factor:WrongCode",
            "second-factor:CodeUsed",
            "second-factor:CodeDelayed",
            "second-factor:Retried",
            "second-factor:Known",
            "second-factor:Reset",
        ]),
    seed("second_factor_restores", "general", 923)
        .features(&[SecondFactor])
        .faults(&[Restore, Recover]),
    seed("elections_of_five", "elections", 10),
    seed("closed_port_after_a_cut", "elections", 11219),
    seed("flapping_follower_link", "lossy-server", 11098).faults(&[PacketLoss]),
    seed("lossy_network", "lossy-network", 23),
    seed("lossy_uploads", "lossy-uploads", 10).features(&[Files]),
    seed("offline_leader", "offline-leader", 10).features(&[Push]).faults(&[OfflineLeader]),
    seed("push_restores", "push-restores", 11).features(&[Push]).faults(&[Restore]),
    seed("core_power_cuts", "power-cuts", 1).faults(&[Blackout]).events(&["ReadOnlyLogin"]),
    seed("core_slow_follower", "slow-follower", 1).features(&[Irc, Push]).faults(&[SlowLine]),
    seed("slow_leader", "slow-leader", 1).faults(&[SlowLeader]),
    seed("slow_replica", "slow-replica", 1).features(&[Sharding]).faults(&[SlowLine]),
    seed("core_interrupted_snapshots", "interrupted-snapshots", 12).faults(&[InterruptedSnapshot]),
    seed("migration_without_replica", "migration-without-replica", 10)
        .faults(&[MigrationWithoutHolder]),
    seed("restarts_without_replica", "restarts-without-replica", 1)
        .faults(&[RestartsWithoutHolder]),
    seed("regions", "regions", 103).features(&[Files]).faults(&[Partition]),
    seed("sharded_regions", "sharded-regions", 17).features(&[Sharding]).faults(&[Absence]),
    seed("preferred_leader", "preferred-leader", 1).faults(&[PowerOff, Transfer]),
    seed("small_disk", "small-disk", 1).features(&[Files]).faults(&[Absence]),
    seed("crowded_disks_for_longer", "crowded-disks", 3)
        .features(&[Federation])
        .faults(&[CrowdedDisks]),
    seed("last_byte", "last-byte", 1).features(&[Push, PasswordLinks]).faults(&[LastByte]),
    seed("linked_damage", "linked-damage", 11).features(&[Federation]).faults(&[Damage]),
    seed("round_trips_at_160_ms", "round-trips", 11),
    seed("round_trips_at_600_ms", "round-trips", 10),
];

const fn seed(name: &'static str, area: &'static str, seed: u64) -> FixedSeed {
    FixedSeed { name, area, seed, features: &[], faults: &[], events: &[], is_repeated: false }
}

impl FixedSeed {
    const fn features(self, features: &'static [Feature]) -> Self {
        Self { features, ..self }
    }

    const fn faults(self, faults: &'static [Fault]) -> Self {
        Self { faults, ..self }
    }

    const fn events(self, events: &'static [&'static str]) -> Self {
        Self { events, ..self }
    }

    const fn repeated(self) -> Self {
        Self { is_repeated: true, ..self }
    }
}

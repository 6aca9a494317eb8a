//! The areas: named groups of faults, each with the settings that those faults need.

use super::features::Feature;
use super::{AdminOp, ClusterPlan, Fault, FileOp, IrcOp, Nuisance, Plan, PushOp, UserOp};
use crate::distances::Distances;
use crate::stream::{Mix, Stream};
use rand::seq::SliceRandom;
use rustchat_chat::ids::NodeId;
use std::time::Duration;

/// A `repair_after` that no fault outlasts.
const NO_REPAIR: Duration = Duration::from_secs(600);

pub(crate) struct Area {
    pub name: &'static str,
    /// Its share of the seeds that run without `--area`.
    weight: u32,
    pub plan: fn(Stream) -> Plan,
}

pub(crate) const AREAS: &[Area] = &[
    Area::new("general", 27, general),
    Area::new("storage", 7, |seed| maybe_with_files(storage(seed), seed)),
    Area::new("linked-restores", 7, |seed| maybe_with_files(linked_restores(seed), seed)),
    Area::new("elections", 2, elections),
    Area::new("lossy-network", 1, lossy_network),
    Area::new("offline-leader", 1, |seed| push(seed, Mix::none().with(Fault::OfflineLeader, 1))),
    Area::new("push-outages", 1, push_during_faults),
    Area::new("push-restores", 1, push_after_disasters),
    Area::new("alert-storms", 2, alert_storms),
    Area::new("three-clusters", 8, three_clusters),
    Area::new("power-cuts", 3, power_cuts),
    Area::new("slow-follower", 4, slow_lines),
    Area::new("slow-leader", 2, slow_leader),
    Area::new("slow-replica", 1, slow_holder),
    Area::new("interrupted-snapshots", 2, interrupted_snapshots),
    Area::new("migration-without-replica", 1, |seed| {
        absent_holder(seed, Fault::MigrationWithoutHolder, 1)
    }),
    Area::new("restarts-without-replica", 2, |seed| {
        absent_holder(seed, Fault::RestartsWithoutHolder, 3)
    }),
    Area::new("regions", 2, |seed| far_apart(Plan::any(seed), seed)),
    Area::new("sharded-regions", 1, |seed| far_apart(storage(seed), seed)),
    Area::new("preferred-leader", 1, preferred_leader),
    Area::new("lasting-faults", 4, lasting_faults),
    Area::new("gray-failures", 8, gray_failures),
    Area::new("lossy-server", 2, lossy_server),
    Area::new("slow-disks", 2, slow_disks),
    Area::new("slow-preferred-leader", 1, slow_preferred_leader),
    Area::new("floods", 2, floods),
    Area::new("small-disk", 3, small_disk),
    Area::new("crowded-disks", 4, crowded_disks),
    Area::new("last-byte", 1, last_byte),
    Area::new("damage", 4, damage),
    Area::new("linked-damage", 1, damage_among_clusters),
    Area::new("lossy-uploads", 1, rough_lines),
    Area::new("round-trips", 1, round_trips),
];

impl Area {
    const fn new(name: &'static str, weight: u32, plan: fn(Stream) -> Plan) -> Self {
        Self { name, weight, plan }
    }

    pub(crate) fn named(name: &str) -> Option<&'static Self> {
        AREAS.iter().find(|area| area.name == name)
    }

    pub(crate) fn choose(seed: Stream) -> &'static Self {
        let names = AREAS.iter().fold(Mix::none(), |mix, area| mix.plus(area.name, area.weight));
        names.pick(seed.named("area")).and_then(Self::named).unwrap()
    }
}

fn general(seed: Stream) -> Plan {
    maybe_with_files(Plan::any(seed), seed)
}

fn maybe_with_files(mut plan: Plan, seed: Stream) -> Plan {
    for (position, cluster) in plan.clusters.iter_mut().enumerate() {
        // Faults meet more uploads if these are slow.
        cluster.file_rate = seed.named(position).one_of("file_rate", &[128 << 10, 8 << 20]);
    }
    if seed.one_in("has_files", 3) { Feature::Files.add_to(plan, seed) } else { plan }
}

/// A sharded history and short logs, while servers are away, restart or are replaced.
fn storage(seed: Stream) -> Plan {
    use Fault::{
        Absence, Capacity, Delay, LoseDisk, Migration, RollingRestart, SlowDisk, Transfer,
    };
    let cluster = ClusterPlan {
        copies: seed.one_of("copies", &[1, 2, 3]),
        snapshot_log_bytes: 16 << 10,
        repair_after: seed.millis("repair_after", &[6000, 600_000, 600_000]),
        move_rate: seed.one_of("move_rate", &[64 << 10, 8 << 20]),
        people: 2,
        ..ClusterPlan::new(seed, 0, &[3, 4, 5, 5])
    };
    let faults = seed.mix("faults", &[Capacity, Delay, LoseDisk, SlowDisk, Transfer], 0.3, |_| 1);
    let main_fault = seed.one_of("main_fault", &[Migration, RollingRestart, Delay]);
    Plan {
        clusters: vec![cluster],
        has_keys: false,
        links_late: false,
        rounds: vec![Duration::from_secs(40)],
        user_pause: Duration::from_millis(500),
        fault_pause: Duration::from_secs(1),
        padding: 8000,
        faults: faults.with(Absence, 8).with(main_fault, 8),
        ..Plan::any(seed)
    }
}

/// Two small clusters, which are restored while their users and IRC clients write.
fn linked_restores(seed: Stream) -> Plan {
    let plan = Plan::any(seed);
    Plan {
        clusters: (0..2).map(|it| ClusterPlan::new(seed, it, &[1, 1, 2, 3])).collect(),
        has_keys: true,
        links_late: seed.one_in("links_late", 3),
        rounds: (0..2).map(|it| seed.named(it).millis("round", &[12_000, 20_000])).collect(),
        fault_pause: Duration::from_secs(4),
        faults: seed.mix("faults", Fault::ALL, 0.1, Fault::weight).with(Fault::Restore, 8),
        irc_ops: plan.irc_ops.with(IrcOp::Tell, 16),
        ..plan
    }
}

/// Users keep writing, while the leader must keep its place.
fn elections(seed: Stream) -> Plan {
    let servers = seed.one_of("servers", &[3, 3, 5]);
    let cluster = ClusterPlan {
        capacities: vec![1; servers],
        copies: 9,
        snapshot_log_bytes: 64 << 20,
        sync_time: seed.millis("sync_time", &[1, 5]),
        ..ClusterPlan::new(seed, 0, &[1])
    };
    let mut nuisances = Nuisance::ALL.to_vec();
    nuisances.retain(|nuisance| *nuisance != Nuisance::BadNetwork);
    nuisances.sort_by_key(|nuisance| seed.named("nuisances").of(nuisance).0);
    // Again for another follower, while the first one has no lease.
    let second_closed_port =
        seed.one_of("second_closed_port", &Vec::from_iter(0..=nuisances.len()));
    nuisances.insert(second_closed_port, Nuisance::ClosedPort);
    Plan {
        clusters: vec![cluster],
        tick: seed.millis("tick", &[5, 10]),
        user_pause: seed.millis("user_pause", &[100, 2000]),
        nuisances,
        user_ops: Mix::none().with(UserOp::Write, 1),
        has_common_room: false,
        ..calm(seed, servers)
    }
}

fn lossy_network(seed: Stream) -> Plan {
    Plan {
        rounds: vec![Duration::from_secs(if seed.one_in("is_long", 10) { 600 } else { 20 })],
        user_pause: Duration::from_millis(20),
        nuisances: vec![Nuisance::BadNetwork],
        ..elections(seed)
    }
}

fn three_clusters(seed: Stream) -> Plan {
    let cluster = |it| ClusterPlan { people: 2, ..ClusterPlan::new(seed, it, &[1, 1, 1, 3]) };
    Plan {
        clusters: (0..3).map(cluster).collect(),
        has_keys: true,
        links_late: false,
        has_common_room: true,
        tick: Duration::from_millis(20),
        rounds: vec![seed.millis("rounds", &[12_000, 20_000])],
        user_pause: Duration::from_millis(500),
        admin_pause: Duration::from_secs(3),
        fault_pause: Duration::from_secs(4),
        faults: seed.mix("faults", Fault::ALL, 0.2, Fault::weight),
        admin_ops: seed.mix("admin_ops", AdminOp::ALL, 0.3, AdminOp::weight),
        user_ops: seed
            .mix("user_ops", UserOp::ALL, 0.4, |_| 1)
            .plus(UserOp::Write, 30)
            .plus(UserOp::Join, 30)
            .plus(UserOp::Delete, 15),
        file_ops: seed.mix("file_ops", FileOp::ALL, 1.0, FileOp::weight),
        ..Plan::any(seed)
    }
}

/// Servers with all of the history, users who only talk, and no fault yet.
fn calm(seed: Stream, servers: usize) -> Plan {
    let cluster = ClusterPlan {
        capacities: vec![1; servers],
        copies: 9,
        people: 3,
        ..ClusterPlan::new(seed, 0, &[1])
    };
    Plan {
        clusters: vec![cluster],
        has_common_room: true,
        tick: Duration::from_millis(20),
        rounds: vec![Duration::from_secs(30)],
        user_pause: Duration::from_secs(1),
        admin_pause: Duration::from_secs(2),
        links_late: false,
        fault_pause: Duration::from_secs(1),
        padding: 200,
        faults: Mix::none(),
        admin_ops: Mix::none(),
        user_ops: Mix::none()
            .with(UserOp::Write, 20)
            .with(UserOp::History, 4)
            .with(UserOp::Search, 1),
        irc_ops: Mix::none(),
        ..Plan::any(seed)
    }
}

fn lasting_faults(seed: Stream) -> Plan {
    use Fault::{Absence, Isolation};
    let servers = seed.one_of("servers", &[3, 3, 5]);
    let plan = calm(seed, servers);
    Plan {
        faults: Mix::none()
            .with(seed.one_of("faults", &[Isolation, Isolation, Isolation, Absence]), 1),
        user_ops: plan.user_ops.with(UserOp::Restart, 1).with(UserOp::Reconnect, 1),
        ..plan
    }
}

/// One fault at a time, which lasts. The servers are at one site, or 80 ms apart.
fn gray_failures(seed: Stream) -> Plan {
    use Fault::{
        CutOnePair, Delay, FailingDisk, FullDisk, HungDisk, Partition, SlowDisk, WrongClock,
    };
    let faults = [CutOnePair, FailingDisk, FullDisk, Partition, WrongClock];
    let faults = seed.mix("faults", &faults, 1.0, |_| 1);
    let faults = faults.with(HungDisk, 6).with(SlowDisk, 3).with(Delay, 2);
    Plan {
        faults: Mix::none().with(faults.pick(seed.named("fault")).unwrap(), 1),
        has_lasting_faults: true,
        distances: seed.one_in("is_far", 2).then(|| Distances::equal(Duration::from_millis(80))),
        tick: Duration::from_millis(10),
        rounds: vec![Duration::from_secs(20)],
        ..lasting_faults(seed)
    }
}

fn lossy_server(seed: Stream) -> Plan {
    Plan {
        faults: Mix::none().with(Fault::PacketLoss, 1),
        distances: Some(Distances::equal(seed.millis("round_trip", &[10, 80]))),
        ..gray_failures(seed)
    }
}

fn slow_disks(seed: Stream) -> Plan {
    Plan { faults: Mix::none().with(Fault::SlowDisks, 1), ..gray_failures(seed) }
}

fn slow_preferred_leader(seed: Stream) -> Plan {
    let mut plan = gray_failures(seed);
    plan.clusters[0].preferred_leader = Some(NodeId(seed.one_of("preferred_leader", &[1, 2, 3])));
    plan.faults = Mix::none().with(Fault::SlowPreferredDisk, 1);
    plan
}

fn floods(seed: Stream) -> Plan {
    let mut plan = calm(seed, 3);
    // A purge would reset the count of the log's bytes.
    plan.clusters[0].snapshot_log_bytes = 64 << 20;
    plan.faults = Mix::none().with(Fault::Flood, 1);
    plan.user_ops = Mix::none().with(UserOp::Write, 1);
    plan
}

fn power_cuts(seed: Stream) -> Plan {
    let plan = calm(seed, 3);
    Plan {
        rounds: vec![Duration::from_secs(45)],
        faults: Mix::none().with(Fault::Blackout, 1),
        admin_ops: seed.mix(
            "admin_ops",
            &[AdminOp::Disable, AdminOp::SetRole],
            0.5,
            AdminOp::weight,
        ),
        user_ops: plan.user_ops.with(UserOp::Delete, 4),
        ..plan
    }
}

/// Three servers, and files of up to 1 MiB. Lines and disks are scaled down to these, since bytes
/// take processor time.
fn bulky(seed: Stream, bulk_bytes: usize) -> Plan {
    Plan {
        bulk_bytes,
        fault_pause: Duration::from_millis(200),
        file_ops: Mix::none().with(FileOp::Upload, 4).with(FileOp::Download, 1),
        ..calm(seed, 3)
    }
}

fn slow_lines(seed: Stream) -> Plan {
    Plan {
        faults: Mix::none().with(Fault::SlowLine, 1),
        irc_ops: seed.mix("irc_ops", &[IrcOp::Say], 0.5, IrcOp::weight),
        ..bulky(seed, 2 << 20)
    }
}

fn interrupted_snapshots(seed: Stream) -> Plan {
    let mut plan = bulky(seed, 3 << 20);
    plan.clusters[0].snapshot_log_bytes = 64 << 10;
    plan.rounds = vec![seed.millis("rounds", &[12_000, 25_000])];
    plan.faults = Mix::none().with(Fault::InterruptedSnapshot, 1);
    plan
}

fn slow_leader(seed: Stream) -> Plan {
    Plan { faults: Mix::none().with(Fault::SlowLeader, 1), ..bulky(seed, 2 << 20) }
}

fn slow_holder(seed: Stream) -> Plan {
    let mut plan = slow_lines(seed);
    plan.clusters[0].copies = 2;
    plan.clusters[0].repair_after = NO_REPAIR;
    plan
}

/// Each holder has all of the history. Two more servers have only their logs, which are short.
fn absent_holder(seed: Stream, fault: Fault, holders: u32) -> Plan {
    let mut plan = calm(seed, holders as usize);
    let cluster = &mut plan.clusters[0];
    cluster.capacities.extend([0, 0]);
    cluster.capacities.shuffle(&mut seed.named("capacities").rng());
    cluster.copies = holders;
    cluster.snapshot_log_bytes = 16 << 10;
    cluster.repair_after = NO_REPAIR;
    Plan {
        user_pause: Duration::from_millis(500),
        padding: 8000,
        is_reckless: false,
        faults: Mix::none().with(fault, 1),
        ..plan
    }
}

fn small_disk(seed: Stream) -> Plan {
    let mut plan = bulky(seed, 4 << 20);
    plan.clusters[0].disk_bytes = vec![4 << 20, 64 << 20, 64 << 20];
    plan.clusters[0].snapshot_log_bytes = 256 << 10;
    plan.rounds = vec![Duration::from_secs(15)];
    plan.faults = seed.mix("faults", &[Fault::Absence], 0.7, Fault::weight);
    plan
}

fn crowded_disks(seed: Stream) -> Plan {
    let mut plan = bulky(seed, 2 << 20);
    plan.clusters[0].disk_bytes = vec![16 << 20; 3];
    plan.clusters[0].snapshot_log_bytes = 256 << 10;
    plan.faults = Mix::none().with(Fault::CrowdedDisks, 1);
    // In the longer round, the deletions follow texts that wait for space.
    plan.rounds = vec![seed.millis("rounds", &[6_000, 12_000])];
    plan
}

fn last_byte(seed: Stream) -> Plan {
    Plan {
        faults: Mix::none().with(Fault::LastByte, 1),
        rounds: vec![Duration::from_secs(30)],
        ..crowded_disks(seed)
    }
}

fn damage(seed: Stream) -> Plan {
    let mut plan = calm(seed, 3);
    plan.clusters[0].copies = seed.one_of("copies", &[2, 3, 3]);
    plan.clusters[0].snapshot_log_bytes = 16 << 10;
    plan.rounds = vec![Duration::from_secs(15)];
    plan.user_pause = Duration::from_millis(500);
    plan.is_reckless = false;
    plan.file_ops = seed.mix("file_ops", FileOp::ALL, 1.0, FileOp::weight);
    plan.faults = seed
        .mix("faults", &[Fault::Kill, Fault::LoseDisk, Fault::Backup], 0.4, |_| 1)
        .with(Fault::Damage, 16);
    plan
}

fn damage_among_clusters(seed: Stream) -> Plan {
    let Plan { mut clusters, faults, rounds, is_reckless, .. } = damage(seed);
    let linked = three_clusters(seed);
    clusters.push(ClusterPlan::new(seed, 1, &[1]));
    Plan { clusters, faults, rounds, is_reckless, ..linked }
}

fn far_apart(plan: Plan, seed: Stream) -> Plan {
    let distances = Distances {
        round_trips: std::array::from_fn(|it| {
            seed.named(it).millis("round_trip", &[20, 40, 80, 150, 220, 300])
        }),
        jitter: seed.one_of("jitter", &[0.0, 0.05, 0.2]),
        loss: seed.one_of("loss", &[0.0, 0.001, 0.005]),
    };
    Plan {
        distances: Some(distances),
        tick: Duration::from_millis(10),
        file_ops: seed.mix("file_ops", FileOp::ALL, 0.8, FileOp::weight).with(FileOp::Upload, 8),
        ..plan
    }
}

fn preferred_leader(seed: Stream) -> Plan {
    use Fault::{Drain, Kill, Partition, PowerOff, SlowDisk, Stop, Transfer};
    let mut plan = calm(seed, 3);
    plan.clusters[0].preferred_leader = Some(NodeId(seed.one_of("preferred_leader", &[1, 2, 3])));
    plan.fault_pause = Duration::from_secs(4);
    plan.faults = seed
        .mix("faults", &[Drain, Kill, Partition, SlowDisk, Stop, Transfer], 0.5, |_| 1)
        .with(PowerOff, 4);
    far_apart(plan, seed)
}

/// The jitter adds 100 ms to the mean round trip.
fn rough_lines(seed: Stream) -> Plan {
    Plan {
        distances: Some(Distances::equal(seed.millis("distances", &[150, 200]))),
        rounds: vec![seed.millis("rounds", &[60_000, 60_000, 60_000, 600_000])],
        nuisances: vec![Nuisance::BadNetwork],
        ..bulky(seed, 1 << 20)
    }
}

fn round_trips(seed: Stream) -> Plan {
    let mut plan = calm(seed, 3);
    let cluster = &mut plan.clusters[0];
    cluster.people = 2;
    cluster.sync_time = Duration::from_millis(1);
    cluster.snapshot_log_bytes = 64 << 20;
    Plan {
        distances: Some(Distances::equal(seed.millis("distances", &[160, 300, 600]))),
        counts_round_trips: true,
        has_keys: true,
        tick: Duration::from_millis(5),
        ..plan
    }
}

/// Users with subscriptions and urgent messages, while their rooms and accounts change.
fn push(seed: Stream, faults: Mix<Fault>) -> Plan {
    use AdminOp::{Disable, Drill, PausePush, Retention, RevokeDevices, SetRoom};
    use UserOp::{
        CreateRoom, Delete, Edit, Invite, Join, Kick, Leave, Notify, Privacy, Reply, SetRole,
    };
    let mut plan = calm(seed, 3);
    plan.clusters[0].copies = seed.one_of("copies", &[1, 2, 9, 9]);
    let of_users = [CreateRoom, Delete, Edit, Invite, Kick, Leave, Notify, Privacy, Reply, SetRole];
    let of_admins = [Disable, PausePush, Retention, RevokeDevices, SetRoom];
    let plan = Plan {
        rounds: vec![seed.millis("rounds", &[20_000, 40_000])],
        user_pause: seed.millis("user_pause", &[500, 1000]),
        admin_pause: Duration::from_secs(6),
        fault_pause: Duration::from_secs(3),
        padding: 0,
        faults,
        admin_ops: seed.mix("admin_ops", &of_admins, 0.5, |_| 1).with(Drill, 8),
        user_ops: seed
            .mix("user_ops", &of_users, 0.6, |_| 1)
            .with(UserOp::Write, 20)
            .with(UserOp::Mark, 6)
            .with(Join, 8),
        ..plan
    };
    Feature::Push.add_to(plan, seed)
}

fn push_during_faults(seed: Stream) -> Plan {
    use Fault::{Delay, Kill, Partition, PowerOff, PowerOffAll, Stop, Transfer, WrongClock};
    let usual = [Delay, Kill, Partition, PowerOff, PowerOffAll, Stop, Transfer, WrongClock];
    let faults =
        seed.mix("faults", &usual, 0.4, |_| 1).with(Fault::PushOutage, 6).with(Fault::PushLines, 4);
    push(seed, faults)
}

/// Monitors page a team whose members change, while servers and the push service sometimes fail.
fn alert_storms(seed: Stream) -> Plan {
    use Fault::{Kill, Partition, PushOutage, Transfer};
    let plan = push(seed, seed.mix("faults", &[Kill, Partition, PushOutage, Transfer], 0.4, |_| 1));
    Plan {
        rounds: vec![Duration::from_secs(60)],
        admin_pause: Duration::from_secs(2),
        fault_pause: Duration::from_secs(12),
        admin_ops: plan
            .admin_ops
            .plus(AdminOp::AddMonitor, 24)
            .plus(AdminOp::SetTeam, 12)
            .plus(AdminOp::RevokeHook, 1),
        push_ops: plan
            .push_ops
            .with_all(seed.mix("responses", PushOp::ALL, 1.0, |_| 1))
            .plus(PushOp::WriteAck, 8)
            .plus(PushOp::ConfirmDrill, 8),
        ..plan
    }
}

fn push_after_disasters(seed: Stream) -> Plan {
    let faults = Mix::none().with(seed.one_of("faults", &[Fault::Restore, Fault::Recover]), 1);
    let mut plan = push(seed, faults.with(Fault::Backup, 1).with(Fault::PushOutage, 1));
    plan.clusters[0].copies = 9;
    plan.rounds = vec![Duration::from_secs(15); 2];
    plan
}

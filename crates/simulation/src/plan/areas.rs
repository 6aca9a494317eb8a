//! Faults that need a setting of their own: more clusters, more time, or more bytes. The last two
//! digits of a seed choose them, so that each area can be run by itself.

use super::{
    AdminOp, ClusterPlan, Fault, FileOp, IrcOp, Nuisance, Plan, PushOp, UserOp, millis, one_of,
};
use crate::chance::Mix;
use crate::distances::Distances;
use rand::Rng;
use rand::seq::SliceRandom;
use rustchat_chat::ids::NodeId;
use std::time::Duration;

/// A `repair_after` that no fault outlasts.
const NO_REPAIR: Duration = Duration::from_secs(600);

pub(crate) fn plan_of(seed: u64, rng: &mut impl Rng) -> Plan {
    match seed % 100 {
        16 => push(rng, Mix::none().with(Fault::OfflineLeader, 1)),
        17 => push_during_faults(rng),
        18 => push_after_disasters(rng),
        42..=49 => three_clusters(rng),
        50..=52 => power_cuts(rng),
        55..=58 => slow_lines(rng),
        59..=60 => slow_leader(rng),
        61..=62 => interrupted_snapshots(rng),
        65 => slow_holder(rng),
        66 => absent_holder(rng, Fault::MigrationWithoutHolder, 1),
        68..=69 => absent_holder(rng, Fault::RestartsWithoutHolder, 3),
        71 | 73 => far_apart(Plan::any(rng), rng),
        74 => far_apart(Plan::any(rng).for_storage(rng), rng),
        76..=79 => lasting_faults(rng),
        81..=83 => small_disk(rng),
        84..=88 => crowded_disks(rng),
        90 => preferred_leader(rng),
        92..=95 => damage(rng),
        96 => damage_among_clusters(rng),
        98 => rough_lines(rng),
        99 => round_trips(rng),
        _ => Plan::new(rng),
    }
}

fn three_clusters(rng: &mut impl Rng) -> Plan {
    let cluster = |_| ClusterPlan { people: 2, ..ClusterPlan::new(rng, &[1, 1, 1, 3]) };
    Plan {
        clusters: (0..3).map(cluster).collect(),
        has_keys: true,
        links_late: false,
        has_common_room: true,
        tick: Duration::from_millis(20),
        rounds: vec![millis(rng, &[12_000, 20_000])],
        user_pause: Duration::from_millis(500),
        admin_pause: Duration::from_secs(3),
        fault_pause: Duration::from_secs(4),
        faults: Mix::new(rng, Fault::ALL, 0.2, Fault::weight),
        admin_ops: Mix::new(rng, AdminOp::ALL, 0.3, AdminOp::weight),
        user_ops: Mix::new(rng, UserOp::ALL, 0.4, |_| 1)
            .plus(UserOp::Write, 30)
            .plus(UserOp::Join, 30)
            .plus(UserOp::Delete, 15),
        file_ops: Mix::new(rng, FileOp::ALL, 1.0, FileOp::weight),
        ..Plan::any(rng)
    }
}

/// Servers with all of the history, users who only talk, and no fault yet.
fn calm(rng: &mut impl Rng, servers: usize) -> Plan {
    let cluster = ClusterPlan {
        capacities: vec![1; servers],
        copies: 9,
        people: 3,
        ..ClusterPlan::new(rng, &[1])
    };
    Plan {
        clusters: vec![cluster],
        has_common_room: true,
        tick: Duration::from_millis(20),
        rounds: vec![Duration::from_secs(30)],
        user_pause: Duration::from_secs(1),
        fault_pause: Duration::from_secs(1),
        padding: 200,
        faults: Mix::none(),
        admin_ops: Mix::none(),
        user_ops: Mix::none()
            .with(UserOp::Write, 20)
            .with(UserOp::History, 4)
            .with(UserOp::Search, 1),
        irc_ops: Mix::none(),
        ..Plan::any(rng)
    }
}

fn lasting_faults(rng: &mut impl Rng) -> Plan {
    use Fault::{Absence, Isolation};
    let servers = one_of(rng, &[3, 3, 5]);
    let plan = calm(rng, servers);
    Plan {
        faults: Mix::none().with(one_of(rng, &[Isolation, Isolation, Isolation, Absence]), 1),
        user_ops: plan.user_ops.with(UserOp::Restart, 1).with(UserOp::Reconnect, 1),
        ..plan
    }
}

fn power_cuts(rng: &mut impl Rng) -> Plan {
    let plan = calm(rng, 3);
    Plan {
        rounds: vec![Duration::from_secs(45)],
        faults: Mix::none().with(Fault::Blackout, 1),
        admin_ops: Mix::new(rng, &[AdminOp::Disable, AdminOp::SetRole], 0.5, AdminOp::weight),
        user_ops: plan.user_ops.with(UserOp::Delete, 4),
        ..plan
    }
}

/// Three servers, and files of up to 1 MiB. Lines and disks are scaled down to these, since bytes
/// take processor time.
fn bulky(rng: &mut impl Rng, bulk_bytes: usize) -> Plan {
    Plan {
        bulk_bytes,
        fault_pause: Duration::from_millis(200),
        file_ops: Mix::none().with(FileOp::Upload, 4).with(FileOp::Download, 1),
        ..calm(rng, 3)
    }
}

fn slow_lines(rng: &mut impl Rng) -> Plan {
    Plan {
        faults: Mix::none().with(Fault::SlowLine, 1),
        irc_ops: Mix::new(rng, &[IrcOp::Say], 0.5, IrcOp::weight),
        ..bulky(rng, 2 << 20)
    }
}

fn interrupted_snapshots(rng: &mut impl Rng) -> Plan {
    let mut plan = bulky(rng, 3 << 20);
    plan.clusters[0].snapshot_log_bytes = 64 << 10;
    plan.rounds = vec![millis(rng, &[12_000, 25_000])];
    plan.faults = Mix::none().with(Fault::InterruptedSnapshot, 1);
    plan
}

fn slow_leader(rng: &mut impl Rng) -> Plan {
    Plan { faults: Mix::none().with(Fault::SlowLeader, 1), ..bulky(rng, 2 << 20) }
}

fn slow_holder(rng: &mut impl Rng) -> Plan {
    let mut plan = slow_lines(rng);
    plan.clusters[0].copies = 2;
    plan.clusters[0].repair_after = NO_REPAIR;
    plan
}

/// Each holder has all of the history. Two more servers have only their logs, which are short.
fn absent_holder(rng: &mut impl Rng, fault: Fault, holders: u32) -> Plan {
    let mut plan = calm(rng, holders as usize);
    let cluster = &mut plan.clusters[0];
    cluster.capacities.extend([0, 0]);
    cluster.capacities.shuffle(rng);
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

fn small_disk(rng: &mut impl Rng) -> Plan {
    let mut plan = bulky(rng, 4 << 20);
    plan.clusters[0].disk_bytes = vec![4 << 20, 64 << 20, 64 << 20];
    plan.clusters[0].snapshot_log_bytes = 256 << 10;
    plan.rounds = vec![Duration::from_secs(15)];
    plan.faults = Mix::new(rng, &[Fault::Absence], 0.7, Fault::weight);
    plan
}

fn crowded_disks(rng: &mut impl Rng) -> Plan {
    let mut plan = bulky(rng, 2 << 20);
    plan.clusters[0].disk_bytes = vec![16 << 20; 3];
    plan.clusters[0].snapshot_log_bytes = 256 << 10;
    if rng.random_ratio(1, 4) {
        plan.faults = Mix::none().with(Fault::LastByte, 1);
    } else {
        plan.faults = Mix::none().with(Fault::CrowdedDisks, 1);
        // In the longer round, the deletions follow texts that wait for space.
        plan.rounds = vec![millis(rng, &[6_000, 12_000])];
    }
    plan
}

fn damage(rng: &mut impl Rng) -> Plan {
    let mut plan = calm(rng, 3);
    plan.clusters[0].copies = one_of(rng, &[2, 3, 3]);
    plan.clusters[0].snapshot_log_bytes = 16 << 10;
    plan.rounds = vec![Duration::from_secs(15)];
    plan.user_pause = Duration::from_millis(500);
    plan.is_reckless = false;
    plan.file_ops = Mix::new(rng, FileOp::ALL, 1.0, FileOp::weight);
    plan.faults = Mix::new(rng, &[Fault::Kill, Fault::LoseDisk, Fault::Backup], 0.4, |_| 1)
        .with(Fault::Damage, 16);
    plan
}

fn damage_among_clusters(rng: &mut impl Rng) -> Plan {
    let Plan { mut clusters, faults, rounds, is_reckless, .. } = damage(rng);
    let linked = three_clusters(rng);
    clusters.push(ClusterPlan::new(rng, &[1]));
    Plan { clusters, faults, rounds, is_reckless, ..linked }
}

fn far_apart(plan: Plan, rng: &mut impl Rng) -> Plan {
    let distances = Distances {
        round_trips: std::array::from_fn(|_| millis(rng, &[20, 40, 80, 150, 220, 300])),
        jitter: one_of(rng, &[0.0, 0.05, 0.2]),
        loss: one_of(rng, &[0.0, 0.001, 0.005]),
    };
    Plan {
        distances: Some(distances),
        tick: Duration::from_millis(10),
        file_ops: Mix::new(rng, FileOp::ALL, 0.8, FileOp::weight).with(FileOp::Upload, 8),
        ..plan
    }
}

fn preferred_leader(rng: &mut impl Rng) -> Plan {
    use Fault::{Drain, Kill, Partition, PowerOff, SlowDisk, Stop, Transfer};
    let mut plan = calm(rng, 3);
    plan.clusters[0].preferred_leader = Some(NodeId(rng.random_range(1..=3)));
    plan.fault_pause = Duration::from_secs(4);
    plan.faults = Mix::new(rng, &[Drain, Kill, Partition, SlowDisk, Stop, Transfer], 0.5, |_| 1)
        .with(PowerOff, 4);
    far_apart(plan, rng)
}

/// The jitter adds 100 ms to the mean round trip.
fn rough_lines(rng: &mut impl Rng) -> Plan {
    Plan {
        distances: Some(Distances::equal(millis(rng, &[150, 200]))),
        rounds: vec![millis(rng, &[60_000, 60_000, 60_000, 600_000])],
        nuisances: vec![Nuisance::BadNetwork],
        ..bulky(rng, 1 << 20)
    }
}

fn round_trips(rng: &mut impl Rng) -> Plan {
    let mut plan = calm(rng, 3);
    let cluster = &mut plan.clusters[0];
    cluster.people = 2;
    cluster.sync_time = Duration::from_millis(1);
    cluster.snapshot_log_bytes = 64 << 20;
    Plan {
        distances: Some(Distances::equal(millis(rng, &[160, 300, 600]))),
        counts_round_trips: true,
        has_keys: true,
        tick: Duration::from_millis(5),
        ..plan
    }
}

/// Users with subscriptions and urgent messages, while their rooms and accounts change.
fn push(rng: &mut impl Rng, faults: Mix<Fault>) -> Plan {
    use AdminOp::{Disable, Drill, PausePush, Retention, RevokeDevices, SetRoom};
    use UserOp::{
        CreateRoom, Delete, Edit, Invite, Join, Kick, Leave, Notify, Privacy, Reply, SetRole,
    };
    let mut plan = calm(rng, 3);
    plan.clusters[0].has_push = true;
    plan.clusters[0].copies = one_of(rng, &[1, 2, 9, 9]);
    let of_users = [CreateRoom, Delete, Edit, Invite, Kick, Leave, Notify, Privacy, Reply, SetRole];
    let of_admins = [Disable, PausePush, Retention, RevokeDevices, SetRoom];
    Plan {
        rounds: vec![millis(rng, &[20_000, 40_000])],
        user_pause: millis(rng, &[500, 1000]),
        admin_pause: Duration::from_secs(6),
        fault_pause: Duration::from_secs(3),
        padding: 0,
        faults,
        admin_ops: Mix::new(rng, &of_admins, 0.5, |_| 1).with(Drill, 8),
        user_ops: Mix::new(rng, &of_users, 0.6, |_| 1)
            .with(UserOp::Write, 20)
            .with(UserOp::Mark, 6)
            .with(Join, 8),
        push_ops: Mix::new(rng, PushOp::ALL, 0.8, |_| 1)
            .plus(PushOp::Subscribe, 30)
            .plus(PushOp::Urgent, 6),
        ..plan
    }
}

fn push_during_faults(rng: &mut impl Rng) -> Plan {
    use Fault::{Delay, Kill, Partition, PowerOff, PowerOffAll, Stop, Transfer, WrongClock};
    let usual = [Delay, Kill, Partition, PowerOff, PowerOffAll, Stop, Transfer, WrongClock];
    let faults =
        Mix::new(rng, &usual, 0.4, |_| 1).with(Fault::PushOutage, 6).with(Fault::PushLines, 4);
    push(rng, faults)
}

fn push_after_disasters(rng: &mut impl Rng) -> Plan {
    let faults = Mix::none().with(one_of(rng, &[Fault::Restore, Fault::Recover]), 1);
    let mut plan = push(rng, faults.with(Fault::Backup, 1).with(Fault::PushOutage, 1));
    plan.clusters[0].copies = 9;
    plan.rounds = vec![Duration::from_secs(15); 2];
    plan
}

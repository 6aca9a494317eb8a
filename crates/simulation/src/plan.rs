//! A seed's choices, made before the run begins.

pub(crate) mod areas;
mod faults;
mod operations;

pub(crate) use faults::{Fault, Nuisance};
pub(crate) use operations::{AdminOp, FileOp, IrcOp, PushOp, UserOp};

use crate::chance::Mix;
use crate::distances::Distances;
use rand::Rng;
use rand::seq::{IndexedRandom, SliceRandom};
use rustchat_chat::ids::NodeId;
use std::time::Duration;

pub(crate) const CAPACITIES: [u32; 6] = [0, 0, 1, 1, 1, 4];

/// Some faults need many settings to meet. So some seeds choose only among those of one area.
#[derive(Clone, Copy, Debug)]
enum Focus {
    Everything,
    /// A sharded history and short logs, while servers are away, restart or are replaced.
    Storage,
    /// Two small clusters, which are restored while their users and IRC clients write.
    Links,
}

#[derive(Debug)]
pub(crate) struct Plan {
    /// Each is linked with all others.
    pub clusters: Vec<ClusterPlan>,
    pub has_keys: bool,
    /// The administrators trust each other only after the first round.
    pub links_late: bool,
    /// The first cluster begins with a room for the users of all clusters.
    pub has_common_room: bool,
    pub tick: Duration,
    /// `None` if all machines are beside each other.
    pub distances: Option<Distances>,
    /// In place of rounds and audits, one user's waits are measured.
    pub counts_round_trips: bool,
    /// How long each round of work and faults lasts.
    pub rounds: Vec<Duration>,
    /// The mean pause of a device between two operations, and so on.
    pub user_pause: Duration,
    pub admin_pause: Duration,
    pub fault_pause: Duration,
    /// The most bytes that a text is padded with.
    pub padding: usize,
    /// The users begin with large files, until all files have so many bytes.
    pub bulk_bytes: usize,
    /// More disks may be lost than the copies cover.
    pub is_reckless: bool,
    pub faults: Mix<Fault>,
    /// In place of faults, these in turn.
    pub nuisances: Vec<Nuisance>,
    pub admin_ops: Mix<AdminOp>,
    pub user_ops: Mix<UserOp>,
    pub irc_ops: Mix<IrcOp>,
    pub file_ops: Mix<FileOp>,
    pub push_ops: Mix<PushOp>,
}

#[derive(Debug)]
pub(crate) struct ClusterPlan {
    /// One for each server.
    pub capacities: Vec<u32>,
    /// The sizes of the first disks. The others have none.
    pub disk_bytes: Vec<u64>,
    pub copies: u32,
    pub snapshot_log_bytes: u64,
    pub repair_after: Duration,
    pub move_rate: u64,
    pub file_rate: u64,
    pub sync_time: Duration,
    pub people: u32,
    pub preferred_leader: Option<NodeId>,
    /// The model follows push only in runs with one cluster.
    pub has_push: bool,
}

fn one_of<T: Copy>(rng: &mut impl Rng, choices: &[T]) -> T {
    *choices.choose(rng).unwrap()
}

fn millis(rng: &mut impl Rng, choices: &[u64]) -> Duration {
    Duration::from_millis(one_of(rng, choices))
}

impl Plan {
    /// The plan of a seed that belongs to none of the [`areas`].
    fn new(rng: &mut impl Rng) -> Self {
        use Focus::{Everything, Links, Storage};
        let plan = Self::any(rng);
        match one_of(rng, &[Everything, Everything, Everything, Everything, Storage, Links]) {
            Everything if rng.random_ratio(1, 16) => plan.for_elections(rng),
            Everything => plan.maybe_with_files(rng),
            Storage => plan.for_storage(rng).maybe_with_files(rng),
            Links => plan.for_links(rng).maybe_with_files(rng),
        }
    }

    fn maybe_with_files(mut self, rng: &mut impl Rng) -> Self {
        if rng.random() {
            self.file_ops = Mix::new(rng, FileOp::ALL, 0.8, FileOp::weight).with(FileOp::Upload, 8);
            for cluster in &mut self.clusters {
                // Faults meet more uploads if these are slow.
                cluster.file_rate = one_of(rng, &[128 << 10, cluster.file_rate]);
            }
        }
        self
    }

    fn for_storage(self, rng: &mut impl Rng) -> Self {
        use Fault::{
            Absence, Capacity, Delay, LoseDisk, Migration, RollingRestart, SlowDisk, Transfer,
        };
        let cluster = ClusterPlan {
            copies: one_of(rng, &[1, 2, 3]),
            snapshot_log_bytes: 16 << 10,
            repair_after: millis(rng, &[6000, 600_000, 600_000]),
            move_rate: one_of(rng, &[64 << 10, 8 << 20]),
            people: 2,
            ..ClusterPlan::new(rng, &[3, 4, 5, 5])
        };
        let faults = Mix::new(rng, &[Capacity, Delay, LoseDisk, SlowDisk, Transfer], 0.3, |_| 1);
        Self {
            clusters: vec![cluster],
            has_keys: false,
            rounds: vec![Duration::from_secs(40)],
            user_pause: Duration::from_millis(500),
            fault_pause: Duration::from_secs(1),
            padding: 8000,
            faults: faults
                .with(Absence, 8)
                .with(one_of(rng, &[Migration, RollingRestart, Delay]), 8),
            ..self
        }
    }

    /// Users write without a pause, while the leader must keep its place.
    fn for_elections(self, rng: &mut impl Rng) -> Self {
        let cluster = ClusterPlan {
            capacities: vec![1; one_of(rng, &[3, 3, 5])],
            copies: 9,
            snapshot_log_bytes: 64 << 20,
            sync_time: millis(rng, &[1, 5]),
            ..ClusterPlan::new(rng, &[1])
        };
        let mut nuisances = Nuisance::ALL.to_vec();
        nuisances.retain(|nuisance| *nuisance != Nuisance::BadNetwork);
        // Again for another follower, while the first one has no lease.
        nuisances.push(Nuisance::ClosedPort);
        nuisances.shuffle(rng);
        let (nuisances, seconds, user_pause) = match rng.random_range(0..30) {
            0 => (vec![Nuisance::BadNetwork], 600, 20),
            1..10 => (vec![Nuisance::BadNetwork], 20, 20),
            _ => (nuisances, 30, one_of(rng, &[100, 2000])),
        };
        Self {
            clusters: vec![cluster],
            tick: millis(rng, &[5, 10]),
            rounds: vec![Duration::from_secs(seconds)],
            user_pause: Duration::from_millis(user_pause),
            padding: 200,
            faults: Mix::none(),
            nuisances,
            admin_ops: Mix::none(),
            user_ops: Mix::none().with(UserOp::Write, 1),
            irc_ops: Mix::none(),
            ..self
        }
    }

    fn for_links(self, rng: &mut impl Rng) -> Self {
        Self {
            clusters: (0..2).map(|_| ClusterPlan::new(rng, &[1, 1, 2, 3])).collect(),
            has_keys: true,
            links_late: rng.random_ratio(1, 3),
            rounds: (0..2).map(|_| millis(rng, &[12_000, 20_000])).collect(),
            fault_pause: Duration::from_secs(4),
            faults: Mix::new(rng, Fault::ALL, 0.1, Fault::weight).with(Fault::Restore, 8),
            irc_ops: self.irc_ops.with(IrcOp::Tell, 16),
            ..self
        }
    }

    fn any(rng: &mut impl Rng) -> Self {
        let is_linked = rng.random_ratio(1, 3);
        let mut clusters = vec![ClusterPlan::new(rng, &[1, 2, 3, 3, 3, 3, 4, 4, 5, 5, 6, 7])];
        if is_linked {
            clusters.push(ClusterPlan::new(rng, &[1, 1, 3]));
        }
        let fault_share = one_of(rng, &[0.1, 0.2, 0.2, 0.4, 0.4, 0.7]);
        let admin_share = one_of(rng, &[0.2, 0.5, 0.9]);
        let user_share = one_of(rng, &[0.5, 0.7, 1.0]);
        let irc_share = one_of(rng, &[0.0, 0.7]);
        let rounds = one_of(rng, &[1, 1, 2, 2, 3]);
        Self {
            clusters,
            has_keys: is_linked || rng.random_ratio(1, 5),
            links_late: rounds > 1 && rng.random_ratio(1, 3),
            has_common_room: false,
            tick: millis(rng, &[2, 5, 10, 10, 10, 10, 20, 20]),
            distances: None,
            counts_round_trips: false,
            rounds: (0..rounds).map(|_| millis(rng, &[6_000, 12_000, 20_000, 40_000])).collect(),
            user_pause: millis(rng, &[250, 500, 500, 1200]),
            admin_pause: millis(rng, &[400, 1500]),
            fault_pause: millis(rng, &[700, 2000, 4000]),
            padding: one_of(rng, &[0, 0, 200, 3000]),
            bulk_bytes: 0,
            is_reckless: rng.random_ratio(1, 8),
            faults: Mix::new(rng, Fault::ALL, fault_share, Fault::weight),
            nuisances: Vec::new(),
            admin_ops: Mix::new(rng, AdminOp::ALL, admin_share, AdminOp::weight),
            user_ops: Mix::new(rng, UserOp::ALL, user_share, UserOp::weight)
                .with(UserOp::Write, 30)
                .with(UserOp::CreateRoom, 2)
                .with(UserOp::Join, 6),
            irc_ops: Mix::new(rng, IrcOp::ALL, irc_share, IrcOp::weight),
            file_ops: Mix::none(),
            push_ops: Mix::none(),
        }
    }
}

impl ClusterPlan {
    fn new(rng: &mut impl Rng, sizes: &[usize]) -> Self {
        let servers = one_of(rng, sizes);
        Self {
            capacities: (0..servers).map(|_| one_of(rng, &CAPACITIES)).collect(),
            disk_bytes: Vec::new(),
            copies: one_of(rng, &[1, 1, 2, 2, 2, 3, 3, 9]),
            snapshot_log_bytes: one_of(rng, &[16 << 10, 64 << 10, 256 << 10, 64 << 20]),
            repair_after: millis(rng, &[1000, 6000, 600_000]),
            move_rate: one_of(rng, &[4 << 10, 64 << 10, 8 << 20]),
            file_rate: 8 << 20,
            sync_time: millis(rng, &[1, 5, 30]),
            people: rng.random_range(2..=4),
            preferred_leader: None,
            has_push: false,
        }
    }
}

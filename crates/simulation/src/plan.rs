//! A seed's choices, made before the run begins.

pub(crate) mod areas;
mod faults;
pub(crate) mod features;
mod operations;

pub(crate) use faults::{Fault, Nuisance};
pub(crate) use operations::{AdminOp, FileOp, IrcOp, PushOp, UserOp};

use crate::distances::Distances;
use crate::stream::{Mix, Stream};
use rustchat_chat::ids::NodeId;
use std::time::Duration;

pub(crate) const CAPACITIES: [u32; 6] = [0, 0, 1, 1, 1, 4];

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
    /// Every fault outlasts the time that users may wait. Otherwise, only some do.
    pub has_lasting_faults: bool,
    /// In place of faults, these in turn.
    pub nuisances: Vec<Nuisance>,
    pub admin_ops: Mix<AdminOp>,
    pub user_ops: Mix<UserOp>,
    pub irc_ops: Mix<IrcOp>,
    pub file_ops: Mix<FileOp>,
    pub push_ops: Mix<PushOp>,
    /// These go ahead of the other faults until each has been injected.
    pub required_faults: Vec<Fault>,
    /// The last round repeats until the trace has recorded all of these events.
    pub required_events: Vec<String>,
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
    pub has_push: bool,
}

impl Plan {
    /// One cluster with a random subset of the usual operations and faults.
    fn any(seed: Stream) -> Self {
        let fault_share = seed.one_of("fault_share", &[0.1, 0.2, 0.2, 0.4, 0.4, 0.7]);
        let admin_share = seed.one_of("admin_share", &[0.2, 0.5, 0.9]);
        let user_share = seed.one_of("user_share", &[0.5, 0.7, 1.0]);
        let irc_share = seed.one_of("irc_share", &[0.0, 0.7]);
        let rounds = seed.one_of("rounds", &[1, 1, 2, 2, 3]);
        Self {
            clusters: vec![ClusterPlan::new(seed, 0, &[1, 2, 3, 3, 3, 3, 4, 4, 5, 5, 6, 7])],
            has_keys: seed.one_in("has_keys", 5),
            links_late: rounds > 1 && seed.one_in("links_late", 3),
            has_common_room: false,
            tick: seed.millis("tick", &[2, 5, 10, 10, 10, 10, 20, 20]),
            distances: None,
            counts_round_trips: false,
            rounds: (0..rounds)
                .map(|round| seed.named(round).millis("round", &[6_000, 12_000, 20_000, 40_000]))
                .collect(),
            user_pause: seed.millis("user_pause", &[250, 500, 500, 1200]),
            admin_pause: seed.millis("admin_pause", &[400, 1500]),
            fault_pause: seed.millis("fault_pause", &[700, 2000, 4000]),
            padding: seed.one_of("padding", &[0, 0, 200, 3000]),
            bulk_bytes: 0,
            is_reckless: seed.one_in("is_reckless", 8),
            faults: seed.mix("faults", Fault::ALL, fault_share, Fault::weight),
            has_lasting_faults: false,
            nuisances: Vec::new(),
            admin_ops: seed.mix("admin_ops", AdminOp::ALL, admin_share, AdminOp::weight),
            user_ops: seed
                .mix("user_ops", UserOp::ALL, user_share, UserOp::weight)
                .with(UserOp::Write, 30)
                .with(UserOp::CreateRoom, 2)
                .with(UserOp::Join, 6),
            irc_ops: seed.mix("irc_ops", IrcOp::ALL, irc_share, IrcOp::weight),
            file_ops: Mix::none(),
            push_ops: Mix::none(),
            required_faults: Vec::new(),
            required_events: Vec::new(),
        }
    }
}

impl ClusterPlan {
    fn new(seed: Stream, position: usize, sizes: &[usize]) -> Self {
        let seed = seed.named("cluster").named(position);
        let servers = seed.one_of("servers", sizes);
        Self {
            capacities: (0..servers)
                .map(|it| seed.named(it).one_of("capacity", &CAPACITIES))
                .collect(),
            disk_bytes: Vec::new(),
            copies: seed.one_of("copies", &[1, 1, 2, 2, 2, 3, 3, 9]),
            snapshot_log_bytes: seed
                .one_of("snapshot_log_bytes", &[16 << 10, 64 << 10, 256 << 10, 64 << 20]),
            repair_after: seed.millis("repair_after", &[1000, 6000, 600_000]),
            move_rate: seed.one_of("move_rate", &[4 << 10, 64 << 10, 8 << 20]),
            file_rate: 8 << 20,
            sync_time: seed.millis("sync_time", &[1, 5, 30]),
            people: seed.one_of("people", &[2, 3, 4]),
            preferred_leader: None,
            has_push: false,
        }
    }
}

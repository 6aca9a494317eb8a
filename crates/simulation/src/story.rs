//! The course of one run: rounds of work and faults. After each, the clusters must heal and pass an
//! audit.

use crate::audit::{self, health, notifications, progress, watch};
use crate::chance::{self, scoped};
use crate::cluster::Cluster;
use crate::machines::{Machine, steps};
use crate::model::Site;
use crate::plan::{Nuisance, Plan};
use crate::push_service::PushService;
use crate::selection::Selection;
use crate::wait::until;
use crate::world::World;
use crate::{faults, observer, round_trips, trace, workload};
use std::time::Duration;
use tokio::task::spawn_local;
use tokio::time::sleep;

/// Real time after which a single step counts as one that never ends.
const STEP_LIMIT: Duration = Duration::from_secs(120);
/// Longer than the time limit of any operation.
const ENDING: Duration = Duration::from_secs(300);
/// The most rounds that are added to reach the required events of a fixed seed.
const EXTRA_ROUNDS: usize = 12;

pub(crate) fn run(selection: Selection) -> ! {
    let seed = selection.seed;
    // From here on, the process's `getrandom` is seeded: `rand`, hash maps, and tokio's `select!`.
    // The clocks of std always read zero in this program, since it links mad-turmoil.
    mad_turmoil::rand::set_rng(rand::SeedableRng::seed_from_u64(seed));
    // A new thread has drawn nothing yet. Unoptimised futures need a large stack.
    let thread = std::thread::Builder::new().stack_size(64 << 20).spawn(move || {
        trace::begin(selection.name());
        chance::begin(seed);
        let plan = selection.plan();
        note!("{plan:?}");
        steps::run(seed, plan.tick, plan.distances, scoped("story", tell(plan)))
    });
    thread.unwrap();
    loop {
        let before = steps::count();
        #[expect(clippy::disallowed_methods, reason = "a deadline would need a clock")]
        std::thread::sleep(STEP_LIMIT);
        if steps::count() == before {
            eprintln!("Seed {seed}: step {before} never ends: a task spins, or blocks the thread");
            std::process::exit(1);
        }
    }
}

async fn tell(plan: Plan) {
    let world = set_up(plan).await;
    if world.plan.counts_round_trips {
        world.laptops[0].run(scoped("round trips", round_trips::count(world))).await.unwrap();
        trace::finish(None);
    }
    let auditor = Machine::new("auditor".to_owned(), [10, 0, 0, 2]).await;
    let missing =
        || Vec::from_iter(world.plan.required_events.iter().filter(|it| !trace::has_event(it)));
    let extra_rounds = std::iter::repeat_n(world.plan.rounds.last().unwrap(), EXTRA_ROUNDS)
        .take_while(|_| !missing().is_empty())
        .inspect(|_| note!("== still required: {:?}", missing()));
    for (round, length) in world.plan.rounds.iter().chain(extra_rounds).enumerate() {
        if world.clusters.len() > 1 && round == usize::from(world.plan.links_late) {
            world.is_linked.set(true);
            health::link(world).await;
        }
        if round == 0 && world.plan.has_common_room {
            workload::open_common_room(world).await;
        }
        note!("== round {}", round + 1);
        world.is_extra_round.set(round >= world.plan.rounds.len());
        world.set_active(true);
        sleep(*length).await;
        note!("== the faults end");
        world.set_active(false);
        until(ENDING, async || (!world.is_idle()).then(|| "an operation hangs".to_owned())).await;
        health::heal(world).await;
        note!("== audit");
        scoped("audit", audit::run(world, auditor)).await;
    }
    ensure!(missing().is_empty(), "the seed no longer covers {:?}", missing());
    scoped("backup audit", audit::of_backup(world, auditor)).await;
    trace::finish(None)
}

async fn set_up(plan: Plan) -> &'static World {
    let mut clusters = Vec::new();
    for (site, cluster) in Site::LINKED.into_iter().zip(&plan.clusters) {
        clusters.push(Cluster::new(site, cluster, plan.has_keys).await);
    }
    let mut laptops = Vec::new();
    for number in 1..=2 {
        laptops.push(Machine::new(format!("laptop{number}"), [10, 0, 1, number]).await);
    }
    let devices = workload::devices(&plan, &clusters, &laptops);
    let push_service =
        if plan.clusters[0].has_push { Some(PushService::new().await) } else { None };
    let world = World::new(plan, clusters, laptops, devices, push_service);
    observer::begin(world);
    for cluster in &world.clusters {
        spawn_local(cluster.supervise());
    }
    world.laptops.iter().for_each(|laptop| workload::start_on(world, laptop));
    health::heal(world).await;
    for cluster in &world.clusters {
        cluster.is_founded.set(true);
        spawn_local(scoped("administrator", workload::administer(world, cluster)));
        spawn_local(scoped("status checks", watch::troubles(world, cluster)));
        spawn_local(watch::lagging_holders(world, cluster));
        spawn_local(watch::lagging_servers(world, cluster));
        spawn_local(watch::reserves(cluster));
        spawn_local(scoped("copy checks", watch::copies(world, cluster)));
    }
    // A lossy network leaves no server healthy.
    if !world.plan.nuisances.contains(&Nuisance::BadNetwork) {
        for device in &world.devices {
            spawn_local(progress::of_device(world, device));
        }
    }
    notifications::begin(world);
    spawn_local(scoped("faults", faults::run(world)));
    spawn_local(scoped("nuisances", faults::elections::run(world, world.clusters[0])));
    world
}

//! Reports which parts of a sharded history the remaining servers hold, and how to merge them.

use super::plan::Plan;
use rustchat_chat::shards::Slots;

pub fn held_slots(plan: &Plan) -> Slots {
    plan.history.as_ref().map_or(Slots::ALL, |history| history.slots.iter().copied().collect())
}

/// The other servers whose history `best` may need. Those that hold none of its missing slots
/// count too: they may have been copying them.
pub fn donors<'a>(plans: &'a [Plan], best: &Plan) -> Vec<&'a Plan> {
    let is_other =
        |plan: &&Plan| plan.generation == best.generation && plan.raft_id != best.raft_id;
    let has_data = |plan: &&Plan| plan.applied.is_some() && held_slots(best) != Slots::ALL;
    plans.iter().filter(is_other).filter(has_data).collect()
}

/// The slots that none of the servers holds.
pub fn lost(plans: &[Plan], best: &Plan) -> Slots {
    donors(plans, best).into_iter().fold(!held_slots(best), |lost, plan| lost - held_slots(plan))
}

/// The slots whose holders are all further behind than the log of `best` reaches.
fn out_of_reach(plans: &[Plan], best: &Plan) -> Slots {
    let reached = donors(plans, best)
        .into_iter()
        .filter(|plan| plan.commit.max(plan.applied) >= best.snapshot);
    reached.fold(!held_slots(best) - lost(plans, best), |slots, plan| slots - held_slots(plan))
}

pub fn warnings(plans: &[Plan], best: &Plan) -> Vec<String> {
    let Some(history) = &best.history else { return Vec::new() };
    let mut all = Vec::new();
    let lost = lost(plans, best);
    let elsewhere = !held_slots(best) - lost;
    if !elsewhere.is_empty() {
        all.push(format!(
            "{} are only on the other remaining servers: merge their backups before any of them \
             joins",
            history.describe(elsewhere)
        ));
    }
    let behind = out_of_reach(plans, best);
    if !behind.is_empty() {
        all.push(format!(
            "{} are only on servers that are further behind than the log of server {} reaches: \
             their newest messages are lost unless you merge a newer backup",
            history.describe(behind),
            best.id
        ));
    }
    if !lost.is_empty() {
        all.push(format!(
            "{} are on none of these servers, and are lost unless you add an earlier backup with \
             `rustchat backup merge` before other servers join",
            history.describe(lost)
        ));
    }
    all
}

//! Makes the chosen server the only voter of its cluster.

use super::error::PlanError;
use super::plan::{self, Plan};
use rustchat_chat::command::Command;
use rustchat_chat::shards::ShardCommand;
use rustchat_os::clock::now_ms;
use rustchat_raft::recovery::{self, Recovered, RecoveryError};
use rustchat_store::Store;
use rustchat_wire::log::encode_command;

/// Checks that the plan describes this server's current data, and chooses this server.
pub fn check(now: &Plan, plans: &[Plan], best: &Plan) -> Result<(), PlanError> {
    let Some(own) = plans.iter().find(|plan| plan.incarnation == now.incarnation) else {
        return Err(PlanError::NotIncluded {
            server: now.id.clone(),
            cluster: now.cluster.clone(),
        });
    };
    if !own.is_of(now) {
        return Err(PlanError::Changed(now.id.clone()));
    }
    if best.incarnation != now.incarnation {
        return Err(PlanError::OtherChosen(best.id.clone()));
    }
    Ok(())
}

pub async fn recover(store: &dyn Store, now: &Plan, bump: u64) -> Result<Recovered, RecoveryError> {
    let same = store.bounds().last.map(plan::LogPosition::from) == now.last
        && store.identity().raft_id == now.raft_id;
    if !same {
        return Err(RecoveryError::Refused(
            "the data has just been changed: start again".to_owned(),
        ));
    }
    let generation = now.generation + 1;
    let mut commands = vec![Command::Recover { generation, skip: bump }];
    if now.history.is_some() {
        commands.push(Command::Shards(ShardCommand::Collapse { raft_id: now.raft_id }));
    }
    let items = commands.iter().map(encode_command).collect();
    recovery::recover(store, generation, items, now_ms()).await
}

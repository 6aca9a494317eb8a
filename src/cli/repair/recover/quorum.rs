//! `rustchat recover quorum`: makes one server the only voter of its cluster. Refuses if another
//! server may have more, and copies the data before changing it.

use super::choice::{choose, chosen, warnings};
use super::history;
use super::plan::{self, Plan, make_plan};
use crate::cli::administer::backup::rollback;
use crate::cli::console::json::print_json_line;
use crate::cli::machine::data_location::{DataLocationArgs, open_stopped, refused};
use crate::cli::machine::data_owner::KeepOwner;
use crate::cli::machine::reserve::{Reserve, check_database};
use crate::cli::outcome::{Failure, Kind};
use crate::cli::runtime::wait_for;
use rustchat_chat::command::Command;
use rustchat_chat::shards::ShardCommand;
use rustchat_chat::text::printable;
use rustchat_chat::text::time::rfc3339;
use rustchat_os::clock::now_ms;
use rustchat_raft::recovery::{self, Recovered};
use rustchat_server::mongo;
use rustchat_store::check::DataLocation;
use rustchat_store::{Store, embedded};
use rustchat_wire::log::encode_command;
use serde_json::json;
use std::io::Write;
use std::path::Path;

pub(super) fn run(
    out: &mut impl Write,
    location: &DataLocationArgs,
    file: &Path,
    accepted: &str,
    bump: u64,
    as_json: bool,
) -> Result<(), Failure> {
    let plans = plan::read(file)?;
    let choice = choose(&plans)?;
    let best = chosen(&plans, &choice)?;
    let refuse = |text: String| Failure::text(Kind::Refused, text);
    if accepted != best.cluster {
        return Err(refuse(format!(
            "--accept-loss names another cluster than the plan: that is {}",
            best.cluster
        )));
    }
    let found = location.find()?;
    let (now, survey) = make_plan(&found)?;
    check(&now, &plans, best)?;
    let warnings = warnings(&plans, best, &choice);
    if !as_json {
        warnings.iter().try_for_each(|text| writeln!(out, "warning: {}", printable(text)))?;
        out.flush()?;
    }
    let location = found.location;
    let _owner = KeepOwner::of_data(&location);
    let (copy, recovered) = wait_for(change(&location, &now, bump))?;
    let mut steps = Vec::new();
    if choice.may_lose {
        let state = rollback::latest_state(survey);
        steps = rollback::access(&state, &rfc3339(state.meta().last_at_ms));
    }
    steps.extend(history::steps(&plans, &now));
    if !as_json {
        return report(out, &now, &copy, &recovered, &steps);
    }
    print_json_line(json!({
        "cluster": now.cluster, "copy": copy, "generation": now.generation + 1,
        "last": plan::LogPosition::from(recovered.last), "node": now.id, "notes": steps,
        "uncommitted": recovered.uncommitted, "warnings": warnings,
    }))
    .map(drop)
}

/// Checks that the plan describes this server's current data, and chooses this server.
fn check(now: &Plan, plans: &[Plan], best: &Plan) -> Result<(), Failure> {
    let refuse = |text: String| Err(Failure::text(Kind::Refused, text));
    let Some(own) = plans.iter().find(|plan| plan.incarnation == now.incarnation) else {
        return refuse(format!(
            "the plan does not include the data here, of server {} of cluster {}: make its plan, and \
             merge it with those of the other servers",
            now.id, now.cluster
        ));
    };
    if !own.is_of(now) {
        return refuse(format!(
            "the data here, of server {}, has changed since the plan was made: make a new one",
            now.id
        ));
    }
    if best.incarnation != now.incarnation {
        return refuse(format!(
            "the plan chooses server {}: run this there, and on no other server",
            best.id
        ));
    }
    Ok(())
}

/// Copies the data, then changes it. Returns where the copy is.
async fn change(
    location: &DataLocation,
    now: &Plan,
    bump: u64,
) -> Result<(String, Recovered), Failure> {
    let copy = copy_aside(location).await?;
    let store = open_stopped(location, now.node_id()?).await?;
    let changed = recover(store.as_ref(), now, bump).await;
    let closed = store.close().await;
    let recovered = changed?;
    closed?;
    Ok((copy, recovered))
}

async fn recover(store: &dyn Store, now: &Plan, bump: u64) -> Result<Recovered, Failure> {
    let same = store.bounds().last.map(plan::LogPosition::from) == now.last
        && store.identity().raft_id == now.raft_id;
    if !same {
        return Err(Failure::text(Kind::Refused, "the data has just been changed: start again"));
    }
    let generation = now.generation + 1;
    let mut commands = vec![Command::Recover { generation, skip: bump }];
    if now.history.is_some() {
        commands.push(Command::Shards(ShardCommand::Collapse { raft_id: now.raft_id }));
    }
    let items = commands.iter().map(encode_command).collect();
    Ok(recovery::recover(store, generation, items, now_ms()).await?)
}

async fn copy_aside(location: &DataLocation) -> Result<String, Failure> {
    match location {
        DataLocation::Directory(dir) => {
            Reserve::on(dir).check(embedded::bytes_to_copy(dir)?)?;
            Ok(embedded::copy_aside(dir).map_err(refused)?.display().to_string())
        }
        DataLocation::Database(database) => {
            check_database(database, |documents| documents).await?;
            mongo::copy_aside(database).await.map_err(refused)
        }
    }
}

fn report(
    out: &mut impl Write,
    now: &Plan,
    copy: &str,
    recovered: &Recovered,
    steps: &[String],
) -> Result<(), Failure> {
    let node_id = printable(&now.id);
    let generation = now.generation + 1;
    writeln!(out, "a copy of the old data is in {}", printable(copy))?;
    writeln!(out, "no deletion reaches it: delete it once the cluster has a new backup")?;
    writeln!(out, "the log is kept up to entry {}", plan::LogPosition::from(recovered.last))?;
    writeln!(out, "uncommitted entries kept: {}", recovered.uncommitted)?;
    writeln!(
        out,
        "server {node_id} is now the only voter of cluster {}, generation {generation}",
        printable(&now.cluster)
    )?;
    for step in steps {
        writeln!(out, "{}", printable(step))?;
    }
    writeln!(out, "next: start it; then, on every other server: rustchat serve --rejoin")?;
    Ok(())
}

//! `rustchat recover quorum`: makes one server the only voter of its cluster. Refuses if another
//! server may have more, and copies the data before changing it.

use super::advice::merge_steps;
use super::plan_file::{make_plan, read};
use rustchat_admin_api::progress::Progress;
use rustchat_backup::recovery::choice::{choose, chosen, warnings};
use rustchat_backup::recovery::quorum::{check, recover};
use rustchat_backup::recovery::{plan, rollback};
use rustchat_chat::text::time::rfc3339;
use rustchat_cli_core::console::json::print_json_line;
use rustchat_cli_core::console::output::print_line;
use rustchat_cli_core::console::progress::Meter;
use rustchat_cli_core::machine::data_location::{DataLocationArgs, refused, with_store};
use rustchat_cli_core::machine::data_owner::KeepOwner;
use rustchat_cli_core::machine::installed::Machine;
use rustchat_cli_core::machine::reserve::{Reserve, check_database};
use rustchat_cli_core::outcome::{Failure, Kind, Outcome};
use rustchat_cli_core::runtime::wait_for;
use rustchat_cli_core::shared_args::TrustArgs;
use rustchat_cli_core::stores;
use rustchat_net::survey::ask_and_confirm;
use rustchat_report::judge::{Verdict, judge};
use rustchat_store::check::DataLocation;
use rustchat_store::embedded;
use serde_json::json;
use std::path::Path;
use std::time::Duration;

const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);

pub(super) fn run(
    location: &DataLocationArgs,
    file: &Path,
    accepted: &str,
    bump: u64,
    as_json: bool,
) -> Outcome {
    let plans = read(file)?;
    let choice = choose(&plans)?;
    let best = chosen(&plans, &choice)?;
    if accepted != best.cluster {
        let text = "--accept-loss names another cluster than the plan: that is";
        return Err(Failure::text(Kind::Refused, format!("{text} {}", best.cluster)));
    }
    let found = location.find()?;
    let (now, survey) = make_plan(&found)?;
    check(&now, &plans, best)?;
    wait_for(check_majority_is_lost(location.nodes.as_deref(), &now))?;
    let warnings = warnings(&plans, best, &choice);
    if !as_json {
        for text in &warnings {
            print_line(&format!("warning: {text}"))?;
        }
    }
    let location = found.location;
    let _owner = KeepOwner::of_data(&location);
    let node_id = now.node_id()?;
    let (copy, recovered) = wait_for(async {
        let meter = Meter::step("step 1 of 2: copying the old data");
        let copy = copy_aside(&location).await?;
        meter.set(Progress::step("step 2 of 2: recovering"));
        let recovered =
            with_store(&location, node_id, async |store| Ok(recover(&*store, &now, bump).await?));
        Ok((copy, recovered.await?))
    })?;
    let mut consequences = Vec::new();
    if choice.may_lose {
        let state = rollback::latest_state(survey);
        consequences = rollback::access(&state, &rfc3339(state.meta().last_at_ms));
    }
    let steps = [consequences.clone(), merge_steps(&plans, &now)].concat();
    let generation = now.generation + 1;
    let last = plan::LogPosition::from(recovered.last);
    if as_json {
        return print_json_line(json!({
            "cluster": now.cluster, "copy": copy, "generation": generation, "last": last,
            "node": now.id, "notes": steps, "uncommitted": recovered.uncommitted,
            "warnings": warnings, "consequences": consequences,
        }));
    }
    print_line(&format!("a copy of the old data is in {copy}"))?;
    print_line("no deletion reaches it: delete it once the cluster has a new backup")?;
    print_line(&format!("the log is kept up to entry {last}"))?;
    print_line(&format!("uncommitted entries kept: {}", recovered.uncommitted))?;
    let cluster = format!("cluster {}, generation {generation}", now.cluster);
    print_line(&format!("server {node_id} is now the only voter of {cluster}"))?;
    for step in steps {
        print_line(&step)?;
    }
    print_line("next: start it; then, on every other server: rustchat serve --rejoin")
}

/// Rejects the recovery if the other servers are seen to work, because it would split the cluster.
/// A recovery needs only the data, so the check is skipped without `nodes.conf` or readable keys.
async fn check_majority_is_lost(nodes: Option<&Path>, plan: &plan::Plan) -> Result<(), Failure> {
    let Ok(listed) = Machine::find(nodes).and_then(|machine| machine.nodes()) else {
        return Ok(());
    };
    let Ok(security) = TrustArgs::default().of_operator(nodes) else { return Ok(()) };
    let targets = listed.nodes.iter().map(|node| node.address().for_clients()).collect();
    let mut rows = ask_and_confirm(targets, ANSWER_TIMEOUT, None, security).await;
    rows.retain(|row| {
        row.fresh().is_none_or(|s| {
            s.cluster.to_string() == plan.cluster && s.generation == plan.generation
        })
    });
    if matches!(judge(&rows).verdict, Verdict::Healthy | Verdict::Degraded) {
        let text = "the cluster still has a leader and a majority, so it needs no recovery: start \
                    this server again, and run `rustchat status`";
        return Err(Failure::text(Kind::Refused, text));
    }
    Ok(())
}

/// Returns the name of the copy.
async fn copy_aside(location: &DataLocation) -> Result<String, Failure> {
    match location {
        DataLocation::Directory(dir) => {
            Reserve::on(dir).check(embedded::bytes_to_copy(dir)?)?;
            Ok(embedded::copy_aside(dir).map_err(refused)?.display().to_string())
        }
        DataLocation::Database(database) => {
            check_database(database, |documents| documents).await?;
            stores::mongo().map_err(refused)?.copy_aside(database).await.map_err(refused)
        }
    }
}

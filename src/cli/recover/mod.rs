//! `rustchat recover`: continues a cluster with one of its remaining servers after a majority is
//! lost permanently. While the servers are stopped, a plan file is made for each, which says what
//! the server has. The plans are compared, and the chosen server becomes the only voter.

pub(super) mod args;

mod choice;
mod history;
mod plan;
mod quorum;

use super::chat_session::rfc3339;
use super::outcome::{End, Failure, Kind, Outcome};
use super::output::output;
use super::owner::KeepOwner;
use super::place::{DataLocationArgs, refused};
use super::shell;
use args::RecoverCommand;
use choice::{Choice, choose};
use plan::Plan;
use rustchat_chat::text::{printable, printable_json};
use rustchat_os::clock::now_ms;
use rustchat_store::check;
use serde_json::json;
use std::io::{BufWriter, Write};
use std::path::{Path, PathBuf};

pub(super) fn run(command: &RecoverCommand) -> Outcome {
    let mut out = BufWriter::new(output());
    match command {
        RecoverCommand::Plan { place, out: file, merge, json } if merge.is_empty() => {
            make(&mut out, place, file.as_deref(), *json)?;
        }
        RecoverCommand::Plan { out: file, merge, json, .. } => {
            compare(&mut out, merge, file.as_deref(), *json)?;
        }
        RecoverCommand::Quorum { place, plan, accept_data_loss, bump } => {
            quorum::run(&mut out, place, plan, accept_data_loss, *bump)?;
        }
    }
    out.flush()?;
    Ok(End::Done)
}

/// Makes the plan of a stopped server.
fn make_plan(args: &DataLocationArgs) -> Result<(Plan, check::Survey), Failure> {
    let place = args.find()?;
    let _owner = KeepOwner::of_data(&place);
    let survey = rustchat_server::stopped_store::survey(&place).map_err(refused)?;
    let plan = Plan::of(&place, &survey, rfc3339(now_ms()))?;
    Ok((Plan { options: args.options(&place), ..plan }, survey))
}

fn make(
    out: &mut impl Write,
    place: &DataLocationArgs,
    file: Option<&Path>,
    json: bool,
) -> Result<(), Failure> {
    let (plan, _) = make_plan(place)?;
    if let Some(file) = file {
        plan::write(file, &plan)?;
    }
    if json {
        return print_json(out, &plan);
    }
    let at = |at: Option<plan::LogPosition>| at.map_or_else(|| "-".to_owned(), |at| at.to_string());
    writeln!(out, "cluster      {} ({})", printable(&plan.cluster), printable(&plan.cluster_name))?;
    writeln!(out, "generation   {}", plan.generation)?;
    writeln!(out, "server       {} (Raft ID {})", printable(&plan.id), plan.raft_id)?;
    writeln!(out, "last entry   {}", at(plan.last))?;
    writeln!(out, "committed    {}", at(plan.commit))?;
    writeln!(out, "applied      {}", at(plan.applied))?;
    writeln!(out, "snapshot     {}", at(plan.snapshot))?;
    writeln!(out, "voted        in term {}", plan.term)?;
    if let Some(held) = &plan.history {
        writeln!(out, "history      {}", held.describe(history::held(&plan)))?;
    }
    for member in &plan.members {
        let role = if member.voter { "voter" } else { "learner" };
        writeln!(
            out,
            "member       {} at {} ({role}, {})",
            printable(&member.id),
            printable(&member.host),
            member.raft_id
        )?;
    }
    if let Some(file) = file {
        writeln!(out, "plan         {}", file.display())?;
    }
    Ok(())
}

fn compare(
    out: &mut impl Write,
    files: &[PathBuf],
    file: Option<&Path>,
    json: bool,
) -> Result<(), Failure> {
    let mut plans = Vec::new();
    for file in files {
        plans.extend(plan::read(file)?);
    }
    let choice = choose(&plans)?;
    let best = chosen(&plans, &choice)?.clone();
    let merged = plan::merged(plans);
    if let Some(file) = file {
        plan::write(file, &merged)?;
    }
    if json {
        let missing: Vec<_> = choice.missing.iter().map(u64::to_string).collect();
        let lost: Vec<_> = history::lost(&merged.plans, &best).iter().collect();
        let donors = history::donors(&merged.plans, &best);
        let donors: Vec<_> = donors.iter().map(|plan| &plan.id).collect();
        return print_json(
            out,
            &json!({
                "best": best.id, "cluster": best.cluster, "generation": best.generation,
                "majority": choice.majority, "may_lose": choice.may_lose, "missing": missing,
                "outdated": choice.outdated, "plans": merged.plans, "schema": merged.schema,
                "uncommitted": best.uncommitted(), "lost_slots": lost, "merge_from": donors,
            }),
        );
    }
    for plan in &merged.plans {
        let last = plan.last.map_or_else(|| "nothing".to_owned(), |at| at.to_string());
        let id = printable(&plan.id);
        let generation = plan.generation;
        let held = plan.history.as_ref().map(|held| held.describe(history::held(plan)));
        let held = held.map(|held| format!(", holds {held}")).unwrap_or_default();
        writeln!(out, "server {id}: generation {generation}, last entry {last}{held}")?;
    }
    let id = printable(&best.id);
    writeln!(out, "continue with server {id}: its last entry is the newest")?;
    for warning in warnings(&merged.plans, &best, &choice) {
        writeln!(out, "warning: {}", printable(&warning))?;
    }
    if let Some(file) = file {
        let options = best.shell_options();
        let plan = shell::path(file);
        let cluster = shell::word(&best.cluster);
        let command =
            format!("rustchat recover quorum {options}--plan {plan} --accept-data-loss {cluster}");
        writeln!(out, "on server {id}, with the merged plan there: {}", printable(&command))?;
        for step in history::steps(&merged.plans, &best) {
            writeln!(out, "{}", printable(&step))?;
        }
    }
    Ok(())
}

fn chosen<'a>(plans: &'a [Plan], choice: &Choice) -> Result<&'a Plan, Failure> {
    plans.get(choice.best).ok_or_else(|| Failure::text(Kind::Refused, "there are no plans"))
}

/// What the administrator must know before the cluster continues with `best` alone.
fn warnings(plans: &[Plan], best: &Plan, choice: &Choice) -> Vec<String> {
    let mut all = Vec::new();
    let node_id = |id: &u64| (id % 1000).to_string();
    let missing: Vec<_> = choice.missing.iter().map(node_id).collect();
    let missing = missing.join(", ");
    let is_whole = history::lost(plans, best).is_empty();
    if choice.majority && !is_whole {
        all.push("these servers are a majority: they can run without a recovery".to_owned());
    } else if choice.majority {
        all.push(
            "these servers are a majority: start them as they are, nothing is lost; a recovery \
             is not needed"
                .to_owned(),
        );
    } else if choice.may_lose {
        all.push(format!(
            "no plan of servers {missing}: together they may have acknowledged messages after \
             entry {}, which will be lost; if one of them can still be read, make its plan first",
            best.last.map_or(0, |at| at.index)
        ));
    } else if !missing.is_empty() && is_whole {
        all.push(format!(
            "no plan of servers {missing}: they were no majority, so every acknowledged message is \
             in one of these plans, and nothing is lost"
        ));
    }
    all.extend(history::warnings(plans, best));
    if best.uncommitted() > 0 {
        all.push(format!(
            "{} entries at the end of the log are kept, although it is unknown whether they were \
             committed",
            best.uncommitted()
        ));
    }
    if !choice.outdated.is_empty() {
        all.push(format!(
            "servers {} are of an earlier generation and were left behind by an earlier recovery",
            choice.outdated.join(", ")
        ));
    }
    all
}

fn print_json(out: &mut impl Write, document: &impl serde::Serialize) -> Result<(), Failure> {
    let text = serde_json::to_string(document).map_err(|why| Failure::text(Kind::Bug, why))?;
    Ok(writeln!(out, "{}", printable_json(&text))?)
}

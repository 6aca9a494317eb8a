//! `rustchat recover`: continues a cluster with one of its remaining servers after a majority is
//! lost permanently. While the servers are stopped, a plan file is made for each, which says what
//! the server has. The plans are compared, and the chosen server becomes the only voter.

pub(crate) mod args;

mod advice;
pub(crate) mod plan_file;
mod quorum;

use advice::{merge_steps, quorum_command};
use args::RecoverCommand;
use plan_file::make_plan;
use rustchat_backup::recovery::choice::{choose, chosen, warnings};
use rustchat_backup::recovery::{history, plan};
use rustchat_chat::text::{printable, printable_json};
use rustchat_cli_core::console::output::{output, print_line};
use rustchat_cli_core::machine::data_location::DataLocationArgs;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use serde_json::json;
use std::io::Write;
use std::path::{Path, PathBuf};

pub(crate) fn run(command: &RecoverCommand) -> Outcome {
    match command {
        RecoverCommand::Plan { location, out: file, merge, json } if merge.is_empty() => {
            make(location, file.as_deref(), *json)
        }
        RecoverCommand::Plan { out: file, merge, json, .. } => {
            compare(merge, file.as_deref(), *json)
        }
        RecoverCommand::Quorum { location, plan, accept_loss, bump, json } => {
            quorum::run(location, plan, accept_loss, *bump, *json)
        }
    }
}

fn make(location: &DataLocationArgs, file: Option<&Path>, json: bool) -> Outcome {
    let (plan, _) = make_plan(&location.find_to_read()?)?;
    if let Some(file) = file {
        plan_file::write(file, &plan)?;
    }
    if json {
        return print_json(&plan);
    }
    let at = |at: Option<plan::LogPosition>| at.map_or_else(|| "-".to_owned(), |at| at.to_string());
    let mut out = output();
    writeln!(out, "cluster      {} ({})", printable(&plan.cluster), printable(&plan.cluster_name))?;
    writeln!(out, "generation   {}", plan.generation)?;
    writeln!(out, "server       {} (Raft ID {})", printable(&plan.id), plan.raft_id)?;
    writeln!(out, "last entry   {}", at(plan.last))?;
    writeln!(out, "committed    {}", at(plan.commit))?;
    writeln!(out, "applied      {}", at(plan.applied))?;
    writeln!(out, "snapshot     {}", at(plan.snapshot))?;
    writeln!(out, "voted        in term {}", plan.term)?;
    if let Some(shards) = &plan.history {
        writeln!(out, "history      {}", shards.describe(history::held_slots(&plan)))?;
    }
    for member in &plan.members {
        let role = if member.voter { "voter" } else { "learner" };
        let plan::PlannedMember { id, host, raft_id, .. } = member;
        print_line(&format!("member       {id} at {host} ({role}, {raft_id})"))?;
    }
    if let Some(file) = file {
        writeln!(out, "plan         {}", file.display())?;
    }
    Ok(End::Done)
}

fn compare(files: &[PathBuf], file: Option<&Path>, json: bool) -> Outcome {
    let mut plans = Vec::new();
    for file in files {
        plans.extend(plan_file::read(file)?);
    }
    let choice = choose(&plans)?;
    let best = chosen(&plans, &choice)?.clone();
    let merged = plan::MergedPlans { plans, schema: plan::SCHEMA };
    if let Some(file) = file {
        plan_file::write(file, &merged)?;
    }
    if json {
        let missing: Vec<_> = choice.missing.iter().map(ToString::to_string).collect();
        let lost: Vec<_> = history::lost(&merged.plans, &best).iter().collect();
        let donors = history::donors(&merged.plans, &best);
        let donors: Vec<_> = donors.iter().map(|plan| &plan.id).collect();
        return print_json(&json!({
            "best": best.id, "cluster": best.cluster, "generation": best.generation,
            "majority": choice.majority, "may_lose": choice.may_lose, "missing": missing,
            "outdated": choice.outdated, "plans": merged.plans, "schema": merged.schema,
            "uncommitted": best.uncommitted(), "lost_slots": lost, "merge_from": donors,
            "command": file.map(|file| quorum_command(&best, file)),
        }));
    }
    let mut out = output();
    for plan in &merged.plans {
        let last = plan.last.map_or_else(|| "nothing".to_owned(), |at| at.to_string());
        let id = printable(&plan.id);
        let generation = plan.generation;
        let holding =
            plan.history.as_ref().map(|shards| shards.describe(history::held_slots(plan)));
        let holding = holding.map(|holding| format!(", holds {holding}")).unwrap_or_default();
        writeln!(out, "server {id}: generation {generation}, last entry {last}{holding}")?;
    }
    let id = printable(&best.id);
    writeln!(out, "continue with server {id}: its last entry is the newest")?;
    for warning in warnings(&merged.plans, &best, &choice) {
        writeln!(out, "warning: {}", printable(&warning))?;
    }
    if let Some(file) = file {
        let command = quorum_command(&best, file);
        writeln!(out, "on server {id}, with the merged plan there: {}", printable(&command))?;
        for step in merge_steps(&merged.plans, &best) {
            print_line(&step)?;
        }
    }
    Ok(End::Done)
}

fn print_json(document: &impl serde::Serialize) -> Outcome {
    let text = serde_json::to_string(document).map_err(|why| Failure::text(Kind::Bug, why))?;
    writeln!(output(), "{}", printable_json(&text))?;
    Ok(End::Done)
}

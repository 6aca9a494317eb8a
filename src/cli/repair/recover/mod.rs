//! `rustchat recover`: continues a cluster with one of its remaining servers after a majority is
//! lost permanently. While the servers are stopped, a plan file is made for each, which says what
//! the server has. The plans are compared, and the chosen server becomes the only voter.

pub(crate) mod args;

mod choice;
mod history;
mod plan;
mod quorum;

use crate::cli::console::output::output;
use crate::cli::console::shell;
use crate::cli::machine::data_location::DataLocationArgs;
use crate::cli::outcome::{End, Failure, Kind, Outcome};
use args::RecoverCommand;
use choice::{choose, chosen, warnings};
use plan::make_plan;
use rustchat_chat::text::{printable, printable_json};
use serde_json::json;
use std::io::{BufWriter, Write};
use std::path::{Path, PathBuf};

pub(crate) fn run(command: &RecoverCommand) -> Outcome {
    let mut out = BufWriter::new(output());
    match command {
        RecoverCommand::Plan { location, out: file, merge, json } if merge.is_empty() => {
            make(&mut out, location, file.as_deref(), *json)?;
        }
        RecoverCommand::Plan { out: file, merge, json, .. } => {
            compare(&mut out, merge, file.as_deref(), *json)?;
        }
        RecoverCommand::Quorum { location, plan, accept_loss, bump, json } => {
            quorum::run(&mut out, location, plan, accept_loss, *bump, *json)?;
        }
    }
    out.flush()?;
    Ok(End::Done)
}

fn make(
    out: &mut impl Write,
    location: &DataLocationArgs,
    file: Option<&Path>,
    json: bool,
) -> Result<(), Failure> {
    let (plan, _) = make_plan(&location.find_to_read()?)?;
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
    if let Some(shards) = &plan.history {
        writeln!(out, "history      {}", shards.describe(history::held_slots(&plan)))?;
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
                "command": file.map(|file| quorum_command(&best, file)),
            }),
        );
    }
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
        for step in history::steps(&merged.plans, &best) {
            writeln!(out, "{}", printable(&step))?;
        }
    }
    Ok(())
}

fn quorum_command(best: &plan::Plan, merged: &Path) -> String {
    let options = shell::words(&best.options);
    let plan = shell::path(merged);
    let cluster = shell::word(&best.cluster);
    format!("rustchat recover quorum {options}--plan {plan} --accept-loss {cluster}")
}

fn print_json(out: &mut impl Write, document: &impl serde::Serialize) -> Result<(), Failure> {
    let text = serde_json::to_string(document).map_err(|why| Failure::text(Kind::Bug, why))?;
    Ok(writeln!(out, "{}", printable_json(&text))?)
}

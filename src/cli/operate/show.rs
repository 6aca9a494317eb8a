//! Shows members, leader and health from what the servers report. Works without a leader.

use super::args::HealthArgs;
use super::print::print_text;
use crate::cli::connect_args::TargetArgs;
use crate::cli::installed::Machine;
use crate::cli::json::print_json;
use crate::cli::outcome::{End, Failure, Outcome};
use crate::cli::output::print_lines;
use rustchat_chat::text::printable;
use rustchat_net::survey::{ask, ask_all};
use rustchat_report::columns::{Column, lay_out};
use rustchat_report::health::{Check, lines, ready};
use rustchat_report::judge::judge;
use rustchat_report::{NodeReport, health as probes};
use rustchat_wire::status::Status;
use serde_json::json;
use std::time::Duration;

/// Timeout for the answer of one server.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);

/// The answers of all servers.
pub(super) async fn survey(args: &TargetArgs) -> Result<Vec<NodeReport>, Failure> {
    let target = args.target()?;
    Ok(ask_all(target.addresses()?, ANSWER_TIMEOUT, None, target.security()?).await)
}

/// Prints the members of the cluster, as known to the most advanced server.
pub(in crate::cli) async fn member_list(target: &TargetArgs, as_json: bool) -> Outcome {
    let rows = survey(target).await?;
    let Some(newest) = furthest(&rows) else { return no_answer(&rows) };
    let answers = |id: u64| rows.iter().filter_map(NodeReport::fresh).find(|s| s.raft_id == id);
    if as_json {
        let members: Vec<_> = newest
            .members
            .iter()
            .map(|m| {
                json!({
                    "addr": m.server.for_clients(),
                    "applied": answers(m.raft_id).map(|s| s.applied),
                    "held": m.held,
                    "id": m.server.node_id().to_string(),
                    "raft_id": m.raft_id.to_string(),
                    "reachable": answers(m.raft_id).is_some(),
                    "role": answers(m.raft_id).map(|s| s.role.as_str()),
                    "voter": m.voter,
                })
            })
            .collect();
        let from = newest.node_id().to_string();
        return print_json(json!({ "from": from, "members": members }));
    }
    let columns = [
        Column::left("ID", 5),
        Column::left("VOTER", 9),
        Column::left("ROLE", 14),
        Column::left("ADDRESS", 24),
        Column::right("APPLIED", 10).gap(2),
        Column::fit("NOTE"),
    ];
    let lines = newest.members.iter().map(|member| {
        let own = answers(member.raft_id);
        let role = own.map_or("unreachable", |s| s.role.as_str());
        let applied = own.map_or("-".to_owned(), |s| s.applied.to_string());
        let voter = if member.voter { "yes" } else { "learner" };
        let note = if member.held { "waits for `member promote`" } else { "" };
        let address = member.server.for_clients();
        let id = format!("n{}", member.server.node_id());
        [&id, voter, role, &address, &applied, note].map(|cell| printable(cell).into_owned())
    });
    print_text(&lay_out(columns, lines).join("\n"))
}

pub(in crate::cli) async fn leader_show(target: &TargetArgs, as_json: bool) -> Outcome {
    let rows = survey(target).await?;
    let judgement = judge(&rows);
    let leader = judgement.leader.and_then(|position| rows.get(position));
    if as_json {
        let shown = leader.and_then(|row| {
            let status = row.fresh()?;
            Some(json!({ "addr": row.addr, "id": status.node_id().to_string(), "term": status.term }))
        });
        let live = judgement.live;
        let voters = judgement.voters;
        print_json(json!({ "leader": shown, "live": live, "voters": voters }))?;
        return Ok(match (shown, furthest(&rows)) {
            (Some(_), _) => End::Done,
            (None, Some(_)) => End::NotServing,
            (None, None) => End::NoAnswer,
        });
    }
    if let Some((row, status)) = leader.and_then(|row| Some((row, row.fresh()?))) {
        print_lines(&format!(
            "{} leads in term {} ({})",
            row.name(),
            status.term,
            printable(&row.addr)
        ))?;
        return Ok(End::Done);
    }
    let Some(newest) = furthest(&rows) else { return no_answer(&rows) };
    let last = newest.elections.last_leader.as_ref();
    let last = last.map_or(String::new(), |last| {
        format!(
            "; n{} led in term {} ({})",
            last.node_id(),
            last.term,
            printable(last.cause.as_str())
        )
    });
    print_lines(&format!(
        "no leader: {} of {} voters answer{last}",
        judgement.live, newest.voters
    ))?;
    Ok(End::NotServing)
}

/// Prints one line for each health check of one server.
pub(in crate::cli) async fn health(args: &HealthArgs) -> Outcome {
    let mut target = args.target.target()?;
    let machine = || Machine::find(args.target.admin.nodes.as_deref());
    // The operator's variables do not hide this machine's own server.
    if !args.target.names_a_server() && machine()?.file.is_some() {
        target.servers.clear();
    }
    let address = match target.servers.first() {
        Some(address) => address.clone(),
        None => machine()?.own_address()?,
    };
    let row = ask(address, args.within, None, target.security()?).await;
    let Some(status) = row.fresh() else {
        let why = row.error.as_ref().map_or("no answer", |(_, text)| text.as_str());
        let check = Check::new("answer", false, format!("{}: {why}", row.addr));
        print_checks(&[check], args.json)?;
        return Ok(End::NoAnswer);
    };
    let mut checks = vec![Check::new("answer", true, row.addr.clone())];
    checks.extend(probes::live(Duration::ZERO));
    checks.extend(ready(status));
    print_checks(&checks, args.json)?;
    Ok(if status.leader.is_none() {
        End::NotServing
    } else if checks.iter().any(|check| !check.ok) {
        End::Degraded
    } else {
        End::Done
    })
}

fn print_checks(checks: &[Check], as_json: bool) -> Outcome {
    if !as_json {
        return print_text(lines(checks).trim_end());
    }
    let object = |check: &Check| json!({ "name": check.name, "ok": check.ok, "text": check.text });
    let all: Vec<_> = checks.iter().map(object).collect();
    print_json(json!({ "checks": all, "ok": checks.iter().all(|check| check.ok) }))
}

fn furthest(rows: &[NodeReport]) -> Option<&Status> {
    rows.iter()
        .filter_map(NodeReport::fresh)
        .max_by_key(|s| (!s.members.is_empty(), s.generation, s.applied, s.term))
}

pub(super) fn no_answer(rows: &[NodeReport]) -> Outcome {
    for row in rows {
        let why = row.error.as_ref().map_or("no answer", |(_, text)| text.as_str());
        print_lines(&format!("{}: {}", printable(&row.addr), printable(why)))?;
    }
    Ok(End::NoAnswer)
}

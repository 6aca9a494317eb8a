//! Shows the members and the leader from what the servers report. Works without a leader.

use crate::cli::administer::survey::{no_answer, survey};
use rustchat_chat::text::printable;
use rustchat_cli_core::console::json::print_json;
use rustchat_cli_core::console::output::{print_lines, print_text};
use rustchat_cli_core::outcome::{End, Outcome};
use rustchat_cli_core::shared_args::TargetArgs;
use rustchat_report::columns::{Column, lay_out};
use rustchat_report::judge::judge;
use rustchat_report::{NodeReport, document};
use rustchat_wire::status::Status;
use serde_json::json;

/// Prints the members of the cluster, as known to the most advanced server.
pub(crate) async fn member_list(target: &TargetArgs, as_json: bool) -> Outcome {
    let rows = survey(target).await?;
    let Some(newest) = furthest(&rows) else { return no_answer(&rows) };
    let answers = |id| rows.iter().filter_map(NodeReport::fresh).find(|s| s.raft_id == id);
    if as_json {
        let members: Vec<_> = newest
            .members
            .iter()
            .map(|m| {
                json!({
                    "addr": m.server.for_clients(),
                    "applied": answers(m.raft_id).map(|s| s.applied),
                    "held": m.held,
                    "id": m.server.node_id.to_string(),
                    "raft_id": m.raft_id.to_string(),
                    "reachable": answers(m.raft_id).is_some(),
                    "role": answers(m.raft_id).map(|s| s.role.as_str()),
                    "voter": m.voter,
                })
            })
            .collect();
        let from = newest.node_id.to_string();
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
        let id = format!("n{}", member.server.node_id);
        [&id, voter, role, &address, &applied, note].map(|cell| printable(cell).into_owned())
    });
    print_text(&lay_out(columns, lines).join("\n"))
}

pub(crate) async fn leader_show(target: &TargetArgs, as_json: bool) -> Outcome {
    let rows = survey(target).await?;
    let judgement = judge(&rows);
    if as_json {
        let shown = document::leader(&rows, &judgement);
        print_json(json!({ "leader": shown, "live": judgement.live, "voters": judgement.voters }))?;
        return Ok(match (shown, furthest(&rows)) {
            (Some(_), _) => End::Done,
            (None, Some(_)) => End::NotServing,
            (None, None) => End::NoAnswer,
        });
    }
    if let Some(leader) = judgement.known_leader
        && let Some(row) = rows.get(leader.index)
    {
        print_lines(&format!(
            "{} leads in term {} ({})",
            row.name(),
            leader.term,
            printable(&row.addr)
        ))?;
        return Ok(End::Done);
    }
    let Some(newest) = furthest(&rows) else { return no_answer(&rows) };
    let last = newest.elections.last_leader.as_ref();
    let last = last.map_or(String::new(), |last| {
        format!(
            "; n{} led in term {} ({})",
            last.node_id,
            last.term,
            printable(last.cause.as_str())
        )
    });
    print_lines(&format!(
        "no leader: {} of {} voters answer{last}",
        judgement.answered, newest.voters
    ))?;
    Ok(End::NotServing)
}

fn furthest(rows: &[NodeReport]) -> Option<&Status> {
    rows.iter()
        .filter_map(NodeReport::fresh)
        .max_by_key(|s| (!s.members.is_empty(), s.generation, s.applied, s.term))
}

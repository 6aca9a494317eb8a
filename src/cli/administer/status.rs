//! `rustchat status`: asks every server and prints the state of the cluster: once, repeatedly, or
//! when a condition is met. Works without a leader.

use super::factor_gaps::operators_without_factor;
use super::login_policy::locked_out_warning;
use super::paging_names::PagingNames;
use super::survey::ANSWER_TIMEOUT;
use clap::Args;
use rustchat_chat::ids::LogIndex;
use rustchat_chat::text::printable_json;
use rustchat_chat::text::units::{duration, show_duration};
use rustchat_cli_core::connection::lineage::Lineage;
use rustchat_cli_core::connection::targets::find_targets;
use rustchat_cli_core::console::output::reader_closed;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::console::signals::Signals;
use rustchat_cli_core::machine::installed::Machine;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_cli_core::shared_args::{SeekArgs, TargetArgs};
use rustchat_net::security::Security;
use rustchat_net::survey::ask_and_confirm;
use rustchat_os::clock::now_ms;
use rustchat_report::NodeReport;
use rustchat_report::document::document;
use rustchat_report::judge::{Judgement, Verdict, judge};
use rustchat_report::paging::{Gaps, has_gaps};
use rustchat_report::shards::is_settled;
use rustchat_report::table::table;
use rustchat_wire::code::Role;
use std::io::{self, IsTerminal, Write};
use std::pin::pin;
use std::time::Duration;
use tokio::time::Instant;

const WAIT_TIME: Duration = Duration::from_secs(60);
/// Interval of `--watch`.
const WATCH_INTERVAL: Duration = Duration::from_secs(1);
/// Poll interval of `--wait`.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// Paging gaps in the text, and people in each. `rustchat push status` lists the others.
const SHOWN_GAPS: usize = 20;
/// Clears the terminal and moves the cursor to its top left corner.
const CLEAR: &str = "\u{1b}[H\u{1b}[2J";

#[derive(Clone, Debug, Args)]
pub struct StatusArgs {
    #[command(flatten)]
    pub target: TargetArgs,
    #[command(flatten)]
    pub seek: SeekArgs,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
    /// Timeout for each server's response [default: 2s]
    #[arg(long, value_name = "TIME", value_parser = duration, hide = true)]
    pub timeout: Option<Duration>,
    /// Print the status every second until interrupted. With --json, print one document per line
    #[arg(long, conflicts_with = "wait")]
    pub watch: bool,
    /// Wait for a condition, then print the status once: healthy, leader, settled (all shards are
    /// fully replicated and none is moving), or applied=N (every voter has applied log entry N)
    #[arg(long, value_name = "WHAT", value_parser = goal)]
    pub wait: Option<Goal>,
    /// Timeout for the servers' responses [default: 2s]. With --wait, how long to wait before
    /// exiting with code 75 [default: 1m]
    #[arg(long, value_name = "TIME", value_parser = duration)]
    pub within: Option<Duration>,
}

impl StatusArgs {
    fn paging_names(&self) -> PagingNames<'_> {
        PagingNames::new(&self.target, self.answer_time())
    }

    fn answer_time(&self) -> Duration {
        let within = if self.wait.is_some() { None } else { self.within };
        self.timeout.or(within).unwrap_or(ANSWER_TIMEOUT)
    }
}

/// The part of the status that only administrators get.
struct Names {
    gaps: Option<Gaps>,
    operators_without_factor: Vec<String>,
}

impl Names {
    async fn fetch(args: &StatusArgs, paging: &mut PagingNames<'_>, rows: &[NodeReport]) -> Self {
        let (gaps, operators_without_factor) =
            tokio::join!(paging.fetch(rows), operators_without_factor(&args.target, rows));
        Self { gaps, operators_without_factor }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Goal {
    /// Nothing is wrong, except perhaps that a gateway is missing.
    Healthy,
    /// There is a leader with a majority.
    Leader,
    /// The history has all its copies, on the servers that are planned to hold them.
    Settled,
    /// Every voter has applied the log up to this index.
    Applied(LogIndex),
}

/// Parses `healthy`, `leader`, `settled` or `applied=N`.
fn goal(text: &str) -> Result<Goal, String> {
    let index = text.strip_prefix("applied=").and_then(|index| index.parse().ok());
    match (text, index) {
        ("healthy", _) => Ok(Goal::Healthy),
        ("leader", _) => Ok(Goal::Leader),
        ("settled", _) => Ok(Goal::Settled),
        (_, Some(index)) => Ok(Goal::Applied(index)),
        _ => {
            Err(format!("unknown condition {text:?}; write healthy, leader, settled or applied=N"))
        }
    }
}

pub(crate) async fn run(args: &StatusArgs) -> Outcome {
    let (targets, security) = find_targets(&args.target, &args.seek).await?;
    if let Some(goal) = args.wait {
        return wait(args, targets, security, goal).await;
    }
    if args.watch {
        return watch(args, targets, security).await;
    }
    let rows = ask_and_confirm(targets, args.answer_time(), None, security).await;
    let judgement = judge(&rows);
    print(args, &rows, &judgement, Names::fetch(args, &mut args.paging_names(), &rows).await)?;
    Ok(end(judgement.verdict))
}

/// Servers from before a recovery or restore may look like a working cluster.
fn warn_of_old_servers(args: &StatusArgs, rows: &[NodeReport]) {
    if args.target.names_a_server() {
        return;
    }
    let machine = Machine::find(args.target.admin.nodes.as_deref());
    let Ok(Some(lineage)) = machine.and_then(|it| Lineage::beside(&it)) else { return };
    for status in rows.iter().filter_map(NodeReport::fresh).filter(|it| !lineage.includes(it)) {
        warn(&format!(
            "warning: server {0} is not part of the cluster that this directory recovered or \
             restored, and users must not reach it: run `rustchat setup replace {0}`",
            status.node_id
        ));
    }
}

/// Prints the status repeatedly until a signal arrives or the reader of standard output has closed
/// it. The exit code is that of the last status.
async fn watch(args: &StatusArgs, targets: Vec<String>, security: Security) -> Outcome {
    let mut signals = Signals::new()?;
    let clear = !args.json && io::stdout().is_terminal();
    let mut last = End::Done;
    let mut every = tokio::time::interval(WATCH_INTERVAL);
    let mut output_closed = pin!(reader_closed());
    let mut paging = args.paging_names();
    loop {
        let look = async {
            every.tick().await;
            let rows = ask_and_confirm(targets.clone(), args.answer_time(), None, security).await;
            (Names::fetch(args, &mut paging, &rows).await, rows)
        };
        let (names, rows) = tokio::select! {
            found = look => found,
            () = signals.next() => return Ok(last),
            () = &mut output_closed => return Ok(last),
        };
        let judgement = judge(&rows);
        last = end(judgement.verdict);
        if clear {
            write!(io::stdout().lock(), "{CLEAR}")?;
        }
        if !print(args, &rows, &judgement, names)? {
            return Ok(last);
        }
    }
}

/// Polls until the goal is reached, then prints the status.
async fn wait(args: &StatusArgs, targets: Vec<String>, security: Security, goal: Goal) -> Outcome {
    let within = args.within.unwrap_or(WAIT_TIME);
    let until = Instant::now() + within;
    loop {
        let remaining = until.saturating_duration_since(Instant::now());
        let time_limit = args.answer_time().min(remaining.max(POLL_INTERVAL));
        let rows = ask_and_confirm(targets.clone(), time_limit, None, security).await;
        let judgement = judge(&rows);
        if is_reached(goal, &rows, &judgement) {
            print(
                args,
                &rows,
                &judgement,
                Names::fetch(args, &mut args.paging_names(), &rows).await,
            )?;
            return Ok(End::Done);
        }
        if Instant::now() + POLL_INTERVAL >= until {
            print(
                args,
                &rows,
                &judgement,
                Names::fetch(args, &mut args.paging_names(), &rows).await,
            )?;
            return Err(Failure::text(Kind::Again, missed(goal, within, &judgement)));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// The error if the goal was not reached, with all reasons.
fn missed(goal: Goal, within: Duration, judgement: &Judgement) -> String {
    let goal = match goal {
        Goal::Healthy => "not healthy".to_owned(),
        Goal::Leader if judgement.verdict == Verdict::Stalled => "no working leader".to_owned(),
        Goal::Leader => "no leader".to_owned(),
        Goal::Settled => "the history is not settled".to_owned(),
        Goal::Applied(index) => format!("entry {index} is not applied everywhere"),
    };
    let why =
        judgement.reasons.iter().map(|reason| format!("{} ({})", reason.code(), reason.advice()));
    let why = why.collect::<Vec<_>>().join(", ");
    let why = if why.is_empty() { judgement.verdict.word().to_owned() } else { why };
    format!("{goal} after {}: {why}", show_duration(within))
}

fn is_reached(goal: Goal, rows: &[NodeReport], judgement: &Judgement) -> bool {
    let serves = matches!(judgement.verdict, Verdict::Healthy | Verdict::Degraded);
    match goal {
        Goal::Healthy => judgement.allows_restart(),
        Goal::Leader => serves,
        Goal::Settled => {
            // The next step may be to stop a server, so second-hand reports are not enough.
            let majority_answers = judgement.needed().is_some_and(|n| judgement.answered >= n);
            serves && judgement.leader.is_some() && majority_answers && is_settled(rows)
        }
        Goal::Applied(index) => {
            // All voters must answer.
            let mut voters = rows
                .iter()
                .filter(|row| row.fresh().is_none_or(|status| status.role != Role::Learner));
            judgement.voters.is_some_and(|voters| judgement.answered == voters)
                && voters.all(|row| row.fresh().is_some_and(|status| status.applied >= index))
        }
    }
}

/// Prints the status. Returns `false` if the reader of standard output has closed it.
fn print(
    args: &StatusArgs,
    rows: &[NodeReport],
    judgement: &Judgement,
    Names { gaps, operators_without_factor }: Names,
) -> Result<bool, Failure> {
    let text = if args.json {
        let mut document = document(rows, judgement, now_ms(), None);
        if let Some(gaps) = gaps {
            document["paging"] = serde_json::json!(gaps);
        }
        if !operators_without_factor.is_empty() {
            document["operators_without_factor"] = serde_json::json!(operators_without_factor);
        }
        if args.watch { Ok(document.to_string()) } else { serde_json::to_string_pretty(&document) }
    } else {
        let hint = "an administrator can see who cannot be paged with `rustchat push status`";
        let mut names = match gaps {
            Some(gaps) => gaps.lines(SHOWN_GAPS),
            None => Vec::from_iter(has_gaps(rows).then(|| hint.to_owned())),
        };
        if !operators_without_factor.is_empty() {
            names.push(locked_out_warning(&operators_without_factor));
        }
        Ok([vec![table(rows, judgement)], names].concat().join("\n"))
    };
    let text = text.map_err(io::Error::from)?;
    let text = if args.json { printable_json(&text) } else { text.into() };
    // With `--watch`, an empty line separates the tables.
    let gap = if args.watch && !args.json { "\n" } else { "" };
    let result = writeln!(io::stdout().lock(), "{text}{gap}");
    warn_of_old_servers(args, rows);
    match result {
        Err(why) if why.kind() == io::ErrorKind::BrokenPipe => Ok(false),
        result => Ok(result.map(|()| true)?),
    }
}

/// The result of a command that showed the state of a cluster.
pub(super) const fn end(verdict: Verdict) -> End {
    match verdict {
        Verdict::Healthy => End::Done,
        Verdict::Degraded => End::Degraded,
        Verdict::Stalled
        | Verdict::Electing
        | Verdict::NoLeader
        | Verdict::NoQuorum
        | Verdict::SplitView => End::NotServing,
        Verdict::Unreachable => End::NoAnswer,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn goals_are_read() {
        assert_eq!(goal("healthy"), Ok(Goal::Healthy));
        assert_eq!(goal("leader"), Ok(Goal::Leader));
        assert_eq!(goal("applied=42"), Ok(Goal::Applied(LogIndex(42))));
        for bad in ["", "applied", "applied=", "applied=-1", "Leader"] {
            assert!(goal(bad).is_err(), "{bad}");
        }
    }
}

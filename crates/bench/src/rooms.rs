//! The room benchmark: how fast connected members get a stream of messages, and how soon they get
//! each message at a fixed rate. Reveals costs that grow with the number of offline members.

use crate::measure::{log_in, measure};
use crate::report::Report;
use crate::stream::StreamReport;
use crate::verdict::{Bounds, Verdict};
use crate::{Job, Plan};
use serde::Serialize;
use std::collections::BTreeSet;

/// The room, and what is sent to it besides the stream.
#[derive(Clone, Debug)]
pub struct RoomPlan {
    /// Members besides the sender; at least 1.
    pub members: u32,
    /// How many of them are connected: a round for each number. None may be 0, and larger ones than
    /// `members` are capped at it.
    pub connected: Vec<u32>,
    /// Messages per second after the stream; at least 1.
    pub per_second: u32,
    /// How long they are sent, in seconds; at least 1.
    pub seconds: u32,
}

impl RoomPlan {
    /// The highest number of connected members.
    pub fn most_connected(&self) -> u32 {
        self.rounds().first().copied().unwrap_or(1)
    }

    /// The numbers of connected members, the highest first: members leave faster than they log in.
    fn rounds(&self) -> Vec<u32> {
        let numbers = self.connected.iter().map(|number| (*number).min(self.members));
        numbers.collect::<BTreeSet<u32>>().into_iter().rev().collect()
    }
}

#[derive(Clone, Debug, Serialize)]
pub struct RoomsFigures {
    /// Two for each round: the stream, then the messages at a fixed rate.
    pub measurements: Vec<StreamReport>,
}

/// Sends `plan.messages` messages as fast as the window allows, then others at a fixed rate, in
/// each round. The job in `plan` is ignored.
///
/// # Errors
/// The servers do not support rooms, or clients cannot register, or fail later.
pub async fn run(plan: &Plan, room: &RoomPlan) -> anyhow::Result<Report<RoomsFigures>> {
    let [first, _] = steps(plan, room, room.most_connected());
    let mut participants = log_in(&first).await?;
    let mut measurements = Vec::new();
    for connected in room.rounds() {
        participants.keep_receivers(usize::try_from(connected)?).await;
        for step in steps(plan, room, connected) {
            participants.set_messages(step.messages);
            let (report, same) = measure(&step, participants).await?;
            participants = same;
            measurements.push(report);
        }
    }
    participants.close().await;
    Ok(report(measurements))
}

/// The measurements of a round. The bound for the rate is for the stream, and that for the latency
/// is for the fixed rate: in a stream, messages mostly queue.
fn steps(plan: &Plan, room: &RoomPlan, connected: u32) -> [Plan; 2] {
    let job = |per_second| Job::Room { members: room.members, connected, per_second };
    let Bounds { min_rate, max_p99_ms } = plan.bounds;
    let stream = Bounds { min_rate, max_p99_ms: None };
    let rate = Bounds { min_rate: None, max_p99_ms };
    let messages = u64::from(room.per_second) * u64::from(room.seconds);
    [
        Plan { job: job(None), bounds: stream, ..plan.clone() },
        Plan { job: job(Some(room.per_second)), bounds: rate, messages, ..plan.clone() },
    ]
}

fn report(measurements: Vec<StreamReport>) -> Report<RoomsFigures> {
    let verdict = Verdict::all(measurements.iter().map(|report| report.verdict.clone()));
    // Each measurement has its own title and verdict.
    let texts: Vec<_> = measurements.iter().map(|report| report.text.clone()).collect();
    let mut report = Report::new("rooms", RoomsFigures { measurements }, &[], verdict);
    report.text = texts.join("\n");
    report
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{FIGURES, assert_json, assert_text, details};

    fn room(connected: &[u32]) -> RoomPlan {
        RoomPlan { members: 500, connected: connected.to_vec(), per_second: 1000, seconds: 5 }
    }

    #[test]
    fn members_only_leave_from_round_to_round() {
        assert_eq!(room(&[100, 1000]).rounds(), [500, 100]);
        assert_eq!(room(&[500, 7, 900, 7]).rounds(), [500, 7]);
    }

    #[test]
    fn each_step_has_its_own_messages_and_bounds() {
        let plan = Plan {
            job: Job::Stream,
            messages: 70,
            size: 100,
            window: 9,
            bad_logins: 0,
            own_servers: true,
            finding: rustchat_client_core::Finding::default(),
            progress: false,
            bounds: Bounds { min_rate: Some(1.0), max_p99_ms: Some(2.0) },
        };
        let [stream, rate] = steps(&plan, &room(&[100]), 100);
        assert_eq!((stream.messages, rate.messages), (70, 5000));
        assert_eq!(stream.bounds, Bounds { min_rate: Some(1.0), max_p99_ms: None });
        assert_eq!(rate.bounds, Bounds { min_rate: None, max_p99_ms: Some(2.0) });
    }

    #[test]
    fn the_report_has_its_released_form() {
        let bounds = Bounds { min_rate: Some(1.0), max_p99_ms: None };
        let one = details(Job::Stream).report(FIGURES, bounds);
        let json = serde_json::to_string(&one).unwrap();
        let report = report(vec![one.clone(), one.clone()]);
        assert_json(
            &report,
            &format!(
                r#"{{"system":"rustchat", "job":"rooms", "measurements":[{json},{json}],
                "verdict":{{"passed":true, "why":[]}}}}"#
            ),
        );
        assert_text(&report, &[one.text.as_str(); 2]);
    }
}

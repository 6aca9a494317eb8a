//! `rustchat drill`: starts a drill, follows it at any server that answers, and ends it.

mod report;

use super::{push, values};
use clap::Args;
use rustchat_admin_api::push::{DRILL_BOT, DrillId, DrillReport, DrillRequest, NewDrill};
use rustchat_admin_api::{DRILL_PROGRESS, DRILLS, Request};
use rustchat_chat::name::{RoomName, UserName};
use rustchat_chat::text::units::duration;
use rustchat_cli_core::connection::failover::Failover;
use rustchat_cli_core::console::json::print;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::console::signals::Signals;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_cli_core::shared_args::CallArgs;
use serde_json::json;
use std::time::Duration;
use tokio::time::{sleep, timeout};

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The report of more people than this is large, and is fetched less often.
const LARGE_DRILL: usize = 100;
/// An operator would have to log in again after a longer pause.
const LARGE_POLL_INTERVAL: Duration = Duration::from_millis(1500);
/// How long the start and the end wait for an election or a restart.
const PATIENCE: Duration = Duration::from_secs(30);

#[derive(Clone, Debug, Args)]
pub struct DrillArgs {
    /// Room to post the drill in
    #[arg(value_parser = RoomName::fold)]
    pub room: RoomName,
    /// Page only these users and teams [default: all people in the room who belong to this cluster]
    #[arg(value_name = "USER", value_parser = values::user, value_delimiter = ',')]
    pub people: Vec<UserName>,
    /// How long people have to acknowledge the drill
    #[arg(long, value_name = "TIME", default_value = "10m", value_parser = time_limit)]
    pub within: Duration,
    /// Bot account that posts the drill (created if it does not exist)
    #[arg(long, default_value = DRILL_BOT, value_parser = UserName::fold)]
    pub name: UserName,
    #[command(flatten)]
    pub call: CallArgs,
}

fn time_limit(text: &str) -> Result<Duration, String> {
    let time = duration(text)?;
    if time.as_secs() == 0 {
        return Err("write at least 1s, such as 10m".to_owned());
    }
    Ok(time)
}

pub(crate) async fn run(args: &DrillArgs) -> Outcome {
    let probes = push::overview(&args.call).await?.servers;
    let (drill, is_interrupted) = hold(args).await?;
    let missing: Vec<_> = report::missing(&drill).map(|person| &person.user).collect();
    let document = json!({
        "at": drill.at, "interrupted": is_interrupted, "missing": missing, "people": drill.people,
        "proves_arrival": drill.proves_arrival, "room": args.room.to_string(), "servers": probes,
    });
    print(args.call.json, &document, &report::text(&drill, &probes))?;
    Ok(if report::has_passed(&drill) { End::Done } else { End::Degraded })
}

/// The last report, and whether a signal has ended the drill.
async fn hold(args: &DrillArgs) -> Result<(DrillReport, bool), Failure> {
    let mut servers = Failover::new(&args.call.admin).await?;
    let id = rand::random();
    let start = DrillRequest::Start(NewDrill {
        id,
        room: args.room.to_string(),
        people: args.people.iter().map(ToString::to_string).collect(),
        name: args.name.to_string(),
        within_s: args.within.as_secs(),
    });
    // A signal waits for the start, or the end could overtake it and leave phones ringing.
    let mut signals = Signals::new()?;
    let started = servers.ask(&Request::post(DRILLS, &start), PATIENCE).await?;
    warn(&format!("{}; Ctrl+C ends it", started.text));
    let is_interrupted = tokio::select! {
        followed = timeout(args.within, follow(&mut servers, id, started.fields)) => {
            match followed {
                Ok(drill) => return Ok((drill.map_err(left_running)?, false)),
                Err(_) => false,
            }
        }
        () = signals.next() => true,
    };
    let end = Request::post(DRILLS, &DrillRequest::End(DrillId { id }));
    let ended = tokio::select! {
        ended = servers.ask(&end, PATIENCE) => ended,
        () = signals.next() => Err(Failure::text(Kind::Again, "stopped by a signal")),
    };
    Ok((ended.map_err(left_running)?.fields, is_interrupted))
}

fn left_running(why: Failure) -> Failure {
    let advice = "The drill ends by itself; `rustchat user list --absent` then shows the result";
    Failure::text(why.kind, format!("{why}. {advice}"))
}

/// Prints the changes until the drill is over.
async fn follow(
    servers: &mut Failover,
    id: u32,
    mut drill: DrillReport,
) -> Result<DrillReport, Failure> {
    let request = Request::get(DRILL_PROGRESS, &DrillId { id });
    let mut before = Vec::new();
    loop {
        report::changes(&before, &drill).iter().for_each(|line| warn(line));
        if !drill.open {
            return Ok(drill);
        }
        sleep(if drill.people.len() > LARGE_DRILL { LARGE_POLL_INTERVAL } else { POLL_INTERVAL })
            .await;
        before = drill.people;
        drill = servers.ask(&request, Duration::MAX).await?.fields;
    }
}

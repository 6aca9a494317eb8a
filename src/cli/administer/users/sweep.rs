//! `rustchat user revoke --everybody --added-since TIME`.

use super::tables::{credential_table, warn_of_cancelled_links};
use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use rustchat_admin_api::revocation::{Sweep, SweepRequest};
use rustchat_admin_api::{Answer, REVOKE_RECENT, Request};
use rustchat_chat::text::time::rfc3339;
use rustchat_chat::text::units::duration_with_unit;
use rustchat_cli_core::connection::api::ask;
use rustchat_cli_core::console::json::print;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_cli_core::shared_args::{AdminArgs, CallArgs};
use serde::Serialize;
use std::time::{Duration, Instant};

/// How long a page is repeated while the cluster has no leader, or its server is gone.
const RETRY_TIME: Duration = Duration::from_secs(30);
const RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// The fields that `--json` adds to the answer: the sum of all pages.
#[derive(Serialize)]
struct Document {
    added_since: String,
    dry_run: bool,
    /// Whether `revoked` may lack what an interrupted request has revoked.
    incomplete: bool,
    #[serde(flatten)]
    sweep: Sweep,
}

/// Parses a point in time, or how long ago it was, into milliseconds of UNIX time.
pub(super) fn point_in_time(text: &str) -> Result<u64, String> {
    parse_time(text, Timestamp::now()).ok_or_else(|| {
        format!(
            "{text:?} is not a time; write it like 6h or 2d (ago), '2027-01-05 14:30' (UTC) or \
             2027-01-05T15:30+01:00"
        )
    })
}

fn parse_time(text: &str, now: Timestamp) -> Option<u64> {
    let unix_ms = |time: Timestamp| u64::try_from(time.as_millisecond()).ok();
    if let Some(ago) = duration_with_unit(text) {
        return Some(unix_ms(now)?.saturating_sub(u64::try_from(ago.as_millis()).ok()?));
    }
    let in_utc = || TimeZone::UTC.to_timestamp(text.parse::<DateTime>().ok()?).ok();
    unix_ms(text.parse().ok().or_else(in_utc)?)
}

pub(super) async fn run(call: &CallArgs, added_since_ms: u64, dry_run: bool) -> Outcome {
    let added_since = rfc3339(added_since_ms);
    let mut all = Document { added_since, dry_run, incomplete: false, sweep: Sweep::default() };
    let mut request = SweepRequest { added_since_ms, dry_run, after: None };
    loop {
        let page = send(&call.admin, &request, &mut all.incomplete).await;
        let page = page.inspect_err(|failure| report_interruption(&all, failure))?;
        all.sweep.revoked.extend(page.revoked);
        all.sweep.spared.extend(page.spared);
        all.sweep.lose_push.extend(page.lose_push);
        all.sweep.unapplied_servers = page.unapplied_servers;
        request.after = page.next;
        if request.after.is_none() {
            break;
        }
    }
    let summary = summary(&all);
    let mut lines = match all.sweep.revoked.as_slice() {
        [] => Vec::new(),
        revoked => credential_table(revoked),
    };
    lines.push(summary.clone());
    print(call.json, &Answer::done(summary).with(&all), &lines.join("\n"))?;
    if !call.json {
        report_remains(&all);
    }
    Ok(End::Done)
}

/// Sends one page until a server runs it. Unlike other admin commands, it is safe to repeat.
async fn send(
    admin: &AdminArgs,
    request: &SweepRequest,
    was_interrupted: &mut bool,
) -> Result<Sweep, Failure> {
    let deadline = Instant::now() + RETRY_TIME;
    let mut has_reached_a_server = request.after.is_some();
    loop {
        let failure = match ask(admin, &Request::post(REVOKE_RECENT, request)).await {
            Ok(answer) => return Ok(answer.fields),
            Err(failure) => failure,
        };
        has_reached_a_server |= failure.kind == Kind::Again;
        let may_pass = has_reached_a_server && matches!(failure.kind, Kind::Again | Kind::NoAnswer);
        if !may_pass || Instant::now() >= deadline {
            return Err(failure);
        }
        warn(&format!("{failure}; trying again"));
        *was_interrupted |= failure.kind == Kind::Again && !request.dry_run;
        tokio::time::sleep(RETRY_INTERVAL).await;
    }
}

/// A relative time would mean a later one when the command is repeated.
fn report_interruption(so_far: &Document, failure: &Failure) {
    let count = so_far.sweep.revoked.len();
    if !so_far.dry_run && (count > 0 || failure.kind == Kind::Again) {
        warn(&format!(
            "revoked so far: at least {count}. To finish, run: rustchat user revoke --everybody \
             --added-since {}",
            so_far.added_since
        ));
        // A repeated command cannot name these users, since their subscriptions have ended.
        warn_of_lost_push(&so_far.sweep.lose_push);
    }
}

fn summary(all: &Document) -> String {
    let what = format!("devices, tokens and links added since {}", all.added_since);
    let count = all.sweep.revoked.len();
    match all.dry_run {
        true => format!("{what}: {count} would be revoked; nothing was changed"),
        false => format!("{what}: {count} revoked"),
    }
}

fn warn_of_lost_push(users: &[String]) {
    if !users.is_empty() {
        warn(&format!(
            "warning: these users lose push notifications on a device, so pages may not reach them \
             until they log in and turn push on again: {}",
            users.join(", ")
        ));
    }
}

/// Says what the administrator still has to do.
fn report_remains(all: &Document) {
    let Sweep { revoked, spared, lose_push, .. } = &all.sweep;
    if all.incomplete {
        warn("the list may lack what an interrupted request has revoked");
    }
    warn_of_lost_push(lose_push);
    warn_of_cancelled_links(revoked.iter());
    if !spared.is_empty() {
        warn("these are left as they are. If you do not recognise one, run its command:");
        spared.iter().for_each(|it| warn(&format!("  {}  # {}", it.revoke, it.text)));
    }
    warn(
        "a stolen password still works, and roles in rooms and the login policy are unchanged: \
         `rustchat events --kind audit` shows who has used or changed them",
    );
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_relative_or_in_utc_unless_it_has_an_offset() {
        let now = "2027-01-05T18:00:00Z".parse().unwrap();
        for (text, expected) in [
            ("3h30m", Some("2027-01-05T14:30:00.000Z")),
            ("2027-01-05 14:30", Some("2027-01-05T14:30:00.000Z")),
            ("2027-01-05T15:30+01:00", Some("2027-01-05T14:30:00.000Z")),
            ("2027-01-05T14:30:00.123Z", Some("2027-01-05T14:30:00.123Z")),
            ("2027-01-05", Some("2027-01-05T00:00:00.000Z")),
            ("100y", Some("1970-01-01T00:00:00.000Z")),
            // A number could be seconds ago, a year or UNIX time.
            ("1430", None),
            ("14:30", None),
            ("yesterday", None),
        ] {
            assert_eq!(parse_time(text, now).map(rfc3339).as_deref(), expected, "{text}");
        }
    }
}

//! The progress and the result of a drill, as text for people.

use crate::cli::administer::print::minute;
use crate::cli::administer::push::server_lines;
use rustchat_admin_api::push::{
    DeviceKind, DrillReport, DrilledPerson, ReachedDevice, ServerProbes,
};
use rustchat_chat::push::Reach;
use rustchat_report::columns::{Column, lay_out};
use rustchat_report::paging::list;
use std::collections::{BTreeMap, BTreeSet};

/// Names in a line of progress or advice. The table has all of them.
const NAMES: usize = 100;

const NO_PROOF: &str = "this drill cannot prove that a push arrived, only that a service accepted \
                        it: upgrade all servers, and repeat it";

pub(super) fn missing(drill: &DrillReport) -> impl Iterator<Item = &DrilledPerson> {
    drill.people.iter().filter(|person| person.outcome.missing)
}

fn reached(drill: &DrillReport) -> usize {
    drill.people.iter().filter(|it| !it.outcome.missing && it.away_until.is_none()).count()
}

pub(super) fn has_passed(drill: &DrillReport) -> bool {
    missing(drill).next().is_none() && reached(drill) > 0
}

fn score(drill: &DrillReport) -> String {
    let score = format!("{} of {} reached", reached(drill), drill.people.len());
    match drill.people.iter().filter(|person| person.away_until.is_some()).count() {
        0 => score,
        away => format!("{score}, {away} away"),
    }
}

/// How far the drill has got with this person.
fn step(person: &DrilledPerson) -> &str {
    match person {
        DrilledPerson { excluded: Some(why), .. } => why,
        DrilledPerson { away_until: Some(_), .. } => "away",
        DrilledPerson { accepted_seconds: Some(_), acknowledged_seconds: Some(_), .. }
            if person.outcome.missing =>
        {
            "acknowledged without proof"
        }
        _ => person.outcome.words(),
    }
}

/// A line for each step that some people have made since `before`.
pub(super) fn changes(before: &[DrilledPerson], drill: &DrillReport) -> Vec<String> {
    let before: BTreeSet<_> = before.iter().map(|old| (&old.user, step(old))).collect();
    let changed = drill.people.iter().filter(|new| {
        // Every push begins as not accepted, so that is no news.
        let is_news = new.outcome.result != Reach::NotAccepted
            || new.excluded.is_some()
            || new.away_until.is_some();
        is_news && !before.contains(&(&new.user, step(new)))
    });
    let steps = names_by(changed, |person| Some(step(person)));
    steps.map(|(step, names)| format!("{step}: {names} ({})", score(drill))).collect()
}

pub(super) fn text(drill: &DrillReport, servers: &[ServerProbes]) -> String {
    let has_devices = drill.people.iter().any(|person| person.device.is_some());
    let (device_title, no_device) = if has_devices { ("DEVICE", "-") } else { ("", "") };
    let row = |person: &DrilledPerson| {
        let away =
            person.away_until.as_deref().map(|at| format!("away until {} UTC", minute(Some(at))));
        [
            person.user.clone(),
            away.unwrap_or_else(|| step(person).to_owned()),
            time(person.accepted_seconds),
            time(person.shown_seconds),
            time(person.acknowledged_seconds),
            person.device.as_ref().map_or_else(|| no_device.to_owned(), device),
        ]
    };
    let titles = ["USER", "RESULT", "ACCEPTED", "SHOWN", "ACKNOWLEDGED", device_title];
    let mut lines = lay_out(titles.map(Column::fit), drill.people.iter().map(row));
    lines.push(String::new());
    lines.extend(servers.iter().flat_map(server_lines));
    lines.extend((!drill.proves_arrival).then(|| NO_PROOF.to_owned()));
    let verdict = if has_passed(drill) { "passed" } else { "FAILED" };
    lines.push(format!("\nthe drill has {verdict}: {}", score(drill)));
    let causes = names_by(drill.people.iter(), advice);
    lines.extend(causes.map(|(advice, names)| format!("{names}: {advice}")));
    lines.join("\n")
}

fn device(device: &ReachedDevice) -> String {
    let name = if device.name.is_empty() { "unnamed" } else { &device.name };
    let service = device.service.as_deref().unwrap_or_default();
    match device.kind {
        Some(DeviceKind::Web) => format!("{name} (browser, {service})"),
        Some(DeviceKind::Irc) => format!("{name} (IRC app, {service})"),
        // rustchat does not know the phones that follow a topic.
        Some(DeviceKind::Ntfy) => format!("topic set up on {name} (ntfy, {service})"),
        None => format!("{name} (no longer subscribed)"),
    }
}

fn names_by<'a>(
    people: impl Iterator<Item = &'a DrilledPerson>,
    group: impl Fn(&'a DrilledPerson) -> Option<&'a str>,
) -> impl Iterator<Item = (&'a str, String)> {
    let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for person in people {
        if let Some(group) = group(person) {
            groups.entry(group).or_default().push(&person.user);
        }
    }
    groups.into_iter().map(|(group, names)| (group, list(names.iter().take(NAMES), names.len())))
}

fn advice(person: &DrilledPerson) -> Option<&str> {
    if !person.outcome.missing {
        let is_browser = person.device.as_ref()?.kind == Some(DeviceKind::Web);
        return is_browser.then_some("reached in a browser; check that the device is a phone");
    }
    Some(match person {
        DrilledPerson { excluded: Some(_), .. } => {
            "not paged; add them to the room, or remove them from the team"
        }
        DrilledPerson { away_until: Some(_), .. } => "all are away, so nobody would be paged",
        DrilledPerson { subscriptions: 0, .. } => "ask them to turn push on, with /push",
        DrilledPerson { shown_seconds: Some(_), .. } => {
            "a device showed it; ask whether it made a sound"
        }
        DrilledPerson { accepted_seconds: None, .. } => {
            "no service accepted the push; see `rustchat push status`"
        }
        DrilledPerson { acknowledged_seconds: Some(_), .. } => {
            "used neither the link nor the code in the push; ask whether their phone got it"
        }
        _ => "no answer; ask whether the push arrived",
    })
}

fn time(seconds: Option<f64>) -> String {
    match seconds {
        None => "-".to_owned(),
        Some(seconds) if seconds < 60.0 => format!("{seconds:.1}s"),
        Some(seconds) => format!("{}m{:02}s", (seconds / 60.0).floor(), (seconds % 60.0).floor()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_admin_api::push::DrillOutcome;

    fn person(user: &str, result: Reach, is_accepted: bool) -> DrilledPerson {
        DrilledPerson {
            user: user.to_owned(),
            subscriptions: is_accepted.into(),
            outcome: DrillOutcome::new(result, false),
            accepted_seconds: is_accepted.then_some(0.31),
            acknowledged_seconds: (result == Reach::Acknowledged).then_some(125.9),
            ..DrilledPerson::default()
        }
    }

    fn ended(people: Vec<DrilledPerson>) -> DrillReport {
        DrillReport { at: String::new(), open: false, proves_arrival: true, people }
    }

    #[test]
    fn only_those_are_reached_who_got_a_push_and_acknowledged() {
        let device = Some(ReachedDevice {
            id: String::new(),
            name: "Firefox".to_owned(),
            kind: Some(DeviceKind::Web),
            service: Some("push.example".to_owned()),
        });
        let outcome = DrillOutcome::new(Reach::Acknowledged, true);
        let drill = ended(vec![
            DrilledPerson { outcome, device, ..person("ann", Reach::Acknowledged, true) },
            person("bob", Reach::Acknowledged, false),
            person("dan", Reach::Acknowledged, true),
            person("eve", Reach::Accepted, true),
            person("joe", Reach::NoSubscription, false),
        ]);
        let expected = "\
USER  RESULT                      ACCEPTED  SHOWN  ACKNOWLEDGED  DEVICE
ann   acknowledged                0.3s      -      2m05s         Firefox (browser, push.example)
bob   acknowledged without push   -         -      2m05s         -
dan   acknowledged without proof  0.3s      -      2m05s         -
eve   accepted                    0.3s      -      -             -
joe   no subscription             -         -      -             -

server 1 has push off

the drill has FAILED: 1 of 5 reached
bob, joe: ask them to turn push on, with /push
eve: no answer; ask whether the push arrived
ann: reached in a browser; check that the device is a phone
dan: used neither the link nor the code in the push; ask whether their phone got it";
        let server =
            ServerProbes { node: "1".to_owned(), push: Some(false), ..ServerProbes::default() };
        assert_eq!(text(&drill, &[server]), expected);
        assert_eq!(changes(&drill.people[1..], &drill), ["acknowledged: ann (1 of 5 reached)"]);
    }

    #[test]
    fn the_report_of_a_released_server_proves_no_arrival() {
        let person = r#"{"user":"ann","subscriptions":1,"result":"acknowledged","missing":false}"#;
        let report = format!(r#"{{"at":"","open":false,"people":[{person}]}}"#);
        let text = text(&serde_json::from_str(&report).unwrap(), &[]);
        assert!(text.contains(NO_PROOF) && text.ends_with("passed: 1 of 1 reached"), "{text}");
    }

    #[test]
    fn a_drill_of_nobody_does_not_pass() {
        assert!(!has_passed(&ended(Vec::new())));
    }
}

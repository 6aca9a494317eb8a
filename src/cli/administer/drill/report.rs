//! The progress and the result of a drill, as text for people.

use crate::cli::administer::push::server_lines;
use rustchat_admin_api::push::{DrillReport, DrilledPerson, ServerProbes};
use rustchat_chat::push::Reach;
use rustchat_report::columns::{Column, lay_out};
use std::collections::BTreeMap;

pub(super) fn missing(drill: &DrillReport) -> impl Iterator<Item = &DrilledPerson> {
    drill.people.iter().filter(|person| person.outcome.missing)
}

fn score(drill: &DrillReport) -> String {
    let all = drill.people.len();
    format!("{} of {all} reached", all - missing(drill).count())
}

/// A line for each step that some people have made since `before`.
pub(super) fn changes(before: &[DrilledPerson], drill: &DrillReport) -> Vec<String> {
    // Every push begins as not accepted, so that is no news.
    let changed = drill.people.iter().filter(|new| {
        new.outcome.result != Reach::NotAccepted
            && !before.iter().any(|old| old.user == new.user && old.outcome == new.outcome)
    });
    let steps = names_by(changed, |person| person.outcome.words());
    steps.map(|(step, names)| format!("{step}: {names} ({})", score(drill))).collect()
}

pub(super) fn text(drill: &DrillReport, servers: &[ServerProbes]) -> String {
    let row = |person: &DrilledPerson| {
        [
            person.user.clone(),
            person.outcome.words().to_owned(),
            time(person.accepted_seconds),
            time(person.shown_seconds),
            time(person.acknowledged_seconds),
        ]
    };
    let titles = ["USER", "RESULT", "ACCEPTED", "SHOWN", "ACKNOWLEDGED"];
    let mut lines = lay_out(titles.map(Column::fit), drill.people.iter().map(row));
    lines.push(String::new());
    lines.extend(servers.iter().flat_map(server_lines));
    let verdict = if missing(drill).next().is_none() { "passed" } else { "FAILED" };
    lines.push(format!("\nthe drill has {verdict}: {}", score(drill)));
    let causes = names_by(missing(drill), advice);
    lines.extend(causes.map(|(advice, names)| format!("{names}: {advice}")));
    lines.join("\n")
}

fn names_by<'a>(
    people: impl Iterator<Item = &'a DrilledPerson>,
    group: fn(&DrilledPerson) -> &'static str,
) -> impl Iterator<Item = (&'static str, String)> {
    let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for person in people {
        groups.entry(group(person)).or_default().push(person.user.clone());
    }
    groups.into_iter().map(|(group, names)| (group, names.join(", ")))
}

const fn advice(person: &DrilledPerson) -> &'static str {
    match person {
        DrilledPerson { subscriptions: 0, .. } => "ask them to turn push on, with /push",
        DrilledPerson { accepted_seconds: None, .. } => {
            "no service accepted the push; see `rustchat push status`"
        }
        DrilledPerson { shown_seconds: None, .. } => "no answer; ask whether the push arrived",
        _ => "a device showed it; ask whether it made a sound",
    }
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

    fn person(user: &str, result: Reach, was_pushed: bool) -> DrilledPerson {
        DrilledPerson {
            user: user.to_owned(),
            subscriptions: was_pushed.into(),
            outcome: DrillOutcome::new(result, was_pushed),
            accepted_seconds: was_pushed.then_some(0.31),
            shown_seconds: None,
            acknowledged_seconds: (result == Reach::Acknowledged).then_some(125.9),
        }
    }

    #[test]
    fn only_those_are_reached_who_got_a_push_and_acknowledged() {
        let people = vec![
            person("ann", Reach::Acknowledged, true),
            person("bob", Reach::Acknowledged, false),
            person("eve", Reach::Accepted, true),
            person("joe", Reach::NoSubscription, false),
        ];
        let drill = DrillReport { at: String::new(), open: false, people };
        let expected = "\
USER  RESULT                     ACCEPTED  SHOWN  ACKNOWLEDGED
ann   acknowledged               0.3s      -      2m05s
bob   acknowledged without push  -         -      2m05s
eve   accepted                   0.3s      -      -
joe   no subscription            -         -      -

server 1 has push off

the drill has FAILED: 1 of 4 reached
bob, joe: ask them to turn push on, with /push
eve: no answer; ask whether the push arrived";
        let server = ServerProbes { node: "1".to_owned(), push: Some(false), hosts: Vec::new() };
        assert_eq!(text(&drill, &[server]), expected);
        assert_eq!(changes(&drill.people[1..], &drill), ["acknowledged: ann (1 of 4 reached)"]);
    }
}

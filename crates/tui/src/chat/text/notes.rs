//! Describes changes of a room. Consecutive changes share one line, such as "alice and 12 others
//! joined".

use rustchat_chat::name::EVERYBODY;
use rustchat_chat::note::{Note, role_word};
use rustchat_report::note_text::setting_text;

/// Maximum number of parts in a line. The newest ones are shown.
const PARTS: usize = 6;

/// What one or several people did, or what happened to them.
#[derive(Debug, PartialEq, Eq)]
struct Part {
    before: String,
    names: Vec<String>,
    after: &'static str,
}

/// The line for consecutive notes, each with its author's name. A note that this version does not
/// know is `None`.
#[must_use]
pub(crate) fn line<'a>(notes: impl Iterator<Item = (String, Option<&'a Note>)>) -> String {
    let mut parts: Vec<Part> = Vec::new();
    for (by, note) in notes {
        let mut part = part(by, note);
        let same = |p: &&mut Part| (&p.before, p.after) == (&part.before, part.after);
        match parts.iter_mut().find(same) {
            Some(known) => known.names.append(&mut part.names),
            None => parts.push(part),
        }
    }
    let hidden = parts.len().saturating_sub(PARTS);
    let cut = (hidden > 0).then(|| "…".to_owned());
    let shown = parts.iter().skip(hidden).map(Part::text);
    cut.into_iter().chain(shown).collect::<Vec<_>>().join(" · ")
}

impl Part {
    fn text(&self) -> String {
        let Self { before, names, after } = self;
        let mut all: Vec<&String> = names.iter().collect();
        all.sort_unstable();
        all.dedup();
        let Some(first) = names.first() else { return before.clone() };
        let second = names.iter().find(|name| *name != first);
        match (second, all.len()) {
            (None, _) => format!("{before}{first}{after}"),
            (Some(second), 2) => format!("{before}{first} and {second}{after}"),
            (Some(_), n) => format!("{before}{first} and {} others{after}", n - 1),
        }
    }
}

fn part(by: String, note: Option<&Note>) -> Part {
    let names = |before: &str, name: String, after| {
        let before = before.to_owned();
        let names = vec![name];
        Part { before, names, after }
    };
    let whole = |before: String| Part { before, names: Vec::new(), after: "" };
    let Some(note) = note else {
        return whole("a change that this version does not know".to_owned());
    };
    match note {
        Note::Created => whole(format!("{by} created the room")),
        Note::Joined => names("", by, " joined"),
        Note::Left => names("", by, " left"),
        Note::Invited(name) => names(&format!("{by} invited "), guest(name), ""),
        Note::Removed(name) => names(&format!("{by} removed "), guest(name), ""),
        Note::Banned(name) => names(&format!("{by} banned "), name.clone(), ""),
        Note::Voice(name, true) => names(&format!("{by} gave voice to "), name.clone(), ""),
        Note::Voice(name, false) => names(&format!("{by} took voice from "), name.clone(), ""),
        Note::Unbanned(name) => names(&format!("{by} unbanned "), name.clone(), ""),
        Note::Role(name, role) => names(&format!("now {}: ", role_word(*role)), name.clone(), ""),
        Note::Topic(text) if text.is_empty() => whole(format!("{by} removed the topic")),
        Note::Topic(text) => whole(format!("{by} set the topic: {text}")),
        Note::Renamed(name) => whole(format!("{by} renamed the room to #{name}")),
        Note::Pinned(_) => whole(format!("{by} pinned a message")),
        Note::Unpinned => whole(format!("{by} unpinned a message")),
        Note::Set(setting, on) => whole(format!("{by} {}", setting_text(setting, *on))),
    }
}

/// Describes the target of an invitation or removal: a user, or all users of another cluster.
fn guest(name: &str) -> String {
    match name.split_once('@') {
        Some((EVERYBODY, cluster)) => format!("everybody in {cluster}"),
        _ => name.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::write::RoomRole;

    fn described(notes: &[(&str, Note)]) -> String {
        line(notes.iter().map(|(by, note)| ((*by).to_owned(), Some(note))))
    }

    #[test]
    fn people_who_do_the_same_share_a_part() {
        let joined = |name| (name, Note::Joined);
        assert_eq!(described(&[joined("alice")]), "alice joined");
        assert_eq!(described(&[joined("alice"), joined("bob")]), "alice and bob joined");
        let names: Vec<String> = (0..13).map(|n| format!("user{n:02}")).collect();
        let many: Vec<_> = names.iter().map(|name| joined(name.as_str())).collect();
        assert_eq!(described(&many), "user00 and 12 others joined");
        let to_and_fro = [joined("bob"), ("bob", Note::Left), joined("bob"), ("carol", Note::Left)];
        assert_eq!(described(&to_and_fro), "bob joined · bob and carol left");
    }

    #[test]
    fn every_change_is_a_sentence() {
        let bob = || "bob".to_owned();
        for (note, text) in [
            (Note::Created, "alice created the room"),
            (Note::Invited(bob()), "alice invited bob"),
            (Note::Invited("*@east".into()), "alice invited everybody in east"),
            (Note::Removed(bob()), "alice removed bob"),
            (Note::Banned(bob()), "alice banned bob"),
            (Note::Unbanned(bob()), "alice unbanned bob"),
            (Note::Role(bob(), RoomRole::Moderator), "now moderator: bob"),
            (Note::Topic("what runs".into()), "alice set the topic: what runs"),
            (Note::Topic(String::new()), "alice removed the topic"),
            (Note::Renamed("ops".into()), "alice renamed the room to #ops"),
            (Note::Set("private".into(), true), "alice made the room private"),
            (Note::Set("painted".into(), false), "alice turned painted off"),
        ] {
            assert_eq!(described(&[("alice", note)]), text);
        }
        assert_eq!(line([(bob(), None)].into_iter()), "a change that this version does not know");
    }

    #[test]
    fn many_changes_still_give_a_short_line() {
        let topics: Vec<_> =
            (0..20).map(|n| ("alice", Note::Topic(format!("topic {n}")))).collect();
        let text = described(&topics);
        assert!(text.starts_with("… · alice set the topic: topic 14 · "), "{text}");
        assert!(text.ends_with("topic 19"), "{text}");
    }
}

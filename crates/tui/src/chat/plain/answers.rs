//! The lines that answer a command: the help, lists, and the results of a search.

use crate::chat::model::Model;
use crate::chat::model::filter::Filter;
use crate::chat::model::list::{Collection, List, ListKind};
use crate::chat::model::search::{SearchProgress, Toggle};
use crate::chat::model::urgent::without_marker;
use crate::chat::view::urgent::word;
use crate::chat::view::{help, presence};

/// Explains what the screen offers as toggles and hints.
const SEARCH_HELP: &str = "/search --whole-words --hide-bots WORDS: each option stays on until \
    --no-whole-words or --no-hide-bots. word:db1 finds one whole word; -from:bob and -in:#ops \
    leave messages out";

/// How much of the last search was printed.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct PrintedSearch {
    number: u32,
    hits: usize,
    has_ended: bool,
}

impl PrintedSearch {
    /// Results of a search that have arrived, each with the `/go` command for it.
    pub(super) fn print(&mut self, model: &Model, out: &mut Vec<String>) {
        let search = &model.search;
        let Self { number, hits, has_ended } = *self;
        let written = if number == search.number { hits } else { 0 };
        for hit in search.hits.iter().skip(written) {
            let (title, author) = hit.origin(model);
            let at = model.local(hit.at_ms);
            let day = at.strftime("%-d %b %Y");
            let time = model.settings.clock.text(&at);
            let time = format!("{day} {}", time.trim_start());
            let title = title.map_or_else(String::new, |title| format!("{title}/"));
            let badge = hit.urgency.map(|it| format!(", {}", word(it))).unwrap_or_default();
            let label = hit.label(model).map(|it| format!(", {it}")).unwrap_or_default();
            let begin = format!("{time}, {author}{badge}{label}, /go {title}{}: ", hit.seq);
            out.extend(text_lines(&begin, without_marker(hit.urgency, &hit.text)));
        }
        let ends = !matches!(search.progress, SearchProgress::Nothing | SearchProgress::Looking(_));
        if ends && !(has_ended && number == search.number) {
            let found = search.hits.len();
            out.push(match &search.progress {
                SearchProgress::Failed(why) => why.clone(),
                SearchProgress::Offline => format!("Offline: {found} found on this machine"),
                SearchProgress::Done { more: true } => {
                    format!("{found} found, and maybe older ones: add before:DATE")
                }
                _ => format!("{found} found"),
            });
            let toggles = Toggle::ALL.into_iter().filter(|it| search.toggles.is_on(*it));
            let toggles: Vec<_> = toggles.map(Toggle::label).collect();
            out.extend((!toggles.is_empty()).then(|| format!("Options: {}", toggles.join(", "))));
            out.extend(search.caveat.map(|caveat| caveat.text().to_owned()));
        }
        *self = Self { number: search.number, hits: search.hits.len(), has_ended: ends };
    }
}

/// The lines of a text. Those after the first are indented, so that none can pass for another
/// event.
pub(super) fn text_lines(begin: &str, text: &str) -> Vec<String> {
    let mut lines = text.lines();
    let first = format!("{begin}{}", lines.next().unwrap_or_default());
    std::iter::once(first).chain(lines.map(|line| format!("  {line}"))).collect()
}

/// The commands, without keys.
pub(super) fn commands(filter: &Filter) -> Vec<String> {
    let commands =
        help::commands().into_iter().filter(|(usage, help)| filter.matches([usage, help]));
    let mut lines = vec![
        "Each line is sent to the open conversation. End it with \\ to continue the message on the \
         next line"
            .to_owned(),
    ];
    lines.extend(commands.map(|(name, help)| format!("{}: {help}", name.trim_end())));
    lines.extend(filter.matches([SEARCH_HELP, ""]).then(|| SEARCH_HELP.to_owned()));
    lines
}

/// The entries of a list, with what to do next.
pub(super) fn entries(model: &Model, list: &List) -> Vec<String> {
    if let Some(failure) = &list.failure {
        return vec![failure.clone()];
    }
    let is_people =
        matches!(list.kind, ListKind::Switcher { .. }) && !list.filter.text().is_empty();
    let next = match list.kind {
        _ if is_people => "/msg NAME writes to one",
        ListKind::Messages { of: Collection::Mentions, .. } => {
            "Type the /go command of one to read on from there. /dismiss NUMBER marks one as read"
        }
        ListKind::Messages { .. } => "Type the /go command of one to read on from there",
        ListKind::Rooms(_) => "/join NAME joins one, /go #NAME reads one without joining",
        ListKind::Members(_) => "/msg NAME writes to one",
        ListKind::Switcher { .. } => "/switch NAME opens one",
        ListKind::Waiting(_) if model.chats.unsent().failed > 0 => {
            "/queue send NUMBER sends one, /queue edit NUMBER changes it, \
             /queue drop NUMBER withdraws it"
        }
        ListKind::Waiting(_) => "/queue edit NUMBER changes one, /queue drop NUMBER withdraws it",
    };
    let entries = list.entries.as_deref().unwrap_or_default();
    let title = if matches!(list.kind, ListKind::Switcher { .. }) {
        if is_people { "people" } else { "conversations" }
    } else {
        list.title.as_str()
    };
    let mut lines = vec![format!("{title}: {}", entries.len())];
    for (number, entry) in (1..).zip(entries) {
        let begin = match &list.kind {
            ListKind::Messages { targets, .. } => {
                let target = targets.get(number - 1).and_then(|target| {
                    let chat = model.chats.by_key(target.chat)?;
                    Some(format!("{number}, /go {}/{}", chat.title, target.seq?))
                });
                target.unwrap_or_else(|| entry.name.clone())
            }
            ListKind::Waiting(_) => format!("{number}, to {}", entry.name),
            _ => entry.name.clone(),
        };
        let detail = entry.detail.replace(" · ", ", ");
        let online = entry.user.and_then(|user| presence::word(model, user));
        let parts = [online.unwrap_or_default(), detail.as_str()];
        let detail =
            parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(", ");
        lines.push(if detail.is_empty() { begin } else { format!("{begin}: {detail}") });
    }
    lines.extend((!entries.is_empty()).then(|| next.to_owned()));
    lines
}

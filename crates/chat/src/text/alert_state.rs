//! Finds the states of alerts in a bot's text. Clients colour it by them, and hooks decide whether
//! it calls people. Cases: `tests/shared/alerts.json`.

use crate::push::Urgency;
use crate::text::markup;
use std::ops::Range;

const FIRING: &str = "firing";
const DENIAL: &str = "not";
const NEGATION: &str = "no non never false partial partially closed deactivated gave giving";
const ENDED: &str = "resolved recovered cleared restored fixed";
const GOOD: &str = "ok up recovery success successful succeeded passed passing healthy \
                    operational online responding 🟢";
const BAD: &str = "alerting alarm fired triggered down critical crit fatal emergency error errored \
                   fail failed failing failure broken crashed problem outage offline unhealthy \
                   unavailable unreachable open trigger unresolved timeout breached exceeded \
                   violation danger 🔴";
const WARNING: &str = "warning warn degraded unstable trouble acknowledged investigating \
                       identified anomalous aborted expired expiring missed missing late \
                       insufficient 🟠 🟡";
/// The lists of words, with the names under which the page gets them.
pub const ALERT_WORDS: [(&str, &str); 7] = [
    ("firing", FIRING),
    ("denial", DENIAL),
    ("negation", NEGATION),
    ("ended", ENDED),
    ("good", GOOD),
    ("bad", BAD),
    ("warning", WARNING),
];
/// Hooks turn the colour of an attachment into one of these.
const SIGNS: [char; 7] = ['🔴', '🟠', '🟡', '🟢', '🔵', '🟣', '⚪'];
/// Most characters between the brackets of a tag.
const TAG_LENGTH: usize = 60;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AlertState {
    Bad,
    Warning,
    Good,
    Neutral,
}

/// The bytes of a text that are shown in the colour of a state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StateLabel {
    pub range: Range<usize>,
    pub state: AlertState,
}

/// The tags, such as `[FIRING]`, and the sign with which a line begins. Both may be empty.
#[derive(Clone, Copy)]
struct Words<'a> {
    tags: &'a str,
    sign: &'a str,
}

impl Words<'_> {
    fn has(self, list: &str) -> bool {
        words_of(self.tags).chain([self.sign]).any(|word| is_in(list, word))
    }

    /// Good news must end a tag, unlike in `[SUCCESS RATE LOW]` and `[RECOVERY FAILED]`.
    fn ends_with(self, list: &str) -> bool {
        let last = self.tags.split(']').filter_map(|tag| words_of(tag).last());
        last.chain([self.sign]).any(|word| is_in(list, word))
    }

    fn state(self) -> AlertState {
        let has_good = words_of(self.tags).any(is_good);
        match (self.ends_with(GOOD), self.has(BAD) || self.has(WARNING)) {
            _ if self.has(FIRING) || self.has(DENIAL) && has_good => AlertState::Bad,
            _ if self.has(DENIAL) || self.has(NEGATION) => AlertState::Neutral,
            _ if self.ends_with(ENDED) => AlertState::Good,
            (true, false) => AlertState::Good,
            (false, true) if self.has(BAD) && !has_good => AlertState::Bad,
            (false, true) => AlertState::Warning,
            _ => AlertState::Neutral,
        }
    }
}

pub fn is_good(word: &str) -> bool {
    is_in(GOOD, word) || is_ended(word)
}

pub fn is_ended(word: &str) -> bool {
    is_in(ENDED, word)
}

pub fn is_trouble(word: &str) -> bool {
    [FIRING, BAD, WARNING].iter().any(|list| is_in(list, word))
}

fn is_in(list: &str, word: &str) -> bool {
    list.split(' ').any(|it| it.eq_ignore_ascii_case(word))
}

/// `FIRING:0` does not count.
fn words_of(mut text: &str) -> impl Iterator<Item = &str> {
    let all = std::iter::from_fn(move || {
        let rest = &text[text.find(|c: char| c.is_ascii_alphabetic())?..];
        let (word, after) = rest.split_at(rest.bytes().take_while(u8::is_ascii_alphabetic).count());
        text = after;
        Some((!after.starts_with(":0")).then_some(word))
    });
    all.flatten()
}

/// At most one label for each line, in order.
pub fn find(text: &str) -> Vec<StateLabel> {
    let (call, text) = text.split_at(end_of_call(text));
    let quoted = 1..end_of_quoted(text);
    let mut blocks = markup::code(text).into_iter().filter(|code| code.info.is_some()).peekable();
    let mut labels = Vec::new();
    let mut has_signs = false;
    let mut next = 0;
    for (number, (line, whole)) in text.lines().zip(text.split_inclusive('\n')).enumerate() {
        let start = next;
        next += whole.len();
        while blocks.next_if(|block| block.whole.end < start).is_some() {}
        if quoted.contains(&number) || blocks.peek().is_some_and(|it| it.whole.start <= start) {
            continue;
        }
        let Some((range, words)) = item(line).or_else(|| head(line, number == 0)) else { continue };
        has_signs |= !words.sign.is_empty();
        // Within a coloured attachment, `[CRITICAL]` is a severity, which a resolved alert has too.
        if !has_signs || !words.sign.is_empty() || words.has(FIRING) || words.has(ENDED) {
            let start = call.len() + start;
            let range = start + range.start..start + range.end;
            labels.push(StateLabel { range, state: words.state() });
        }
    }
    labels
}

/// A hook that calls people mentions them in a line before its text.
fn end_of_call(text: &str) -> usize {
    let is_call = |line: &str| Urgency::split(line).1.split(' ').all(|word| word.starts_with('@'));
    text.find('\n').filter(|end| is_call(&text[..*end])).map_or(0, |end| end + 1)
}

/// From the second line up to this one, a hook quotes an alert's annotations or somebody's comment.
fn end_of_quoted(text: &str) -> usize {
    let second = text.lines().nth(1).unwrap_or_default();
    if second.ends_with(" field omitted") || second.ends_with(" fields omitted") {
        return usize::MAX;
    }
    let times = [("[FIRING", "since "), ("[RESOLVED", "after ")];
    let Some((_, time)) = times.into_iter().find(|(tag, _)| text.starts_with(tag)) else {
        return 0;
    };
    let is_time = |line: &str| {
        line.strip_prefix(time).is_some_and(|rest| rest.starts_with(|c: char| c.is_ascii_digit()))
    };
    text.lines().position(|line| is_time(line) || item(line).is_some()).unwrap_or(0)
}

/// Reads the line of one alert in a group.
fn item(line: &str) -> Option<(Range<usize>, Words<'_>)> {
    let rest = line.strip_prefix("- firing").or_else(|| line.strip_prefix("- resolved"))?;
    let fits = rest.is_empty() || [":", " since ", " after "].iter().any(|it| rest.starts_with(it));
    let range = "- ".len()..line.len() - rest.len();
    fits.then(|| (range.clone(), Words { tags: &line[range], sign: "" }))
}

/// Reads the first line of an alert. Without tags, its label is all that follows the sign.
fn head(line: &str, is_first: bool) -> Option<(Range<usize>, Words<'_>)> {
    if line.starts_with(char::is_whitespace) {
        return None;
    }
    let tagged = std::iter::successors(Some(line), |rest| after_decoration(rest)).last()?;
    let title = std::iter::successors(Some(tagged), |rest| after_tag(rest)).last()?;
    let range = line.len() - tagged.len()..line.len() - title.len();
    let sign = line[..range.start].match_indices(SIGNS).next();
    let tags = &line[range.clone()];
    let first = tags.split_once(']').map_or("", |(first, _)| first);
    let is_upper_case = first.contains(|c: char| c.is_ascii_uppercase())
        && !first.contains(|c: char| c.is_ascii_lowercase());
    let is_listed = || ALERT_WORDS.iter().any(|(_, list)| Words { tags, sign: "" }.has(list));
    // Hooks write a button as `[OK]` on a line of its own.
    if (is_first || !title.trim().is_empty()) && (is_upper_case || is_listed()) {
        return Some((range, Words { tags, sign: sign.map_or("", |(_, sign)| sign) }));
    }
    sign.map(|(at, sign)| (at..line.len(), Words { tags: "", sign }))
}

/// Skips one mark of Markdown, one emoji, or the name that a hook gives itself.
fn after_decoration(text: &str) -> Option<&str> {
    match text.strip_prefix('(') {
        Some(rest) => Some(rest.split_once(')')?.1),
        None => {
            text.strip_prefix(|c: char| " *#".contains(c) || !c.is_ascii() && !c.is_alphanumeric())
        }
    }
}

/// The label of a link is no tag.
fn after_tag(text: &str) -> Option<&str> {
    let (tag, rest) = text.strip_prefix(' ').unwrap_or(text).strip_prefix('[')?.split_once(']')?;
    let fits = (1..=TAG_LENGTH).contains(&tag.chars().count()) && !tag.contains('[');
    (fits && !rest.starts_with('(')).then_some(rest)
}

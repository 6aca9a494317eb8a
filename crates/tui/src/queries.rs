//! Asks the terminal for its background colour and its name. An answer arrives among the keys, at
//! any time or never, so nothing waits for it. It is filtered out of the input.

use crossterm::event::{Event, KeyCode, KeyEvent, KeyModifiers};

/// How the answer about the background begins, after ESC and `]`. Four digits or fewer for each of
/// red, green and blue follow, and BEL or ST.
const COLOUR: &str = "11;rgb";
/// How the answer about the name begins, after ESC and `P`. Any text follows, and ST.
const NAME: &str = ">|";
/// Maximum length of an answer, in bytes.
const LONGEST: usize = 128;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Query {
    /// OSC 11.
    Background,
    /// XTVERSION. The usual questions about graphics have answers that crossterm drops, or whose
    /// end it does not recognize.
    Name,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Answer {
    Background(Background),
    /// With the version, such as `kitty(0.35.2)`.
    Name(String),
}

/// The brightness of the background.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Background {
    Dark,
    Light,
}

impl Query {
    /// The query whose answer begins with this key.
    fn begun_by(key: KeyEvent) -> Option<Self> {
        match (key.code, key.modifiers - KeyModifiers::SHIFT) {
            (KeyCode::Char(']'), KeyModifiers::ALT) => Some(Self::Background),
            (KeyCode::Char('P'), KeyModifiers::ALT) => Some(Self::Name),
            _ => None,
        }
    }

    /// Whether the answer may begin with this text.
    fn is_begun(self, text: &str) -> bool {
        let digits = |rest: &str| rest.chars().all(|c| c.is_ascii_hexdigit() || ":/".contains(c));
        text.len() <= LONGEST
            && match self {
                Self::Background => {
                    text.strip_prefix(COLOUR).map_or(COLOUR.starts_with(text), digits)
                }
                Self::Name => text.starts_with(NAME) || NAME.starts_with(text),
            }
    }

    fn answer(self, text: &str) -> Option<Answer> {
        match self {
            Self::Background => background(text).map(Answer::Background),
            Self::Name => Some(Answer::Name(text.strip_prefix(NAME)?.to_owned())),
        }
    }
}

/// Finds the answers in the terminal's input.
#[derive(Debug, Default)]
pub(crate) struct AnswerFilter {
    /// Asked, and not answered yet.
    open: Vec<Query>,
    /// Keys that may be the beginning of an answer.
    buffered: Vec<KeyEvent>,
    text: String,
}

impl AnswerFilter {
    /// Returns what to write to the terminal; nothing if it has yet to answer the same query.
    pub(crate) fn ask(&mut self, query: Query) -> &'static str {
        if self.open.contains(&query) {
            return "";
        }
        self.open.push(query);
        match query {
            Query::Background => "\x1b]11;?\x1b\\",
            Query::Name => "\x1b[>0q",
        }
    }

    /// Passes on an event, with those held back before it. Returns an answer once it is complete.
    pub(crate) fn take(&mut self, event: Event) -> (Vec<Event>, Option<Answer>) {
        let Event::Key(key) = event else { return (self.release(event), None) };
        let first = self.buffered.first().copied().unwrap_or(key);
        let Some(query) = Query::begun_by(first).filter(|query| self.open.contains(query)) else {
            return (vec![event], None);
        };
        match (key.code, key.modifiers) {
            _ if self.buffered.is_empty() => {}
            (KeyCode::Char('g'), KeyModifiers::CONTROL)
            | (KeyCode::Char('\\'), KeyModifiers::ALT) => {
                let Some(answer) = query.answer(&self.text) else {
                    return (self.release(event), None);
                };
                self.open.retain(|open| *open != query);
                self.buffered.clear();
                self.text.clear();
                return (Vec::new(), Some(answer));
            }
            (KeyCode::Char(c), modifiers)
                if !modifiers.intersects(KeyModifiers::CONTROL | KeyModifiers::ALT) =>
            {
                self.text.push(c);
                if !query.is_begun(&self.text) {
                    return (self.release(event), None);
                }
            }
            _ => return (self.release(event), None),
        }
        self.buffered.push(key);
        (Vec::new(), None)
    }

    /// Returns the buffered keys, which turned out not to be an answer, followed by `event`.
    fn release(&mut self, event: Event) -> Vec<Event> {
        self.text.clear();
        self.buffered.drain(..).map(Event::Key).chain([event]).collect()
    }
}

/// The brightness of a colour such as `11;rgb:ffff/ffff/dddd`.
fn background(answer: &str) -> Option<Background> {
    let colour = answer.strip_prefix(COLOUR)?.trim_start_matches('a').strip_prefix(':')?;
    let part = |digits: &str| {
        let most = match digits.len() {
            1 => 0xf,
            2 => 0xff,
            3 => 0xfff,
            4 => 0xffff,
            _ => return None,
        };
        Some(u32::from_str_radix(digits, 16).ok()? * 1000 / most)
    };
    let mut parts = colour.split('/').map(part);
    let red = parts.next()??;
    let green = parts.next()??;
    let blue = parts.next()??;
    let light = (red * 3 + green * 6 + blue) / 10;
    Some(if light > 500 { Background::Light } else { Background::Dark })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The events that crossterm makes of these bytes.
    fn events(text: &str) -> Vec<Event> {
        let mut modifiers = KeyModifiers::NONE;
        let mut all = Vec::new();
        for c in text.chars() {
            let (c, own) = match c {
                '\x1b' => {
                    modifiers = KeyModifiers::ALT;
                    continue;
                }
                '\x07' => ('g', KeyModifiers::CONTROL),
                c if c.is_uppercase() => (c, KeyModifiers::SHIFT),
                c => (c, KeyModifiers::NONE),
            };
            let modifiers = std::mem::replace(&mut modifiers, KeyModifiers::NONE) | own;
            all.push(Event::Key(KeyEvent::new(KeyCode::Char(c), modifiers)));
        }
        all
    }

    fn asked() -> AnswerFilter {
        AnswerFilter { open: vec![Query::Background, Query::Name], ..AnswerFilter::default() }
    }

    fn sift(filter: &mut AnswerFilter, text: &str) -> (Vec<Event>, Option<Answer>) {
        let mut passed = Vec::new();
        let mut found = None;
        for event in events(text) {
            let (some, answer) = filter.take(event);
            passed.extend(some);
            found = found.or(answer);
        }
        (passed, found)
    }

    #[test]
    fn an_answer_is_found_among_keys_and_types_nothing() {
        for (answer, expected) in [
            ("\x1b]11;rgb:ffff/ffff/ffff\x1b\\", Answer::Background(Background::Light)),
            ("\x1b]11;rgb:FD/F6/E3\x07", Answer::Background(Background::Light)),
            ("\x1b]11;rgb:0000/2b2b/3636\x07", Answer::Background(Background::Dark)),
            ("\x1b]11;rgba:0000/0000/0000/ffff\x1b\\", Answer::Background(Background::Dark)),
            ("\x1bP>|WezTerm 2024\x1b\\", Answer::Name("WezTerm 2024".into())),
        ] {
            let (passed, found) = sift(&mut asked(), &format!("hello{answer} bob"));
            assert_eq!((passed, found), (events("hello bob"), Some(expected)), "{answer:?}");
        }
    }

    #[test]
    fn keys_that_only_look_like_an_answer_are_passed_on() {
        for text in [
            "\x1bPx",
            "\x1bP>a",
            "\x1b]x",
            "\x1b]11 times",
            "\x1b]11;rgb:zz",
            "\x1b]\x07",
            "\x1b]11;rgb:1/2\x07",
        ] {
            assert_eq!(sift(&mut asked(), text), (events(text), None), "{text:?}");
        }
        let answer = "\x1b]11;rgb:ffff/ffff/ffff\x07";
        assert_eq!(sift(&mut AnswerFilter::default(), answer), (events(answer), None), "not asked");
    }
}

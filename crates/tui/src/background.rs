//! Asks the terminal for its background colour. The answer arrives among the keys, at any time or
//! never, so nothing waits for it. It is filtered out of the input.

use crossterm::event::{Event, KeyCode, KeyEvent, KeyModifiers};

/// The query for the background colour (OSC 11).
pub(crate) const QUESTION: &str = "\x1b]11;?\x1b\\";
/// How an answer begins, after ESC and `]`. Four digits or fewer for each of red, green and blue
/// follow, and BEL or ST.
const ANSWER: &str = "11;rgb";
/// Maximum length of an answer, in bytes.
const LONGEST: usize = 32;

/// The brightness of the background.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Background {
    Dark,
    Light,
}

/// Finds the answer in the terminal's input.
#[derive(Debug, Default)]
pub(crate) struct AnswerFilter {
    /// The question was asked, and is not answered yet.
    pub is_asked: bool,
    /// Keys that may be the beginning of the answer.
    buffered: Vec<KeyEvent>,
    text: String,
}

impl AnswerFilter {
    /// Passes on an event, with those held back before it. Returns the background once the answer
    /// is complete.
    pub(crate) fn take(&mut self, event: Event) -> (Vec<Event>, Option<Background>) {
        let Event::Key(key) = event else { return (self.release(event), None) };
        if !self.is_asked {
            return (vec![event], None);
        }
        let is_first = (key.code, key.modifiers) == (KeyCode::Char(']'), KeyModifiers::ALT);
        match (self.buffered.is_empty(), key.code, key.modifiers) {
            (true, ..) if !is_first => return (vec![event], None),
            (true, ..) => {}
            (false, KeyCode::Char('g'), KeyModifiers::CONTROL)
            | (false, KeyCode::Char('\\'), KeyModifiers::ALT) => {
                return match background(&self.text) {
                    Some(background) => {
                        *self = Self::default();
                        (Vec::new(), Some(background))
                    }
                    None => (self.release(event), None),
                };
            }
            (false, KeyCode::Char(c), modifiers)
                if !modifiers.intersects(KeyModifiers::CONTROL | KeyModifiers::ALT) =>
            {
                self.text.push(c);
                if !is_begun(&self.text) {
                    return (self.release(event), None);
                }
            }
            (false, ..) => return (self.release(event), None),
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

/// Whether an answer may begin with this text.
fn is_begun(text: &str) -> bool {
    let digits = |rest: &str| rest.chars().all(|c| c.is_ascii_hexdigit() || "a:/".contains(c));
    let rest = text.strip_prefix(ANSWER);
    text.len() <= LONGEST && rest.map_or(ANSWER.starts_with(text), digits)
}

/// The brightness of a colour such as `11;rgb:ffff/ffff/dddd`.
fn background(answer: &str) -> Option<Background> {
    let colour = answer.strip_prefix(ANSWER)?.trim_start_matches('a').strip_prefix(':')?;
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

    fn sift(filter: &mut AnswerFilter, text: &str) -> (Vec<Event>, Option<Background>) {
        let mut passed = Vec::new();
        let mut found = None;
        for event in events(text) {
            let (some, background) = filter.take(event);
            passed.extend(some);
            found = found.or(background);
        }
        (passed, found)
    }

    #[test]
    fn an_answer_is_found_among_keys_and_types_nothing() {
        for (answer, expected) in [
            ("\x1b]11;rgb:ffff/ffff/ffff\x1b\\", Background::Light),
            ("\x1b]11;rgb:FD/F6/E3\x07", Background::Light),
            ("\x1b]11;rgb:0000/2b2b/3636\x07", Background::Dark),
            ("\x1b]11;rgba:0000/0000/0000/ffff\x1b\\", Background::Dark),
        ] {
            let mut filter = AnswerFilter { is_asked: true, ..AnswerFilter::default() };
            let (passed, found) = sift(&mut filter, &format!("hello{answer} bob"));
            assert_eq!((passed, found), (events("hello bob"), Some(expected)), "{answer:?}");
        }
    }

    #[test]
    fn keys_that_only_look_like_an_answer_are_passed_on() {
        for text in
            ["\x1b]x", "\x1b]11 times", "\x1b]11;rgb:zz", "\x1b]\x07", "\x1b]11;rgb:1/2\x07"]
        {
            let mut filter = AnswerFilter { is_asked: true, ..AnswerFilter::default() };
            assert_eq!(sift(&mut filter, text), (events(text), None), "{text:?}");
        }
        let answer = "\x1b]11;rgb:ffff/ffff/ffff\x07";
        assert_eq!(sift(&mut AnswerFilter::default(), answer), (events(answer), None), "not asked");
    }
}

//! The settings of the chat screen. The command line reads them from files, variables and flags.

use super::layout::Panes;
use super::lines::Reading;
use super::model::Model;
use super::notify::Notifications;
use crate::cells;
use crate::keymap::Keymap;
use jiff::fmt::strtime;
use jiff::{Timestamp, Zoned, tz::TimeZone};
use std::sync::Arc;

/// Times of the day have at most this width, in cells.
const WIDEST: usize = 12;

/// Everything that can be changed while the chat runs.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// Name of a theme, such as `dark`, `light` or `mono`; `None` picks one that suits the
    /// terminal.
    pub theme: Option<String>,
    pub clock: Clock,
    /// The mouse scrolls and chooses conversations, instead of selecting text.
    pub mouse: bool,
    pub panes: Panes,
    pub reading: Reading,
    pub notifications: Notifications,
    pub presence: PresenceChoice,
    pub keymap: Keymap,
    /// Warnings about the file, to be shown once.
    pub warnings: Vec<String>,
}

/// Whether others see that the user is online and writing, and whether the user sees the presence
/// of others.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PresenceChoice {
    /// `None` keeps what `/presence` has chosen last.
    pub me: Option<bool>,
    /// As `me`.
    pub others: Option<bool>,
}

/// Reads the settings again. An error says what is wrong, and where.
pub(crate) type Reload = Arc<dyn Fn() -> Result<Settings, String> + Send + Sync>;

/// How times of the day are written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Clock {
    format: String,
    /// Width of every time, in cells.
    width: usize,
}

impl Default for Clock {
    fn default() -> Self {
        Self { format: "%H:%M".to_owned(), width: 5 }
    }
}

impl Clock {
    /// Reads `24h`, `12h`, or a format in the syntax of `strftime`.
    ///
    /// # Errors
    /// The format is wrong or too wide.
    pub fn new(text: &str) -> Result<Self, String> {
        let format = match text {
            "24h" => "%H:%M",
            "12h" => "%I:%M %p",
            format => format,
        };
        let example = |seconds| {
            let at = Timestamp::from_second(seconds).unwrap_or(Timestamp::UNIX_EPOCH);
            strtime::format(format, &at.to_zoned(TimeZone::UTC))
        };
        let advice = "write \"24h\", \"12h\", or a format such as \"%H:%M\"";
        // Sample a morning in May and an evening in September, because the width may vary.
        let examples = [example(1_778_050_800), example(1_790_809_199)];
        let widths = examples.into_iter().map(|text| text.map(|text| cells::width(&text)));
        match widths.collect::<Result<Vec<_>, _>>() {
            Err(why) => Err(format!("{text:?} is not a time format: {why}; {advice}")),
            Ok(widths) => match widths.into_iter().max().unwrap_or(0) {
                0 => Err(format!("{text:?} shows nothing; {advice}")),
                width if width > WIDEST => {
                    Err(format!("{text:?} is too wide: {width} cells of {WIDEST}; {advice}"))
                }
                width => Ok(Self { format: format.to_owned(), width }),
            },
        }
    }

    /// Width of every time, in cells.
    #[must_use]
    pub(crate) const fn width(&self) -> usize {
        self.width
    }

    /// The time of the day, as wide as all others.
    #[must_use]
    pub fn text(&self, at: &Zoned) -> String {
        cells::right(&strtime::format(&self.format, at).unwrap_or_default(), self.width)
    }
}

impl Model {
    /// Converts milliseconds of Unix time to the user's time zone.
    #[must_use]
    pub(crate) fn local(&self, ms: u64) -> Zoned {
        let at = i64::try_from(ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
        at.unwrap_or(Timestamp::UNIX_EPOCH).to_zoned(self.zone.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_has_the_format_that_the_user_wants() {
        let at = Timestamp::from_second(1_795_442_520).unwrap().to_zoned(TimeZone::UTC);
        for (format, text) in [
            ("24h", "14:02"),
            ("12h", "02:02 PM"),
            ("%H.%M", "14.02"),
            ("%-I:%M%P", " 2:02pm"),
            ("%H:%M:%S", "14:02:00"),
        ] {
            let clock = Clock::new(format).unwrap();
            assert_eq!((clock.text(&at).as_str(), clock.width()), (text, text.len()), "{format}");
        }
        assert_eq!(Clock::new("24h").unwrap(), Clock::default());
        for (format, why) in [
            ("", "shows nothing"),
            ("%A, %d %B %Y %H:%M", "too wide"),
            ("%", "not a time format"),
            ("%!", "not a time format"),
        ] {
            let told = Clock::new(format).unwrap_err();
            assert!(told.contains(why) && told.contains("\"24h\""), "{format}: {told}");
        }
    }
}

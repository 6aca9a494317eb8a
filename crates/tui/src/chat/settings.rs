//! The settings of the chat screen. The command line reads them from files, variables and flags.

use crate::cells;
use crate::keymap::Keymap;
use jiff::fmt::strtime;
use jiff::tz::TimeZone;
use jiff::{Timestamp, Zoned};
use std::sync::Arc;

/// Times of the day have at most this width, in cells.
const WIDEST: usize = 12;

/// Parts of the screen that the user has hidden or asked for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Panes {
    /// Hides both side columns and everything to the left of the messages, so that the mouse
    /// selects only their text.
    pub bare: bool,
    /// Hides the list of conversations.
    pub no_list: bool,
    /// Shows the members of the open conversation.
    pub members: bool,
}

/// Display options for messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reading {
    /// Styles the text between marks such as `**`.
    pub markdown: bool,
    /// Shows only the first lines of long messages.
    pub folds: bool,
    /// Shows emoji as `:names:`, for terminals that cannot draw them.
    pub emoji_names: bool,
}

impl Default for Reading {
    fn default() -> Self {
        Self { markdown: true, folds: true, emoji_names: false }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NotifyMethod {
    Bell,
    /// Counts in the terminal's title.
    Title,
    /// A notification through the terminal, which also works over SSH.
    Osc,
    /// A notification by `notify-send`, where the terminal is not known to show any.
    Desktop,
}

impl NotifyMethod {
    /// Reads a list such as `bell,osc`.
    ///
    /// # Errors
    /// A method is unknown.
    pub fn list(text: &str) -> Result<Vec<Self>, String> {
        let words = text.split(',').map(str::trim).filter(|word| !word.is_empty());
        let way = |word: &str| match word {
            "bell" => Ok(Self::Bell),
            "title" => Ok(Self::Title),
            "osc" => Ok(Self::Osc),
            "desktop" => Ok(Self::Desktop),
            _ => Err(format!("unknown method {word:?}; choose from bell, title, osc and desktop")),
        };
        words.map(way).collect()
    }
}

/// When to notify the user.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum When {
    /// While the terminal is not focused, or another conversation is open.
    #[default]
    Elsewhere,
    /// While the terminal is not focused.
    Unfocused,
    Never,
}

impl When {
    /// Parses the value of `notify.when`.
    ///
    /// # Errors
    /// The value is unknown.
    pub fn parse(text: &str) -> Result<Self, String> {
        match text {
            "elsewhere" => Ok(Self::Elsewhere),
            "unfocused" => Ok(Self::Unfocused),
            "never" => Ok(Self::Never),
            _ => Err(format!("{text:?} is unknown; choose elsewhere, unfocused or never")),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notifications {
    pub via: Vec<NotifyMethod>,
    pub when: When,
    /// Notifications contain the text of a message.
    pub preview: bool,
}

impl Default for Notifications {
    fn default() -> Self {
        let via =
            vec![NotifyMethod::Bell, NotifyMethod::Title, NotifyMethod::Osc, NotifyMethod::Desktop];
        Self { via, when: When::default(), preview: true }
    }
}

/// How a terminal shows images.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Graphics {
    Kitty,
    Iterm2,
    Sixel,
    /// Two coloured halves of each cell, which any terminal can show.
    #[default]
    Blocks,
}

impl Graphics {
    /// Parses the value of `images`; `None` for `auto`.
    ///
    /// # Errors
    /// The value is unknown.
    pub fn parse(text: &str) -> Result<Option<Self>, String> {
        match text {
            "auto" => Ok(None),
            "kitty" => Ok(Some(Self::Kitty)),
            "iterm2" => Ok(Some(Self::Iterm2)),
            "sixel" => Ok(Some(Self::Sixel)),
            "blocks" => Ok(Some(Self::Blocks)),
            _ => Err(format!("{text:?} is unknown; choose auto, kitty, iterm2, sixel or blocks")),
        }
    }

    /// The choice for a terminal of this name. tmux gives its own, and gets half blocks: other
    /// images could stay on the screen when its window changes.
    pub(crate) fn of_terminal(name: &str) -> Self {
        let name = name.to_lowercase();
        let mut parts = name.split([' ', '(', '.']);
        let program = parts.next();
        let version: Vec<u32> = parts.map_while(|part| part.parse().ok()).collect();
        match program {
            // Earlier versions cannot place an image in cells.
            Some("kitty") if version.as_slice() >= [0, 28].as_slice() => Self::Kitty,
            Some("ghostty") => Self::Kitty,
            Some("iterm2" | "wezterm" | "mintty") => Self::Iterm2,
            Some("foot" | "contour") => Self::Sixel,
            _ => Self::Blocks,
        }
    }
}

/// Everything that can be changed while the chat runs.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// Name of a theme, such as `dark`, `light` or `mono`; `None` picks one that suits the
    /// terminal.
    pub theme: Option<String>,
    pub clock: Clock,
    /// The mouse scrolls and chooses conversations, instead of selecting text.
    pub mouse: bool,
    /// `None` picks what suits the terminal.
    pub images: Option<Graphics>,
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
pub type Reload = Arc<dyn Fn() -> Result<Settings, String> + Send + Sync>;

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
    pub(crate) const fn width(&self) -> usize {
        self.width
    }

    /// The time of the day, as wide as all others.
    pub(crate) fn text(&self, at: &Zoned) -> String {
        cells::right(&strtime::format(&self.format, at).unwrap_or_default(), self.width)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_of_the_settings_are_read() {
        assert_eq!(
            NotifyMethod::list("bell, osc").unwrap(),
            [NotifyMethod::Bell, NotifyMethod::Osc]
        );
        assert!(NotifyMethod::list("").unwrap().is_empty());
        assert!(NotifyMethod::list("bel").unwrap_err().contains("choose from bell, title"));
        assert_eq!(When::parse("unfocused").unwrap(), When::Unfocused);
        assert!(When::parse("always").is_err());
    }

    #[test]
    fn a_terminal_gets_only_images_that_it_can_show_and_erase() {
        for (name, graphics) in [
            ("kitty(0.35.2)", Graphics::Kitty),
            ("kitty(0.26.5)", Graphics::Blocks),
            ("iTerm2 3.5.0", Graphics::Iterm2),
            ("foot(1.16.2)", Graphics::Sixel),
            ("tmux 3.4", Graphics::Blocks),
            ("", Graphics::Blocks),
        ] {
            assert_eq!(Graphics::of_terminal(name), graphics, "{name}");
        }
    }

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
            let error = Clock::new(format).unwrap_err();
            assert!(error.contains(why) && error.contains("\"24h\""), "{format}: {error}");
        }
    }
}

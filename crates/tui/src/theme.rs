//! Colours by role. The files in `assets/themes/` set the style of each role; nothing else in the
//! program names a colour.

use ratatui::style::{Color, Modifier, Style};
use rustchat_chat::ids::UserId;
use serde::Deserialize;
use std::collections::BTreeMap;

/// The meaning of a piece of text, which decides its style.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    /// Ordinary text.
    Text,
    /// Less important text, such as times and hints.
    Dim,
    /// Lines between the parts of the screen.
    Rule,
    Title,
    /// The open conversation in the list.
    Selected,
    /// Unread counts and the unread line.
    Unread,
    /// The user's own name.
    Own,
    /// An own message in the outbox.
    Queued,
    /// An own message on disk at a majority of servers.
    Committed,
    /// An own message that is on a device of the recipient.
    Delivered,
    /// An own message that the recipient has read.
    Read,
    Error,
    /// Something that needs attention, such as a missing leader or a lost connection.
    Warning,
    /// A healthy state.
    Good,
    /// A line from the program in a conversation, never text of a user.
    System,
    /// A value that is out of date.
    Stale,
    /// Code in a message.
    Code,
    /// A block of code.
    Block,
    Link,
    /// The user's name in a message that mentions them.
    Mention,
    /// How many people have reacted. No text of a user has this style.
    Count,
    /// The badge and the banner of an urgent message.
    Urgent,
    Drill,
}

impl Role {
    const ALL: [(Self, &'static str); 23] = [
        (Self::Text, "text"),
        (Self::Dim, "dim"),
        (Self::Rule, "rule"),
        (Self::Title, "title"),
        (Self::Selected, "selected"),
        (Self::Unread, "unread"),
        (Self::Own, "own"),
        (Self::Queued, "queued"),
        (Self::Committed, "committed"),
        (Self::Delivered, "delivered"),
        (Self::Read, "read"),
        (Self::Error, "error"),
        (Self::Warning, "warning"),
        (Self::Good, "good"),
        (Self::System, "system"),
        (Self::Stale, "stale"),
        (Self::Code, "code"),
        (Self::Block, "block"),
        (Self::Link, "link"),
        (Self::Mention, "mention"),
        (Self::Count, "count"),
        (Self::Urgent, "urgent"),
        (Self::Drill, "drill"),
    ];
}

/// A theme: a style for every role.
#[derive(Clone, Debug)]
pub struct Theme {
    styles: [Style; Role::ALL.len()],
    nicks: Vec<Style>,
    /// Shows the state of a message as a letter, so that it does not depend on colour alone.
    pub letters: bool,
    /// Draws lines and symbols with ASCII characters only.
    pub ascii: bool,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    letters: bool,
    ascii: bool,
    nicks: Vec<String>,
    styles: BTreeMap<String, String>,
}

/// The built-in themes, by name.
const FILES: [(&str, &str); 5] = [
    ("auto", include_str!("../themes/auto.toml")),
    ("dark", include_str!("../themes/dark.toml")),
    ("light", include_str!("../themes/light.toml")),
    ("mono", include_str!("../themes/mono.toml")),
    ("plain", include_str!("../themes/plain.toml")),
];

impl Theme {
    /// The theme with this name, or one that suits the environment. If the locale is
    /// not UTF-8, lines and symbols are ASCII.
    ///
    /// # Errors
    /// There is no such theme, or its file is wrong.
    pub fn choose(
        name: Option<&str>,
        env: impl Fn(&str) -> Option<String>,
    ) -> anyhow::Result<Self> {
        let name = Self::pick(name, &env);
        let Some((_, text)) = FILES.iter().find(|(theme, _)| *theme == name) else {
            let names = FILES.map(|(name, _)| name).join(", ");
            anyhow::bail!("no theme {name:?}; choose one of {names}");
        };
        let mut theme = Self::parse(text)?;
        if !is_utf8(env) {
            theme.ascii = true;
            theme.letters = true;
        }
        Ok(theme)
    }

    /// The given name, or that of a theme that suits the environment: `plain` on a dumb terminal,
    /// `mono` if `NO_COLOR` is set, `dark` or `light` if `COLORFGBG` gives the background, else
    /// `auto`, which is readable on both.
    pub(crate) fn pick<'a>(
        name: Option<&'a str>,
        env: &impl Fn(&str) -> Option<String>,
    ) -> &'a str {
        let set = |key: &str| env(key).is_some_and(|value| !value.is_empty());
        let background = env("COLORFGBG").and_then(|v| v.rsplit(';').next()?.parse::<u8>().ok());
        match (name, background) {
            (Some(name), _) => name,
            (None, _) if env("TERM").as_deref() == Some("dumb") => "plain",
            (None, _) if set("NO_COLOR") => "mono",
            (None, Some(7 | 15)) => "light",
            (None, Some(_)) => "dark",
            (None, None) => "auto",
        }
    }

    /// Reads a theme file.
    ///
    /// # Errors
    /// Says which key is missing, unknown or wrong.
    pub(crate) fn parse(text: &str) -> anyhow::Result<Self> {
        let mut file: File = toml::from_str(text)?;
        let mut styles = [Style::default(); Role::ALL.len()];
        for (slot, (_, key)) in styles.iter_mut().zip(Role::ALL) {
            let value = file.styles.remove(key);
            *slot = style(&value.ok_or_else(|| anyhow::anyhow!("styles.{key} is missing"))?)?;
        }
        if let Some(key) = file.styles.keys().next() {
            anyhow::bail!("styles.{key} does not exist");
        }
        anyhow::ensure!(!file.nicks.is_empty(), "nicks must name at least one style");
        let nicks = file.nicks.iter().map(|text| style(text)).collect::<Result<_, _>>()?;
        Ok(Self { styles, nicks, letters: file.letters, ascii: file.ascii })
    }

    pub(crate) const fn style(&self, role: Role) -> Style {
        self.styles[role as usize]
    }

    /// The style of a user's name, always the same for the same user.
    pub(crate) fn nick(&self, user: UserId) -> Style {
        let cluster = user.cluster.0.iter().fold(0, |sum, byte| sum + u64::from(*byte));
        // The factor is 2^64 / golden ratio: users who registered one after another get colours
        // that are far apart in the list.
        let hash = user.number.wrapping_add(cluster).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        let at = (u128::from(hash) * self.nicks.len() as u128) >> u64::BITS;
        usize::try_from(at).ok().and_then(|at| self.nicks.get(at)).copied().unwrap_or_default()
    }
}

/// False if the locale names another encoding or none, such as `de_DE.ISO-8859-1` or `C`.
fn is_utf8(env: impl Fn(&str) -> Option<String>) -> bool {
    let set = |key: &&str| env(key).filter(|value| !value.is_empty());
    let Some(locale) = ["LC_ALL", "LC_CTYPE", "LANG"].iter().find_map(set) else { return true };
    match locale.split_once('.') {
        Some((_, encoding)) => encoding.to_ascii_lowercase().replace('-', "").starts_with("utf8"),
        None => !matches!(locale.as_str(), "C" | "POSIX"),
    }
}

/// Reads `"[COLOUR] [on COLOUR] [bold|dim|italic|underlined|reversed]…"`.
fn style(text: &str) -> anyhow::Result<Style> {
    let mut style = Style::default();
    let mut words = text.split_whitespace();
    while let Some(word) = words.next() {
        let modifier = match word {
            "bold" => Some(Modifier::BOLD),
            "dim" => Some(Modifier::DIM),
            "italic" => Some(Modifier::ITALIC),
            "underlined" => Some(Modifier::UNDERLINED),
            "reversed" => Some(Modifier::REVERSED),
            _ => None,
        };
        style = match (modifier, word) {
            (Some(modifier), _) => style.add_modifier(modifier),
            (None, "on") => style.bg(colour(words.next().unwrap_or_default())?),
            (None, word) => style.fg(colour(word)?),
        };
    }
    Ok(style)
}

fn colour(word: &str) -> anyhow::Result<Color> {
    word.parse().map_err(|_| anyhow::anyhow!("{word:?} is neither a colour nor a modifier"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn env<'a>(pairs: &'a [(&str, &str)]) -> impl Fn(&str) -> Option<String> + 'a {
        |key| pairs.iter().find(|(k, _)| *k == key).map(|(_, v)| (*v).to_owned())
    }

    #[test]
    fn every_theme_is_complete_and_roles_find_their_own_style() {
        for (name, _) in FILES {
            Theme::choose(Some(name), env(&[])).unwrap();
        }
        for (at, (role, _)) in Role::ALL.iter().enumerate() {
            assert_eq!(*role as usize, at, "{role:?}");
        }
    }

    #[test]
    fn the_environment_chooses() {
        let fg = |pairs: &[(&str, &str)]| {
            let theme = Theme::choose(None, env(pairs)).unwrap();
            (theme.letters, theme.style(Role::Error).fg)
        };
        assert!(fg(&[]).1.is_some() && !fg(&[]).0);
        assert_eq!(fg(&[("NO_COLOR", "1")]), (true, None));
        assert_eq!(fg(&[("TERM", "dumb")]), (true, None));
        assert!(fg(&[("NO_COLOR", "")]).1.is_some(), "an empty NO_COLOR says nothing");
        let read = |background| {
            let theme = Theme::choose(None, env(&[("COLORFGBG", background)])).unwrap();
            theme.style(Role::Read)
        };
        let named = |name| Theme::choose(Some(name), env(&[])).unwrap().style(Role::Read);
        assert_eq!((read("0;15"), read("15;default;0")), (named("light"), named("dark")));
        assert_eq!(read(""), named("auto"));
        for (locale, ascii) in
            [("C", true), ("C.UTF-8", false), ("de_CH.utf8", false), ("de_DE.ISO-8859-1", true)]
        {
            let theme = Theme::choose(None, env(&[("LANG", "en_GB"), ("LC_ALL", locale)])).unwrap();
            assert_eq!(theme.ascii, ascii, "{locale}");
        }
    }

    /// The lowest WCAG contrast of a text style of the theme on this background.
    fn lowest_contrast(name: &str, background: u8) -> (f64, Style) {
        let theme = Theme::choose(Some(name), env(&[])).unwrap();
        let texts = Role::ALL.iter().filter(|(role, _)| *role != Role::Rule);
        let mut styles: Vec<_> = texts.map(|(role, _)| theme.style(*role)).collect();
        let block = theme.style(Role::Block);
        styles.extend([Role::Dim, Role::Link, Role::Unread].map(|it| block.patch(theme.style(it))));
        let fixed = |colour| match colour {
            Color::Indexed(index @ 16..) => luminance(index),
            _ => panic!("{name}: terminals differ in {colour:?}"),
        };
        let contrast = |style: &Style| {
            assert!(style.fg.is_some() || style.bg.is_none(), "{name}: {style:?}");
            assert!(!style.add_modifier.contains(Modifier::DIM), "{name}: {style:?}");
            let text = fixed(style.fg?) + 0.05;
            let behind = style.bg.map_or(luminance(background), fixed) + 0.05;
            Some((text.max(behind) / text.min(behind), *style))
        };
        let all = styles.iter().chain(&theme.nicks).filter_map(contrast);
        all.min_by(|a, b| a.0.total_cmp(&b.0)).unwrap()
    }

    #[test]
    fn every_text_has_enough_contrast() {
        const BLACK: u8 = 16;
        const CHARCOAL: u8 = 236;
        const PAPER: u8 = 255;
        const WHITE: u8 = 231;
        // Hardly any colour reaches 4.5 on both black and white, as `auto` would need.
        for (name, backgrounds, least) in [
            ("dark", [BLACK, CHARCOAL], 4.5),
            ("light", [WHITE, PAPER], 4.5),
            ("auto", [BLACK, WHITE], 4.0),
        ] {
            for background in backgrounds {
                let (contrast, style) = lowest_contrast(name, background);
                assert!(contrast >= least, "{name} on {background}: {contrast:.2}, {style:?}");
            }
        }
    }

    #[test]
    fn a_team_uses_all_colours_evenly() {
        for (name, colours) in [("dark", 24), ("light", 20), ("auto", 16)] {
            let theme = Theme::choose(Some(name), env(&[])).unwrap();
            let mut users = BTreeMap::<_, u32>::new();
            for number in 1..=50 {
                let user = UserId { cluster: rustchat_chat::ids::ClusterId([7; 16]), number };
                *users.entry(format!("{:?}", theme.nick(user))).or_default() += 1;
            }
            assert_eq!(users.len(), colours, "{name}");
            assert!(users.values().all(|count| *count <= 4), "{name}: {users:?}");
        }
    }

    /// WCAG luminance of a colour above 15: these are the same on every terminal.
    fn luminance(index: u8) -> f64 {
        let cube = |n: u8| if n == 0 { 0 } else { 55 + 40 * n };
        let (r, g, b) = match index {
            232.. => (8 + (index - 232) * 10, 8 + (index - 232) * 10, 8 + (index - 232) * 10),
            _ => (cube((index - 16) / 36), cube((index - 16) / 6 % 6), cube((index - 16) % 6)),
        };
        let linear = |value: u8| {
            let value = f64::from(value) / 255.0;
            if value <= 0.04045 { value / 12.92 } else { ((value + 0.055) / 1.055).powf(2.4) }
        };
        0.2126 * linear(r) + 0.7152 * linear(g) + 0.0722 * linear(b)
    }

    #[test]
    fn mono_and_plain_have_no_colour_at_all() {
        for name in ["mono", "plain"] {
            let theme = Theme::choose(Some(name), env(&[])).unwrap();
            assert!(theme.letters, "{name}");
            for style in theme.styles.iter().chain(&theme.nicks) {
                assert_eq!((style.fg, style.bg), (None, None), "{name}");
            }
        }
    }

    #[test]
    fn mistakes_in_a_theme_are_named() {
        let text = FILES[1].1;
        for (from, to, says) in [
            ("error =", "eror =", "styles.error is missing"),
            ("[styles]", "[styles]\nnew = \"red\"", "styles.new does not exist"),
            ("[styles]", "[styles]\nx = 1", "invalid type"),
            ("\"210 bold\"", "\"rad bold\"", "\"rad\" is neither"),
        ] {
            assert!(text.contains(from), "{from}");
            let error = Theme::parse(&text.replace(from, to)).unwrap_err().to_string();
            assert!(error.contains(says), "{error}");
        }
        let error = Theme::choose(Some("pink"), env(&[])).unwrap_err().to_string();
        assert_eq!(error, "no theme \"pink\"; choose one of auto, dark, light, mono, plain");
    }
}

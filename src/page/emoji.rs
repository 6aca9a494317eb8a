//! The emoji that the terminal knows by name, as a module for the page.

use emojis::{Emoji, Group};

const HEAD: &str = "/** @type {[group: string, rows: [emoji: string, name: string, \
                    ...shortcodes: string[]][]][]} */\nexport const EMOJI = [\n";

pub(crate) fn emoji_module() -> String {
    let mut module = HEAD.to_owned();
    for group in Group::iter() {
        let named = group.emojis().filter(|emoji| emoji.shortcode().is_some());
        let rows: Vec<_> = named.map(row).collect();
        module += &format!("[\"{}\",[{}]],\n", title(group), rows.join(","));
    }
    module + "];\n"
}

/// No name has a character that needs an escape.
fn row(emoji: &Emoji) -> String {
    let texts: Vec<_> =
        [emoji.as_str(), emoji.name()].into_iter().chain(emoji.shortcodes()).collect();
    format!("[\"{}\"]", texts.join("\",\""))
}

fn title(group: Group) -> &'static str {
    match group {
        Group::SmileysAndEmotion => "Smileys",
        Group::PeopleAndBody => "People",
        Group::AnimalsAndNature => "Nature",
        Group::FoodAndDrink => "Food and drink",
        Group::TravelAndPlaces => "Travel and places",
        Group::Activities => "Activities",
        Group::Objects => "Objects",
        Group::Symbols => "Symbols",
        Group::Flags => "Flags",
    }
}

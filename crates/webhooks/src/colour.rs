//! Shows the colour of an attachment or a card as a sign. For many senders only the colour tells
//! a firing alert from a resolved one.

use super::value::Value;

/// Takes a colour that is a name, or hexadecimal as in CSS. Empty for any other value.
pub(super) fn take_sign(colour: &Value) -> &'static str {
    let text = colour.peek().trim_start_matches('#').to_ascii_lowercase();
    let digits = match text.as_str() {
        "danger" | "attention" => "ff0000".to_owned(),
        "warning" => "ffff00".to_owned(),
        "good" => "00ff00".to_owned(),
        _ if text.len() == 3 => text.chars().flat_map(|digit| [digit, digit]).collect(),
        _ if text.len() == 6 => text,
        _ => return "",
    };
    take_rgb(colour, u32::from_str_radix(&digits, 16).ok())
}

/// Takes a colour in Discord's form.
pub(super) fn take_decimal_sign(colour: &Value) -> &'static str {
    take_rgb(colour, colour.peek().parse().ok())
}

fn take_rgb(colour: &Value, rgb: Option<u32>) -> &'static str {
    match rgb.map(u32::to_be_bytes) {
        Some([0, red, green, blue]) if colour.has_rest() => {
            colour.take();
            sign(red.into(), green.into(), blue.into())
        }
        _ => "",
    }
}

fn sign(red: i32, green: i32, blue: i32) -> &'static str {
    let strongest = red.max(green).max(blue);
    let chroma = strongest - red.min(green).min(blue);
    if chroma < 40 {
        return "⚪";
    }
    let hue_degrees = if strongest == red {
        60 * (green - blue) / chroma
    } else if strongest == green {
        120 + 60 * (blue - red) / chroma
    } else {
        240 + 60 * (red - green) / chroma
    };
    match hue_degrees {
        -30..18 => "🔴",
        18..42 => "🟠",
        42..70 => "🟡",
        70..175 => "🟢",
        175..255 => "🔵",
        _ => "🟣",
    }
}

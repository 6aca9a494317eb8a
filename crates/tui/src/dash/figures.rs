//! Formats numbers, times and sizes for the dashboard.

use crate::cells;
use crate::theme::Role;
use rustchat_report::event_text;

/// A line of the screen: texts, each with its role.
pub(super) type StyledLine = Vec<(String, Role)>;

/// Shown for an unknown value.
pub(super) const UNKNOWN: &str = "-";

/// Separates thousands: `88,412`.
pub(super) fn count(number: u64) -> String {
    let digits = number.to_string();
    let mut out = String::new();
    for (at, digit) in digits.chars().enumerate() {
        if at > 0 && (digits.len() - at).is_multiple_of(3) {
            out.push(',');
        }
        out.push(digit);
    }
    out
}

/// Shortens a number: `812`, `12k`, `3M`.
pub(super) fn short(number: u64) -> String {
    match number {
        0..10_000 => number.to_string(),
        10_000..10_000_000 => format!("{}k", number / 1000),
        _ => format!("{}M", number / 1_000_000),
    }
}

/// Formats milliseconds; a time below one second becomes `0.1s`.
pub(super) fn age(ms: u64) -> String {
    if ms < 1000 { format!("0.{}s", ms / 100) } else { event_text::time(ms) }
}

/// Formats microseconds.
pub(super) fn micros(us: u64) -> String {
    if us < 10_000 {
        format!("{}.{}ms", us / 1000, us % 1000 / 100)
    } else {
        event_text::time(us / 1000)
    }
}

/// Formats a size: `96M`.
pub(super) fn bytes(bytes: u64) -> String {
    match bytes {
        0..1024 => format!("{bytes}B"),
        1024..1_048_576 => format!("{}K", bytes >> 10),
        1_048_576..10_737_418_240 => format!("{}M", bytes >> 20),
        _ => format!("{}G", bytes >> 30),
    }
}

/// Formats a difference in milliseconds.
pub(super) fn signed(ms: i64) -> String {
    let sign = if ms < 0 { "-" } else { "" };
    format!("{sign}{}", event_text::time(ms.unsigned_abs()))
}

/// Pads or clips the text to exactly `width` cells.
pub(super) fn pad(text: &str, width: usize) -> String {
    let text = cells::clip(text, width);
    let blank = width - cells::width(&text).min(width);
    format!("{text}{}", " ".repeat(blank))
}

pub(super) fn one(text: impl Into<String>, role: Role) -> StyledLine {
    vec![(text.into(), role)]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn figures_are_short_and_have_a_unit() {
        assert_eq!([0, 999, 88_412, 1_000_000].map(count), ["0", "999", "88,412", "1,000,000"]);
        assert_eq!([9999, 10_000, 12_000_000].map(short), ["9999", "10k", "12M"]);
        assert_eq!([40, 940, 1200, 125_000].map(age), ["0.0s", "0.9s", "1.2s", "2m"]);
        assert_eq!([400, 3100, 12_000, 810_000].map(micros), ["0.4ms", "3.1ms", "12ms", "810ms"]);
        assert_eq!([12, 4096, 96 << 20, 20 << 30].map(bytes), ["12B", "4K", "96M", "20G"]);
        assert_eq!([-2, 5000].map(signed), ["-2ms", "5.0s"]);
    }
}

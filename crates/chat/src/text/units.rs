//! Parses and formats durations and sizes, such as `30s` and `64 MiB`.

use std::time::Duration;

/// Splits a number from its unit: `1.5 h` is 1.5 and `h`.
fn parts(text: &str) -> Option<(f64, &str)> {
    let text = text.trim();
    let digits = text.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(text.len());
    let (number, unit) = text.split_at(digits);
    Some((number.parse().ok()?, unit.trim()))
}

const DAY_MS: u64 = 86_400_000;

/// The units of time, largest first: milliseconds, word and abbreviations. There are no months,
/// whose `m` would be taken for minutes.
const TIME_UNITS: [(u64, &str, &[&str]); 7] = [
    (365 * DAY_MS, "year", &["y"]),
    (7 * DAY_MS, "week", &["w"]),
    (DAY_MS, "day", &["d"]),
    (3_600_000, "hour", &["h"]),
    (60_000, "minute", &["m", "min"]),
    (1000, "second", &["s", "sec"]),
    (1, "millisecond", &["ms"]),
];

/// Parses what [`duration_with_unit`] does, or a number of seconds.
pub fn duration(text: &str) -> Result<Duration, String> {
    let time = match parts(text) {
        Some((seconds, "")) => Duration::try_from_secs_f64(seconds).ok(),
        _ => duration_with_unit(text),
    };
    time.ok_or_else(|| {
        format!("{text:?} is not a duration; write it like 2s, 5m (minutes), 12h, 7d, 2w or 1y")
    })
}

/// Parses `500ms`, `2s`, `1h30m`, `7d`, `2 weeks` or `1.5y`. A year has 365 days.
pub fn duration_with_unit(text: &str) -> Option<Duration> {
    let mut total = Duration::ZERO;
    let mut rest = text;
    loop {
        let (number, after) = parts(rest)?;
        let letters = after.find(|c: char| !c.is_alphabetic()).unwrap_or(after.len());
        let (unit, after) = after.split_at(letters);
        let singular = unit.strip_suffix('s').unwrap_or(unit);
        let (ms, ..) = TIME_UNITS
            .iter()
            .find(|(_, word, short)| *word == singular || short.contains(&unit))?;
        let part = Duration::try_from_secs_f64(number * *ms as f64 / 1000.0).ok()?;
        total = total.checked_add(part)?;
        if after.is_empty() {
            return Some(total);
        }
        rest = after;
    }
}

/// A duration for people, such as `6 minutes`, in the largest unit that it is a multiple of.
pub fn in_words(time: Duration) -> String {
    let ms = time.as_millis();
    let mut units = TIME_UNITS.iter().map(|(unit, word, _)| (u128::from(*unit), *word));
    let exact = units.find(|(unit, _)| ms >= *unit && ms.is_multiple_of(*unit));
    let (unit, word) = exact.unwrap_or((1000, "second"));
    let count = ms / unit;
    format!("{count} {word}{}", if count == 1 { "" } else { "s" })
}

/// Parses `64 MiB`, `512KiB`, `1GB` or a number of bytes. The minimum is 1.
pub fn size(text: &str) -> Result<u64, String> {
    let wrong = || format!("{text:?} is not a size; write it like 64MiB, 512KiB or 1GB");
    let (number, unit) = parts(text).ok_or_else(wrong)?;
    let factor: u64 = match unit.to_ascii_lowercase().as_str() {
        "" | "b" => 1,
        "kb" => 1000,
        "mb" => 1_000_000,
        "gb" => 1_000_000_000,
        "tb" => 1_000_000_000_000,
        "kib" | "k" => 1 << 10,
        "mib" | "m" => 1 << 20,
        "gib" | "g" => 1 << 30,
        "tib" | "t" => 1 << 40,
        _ => return Err(wrong()),
    };
    // Whole numbers are exact; a fraction of a unit is rounded down to a byte.
    let whole = text.trim().split(|c: char| !c.is_ascii_digit()).next().unwrap_or("");
    let bytes = if number.fract() == 0.0 {
        whole.parse::<u64>().ok().and_then(|n| n.checked_mul(factor))
    } else {
        let bytes = number * factor as f64;
        (bytes < 1e18).then_some(bytes as u64)
    };
    bytes.filter(|bytes| *bytes > 0).ok_or_else(wrong)
}

/// Formats a duration so that [`duration`] parses it to the same value.
pub fn show_duration(time: Duration) -> String {
    let ms = time.as_millis();
    match ms {
        0 => "0s".to_owned(),
        _ if ms.is_multiple_of(3_600_000) => format!("{}h", ms / 3_600_000),
        _ if ms.is_multiple_of(60_000) => format!("{}m", ms / 60_000),
        _ if ms.is_multiple_of(1000) => format!("{}s", ms / 1000),
        _ => format!("{ms}ms"),
    }
}

const SIZE_UNITS: [(u64, &str); 4] =
    [(1 << 40, "TiB"), (1 << 30, "GiB"), (1 << 20, "MiB"), (1 << 10, "KiB")];

/// Formats a size so that [`size`] parses it to the same value.
pub fn show_size(bytes: u64) -> String {
    let fits =
        SIZE_UNITS.into_iter().find(|(unit, _)| bytes >= *unit && bytes.is_multiple_of(*unit));
    fits.map_or_else(|| bytes.to_string(), |(unit, name)| format!("{}{name}", bytes / unit))
}

/// A size for people, such as `512 B`, `1.2 MiB` or `25 MiB`. Apply writes it into the messages of
/// files, so it is part of the format.
pub fn size_in_words(bytes: u64) -> String {
    let Some((unit, name)) = SIZE_UNITS.into_iter().find(|(unit, _)| bytes >= *unit) else {
        return format!("{bytes} B");
    };
    match (u128::from(bytes) * 10 + u128::from(unit / 2)) / u128::from(unit) {
        tenths if tenths % 10 == 0 => format!("{} {name}", tenths / 10),
        tenths => format!("{}.{} {name}", tenths / 10, tenths % 10),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_largest_size_does_not_overflow() {
        assert_eq!(size_in_words(u64::MAX), "16777216 TiB");
    }

    #[test]
    fn times_are_read_with_their_units() {
        let read =
            [("2s", 2000), ("500ms", 500), ("1m", 60_000), ("1.5", 1500), ("2 h", 7_200_000)];
        for (text, ms) in read {
            assert_eq!(duration(text), Ok(Duration::from_millis(ms)), "{text}");
        }
        for bad in ["", "s", "6M", "6mo", "6 months", "1h30", "1h-5m", "-1s", "1e400"] {
            assert!(duration(bad).is_err(), "{bad}");
        }
        assert_eq!(duration_with_unit("90"), None);
    }

    #[test]
    fn times_are_answered_in_words_that_read_back() {
        for (text, words) in [
            ("6m", "6 minutes"),
            ("1h30m", "90 minutes"),
            ("24h", "1 day"),
            ("90d", "90 days"),
            ("12w", "12 weeks"),
            ("365d", "1 year"),
            ("10y", "10 years"),
            ("1.5", "1500 milliseconds"),
            ("0", "0 seconds"),
        ] {
            assert_eq!(in_words(duration(text).unwrap()), words);
            assert_eq!(duration(words), duration(text));
        }
    }

    #[test]
    fn sizes_are_read_with_their_units() {
        let read = [("1", 1), ("65536", 65_536), ("64MiB", 64 << 20), ("1.5 KiB", 1536)];
        for (text, bytes) in read.into_iter().chain([("2 GB", 2_000_000_000), ("3k", 3072)]) {
            assert_eq!(size(text), Ok(bytes), "{text}");
        }
        assert_eq!((size("1TB"), size("2 TiB")), (Ok(1_000_000_000_000), Ok(2 << 40)));
        for bad in
            ["", "0", "MiB", "-1", "1 parsec", "99999999999999999999", "18446744073709551615k"]
        {
            assert!(size(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn units_round_trip() {
        for text in ["0s", "90s", "30s", "2m", "1h", "1500ms"] {
            let time = duration(text).unwrap();
            assert_eq!(duration(&show_duration(time)), Ok(time), "{text}");
        }
        for bytes in [1, 1023, 1024, 64 << 20, 3 << 30, (1 << 30) + 1] {
            assert_eq!(size(&show_size(bytes)), Ok(bytes), "{bytes}");
        }
    }
}

//! Reads and describes the end of an absence, for `/offduty` and for the command line.

use jiff::civil::{Date, Time};
use jiff::tz::TimeZone;
use jiff::{Timestamp, Zoned};
use rustchat_chat::limits;
use rustchat_chat::text::units;
use std::fmt;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InvalidEnd {
    Unreadable,
    Past,
}

impl fmt::Display for InvalidEnd {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Unreadable => {
                "write a duration (8h, 3d), a time (17:00), a date (2027-01-10) or off"
            }
            Self::Past => "that time has passed: give the time or the day of your return",
        })
    }
}

/// The end as Unix time in milliseconds; `None` for `off`. A time of day means its next occurrence,
/// and a date means the start of that day.
///
/// # Errors
/// The text names no time in the future.
pub fn parse(text: &str, now_ms: u64, zone: &TimeZone) -> Result<Option<u64>, InvalidEnd> {
    if text.eq_ignore_ascii_case("off") {
        return Ok(None);
    }
    let end = end_of(text, &local(now_ms, zone)).ok_or(InvalidEnd::Unreadable)?;
    let end_ms = u64::try_from(end.timestamp().as_millisecond()).ok();
    end_ms.filter(|end_ms| *end_ms > now_ms).map(Some).ok_or(InvalidEnd::Past)
}

fn end_of(text: &str, now: &Zoned) -> Option<Zoned> {
    if let Some(duration) = units::duration_with_unit(text) {
        return now.checked_add(duration).ok();
    }
    let end = match Time::strptime("%H:%M", text) {
        Ok(time) if time > now.time() => now.date().to_datetime(time),
        Ok(time) => now.date().tomorrow().ok()?.to_datetime(time),
        Err(_) => Date::strptime("%Y-%m-%d", text).ok()?.into(),
    };
    end.to_zoned(now.time_zone().clone()).ok()
}

fn local(ms: u64, zone: &TimeZone) -> Zoned {
    let at = Timestamp::from_millisecond(ms.min(limits::FOREVER_MS).cast_signed());
    at.unwrap_or_default().to_zoned(zone.clone())
}

/// The end in local time, with as much of its date as differs from today's.
pub(crate) fn end_text(until_ms: u64, now_ms: u64, zone: &TimeZone) -> String {
    let end = local(until_ms, zone);
    let now = local(now_ms, zone);
    let format = match end.date() {
        date if date == now.date() => "%H:%M",
        date if date.year() == now.year() => "%a %-d %b %H:%M",
        _ => "%-d %b %Y %H:%M",
    };
    end.strftime(format).to_string()
}

/// Tells the user whether they are paged.
pub fn describe(until_ms: Option<u64>, now_ms: u64, zone: &TimeZone) -> String {
    match until_ms.map(|until_ms| end_text(until_ms, now_ms, zone)) {
        Some(end) => format!("You are off duty until {end}: no pages and no push notifications"),
        None => "You are on duty: urgent messages page you".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_end_is_a_local_time_in_the_future() {
        // Monday, 23 November 2026, 16:02 in that zone.
        let now_ms = 1_795_442_520_000;
        let zone = TimeZone::fixed(jiff::tz::offset(2));
        for (text, end) in [
            ("8h", "Tue 24 Nov 00:02"),
            ("3d", "Thu 26 Nov 16:02"),
            ("17:00", "17:00"),
            ("9:30", "Tue 24 Nov 09:30"),
            ("2027-01-10", "10 Jan 2027 00:00"),
        ] {
            assert_eq!(end_text(parse(text, now_ms, &zone).unwrap().unwrap(), now_ms, &zone), end);
        }
        assert_eq!(parse("off", now_ms, &zone), Ok(None));
        for text in ["0h", "2026-11-23", "1960-01-01"] {
            assert_eq!(parse(text, now_ms, &zone), Err(InvalidEnd::Past), "{text}");
        }
        for text in ["", "8", "25:00", "2027-02-30", "99999y", "lunch"] {
            assert_eq!(parse(text, now_ms, &zone), Err(InvalidEnd::Unreadable), "{text}");
        }
    }
}

//! The format of times that several reports share.

/// Formats milliseconds of UNIX time as RFC 3339 in UTC, always with three decimals.
pub fn time(ms: u64) -> Option<String> {
    let ms = i64::try_from(ms).ok()?;
    jiff::Timestamp::from_millisecond(ms).ok().map(|at| format!("{at:.3}"))
}

//! Options that the short and the long benchmarks share.

use clap::{Args, value_parser};
use rustchat_chat::text::units;
use std::time::Duration;

#[derive(Clone, Debug, Args)]
pub struct LoadArgs {
    /// Total number of messages [default: 100000; rate, links, rooms: 10000; fanout: 2000]
    #[arg(long, value_name = "N", value_parser = value_parser!(u64).range(1..))]
    pub messages: Option<u64>,
    /// Message size in bytes
    #[arg(long, value_name = "B", default_value_t = 100, value_parser = value_parser!(u32).range(17..=16_384))]
    pub size: u32,
    #[command(flatten)]
    pub bounds: BoundArgs,
}

/// Pass criteria and output format.
#[derive(Clone, Debug, Args)]
pub struct BoundArgs {
    /// Exit with code 1 if fewer than this many messages per second are received
    #[arg(long, value_name = "N", value_parser = bound)]
    pub min_rate: Option<f64>,
    /// Exit with code 1 if the p99 latency from sender to receiver exceeds this many milliseconds
    #[arg(long, value_name = "MS", value_parser = milliseconds)]
    pub max_p99: Option<f64>,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
}

#[derive(Clone, Debug, Args)]
pub struct WindowArgs {
    /// Maximum number of unacknowledged messages per sender. With many pairs, each sender is also
    /// limited to its share of 16384
    #[arg(long, value_name = "W", default_value_t = 4096, value_parser = value_parser!(u64).range(1..))]
    pub window: u64,
}

/// Parses a number above 0.
pub(super) fn bound(text: &str) -> Result<f64, String> {
    let number = text.parse().ok().filter(|number: &f64| number.is_finite() && *number > 0.0);
    number.ok_or_else(|| format!("{text:?} is not a number above 0"))
}

/// Parses a duration above 0 into a number of `unit`, which is also that of a plain number.
fn time_in(unit: Duration, text: &str) -> Result<f64, String> {
    match units::duration_with_unit(text) {
        Some(time) if !time.is_zero() => Ok(time.div_duration_f64(unit)),
        _ => bound(text).map_err(|error| format!("{error}, or a duration like 5ms, 2s or 1m")),
    }
}

pub(super) fn milliseconds(text: &str) -> Result<f64, String> {
    time_in(Duration::from_millis(1), text)
}

pub(super) fn seconds(text: &str) -> Result<f64, String> {
    time_in(Duration::from_secs(1), text)
}

/// A parser of durations of 1 to `most` seconds.
pub(super) fn whole_seconds<T: From<u32>>(most: u32) -> impl Fn(&str) -> Result<T, String> + Clone {
    move |text: &str| {
        let seconds = seconds(text)?;
        if seconds.fract() != 0.0 || seconds > f64::from(most) {
            return Err(format!("{text:?} is not a whole number of seconds from 1 to {most}"));
        }
        Ok(T::from(seconds as u32))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_has_its_own_unit_or_that_of_the_option() {
        assert_eq!(["1ms", "0.5ms", "2s", "3"].map(milliseconds), [1.0, 0.5, 2000.0, 3.0].map(Ok));
        assert_eq!(["500ms", "1m", "3"].map(seconds), [0.5, 60.0, 3.0].map(Ok));
        let up_to_an_hour = whole_seconds::<u32>(3600);
        assert_eq!(["1m30s", "1h", "3"].map(&up_to_an_hour), [90, 3600, 3].map(Ok));
        for bad in ["", "0", "0s", "-1s", "inf", "5MiB", "1500ms", "61m"] {
            assert!(up_to_an_hour(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn bounds_are_numbers_above_0() {
        assert_eq!(bound("1000"), Ok(1000.0));
        assert_eq!(bound("0.5"), Ok(0.5));
        for bad in ["", "0", "-1", "nan", "inf", "5ms"] {
            assert!(bound(bad).is_err(), "{bad}");
        }
    }
}

//! Options that the short and the long benchmarks share.

use clap::{Args, value_parser};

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
    /// Exit with 1 if fewer messages per second are received
    #[arg(long, value_name = "N", value_parser = bound)]
    pub min_rate: Option<f64>,
    /// Exit with 1 if the 99th percentile of the time from sending to receiving exceeds this many
    /// milliseconds
    #[arg(long, value_name = "MS", value_parser = bound)]
    pub max_p99: Option<f64>,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
}

#[derive(Clone, Debug, Args)]
pub struct WindowArgs {
    /// Maximum number of unacknowledged messages per sender; with many pairs, at most their share
    /// of 16384
    #[arg(long, value_name = "W", default_value_t = 4096, value_parser = value_parser!(u64).range(1..))]
    pub window: u64,
}

/// Parses a number above 0.
pub(super) fn bound(text: &str) -> Result<f64, String> {
    let number = text.parse().ok().filter(|number: &f64| number.is_finite() && *number > 0.0);
    number.ok_or_else(|| format!("{text:?} is not a number above 0"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bounds_are_numbers_above_0() {
        assert_eq!(bound("1000"), Ok(1000.0));
        assert_eq!(bound("0.5"), Ok(0.5));
        for bad in ["", "0", "-1", "nan", "inf", "5ms"] {
            assert!(bound(bad).is_err(), "{bad}");
        }
    }
}

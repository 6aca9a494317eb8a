//! The text form of times.

use jiff::Timestamp;

/// Formats milliseconds of UNIX time as RFC 3339 in UTC, always with three decimals, so that texts
/// sort like times. Times beyond the format's range are clamped.
pub fn rfc3339(ms: u64) -> String {
    let at = i64::try_from(ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    format!("{:.3}", at.unwrap_or(Timestamp::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamps_sort_chronologically() {
        let random = (0..10_000).map(|_| rand::random_range(0..250_000_000_000_000));
        let near = (0..3000).map(|ms| 1_700_000_000_000 + ms);
        let mut times: Vec<u64> = random.chain(near).chain([0, u64::MAX]).collect();
        times.sort_unstable();
        let texts: Vec<String> = times.iter().map(|ms| rfc3339(*ms)).collect();
        assert!(texts.is_sorted());
        for (ms, text) in times.iter().zip(&texts) {
            assert_eq!(text.len(), "2023-11-14T22:13:20.000Z".len(), "{text}");
            let back: Timestamp = text.parse().unwrap();
            assert!(*ms == u64::MAX || back.as_millisecond().unsigned_abs() == *ms, "{text}");
        }
        assert_eq!(rfc3339(1_700_000_000_000), "2023-11-14T22:13:20.000Z");
    }
}

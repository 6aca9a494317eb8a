//! Reads the `Retry-After` header (RFC 9110).

use hyper::HeaderMap;
use hyper::header::{DATE, RETRY_AFTER};
use rustchat_os::clock::system_time;
use std::time::Duration;

/// The time for which the service asks to be left alone. A date is compared with the service's own
/// if it sends one, since this server's clock may be wrong.
pub(crate) fn retry_after(headers: &HeaderMap) -> Option<Duration> {
    let text = |name| Some(headers.get(name)?.to_str().ok()?.trim());
    if let Ok(seconds) = text(RETRY_AFTER)?.parse() {
        return Some(Duration::from_secs(seconds));
    }
    let time = |name| httpdate::parse_http_date(text(name)?).ok();
    time(RETRY_AFTER)?.duration_since(time(DATE).unwrap_or_else(system_time)).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seconds(value: &str, date: Option<&str>) -> Option<u64> {
        let mut headers = HeaderMap::from_iter([(RETRY_AFTER, value.parse().unwrap())]);
        headers.extend(date.map(|date| (DATE, date.parse().unwrap())));
        retry_after(&headers).map(|pause| pause.as_secs())
    }

    #[test]
    fn retry_after_is_seconds_or_a_date_in_any_format_of_http() {
        for (value, expected) in [
            ("7", Some(7)),
            ("Thu, 01 Jan 2026 00:01:00 GMT", Some(60)),
            ("Thursday, 01-Jan-26 00:01:00 GMT", Some(60)),
            ("Thu Jan  1 00:01:00 2026", Some(60)),
            ("Wed, 31 Dec 2025 00:00:00 GMT", None),
            ("-1", None),
        ] {
            assert_eq!(seconds(value, Some("Thu, 01 Jan 2026 00:00:00 GMT")), expected, "{value}");
        }
        let tomorrow = httpdate::fmt_http_date(system_time() + Duration::from_secs(86_400));
        assert!((80_000..=86_400).contains(&seconds(&tomorrow, None).unwrap()));
    }
}

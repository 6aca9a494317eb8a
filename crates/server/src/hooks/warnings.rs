//! The `Rustchat-Warning` header, which tells a sender that an accepted request did less than it may
//! expect. The body cannot say so, since Alertmanager treats anything but `ok` as a failure.

use axum::http::HeaderValue;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::push::{Alert, PagingWarning};
use rustchat_chat::state::State;
use rustchat_report::paging::OLD_LIMIT;
use rustchat_webhooks::Post;

pub(super) const NAME: &str = "rustchat-warning";
/// Reverse proxies reject a response with more than 4 KiB of headers.
const BYTES: usize = 2000;

/// Call this after the post was applied, since concurrent requests compete for the limits of format 7.
pub(super) fn header(
    chat: &State,
    hook: DeviceId,
    post: &Post,
    now_ms: u64,
) -> Option<HeaderValue> {
    let fires = post.report.alerts.iter().any(|alert| matches!(alert, Alert::Firing(_)));
    let unreached = if fires { unreached(chat, hook, now_ms) } else { None };
    let mut warnings = post.warning_texts();
    if chat.is_unpaged_in_format_7(hook, post.alert) {
        warnings.push(format!("this webhook paged nobody; {OLD_LIMIT}"));
    }
    warnings.extend(unreached.map(|it| it.to_string()));
    if warnings.is_empty() { None } else { value(&warnings.join("; ")) }
}

fn unreached(chat: &State, hook: DeviceId, now_ms: u64) -> Option<PagingWarning> {
    let row = &chat.device(hook)?.row;
    let calls = chat.hook_calls(hook).filter(|calls| calls.names_anybody())?;
    let audience = chat.hook_audience(row.user, row.hook()?, calls, now_ms);
    let mut people = audience.unreached;
    // A mention promises no push.
    people.retain(|person| calls.urgent || !person.cause.is_about_push());
    let warning = if calls.urgent { PagingWarning::NotPaged } else { PagingWarning::NotNotified };
    (!people.is_empty()).then(|| warning(people))
}

fn value(text: &str) -> Option<HeaderValue> {
    let mut ascii = text.replace(|c: char| c != ' ' && !c.is_ascii_graphic(), "?");
    if ascii.len() > BYTES {
        ascii.truncate(BYTES);
        ascii.push_str("... (`rustchat hook test` shows the rest)");
    }
    HeaderValue::try_from(ascii).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_warning_fits_into_a_header() {
        assert_eq!(value("the field größe\n").unwrap(), "the field gr??e?");
        assert!(value(&"zoë (no push), ".repeat(2000)).unwrap().len() < 2 * BYTES);
    }
}

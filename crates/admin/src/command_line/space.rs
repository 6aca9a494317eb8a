//! The audit lines of the `retention` and `quota` commands.

use super::{Line, time};
use rustchat_admin_api::space::{Limit, QuotaRequest, RetentionRequest, UsageQuery};
use rustchat_chat::text::units::show_size;

pub(crate) fn list_retention(query: UsageQuery) -> Line {
    Line::new("retention list").option("--room", query.name)
}

pub(crate) fn set_retention(request: RetentionRequest) -> Line {
    Line::new("retention set")
        .option("--room", request.room)
        .option("--age", request.max_age_s.map(age))
        .option("--size", request.max_bytes.map(size))
        .option("--file-size", request.file_bytes.map(size))
        .option("--files-size", request.files_max_bytes.map(size))
        .option("--files-age", request.files_max_age_s.map(age))
        .flag("--yes", request.yes)
}

pub(crate) fn scrub((): ()) -> Line {
    Line::new("retention scrub")
}

pub(crate) fn list_quotas(query: UsageQuery) -> Line {
    Line::new("quota list").option("--user", query.name)
}

pub(crate) fn set_quota(QuotaRequest { user, max_bytes }: QuotaRequest) -> Line {
    Line::new("quota set").word(size(max_bytes)).option("--user", user)
}

fn age(limit: Limit) -> String {
    match limit {
        Limit::None => "forever".to_owned(),
        Limit::Default => "default".to_owned(),
        Limit::Number(seconds) => time(seconds.get()),
    }
}

fn size(limit: Limit) -> String {
    match limit {
        Limit::None => "none".to_owned(),
        Limit::Default => "default".to_owned(),
        Limit::Number(bytes) => match show_size(bytes.get()) {
            text if text.ends_with('B') => text,
            // The option needs a unit.
            number => number + "B",
        },
    }
}

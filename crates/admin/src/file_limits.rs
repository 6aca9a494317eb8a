//! Shows and sets the limits for files.

use crate::reply::AdminError;
use rustchat_admin_api::space::{FileUsage, Limit, RetentionRequest};
use rustchat_chat::feature::Feature;
use rustchat_chat::files::FileLimits;
use rustchat_chat::limits::LARGEST_FILE;
use rustchat_chat::state::State as Chat;
use rustchat_report::space::{limit, size};
use rustchat_server::ServerHandle;

/// `None` until all servers support files.
pub(crate) fn usage(chat: &Chat) -> Option<FileUsage> {
    chat.require(Feature::Files).ok()?;
    let (count, bytes) = chat.file_usage();
    let limits = chat.meta().space.files;
    Some(FileUsage {
        count,
        bytes,
        file_bytes: limits.largest(),
        max_bytes: limit(limits.total()),
        max_age_s: limit(limits.max_age_s),
    })
}

/// The limits that a request asks for, if it names any.
pub(crate) fn requested(
    server: &ServerHandle,
    request: &RetentionRequest,
) -> Result<Option<FileLimits>, AdminError> {
    let RetentionRequest { file_bytes, files_max_bytes, files_max_age_s, .. } = *request;
    if file_bytes.or(files_max_bytes).or(files_max_age_s).is_none() {
        return Ok(None);
    }
    if request.room.is_some() {
        return Err(AdminError::refused(
            "files have limits only for the cluster: leave out --room",
        ));
    }
    let now_ms = server.node.now_ms();
    server.state.read(|r| {
        let upgraded = r.state.require(Feature::Files);
        upgraded.map_err(|why| AdminError::unavailable(why.to_string()))?;
        let old = r.state.meta().space.files;
        let size = |new: Option<Limit>, old| new.map_or(old, |new| new.stored(true));
        let new = FileLimits {
            file_bytes: size(file_bytes, old.file_bytes),
            total_bytes: size(files_max_bytes, old.total_bytes),
            max_age_s: files_max_age_s.map_or(old.max_age_s, |age| age.stored(false)),
        };
        check(&r.state, new, request.yes, now_ms).map(|()| Some(new))
    })
}

/// Fails if the limits are impossible, or would remove files at once without being confirmed.
fn check(chat: &Chat, new: FileLimits, is_confirmed: bool, now_ms: u64) -> Result<(), AdminError> {
    if new.file_bytes > LARGEST_FILE {
        let most = size(LARGEST_FILE);
        return Err(AdminError::refused(format!("--file-size can be at most {most}")));
    }
    let shelves = chat.histories().filter_map(|(id, ..)| chat.shelf(id)?.file.as_deref());
    let posted = shelves.filter(|file| file.message.is_some());
    let old = posted.filter(|file| now_ms.saturating_sub(file.at_ms) / 1000 >= new.max_age_s);
    let count = match old.count() {
        _ if is_confirmed || new.max_age_s == 0 => return Ok(()),
        0 => return Ok(()),
        1 => "1 file".to_owned(),
        count => format!("{count} files"),
    };
    Err(AdminError::refused(format!("this would remove {count} permanently: add --yes to confirm")))
}

//! Stores the identities of the existing accounts that an import has matched.

use super::args::ImportArgs;
use super::handout::warn_about;
use rustchat_admin_api::users::{IdentitiesRequest, UserEntry};
use rustchat_admin_api::{Empty, IDENTITIES, Request};
use rustchat_chat::limits;
use rustchat_chat::name::UserName;
use rustchat_cli_core::connection::api::ask;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::outcome::Failure;
use rustchat_import::Matches;

/// A user's JSON, with its keys, quotes and commas.
const USER_BYTES: usize =
    UserName::MAX + limits::IDENTITY_DIGESTS * (limits::IDENTITY_DIGEST_BYTES + 3) + 32;

pub(super) async fn store(
    args: &ImportArgs,
    matches: &Matches,
    present: &[UserEntry],
) -> Result<(), Failure> {
    if args.disable_missing && present.iter().any(|user| user.identity.is_none()) {
        warn("until all servers run 0.5.0, people are matched only by user name and full name");
    }
    if !args.dry_run {
        for users in matches.identities.chunks(limits::ADDED_USERS_BODY / USER_BYTES) {
            let request = Request::post(IDENTITIES, &IdentitiesRequest { users: users.to_vec() });
            ask::<Empty>(&args.call.admin, &request).await?;
        }
    }
    warn_about("matched by name for the first time", matches.adopted.iter().map(String::as_str));
    Ok(())
}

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
use rustchat_import::{Matches, Unverified};

/// A user's JSON, with its keys, quotes and commas.
const USER_BYTES: usize =
    UserName::MAX + limits::IDENTITY_DIGESTS * (limits::IDENTITY_DIGEST_BYTES + 3) + 32;

pub(super) const UNDO_ADVICE: &str = "run `rustchat user disable NAME` and `rustchat user rename \
    NAME NAME.old`, then import the list again";

/// Names every account that a namesake may take over. `advice` is for the case that one does.
pub(super) fn report_unverified(accounts: &[Unverified], advice: &str) {
    if accounts.is_empty() {
        return;
    }
    warn("warning: only the user name links these accounts to their rows. Check each of them:");
    for Unverified { account, line, full_name } in accounts {
        let person = if full_name.is_empty() { String::new() } else { format!(" ({full_name:?})") };
        warn(&format!("  {account}: line {line}{person}"));
    }
    warn(&format!("if a row is another person's, {advice}"));
}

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

//! Tells an administrator which ways into the chat a disabled or deleted user may still know.

use rustchat_admin_api::leavers::Access;
use rustchat_cli_core::console::output::warn;
use std::collections::BTreeSet;

/// Only counts the unlikely ones, so it suits a command that can be repeated.
pub(super) fn report(who: &str, may_know: &BTreeSet<Access>) {
    list(who, may_know, true);
    let others = may_know.iter().filter(|access| !access.likely).count();
    if others > 0 {
        warn(&format!(
            "other hooks, bots and password links, in case {who} had a shell on a server: \
             {others}; the same command with --json names them"
        ));
    }
}

pub(super) fn report_all(who: &str, may_know: &BTreeSet<Access>) {
    list(who, may_know, true);
    list(who, may_know, false);
}

fn list(who: &str, may_know: &BTreeSet<Access>, likely: bool) {
    let chosen: Vec<_> = may_know.iter().filter(|access| access.likely == likely).collect();
    if chosen.is_empty() {
        return;
    }
    if likely {
        warn(&format!("{who} may still know these ways in. To close them:"));
    } else {
        warn(&format!("only if {who} had a shell on a server, close these ways in:"));
    }
    for ended in chosen.chunk_by(|one, next| one.revoke == next.revoke) {
        let Access { revoke, text, .. } = ended[0];
        match ended.len() - 1 {
            0 => warn(&format!("  {revoke}  # {text}")),
            more => warn(&format!("  {revoke}  # {text}, and {more} more")),
        }
    }
}

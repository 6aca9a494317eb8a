//! The behaviour that every store must have. A crate runs it on its store with
//! [`conformance_suite!`](crate::conformance_suite).

#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

mod backend;
pub mod check;
mod compare;
pub mod deletions;
pub mod exports;
pub mod files;
pub mod history;
pub mod log;
pub mod random;
pub mod retention;
pub mod rooms;
pub mod search;
pub mod shards;
pub mod snapshots;
pub mod state;
#[cfg(test)]
mod tests;

pub use backend::Backend;

/// Declares a module with one test for each case. Every test has the given attributes, and a
/// [`Backend`] of its own from the given expression.
#[macro_export]
macro_rules! conformance_suite {
    ($(#[$attribute:meta])* mod $name:ident = $backend:expr;) => {
        mod $name {
            $crate::conformance_suite! {
                @cases [$(#[$attribute])*] $backend;
                log::a_fresh_store_is_empty,
                log::entries_are_read_back_in_order,
                log::a_truncated_log_accepts_appends,
                log::a_purged_log_accepts_appends,
                log::the_vote_is_kept,
                log::the_committed_index_is_a_hint,
                log::callbacks_come_in_order,
                state::a_commit_is_idempotent,
                state::the_state_survives_a_restart,
                history::history_comes_in_pages,
                history::messages_are_found_by_their_number,
                search::messages_are_found_by_their_words,
                search::edited_messages_are_found_by_their_last_texts,
                rooms::rooms_survive_a_restart,
                exports::exports_are_paged,
                exports::exports_round_trip,
                deletions::deleted_texts_are_gone,
                deletions::a_deletion_finds_every_edit,
                deletions::reactions_are_found_until_they_are_deleted,
                shards::a_restored_row_shows_no_deleted_text_and_is_dropped,
                shards::the_edit_of_a_deleted_message_stays_on_every_server,
                retention::a_cut_arrives_with_a_snapshot,
                retention::edits_of_a_removed_message_can_be_deleted,
                retention::removed_messages_are_gone,
                retention::a_late_edit_does_not_depend_on_the_sweep,
                retention::a_snapshot_clears_the_export_of_a_removed_message,
                deletions::a_snapshot_clears_the_export_of_a_deleted_message,
                shards::a_history_with_gaps_is_read,
                shards::copies_lose_what_was_deleted_since,
                shards::copies_wait_for_their_entries_and_are_swept,
                shards::rows_on_a_border_and_common_rows_are_not_shed,
                files::chunks_come_in_pages_and_survive_a_restart,
                files::removed_files_are_gone,
                files::files_arrive_with_a_snapshot,
                snapshots::a_snapshot_adds_to_history,
                snapshots::a_snapshot_replaces_history,
                snapshots::an_unfinished_snapshot_leaves_nothing,
                snapshots::a_snapshot_of_a_newer_format_is_refused,
                state::the_identity_is_kept,
            }
        }
    };
    (@cases $attributes:tt $backend:expr; $($group:ident::$case:ident,)*) => {
        $($crate::conformance_suite! { @case $attributes $backend; $group::$case })*
    };
    (@case [$(#[$attribute:meta])*] $backend:expr; $group:ident::$case:ident) => {
        $(#[$attribute])*
        async fn $case() {
            $crate::conformance::$group::$case(&$backend).await;
        }
    };
}

//! The targets of log lines. `tracing` names a line after its module, such as `rustchat_raft::node`.
//! People's filters and log queries name it `rustchat::raft::node`, whichever crate it is in.

use std::borrow::Cow;

/// Modules, and their targets in the log. A module that logs and is moved or renamed gets a row.
/// The longest match decides.
const TARGETS: &[(&str, &str)] = &[
    ("rustchat::cli::chat::account", "rustchat::cli::account"),
    ("rustchat::cli::chat::first_login", "rustchat::cli::first_login"),
    ("rustchat::cli::start::server::prerequisites", "rustchat::cli::start"),
    ("rustchat::cli::start::server::reload", "rustchat::cli::reload"),
    ("rustchat::cli::start::server::serve", "rustchat::cli::serve"),
    ("rustchat::cli::start::server::systemd", "rustchat::cli::systemd"),
    ("rustchat_admin", "rustchat::server::admin"),
    ("rustchat_admin::users::lists", "rustchat::server::admin::user_lists"),
    ("rustchat_backup", "rustchat::server::backup"),
    ("rustchat_bench", "rustchat::bench"),
    ("rustchat_cli_core::connection::signers", "rustchat::cli::signers"),
    ("rustchat_cli_core::console::output", "rustchat::cli::output"),
    ("rustchat_cli_core::machine::data", "rustchat::cli::start::data"),
    ("rustchat_client_core", "rustchat::client"),
    ("rustchat_federation", "rustchat::federation"),
    ("rustchat_net::acme", "rustchat::server::acme"),
    ("rustchat_net::discovery", "rustchat::discovery"),
    ("rustchat_net::dns", "rustchat::raft::peers::resolver"),
    ("rustchat_net::listener", "rustchat::server::bind"),
    ("rustchat_net::socket", "rustchat::socket"),
    ("rustchat_net::tls", "rustchat::tls"),
    ("rustchat_os::priority", "rustchat::priority"),
    ("rustchat_os::threads", "rustchat::threads"),
    ("rustchat_raft", "rustchat::raft"),
    ("rustchat_raft::forwarding", "rustchat::raft::batching"),
    ("rustchat_raft::leader_transfer", "rustchat::raft::conditions"),
    ("rustchat_server", "rustchat::server"),
    ("rustchat_server::administration", "rustchat::server::admin"),
    ("rustchat_server::client_port", "rustchat::server::session::task"),
    ("rustchat_server::retention", "rustchat::server::space"),
    ("rustchat_store", "rustchat::store"),
    ("rustchat_store_mongo", "rustchat::store::mongo"),
];

/// The target of the lines that this module logs.
pub(super) fn target_of(module: &str) -> Cow<'_, str> {
    let matches = TARGETS.iter().filter_map(|(prefix, target)| {
        let rest = module.strip_prefix(prefix)?;
        (rest.is_empty() || rest.starts_with("::")).then_some((target, rest))
    });
    match matches.min_by_key(|(_, rest)| rest.len()) {
        Some((target, rest)) => format!("{target}{rest}").into(),
        None => module.into(),
    }
}

/// Adds to filters for targets, such as `warn,rustchat::raft=debug`, those for their modules.
pub(super) fn with_modules(filters: &str) -> String {
    let mut directives: Vec<(&str, &str)> = filters
        .split(',')
        .map(split_target)
        .filter(|(target, _)| target.starts_with("rustchat"))
        .collect();
    // Of two directives for one module the later one counts, which must be the more specific one.
    directives.sort_by_key(|(target, _)| target.len());
    let mut all: Vec<String> = filters.split(',').map(str::to_owned).collect();
    all.retain(|directive| !is_also_a_folder(split_target(directive).0));
    for (filtered, rest) in directives {
        for (module, target) in TARGETS {
            if target.starts_with(filtered) {
                all.push(format!("{module}{rest}"));
            } else if let Some(below) = filtered.strip_prefix(target) {
                all.push(format!("{module}{below}{rest}"));
            }
        }
    }
    all.join(",")
}

fn split_target(directive: &str) -> (&str, &str) {
    let directive = directive.trim();
    directive.split_at(directive.find(['[', '=']).unwrap_or(directive.len()))
}

/// As a filter for modules, such a target would select the other targets in its folder, too.
fn is_also_a_folder(filtered: &str) -> bool {
    TARGETS.iter().any(|(module, target)| *target == filtered && module.starts_with(target))
}

#[cfg(test)]
mod tests;

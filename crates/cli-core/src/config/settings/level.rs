//! Validates log levels. The logging library takes a misspelt level such as `debgu` for a module
//! name, and would log everything of that module.

use crate::config::toml_table::nearest;

const LEVELS: [&str; 6] = ["off", "error", "warn", "info", "debug", "trace"];

/// Accepts a level, or filters such as `warn,rustchat::raft=debug`.
pub(super) fn check(text: &str) -> Result<(), String> {
    let filters = text.split(',').map(str::trim);
    for filter in filters {
        match filter.split_once('=') {
            Some((target, level)) if !target.is_empty() && !target.contains(['[', ' ']) => {
                one(level.trim())?;
            }
            Some(_) => return Err(format!("{filter:?} is not a filter; write TARGET=LEVEL")),
            None => one(filter)?,
        }
    }
    Ok(())
}

fn one(level: &str) -> Result<(), String> {
    if LEVELS.contains(&level) {
        return Ok(());
    }
    let advice = match nearest(level, &LEVELS) {
        Some(nearest) => format!("did you mean {nearest:?}?"),
        None => format!("levels are {}, or write TARGET=LEVEL", LEVELS.join(", ")),
    };
    Err(format!("{level:?} is not a level; {advice}"))
}

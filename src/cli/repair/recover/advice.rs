//! The commands that the administrator runs next.

use rustchat_backup::recovery::history::donors;
use rustchat_backup::recovery::plan::Plan;
use rustchat_cli_core::console::shell;
use std::path::Path;

/// The commands that copy the other servers' history to `best`, once it is recovered.
pub(super) fn merge_steps(plans: &[Plan], best: &Plan) -> Vec<String> {
    let mut merge_steps = Vec::new();
    let mut files = Vec::new();
    for plan in donors(plans, best) {
        let file = shell::word(&format!("n{}.backup", plan.id));
        let mut options = shell::words(&plan.options);
        if !plan.options.iter().any(|word| word == "--data" || word == "--store") {
            options += "--stopped ";
        }
        let command = format!("rustchat backup create {options}--out {file}");
        merge_steps.push(format!("then on server {}: {command}", plan.id));
        files.push(file);
    }
    if !files.is_empty() {
        let command =
            format!("rustchat backup merge {}{}", shell::words(&best.options), files.join(" "));
        merge_steps.push(format!("then on server {}, with these files there: {command}", best.id));
    }
    merge_steps
}

pub(super) fn quorum_command(best: &Plan, merged: &Path) -> String {
    let options = shell::words(&best.options);
    let plan = shell::path(merged);
    let cluster = shell::word(&best.cluster);
    format!("rustchat recover quorum {options}--plan {plan} --accept-loss {cluster}")
}

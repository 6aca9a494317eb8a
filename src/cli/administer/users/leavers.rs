//! `rustchat user import --disable-missing`: disables the people who have left a directory.

use super::args::ImportArgs;
use super::handout::warn_about;
use super::known_secrets;
use rustchat_admin_api::leavers::{DisableRequest, LeftBehind};
use rustchat_admin_api::{DISABLE_USERS, Request};
use rustchat_cli_core::connection::api::ask;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::outcome::{Failure, Kind};
use rustchat_import::leavers::Plan;
use serde::Serialize;

/// So many names of any length fit into [`rustchat_chat::limits::ADMIN_BODY`].
const NAMES_AT_ONCE: usize = 200;

/// The keys that an import adds to its document.
#[derive(Serialize)]
pub(super) struct Leavers {
    #[serde(flatten)]
    plan: Plan,
    /// In a dry run, those who would be disabled.
    disabled: Vec<String>,
    needs_yes: bool,
    #[serde(flatten)]
    left: LeftBehind,
}

impl Leavers {
    /// The result of an import that has found no new user.
    pub(super) fn summary(&self, is_dry_run: bool) -> String {
        match self.disabled.len() {
            0 => "all users exist already: nothing was changed".to_owned(),
            count if is_dry_run => format!("users to disable: {count}; nothing was changed"),
            count => format!("users disabled: {count}; nobody is new"),
        }
    }
}

pub(super) fn report_renamed(plan: &Plan) {
    for (user, name) in &plan.listed_as {
        warn(&format!(
            "{name} in the list is taken to be {user}, who has that ID or address, or had that name"
        ));
    }
}

/// Disables the leavers of a list in which some rows have problems, and says what was done.
pub(super) async fn disable_despite_problems(
    args: &ImportArgs,
    plan: Plan,
) -> Result<String, Failure> {
    if let Some(doubt) = &plan.doubt
        && !args.yes
    {
        return Ok(format!("nobody was added or disabled ({doubt})"));
    }
    Ok(match disable(args, plan).await?.disabled.len() {
        count if count == 0 || args.dry_run => "nobody was added or disabled".to_owned(),
        count => format!("users disabled: {count}, but nobody was added"),
    })
}

/// Without `--disable-missing`, this only remarks on the leavers.
pub(super) async fn disable(args: &ImportArgs, plan: Plan) -> Result<Leavers, Failure> {
    let mut left = LeftBehind::default();
    if !args.disable_missing {
        remark("not in the list, and left active without --disable-missing", &plan.missing);
        remark("inactive in the list, but left active without --disable-missing", &plan.inactive);
        return Ok(Leavers { plan, disabled: Vec::new(), needs_yes: false, left });
    }
    check(args, &plan)?;
    let disabled = plan.leavers();
    for names in disabled.chunks(NAMES_AT_ONCE) {
        let body = DisableRequest { users: names.to_vec(), dry_run: args.dry_run };
        let request = Request::post(DISABLE_USERS, &body);
        let answer = ask(&args.call.admin, &request).await;
        if answer.is_err() && !args.dry_run {
            // The next run does not name those who are disabled by then.
            warn(&format!(
                "some of these may be disabled; `rustchat user disable NAME` tells what each may \
                 still know: {}",
                disabled.join(", ")
            ));
        }
        let part: LeftBehind = answer?.fields;
        left.may_know.extend(part.may_know);
        left.ownerless.extend(part.ownerless);
        left.pages_nobody.extend(part.pages_nobody);
    }
    // This is told at once, since adding the new users may still fail.
    report(&plan, &left, args.dry_run);
    Ok(Leavers { needs_yes: plan.doubt.is_some(), plan, disabled, left })
}

fn check(args: &ImportArgs, plan: &Plan) -> Result<(), Failure> {
    let Some(doubt) = &plan.doubt else { return Ok(()) };
    if args.yes {
        return Ok(());
    }
    if args.dry_run {
        warn(&format!("this import needs --yes: {doubt}"));
        return Ok(());
    }
    let text = format!(
        "nothing was changed: {doubt}. Check that the export is complete; --dry-run names the \
         people, and --yes disables them"
    );
    Err(Failure::text(Kind::Refused, text))
}

fn report(plan: &Plan, left: &LeftBehind, is_dry_run: bool) {
    let disabled = if is_dry_run { "would be disabled" } else { "disabled" };
    for (reason, names) in [("not", &plan.missing), ("inactive", &plan.inactive)] {
        if !names.is_empty() {
            warn(&format!("{reason} in the list, so {disabled}: {}", names.join(", ")));
        }
    }
    remark("not active in the list, but spared as an emergency account or your own", &plan.spared);
    remark("listed as a guest or as not active yet, and left active", &plan.guests);
    remark("in the list, but disabled until `rustchat user enable NAME`", &plan.still_disabled);
    let ambiguous = "warning: a bot or another person has this name, too, and may hold the \
                     account. Give the active person another one with --rename";
    remark(ambiguous, &plan.ambiguous);
    for (old, new) in &plan.maybe_renamed {
        let undo = format!("rustchat user delete {new} && rustchat user enable {old} && ");
        warn(&format!(
            "{old} and {new} have the same full name. If they are one person, keep the account: \
             `{}rustchat user rename {old} {new}`",
            if is_dry_run { "" } else { &undo }
        ));
    }
    if let Some(warning) = left.ownerless_warning() {
        warn(&warning);
    }
    left.paging_warnings("the leavers").for_each(|text| warn(&text));
    known_secrets::report_all("the leavers", &left.may_know);
}

fn remark(text: &str, names: &[String]) {
    warn_about(text, names.iter().map(String::as_str));
}

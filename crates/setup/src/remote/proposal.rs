//! The results of a command's checks and its steps, which the administrator confirms.

use crate::args::RemoteArgs;
use rustchat_cli_core::console::output::{print_lines, warn};
use rustchat_cli_core::console::prompt::{can_ask, confirm};
use rustchat_cli_core::outcome::{Failure, Kind};

#[derive(Default)]
pub(super) struct Proposal {
    /// No option overrides these.
    pub refusals: Vec<String>,
    /// These may be wrong in an unusual network, so `--skip-checks` makes them warnings.
    pub failed_checks: Vec<String>,
    pub warnings: Vec<String>,
    pub steps: Vec<String>,
}

impl Proposal {
    /// Fails if there is a refusal.
    pub(super) fn check(&self) -> Result<(), Failure> {
        if self.refusals.is_empty() {
            return Ok(());
        }
        let text = format!("nothing was changed:\n{}", self.refusals.join("\n"));
        Err(Failure::text(Kind::Refused, text))
    }

    /// Several hosts may have caused the same warning.
    pub(super) fn print_warnings(&self) {
        for (index, warning) in self.warnings.iter().enumerate() {
            if !self.warnings[..index].contains(warning) {
                warn_lines(&format!("warning: {warning}"));
            }
        }
    }

    /// Returns `false` for a dry run.
    pub(super) async fn confirm(mut self, args: &RemoteArgs) -> Result<bool, Failure> {
        if args.skip_checks {
            self.warnings.append(&mut self.failed_checks);
        }
        self.print_warnings();
        if !self.failed_checks.is_empty() {
            self.refusals.append(&mut self.failed_checks);
            let advice = "Correct this and run the command again, or add --skip-checks.";
            self.refusals.push(advice.to_owned());
        }
        self.check()?;
        let numbered =
            |(number, step): (u32, &String)| format!("{number}. {}\n", step.replace('\n', "\n   "));
        let steps: String = (1..).zip(&self.steps).map(numbered).collect();
        print_lines(&format!("\nThe steps:\n{steps}\n"))?;
        if args.dry_run {
            print_lines("Dry run: nothing was changed.")?;
            return Ok(false);
        }
        if !args.yes && !can_ask() {
            return Err(Failure::usage("there is no terminal to confirm this: add --yes"));
        }
        if !args.yes && !confirm("Go on (yes/no)? ".to_owned()).await? {
            return Err(Failure::text(Kind::Refused, "not confirmed: nothing was changed"));
        }
        Ok(true)
    }
}

/// For a text with a table or a log in it.
pub(super) fn warn_lines(text: &str) {
    text.lines().for_each(warn);
}

/// Adds the advice for a failure after the first change.
pub(super) fn interrupted(failure: Failure) -> Failure {
    let text = format!("{failure}\nOnce that is corrected, the same command continues.");
    Failure::text(failure.kind, text)
}

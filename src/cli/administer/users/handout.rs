//! The list of passwords or links that an administrator hands out, by a mail merge for example.

use crate::cli::administer::print::print_secrets;
use rustchat_admin_api::Answer;
use rustchat_chat::name::UserName;
use rustchat_cli_core::console::json::print;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_import::cell;
use serde_json::{Map, Value, json};
use std::collections::BTreeSet;
use std::path::Path;
use std::{fs, io};

/// The remedy for a password that is lost.
pub(super) const RESET: &str = "`rustchat user reset-password NAME` prints a new password";
/// The same for a list of links.
const RENEW: &str = "`rustchat user links` replaces all unused links";
/// Problems of a file, or users in a remark, that are listed.
pub(super) const LISTED: usize = 20;

pub(super) struct Recipient {
    pub user: String,
    pub full_name: String,
    pub email: String,
    /// The password or the link. Empty if the file had a password, and in a dry run.
    pub secret: String,
}

impl Recipient {
    /// A login with an email address is for the user name before its `@`, which may be another's.
    fn has_misleading_address(&self) -> bool {
        self.email.contains('@')
            && UserName::of_address(&self.email).is_none_or(|name| name.as_str() != self.user)
    }
}

pub(super) struct Handout<'a> {
    pub has_links: bool,
    pub as_json: bool,
    /// Opt-in, since a script would take the mark for a part of the first title.
    pub has_bom: bool,
    /// Takes the place of standard output.
    pub file: Option<&'a Path>,
    pub recipients: Vec<Recipient>,
    /// The keys of the JSON besides `users`.
    pub fields: Map<String, Value>,
}

impl Handout<'_> {
    /// Prints the result of a run that has made no secrets. The file is left alone.
    pub(super) fn print_plan(&self, text: &str) -> Outcome {
        self.report_misleading_addresses();
        print(self.as_json, &self.document(text), &self.table()?)?;
        warn(text);
        Ok(End::Done)
    }

    pub(super) fn check_file(&self) -> Result<(), Failure> {
        let Some(file) = self.file else { return Ok(()) };
        // It may be the only copy of earlier secrets, or the imported file.
        if fs::symlink_metadata(file).is_ok_and(|found| !found.is_file() || found.len() > 0) {
            let file = file.display();
            let text = format!("{file} exists, so no list was made: give --out a new name");
            return Err(Failure::text(Kind::Io, text));
        }
        Ok(())
    }

    /// Writes the file before its secrets become valid, so that neither a full disk nor an
    /// interruption can lose them.
    pub(super) fn prepare(&self) -> Result<(), Failure> {
        let Some(file) = self.file else { return Ok(()) };
        self.check_file()?;
        self.write(file).map_err(|why| {
            let text = format!(
                "cannot write {}: {why}. No list was made, and nobody was added",
                file.display()
            );
            Failure::text(Kind::Io, text)
        })
    }

    /// Takes out those whose secrets have not become valid.
    pub(super) fn withdraw(&mut self, is_invalid: impl Fn(&str) -> bool) {
        let count = self.recipients.len();
        self.recipients.retain(|recipient| !is_invalid(&recipient.user));
        if let Some(file) = self.file
            && self.recipients.len() < count
            && let Err(why) = self.write(file)
        {
            warn(&format!("{} still has rows that are not valid: {why}", file.display()));
        }
    }

    pub(super) fn deliver(&mut self, text: &str) -> Outcome {
        self.report_misleading_addresses();
        let Some(file) = self.file else {
            let remedy = if self.has_links { RENEW } else { RESET };
            print_secrets(self.as_json, &self.document(text), &self.table()?, remedy)?;
            warn(text);
            return Ok(End::Done);
        };
        let text = format!("{text}. The list is in {}: delete it after use", file.display());
        if !self.has_bom && !self.table().is_ok_and(|table| table.is_ascii()) {
            warn(
                "in Excel, open the list with Data > From Text/CSV as UTF-8, or add --bom next time",
            );
        }
        warn(&text);
        if !self.as_json {
            return Ok(End::Done);
        }
        self.recipients.iter_mut().for_each(|recipient| recipient.secret.clear());
        print(true, &self.document(&text), "")
    }

    /// Ends a run after a failed request. The first `valid` secrets are committed, and the next
    /// `asked` ones were in that request. `advice` says how to get on if some may be valid.
    pub(super) fn break_off(
        &mut self,
        valid: usize,
        asked: usize,
        failure: Failure,
        advice: &str,
    ) -> Outcome {
        let kept = if failure.kind == Kind::Again { valid + asked } else { valid };
        let rest: BTreeSet<_> =
            self.recipients.iter().skip(kept).map(|it| it.user.clone()).collect();
        self.withdraw(|user| rest.contains(user));
        if kept > 0 {
            self.deliver(advice)?;
            if self.file.is_some() {
                warn(
                    "keep that file, and give --out a new name. For a user in both, the new row counts",
                );
            }
        }
        Err(failure)
    }

    fn report_misleading_addresses(&self) {
        let remark = "these users cannot log in with their email addresses, so send them their user \
                      names, too";
        let recipients = self.recipients.iter().filter(|it| it.has_misleading_address());
        warn_about(remark, recipients.map(|recipient| recipient.user.as_str()));
    }

    fn write(&self, file: &Path) -> io::Result<()> {
        if self.recipients.is_empty() {
            return fs::remove_file(file);
        }
        rustchat_os::files::replace(file, self.table()?.as_bytes(), 0o600)
    }

    const fn title_of_secret(&self) -> &'static str {
        if self.has_links { "link" } else { "password" }
    }

    fn document(&self, text: &str) -> Answer<Value> {
        let title = self.title_of_secret();
        let entry = |Recipient { user, full_name, email, secret }: &Recipient| json!({ "user": user, "full_name": full_name, "email": email, title: secret });
        let mut fields = self.fields.clone();
        fields.insert("users".to_owned(), self.recipients.iter().map(entry).collect());
        Answer::done(text).with(Value::Object(fields))
    }

    fn table(&self) -> io::Result<String> {
        let mut table = csv::Writer::from_writer(Vec::new());
        if !self.recipients.is_empty() {
            let user = if self.has_bom { "\u{feff}user" } else { "user" };
            table.write_record([user, "full_name", "email", self.title_of_secret()])?;
        }
        for Recipient { user, full_name, email, secret } in &self.recipients {
            let [user, full_name, email] = [user, full_name, email].map(|text| cell::escape(text));
            // No spreadsheet takes a link or a random password for a formula or a date.
            table.write_record([&user, &full_name, &email, secret])?;
        }
        table.flush()?;
        Ok(String::from_utf8_lossy(table.get_ref()).into_owned())
    }
}

/// Prints the remark with the first names, if there are any.
pub(super) fn warn_about<'a>(remark: &str, mut names: impl Iterator<Item = &'a str>) {
    let listed = names.by_ref().take(LISTED).collect::<Vec<_>>().join(", ");
    match names.count() {
        0 if listed.is_empty() => {}
        0 => warn(&format!("{remark}: {listed}")),
        more => warn(&format!("{remark}: {listed} and {more} more")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn after_a_failure_the_file_has_only_the_rows_that_may_be_valid() {
        for (valid, kind, last_row) in [
            (0, Kind::Refused, None),
            (1, Kind::Refused, Some("ann,,,secret")),
            (1, Kind::Again, Some("bob,,,secret")),
        ] {
            let directory = tempfile::tempdir().unwrap();
            let file = directory.path().join("links.csv");
            let recipient = |user: &str| Recipient {
                user: user.to_owned(),
                full_name: String::new(),
                email: String::new(),
                secret: "secret".to_owned(),
            };
            let mut handout = Handout {
                has_links: true,
                as_json: false,
                has_bom: false,
                file: Some(&file),
                recipients: ["ann", "bob", "cy"].map(recipient).into(),
                fields: Map::new(),
            };
            assert!(handout.prepare().is_ok());
            assert!(handout.break_off(valid, 1, Failure::text(kind, "failed"), "again").is_err());
            assert_eq!(fs::read_to_string(&file).unwrap_or_default().lines().last(), last_row);
        }
    }
}

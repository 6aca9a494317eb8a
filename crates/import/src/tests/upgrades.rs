//! Lists that version 0.3.0 accepted.

use super::*;
use rustchat_admin_api::users::UserEntry;

const STAFF: &str = "Name,Surname,Email\nAnn,Lee,ann.lee@example.org\nBob,Ng,bob.ng@example.org\n";

/// Each account is written as `NAME/FULL NAME/FORMER NAME`.
fn import(list: &str, accounts: &str, options: &[&str]) -> Result<Sheet, Unreadable> {
    let user = |account: &str| {
        let mut parts = account.split('/').map(str::to_owned);
        UserEntry {
            name: parts.next().unwrap(),
            full_name: parts.next().unwrap_or_default(),
            former_names: parts.collect(),
            ..UserEntry::default()
        }
    };
    let users: Vec<_> = accounts.split_terminator(", ").map(user).collect();
    let args = Options::try_parse_from(options).unwrap().args;
    let upgrade = Upgrade::new(&users, args.has_options_since_0_4());
    upgrade.reconcile(read_with(list, options), list.as_bytes(), &args)
}

/// The user names; `None` if the list is rejected.
fn names(list: &str, accounts: &str, options: &[&str]) -> Option<String> {
    let sheet = import(list, accounts, options).ok().filter(|sheet| sheet.problems.is_empty())?;
    Some(sheet.rows.iter().map(|row| row.name.as_str()).collect::<Vec<_>>().join(" "))
}

#[test]
fn rows_keep_the_accounts_of_either_release() {
    for (accounts, expected) in [
        ("", "ann.lee bob.ng"),
        ("ann/Lee, bob/Ng", "ann bob"),
        ("ann/Ann Lee, bob/Bobby", "ann bob"),
        ("annie/Lee/ann", "ann bob.ng"),
        ("ann/Lee, ann.lee/Ann Lee", "ann.lee bob.ng"),
        ("ann/Ann Smith", "ann.lee bob.ng"),
    ] {
        assert_eq!(names(STAFF, accounts, &[]).unwrap(), expected, "{accounts}");
    }
    for account in ["ann/Lee", "ann/Ann Smith"] {
        assert!(import(STAFF, account, &[]).unwrap().notes.concat().contains("the account ann,"));
    }
}

#[test]
fn a_new_namesake_never_takes_over_an_account() {
    let grown = |row: &str, options: &[&str]| names(&format!("{STAFF}{row}"), "ann/Lee", options);
    assert_eq!(grown("Ann,Kim,kim@example.org", &[]).unwrap(), "ann bob.ng kim");
    assert_eq!(grown("Mary Jo,Wu,wu@example.org", &[]).unwrap(), "ann bob.ng wu");
    assert_eq!(grown("Ann,Lee,lee@example.org", &[]), None);
    assert_eq!(grown("Ann,Kim,ann@example.org", &[]), None);
    for rename in ["--rename=ann.lee=ann", "--rename=lee=lee"] {
        assert_eq!(grown("Ann,Lee,lee@example.org", &[rename]).unwrap(), "ann bob.ng lee");
    }
    assert_eq!(grown("", &["--column=user=Email"]).unwrap(), "ann.lee bob.ng");

    let list = format!("{STAFF}Ann,Kim,kim@example.org");
    let sheet = import(&list, "ann/Lee, bob/Ng", &["--inactive=ann.lee"]).unwrap();
    assert_eq!(sheet.skipped[0].name, UserName::exact("ann").ok());
    assert_eq!(sheet.rows[1].name.as_str(), "kim");
}

#[test]
fn an_account_with_another_full_name_needs_a_decision_unless_the_script_is_old() {
    let accounts = "ann/Smith, bob/Ng";
    let notes = import(STAFF, accounts, &[]).unwrap().notes.concat();
    assert!(notes.contains("warning: line 2 is read as ann, although"), "{notes}");
    assert_eq!(names(STAFF, accounts, &["--inactive=cy"]), None);
    assert_eq!(names(STAFF, accounts, &["--rename=ann.lee=ann"]).unwrap(), "ann bob");
    assert_eq!(names(STAFF, accounts, &["--rename=ann.lee=ann.lee"]).unwrap(), "ann.lee bob");
}

#[test]
fn a_new_user_with_the_full_name_of_an_unlisted_account_gets_a_warning() {
    for (accounts, warns) in [("annie/Lee", true), ("annie/Ann Lee", true), ("bob.ng/Lee", false)] {
        let notes = import(STAFF, accounts, &[]).unwrap().notes.concat();
        assert_eq!(notes.contains("has the same full name"), warns, "{accounts}: {notes}");
    }
}

#[test]
fn unrelated_statuses_and_untitled_names_are_accepted_with_a_warning() {
    for list in ["user,Status\nann,backup", "Identifiant;Statut\nann;Cadre", "Ann,Lee"] {
        assert_eq!(names(list, "", &[]).unwrap(), "ann");
        assert!(import(list, "", &[]).unwrap().notes.concat().contains("warning: "), "{list}");
        assert_eq!(names(list, "", &["--inactive=bob"]), None, "{list}");
    }
}

#[test]
fn other_doubts_block_only_people_without_an_account() {
    for list in [
        "user,Status\nann,Active\nbob,Dormant",
        "user,Status\nann,backup\nbob,has left",
        "user,Status\nann,A\nbob,T",
        "user,Notes\nann,\nbob,left in May",
        "user,Last day\nann,\nbob,2/4/2027",
        "user,Has left\nann,no\nbob,yes",
        "Name,Surname,Email\nAnn,Lee,17@example.org\nBob,Ng,18@example.org",
        "Ann\nbob@example.org",
    ] {
        assert_eq!(names(list, "", &[]), None, "{list}");
        assert_eq!(names(list, "ann, bob", &[]).unwrap(), "ann bob", "{list}");
    }
    assert_eq!(names("user,Has left\nann,no\nbob,yes", "ann", &[]), None);
    assert_eq!(names("user,Notes\nann,\"likes tea\nbob,\n", "ann", &[]), None);
    assert_eq!(names("user,Status\nann,Dormant\nbob,suspended", "ann", &[]).unwrap(), "ann");
}

//! Tests of which account a row owns, over several nightly imports.

use super::*;
use crate::leavers::Plan;
use rustchat_admin_api::users::UserEntry;

const JOHN: &str = "name,email\nJohn Smith,jsmith@example.org\n";

/// A cluster's accounts.
struct Accounts {
    users: Vec<UserEntry>,
    stores_identities: bool,
    /// The accounts that the last import has matched by their user names alone.
    unverified: Vec<String>,
}

impl Accounts {
    fn of(list: &str) -> Self {
        let mut accounts =
            Self { users: Vec::new(), stores_identities: true, unverified: Vec::new() };
        accounts.import(list, &[]);
        accounts
    }

    /// As a release without identities has made them.
    fn released(list: &str, is_upgraded: bool) -> Self {
        let mut users = Self::of(list).users;
        users.iter_mut().for_each(|user| user.identity = is_upgraded.then(Vec::new));
        Self { users, stores_identities: is_upgraded, unverified: Vec::new() }
    }

    fn user(&mut self, name: &str) -> &mut UserEntry {
        self.users.iter_mut().find(|user| user.name == name).unwrap()
    }

    /// Returns `-NAME` for each leaver, then `+NAME` for each new user or `LINE?` for each problem.
    fn import(&mut self, list: &str, options: &[&str]) -> String {
        let args = Options::try_parse_from(options).unwrap().args;
        let upgrade = Upgrade::new(&self.users, true);
        let mut sheet =
            upgrade.reconcile(read_with(list, options), list.as_bytes(), &args).unwrap();
        let matches = Matches::find(&mut sheet, &self.users, true);
        self.unverified = matches.unverified.iter().map(|it| it.account.clone()).collect();
        if matches.has_unreadable_row {
            return "rejected".to_owned();
        }
        let mut changes = Vec::new();
        for name in Plan::new(&sheet, &matches, &self.users, None).leavers() {
            self.user(&name).status = "disabled".to_owned();
            changes.push(format!("-{name}"));
        }
        if !sheet.problems.is_empty() {
            changes.extend(sheet.problems.iter().map(|(line, _)| format!("{line}?")));
            return changes.join(" ");
        }
        for new in matches.identities {
            self.user(&new.name).identity = Some(new.identity);
        }
        for row in sheet.rows {
            let name = row.name.to_string();
            if self.users.iter().all(|user| user.name != name) {
                changes.push(format!("+{name}"));
                self.users.push(UserEntry {
                    identity: self.stores_identities.then(|| row.identity.digests(&name, &[])),
                    name,
                    full_name: row.full_name,
                    status: "active".to_owned(),
                    ..UserEntry::default()
                });
            }
        }
        changes.join(" ")
    }
}

#[test]
fn a_namesake_never_keeps_a_leaver_active() {
    let titles = "name,email,status\n";
    let jane = "Jane Smith,jsmith@example.net,active\n";
    for (rows, changes) in [
        (jane.to_owned(), "-jsmith +jsmith2"),
        (format!("{jane}John Smith,jsmith@example.org,suspended\n"), "-jsmith +jsmith2"),
        (format!("{jane}John Smith,jsmith@example.org,active\n"), "+jsmith2"),
        (format!("John Smith,jsmith@example.org,active\n{jane}"), "+jsmith2"),
        ("Jane Smith,jsmith@example.net,staged\n".to_owned(), "-jsmith"),
    ] {
        let mut accounts = Accounts::of(JOHN);
        assert_eq!(accounts.import(&format!("{titles}{rows}"), &[]), changes, "{rows}");
        assert_eq!(accounts.import(&format!("{titles}{rows}"), &[]), "", "{rows}");
    }
}

#[test]
fn an_id_outlasts_a_rename_and_tells_namesakes_apart() {
    for title in [
        "objectGUID",
        "id",
        "Object Id",
        "Employee ID [Upload Only]",
        "profile.employeeNumber",
        "userid",
        "Personalnummer",
    ] {
        let list = |row: &str| format!("{title},full name,email\n{row}\n");
        let mut accounts = Accounts::of(&list("007,Ann Lee,alee@example.org"));
        assert_eq!(accounts.import(&list("7,Anna Ng,ang@example.net"), &[]), "", "{title}");
        assert_eq!(accounts.import(&list("8,Al Lee,alee@example.org"), &[]), "-alee +alee2");
        assert_eq!(accounts.import(&list("9,Bo Lee,alee@example.org"), &[]), "-alee2 +alee3");
    }
    let mut accounts = Accounts::of("user,email\nalee,ann@example.org\n");
    assert_eq!(accounts.import("user,email\nang,Ann@Example.org\n", &[]), "");
    let chosen = ["--column=id=Badge"];
    assert_eq!(accounts.import("user,Badge\nalee,kx\n", &chosen), "");
    assert_eq!(accounts.import("user,Badge\nann,kx\n", &chosen), "");
}

#[test]
fn row_numbers_and_shared_values_are_no_identity() {
    for [a, b, c] in [[1, 2, 3], [11, 12, 13]] {
        let list =
            format!("id,name,email\n{a},Al A,al@x.org\n{b},Bo B,bo@x.org\n{c},Cy C,cy@x.org\n");
        let next =
            format!("id,name,email\n{a},Bo B,bo@x.org\n{b},Cy C,cy@x.org\n{c},Di D,di@x.org\n");
        assert_eq!(Accounts::of(&list).import(&next, &[]), "-al +di");
    }
    let titles = "user,email,employee id\n";
    let with = |name: &str| format!("{titles}di,,17\ned,,18\n{name},{name}@x.org,contractor\n");
    assert_eq!(Accounts::of(&with("al")).import(&with("bo"), &[]), "-al +bo");
    let mut accounts = Accounts::of(&format!("{titles}al,it@x.org,99\nbo,it@x.org,99\n"));
    assert_eq!(
        accounts.import(&format!("{titles}cy,it@x.org,99\nbo,it@x.org,99\n"), &[]),
        "-al +cy"
    );
}

#[test]
fn a_row_that_may_be_the_owner_needs_a_decision() {
    let moved = "name,email\nJohn Smith,jsmith@example.net\n";
    assert_eq!(Accounts::of(JOHN).import(moved, &[]), "-jsmith 2?");
    let reused = "name,email\nJane Smith,jsmith@example.org\n";
    assert_eq!(Accounts::of(JOHN).import(reused, &[]), "2?");
    for list in [moved, reused] {
        for (option, changes) in
            [("--same-person=all", ""), ("--rename=jsmith=smith", "-jsmith +smith")]
        {
            let mut accounts = Accounts::of(JOHN);
            assert_eq!(accounts.import(list, &[option]), changes, "{list}");
            assert_eq!(accounts.import(list, &[]), "", "{list} after {option}");
        }
    }
}

#[test]
fn an_administrator_can_follow_a_new_address() {
    let married = "name,email\nJohn Ng,jng@example.org\n";
    assert_eq!(Accounts::of(JOHN).import(married, &["--rename=jng=jsmith"]), "");
    let mut accounts = Accounts::of(JOHN);
    accounts.user("jsmith").name = "jng".to_owned();
    assert_eq!(accounts.import(married, &[]), "");
    assert_eq!(accounts.import("name,email\nJohn Ng,jng@example.net\n", &[]), "-jng 2?");
}

#[test]
fn an_account_without_an_identity_is_adopted_only_by_its_owner() {
    let jane = "name,email,status\nJane Smith,jsmith@example.net,active\n";
    let both = format!("{jane}John Smith,jsmith@example.org,suspended\n");
    for (is_upgraded, changes) in [(true, "-jsmith +jsmith2"), (false, "-jsmith 2?")] {
        let accounts = || Accounts::released(JOHN, is_upgraded);
        assert_eq!(accounts().import(jane, &[]), "2?");
        assert_eq!(accounts().import(jane, &["--rename=jsmith=jane"]), "-jsmith +jane");
        assert_eq!(accounts().import(&both, &[]), changes);
    }
    let mut accounts = Accounts::released(JOHN, true);
    accounts.user("jsmith").full_name = "Smith, John (SRE)".to_owned();
    assert_eq!(accounts.import(JOHN, &[]), "");
    accounts.user("jsmith").full_name = "Captain".to_owned();
    assert_eq!(accounts.import(JOHN, &[]), "");
    assert_eq!(accounts.import(jane, &[]), "-jsmith +jsmith2");

    let ann = "name,email\nAnn Lee,ann.lee@example.org\n";
    assert_eq!(Accounts::released(ann, true).import(&ann.replace("Ann Lee", "Ann Ng"), &[]), "");
    let mut accounts = Accounts::released(ann, true);
    accounts.user("ann.lee").full_name = "Annie".to_owned();
    assert_eq!(accounts.import(ann, &[]), "");
}

#[test]
fn an_identity_that_is_bound_by_the_user_name_alone_is_reported_once() {
    let jane = "name,email\nJane Smith,jsmith@example.net\n";
    for (full_name, list, options, is_reported) in [
        ("", jane, &[][..], true),
        ("Smith", jane, &[], true),
        ("John Smith", "email\njsmith@example.net\n", &[], true),
        ("John Smith", "user,employee id\njsmith,17\n", &[], true),
        ("John Smith", "user,full name\njsmith,Bo Wu\n", &[], true),
        ("John Smith", jane, &["--rename=jsmith@example.net=jsmith"], true),
        ("", jane, &["--same-person=jsmith@example.net"], false),
        ("Smith, John (SRE)", JOHN, &[], false),
        ("", "user\njsmith\n", &[], false),
    ] {
        let mut accounts = Accounts::released(JOHN, true);
        accounts.user("jsmith").full_name = full_name.to_owned();
        assert_eq!(accounts.import(list, options), "", "{full_name}: {list}");
        assert_eq!(accounts.unverified == ["jsmith"], is_reported, "{full_name}: {list}");
        accounts.import(list, options);
        assert!(accounts.unverified.is_empty(), "{full_name}: {list}");
    }

    // The stored ID says nothing about a list that has only addresses.
    let mut accounts = Accounts::of("user,employee id\njsmith,17\n");
    accounts.import(jane, &[]);
    assert_eq!(accounts.unverified, ["jsmith"]);
}

#[test]
fn a_new_user_with_a_former_name_leaves_the_renamed_account_alone() {
    let mut users = Accounts::released(JOHN, true).users;
    users[0].name = "john".to_owned();
    users[0].former_names = vec!["jsmith".to_owned()];
    let mut sheet = read_with("jsmith@example.net\n", &[]).unwrap();
    let matches = Matches::find(&mut sheet, &users, false);
    assert_eq!(sheet.rows[0].name.as_str(), "jsmith");
    assert!(matches.identities.is_empty());
}

#[test]
fn a_problem_holds_back_only_its_own_account_unless_the_row_may_be_anybodys() {
    for (row, changes) in [
        ("cy@x.org,preboarding", "-al -bo 3?"),
        ("bo@x.org,preboarding", "-al 3?"),
        ("bo@y.org,preboarding", "-al -bo 3?"),
        ("admin!@x.org,active", "-al -bo 3?"),
        ("bo.x.org,active", "rejected"),
        ("bo@x.org,active,extra", "rejected"),
    ] {
        let mut accounts = Accounts::of("al@x.org\nbo@x.org\ndi@x.org\n");
        let list = format!("email,status\ndi@x.org,active\n{row}\n");
        assert_eq!(accounts.import(&list, &[]), changes, "{row}");
    }
}

#[test]
fn the_advised_selector_renames_only_one_namesake() {
    for (list, selector) in [
        ("name,password,team\nAnn Lee,one,IT\nAnn Lee,two,Sales\n", "Ann Lee/Sales"),
        ("name,team,employee id\nAnn Lee,IT,17\nAnn Lee,Sales,18\n", "Ann Lee/18"),
        ("name\nAnn Lee\nAnn Lee\n", "Ann Lee/line 3"),
        ("email\nann.lee@x.org\nann.lee@y.org\n", "ann.lee@y.org"),
    ] {
        assert_eq!(read_with(list, &[]).unwrap().selectors[&3], selector);
        let option = format!("--rename={selector}=ann2");
        let mut accounts = Accounts::of(list);
        assert_eq!(accounts.import(list, &[&option]), "+ann.lee +ann2");
        assert_eq!(accounts.import(list, &[&option]), "");
    }
}

#[test]
fn stored_digests_never_change() {
    let sheet = read_with("id,name,email\n17,Ann Lee,ann@example.org\n", &[]).unwrap();
    assert_eq!(
        sheet.rows[0].identity.digests("ann", &[]).join(" "),
        "given:e8ff67337868178e77f9 id.23c7:2bc7ef5f44f1bad1562c mail:6790289acdb2ed01ae39 \
         user:e8ff67337868178e77f9"
    );
}

//! Tests of whom a list disables.

use crate::args::SheetArgs;
use crate::leavers::{Doubt, Plan};
use rustchat_admin_api::users::UserEntry;

fn user(name: &str) -> UserEntry {
    UserEntry { name: name.to_owned(), status: "active".to_owned(), ..UserEntry::default() }
}

fn compare(list: &str, users: &[UserEntry]) -> Plan {
    let today = jiff::civil::date(2027, 1, 1);
    let mut sheet = crate::read(list.as_bytes(), &SheetArgs::default(), today).unwrap();
    let matches = crate::Matches::find(&mut sheet, users, true);
    Plan::new(&sheet, &matches, users, Some("Olga"))
}

#[test]
fn only_people_who_are_missing_or_inactive_leave() {
    let users = [
        user("ann"),
        user("bob"),
        user("cy"),
        user("gus"),
        user("olga"),
        UserEntry { bot: true, ..user("alerts") },
        UserEntry { emergency: true, ..user("rescue") },
        UserEntry { operator: true, ..user("otto") },
        UserEntry { status: "disabled".to_owned(), ..user("back") },
        UserEntry { status: "disabled".to_owned(), ..user("gone") },
    ];
    let list = "user,accountEnabled,userType\nANN,True,Member\ncy,False,Member\ngus,True,Guest\n\
                rescue,False,Member\nback,True,Member\n";
    let plan = compare(list, &users);
    assert_eq!(plan.missing, ["bob", "otto"]);
    assert_eq!(plan.inactive, ["cy"]);
    assert_eq!(plan.spared, ["olga", "rescue"]);
    assert_eq!(plan.guests, ["gus"]);
    assert_eq!(plan.still_disabled, ["back"]);
    assert_eq!(plan.doubt, Some(Doubt::TooMany { leavers: 3, people: 7 }));
}

#[test]
fn a_former_name_counts_until_somebody_else_has_it() {
    let renamed = || UserEntry { former_names: vec!["ann".to_owned()], ..user("lee") };
    let plan = compare("ann\n", &[renamed()]);
    assert!(plan.leavers().is_empty());
    assert_eq!(plan.listed_as["lee"], "ann");
    assert_eq!(compare("user,status\nann,suspended\n", &[renamed()]).inactive, ["lee"]);
    assert_eq!(compare("ann\n", &[user("ann"), renamed()]).missing, ["lee"]);
    assert!(compare("ann\nlee\n", &[renamed()]).listed_as.is_empty());
    let other = UserEntry { name: "ng".to_owned(), ..renamed() };
    assert_eq!(compare("ann\n", &[renamed(), other]).missing, ["lee", "ng"]);
}

#[test]
fn a_name_that_a_leaver_or_a_bot_may_hold_is_ambiguous() {
    let users = [user("ann"), user("bob"), UserEntry { bot: true, ..user("ci") }];
    let list = "email,status\nann@a.example,suspended\nann@b.example,active\n\
                bob@a.example,suspended\nbob@a.example,active\nci@a.example,active\n";
    let plan = compare(list, &users);
    assert_eq!(plan.ambiguous, ["ann", "ci"]);
    assert!(plan.leavers().is_empty());
}

#[test]
fn an_equal_full_name_is_a_hint_and_spares_nobody() {
    let users = [UserEntry { full_name: "Ann Lee".to_owned(), ..user("ann") }, user("bob")];
    let plan = compare("user,full name\nlee,Ann Lee\ncy,\n", &users);
    assert_eq!(plan.missing, ["ann", "bob"]);
    assert_eq!(plan.maybe_renamed, [("ann".to_owned(), "lee".to_owned())].into());
}

#[test]
fn an_incomplete_list_is_doubted() {
    let users: Vec<_> = (10..30).map(|number| user(&format!("p{number}"))).collect();
    let rows = |end: u32| (10..end).map(|n| format!("p{n},P,active\n")).collect::<String>();
    assert_eq!(compare("p10\np2", &users).doubt, Some(Doubt::Cut));
    for (rows, doubt) in [
        (rows(28), None),
        (rows(28).trim_end().to_owned(), None),
        (rows(27), Some(Doubt::TooMany { leavers: 3, people: 20 })),
        (rows(28) + "p28,P", Some(Doubt::Cut)),
        (rows(28) + "p2,P,active\n", None),
        ("p10,P,suspended\n".to_owned(), Some(Doubt::Empty)),
    ] {
        let plan = compare(&format!("user,full name,status\n{rows}"), &users);
        assert_eq!(plan.doubt, doubt, "{rows}");
    }
}

#[test]
fn a_small_team_may_lose_one_person_but_not_two() {
    let users: Vec<_> = (1..=8).map(|number| user(&format!("p{number}"))).collect();
    let rows = |end: u32| (1..=end).map(|number| format!("p{number}\n")).collect::<String>();
    assert_eq!(compare(&rows(7), &users).doubt, None);
    assert_eq!(compare(&rows(6), &users).doubt, Some(Doubt::TooMany { leavers: 2, people: 8 }));
}

#[test]
fn a_status_that_is_cut_off_is_doubted() {
    let users = [user("ann"), user("bob"), user("cy")];
    for (status, doubt) in [("act", Some(Doubt::Cut)), ("preboarding", None)] {
        let list = format!("user,status\nann,active\nbob,{status}");
        assert_eq!(compare(&list, &users).doubt, doubt);
    }
}

//! Lists that people type, and the doubts about them.

use super::*;

#[test]
fn names_and_addresses_are_found_with_any_titles_or_none() {
    all_give(
        ANN,
        &[
            "Name,Surname,Email\nAnn,Lee,ann.lee@example.org",
            "First,Last,Email (manager),Work Email\nAnn,Lee,bob@example.org,ann.lee@example.org",
            "Staff\nas of,March\nNom;Prénom;Adresse e-mail\nLee;Ann;ann.lee@example.org",
            "Who,Manager,Contact\nAnn Lee,bob@example.org,ann.lee@example.org",
            "Név,Cím\nAnn Lee,ann.lee@example.org",
            "Ann Lee,ann.lee@example.org",
            "1\tAnn\tLee\tann.lee@example.org\tSales",
            "ann.lee,Ann Lee,ann.lee@example.org",
            "To add:\n- Ann Lee (ann.lee@example.org)",
            "| Name | Email |\n|---|---|\n| Ann Lee | ann.lee@example.org |",
            "Name,Email\nAnn Lee,ann.lee@example.org\nTotal,1",
            "ann.lee@example.org   Ann Lee\n# cy@example.org   Cy Roe",
            "[Ann Lee](mailto:ann.lee@example.org)",
            "Ann Lee - ann.lee@example.org",
            "\"Ann Lee\" <ann.lee@example.org>,",
        ],
    );
}

#[test]
fn the_recipients_of_a_mail_are_a_list() {
    all_give(
        &format!("{ANN}, bob/Ng, Bob/bob@example.org"),
        &[
            "Ann Lee <ann.lee@example.org>; Ng, Bob <bob@example.org>",
            "Ann Lee <ann.lee@example.org>\n\"Ng, Bob\" <bob@example.org>",
        ],
    );
    all_give(
        "zoe.oneil//Zoë.O'Neil@example.org, bob//bob@example.org",
        &[
            "Zoë.O'Neil@example.org, bob@example.org",
            "IT:\nZoë.O'Neil@example.org\nSales:\nbob@example.org BOB@example.org",
            "Addresses\nZoë.O'Neil@example.org\nmailto:bob@example.org",
        ],
    );
}

#[test]
fn a_full_name_gives_a_user_name() {
    all_give(
        "zoe.oneil/Zoë O’Neil/, soren.weiss/Søren Weiß/",
        &[
            "Zoë O’Neil\nSøren Weiß",
            "1. Zoë O’Neil\n2. Søren Weiß",
            "Our team\nZoë O’Neil\nSøren Weiß",
            "Employee,Department\nZoë O’Neil,Sales\nSøren Weiß,IT",
            "Name,Surname\nZoë,O’Neil\nSøren,Weiß",
        ],
    );
    all_give("al.ng/Al Ng/, bo.li/Bo Li/, cy.wu/Cy Wu/", &["Al Ng, Bo Li, Cy Wu"]);
    all_give("ann.lee/Lee, Dr. Ann/", &["Name;Team\nLee, Dr. Ann;IT"]);
    all_give(
        &format!("{ANN}, bob.ng/Bob Ng/"),
        &[
            "Name,Email\nAnn Lee,ann.lee@example.org\nBob Ng,",
            "Name,Email\nAnn Lee,ann.lee@example.org\nBob Ng,n/a",
            "Ann Lee,ann.lee@example.org\nBob Ng",
            "Ann Lee <ann.lee@example.org>\nBob Ng",
        ],
    );
}

#[test]
fn a_user_name_in_the_list_is_kept() {
    all_give("ann//al@example.org", &["name,email\nAnn,al@example.org", "ann,al@example.org"]);
    all_give("ann//", &["Employee,Department\nann,Sales", "Staff\nann", "login\nCORP\\ann"]);
    all_give("alee/Ann/", &["ALEE,Ann"]);
    all_give("ops/Team/, guest/Guest/", &["ops,Team\nguest,Guest"]);
}

#[test]
fn a_doubt_is_refused_until_an_option_settles_it() {
    for (text, cause, option, users) in [
        ("Alias,Department\nann,IT", "no column names the user", "--column=user=Alias", "ann//"),
        ("Worker,Unit\nann,IT", "line 1 may have titles", "--column=user=Worker", "ann//"),
        ("Alias,Known As\nann,Ann", "line 1 may have titles", "--column=user=Alias", "ann//"),
        ("Bo\nal@example.org", "may have titles", "--column=user=1", "bo//, al//al@example.org"),
        ("Ann,Lee", "line 1 may have titles", "--column=user=1", "ann/Lee/"),
        ("user,Standing\nann,left", "may say who is inactive", "--column=status=2", "2 Inactive"),
        (
            "Name,Home,Job\nAnn Lee,a@example.net,ann.lee@example.org",
            r#""Home", "Job" have addresses"#,
            "--column=email=Job",
            ANN,
        ),
        (
            "ann@example.org\nann@example.net",
            "2: ann is in line 1 already",
            "--rename=ann@example.net=ann2",
            "ann//ann@example.org, ann2//ann@example.net",
        ),
        (
            "Name,Email\nAnn Lee,17@example.org",
            "is no user name",
            "--column=user=Name",
            "ann.lee/Ann Lee/17@example.org",
        ),
    ] {
        let refusal = outcome(text, &[]);
        assert!(refusal.contains(cause), "{text}: {refusal}");
        assert_eq!(outcome(text, &[option]), users, "{text}");
    }
    assert!(outcome("user\nann", &["--column=email=Post"]).contains("no column \"Post\""));
    assert!(outcome("email\nal@example.org\nbo.example.org", &[]).contains("not one mail"));
    assert!(outcome("al@example.org\nLeft:\nbo@example.org", &[]).contains("2: \"Left:\" is no"));
    assert!(outcome("email\nann lee@example.org", &[]).contains("is no user name"));
}

#[test]
fn rooms_come_from_their_column_and_from_chosen_ones() {
    let text = "user;Room;Rooms;Team\nann;101;#ops, dev qa;Sales North";
    let sheet = read_with(text, &["--column=rooms=Team"]).unwrap();
    let rooms: Vec<_> = sheet.rows[0].rooms.iter().map(|room| room.as_str()).collect();
    assert_eq!(rooms, ["dev", "ops", "qa", "sales-north"]);
}

#[test]
fn an_address_logs_in_to_the_account_that_it_gave() {
    for address in ["Ann.Lee@example.org", "o'neil@example.org", "o’neil@example.org"] {
        assert_eq!(names::user_name(address).ok(), UserName::of_address(address));
    }
}

#[test]
fn columns_about_something_else_are_left_out() {
    all_give(
        ANN,
        &[
            "ann.lee@example.org,Summer27!,Ann Lee",
            "Name,Email,Username (GitHub),Account #\nAnn Lee,ann.lee@example.org,al,a7",
        ],
    );
    all_give(
        "ann//",
        &[
            "user,Status (MFA),End date (probation)\nann,Disabled,2020-01-01",
            "user,Created by\nann,bob@example.org",
        ],
    );
    all_give("alee/Lee/", &["name,surname\nalee,Lee"]);
}

#[test]
fn nobody_is_added_or_lost_on_a_hint() {
    for (text, part) in [
        ("al@example.org,active\nbo@example.org,suspended", "may say who is inactive"),
        ("user,Has left\nann,yes", "may say who is inactive"),
        ("user,Status,Standing\nann,Full-time,left", "may say who is inactive"),
        ("user,Notes\nann,\"likes tea\nbob,\n", "2: a quote is not closed"),
        ("Name,Email\nDo not add\nCy Roe,cy@example.org", "may be a heading"),
        ("user,Active\nann,✓\nbob,x", "ann//, 3: the status"),
        ("user,Status\nann,A\nbob,T", "3: the status"),
        ("user,Type\nann,Guest account", "2: the status"),
        ("user,Notes\nann,has left", "2: the status"),
        ("Cy Roe (guest) <cy@example.org>", "1 Guest"),
        ("ann,Ann\nbob,bob@example.org", "ann/Ann/"),
    ] {
        assert!(outcome(text, &[]).contains(part), "{text}: {}", outcome(text, &[]));
    }
    all_give("ann//", &["user,Notes\nann,\"likes\ntea\""]);
    assert_eq!(outcome("user,enabled\nGuest,no", &["--active=Guest"]), "2 Inactive");
    assert!(read_with("ann", &["--inactive=an"]).unwrap().notes.concat().contains("no row has"));
}

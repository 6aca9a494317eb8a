//! The exports of directories, and their statuses.

use super::*;

const ENTRA: &str =
    "userPrincipalName,displayName,surname,mail,givenName,id,userType,accountEnabled,state
    alee@example.org,Ann Lee,Lee,ann.lee@example.org,Ann,7c-1,Member,True,Ohio
    bob@example.org,Bob Ng,,,,7c-2,Member,True,
    cy_example.net#EXT#@example.org,Cy,,cy@example.net,,7c-3,Guest,True,
    dee@example.org,Dee Roe,,,,7c-4,Member,False,";

#[test]
fn each_directory_gives_its_active_person_and_skips_the_other() {
    all_give(&format!("{ANN}, 3 Inactive"), &[
        "First Name [Required],Last Name [Required],Email Address [Required],Password [Required],\
         Status [READ ONLY],Last Sign In [READ ONLY],Recovery Email,Email Usage [READ ONLY]
         Ann,Lee,ann.lee@example.org,****,Active,Never logged in,a@example.net,0.1GB
         Cy,Roe,cy@example.org,****,Suspended,,,",
        "primaryEmail,name.givenName,name.familyName,suspended
         ann.lee@example.org,Ann,Lee,False\ncy@example.org,Cy,Roe,True",
        "Block credential,DirSyncEnabled,Display name,Proxy addresses,User principal name
         False,False,Ann Lee,SMTP:al@example.org,ann.lee@example.org
         True,False,Cy Roe,,cy@example.org",
        "Anzeigename;Benutzerprinzipalname;Anmeldeinformationen blockieren
         Ann Lee;ann.lee@example.org;FALSCH\nCy Roe;cy@example.org;WAHR",
        "Enabled,GivenName,Name,ObjectClass,SamAccountName,Surname,UserPrincipalName
         True,Ann,Ann Lee,user,ann.lee,Lee,ann.lee@example.org\nFalse,,Guest,user,Guest,,",
        "givenName,sn,mail,userAccountControl\nAnn,Lee,ann.lee@example.org,512\nCy,Roe,,514",
        "User,Login,Status,Activation Date
         Ann Lee,ann.lee@example.org,ACTIVE,2026-01-05\nCy,cy@example.org,DEPROVISIONED,",
        "User Id,user.status,profile.login,profile.firstName,profile.lastName
         00u1,LOCKED_OUT,ann.lee@example.org,Ann,Lee\n00u2,SUSPENDED,cy@example.org,Cy,Roe",
        "username,email,status,billing-active,has-2fa,userid,fullname,displayname
         ann.lee,ann.lee@example.org,Primary Owner,0,0,U01,Ann Lee,annie
         cy,cy@example.org,Deactivated,0,0,U02,Cy Roe,",
        "Name,User ID,Username,Email,Account type,Deactivated date (UTC)
         Ann Lee,U01,ann.lee,ann.lee@example.org,Member,
         Cy Roe,U02,cy,cy@example.org,Guest,\"Feb 19, 2027\"",
    ]);
}

#[test]
fn templates_and_lines_above_the_titles_are_understood() {
    all_give(
        ANN,
        &[
            "login,firstName,lastName,email,displayName,nickName,secondEmail,userType
         ann.lee@corp.example,Ann,Lee,ann.lee@example.org,,annie,a@example.net,Apprentice",
            "#TYPE Selected.MicrosoftGraphUser\nDisplayName,Mail,AccountEnabled
         Ann Lee,ann.lee@example.org,",
            "Account:,Example\nMade by:,it@example.org\nName,Email\nAnn Lee,ann.lee@example.org",
        ],
    );
    for block in ["Block sign in (Yes/No)", "Estä (Kyllä/Ei)"] {
        let text = format!(
            "version:v1.0
             Name [displayName] Required,User name [userPrincipalName] *,{block} [accountEnabled]
             Example: Bob Ng,Example: bob@example.org,No
             Ann Lee,ann.lee@example.org,No\nCy Roe,cy@example.org,Yes"
        );
        all_give(&format!("{ANN}, 3 Bot, 5 Inactive"), &[&text]);
    }
}

#[test]
fn columns_and_skipped_people_are_named() {
    all_give(&format!("{ANN}, bob/Bob Ng/bob@example.org, 4 Guest, 5 Inactive"), &[ENTRA]);
    let sheet = read_with(ENTRA, &[]).unwrap();
    let notes = sheet.notes.join("\n");
    for part in [
        r#"user = "mail" or "userPrincipalName"; full name = "displayName"; email = "mail""#,
        r#"line 5 is skipped: dee@example.org is inactive ("accountEnabled" is "False")"#,
    ] {
        assert!(notes.contains(part), "{notes}");
    }
    let names: Vec<_> = sheet.skipped.into_iter().map(|row| row.name).collect();
    assert_eq!(names, [None, UserName::exact("dee").ok()]);
    let chosen = outcome(ENTRA, &["--column=user=userprincipalname", "--inactive=bob"]);
    assert_eq!(chosen, "alee/Ann Lee/ann.lee@example.org, 3 Inactive, 4 Guest, 5 Inactive");
    assert!(outcome(ENTRA, &["--active=guest"]).contains("cy/Cy/cy@example.net"));
}

#[test]
fn every_status_has_its_meaning() {
    for (title, values, reason) in [
        ("Status", "PROVISIONED|RECOVERY|PASSWORD_EXPIRED|Pending user action|Admin|ja|✓|", None),
        ("Status", "Archived|Inactive|Désactivé|FALSE|0|left 2026-03", Some(SkipReason::Inactive)),
        ("Status", "STAGED", Some(SkipReason::Pending)),
        ("Status", "Single-Channel Guest|Multi-Channel Guest", Some(SkipReason::Guest)),
        ("Account type", "Bot|Service|SharedMailbox", Some(SkipReason::Bot)),
        ("is_bot", "true|1", Some(SkipReason::Bot)),
        ("Role", "Service|Guest relations|User", None),
        ("MFA status", "Disabled", None),
        ("Last day", "2027-03-15|1.4.2027|May 2028|0000-00-00|n/a", None),
        ("Last day", "2027-03-14T08:00|1/2/2027|3 Mar 2027", Some(SkipReason::Inactive)),
    ] {
        for value in values.split('|') {
            let expected = reason.map_or("ann//".to_owned(), |reason| format!("2 {reason:?}"));
            all_give(&expected, &[&format!("user,{title}\nann,{value}")]);
        }
    }
}

#[test]
fn an_unclear_status_needs_an_option() {
    for (title, clear, value) in [
        ("Status", "Active", "Dormant"),
        ("Active", "x", ""),
        ("Last day", "", "2/4/2027"),
        ("Notes", "likes tea", "left in May"),
    ] {
        let text = format!("user,{title}\nann,{clear}\nbob,{value}");
        assert!(outcome(&text, &[]).starts_with(&format!("ann//, 3: the status {value:?}")));
        assert_eq!(outcome(&text, &["--inactive", value]), "ann//, 3 Inactive");
        assert_eq!(outcome(&text, &["--active", value]), "ann//, bob//");
        assert_eq!(outcome(&text, &["--column", &format!("ignore={title}")]), "ann//, bob//");
    }
}

#[test]
fn an_inactive_namesake_does_not_stand_for_the_active_person() {
    let sheet = read_with("email,active\nann@example.net,no\nann@example.org,yes", &[]).unwrap();
    assert_eq!((sheet.rows.len(), sheet.skipped.len()), (1, 1));
}

#[test]
fn unlicensed_accounts_are_pointed_out() {
    let text = "User principal name,Licenses\nal@example.org,E3\ninfo@example.org,Unlicensed";
    assert!(read_with(text, &[]).unwrap().notes.concat().contains("may be shared mailboxes"));
    let options = ["--column=type=Licenses", "--inactive=Unlicensed"];
    assert_eq!(outcome(text, &options), "al//al@example.org, 3 Inactive");
}

#[test]
fn a_hash_is_no_password() {
    let text = "user,Password [Required],Password Hash Function [UPLOAD ONLY]\nann,5f4dcc3b,MD5";
    assert_eq!(read_with(text, &[]).unwrap().rows[0].password, Password::Placeholder);
}

#[test]
fn an_export_that_ends_within_a_row_is_cut() {
    for (end, is_cut) in [("bo", true), ("bob,\"Bob", true), ("bob\n", false), ("bob,", false)] {
        let text = format!("user,name\nann,\"Ann Lee\"\n{end}");
        assert_eq!(read_with(text, &[]).unwrap().is_cut, is_cut, "{end}");
    }
}

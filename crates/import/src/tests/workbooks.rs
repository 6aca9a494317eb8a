//! The workbooks in `tests/lists`.

use super::*;

fn file(name: &str) -> Vec<u8> {
    std::fs::read(format!("{}/../../tests/lists/{name}", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

#[test]
fn the_only_visible_list_is_read_unless_another_is_chosen() {
    let staff = outcome(file("staff.xlsx"), &[]);
    assert!(staff.starts_with(ANN), "{staff}");
    assert!(staff.ends_with("54 Inactive, 55 Inactive, 56 Guest, 57 Bot"), "{staff}");
    assert_eq!(staff.matches('@').count(), 50);
    assert_eq!(outcome(file("staff.xlsx"), &["--sheet=old"]), "old//old@example.org");
    for options in [&[][..], &["--sheet=East"]] {
        let refusal = outcome(file("two-lists.xlsx"), options);
        assert!(refusal.ends_with(r#"one of "North", "South" with --sheet"#), "{refusal}");
    }
}

#[test]
fn numbers_booleans_and_dates_are_read() {
    let bytes = file("two-lists.xlsx");
    assert_eq!(outcome(&bytes, &["--sheet=North"]), "ann//, 3 Inactive, 4 Inactive");
    let sheet = read_with(bytes, &["--sheet=North"]).unwrap();
    assert_eq!(sheet.rows[0].password.given(), Some("940173"));
}

#[test]
fn other_formats_are_read() {
    for name in ["plain.xls", "plain.ods"] {
        assert_eq!(outcome(file(name), &[]), "ann/Ann Müller/, zoe/Zoë Lefèvre/", "{name}");
    }
}

#[test]
fn unusable_workbooks_are_refused_with_the_cause() {
    assert_eq!(read_with(file("encrypted.xlsx"), &[]).err(), Some(Unreadable::Encrypted));
    assert_eq!(read_with(file("wide.xlsx"), &[]).err(), Some(Unreadable::TooLarge));
    for bytes in ["staff.xlsx", "plain.xls", "plain.ods"].map(file) {
        assert_eq!(read_with(&bytes[..bytes.len() / 2], &[]).err(), Some(Unreadable::Damaged));
    }
}

#[test]
fn a_wrong_checksum_of_a_sheet_is_noticed() {
    let mut bytes = file("staff.xlsx");
    let name = b"xl/worksheets/sheet2.xml";
    // In the archive's directory, the checksum is 30 bytes before the name.
    let position = bytes.windows(name.len()).rposition(|window| window == name).unwrap() - 30;
    bytes[position] ^= 1;
    assert_eq!(read_with(bytes, &[]).err(), Some(Unreadable::Damaged));
}

#[test]
fn an_ods_file_has_typed_cells_comments_and_hidden_sheets() {
    let bytes = file("typed.ods");
    assert_eq!(outcome(&bytes, &[]), "ann/Ann O'Néil/, 5 Inactive, 6 Inactive");
    assert_eq!(read_with(&bytes, &[]).unwrap().rows[0].password.given(), Some("940173"));
    assert_eq!(outcome(&bytes, &["--sheet=old"]), "old//");
    assert!(outcome(&bytes, &["--sheet=new"]).contains(r#""Old", "Staff""#));
}

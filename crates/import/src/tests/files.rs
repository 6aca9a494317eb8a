//! The same two people in many files, and files that must be refused.

use super::*;
use encoding_rs::{Encoding, MACINTOSH, WINDOWS_1251, WINDOWS_1252};
use rand::seq::IndexedRandom;
use rustchat_chat::name::{NameError, UserName};
use rustchat_chat::scripts::seeds;

const PLAIN: &str = "user,full name\nann,Ann Müller\nzoe,Zoë Lefèvre\n";
const BOTH: [&str; 2] = ["ann Ann Müller", "zoe Zoë Lefèvre"];

fn people(bytes: &[u8], encoding: Option<&'static Encoding>) -> Vec<String> {
    let sheet = read(bytes, &SheetArgs { encoding, ..SheetArgs::default() }, TODAY).unwrap();
    assert_eq!(sheet.problems, [], "{}", String::from_utf8_lossy(bytes));
    sheet.rows.iter().map(|row| format!("{} {}", row.name, row.full_name)).collect()
}

#[test]
fn separators_titles_and_empty_rows_do_not_matter() {
    for text in [
        PLAIN,
        "ann,Ann Müller\nzoe,Zoë Lefèvre",
        "USER;Full Name\r\nAnn;Ann Müller\r\n;\r\n\r\nZOE;Zoë Lefèvre\r\n;\r\n",
        "sep=;\rUser name;Name\rann;Ann Müller\rzoe;Zoë Lefèvre\r",
        "Staff, March 2027\t\t\n\t\t\nLogin\tTeam\tName\nann\tops\tAnn Müller\nzoe\t\tZoë Lefèvre",
        "Staff,\nuser,full_name\nann,Ann Müller\nzoe,Zoë Lefèvre\n",
        "Our team;;\nann;Ann Müller;\nzoe;Zoë Lefèvre;\n",
        "\"user\",\"name\"\n\"ann\", \"Ann Müller\"\n \u{a0}@zoe ,Zoë\u{a0}Lefèvre\n",
        ",Name,E-Mail\n,Ann Müller,Ann@example.org\n,Zoë Lefèvre,zoe@example.org\n",
        "Vorname|Name|Benutzer\nAnn|Müller|ann\nZoë|Lefèvre|zoe\n",
        "ann@example.org,Ann Müller\nzoe@example.org,Zoë Lefèvre\n",
    ] {
        assert_eq!(people(text.as_bytes(), None), BOTH, "{text:?}");
    }
    assert_eq!(people(b"user1\nnick\n", None), ["user1 ", "nick "]);
    assert_eq!(people(b"ann;Lee, Ann\nzoe;Ng, Zoe", None), ["ann Lee, Ann", "zoe Ng, Zoe"]);
}

#[test]
fn encodings_are_detected_or_named() {
    let units = || PLAIN.encode_utf16();
    for bytes in [
        format!("\u{feff}{PLAIN}").into_bytes(),
        [0xfeff].into_iter().chain(units()).flat_map(u16::to_le_bytes).collect(),
        units().flat_map(u16::to_le_bytes).collect(),
        units().flat_map(u16::to_be_bytes).collect(),
        WINDOWS_1252.encode(PLAIN).0.into_owned(),
    ] {
        assert_eq!(people(&bytes, None), BOTH);
    }
    assert_eq!(people(&MACINTOSH.encode(PLAIN).0, Some(MACINTOSH)), BOTH);
    let russian = WINDOWS_1251.encode("ivan;Иван Петров\nolga;Ольга Смирнова").0;
    assert_eq!(people(&russian, None), ["ivan Иван Петров", "olga Ольга Смирнова"]);
}

#[test]
fn each_bad_row_is_named_by_its_line() {
    let text = "user;name;password\r\nann;;x\r\n\r\nAnn\r\n;Bob\r\njo sé\r\nall\r\nzoe;a;b;c\r\n\
                user;name\r\nmax;\"Max\r\nlea;Lea\r\n";
    let name = |text| UserName::exact(text).unwrap();
    let expected = [
        (4, Problem::Twice(name("ann"), 2)),
        (5, Problem::NoName),
        (6, Problem::Name("jo sé".to_owned(), NameError::Character(' '))),
        (7, Problem::Reserved(name("all"))),
        (8, Problem::Cells),
        (9, Problem::Titles),
        (10, Problem::Quote),
    ];
    assert_eq!(read_with(text, &[]).unwrap().problems, expected);
}

#[test]
fn no_row_of_a_list_of_names_is_taken_for_a_heading() {
    for (text, line) in [("Ann Lee\nbob\n", 1), ("staff\nuser\nann\n", 2)] {
        let problems = read_with(text, &[]).unwrap().problems;
        assert_eq!(problems.iter().map(|(line, _)| *line).collect::<Vec<_>>(), [line], "{text}");
    }
}

#[test]
fn other_files_are_refused() {
    for (bytes, why) in [
        (&b"PK\x03\x04sheet"[..], Unreadable::Damaged),
        (b"{\"users\": []}", Unreadable::Document),
        (b"", Unreadable::Empty),
        (b"user,name\n,\n", Unreadable::Empty),
        (b"\x7fELF\0\0\0\0", Unreadable::Encoding(UTF_8)),
    ] {
        assert_eq!(read_with(bytes, &[]).err(), Some(why));
    }
}

fn password(cell: &str) -> Password {
    let text = format!("user,password\nann,\"{cell}\"\n");
    read_with(text, &[]).unwrap().rows.remove(0).password
}

#[test]
fn a_placeholder_is_no_password() {
    for cells in [
        "****|*| ******** |'****|••••••|â€¢â€¢â€¢|●●●|-|—|...|???|####|x|Xxxx-xxxx|0|hu****r2",
        "N/A|n.a.|NULL|\\N|None|TBD|not set|No change|CHANGE_ME|Password|same as before|SSO",
        "FALSE|REDACTED|**hidden**|unverändert|k. A.|inchangé|sin cambios",
        "<wachtwoord>|[скрыто]|(on paper)|{{ pin }}|${PIN}|%PIN%|#N/A|#REF!|#NAME?|#DIV/0!",
        "$2y$10$abcdefgh|{SSHA}c2FsdA==|$argon2id$v=19$m=19456",
    ] {
        for cell in cells.split('|') {
            assert_eq!(password(cell), Password::Placeholder, "{cell}");
        }
    }
}

#[test]
fn a_password_is_taken_as_it_is() {
    for cell in "his secret|Welcome2027!|(x7$Kq9)|*k3*Zp*|'=8fLw2|none shall pass|940173".split('|')
    {
        assert_eq!(password(cell).given(), Some(cell));
    }
}

#[test]
fn only_cells_that_a_spreadsheet_would_interpret_are_escaped() {
    for text in "=A1|+1 555|-Bo-|@home|＝A1| =A1|\"=A1|'=A1|007|1e5|3/4|jan2|TRUE".split('|') {
        assert_eq!(cell::escape(text), format!("'{text}"));
    }
    assert_eq!(cell::escape("Ann;=A1\n@b"), "Ann;'=A1\n'@b");
    for same in ["", "Ann-Kay Lee", "'t Hooft", "May", "e2", "user1", "1+a@example.org"] {
        assert_eq!(cell::escape(same), same);
        assert_eq!(cell::unescape(same), same);
    }
}

#[test]
fn an_escaped_cell_is_read_as_its_text() {
    let pieces = ["'", "'", "=", "-", ";", ",", "1", "e", "may", "true", "Zoë"];
    seeds(500, |rng| {
        let text: String = pieces.sample(rng, 4).copied().collect();
        let file = format!("user,full_name\n'jan2,\"{}\"\n", cell::escape(&text));
        assert_eq!(people(file.as_bytes(), None), [format!("jan2 {text}")]);
    });
}

#[test]
fn a_cell_that_is_too_long_is_never_read_in_part() {
    let recipients: String = (0..9_000).map(|number| format!("p{number}@example.org ")).collect();
    assert_eq!(read_with(recipients, &[]).err(), Some(Unreadable::LongCell(1)));
    let unclosed = format!("user,full name\nann,\"Ann\n{}", "bob,Bob\n".repeat(20_000));
    assert_eq!(read_with(unclosed, &[]).err(), Some(Unreadable::LongCell(2)));
}

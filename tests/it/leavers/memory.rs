//! `user import` reads or rejects every list within a gibibyte of memory.

use crate::harness::{Cluster, PROGRAM, program_at, texts};
use crate::support::project;
use std::fs;
use std::io::Write;
use std::path::Path;

const TOO_LARGE: &str = "too many rows, columns or cells";
const DAMAGED: &str = "it is damaged";
const STRAY: &str = "the row has more cells than there are columns";

/// Checks the exit code and the messages of a dry run under the memory limit.
#[track_caller]
fn import_ends(cluster: &Cluster, file: &Path, code: i32, message: &str) {
    let script = r#"ulimit -v 1048576 && exec "$0" user import --dry-run "$1""#;
    let mut command = program_at(Path::new("/bin/sh"), cluster.home());
    command.args(["-c", script, PROGRAM]).arg(file).env("RUSTCHAT_NODES", cluster.conf());
    let output = command.output().unwrap();
    let (_, error) = texts(&output);
    assert!(output.status.code() == Some(code) && error.contains(message), "{file:?}: {error}");
}

#[test]
#[ignore = "slow: tests/all"]
fn small_files_that_expand_are_rejected_within_a_gibibyte() {
    let cluster = Cluster::start(1);
    cluster.newest_format();
    let fixture = |name: &str| project().join("tests/lists").join(name);
    let written = |name: &str, part: &str| {
        let file = cluster.home().join(name);
        fs::write(&file, part.repeat((14 << 20) / part.len())).unwrap();
        file
    };
    for (file, cause) in [
        (fixture("far.ods"), STRAY),
        (fixture("far.xlsx"), STRAY),
        (fixture("far.xls"), TOO_LARGE),
        (fixture("repeated.ods"), TOO_LARGE),
        (fixture("repeated.xls"), TOO_LARGE),
        (written("short.csv", "a\n"), TOO_LARGE),
        (written("wide.csv", "a,"), TOO_LARGE),
    ] {
        import_ends(&cluster, &file, super::DATA, cause);
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn crafted_xls_files_are_read_or_rejected_within_a_gibibyte() {
    let cluster = Cluster::start(1);
    cluster.newest_format();
    let check = |name: &str, stream: Vec<u8>, code: i32, message: &str| {
        let file = cluster.home().join(name);
        let mut compound = cfb::create(&file).unwrap();
        compound.create_stream("Workbook").unwrap().write_all(&stream).unwrap();
        import_ends(&cluster, &file, code, message);
    };
    let is_read = "ann is ready to be added";

    // 2,000 cells share a formula that repeats a name of 255 characters 10,000 times: 5 GB.
    let name = record(0x0018, &[&[0, 0, 0, 255], &[0; 11], &[b'n'; 255]]);
    let tokens = [&NAME_TOKEN[..], &[&NAME_TOKEN[..], &[PLUS]].concat().repeat(9_999)].concat();
    let length = u16::try_from(tokens.len()).unwrap().to_le_bytes();
    let shared = record(0x04bc, &[&[0, 0, 255, 255, 0, 0, 0, 0], &length, &tokens]);
    let cells = [formula_cell().repeat(2_000), shared].concat();
    check("formulas.xls", workbook(&name, 1, &cells), 0, is_read);

    // This record claims 1,000 merged ranges, but has none.
    let merged = record(0x00e5, &[&1_000_u16.to_le_bytes()]);
    check("merged.xls", workbook(&[], 1, &[formula_cell(), merged].concat()), 0, is_read);

    // Each formula's result claims 65,535 characters.
    let cells = record(0x0207, &[&[255, 255, 0]]).repeat(30_000);
    check("results.xls", workbook(&[], 1, &cells), super::DATA, TOO_LARGE);

    // 100 sheets have the same 1,000 cells, each with a shared text of 20,000 characters.
    let texts = shared_text(20_000);
    let cells: Vec<_> = (0..1_000).flat_map(|row| shared_text_cell(row, 0)).collect();
    check("sheets.xls", workbook(&texts, 100, &cells), super::DATA, TOO_LARGE);
    check("overlap.xls", workbook(&[], 2, &formula_cell().repeat(10)), super::DATA, DAMAGED);

    // The most text that calamine gets, in the largest rectangle of cells. With the empty cells
    // before it, the text is just too much for the import.
    let mut cells: Vec<_> = (0..2_200).flat_map(|row| shared_text_cell(row, 63)).collect();
    cells.extend(shared_text_cell(u16::MAX, 0));
    check("largest.xls", workbook(&texts, 1, &cells), super::DATA, TOO_LARGE);
}

/// The tokens of a formula for the first defined name and for an addition.
const NAME_TOKEN: [u8; 5] = [0x23, 1, 0, 0, 0];
const PLUS: u8 = 0x03;

/// A record of an .xls file, see [MS-XLS] 2.3.
fn record(kind: u16, fields: &[&[u8]]) -> Vec<u8> {
    let data = fields.concat();
    let length = u16::try_from(data.len()).unwrap();
    [&kind.to_le_bytes()[..], &length.to_le_bytes(), &data].concat()
}

/// A workbook stream whose sheets all point to the same cells.
fn workbook(globals: &[u8], sheets: u8, cells: &[u8]) -> Vec<u8> {
    let begin = record(0x0809, &[&[0, 6, 0, 0]]);
    let end = record(0x000a, &[]);
    let head = |offset: u32| {
        let sheet = |name: u8| record(0x0085, &[&offset.to_le_bytes(), &[0, 0, 1, 0, name]]);
        let sheets: Vec<_> = (b'A'..).take(sheets.into()).flat_map(sheet).collect();
        [&begin[..], globals, &sheets, &end].concat()
    };
    let offset = u32::try_from(head(0).len()).unwrap();
    [&head(offset)[..], &begin, cells, &end].concat()
}

/// The cell A1, with a shared formula whose saved result is `ann`.
fn formula_cell() -> Vec<u8> {
    let result_is_text = [0, 0, 0, 0, 0, 0, 255, 255];
    let refers_to_shared_formula = [5, 0, 1, 0, 0, 0, 0];
    let formula = record(0x0006, &[&[0; 6], &result_is_text, &[0; 6], &refers_to_shared_formula]);
    [formula, record(0x0207, &[&[3, 0, 0], b"ann"])].concat()
}

/// A table with one text, whose characters take three bytes each in UTF-8.
fn shared_text(characters: u16) -> Vec<u8> {
    let text = 0x4e00_u16.to_le_bytes().repeat(characters.into());
    record(0x00fc, &[&[0; 8], &characters.to_le_bytes(), &[1], &text])
}

fn shared_text_cell(row: u16, column: u16) -> Vec<u8> {
    record(0x00fd, &[&row.to_le_bytes(), &column.to_le_bytes(), &[0; 6]])
}

//! Logs that version 0.2.0 has applied give the same rows today. Otherwise servers of both versions
//! would diverge in one cluster, and so would a server that replays its log after an upgrade.
//!
//! The file has random logs from that version's `chat::scripts::log`. Each begins with `log SEED`.
//! Every other line is an entry: its time, the first bytes of that version's hash after it, and its
//! commands, in hexadecimal.

use flate2::read::GzDecoder;
use rustchat_chat::ids::LogIndex;
use rustchat_chat::state::State;
use rustchat_wire::log::decode_command;
use rustchat_wire::stored::{next_hash, rows};

fn bytes(hex: &str) -> Vec<u8> {
    let byte = |at: usize| u8::from_str_radix(&hex[at..at + 2], 16).unwrap();
    (0..hex.len()).step_by(2).map(byte).collect()
}

#[test]
fn logs_of_format_5_give_unchanged_rows() {
    let file = GzDecoder::new(&include_bytes!("0.2.0.txt.gz")[..]);
    let text = std::io::read_to_string(file).unwrap();
    let mut entries = 0;
    for log in text.split("log ").skip(1) {
        let mut lines = log.lines();
        let seed = lines.next().unwrap();
        let mut state = State::default();
        let mut hash = [0; 32];
        for (index, line) in (1..).zip(lines) {
            let mut words = line.split(' ');
            let at_ms = words.next().unwrap().parse().unwrap();
            let expected = bytes(words.next().unwrap());
            let commands: Vec<_> =
                words.map(|command| decode_command(bytes(command).into()).unwrap()).collect();
            let writes = state.apply(at_ms, &commands).writes;
            let written: Vec<_> =
                writes.iter().flat_map(|write| rows(LogIndex(index), write)).collect();
            hash = next_hash(&hash, &written);
            assert!(hash.starts_with(&expected), "log {seed}, entry {index}: {commands:?}");
            entries += 1;
        }
    }
    assert_eq!(entries, 2000);
}

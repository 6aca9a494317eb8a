//! The state records whether a cluster was upgraded directly from 0.3.0.

use super::{founded, loaded};
use crate::command::Command;
use crate::ids::Format;
use crate::state::State;

#[test]
fn a_cluster_is_from_0_3_if_it_had_format_6_and_never_7() {
    let cases: [(&[u32], bool); 8] = [
        (&[8], false),
        (&[5, 8], false),
        (&[6], true),
        (&[6, 7], false),
        (&[6, 7, 8], false),
        (&[5, 6, 8], true),
        (&[6, 8, 8], true),
        (&[6, 8, 9], true),
    ];
    for (formats, expected) in cases {
        let mut state = State::default();
        state.apply(0, &founded().1);
        for &format in formats {
            state.apply(0, &[Command::SetFormat(Format(format))]);
            // Older servers do not know the field, so their rows would differ.
            assert!(format >= 8 || !state.meta().upgraded_from_0_3, "{formats:?}");
        }
        assert_eq!(loaded(state.rows()).is_from_0_3(), expected, "{formats:?}");
    }
}

#[test]
fn backup_recipients_are_stored_only_from_format_8_on() {
    let keys = vec!["age1key".to_owned()];
    for (format, expected) in [(7, &[][..]), (8, &keys)] {
        let mut state = State::default();
        state.apply(0, &founded().1);
        let set = Command::SetBackupRecipients(keys.clone());
        state.apply(0, &[Command::SetFormat(Format(format)), set]);
        assert_eq!(loaded(state.rows()).meta().backup_recipients, expected);
    }
}

#[test]
fn the_newest_backup_copiers_are_stored_only_from_format_8_on() {
    let set = |id, is_on| Command::SetBackupCopying { node_id: crate::ids::NodeId(id), is_on };
    for (format, expected) in [(7, &[][..]), (8, &[4, 6, 7, 8, 9, 10, 11, 3])] {
        let mut state = State::default();
        state.apply(0, &founded().1);
        state.apply(0, &[Command::SetFormat(Format(format))]);
        state.apply(0, &Vec::from_iter((1..=11).map(|id| set(id, true))));
        state.apply(0, &[set(3, true), set(5, false)]);
        let copiers = loaded(state.rows()).meta().backup_copiers.clone();
        assert_eq!(Vec::from_iter(copiers.iter().map(|id| id.0)), expected);
    }
}

//! Replay positions and connections of IRC devices.

use super::founded;
use crate::command::{AccountCommand, Command};
use crate::feature::Feature;
use crate::ids::{ConversationId, Format, LogIndex, Seq};
use crate::scripts::device;
use crate::state::State;
use crate::users::irc::{REPLAY_GAPS, ReplayGap};

const GAP: ReplayGap = ReplayGap { conversation: ConversationId(1), first: Seq(7) };

fn in_format(format: Format) -> State {
    let mut state = State::default();
    state.apply(0, &[founded().1, vec![Command::SetFormat(format)]].concat());
    state
}

/// The position and the number of gaps afterwards.
fn replay(state: &mut State, index: u64, gaps: usize) -> (u64, usize) {
    let index = LogIndex(index);
    let command = match gaps {
        0 => AccountCommand::Replayed(vec![(device(1), index)]),
        _ => AccountCommand::ReplayedExcept { device: device(1), index, gaps: vec![GAP; gaps] },
    };
    state.apply(0, &[Command::Account(command)]);
    let row = &state.device(device(1)).unwrap().row;
    (row.replayed.0, row.irc.gaps.len())
}

#[test]
fn a_position_moves_only_together_with_its_gaps() {
    let mut state = in_format(Feature::IrcState.since());
    assert_eq!(replay(&mut state, 5, 1), (5, 1));
    assert_eq!(replay(&mut state, 4, 0), (5, 1));
    assert_eq!(replay(&mut state, 6, REPLAY_GAPS + 1), (5, 1));
    assert_eq!(replay(&mut state, 6, 0), (6, 0));
    assert_eq!(replay(&mut in_format(Format(5)), 5, 1), (0, 0));
}

#[test]
fn only_the_end_of_the_last_connection_frees_a_device() {
    for (format, age, is_freed) in [
        (Feature::IrcState.since(), 0, true),
        (Feature::IrcState.since(), 1, false),
        (Format(5), 0, false),
    ] {
        let mut state = in_format(format);
        let epoch = state.device(device(1)).unwrap().row.epoch - age;
        let command = AccountCommand::Disconnected { device: device(1), epoch };
        state.apply(0, &[Command::Account(command)]);
        assert_eq!(state.may_be_connected(device(1)), !is_freed);
    }
}

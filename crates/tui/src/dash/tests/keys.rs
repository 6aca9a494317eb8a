//! Every key in the help has an effect, and changes need a confirmation.

use super::*;
use crate::dash::admin::{ClusterAction, Dialog, consequence};
use crate::dash::effect::Play;
use crate::dash::keys::{KEYS, KeyCondition};
use crate::dash::model::Replay;
use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

fn press(model: &mut Dashboard, name: &str) -> Vec<DashEffect> {
    let code = match name {
        "Enter" => KeyCode::Enter,
        "Esc" => KeyCode::Esc,
        "Tab" => KeyCode::Tab,
        "Space" => KeyCode::Char(' '),
        "←" => KeyCode::Left,
        "→" => KeyCode::Right,
        name => KeyCode::Char(name.chars().next().unwrap()),
    };
    update(model, DashMsg::Key(KeyEvent::new(code, KeyModifiers::NONE)))
}

pub(super) fn type_in(model: &mut Dashboard, text: &str) -> Vec<DashEffect> {
    text.chars().flat_map(|c| press(model, &c.to_string())).collect()
}

/// A dashboard on which every key has an effect.
fn busy() -> Dashboard {
    let mut model = electing();
    model.admin = true;
    model.replay = Some(Replay { at: 3, of: 9, paused: false });
    model.settings.filter = "n".into();
    model.settings.table.wide = true;
    model.settings.table.shift = 8;
    model.settings.view = crate::dash::settings::View::Sessions;
    type_in(&mut model, "j");
    model
}

#[test]
fn every_key_in_the_help_does_something_that_is_seen() {
    let mut model = busy();
    press(&mut model, "?");
    let help = screen(&model, 120, 40);
    for (keys, what, when) in KEYS {
        assert_eq!(help.contains(what), when != KeyCondition::Sharded, "{what:?} in\n{help}");
        for key in keys {
            let mut model = busy();
            // Start from a state that this key changes.
            match *key {
                "3" | "4" | "1" | "2" => {}
                "5" => drop(press(&mut model, "1")),
                "M" => {
                    tell(&mut model, status(2, "learner", 42, None));
                }
                "Tab" | "g" | "k" | "G" | "j" | "s" | "!" | "Enter" | "w" | "h" | "l" | "+"
                | "-" => {
                    model.settings.view = crate::dash::settings::View::Nodes;
                }
                _ => {}
            }
            if *key == "!" {
                // One node has no problems.
                let mut healthy = status(3, "follower", 42, Some(2));
                healthy.links = vec![NodeId(1), NodeId(2)];
                tell(&mut model, healthy);
            }
            let before = model.settings.clone();
            let seen = screen(&model, 120, 40);
            let effects = press(&mut model, key);
            let shown = screen(&model, 120, 40) != seen;
            assert!(
                !effects.is_empty()
                    || (model.settings != before || model.frozen.is_some()) && shown,
                "{key}"
            );
        }
    }
}

#[test]
fn only_useful_keys_are_in_the_help() {
    let mut model = healthy();
    press(&mut model, "?");
    let help = screen(&model, 80, 24);
    assert!(
        help.contains("this help") && !help.contains("promote") && !help.contains("one step back")
    );
}

#[test]
fn keys_that_quit_and_keys_that_do_not() {
    assert_eq!(press(&mut healthy(), "q"), [DashEffect::Quit]);
    for c in ['c', 'd'] {
        let key = KeyEvent::new(KeyCode::Char(c), KeyModifiers::CONTROL);
        assert_eq!(update(&mut healthy(), DashMsg::Key(key)), [DashEffect::Quit]);
    }
    let mut model = healthy();
    assert_eq!(press(&mut model, "Esc"), []);
    press(&mut model, "/");
    assert_eq!(press(&mut model, "q"), [], "it is part of the filter");
    assert_eq!(model.settings.filter, "q");
}

#[test]
fn the_filter_is_for_nodes_and_for_the_timeline() {
    let mut model = electing();
    type_in(&mut model, "/slow");
    press(&mut model, "Enter");
    let text = screen(&model, 80, 24);
    let rows = text.lines().filter(|l| l.contains("FOLLOWER") || l.contains("UNREACHABLE")).count();
    assert_eq!(rows, 1, "{text}");
    press(&mut model, "Esc");
    type_in(&mut model, "2/n1 t41");
    let text = screen(&model, 80, 24);
    assert!(text.contains("server 1 asked for votes") && !text.contains("lost the"), "{text}");
}

#[test]
fn a_frozen_screen_ignores_new_answers() {
    let mut model = healthy();
    press(&mut model, "f");
    let before = row(&model, 2);
    update(&mut model, DashMsg::Now(NOW + 3000));
    tell(&mut model, status(2, "candidate", 50, None));
    assert_eq!(row(&model, 2), before);
    assert!(screen(&model, 80, 24).contains("FROZEN 3.0s"));
    press(&mut model, "f");
    assert!(row(&model, 2).contains("CANDIDATE"));
}

#[test]
fn a_change_is_refused_without_admin() {
    let mut model = healthy();
    for key in ["T", "D", "M", "X"] {
        assert_eq!(press(&mut model, key), []);
        assert!(model.settings.dialog.is_none());
        assert!(screen(&model, 80, 24).contains("start dash with --admin"), "{key}");
    }
}

#[test]
fn a_change_shows_the_quorum_and_needs_the_name_typed() {
    let mut model = healthy();
    model.admin = true;
    type_in(&mut model, "jX");
    let text = screen(&model, 80, 24);
    assert!(text.contains("Remove n2 from the cluster permanently"), "{text}");
    assert!(text.contains("Quorum now:  2 of 3 needed, 3 live, can lose 1"), "{text}");
    assert!(text.contains("Quorum then: 2 of 2 needed, 2 live, can lose 0"), "{text}");
    assert_eq!(press(&mut model, "Enter"), [], "nothing is typed");
    type_in(&mut model, "n1");
    assert_eq!(press(&mut model, "Enter"), [], "another name");
    update(&mut model, DashMsg::Key(KeyEvent::new(KeyCode::Backspace, KeyModifiers::NONE)));
    type_in(&mut model, "2");
    assert_eq!(press(&mut model, "Enter"), [DashEffect::Act(ClusterAction::Remove(NodeId(2)))]);
    update(&mut model, DashMsg::Notice(Err("it would lose the quorum".into())));
    assert!(screen(&model, 80, 24).contains("it would lose the quorum"));
    type_in(&mut model, "T");
    press(&mut model, "Esc");
    assert_eq!(model.settings.dialog, None);
}

#[test]
fn the_quorum_after_a_change() {
    let mut model = healthy();
    fail(&mut model, 3, FailureCause::Refused);
    let then = |action| {
        let lines = consequence(&model.state, action).into_iter().map(|(text, _)| text);
        lines.collect::<Vec<_>>().join(" ")
    };
    let lost = then(ClusterAction::Remove(NodeId(2)));
    assert!(lost.contains("then: 2 of 2 needed, 1 live, NO QUORUM"), "{lost}");
    assert!(
        then(ClusterAction::Remove(NodeId(3))).contains("then: 2 of 2 needed, 2 live, can lose 0")
    );
    assert!(then(ClusterAction::Remove(NodeId(3))).contains("n3 does not answer"));
    assert!(
        then(ClusterAction::Drain(NodeId(2))).contains("then: 2 of 3 needed, 2 live, can lose 0")
    );
    assert!(then(ClusterAction::Promote(NodeId(2))).contains("then: 3 of 4 needed"));
}

#[test]
fn a_drained_node_offers_undrain_and_the_leader_no_transfer() {
    let mut model = healthy();
    model.admin = true;
    type_in(&mut model, "T");
    assert!(screen(&model, 80, 24).contains("it is the leader already"));
    let mut drained = at(60, 2, "follower", 41);
    drained.draining = true;
    tell(&mut model, drained);
    type_in(&mut model, "jD");
    assert_eq!(model.settings.dialog, Some(Dialog::new(ClusterAction::Undrain(NodeId(2)))));
}

#[test]
fn the_recording_is_played_by_keys() {
    let mut model = busy();
    for (key, play) in [("Space", Play::Toggle), ("←", Play::Back), ("→", Play::Forward)] {
        assert_eq!(press(&mut model, key), [DashEffect::Play(play)]);
    }
}

#[test]
fn views_details_and_every_event() {
    let mut model = electing();
    let shows = |model: &Dashboard, parts: &[&str]| {
        let text = screen(model, 120, 40);
        for part in parts {
            assert!(text.contains(part), "{part:?} is not in\n{text}");
        }
    };
    press(&mut model, "Enter");
    shows(
        &model,
        &["DETAILS OF n1", "conn_refused: Connection refused", "n2, 2.0s ago", "raft id 1"],
    );
    shows(&model, &["leader        this server, a majority answered 0.0s ago\n"]);
    type_in(&mut model, "j");
    shows(&model, &["DETAILS OF n2", "peer n1", "NOT connected, seen 2.0s ago", "no_leader"]);
    type_in(&mut model, "2");
    shows(&model, &["server 3 lost the leader: the connection to server 1 broke"]);
    press(&mut model, "Enter");
    shows(&model, &["got a pre-vote from server 3 in 3ms", "asked server 3 for a vote"]);
    type_in(&mut model, "3");
    shows(&model, &["CONNECTIONS", "X 2.0s", "0.4ms", "dash"]);
    type_in(&mut model, "4");
    shows(&model, &["No other cluster found"]);
    type_in(&mut model, "5");
    shows(&model, &["SESSIONS", "ACCEPTED", "all", "425"]);
}

#[test]
fn a_cut_that_goes_one_way_is_named() {
    let mut model = healthy();
    let mut deaf = at(60, 3, "follower", 41);
    deaf.peers[0].live = false;
    deaf.peers[0].heard_ms = Some(6000);
    tell(&mut model, deaf);
    type_in(&mut model, "3");
    let text = screen(&model, 80, 24);
    assert!(text.contains("n1 receives from n3, but not n3 from n1: one-way cut"), "{text}");
    assert!(text.contains("X 6.0s"), "{text}");
}

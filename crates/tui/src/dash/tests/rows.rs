//! The rows of the table: short-lived roles, old answers, and which nodes are listed.

use super::*;
use crate::dash::cluster::TRANSIENT_ROLE_MS;
use crate::dash::verdict;
use crate::theme::Role;
use rustchat_report::judge::Verdict;

#[test]
fn members_are_learned_and_asked_at_once() {
    let mut model = Dashboard::new(vec![address(1)], NOW);
    assert_eq!(update(&mut model, DashMsg::Poll(NOW)), [DashEffect::Ask(address(1), 0)]);
    let asks = tell(&mut model, status(1, "leader", 41, Some(1)));
    assert_eq!(asks, [DashEffect::Ask(address(2), 0), DashEffect::Ask(address(3), 0)]);
}

#[test]
fn a_node_that_died_stays_with_its_last_values_its_cause_and_who_heard_it() {
    let model = electing();
    let row = row(&model, 1);
    assert!(row.contains("UNREACHABLE") && row.contains("~41") && row.contains("~n1"), "{row}");
    assert!(row.contains("conn_refused, seen by n2 2.0s ago"), "{row}");
    assert!(row.contains("2.0s"), "the age of its answer: {row}");
    let cells: Vec<_> = row.split_whitespace().collect();
    assert!(cells.contains(&"-"), "its lag is not known: {row}");
    assert!(!cells.contains(&"0"), "what is not known is never 0: {row}");
}

#[test]
fn roles_that_lasted_milliseconds_are_shown_for_a_moment_each_and_in_order() {
    let mut model = electing();
    let mut elected = status(2, "leader", 42, Some(2));
    elected.events = vec![event(2, NOW + 2004, 42, "elected", None, "connection_lost")];
    // The candidate reported these events before it won.
    let begin = NOW + 2100;
    update(&mut model, DashMsg::Now(begin));
    assert!(row(&model, 2).contains("PRECANDIDATE"), "{}", row(&model, 2));
    tell(&mut model, elected);
    let role = |model: &mut Dashboard, ms| {
        update(model, DashMsg::Now(begin + ms));
        row(model, 2).split_whitespace().nth(1).unwrap().to_owned()
    };
    assert_eq!(role(&mut model, TRANSIENT_ROLE_MS / 2), "PRECANDIDATE");
    assert_eq!(role(&mut model, TRANSIENT_ROLE_MS), "CANDIDATE", "though it answered as one");
    assert_eq!(role(&mut model, 2 * TRANSIENT_ROLE_MS), "LEADER");

    // Everything happens between two answers.
    let mut model = healthy();
    update(&mut model, DashMsg::Now(NOW + 400));
    let mut elected = status(2, "leader", 42, Some(2));
    elected.events = vec![
        event(2, NOW + 389, 42, "timeout", None, "connection_lost"),
        event(2, NOW + 390, 42, "prevote_asked", Some(3), ""),
        event(2, NOW + 391, 42, "vote_asked", Some(3), ""),
        event(2, NOW + 392, 42, "prevote_asked", Some(1), ""),
        event(2, NOW + 399, 42, "elected", None, "connection_lost"),
    ];
    tell(&mut model, elected);
    let begin = NOW + 400;
    let mut seen = Vec::new();
    for ms in (0..=1200).step_by(200) {
        update(&mut model, DashMsg::Now(begin + ms));
        let role = row(&model, 2).split_whitespace().nth(1).unwrap().to_owned();
        if seen.last() != Some(&role) {
            seen.push(role);
        }
    }
    assert_eq!(seen, ["PRECANDIDATE", "CANDIDATE", "LEADER"]);
}

#[test]
fn events_from_before_the_start_are_not_replayed() {
    let mut model = Dashboard::new(vec![address(1)], NOW);
    update(&mut model, DashMsg::Poll(NOW));
    let mut leader = status(1, "leader", 41, Some(1));
    leader.events = born(1);
    tell(&mut model, leader);
    assert!(row(&model, 1).contains("LEADER"));
}

#[test]
fn polls_do_not_overlap_and_speed_up_without_a_leader() {
    let mut model = healthy();
    update(&mut model, DashMsg::Poll(NOW + 500));
    assert!(state(&model).nodes.iter().all(|node| node.asking));
    assert_eq!(update(&mut model, DashMsg::Poll(NOW + 5000)), [], "none has answered");
    tell(&mut model, at(61, 2, "follower", 41));
    tell(&mut model, at(61, 3, "follower", 41));
    fail(&mut model, 1, FailureCause::Refused);
    assert!(state(&model).judgement.leader.is_none());
    let asked = |model: &mut Dashboard, ms| update(model, DashMsg::Poll(NOW + 5000 + ms)).len();
    assert_eq!(asked(&mut model, 50), 3, "it was long ago");
    for node_id in [2, 3] {
        tell(&mut model, at(61, node_id, "follower", 41));
    }
    assert_eq!(asked(&mut model, 100), 0);
    assert_eq!(asked(&mut model, 150), 2, "one is still being asked");
}

#[test]
fn only_new_events_are_asked_for() {
    let mut model = healthy();
    let asks = update(&mut model, DashMsg::Poll(NOW + 1000));
    let last = born(1).last().unwrap().id;
    assert!(asks.contains(&DashEffect::Ask(address(1), last)), "{asks:?}");
}

#[test]
fn a_stale_answer_is_not_shown_as_current() {
    let mut model = healthy();
    update(&mut model, DashMsg::Now(NOW + 2600));
    assert_eq!(verdict(&model), Verdict::Unreachable);
    assert!(row(&model, 1).contains("NO ANSWER"), "{}", row(&model, 1));
}

#[test]
fn a_node_under_two_names_is_one_row() {
    let mut model = Dashboard::new(vec!["localhost:7101".into(), address(2)], NOW);
    update(&mut model, DashMsg::Poll(NOW));
    tell(&mut model, status(2, "follower", 41, Some(1)));
    assert_eq!(state(&model).nodes.len(), 4, "n1 may be localhost, nobody knows yet");
    let first =
        NodeReport { addr: "localhost:7101".into(), ..answer(status(1, "leader", 41, Some(1))) };
    update(&mut model, DashMsg::Answer(Box::new(first)));
    let names: Vec<_> = state(&model).nodes.iter().map(|n| n.row.addr.as_str()).collect();
    assert_eq!(names, ["localhost:7101", "127.0.0.2:7101", "127.0.0.3:7101"]);
}

#[test]
fn rates_come_from_two_answers_and_a_restart_gives_none() {
    let model = healthy();
    let node = &state(&model).nodes[1];
    assert_eq!(node.rates.cpu, Some(40), "40 ms of a second");
    assert!(node.rates.entries.is_some_and(|rate| rate > 0), "{node:?}");
    let mut model = model;
    let mut young = at(61, 2, "follower", 41);
    young.uptime_ms = 100;
    tell(&mut model, young);
    update(&mut model, DashMsg::Now(NOW + 1000));
    assert_eq!(state(&model).nodes[1].rates.cpu, None);
}

#[test]
fn a_node_that_waits_for_its_database_is_shown_with_its_cause() {
    let mut model = healthy();
    let mut waits = at(60, 3, "down", 41);
    waits.live = 0;
    waits.why = "no database".into();
    waits.reasons = vec!["storage_unavailable".into()];
    tell(&mut model, waits);
    let third = row(&model, 3);
    assert!(
        third.contains("DOWN") && third.contains("storage_unavailable (no database)"),
        "{third}"
    );
    let text = screen(&model, 120, 40);
    assert!(text.contains("DEGRADED") && text.contains("Missing: n3 (no database)"), "{text}");
}

#[test]
fn the_last_contact_is_kept_when_peers_stop_reporting_it() {
    let mut model = electing();
    let mut cut = status(2, "follower", 42, None);
    cut.peers[0] = PeerView { node_id: NodeId(1), ..PeerView::default() };
    update(&mut model, DashMsg::Now(NOW + 4000));
    tell(&mut model, cut);
    assert!(row(&model, 1).contains("conn_refused, seen by n2 4.0s ago"), "{}", row(&model, 1));
}

#[test]
fn an_old_leader_beside_a_new_one_is_called_stale() {
    let mut model = healthy();
    let mut old = at(60, 1, "leader", 41);
    old.quorum_ack_age_ms = Some(5000);
    tell(&mut model, old);
    tell(&mut model, status(2, "leader", 42, Some(2)));
    tell(&mut model, status(3, "follower", 42, Some(2)));
    let first = row(&model, 1);
    assert!(first.contains("LEADER(stale)") && first.contains("no majority for 5.0s"), "{first}");
    assert!(row(&model, 2).contains(" LEADER "));
    assert_ne!(verdict(&model), Verdict::SplitView);
}

#[test]
fn a_long_election_shows_what_blocks_it() {
    let mut model = electing();
    update(&mut model, DashMsg::Now(NOW + 9000));
    for node_id in 2..=3 {
        let mut waiting = status(node_id, "follower", 43, None);
        waiting.elections.leaderless_ms = Some(9000);
        if node_id == 2 {
            let no = event(2, NOW + 8000, 43, "vote", Some(3), "already_voted");
            waiting.events = vec![answered(no, false, 1)];
        }
        tell(&mut model, waiting);
    }
    fail(&mut model, 1, FailureCause::Refused);
    let text = screen(&model, 120, 40);
    assert!(text.contains("NO LEADER"), "{text}");
    assert!(text.contains("none is elected: votes are split"), "{text}");
}

#[test]
fn a_total_outage_shows_every_error() {
    let mut model = Dashboard::new(vec![address(1), address(2)], NOW);
    update(&mut model, DashMsg::Poll(NOW));
    assert!(screen(&model, 80, 24).contains("ASKING"));
    fail(&mut model, 1, FailureCause::Refused);
    fail(&mut model, 2, FailureCause::Timeout);
    update(&mut model, DashMsg::Now(NOW + 3000));
    let text = screen(&model, 160, 24);
    assert!(text.contains("NO DATA"), "{text}");
    assert!(text.contains("127.0.0.1:7101 (conn_refused), 127.0.0.2:7101 (timeout)"), "{text}");
}

#[test]
#[ignore = "slow: tests/all"]
fn narrow_screens_keep_the_diagnostic_columns() {
    let model = electing();
    let head = |width| {
        let text = screen(&model, width, 40);
        let head = text.lines().find(|line| line.contains("NODE")).unwrap();
        head.split_whitespace().map(str::to_owned).collect::<Vec<_>>()
    };
    let at_80 = ["NODE", "ROLE", "TERM", "LAST", "LAG", "HB", "FSYNCp99", "SESS", "SEEN", "WHY"];
    assert_eq!(head(80), at_80);
    let order = ["MEM", "CPU", "DISK", "SNAP", "RTT", "REPL/s", "VOTE"];
    for width in 80..=250 {
        let shown = head(width);
        let has: Vec<_> = order.iter().map(|name| shown.contains(&(*name).to_owned())).collect();
        assert!(has.is_sorted(), "at {width}: {shown:?}");
    }
    assert_eq!(head(250).len(), 20, "{:?}", head(250));
    for width in 40..80 {
        assert!(head(width).iter().any(|name| name == "ROLE"), "{width}");
    }
}

#[test]
fn the_marked_node_stays_visible_when_not_all_fit() {
    let mut model = Dashboard::new((1..=9).map(address).collect(), NOW);
    update(&mut model, DashMsg::Poll(NOW));
    for node_id in 1..=9 {
        let mut status =
            status(node_id, if node_id == 1 { "leader" } else { "follower" }, 41, Some(1));
        status.servers = (1..=9).map(server).collect();
        status.members = (1..=9).map(member).collect();
        status.links = (1..=9).filter(|other| *other != node_id).map(NodeId).collect();
        status.voters = 9;
        status.live = 9;
        tell(&mut model, status);
    }
    update(&mut model, DashMsg::Now(NOW + 10));
    assert_eq!(verdict(&model), Verdict::Healthy);
    for node_id in 1..=9 {
        let text = screen(&model, 80, 9);
        assert!(text.contains(&format!(">n{node_id} ")), "{text}");
        keys::type_in(&mut model, "j");
    }
    let text = screen(&model, 80, 24);
    assert!(text.contains(" n1 ") && text.contains(">n9 ") && text.contains("TIMELINE"), "{text}");
}

#[test]
#[ignore = "slow: tests/all"]
fn every_size_is_drawn_and_hostile_names_stay_text() {
    let theme = Theme::choose(Some("plain"), |_| None).unwrap();
    let mut model = electing();
    let mut hostile = status(2, "\x1b]0;x\x07", u64::MAX, Some(1));
    hostile.cluster_name = "\x1b[2J\u{202e}日本".repeat(20);
    hostile.store = "\u{9b}31m".into();
    hostile.why = "\x1b[31m".repeat(9);
    hostile.last_index = LogIndex::MAX;
    hostile.commit = LogIndex::MAX;
    hostile.applied = LogIndex::MAX;
    hostile.events = vec![event(2, u64::MAX / 2000, u64::MAX, "\x1b[2J", Some(u32::MAX), "\x07")];
    hostile.events.extend(
        ["prevote", "elected", "lost_leader", "vote_asked", "new_leader"]
            .map(|kind| event(2, NOW, u64::MAX, kind, None, "\x1b[31m")),
    );
    tell(&mut model, hostile);
    let error = Some(Failure { cause: FailureCause::Other, text: "\x1b[31m".to_owned() });
    update(
        &mut model,
        DashMsg::Answer(Box::new(NodeReport { addr: address(3), error, ..NodeReport::default() })),
    );
    for view in ["1", "2", "3", "4", "5", "?", "w"] {
        keys::type_in(&mut model, view);
        for w in (1..=300).step_by(29) {
            for h in (1..=60).step_by(7) {
                let mut terminal = Terminal::new(TestBackend::new(w, h)).unwrap();
                terminal.draw(|frame| view::draw(&model, &theme, frame)).unwrap();
                let cells = terminal.backend().buffer().content();
                assert!(cells.iter().all(|c| !c.symbol().contains(char::is_control)), "{w}x{h}");
            }
        }
    }
    let plain = view::plain(&model, 100);
    assert!(!plain.chars().any(|c| c.is_control() && c != '\n'), "{plain}");
}

#[test]
fn roles_are_never_shown_by_colour_alone() {
    let theme = Theme::choose(Some("dark"), |_| None).unwrap();
    let model = electing();
    let mut terminal = Terminal::new(TestBackend::new(120, 40)).unwrap();
    terminal.draw(|frame| view::draw(&model, &theme, frame)).unwrap();
    let text = screen(&model, 120, 40);
    for (word, role) in [
        ("UNREACHABLE", Role::Error),
        ("ELECTING", Role::Warning),
        ("~41", Role::Stale),
        ("810ms!!", Role::Error),
    ] {
        let position = text.lines().zip(0..).find_map(|(line, y)| {
            let x = line.find(word)?;
            Some((u16::try_from(line[..x].chars().count()).unwrap(), y))
        });
        let at = position.unwrap_or_else(|| panic!("no {word} in\n{text}"));
        let fg = theme.style(role).fg.unwrap_or(ratatui::style::Color::Reset);
        assert_eq!(terminal.backend().buffer()[at].fg, fg, "{word}");
    }
}

#[test]
fn a_leader_that_was_without_a_majority_leads_since_it_came_back() {
    let mut model = healthy();
    let again = |node_id| Event {
        same_leader: true,
        ..event(node_id, NOW - 5000, 41, "new_leader", Some(1), "")
    };
    tell(&mut model, Status { events: vec![again(2)], ..at(60, 2, "follower", 41) });
    assert!(screen(&model, 80, 24).contains("leader n1 t41 for 11m"), "only a follower was away");
    tell(&mut model, Status { events: vec![again(1)], ..at(60, 1, "leader", 41) });
    assert!(screen(&model, 80, 24).contains("leader n1 t41 for 5.0s"));
}

#[test]
fn the_strip_does_not_cut_the_name_of_a_brief_leader() {
    let mut model = healthy();
    let elected = |node_id, ago_ms, term| event(node_id, NOW - ago_ms, term, "elected", None, "");
    for (node_id, ago_ms, term) in [(2, 100_000, 39), (3, 96_000, 40)] {
        let events = vec![elected(node_id, ago_ms, term)];
        tell(&mut model, Status { events, ..at(60, node_id, "follower", 41) });
    }
    assert!(screen(&model, 80, 24).contains("==|2|n3=="), "{}", screen(&model, 80, 24));
}

#[test]
fn a_cluster_that_is_seen_through_one_follower_works_and_needs_no_recovery() {
    let mut model = healthy();
    for (second, expected) in [(1, "may still be working"), (2, "Working; servers 1, 2 are unre")] {
        update(&mut model, DashMsg::Now(NOW + second * 1000));
        fail(&mut model, 1, FailureCause::Timeout);
        fail(&mut model, 2, FailureCause::Refused);
        tell(&mut model, at(60 + second, 3, "follower", 41));
        let text = screen(&model, 120, 40);
        assert!(text.contains(expected) && !text.contains("recover"), "{text}");
    }
    assert_eq!(verdict(&model), Verdict::Degraded);
    assert_eq!(state(&model).leaderless_ms(), None);
}

#[test]
fn slow_and_stalled_commits_are_shown() {
    for (code, label) in [("slow_commits", "DEGRADED"), ("commits_stalled", "STALLED")] {
        let mut model = healthy();
        tell(&mut model, Status { reasons: vec![code.into()], ..at(60, 1, "leader", 41) });
        let text = screen(&model, 120, 40);
        assert!(text.contains(code) && text.contains(label), "{text}");
    }
}

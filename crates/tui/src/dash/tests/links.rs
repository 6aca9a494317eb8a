//! Links to other clusters, on the dashboard.

use super::{NOW, at, healthy, screen, tell};
use crate::dash::model::Dashboard;
use crate::dash::view;
use rustchat_chat::ids::ClusterId;
use rustchat_wire::code::LinkTrust;
use rustchat_wire::status::LinkView;

fn link(n: u8, name: &str, trust: &str, line: &str) -> LinkView {
    LinkView {
        name: name.into(),
        announced: name.into(),
        cluster: ClusterId([n; 16]),
        key: format!("SHA256:{}", "A".repeat(43)),
        address: format!("10.0.{n}.1:7101"),
        heard_at_ms: NOW - 12_000,
        trust: trust.into(),
        line: line.into(),
        imported: 1200,
        theirs: Some(1200),
        exported: 40,
        ..LinkView::default()
    }
}

/// n1 leads, and the nodes report these clusters.
fn linked(clusters: &[LinkView]) -> Dashboard {
    let mut model = healthy();
    for node_id in 1..=3 {
        let mut status = at(60, node_id, if node_id == 1 { "leader" } else { "follower" }, 41);
        status.now_ms = NOW;
        status.clusters = clusters.to_vec();
        for view in &mut status.clusters {
            if node_id != 1 {
                view.line = "idle".into();
                view.round_trip_us = None;
                if view.trust == LinkTrust::Trusted {
                    view.why.clear();
                }
            }
            if node_id != 2 {
                view.taken = None;
                view.taken_ms = None;
            }
        }
        tell(&mut model, status);
    }
    model
}

fn several() -> Vec<LinkView> {
    let mut up = link(1, "east", "trusted", "up");
    up.round_trip_us = Some(42_000);
    up.taken = Some(40);
    up.taken_ms = Some(900);
    let mut down = link(2, "north", "trusted", "down");
    down.taken = Some(28);
    down.taken_ms = Some(95_000);
    down.why = "it refuses: this cluster's operator has not trusted yours, or does not".into();
    let mut stopped = link(3, "south", "stopped", "idle");
    stopped.why = "it tells another history than before".into();
    let seen = LinkView { name: String::new(), ..link(4, "harbour", "seen", "idle") };
    vec![up, down, stopped, seen]
}

#[test]
fn trusted_links_are_listed_below_the_servers_with_faults_first() {
    let model = linked(&several());
    for (width, height) in [(80, 24), (120, 40)] {
        let shown = screen(&model, width, height);
        let at = shown.lines().position(|line| line.starts_with(" LINK ")).expect("a panel");
        let below: String =
            shown.lines().skip(at).take(4).map(|line| format!("{line}\n")).collect();
        if width == 80 {
            assert_eq!(below, PANEL_80[1..], "\n{shown}");
        }
        let names: Vec<_> =
            below.lines().skip(1).filter_map(|line| line.split_whitespace().next()).collect();
        assert_eq!(names, ["north", "south", "east"], "{shown}");
        for other in ["TIMELINE", "leader  n1", "commit/s", "link north down", "link south stopped"]
        {
            assert!(shown.contains(other), "{other} is not in\n{shown}");
        }
        assert!(!shown.contains("harbour"), "one that was only seen is no link:\n{shown}");
        assert!(shown.lines().all(|line| line.chars().count() <= width.into()), "{shown}");
    }
    let plain = view::plain(&model, 80);
    assert!(plain.contains(" LINK ") && plain.contains("north"), "{plain}");
}

#[test]
fn the_link_panel_is_hidden_when_empty_and_bounded_when_full() {
    let seen = LinkView { name: String::new(), ..link(4, "harbour", "seen", "idle") };
    for map in [vec![], vec![seen]] {
        let shown = screen(&linked(&map), 80, 24);
        assert!(!shown.contains(" LINK "), "{shown}");
    }
    let many: Vec<_> = (1..=60).map(|n| link(n, &format!("c{n}"), "trusted", "up")).collect();
    let shown = screen(&linked(&many), 80, 24);
    assert!(shown.contains("and 57 more: press 4") && shown.contains("TIMELINE"), "{shown}");
}

#[test]
fn the_links_view_lists_all_discovered_clusters() {
    let mut model = linked(&several());
    super::keys::type_in(&mut model, "4");
    let shown = screen(&model, 80, 24);
    for word in [
        "harbour",
        "seen",
        "42ms",
        "95.0s",
        "trusted yours, or does not",
        "10.0.4.1:7101  seen 12.0s ago",
        "SHA256:AAA",
    ] {
        assert!(shown.contains(word), "{word} is not in\n{shown}");
    }
}

const PANEL_80: &str = "
 LINK          STATE           RTT    QUEUE   OLDEST  WHY
 north         down              -       12    95.0s  it refuses: this cluster'…
 south         stopped           -        -        -  it tells another history …
 east          up             42ms        0     0.0s
";

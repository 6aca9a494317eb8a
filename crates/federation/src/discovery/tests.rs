//! Which discoveries enter the log, and which addresses the leader connects to.

use super::*;
use rand::RngExt;
use rustchat_chat::scripts::seeds;

const NOW_MS: u64 = 1 << 40;

fn id(n: u8) -> ClusterId {
    ClusterId([n; 16])
}

fn row(n: u8, trust: Trust, age: Duration) -> Link {
    Link {
        number: LinkNumber(u64::from(n)),
        cluster: id(n),
        name: format!("c{n}"),
        alias: if trust == Trust::Seen { String::new() } else { format!("c{n}") },
        key: [n; 32],
        address: format!("h{n}:1"),
        heard_ms: NOW_MS - u64::try_from(age.as_millis()).unwrap(),
        trust,
        ..Link::default()
    }
}

fn view_of(links: Vec<Link>) -> LocalView {
    let ids = vec![id(100), id(101)];
    let name = "west".to_owned();
    LocalView { ids, name, key: [100; 32], links, down: BTreeSet::new(), now_ms: NOW_MS }
}

fn announced(n: u8, address: &str) -> Announcement {
    let cluster = id(n);
    let name = format!("c{n}");
    let key = [n; 32];
    let observed = ObserveCluster { cluster, name, key, address: address.to_owned() };
    Announcement { cluster: observed, by_answer: true, others: vec!["other:1".to_owned()] }
}

fn probed(n: u8, address: &str) -> Announcement {
    Announcement { by_answer: false, ..announced(n, address) }
}

fn seeker() -> (ClusterDiscovery, Instant) {
    let now = Instant::now();
    (ClusterDiscovery::new(Vec::new(), false, now), now)
}

const SECOND: Duration = Duration::from_secs(1);

#[test]
fn known_clusters_are_logged_once_a_minute_and_new_ones_at_once() {
    let (mut discovery, now) = seeker();
    let fresh = view_of(vec![row(1, Trust::Seen, SECOND), row(2, Trust::Trusted, 59 * SECOND)]);
    let same = vec![announced(1, "h1:1"), announced(2, "h2:1")];
    assert_eq!(discovery.on_round(fresh.clone(), same, now), []);
    let Announcement { cluster, .. } = announced(2, "moved:1");
    let commands =
        discovery.on_round(fresh, vec![announced(2, "moved:1"), announced(3, "h3:1")], now);
    assert_eq!(
        commands,
        [Command::ObserveCluster(cluster), Command::ObserveCluster(announced(3, "h3:1").cluster)]
    );
    let old = view_of(vec![row(1, Trust::Seen, 60 * SECOND)]);
    assert_eq!(discovery.on_round(old, vec![announced(1, "h1:1")], now).len(), 1);
}

#[test]
fn own_announcements_and_impostors_are_ignored() {
    let (mut discovery, now) = seeker();
    let mut liar = announced(1, "elsewhere:1");
    liar.cluster.key = [9; 32];
    let mut twin = announced(5, "h5:1");
    twin.cluster.key = [100; 32];
    let all = vec![announced(100, "h:1"), announced(101, "h:1"), twin, liar];
    let map = view_of(vec![row(1, Trust::Seen, 60 * SECOND)]);
    assert_eq!(discovery.on_round(map, all, now), []);
}

#[test]
fn an_established_leader_forgets_silent_untrusted_clusters() {
    let (mut discovery, now) = seeker();
    let age = limits::LINK_FORGET;
    let all = [Trust::Seen, Trust::Trusted, Trust::Distrusted];
    let rows = (1..).zip(all).map(|(n, trust)| row(n, trust, age));
    let map = view_of(rows.chain([row(9, Trust::Seen, age - SECOND)]).collect());
    assert_eq!(discovery.on_round(map.clone(), vec![], now + 59 * SECOND), []);
    let heard_ms = map.links[0].heard_ms;
    let forget = Command::Forget { cluster: id(1), heard_ms };
    assert_eq!(discovery.on_round(map.clone(), vec![], now + 60 * SECOND), [forget]);
    // A cluster that is heard in this very round stays.
    let again = discovery.on_round(map, vec![announced(1, "h1:1")], now + 60 * SECOND);
    assert_eq!(again, [Command::ObserveCluster(announced(1, "h1:1").cluster)]);
}

#[test]
fn untrusted_clusters_have_a_bounded_cost() {
    let (mut discovery, now) = seeker();
    let crowd = || (1..=60).map(|n| announced(n, "h:1")).collect::<Vec<_>>();
    assert_eq!(
        discovery.on_round(view_of(vec![]), crowd(), now).len(),
        limits::ANNOUNCEMENTS_PER_ROUND
    );
    let full = (101..).take(limits::LINKS).map(|n| row(n, Trust::Seen, SECOND));
    let full = view_of(full.collect());
    assert_eq!(discovery.on_round(full.clone(), crowd(), now), []);
    // A discovered cluster that keeps changing its address counts as an untrusted one, too.
    let moving = full.links.iter().map(|link| Announcement {
        cluster: ObserveCluster {
            address: "new:1".into(),
            name: link.name.clone(),
            key: link.key,
            cluster: link.cluster,
        },
        by_answer: true,
        others: vec![],
    });
    assert!(
        discovery.on_round(full.clone(), moving.collect(), now).len()
            <= limits::ANNOUNCEMENTS_PER_ROUND
    );
}

#[test]
fn only_configured_addresses_and_trusted_clusters_are_connected_to() {
    let now = Instant::now();
    let mut discovery = ClusterDiscovery::new(vec!["a:1".into(), "b:1".into()], false, now);
    let age = 2 * limits::ANNOUNCEMENT_REFRESH;
    let map = view_of(vec![
        row(1, Trust::Seen, age),
        row(2, Trust::Distrusted, age),
        row(3, Trust::Trusted, age),
        row(4, Trust::Trusted, SECOND),
    ]);
    let of = |probes: &[Probe]| {
        let mut all: Vec<_> = probes.iter().map(|probe| probe.address.clone()).collect();
        all.sort();
        all
    };
    let probes = discovery.probes(&map, now);
    assert_eq!(of(&probes), ["a:1", "b:1", "h3:1", "h4:1"], "the last for its other servers");
    discovery.on_round(map.clone(), vec![probed(4, "h4:1")], now);
    let third = probes.iter().find(|probe| probe.address == "h3:1").unwrap();
    assert_eq!(third.expected, Some((id(3), Fingerprint::from([3; 32]))), "it must prove its key");
    probes.iter().for_each(|probe| discovery.on_probe(probe, probe.address != "a:1", now));
    assert_eq!(of(&discovery.probes(&map, now)), [""; 0]);
    assert_eq!(
        of(&discovery.probes(&map, now + limits::DISCOVERY_INTERVAL)),
        ["a:1"],
        "what failed comes first"
    );
    assert_eq!(of(&discovery.probes(&map, now + limits::PROBE_INTERVAL)), ["a:1", "b:1", "h3:1"]);
}

#[test]
fn many_addresses_are_looked_at_in_turn_a_few_at_a_time() {
    let now = Instant::now();
    let all: Vec<String> = (0..40).map(|n| format!("h{n}:1")).collect();
    let mut discovery = ClusterDiscovery::new(all.clone(), false, now);
    let mut seen = BTreeSet::new();
    for round in 0..60 {
        let at = now + limits::DISCOVERY_INTERVAL * round;
        let probes = discovery.probes(&view_of(vec![]), at);
        assert!(probes.len() <= limits::PROBES_AT_ONCE);
        probes.iter().for_each(|probe| discovery.on_probe(probe, false, at));
        seen.extend(probes.into_iter().map(|probe| probe.address));
    }
    assert_eq!(seen.len(), all.len(), "each had its turn");
}

#[test]
fn a_trusted_cluster_whose_node_is_gone_is_found_at_another_one() {
    let (mut discovery, now) = seeker();
    let mut map = view_of(vec![row(1, Trust::Trusted, SECOND)]);
    discovery.on_round(map.clone(), vec![announced(1, "h1:1")], now);
    assert_eq!(discovery.probes(&map, now), [], "it was just heard");
    map.down.insert(LinkNumber(1));
    let probes = discovery.probes(&map, now);
    discovery.on_probe(&probes[0], true, now);
    let now = now + limits::DISCOVERY_INTERVAL;
    assert_eq!(discovery.probes(&map, now), probes, "an unreachable cluster is probed again soon");
    assert_eq!(probes.iter().map(|probe| probe.address.as_str()).collect::<Vec<_>>(), ["h1:1"]);
    // A check of another server does not change the address while the known one may be right.
    assert_eq!(discovery.on_round(map.clone(), vec![probed(1, "other:1")], now), []);
    discovery.on_probe(&probes[0], false, now);
    let probes = discovery.probes(&map, now + SECOND);
    assert_eq!(probes.iter().map(|probe| probe.address.as_str()).collect::<Vec<_>>(), ["other:1"]);
    let moved = discovery.on_round(map, vec![probed(1, "other:1")], now + SECOND);
    assert_eq!(moved, [Command::ObserveCluster(probed(1, "other:1").cluster)]);
}

#[test]
fn new_clusters_are_trusted_if_enabled_and_their_name_is_free() {
    let now = Instant::now();
    let mut discovery = ClusterDiscovery::new(vec![], true, now);
    let map = view_of(vec![row(1, Trust::Distrusted, SECOND), row(2, Trust::Trusted, SECOND)]);
    let mut all = vec![announced(3, "h3:1")];
    for (n, name) in [(4, "c2"), (5, "west"), (6, "No name"), (7, "c3")] {
        let mut other = announced(n, "h:1");
        other.cluster.name = name.into();
        all.push(other);
    }
    // A distrusted key under another id.
    let mut back = announced(8, "h:1");
    back.cluster.key = [1; 32];
    all.push(back);
    let commands = discovery.on_round(map, all, now);
    let trusted = commands.iter().filter_map(|command| match command {
        Command::Trust(trusting) => Some((trusting.cluster, trusting.alias.as_str())),
        _ => None,
    });
    assert_eq!(trusted.collect::<Vec<_>>(), [(id(3), "c3")]);
}

/// Whatever is discovered and however checks end, the remembered data and the proposals are bounded.
#[test]
#[ignore = "slow: tests/all"]
fn nothing_grows_without_bounds() {
    seeds(100, |rng| {
        let mut now = Instant::now();
        let mut discovery = ClusterDiscovery::new(vec!["a:1".into()], rng.random(), now);
        for _ in 0..50 {
            now += limits::DISCOVERY_INTERVAL;
            let trusts = [Trust::Seen, Trust::Trusted, Trust::Distrusted];
            let rows = (1..=rng.random_range(1..64u8)).map(|n| {
                row(n, trusts[rng.random_range(0..3)], SECOND * rng.random_range(0..2000))
            });
            let mut map = view_of(rows.collect());
            map.down = (1..64).filter(|_| rng.random()).map(LinkNumber).collect();
            for probe in discovery.probes(&map, now) {
                discovery.on_probe(&probe, rng.random(), now);
            }
            let all = (0..rng.random_range(0..128)).map(|_| {
                let mut announcement = announced(rng.random_range(1..128), "h:1");
                announcement.others = vec![format!("o{}:1", rng.random::<u16>()); 40];
                announcement
            });
            let commands = discovery.on_round(map, all.collect(), now);
            assert!(commands.len() <= 4 * limits::LINKS);
            assert!(discovery.others.len() <= limits::LINKS);
            assert!(discovery.others.values().all(|all| all.len() <= limits::LINK_SERVERS));
            let most = limits::LINKS * (limits::LINK_SERVERS + 1) + 1;
            assert!(discovery.probed.len() <= most);
        }
    });
}

#[test]
fn a_new_leader_tries_the_servers_that_it_has_learned_as_a_follower() {
    let (mut discovery, now) = seeker();
    let addresses = |probes: &[Probe]| Vec::from_iter(probes.iter().map(|it| it.address.clone()));
    let mut view = view_of(vec![row(1, Trust::Seen, SECOND), row(2, Trust::Trusted, SECOND)]);
    let probes = discovery.probes_of_follower(&view, now);
    assert_eq!(addresses(&probes), ["h2:1"]);
    discovery.on_probe(&probes[0], true, now);
    discovery.on_round(view.clone(), vec![probed(2, "h2:1")], now);
    assert_eq!(discovery.probes_of_follower(&view, now + SECOND), []);

    discovery.on_elected(now);
    view.down.insert(LinkNumber(2));
    let probes = discovery.probes(&view, now);
    discovery.on_probe(&probes[0], false, now);
    assert_eq!(addresses(&discovery.probes(&view, now)), ["other:1"]);
}

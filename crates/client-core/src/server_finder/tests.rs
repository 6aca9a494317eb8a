//! Tests which of the answering clusters is chosen.

use super::*;
use rustchat_wire::message::{ServerFeatures, Welcome};

const WEST: ClusterId = ClusterId([1; 16]);

fn answer(cluster: u8, name: &str, generation: u64) -> Answer {
    Answer {
        version: 1,
        nonce: [0; 16],
        cluster_name: name.into(),
        cluster: ClusterId([cluster; 16]),
        generation,
        leader: ServerAddress::default(),
        members: Vec::new(),
        signer: None,
        far_apart: false,
    }
}

fn key(n: u8) -> Fingerprint {
    Fingerprint::of_key(&[n; 32])
}

/// An answer signed with this key.
fn signed(cluster: u8, name: &str, key: u8) -> Answer {
    Answer { signer: Some(self::key(key)), ..answer(cluster, name, 1) }
}

/// A client that knows the cluster `west` by its key.
fn of_west() -> ServerFinder {
    let mut finder =
        ServerFinder { bound: Some(WEST), known_name: "west".into(), ..ServerFinder::default() };
    finder.pins.add(WEST, "west", key(1)).unwrap();
    finder
}

#[test]
fn the_latest_generation_counts_whoever_answers_last() {
    let finder = of_west();
    let all = [answer(1, "west", 2), answer(1, "west", 1), answer(7, "east", 9)];
    assert_eq!(finder.choose(&all).unwrap().generation, 2);
}

/// A restored, newly created or renamed cluster is not the known one.
#[test]
fn no_other_cluster_replaces_the_known_one() {
    let mut finder = of_west();
    for (other, expected) in [
        (signed(2, "west", 1), ClusterMatch::Instead),
        (signed(2, "company", 1), ClusterMatch::Instead),
        (signed(2, "east", 2), ClusterMatch::Other),
        (signed(1, "company", 1), ClusterMatch::Meant),
    ] {
        assert_eq!(finder.classify_answer(&other), expected, "{other:?}");
        let chosen = finder.choose(std::slice::from_ref(&other));
        assert_eq!(chosen.is_ok(), expected == ClusterMatch::Meant, "{chosen:?}");
    }
    // The cluster's name means the known cluster.
    finder.finding.cluster = Some("west".into());
    assert_eq!(finder.classify_answer(&signed(2, "west", 1)), ClusterMatch::Instead);
    finder.finding.cluster = Some(ClusterId([2; 16]).to_string());
    finder.bound = None;
    assert_eq!(finder.classify_answer(&signed(2, "west", 1)), ClusterMatch::Meant);
    assert_eq!(finder.classify_answer(&signed(1, "west", 1)), ClusterMatch::Other);
}

#[test]
fn a_new_device_looks_for_the_cluster_of_the_others() {
    let finder = ServerFinder { bound: None, home: Some(WEST), ..of_west() };
    assert!(finder.choose(&[signed(2, "west", 1)]).is_err());
    assert!(finder.choose(&[signed(2, "east", 2)]).is_err());
    assert!(finder.choose(&[signed(1, "west", 1)]).is_ok());
}

#[test]
fn a_server_that_was_named_may_be_of_another_cluster_but_not_of_a_stand_in() {
    let mut finder = of_west();
    finder.finding.servers = vec!["a:1".into()];
    let classify = |finder: &ServerFinder, id: u8, name: &str, key: u8| {
        finder.classify(ClusterId([id; 16]), name, Some(self::key(key)), "a:1")
    };
    assert_eq!(classify(&finder, 3, "east", 3), ClusterMatch::Meant);
    assert_eq!(classify(&finder, 2, "west", 1), ClusterMatch::Instead);
    // The user has been there before.
    finder.used = vec![WEST, ClusterId([2; 16])];
    assert_eq!(classify(&finder, 2, "west", 1), ClusterMatch::Meant);
    // A running client stays with its cluster.
    finder.settled = true;
    assert_eq!(classify(&finder, 2, "west", 1), ClusterMatch::Instead);
    assert_eq!(classify(&finder, 3, "east", 3), ClusterMatch::Other);
    assert_eq!(classify(&finder, 1, "west", 1), ClusterMatch::Meant);
}

#[test]
fn a_successor_must_be_declared_under_the_clusters_own_key() {
    let finder = of_west();
    let restored = Welcome {
        cluster: ClusterId([2; 16]),
        cluster_name: "west".into(),
        former: vec![WEST],
        began_ms: 1_700_000_000_000,
        ..Welcome::default()
    };
    let with = |features| Welcome { features, ..restored.clone() };
    assert_eq!(finder.succession(&with(ServerFeatures::SUCCEEDS), Some(key(1))), Ok(()));
    for (welcome, shown) in [
        (with(ServerFeatures::SUCCEEDS), Some(key(2))),
        (with(ServerFeatures::SUCCEEDS), None),
        (with(ServerFeatures::empty()), Some(key(1))),
        (with(ServerFeatures::COPIES), Some(key(1))),
        (Welcome { former: Vec::new(), ..with(ServerFeatures::SUCCEEDS) }, Some(key(1))),
    ] {
        let text = finder.succession(&welcome, shown).unwrap_err().to_string();
        assert!(text.starts_with("west does not answer, still trying"), "{text}");
        assert!(text.contains(&welcome.cluster.to_string()), "{text}");
        assert_eq!(
            text.contains("restored from a backup on 2023-11-1"),
            !welcome.former.is_empty()
        );
    }
}

#[test]
fn the_known_cluster_is_chosen_and_impostors_are_ignored() {
    let mut finder = ServerFinder::default();
    finder.pins.add(WEST, "west", key(1)).unwrap();
    let genuine = signed(1, "west", 1);
    // Neither the cluster's ID nor, under another ID, its name is enough.
    for rogue in [signed(1, "west", 2), signed(1, "other", 2), signed(2, "west", 2)] {
        assert!(!finder.is_credible(&rogue) && finder.is_credible(&genuine));
    }
    assert!(!finder.is_credible(&answer(1, "west", 9)), "nobody signed it");
    // A restored cluster has another ID, but the same key.
    assert!(finder.is_credible(&signed(3, "west", 1)));
    // A new cluster with a new name may be chosen, but not instead of the one used last.
    let new = signed(4, "north", 4);
    assert!(finder.is_credible(&new));
    finder.last = Some(WEST);
    let all = [new.clone(), genuine.clone()];
    assert_eq!(finder.choose(&all).unwrap().signer, genuine.signer);
    // A key that the user has compared takes precedence.
    finder.finding.security.expected = Some(key(2));
    assert!(finder.is_credible(&signed(2, "west", 2)) && !finder.is_credible(&genuine));
}

#[test]
fn two_unknown_clusters_of_one_name_are_a_persons_choice() {
    let mut finder = ServerFinder::default();
    finder.finding.cluster = Some("west".into());
    let all = [signed(1, "west", 1), signed(2, "west", 2)];
    let Err(FindError::Choose(ClientError::ChooseKey { keys, .. })) = finder.choose(&all) else {
        panic!("{:?}", finder.choose(&all))
    };
    assert_eq!(keys.len(), 2);
    // Clusters with the same key are told apart by their IDs.
    let one_key = [signed(1, "west", 1), signed(2, "west", 1)];
    let Err(FindError::Choose(error)) = finder.choose(&one_key) else { panic!("a choice") };
    let text = error.to_string();
    assert!(text.contains(&WEST.to_string()) && text.contains("--cluster"), "{text}");
    finder.pins.add(ClusterId([2; 16]), "west", key(2)).unwrap();
    assert_eq!(finder.choose(&all).unwrap().cluster, ClusterId([2; 16]));
}

fn found(finder: &ServerFinder, cluster: u8, name: &str) -> FoundServer {
    let found = FoundServer {
        leader: ServerAddress::default(),
        asked: None,
        security: Security::default(),
        cluster: ClusterId([cluster; 16]),
        name: name.into(),
        servers: Vec::new(),
        far_apart: false,
        visit: false,
        successor: false,
    };
    finder.as_guest(found, "east")
}

#[test]
fn the_search_is_skipped_only_for_the_own_cluster_at_several_sites() {
    let remembered = vec!["a:1".to_owned(), "b:1".to_owned()];
    let known = ServerFinder { far_apart: true, remembered, ..of_west() };
    let skips = |change: fn(&mut ServerFinder)| {
        let mut finder = known.clone();
        change(&mut finder);
        finder.known_sites().is_some_and(|sites| sites.security.expected == Some(key(1)))
    };
    assert!(skips(|_| {}));
    assert!(skips(|finder| finder.finding.servers = vec!["b:1".into()]));
    assert!(!skips(|finder| finder.finding.servers = vec!["tunnel:1".into()]));
    assert!(!skips(|finder| finder.far_apart = false));
    assert!(!skips(|finder| {
        finder.finding.home = Some("west".into());
        finder.finding.cluster = Some("east".into());
    }));
}

#[test]
fn only_another_cluster_than_ones_own_is_visited() {
    let finder = ServerFinder { bound: Some(ClusterId([2; 16])), ..ServerFinder::default() };
    assert!(found(&finder, 1, "west").visit);
    assert!(!found(&finder, 2, "renamed").visit, "by its id");
    assert!(!found(&finder, 3, "east").visit, "restored from a backup, by its name");
}

#[test]
fn the_saved_home_cluster_does_not_affect_the_choice_of_a_host_cluster() {
    let east = ClusterId([2; 16]);
    let mut finder = ServerFinder {
        bound: Some(east),
        last: Some(east),
        known_name: "east".into(),
        remembered: vec!["home:1".into()],
        learned: vec!["home:2".into()],
        away: Some((WEST, vec!["west:1".into()])),
        ..ServerFinder::default()
    };
    finder.finding.home = Some("east".into());
    let anywhere = finder.any_cluster();
    assert_eq!((anywhere.bound, anywhere.last), (None, Some(WEST)));
    assert_eq!((anywhere.learned.len(), anywhere.remembered.len()), (1, 0));
    assert!(anywhere.learned.contains(&"west:1".to_owned()));
    // A cluster with the name of the home cluster also needs its key.
    finder.pins.add(east, "east", key(2)).unwrap();
    assert!(!finder.any_cluster().is_credible(&signed(9, "east", 9)));
    let judged = finder.check_key("a:1", ClusterId([9; 16]), "east", Some([9; 32].into()));
    assert!(matches!(judged, Err(ClientError::KeyChanged { .. })), "{judged:?}");
    let at_home = finder.home_only("east");
    assert!(at_home.is_unambiguous(&signed(2, "east", 2)));
    assert!(!at_home.is_unambiguous(&signed(1, "west", 1)));
}

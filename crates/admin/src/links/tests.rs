//! Looking up clusters, choosing their aliases, and evicting discovered ones.

use super::*;

const OWN: ClusterId = ClusterId([100; 16]);

fn id(n: u8) -> ClusterId {
    ClusterId([n; 16])
}

fn observed(n: u8, key: u8, name: &str) -> ObserveCluster {
    ObserveCluster { cluster: id(n), name: name.into(), key: [key; 32], address: format!("h{n}:1") }
}

fn trusted(n: u8, alias: &str) -> Command {
    Command::Trust(TrustCluster { cluster: id(n), key: [n; 32], alias: alias.into() })
}

/// The cluster `west`, which has discovered these others, one every millisecond.
fn chat(heard: &[ObserveCluster], more: &[Command]) -> Chat {
    let mut chat = Chat::default();
    chat.apply(1, &[Command::InitCluster { cluster: OWN, name: "west".into() }]);
    for (at, observed) in (2..).zip(heard) {
        chat.apply(at, &[Command::ObserveCluster(observed.clone())]);
    }
    chat.apply(1_000_000, more);
    chat
}

#[test]
fn a_lookup_matches_one_cluster_or_none() {
    let all = [observed(1, 1, "east"), observed(2, 2, "east"), observed(3, 3, "north")];
    let map = chat(&all, &[trusted(1, "hq")]);
    let found = |who: &str| find(&map, who).map(|link| link.cluster).map_err(|no| no.text);
    for who in ["hq", &id(1).to_string(), &Fingerprint::from([1; 32]).to_string(), "h1:1"] {
        assert_eq!(found(who), Ok(id(1)), "{who}");
    }
    assert_eq!(found("north"), Ok(id(3)));
    let several = found("east").unwrap_err();
    assert!(several.contains(&id(2).to_string()) && several.contains("SHA256:"), "{several}");
    assert!(found("nobody").unwrap_err().contains("link list"));
    assert!(found("").is_err());
    // A name that an administrator gave has priority over one that a cluster gives itself.
    let map = chat(&[observed(1, 1, "x"), observed(2, 2, "hq")], &[trusted(1, "hq")]);
    assert_eq!(find(&map, "hq").map(|link| link.cluster).ok(), Some(id(1)));
}

#[test]
fn an_alias_must_be_free_and_valid() {
    let all = [
        observed(1, 1, "east"),
        observed(2, 2, "east"),
        observed(3, 3, "West End"),
        observed(4, 4, "west"),
    ];
    let map = chat(&all, &[trusted(1, "east")]);
    let name = |n: usize, requested| alias(&map, &all[n - 1], requested).map_err(|no| no.text);
    assert_eq!(name(1, None).as_deref(), Ok("east"), "its own again");
    assert_eq!(name(1, Some("hq")).as_deref(), Ok("hq"));
    for (n, requested) in
        [(2, None), (2, Some("west")), (2, Some("a@b")), (2, Some("")), (3, None), (4, None)]
    {
        let text = name(n, requested).unwrap_err();
        assert!(text.contains("--as"), "{n} {requested:?}: {text}");
    }
    assert_eq!(name(2, Some("far-east")).as_deref(), Ok("far-east"));
    // A cluster with a known key keeps its name under another ID.
    assert_eq!(alias(&map, &observed(9, 1, "east"), None).ok().as_deref(), Some("east"));
}

#[test]
fn a_discovered_cluster_is_evicted_for_one_that_an_operator_inspected() {
    let liar = chat(&[observed(1, 66, "east")], &[]);
    let forget = |n, heard_ms| vec![Command::Forget { cluster: id(n), heard_ms }];
    assert_eq!(free_entry(&liar, &observed(1, 1, "east")), forget(1, 2));
    assert_eq!(free_entry(&liar, &observed(1, 66, "east")), []);
    assert_eq!(free_entry(&liar, &observed(2, 2, "east")), []);
    let all: Vec<_> = (1..=64).map(|n| observed(n, n, "x")).collect();
    assert_eq!(all.len(), limits::LINKS);
    let full = chat(&all, &[trusted(1, "east")]);
    assert_eq!(
        free_entry(&full, &observed(99, 99, "y")),
        forget(2, 3),
        "the one heard longest ago"
    );
    // After these commands the new cluster is trusted.
    let mut full = full;
    let mut commands = free_entry(&full, &observed(99, 99, "y"));
    commands.extend([Command::ObserveCluster(observed(99, 99, "y")), trusted(99, "y")]);
    full.apply(2_000_000, &commands);
    assert!(full.link_by_alias("y").is_some() && full.link(id(2)).is_none());
}

#[test]
fn a_name_reaches_the_restored_cluster_or_is_refused() {
    let old = observed(1, 1, "east");
    let new = observed(2, 1, "east");
    let other = observed(3, 1, "east");
    let before = chat(std::slice::from_ref(&old), &[trusted(1, "hq")]);
    let after = chat(&[old.clone(), new.clone()], &[trusted(1, "hq")]);
    let chosen = |chat: &Chat, who: &str, answers: &[&ObserveCluster]| {
        let answers = answers.iter().copied().cloned().collect();
        let chosen = choose(chat, &find(chat, who).unwrap(), who, answers);
        chosen.map(|(observed, heard)| (observed.cluster, heard)).map_err(|no| no.text)
    };
    for who in ["hq", "east", &Fingerprint::from([1; 32]).to_string()] {
        for chat in [&before, &after] {
            assert_eq!(chosen(chat, who, &[&new, &new]), Ok((id(2), true)));
            assert_eq!(chosen(chat, who, &[&old]), Ok((id(1), true)));
            let several = chosen(chat, who, &[&new, &other]).unwrap_err();
            assert!(several.contains("h2:1") && several.contains("h3:1"), "{several}");
        }
        assert_eq!(chosen(&before, who, &[]), Ok((id(1), false)));
        assert!(chosen(&after, who, &[]).unwrap_err().contains("restored"));
    }
    assert_eq!(chosen(&after, &id(1).to_string(), &[&old, &new]), Ok((id(1), true)));
    assert!(chosen(&after, &id(1).to_string(), &[&new]).is_err(), "that ID is gone");
    assert_eq!(alias(&after, &new, None).ok().as_deref(), Some("hq"));
}

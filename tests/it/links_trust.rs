//! The list of other clusters: which of them are in it, and which the administrators trust. Run
//! again with `cargo test --test it links_trust -- --include-ignored`.

use crate::harness::{Cluster, Setup, Terminal, ends, wait_until, watch};
use crate::operators::{get, probes::alerts_know};
use rustchat_net::tls::Fingerprint;
use serde_json::Value;
use std::net::TcpListener;
use std::time::Duration;

const SOON: Duration = Duration::from_secs(20);
const REFUSED: i32 = 5;
const USAGE: i32 = 64;
const AUTH: i32 = 77;

fn named(name: &str) -> Cluster {
    Cluster::setup().named(name).start(1)
}

/// Two clusters of one server each. They are founded, and cannot discover each other.
fn west_and_east() -> (Cluster, Cluster) {
    let both = (named("west"), named("east"));
    both.0.leader();
    both.1.leader();
    both
}

#[test]
#[ignore = "slow: tests/all"]
fn a_cluster_is_trusted_by_the_address_of_a_server_once_its_key_is_compared() {
    let (west, mut east) = west_and_east();
    let at = east.address(1).to_string();
    let key = east.fingerprint();
    let none = west.done(&["link", "list"]);
    assert!(none.contains("no other cluster"), "{none}");
    // Without a terminal, nobody can compare the key.
    let printed = west.fails(AUTH, &["link", "trust", &at]);
    assert!(printed.contains(&format!("--fingerprint {key}")), "it says what to type: {printed}");
    let printed = west.fails(AUTH, &["link", "trust", &at, "--fingerprint", &west.fingerprint()]);
    assert!(printed.contains(&key), "it shows the key that is there: {printed}");
    assert_eq!(west.link("east"), None, "nothing was noted");

    let printed = west.done(&["link", "trust", &at, "--fingerprint", &key]);
    assert!(printed.contains("NAME@east"), "{printed}");
    let link = west.link("east").expect("it is in the map");
    assert_eq!((&link["fingerprint"], &link["addr"]), (&key.into(), &at.into()));
    // The other cluster must trust this one, too.
    wait_until(SOON, "the link is down, and why", || {
        let link = west.link("east")?;
        let why = link["why"].as_str()?;
        (link["state"] == "down" && why.contains("does not trust yours")).then_some(())
    });
    let at = west.address(1).to_string();
    let key = west.fingerprint();
    east.done(&["link", "trust", &at, "--fingerprint", &key, "--as", "home"]);
    wait_until(SOON, "the links are up", || {
        let both = [west.link("east")?, east.link("home")?];
        both.iter().all(|link| link["state"] == "up" && link["queued"] == 0).then_some(())
    });
    let table = west.done(&["link", "list"]);
    assert!(table.contains("east") && table.contains("up"), "{table}");
    let dash = west.done(&["dash", "--once"]);
    assert!(dash.contains("LINK") && dash.contains("east"), "{dash}");
    assert!(west.done(&["status"]).contains("links: east up"));
    let json = west.status_json();
    assert_eq!(
        (&json["links"][0]["cluster"], &json["links"][0]["state"]),
        (&"east".into(), &"up".into())
    );
    let (_, metrics) = get(west.admin(1), "/metrics").unwrap();
    alerts_know(&metrics, |name| name.starts_with("rustchat_link_"));
    assert!(metrics.contains("rustchat_link_up{cluster=\"east\"} 1"), "{metrics}");
    // The other cluster stops, which `status` reports as a problem.
    let reasons = |json: &Value| json["reasons"].to_string();
    assert!(!reasons(&json).contains("link_down"), "{json}");
    east.kill(1);
    wait_until(SOON, "the link is down", || {
        reasons(&west.status_json()).contains("link_down").then_some(())
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn trusting_a_cluster_again_records_the_address_that_is_given() {
    let west = named("west");
    let east = Cluster::setup().named("east").start(2);
    west.leader();
    for node_id in [1, 2] {
        let address = east.address(node_id);
        west.trusts(address, &east.fingerprint());
        assert_eq!(west.link("east").unwrap()["addr"], address.to_string());
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_trust_is_taken_back_and_given_again_by_name_or_key() {
    let (west, east) = west_and_east();
    let at = east.address(1).to_string();
    let key = east.fingerprint();
    west.done(&["link", "trust", &at, "--fingerprint", &key]);
    west.done(&["link", "distrust", "east"]);
    assert_eq!(west.link("east").unwrap()["state"], "distrusted");
    let printed = west.fails(AUTH, &["link", "trust", "east"]);
    assert!(printed.contains(&key), "a name alone is not enough: {printed}");
    west.done(&["link", "trust", &key]);
    west.done(&["link", "distrust", &at]);
    west.done(&["link", "trust", "east", "--fingerprint", &key]);
    assert_ne!(west.link("east").unwrap()["state"], "distrusted");
    let printed = west.fails(REFUSED, &["link", "resume", "east"]);
    assert!(printed.contains("not stopped"), "{printed}");
    for who in ["north", "SHA256:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"] {
        for order in ["trust", "distrust", "resume"] {
            let printed = west.fails(REFUSED, &["link", order, who]);
            assert!(printed.contains("link list"), "{printed}");
        }
    }
    west.fails(USAGE, &["link", "trust", &at, "--fingerprint", "SHA256:short"]);
}

#[test]
#[ignore = "slow: tests/all"]
fn names_behind_the_at_are_unique_and_another_can_be_chosen() {
    let west = named("west");
    let other = named("east");
    let east = named("east");
    for cluster in [&west, &east, &other] {
        cluster.leader();
    }
    let trust = |code, of: &Cluster, more: &[&str]| {
        let at = of.address(1).to_string();
        let key = of.fingerprint();
        let words = [&["link", "trust", &at, "--fingerprint", &key], more].concat();
        west.fails(code, &words)
    };
    trust(0, &east, &[]);
    for (name, why) in [
        (None, "another cluster"),
        (Some("west"), "this cluster itself"),
        (Some("East!"), "cannot be a cluster's name"),
    ] {
        let more: Vec<&str> = name.iter().flat_map(|name| ["--as", name]).collect();
        let printed = trust(REFUSED, &other, &more);
        assert!(printed.contains(why) && printed.contains("--as"), "{printed}");
    }
    trust(0, &other, &["--as", "far-east"]);
    let near = west.link("east").unwrap();
    let far = west.link("far-east").unwrap();
    assert_eq!((&near["announced"], &far["announced"]), (&"east".into(), &"east".into()));
    assert_ne!(near["fingerprint"], far["fingerprint"]);
    // Another name for a cluster that is already trusted.
    trust(0, &east, &["--as", "near"]);
    assert!(west.link("near").is_some() && west.link("east").is_none());
    let printed = trust(REFUSED, &west, &[]);
    assert!(printed.contains("of this cluster itself"), "{printed}");
}

/// Two clusters that use the same UDP port for discovery.
fn in_one_network(n: u32, more: impl Fn(Setup) -> Setup) -> (Cluster, Cluster) {
    let west = more(Cluster::setup().named("west")).start(n);
    let east = more(Cluster::setup().named("east").discovery(west.discovery())).start(1);
    west.leader();
    east.leader();
    (west, east)
}

/// Waits until `cluster` lists the other one at this address.
#[track_caller]
fn shows(cluster: &Cluster, name: &str, address: &str) -> Value {
    wait_until(SOON, &format!("{name} at {address} is in the map"), || {
        cluster.link(name).filter(|link| link["addr"] == address)
    })
}

#[test]
fn clusters_on_one_network_discover_each_others_leaders() {
    let (mut west, mut east) = in_one_network(3, |setup| setup);
    let leader = west.leader().node_id;
    let heard = shows(&east, "west", &west.address(leader).to_string());
    assert_eq!(heard["fingerprint"], west.fingerprint());
    let heard = shows(&west, "east", &east.address(1).to_string());
    assert_eq!(
        (&heard["state"], &heard["fingerprint"]),
        (&"seen".into(), &east.fingerprint().into())
    );
    // The new leader's address replaces the previous one.
    west.kill(leader);
    let others: Vec<_> = west.node_ids().into_iter().filter(|node_id| *node_id != leader).collect();
    let next = west.leader_among(&others).node_id;
    shows(&east, "west", &west.address(next).to_string());
    let json: Value = serde_json::from_str(&east.done(&["link", "list", "--json"])).unwrap();
    assert_eq!(json["links"].as_array().unwrap().len(), 1, "one node of one cluster: {json}");
    // Every server knows the other cluster, not only the leader. Nobody is left to announce it
    // again.
    west.up(leader);
    west.leader();
    east.kill(1);
    west.kill(next);
    let others: Vec<_> = west.node_ids().into_iter().filter(|node_id| *node_id != next).collect();
    west.leader_among(&others);
    shows(&west, "east", &east.address(1).to_string());
}

#[test]
#[ignore = "slow: tests/all"]
fn a_cluster_that_nobody_trusts_is_never_connected_to() {
    let (west, mut east) = in_one_network(1, |setup| setup);
    let at = east.address(1);
    shows(&west, "east", &at.to_string());
    let key = east.fingerprint();
    east.kill(1);
    let listener = TcpListener::bind(at).unwrap();
    listener.set_nonblocking(true).unwrap();
    watch(Duration::from_secs(8), "nobody connects to a cluster that was only seen", || {
        listener.accept().map_or(Ok(()), |(_, from)| Err(from.to_string()))
    });
    // West connects as soon as it trusts east.
    west.done(&["link", "trust", "east", "--fingerprint", &key]);
    wait_until(SOON, "a trusted cluster is connected to", || listener.accept().ok());
}

#[test]
#[ignore = "slow: tests/all"]
fn a_configured_address_needs_no_broadcast_and_announces_nothing() {
    let east = Cluster::setup().named("east").start(3);
    let leader = east.leader().node_id;
    let follower = east.node_ids().into_iter().find(|node_id| *node_id != leader).unwrap();
    let nobody = format!("{}:7101", east.elsewhere(1));
    let links = format!("{nobody},{}", east.address(follower));
    let west = Cluster::setup().named("west").discovery(0).option("--links", &links).start(1);
    west.leader();
    let heard = shows(&west, "east", &east.address(follower).to_string());
    assert_eq!(
        (&heard["state"], &heard["fingerprint"]),
        (&"seen".into(), &east.fingerprint().into())
    );
    let printed = east.done(&["link", "list"]);
    assert!(printed.contains("no other cluster"), "{printed}");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_link_moves_on_to_another_server_where_its_own_is_gone() {
    let mut east = Cluster::setup().named("east").start(3);
    east.leader();
    let mut west = named("west");
    west.leader();
    let links = [(&west, &east, east.address(1)), (&east, &west, west.address(1))];
    for (here, there, at) in links {
        here.trusts(at, &there.fingerprint());
    }
    let is_up = |west: &Cluster| west.link("east").filter(|link| link["state"] == "up");
    wait_until(SOON, "the link is up", || is_up(&west));
    let first = east.address(1).to_string();
    wait_until(SOON, "it was asked for its other servers", || {
        let log = west.node(1).wrote("log");
        log.lines().any(|line| line.contains("seek.met") && line.contains(&first)).then_some(())
    });
    east.kill(1);
    wait_until(Duration::from_secs(40), "the link is up by another server", || {
        is_up(&west).filter(|link| link["addr"] != first)
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn new_clusters_are_trusted_if_the_operator_enables_it() {
    let (west, east) =
        in_one_network(1, |setup| setup.variable("RUSTCHAT_TRUST_NEW_LINKS", "true"));
    wait_until(SOON, "both links are up", || {
        let both = [west.link("east")?, east.link("west")?];
        both.iter().all(|link| link["state"] == "up").then_some(())
    });
    // Trust that an administrator has withdrawn is not given again.
    west.done(&["link", "distrust", "east"]);
    watch(Duration::from_secs(5), "it stays distrusted", || {
        let state = west.link("east").unwrap()["state"].clone();
        if state == "distrusted" { Ok(()) } else { Err(state.to_string()) }
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn a_user_names_one_of_several_clusters_and_it_becomes_the_default() {
    let (west, east) = in_one_network(1, |setup| setup);
    let bob = west.person("bob").anywhere();
    let printed = ends(&bob.run(&["--send", "bob"], &["where?"]), USAGE);
    assert!(
        printed.contains("west") && printed.contains("east") && printed.contains("--cluster"),
        "{printed}"
    );
    ends(&bob.run(&["--send", "bob", "--cluster", "east"], &["here"]), 0);
    // Without `--cluster`, the client uses the same cluster as last time.
    ends(&bob.run(&["--send", "bob"], &["here again"]), 0);
    let known = |cluster: &Cluster| {
        cluster.status_json()["nodes"][0]["messages_accepted"].as_u64().unwrap()
    };
    assert_eq!((known(&east), known(&west)), (2, 0));
    ends(&bob.run(&["--send", "bob", "--cluster", "west"], &["and there"]), 0);
    assert_eq!((known(&east), known(&west)), (2, 1));
}

#[test]
#[ignore = "slow: tests/all"]
fn on_a_terminal_a_person_compares_the_key_and_says_yes() {
    let (west, east) = west_and_east();
    let at = east.address(1).to_string();
    let conf = west.conf();
    let conf = conf.to_str().unwrap();
    for answer in ["no", "yes"] {
        let words = ["link", "trust", &at, "--nodes", conf];
        let mut terminal = Terminal::run(west.home(), words);
        terminal.wait_for(SOON, &east.fingerprint());
        terminal.wait_for(SOON, "(yes/no)?");
        terminal.keys(&format!("{answer}\r"));
        assert_eq!(terminal.ended(SOON) == 0, answer == "yes");
        assert_eq!(west.link("east").is_some(), answer == "yes", "{}", terminal.text());
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_link_survives_a_new_certificate_authority_once_its_key_is_pinned() {
    let (west, mut east) = west_and_east();
    west.trusts(east.address(1), &east.fingerprint());
    east.trusts(west.address(1), &west.fingerprint());
    let alice = west.person("alice");
    let bob = east.person("bob");
    bob.register();
    alice.send("bob@east", &["before"]);
    bob.send("alice@west", &["hello"]);

    east.kill(1);
    std::fs::remove_dir_all(east.home().join("keys")).unwrap();
    east.done(&["keys", "init"]);
    east.up(1);
    east.leader();
    alice.send("bob@east", &["queued"]);
    let at = east.address(1).to_string();
    let key = east.fingerprint();
    let printed = west.fails(AUTH, &["link", "trust", &at, "--fingerprint", &key]);
    assert!(printed.contains("THE KEY HAS CHANGED") && printed.contains("link rekey"), "{printed}");
    let printed = west.fails(AUTH, &["link", "trust", "east", "--fingerprint", &key]);
    assert!(!printed.contains("has the key") && printed.contains("link rekey"), "{printed}");
    west.fails(USAGE, &["link", "rekey", "east"]);
    assert_ne!(west.link("east").unwrap()["fingerprint"], key);

    west.done(&["link", "rekey", "east", "--fingerprint", &key]);
    let is_up = || {
        let both = [west.link("east")?, east.link("west")?];
        both.iter().all(|link| link["state"] == "up" && link["queued"] == 0).then_some(())
    };
    wait_until(Duration::from_secs(60), "the links are up, with nothing queued", is_up);
    let bob = east.person("bob").elsewhere("new laptop");
    let history = ends(&bob.command("export", &["alice@west"]), 0);
    assert!(["before", "hello", "queued"].iter().all(|text| history.contains(text)), "{history}");

    // Connections that were authenticated with a key end when another one is pinned.
    let other = Fingerprint::from([7; 32]).to_string();
    west.done(&["link", "rekey", "east", "--fingerprint", &other]);
    alice.send("bob@east", &["withheld"]);
    wait_until(Duration::from_secs(60), "both directions are down", || {
        let both = [west.link("east")?, east.link("west")?];
        both.iter().all(|link| link["state"] == "down").then_some(())
    });
    let history = ends(&bob.command("export", &["alice@west"]), 0);
    assert!(!history.contains("withheld"), "{history}");
}

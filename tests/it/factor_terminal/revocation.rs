//! A user revokes a device that has added others.

use super::*;
use crate::harness::{Terminal, ends};
use crate::irc::socket::Irc;

/// Creates a login link and a token on a laptop, and uses the token. Returns the laptop's ID and
/// that of the link.
fn lose_laptop(cluster: &Cluster, token_name: &str) -> (String, String) {
    let laptop = cluster.person("alice").elsewhere(token_name).known();
    let link = json(&laptop, "devices add");
    let token = json(&laptop, &format!("irc add {token_name}"));
    let token = token["token"].as_str().unwrap();
    Irc::log_in(crate::irc::address(cluster, 1), "alice", token, "").expect(" 001 alice ");
    let devices = json(&laptop, "devices list");
    let of_link =
        devices["devices"].as_array().unwrap().iter().find(|it| it["id"] == link["device"]);
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    (text(&of_link.unwrap()["added_by"]), text(&link["device"]))
}

fn token_names(person: &Person) -> Vec<Value> {
    let tokens = json(person, "irc list");
    tokens["tokens"].as_array().unwrap().iter().map(|it| it["name"].clone()).collect()
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn a_revocation_names_what_it_cancelled_and_offers_to_revoke_the_descendants() {
    let cluster = cluster();
    let desk = registered(&cluster, "alice");
    let (laptop, link) = lose_laptop(&cluster, "relay");
    assert!(!ends(&run(&desk, "devices list"), 0).contains("ADDED BY"));
    let mut listing = Terminal::run(desk.home(), command(&desk, "devices list").get_args());
    listing.wait_for(SOON, "ADDED BY");
    assert_eq!(listing.ended(SOON), 0);
    let revoked = json(&desk, &format!("devices revoke {laptop}"));
    assert_eq!(revoked["cancelled"][0]["id"], link);
    assert_eq!(revoked["descendants"][0]["name"], "relay");
    assert_eq!(token_names(&desk), ["relay"]);
    assert!(
        ends(&run(&desk, &format!("devices revoke {laptop}")), 0).contains("--with-descendants")
    );
    ends(&run(&desk, &format!("devices revoke {laptop} --with-descendants")), 0);
    assert_eq!(token_names(&desk), [""; 0]);

    let (laptop, _) = lose_laptop(&cluster, "bouncer");
    let revoke = command(&desk, &format!("devices revoke {laptop}"));
    let mut terminal = Terminal::run(desk.home(), revoke.get_args());
    terminal.wait_for(SOON, "Revoke them too");
    assert!(terminal.text().contains("bouncer"), "{}", terminal.text());
    terminal.keys("yes\r");
    assert_eq!(terminal.ended(SOON), 0);
    assert_eq!(token_names(&desk), [""; 0]);
}

//! An administrator revokes what a device has added, or all that is new.

use super::policy::{admin, admin_json, assert_has};
use super::*;
use crate::harness::{Flow, Guard, Terminal, ends, texts, wait_until};
use crate::irc::socket::Irc;
use std::fs;

/// `USER KIND LABEL` of each credential.
fn names(credentials: &Value) -> Vec<String> {
    let name =
        |it: &Value| ["user", "kind", "label"].map(|key| it[key].as_str().unwrap()).join(" ");
    credentials.as_array().unwrap().iter().map(|it| name(it).trim().to_owned()).collect()
}

fn valid_devices(cluster: &Cluster, user: &str) -> u64 {
    admin_json(cluster, &format!("user show {user}"))["user"]["devices"].as_u64().unwrap()
}

/// Creates an IRC token, and connects with it.
fn use_token(cluster: &Cluster, person: &Person, label: &str) -> Irc {
    let token = json(person, &format!("irc add {label}"));
    let address = crate::irc::address(cluster, 1);
    let mut irc = Irc::log_in(address, &person.name, token["token"].as_str().unwrap(), "");
    irc.expect(" 001 ");
    irc
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn revoking_an_operators_laptop_follows_its_links_into_other_accounts() {
    let (cluster, alice) = start(Stores::Embedded, 1);
    let mut app = enrol(&alice);
    admin(&cluster, 0, "user operator alice on");
    admin(&cluster, 0, "rooms add ops");
    let devices = admin_json(&cluster, "user devices alice");
    let laptop = devices["devices"][0]["id"].as_str().unwrap().to_owned();
    let operator = |line: &str| {
        let output = as_operator(&cluster, &alice, line).output().unwrap();
        ends(&output, 0);
        texts(&output).0.trim().to_owned()
    };
    json(&alice, &format!("irc add spare --code {}", app.recovery_code()));
    operator("hook add ops --name leak");
    operator("user add dave --link");
    let link = operator("user add mallory --link");
    let mallory = cluster.person("mallory").known();
    ends(&mallory.run(&["--link", &link, "--send", "mallory"], &["in"]), 0);
    let mut irc = use_token(&cluster, &mallory, "relay");
    let conf = cluster.conf();
    let in_terminal = |line: &str| {
        Terminal::run(cluster.home(), line.split(' ').chain(["--nodes", conf.to_str().unwrap()]))
    };
    in_terminal("user devices mallory").wait_for(SOON, &laptop[..12]);
    assert!(admin(&cluster, 0, "user devices mallory").contains(" relay\n"));
    let trail = admin(&cluster, 0, "events --json --kind admin");
    let record = trail.lines().find(|line| line.contains("user add mallory")).unwrap();
    assert_eq!(serde_json::from_str::<Value>(record).unwrap()["device"], *laptop);

    let revoked = admin_json(&cluster, &format!("user revoke alice {laptop}"));
    assert_eq!(names(&revoked["cancelled"]), ["alice token spare", "dave password_link"]);
    let descendants = names(&revoked["descendants"]);
    assert_eq!(descendants.len(), 3, "{descendants:?}");
    assert_eq!([&descendants[0], &descendants[2]], ["leak hook webhook", "mallory token relay"]);
    assert_eq!(admin_json(&cluster, "user show dave")["user"]["link_expires_at"], Value::Null);
    assert_eq!(valid_devices(&cluster, "mallory"), 2);
    ends(&as_operator(&cluster, &alice, "user list").output().unwrap(), AUTH);

    let reset = admin(&cluster, 0, "user reset-password alice --link");
    assert_has(&reset, "`rustchat user revoke alice --all`");

    // The laptop is revoked already.
    let again = admin(&cluster, 0, &format!("user revoke alice {laptop}"));
    assert_has(&again, &format!("rustchat user revoke alice {laptop} --with-descendants"));
    assert_has(&again, "revoking the webhooks stops their alerts");
    let mut terminal = in_terminal(&format!("user revoke alice {laptop}"));
    terminal.wait_for(SOON, "Revoke these too?");
    terminal.keys("y\r");
    assert_eq!(terminal.ended(SOON), 0);
    irc.expect("ERROR");
    assert_eq!(["mallory", "leak"].map(|user| valid_devices(&cluster, user)), [0, 0]);
    admin(&cluster, 64, &format!("user revoke alice {laptop}"));
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn an_operator_who_revokes_their_own_laptop_is_told_of_its_links_for_others() {
    let (cluster, laptop) = start(Stores::Embedded, 1);
    let lost = device_of(&laptop);
    admin(&cluster, 0, "user operator alice on");
    ends(&as_operator(&cluster, &laptop, "user add dave --link").output().unwrap(), 0);
    let desk = cluster.person("alice").elsewhere("desk").known();
    let printed = ends(&command(&desk, &format!("devices revoke {lost}")).output().unwrap(), 0);
    assert_has(&printed, "links or devices of other users, which still work");
    let revoked = admin_json(&cluster, &format!("user revoke alice {lost}"));
    assert_eq!(names(&revoked["cancelled"]), ["dave password_link"]);
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn everything_added_since_a_time_is_revoked_or_named() {
    let (cluster, alice) = start(Stores::Embedded, 1);
    let bob = cluster.person("bob");
    bob.register();
    let bob = bob.known();
    for line in ["user revoke bob --all", "rooms add ops", "user add early --link"] {
        admin(&cluster, 0, line);
    }
    let since = jiff::Timestamp::now();
    // This device is old, but its access is not.
    bob.send("bob", &["back"]);
    let mut irc = use_token(&cluster, &alice, "relay");
    enrol(&alice);
    for line in ["user add late --link", "hook add ops --name alerts", "bot add ci", "invite add"] {
        admin(&cluster, 0, line);
    }
    let sweep = format!("user revoke --everybody --added-since {since}");
    let plan = admin_json(&cluster, &format!("{sweep} --dry-run"));
    let planned = names(&plan["revoked"]);
    let users: Vec<_> = planned.iter().map(|it| it.split(' ').next().unwrap()).collect();
    assert_eq!(users, ["alice", "bob", "late"], "{planned:?}");
    let spared = plan["spared"].as_array().unwrap().iter().map(|it| it["kind"].as_str().unwrap());
    assert_eq!(Vec::from_iter(spared), ["factor", "user", "hook", "bot", "invitation"]);
    assert_eq!(valid_devices(&cluster, "bob"), 1);

    let printed = admin(&cluster, 0, &sweep);
    for part in ["relay", ": 3 revoked", "rustchat user reset-factor alice", "rustchat hook revoke"]
    {
        assert_has(&printed, part);
    }
    irc.expect("ERROR");
    assert_eq!(["alice", "bob", "alerts"].map(|user| valid_devices(&cluster, user)), [1, 0, 1]);
    let has_link = |user| {
        admin_json(&cluster, &format!("user show {user}"))["user"]["link_expires_at"].is_string()
    };
    assert_eq!(["early", "late"].map(has_link), [true, false]);
    assert_has(&admin(&cluster, 0, &sweep), ": 0 revoked");
    assert_has(&admin(&cluster, 64, "user revoke --everybody --added-since 2999-01-01"), "future");
    for wrong in ["--everybody", "bob --all --dry-run", "bob --all --added-since 1h"] {
        admin(&cluster, 64, &format!("user revoke {wrong}"));
    }
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn a_sweep_names_new_passwords_operators_and_tokens_of_old_accounts() {
    let (cluster, _alice) = start(Stores::Embedded, 1);
    for line in ["user add bob", "user add carol", "bot add ci", "user operator carol on"] {
        admin(&cluster, 0, line);
    }
    let since = jiff::Timestamp::now();
    for line in ["user operator alice on", "user reset-password bob", "bot token ci"] {
        admin(&cluster, 0, line);
    }
    let sweep = admin_json(&cluster, &format!("user revoke --everybody --added-since {since}"));
    let spared =
        sweep["spared"].as_array().unwrap().iter().map(|it| it["revoke"].as_str().unwrap());
    let commands = ["user operator alice off", "user reset-password bob --link", "bot token ci"];
    assert_eq!(Vec::from_iter(spared), commands.map(|line| format!("rustchat {line}")));
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn a_sweep_of_ten_thousand_users_survives_the_leader() {
    let mut cluster = Cluster::start(3);
    cluster.healthy();
    cluster.newest_format();
    let rows: String = (0..10_000).map(|number| format!("user{number}\n")).collect();
    let file = cluster.home().join("staff.csv");
    fs::write(&file, format!("user\n{rows}")).unwrap();
    cluster.done(&["user", "import", file.to_str().unwrap(), "--links"]);
    // The command uses the first server, so it loses its own server too.
    cluster.make_leader(1);
    let mut sweep = cluster.program();
    sweep.args(["user", "revoke", "--everybody", "--added-since", "1h"]);
    sweep.env("RUSTCHAT_NODES", cluster.conf()).stdout(Stdio::null()).stderr(Stdio::null());
    let before = cluster.status_of(1).unwrap().applied;
    let mut sweep = Guard(sweep.spawn().unwrap());
    wait_until(SOON, "the sweep has begun", || {
        (cluster.status_of(1)?.applied.0 > before.0 + 1).then_some(())
    });
    cluster.kill(1);
    assert!(sweep.0.wait().unwrap().success());
    let users = admin_json(&cluster, "user list")["users"].take();
    let users = users.as_array().unwrap();
    let with_link = users.iter().filter(|user| user["link_expires_at"].is_string());
    assert_eq!((users.len(), with_link.count()), (10_000, 0));
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn each_revocation_names_the_server_that_is_cut_off() {
    let cluster = Cluster::setup().proxied().start(3);
    cluster.healthy();
    cluster.newest_format();
    cluster.person("bob").register();
    let revoke_all = || admin_json(&cluster, "user revoke bob --all");
    wait_until(SOON, "all servers confirm", || revoke_all().get("warning").is_none().then_some(()));
    cluster.person("carol").register();
    cluster.make_leader(1);
    cluster.paths().part(&[3], 3, Flow::Swallow);
    let revoked = admin_json(&cluster, "user revoke carol --all");
    assert!(revoked["unapplied_servers"].as_array().unwrap().contains(&"3".into()), "{revoked}");
    for line in [
        "user revoke --everybody --added-since 1h",
        "user reset-password bob",
        "user reset-password bob --link",
        "user disable bob",
    ] {
        let printed = admin(&cluster, 0, line);
        assert!(
            printed.contains("3 has not confirmed") || printed.contains("3 have not"),
            "{printed}"
        );
    }
}

//! Notices for IRC clients, and records in the audit trail.

use super::*;
use crate::harness::wait_until;
use crate::irc::{self, add_token, socket::Irc};
use rustchat_chat::command::RoomAction;
use rustchat_chat::ids::ConversationId;
use rustchat_wire::message::NewToken;

const NOTICE: &str = " NOTICE alice :new on your account";

fn notices(irc: &mut Irc) -> Vec<String> {
    irc.send("PING :end");
    irc.until(":end").into_iter().filter(|line| line.contains(NOTICE)).collect()
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn an_irc_client_is_told_of_each_new_device_even_if_it_was_offline() {
    let (cluster, laptop) = start(Stores::Embedded, 1);
    let token = add_token(&laptop, &["phone"]);
    let log_in_irc = || Irc::log_in(irc::address(&cluster, 1), "alice", &token, "");
    let [first, second] = [1, 2].map(|number| DeviceId([number; 16]));
    log_in(&cluster, 1, first, "").unwrap();
    // This connection breaks before the client has confirmed the notice.
    log_in_irc().expect(NOTICE);
    let mut irc = log_in_irc();
    assert!(irc.expect(NOTICE).contains(&first.short()));
    log_in(&cluster, 1, second, "").unwrap();
    let notice = irc.expect(NOTICE);
    assert!(notice.contains(&second.short()) && !notice.contains(&first.short()), "{notice}");
    irc.expect("PING ");
    // Its echo follows the command that records what the client has been told.
    irc.ask("AWAY :gone", " 306 ");
    let mut irc = log_in_irc();
    irc.expect(" 376 ");
    assert_eq!(notices(&mut irc), [""; 0]);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_client_of_an_earlier_release_gets_one_warning_per_ping_until_it_has_confirmed_all() {
    let (cluster, laptop) = start(Stores::Embedded, 1);
    let connect = || {
        let features = ClientFeatures::WARNINGS | ClientFeatures::PRESENCE;
        let mut raw = Raw::connect_with(cluster.address(1), DeviceId([1; 16]), features);
        raw.accepts_all_replies = true;
        raw.login("alice", PASSWORD);
        raw
    };
    // The warnings that arrive before the answer to a ping.
    let ping = |raw: &mut Raw| {
        raw.send(&Request::Ping(1));
        let mut warnings = Vec::new();
        raw.until("the answer", |reply| match reply {
            Reply::Warning { text, .. } => {
                warnings.push(text);
                None
            }
            Reply::Pong(1) => Some(()),
            _ => None,
        });
        warnings
    };
    drop(connect());
    add_token(&laptop, &["phone"]);
    cluster.done(&["login-policy", "--second-factor", "all"]);
    // The first connection ends before it has confirmed the second warning.
    for is_confirmed in [false, true] {
        let mut raw = connect();
        raw.resume(Vec::new());
        let [first] = &ping(&mut raw)[..] else { panic!("one warning") };
        assert!(first.contains("new on your account"), "{first}");
        if is_confirmed {
            let [second] = &ping(&mut raw)[..] else { panic!("one warning") };
            assert!(second.contains("requires a second factor"), "{second}");
        }
    }
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn requiring_a_factor_keeps_an_irc_client_that_sends_the_password() {
    let (cluster, laptop) = start(Stores::Embedded, 1);
    cluster.person("bob").register();
    let log_in_irc = |name: &str| {
        let mut irc = Irc::connect(irc::address(&cluster, 1));
        irc.send(&format!("PASS :the password of {name}\nNICK {name}\nUSER u 0 * u"));
        irc
    };
    log_in_irc("alice").expect(" 376 ");
    cluster.done(&["login-policy", "--second-factor", "all"]);
    for _ in 0..3 {
        log_in_irc("alice").expect("this cluster requires a second factor");
    }
    assert!(log_in_irc("bob").expect(" 464 ").contains("second factor"));
    assert_eq!(json(&laptop, "devices")["devices"].as_array().unwrap().len(), 2);
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn the_audit_trail_has_each_change_of_access_with_the_acting_device() {
    let (cluster, laptop) = start(Stores::Embedded, 1);
    cluster.person("bob").register();
    let own = device_of(&laptop);
    let has_record = |device: DeviceId, text: &str| {
        wait_until(SOON, &format!("the trail has {text:?}"), || {
            let trail = cluster.done(&["events", "--json", "--kind", "audit"]);
            let mut records =
                trail.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
            let is_it = |record: Value| {
                let recorded = record["text"].as_str().unwrap();
                recorded.contains(text)
                    && recorded.contains(&format!("[device {}]", device.short()))
            };
            records.any(is_it).then_some(())
        });
    };
    has_record(own, "registered");
    json(&laptop, "irc add sparekey");
    has_record(own, "\"sparekey\": done");
    json(&laptop, "devices add");
    has_record(own, "\"unused link\": done");
    json(&laptop, "irc revoke sparekey");
    has_record(own, "asked to revoke ");

    // An intruder hangs up without waiting for the answer.
    let other = DeviceId([1; 16]);
    let mut raw = Raw::connect_with(cluster.address(1), other, ClientFeatures::ROOMS);
    raw.login("alice", PASSWORD);
    raw.resume(Vec::new());
    has_record(other, "logged in with the password");
    let action = RoomAction::Create { name: "ops".into(), topic: String::new(), private: true };
    raw.send(&Request::ChangeRoom { request: 1, room: ConversationId(0), action });
    let room = raw.until("the room", |reply| match reply {
        Reply::Conversations(listed) => listed.iter().find(|it| it.room.is_some()).map(|it| it.id),
        _ => None,
    });
    let role = rustchat_chat::rows::RoomRole::Invited;
    let action = RoomAction::SetRole { user: raw.lookup("bob"), role };
    raw.send(&Request::ChangeRoom { request: 2, room, action });
    has_record(other, "set the role of bob in #ops to invited: done");
    let token = NewToken {
        device: DeviceId([2; 16]),
        token_hash: [2; 32],
        label: "unseen".to_owned(),
        no_replay: false,
        code: Secret::default(),
    };
    raw.send(&Request::NewToken { request: 3, token });
    drop(raw);
    has_record(other, "\"unseen\"");

    let guesser = cluster.person("alice").known().with_password("a guess");
    let passwd = command(&guesser, "passwd --new-password-file password").output().unwrap();
    assert_eq!(passwd.status.code(), Some(AUTH));
    has_record(own, "tried to change the password");
    let laptop = guesser.with_password(PASSWORD);

    // The user has no factor, so nobody checks this code.
    let unchecked = DeviceId([3; 16]);
    log_in(&cluster, 1, unchecked, "123456").unwrap();
    has_record(unchecked, "logged in with the password [");

    let mut app = enrol(&laptop);
    has_record(own, "set up a second factor: done");
    let removal =
        command(&laptop, &format!("factor remove --code {}", app.recovery_code())).output();
    assert!(removal.unwrap().status.success());
    has_record(own, "remove the second factor: done");
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn an_irc_client_is_told_once_that_an_administrator_has_reset_the_factor() {
    let (cluster, laptop) = start(Stores::Embedded, 1);
    let token = add_token(&laptop, &["phone"]);
    enrol(&laptop);
    cluster.done(&["user", "reset-factor", "alice"]);
    // An intruder who enrols must not hide the reset.
    enrol(&cluster.person("alice").elsewhere("intruder").known());
    let log_in_irc = || Irc::log_in(irc::address(&cluster, 1), "alice", &token, "");
    let mut irc = log_in_irc();
    irc.expect("an administrator removed your second factor");
    irc.expect("PING ");
    irc.ask("AWAY :gone", " 306 ");
    let mut irc = log_in_irc();
    irc.send("PING :end");
    assert!(!irc.until(":end").concat().contains("second factor"));
}

#[test]
#[ignore = "slow: tests/all"]
fn an_irc_client_is_told_once_of_a_password_reset_that_leaves_it_logged_in() {
    let (cluster, laptop) = start(Stores::Embedded, 1);
    let token = add_token(&laptop, &["phone"]);
    let log_in_irc = || Irc::log_in(irc::address(&cluster, 1), "alice", &token, "");
    let mut irc = log_in_irc();
    cluster.done(&["user", "reset-password", "alice", "--keep-devices"]);
    irc.expect("an administrator reset your password");
    irc.expect("PING ");
    irc.ask("AWAY :gone", " 306 ");
    drop(irc);
    cluster.done(&["user", "reset-password", "alice", "--keep-devices", "--link"]);
    let mut irc = log_in_irc();
    irc.expect("an administrator reset your password");
    irc.expect("PING ");
    irc.ask("AWAY :gone again", " 306 ");
    let mut irc = log_in_irc();
    irc.send("PING :end");
    assert!(!irc.until(":end").concat().contains("your password"));
}

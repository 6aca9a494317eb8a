//! What IRC clients are told when a user's name changes or goes to somebody else.

use super::socket::Irc;
use super::{address, start, up};
use crate::harness::{LEADER, Stores, wait_until};
use crate::links::trust;

fn unread(irc: &mut Irc) -> String {
    irc.send("PING :end");
    irc.until(":end").concat()
}

#[test]
#[ignore = "slow: tests/all"]
fn only_those_who_know_a_renamed_user_get_the_new_nick() {
    let (cluster, _) = start(1);
    let [mut bob, mut member, mut contact, mut stranger] =
        ["bob", "carol", "dan", "eve"].map(|nick| Irc::register(address(&cluster, 1), nick, ""));
    bob.ask("JOIN #ops", " 366 ");
    member.ask("JOIN #ops", " 366 ");
    bob.send("PRIVMSG dan :hello");
    contact.expect(":hello");
    cluster.done(&["user", "rename", "bob", "robert"]);
    for irc in [&mut member, &mut contact] {
        irc.expect(":bob!bob@bob.rustchat NICK robert");
    }
    assert!(!unread(&mut stranger).contains("robert"));
    cluster.done(&["user", "delete", "robert", "--yes"]);
    member.expect(" KICK #ops robert");
    assert!(!unread(&mut contact).contains(" NICK "));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_first_message_to_the_former_nick_of_a_contact_gets_a_warning() {
    const WARNING: &str = "starts a new conversation";
    let (cluster, _) = start(1);
    let register = |nick| Irc::register(address(&cluster, 1), nick, "");
    let mut dan = register("dan");
    for nick in ["bob", "carol"] {
        let mut contact = register(nick);
        dan.send(&format!("PRIVMSG {nick} :hello"));
        contact.expect(":hello");
    }
    assert!(!unread(&mut dan).contains(WARNING));
    drop(dan);
    cluster.done(&["user", "rename", "bob", "robert"]);
    cluster.done(&["user", "delete", "carol", "--yes"]);
    let mut dan = Irc::log_in(address(&cluster, 1), "dan", "secret", "");
    for (nick, reason) in [("bob", "is now robert"), ("carol", "a user who has left")] {
        let mut namesake = register(nick);
        dan.send(&format!("PRIVMSG {nick} :one\nPRIVMSG {nick} :two"));
        assert!(dan.expect(WARNING).contains(reason));
        namesake.expect(":two");
        assert!(!unread(&mut dan).contains(WARNING));
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_message_to_a_nick_that_has_moved_between_contacts_gets_one_warning() {
    let (cluster, _) = start(1);
    let [mut dan, mut bob, mut ben] =
        ["dan", "bob", "ben"].map(|nick| Irc::register(address(&cluster, 1), nick, ""));
    dan.send("PRIVMSG bob :hello\nPRIVMSG ben :hello");
    bob.expect(":hello");
    ben.expect(":hello");
    drop(dan);
    cluster.done(&["user", "rename", "bob", "robert"]);
    cluster.done(&["user", "rename", "ben", "bob"]);
    let mut dan = Irc::log_in(address(&cluster, 1), "dan", "secret", "");
    let mut ben = Irc::log_in(address(&cluster, 1), "bob", "secret", "");
    dan.send("PRIVMSG bob :one\nPRIVMSG bob :two");
    ben.expect(":two");
    assert_eq!(unread(&mut dan).matches("The bob that you know is now robert").count(), 1);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_first_message_from_the_former_nick_of_a_contact_gets_a_warning() {
    let (cluster, _) = start(1);
    let register = |nick| Irc::register(address(&cluster, 1), nick, "");
    let mut dan = register("dan");
    let mut contact = register("bob");
    contact.send("PRIVMSG dan :hello");
    assert!(!dan.until(":hello").concat().contains("new conversation"));
    cluster.done(&["user", "rename", "bob", "robert"]);
    let mut namesake = register("bob");
    for (text, is_first) in [(":one", true), (":two", false)] {
        namesake.send(&format!("PRIVMSG dan {text}"));
        assert_eq!(dan.until(text).concat().contains("that you know is now robert"), is_first);
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_first_message_to_the_former_nick_of_a_federated_contact_gets_a_warning() {
    let mut west = Stores::Embedded.setup().named("west").start(1);
    let mut east = Stores::Embedded.setup().named("east").beside(&west).start(1);
    for cluster in [&mut west, &mut east] {
        cluster.leader();
        cluster.kill(1);
        up(cluster, 1);
        cluster.leader();
    }
    trust(&west, &east);
    trust(&east, &west);
    let mut dan = Irc::register(address(&west, 1), "dan", "");
    let mut contact = Irc::register(address(&east, 1), "bob", "");
    dan.send("PRIVMSG bob/east :hello");
    contact.expect(":hello");
    wait_until(LEADER, "east knows that west supports renames", || {
        east.rustchat(&["user", "rename", "bob", "robert"]).status.success().then_some(())
    });
    dan.expect(" NICK robert/east");
    let mut namesake = Irc::register(address(&east, 1), "bob", "");
    dan.send("PRIVMSG bob/east :one");
    namesake.expect(":one");
    assert!(unread(&mut dan).contains("The bob/east that you know is now robert/east"));
}

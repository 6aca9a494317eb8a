//! What IRC clients are told when a user's name changes or goes to somebody else.

use super::socket::Irc;
use super::{address, start};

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

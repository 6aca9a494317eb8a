//! Clients that break the rules harm nobody else.

use super::socket::{Irc, privmsg_texts};
use super::{add_token, address, start};

#[test]
#[ignore = "slow: tests/all"]
fn unauthenticated_clients_are_refused() {
    let (cluster, alice) = start(1);
    let at = address(&cluster, 1);
    let silent = Irc::connect(at);
    let mut irc = Irc::connect(at);
    irc.ask("PRIVMSG #ops :hi", " 451 ");
    irc.ask("NICK :a!b@c d", " 432 ");
    irc.send("NICK alice\nUSER u 0 * u");
    irc.ends("rustchat irc add");
    let forged = add_token(&alice, &["phone"])[..32].to_owned() + &"A".repeat(32);
    Irc::log_in(at, "alice", &forged, "").ends("not valid");
    Irc::log_in(at, "alice", "guess", "").ends("wrong name or password");

    let mut irc = Irc::connect(at);
    for name in ["NickServ", "ALICE", "аlice"] {
        irc.ask(&format!("NICK {name}\nREGISTER * * secret"), "FAIL REGISTER ");
    }
    irc.ends("");
    let mut endless = Irc::connect(at);
    endless.write(&[b'a'; 20_000]);
    endless.ends("too long");
    silent.ends("took too long");
}

#[test]
#[ignore = "slow: tests/all"]
fn bad_lines_are_refused_and_no_text_forges_a_line() {
    let (cluster, alice) = start(1);
    let [mut bob, mut eve] =
        ["bob", "eve"].map(|nick| Irc::register(address(&cluster, 1), nick, "echo-message"));
    for bad in [&b"PRIVMSG bob :\xff\xfe\r\n"[..], b"PRIVMSG bob :a\0b\r\n"] {
        eve.write(bad);
        eve.expect("FAIL PRIVMSG INVALID_UTF8");
        eve.expect(" NOTICE eve :The line was dropped");
    }
    eve.ask(&format!("PRIVMSG bob :{}", "a".repeat(600)), " 417 ");
    eve.ask("NICK alice", "the name of your account");
    let lines = "@batch=b PRIVMSG bob :line\n".repeat(101);
    eve.send("CAP REQ :batch draft/multiline\nBATCH +b draft/multiline bob");
    eve.ask(&format!("{lines}BATCH -b"), "FAIL BATCH MULTILINE_MAX_LINES");
    for habit in ["PRIVMSG NickServ :identify hunter2", "NS identify hunter2"] {
        eve.send(habit);
        assert!(!eve.until(":nickserv!").concat().contains("hunter2"));
    }
    eve.send("PRIVMSG bob :\x01DCC SEND x\x01\n:alice!a@b PRIVMSG bob :\x1b[2J");
    assert_eq!(bob.expect(" PRIVMSG "), ":eve!~u@eve.rustchat PRIVMSG bob :␛[2J");
    alice.send("bob", &["\x01VERSION\x01\rERROR :forged"]);
    assert_eq!(privmsg_texts(&bob.until("forged")), ["␁VERSION␁␍ERROR :forged"]);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_flood_arrives_whole_and_a_client_that_does_not_read_delays_nobody() {
    let (cluster, _) = start(1);
    let [mut flooder, mut reader, mut slow] = ["flooder", "reader", "slow"].map(|nick| {
        let mut irc = Irc::register(address(&cluster, 1), nick, "");
        irc.ask("JOIN #ops", " 366 ");
        irc
    });
    // The answers exceed the socket buffers.
    slow.send(&"VERSION\n".repeat(8_000));
    let all: Vec<String> = (0..3_000).map(|n| format!("{n:0400}")).collect();
    all.iter().for_each(|text| flooder.send(&format!("PRIVMSG #ops :{text}")));
    flooder.send("QUIT");
    for irc in [&mut reader, &mut slow] {
        assert!(privmsg_texts(&irc.until(&all[2_999])) == all);
    }
}

//! Tests threads, delayed messages and invitations over IRC.

use super::socket::{Irc, privmsg_texts, tag};
use super::{MODERN, address, up};
use crate::catching_up::Device;
use crate::harness::{Cluster, Stores};
use rustchat_chat::messages::{Body, Metadata};
use tokio::runtime::Runtime;

fn start() -> Cluster {
    let mut cluster = Stores::Embedded.setup().plain().of(1);
    up(&mut cluster, 1);
    cluster.newest_format();
    cluster
}

#[test]
#[ignore = "slow: tests/all"]
fn a_thread_message_and_a_delayed_one_are_marked() {
    let cluster = start();
    let runtime = Runtime::new().unwrap();
    let ann = runtime.block_on(Device::of(&cluster, "ann"));
    let ops = runtime.block_on(ann.create("ops"));
    let mut bob = Irc::register(address(&cluster, 1), "bob", MODERN);
    bob.ask("JOIN #ops", " 366 ");
    let say = |body| runtime.block_on(ann.say(ops, body));

    let root = say(Body::text("Shall I drop the table?")).id(0);
    bob.ask(&format!("@+reply={root} PRIVMSG #ops :Is it still in use?"), "in use?");
    say(Body::text("Yes").in_thread(root));
    assert_eq!(tag(&bob.expect("#ops :[thread] Yes"), "+reply"), root.to_string());
    assert_eq!(runtime.block_on(ann.reply_counts(ops)), [(root, 2)]);

    let metadata = Metadata { waited_ms: Some(3_600_000), ..Metadata::default() };
    say(Body::text("restart db2").with_metadata(metadata));
    assert!(bob.expect("Z] restart db2").contains("#ops :[written 20"));
}

#[test]
#[ignore = "slow: tests/all"]
fn an_invitee_is_paged_and_gets_the_briefing_when_they_join() {
    let cluster = start();
    let mut bob = Irc::register(address(&cluster, 1), "bob", MODERN);
    let mut eve = Irc::register(address(&cluster, 1), "eve", "");
    bob.ask("JOIN #war\nMODE #war +i\nPRIVMSG #war :an old secret", "an old secret");
    bob.ask("INVITE eve #war\nPRIVMSG #war :the briefing", "the briefing");
    eve.expect(" INVITE eve #war");
    bob.send("PRIVMSG #war :@eve are you there?");
    eve.expect(" NOTICE eve :eve: you were mentioned in #war");
    bob.send("PRIVMSG #war :[!urgent] @eve db2 is down");
    assert!(eve.expect("URGENT from bob").contains("JOIN #war and send"));

    eve.send("JOIN #war");
    let lines = eve.until("@eve db2 is down").concat();
    assert!(lines.contains("the briefing") && !lines.contains("an old secret"), "{lines}");
}

#[test]
#[ignore = "slow: tests/all"]
fn the_briefing_is_replayed_until_the_invitee_has_confirmed_it() {
    let cluster = start();
    let mut bob = Irc::register(address(&cluster, 1), "bob", MODERN);
    // Only eve confirms a position between her invitation and her `JOIN`.
    for (nick, confirms) in [("eve", true), ("dan", false)] {
        let room = format!("#{nick}");
        let mut invitee = Irc::register(address(&cluster, 1), nick, "");
        bob.send(&format!("JOIN {room}\nMODE {room} +i\nPRIVMSG {room} :an old secret"));
        bob.ask(&format!("INVITE {nick} {room}\nPRIVMSG {room} :the briefing"), "the briefing");
        if confirms {
            bob.send(&format!("PRIVMSG {nick} :confirmed"));
            invitee.expect(":confirmed");
            invitee.expect("PING ");
        }
        invitee.ask(&format!("JOIN {room}"), &format!(" JOIN {room}"));
        for expected in [&["the briefing", "later"][..], &["later"]] {
            invitee.send("QUIT");
            invitee.wait_for_close();
            bob.ask(&format!("PRIVMSG {room} :later"), ":later");
            invitee = Irc::log_in(address(&cluster, 1), nick, "secret", "");
            assert_eq!(privmsg_texts(&invitee.until(":later")), expected, "{nick}");
            invitee.expect("PING ");
        }
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_client_that_was_offline_when_its_user_joined_gets_the_briefing() {
    let cluster = start();
    let mut bob = Irc::register(address(&cluster, 1), "bob", MODERN);
    let mut eve = Irc::register(address(&cluster, 1), "eve", "");
    eve.send("QUIT");
    eve.wait_for_close();
    bob.ask("JOIN #war\nMODE #war +i\nINVITE eve #war\nPRIVMSG #war :the briefing", "the briefing");
    cluster.done(&["rooms", "join", "#war", "eve"]);
    bob.ask("PRIVMSG #war :later", ":later");
    let mut eve = Irc::log_in(address(&cluster, 1), "eve", "secret", "");
    assert_eq!(privmsg_texts(&eve.until(":later")), ["the briefing", "later"]);
}

#[test]
#[ignore = "slow: tests/all"]
fn an_invitee_is_told_what_the_replay_on_joining_leaves_out() {
    let cluster = start();
    let mut bob = Irc::register(address(&cluster, 1), "bob", MODERN);
    let mut eve = Irc::register(address(&cluster, 1), "eve", "");
    bob.ask("JOIN #war\nMODE #war +i\nINVITE eve #war\nPRIVMSG #war :@eve decide", "decide");
    bob.send(&"PRIVMSG #war :chatter\n".repeat(210));
    bob.ask("PRIVMSG #war :the last", "the last");
    let notice = eve.ask("JOIN #war", "NOTICE #war :Older");
    assert!(notice.contains("mentions of eve among them: 1."), "{notice}");
    eve.expect("the last");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_kick_withdraws_an_invitation() {
    let cluster = start();
    let mut bob = Irc::register(address(&cluster, 1), "bob", MODERN);
    let mut eve = Irc::register(address(&cluster, 1), "eve", "");
    bob.ask("JOIN #war\nMODE #war +i\nINVITE eve #war", " 341 ");
    bob.ask("KICK #war eve", " KICK #war eve");
    eve.ask("JOIN #war", " 473 ");
}

//! What IRC clients see of other users, across servers.

use super::socket::Irc;
use super::{address, start};
use crate::harness::{LEADER, Stores, wait_until};
use crate::links::linked;
use crate::presence::Watcher;

const WATCHING: &str = "away-notify extended-join extended-monitor message-tags setname";

#[test]
#[ignore = "slow: tests/all"]
fn clients_on_other_servers_see_who_is_away_and_who_is_offline() {
    let (cluster, _) = start(3);
    let mut eve = Irc::register(address(&cluster, 1), "eve", WATCHING);
    let mut dan = Irc::register(address(&cluster, 3), "dan", "");
    eve.ask("JOIN #ops", " 366 ");
    dan.ask("MONITOR + Bob", " 731 dan :Bob");
    let mut bob = Irc::register(address(&cluster, 2), "bob", "");
    dan.expect(" 730 dan :bob!");
    // Presence is not in the log: until it reaches eve's server, bob is away there as `offline`.
    wait_until(LEADER, "eve sees bob online", || {
        eve.ask("ISON bob", " 303 ").ends_with(":bob").then_some(())
    });

    bob.ask("SETNAME :Bob Ng\nAWAY :at lunch", " 306 ");
    bob.send("JOIN #ops");
    eve.expect(":bob!~u@bob.rustchat JOIN #ops bob :Bob Ng");
    eve.expect(":bob!~u@bob.rustchat AWAY :at lunch");
    eve.ask("PRIVMSG bob :hungry?", " 301 eve bob :at lunch");
    eve.ask("USERHOST bob", ":bob=-~u@bob.rustchat");
    let mut phone = Irc::log_in(address(&cluster, 2), "bob", "secret", WATCHING);
    phone.expect(" 306 ");
    bob.ask("AWAY", " 305 ");
    phone.expect(" 305 ");
    assert!(eve.expect(" AWAY").ends_with(" AWAY"));
    bob.send("SETNAME :Robert Ng");
    eve.expect(" SETNAME :Robert Ng");

    phone.ask("AWAY *", " 306 ");
    bob.send("QUIT");
    eve.expect(":bob!~u@bob.rustchat AWAY :offline");
    dan.expect(" 731 dan :Bob");
    dan.ask("PRIVMSG bob :there?", " 301 dan bob :offline");
    dan.ask("WHOWAS bob", " 314 dan bob ~u bob.rustchat * :Robert Ng");
    phone.ask("AWAY", " 305 ");
    assert!(eve.expect(" AWAY").ends_with(" AWAY"));
    wait_until(LEADER, "three users are online", || {
        dan.ask("LUSERS", " 251 ").contains(" 3 users and 0 invisible on 3 servers").then_some(())
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn nobody_is_told_of_users_outside_their_channels_or_of_private_rooms() {
    let (cluster, _) = start(1);
    let [mut bob, mut eve] =
        ["bob", "eve"].map(|nick| Irc::register(address(&cluster, 1), nick, WATCHING));
    bob.ask("JOIN #hr\nMODE #hr +i\nSETNAME :Bob Ng\nAWAY :interview", " 306 ");
    eve.send("PING settled\nLUSERS");
    let lines = eve.until(" 266 ").join("\n");
    assert!(!lines.contains("bob") && lines.contains(" 254 eve 1 "), "{lines}");
    eve.ask("MONITOR + bob", " 730 ");
    bob.send("AWAY :lunch");
    eve.expect(" AWAY :lunch");

    let others: Vec<_> = (0..100).map(|n| format!("n{n}")).collect();
    eve.ask(&format!("MONITOR + {}", others.join(",")), " 734 eve 100 n99 ");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_user_of_a_linked_cluster_is_online_only_for_their_contacts() {
    let (mut west, east) = linked(Stores::Embedded);
    west.kill(1);
    super::up(&mut west, 1);
    west.healthy();
    let [mut bob, mut eve] = ["bob", "eve"].map(|nick| Irc::register(address(&west, 1), nick, ""));
    let _carol = Watcher::register(&east, 1, "carol");
    wait_until(LEADER, "bob sees carol", || {
        let online = bob.ask("PRIVMSG carol/east :hello\nISON carol/east", " 303 ");
        online.ends_with(":carol/east").then_some(())
    });
    bob.ask("MONITOR + carol/east", " 730 bob :carol/east!");
    eve.ask("MONITOR + carol/east", " 731 eve :carol/east");
    assert!(eve.ask("ISON carol/east bob", " 303 ").ends_with(" :bob"));
    eve.ask("LUSERS", " :There are 2 users ");
}

#[test]
#[ignore = "slow: tests/all"]
fn names_and_bot_mode_reach_other_servers_and_cannot_pass_for_another_account() {
    let (cluster, _) = start(3);
    let mut eve = Irc::register(address(&cluster, 1), "eve", "message-tags");
    let mut bot = Irc::connect(address(&cluster, 2));
    bot.send("NICK DeployBot\nREGISTER * * secret\nUSER alice 0 * :Deploys things");
    bot.ask("MODE deploybot +B", " MODE DeployBot +B");
    bot.send("PRIVMSG eve :done");
    let line = eve.expect(":DeployBot!deploybot@deploybot.rustchat PRIVMSG eve :done");
    assert!(line.starts_with("@bot;"), "{line}");
    eve.ask("WHO deploybot", "B :0 Deploys things");
    eve.ask("WHOIS deploybot", " 335 eve DeployBot ");
    bot.ask("MODE deploybot -B", " MODE DeployBot -B");
    bot.send("PRIVMSG eve :human");
    assert!(!eve.expect(":human").contains("@bot"));

    bot.ask("JOIN #deploys", " 366 ");
    eve.ask("JOIN #deploys", " 366 ");
    bot.expect(":eve!~u@eve.rustchat JOIN");
    bot.ask("MODE #deploys +b *!*u@*.rustchat", " KICK #deploys eve ");
}

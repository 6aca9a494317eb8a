//! The terminal client finds and reads a public room without joining it.

use crate::harness::{Cluster, Person, Terminal, ends, wait_until};
use crate::rooms::create;
use std::fs;
use std::time::Duration;

const SOON: Duration = Duration::from_secs(20);
const CTRL_S: &str = "\x13";
const CTRL_T: &str = "\x14";

#[test]
#[ignore = "slow: tests/all"]
fn an_unjoined_room_is_found_read_and_exported_until_it_turns_private() {
    let cluster = Cluster::start(1);
    cluster.leader();
    cluster.newest_format();
    let people = ["alice", "bob"].map(|name| cluster.person(name));
    let [alice, bob] = &people;
    people.iter().for_each(Person::register);
    create(&cluster, &["inc", "--owner", "alice"]);
    alice.send("#inc", &["INC-42 needs a restart", "INC-420 is unrelated"]);

    let mut screen = Terminal::run(bob.home(), bob.chat(&[]).get_args());
    screen.wait_for(SOON, "connected");
    screen.keys(&format!("{CTRL_S}INC-42"));
    screen.wait_for(SOON, " 2 found ─");
    screen.keys(CTRL_T);
    screen.wait_for(SOON, " 1 found ─");
    screen.wait_for(SOON, "#inc (not joined)");
    screen.keys("\r");
    screen.wait_for(SOON, "INC-420 is unrelated");

    let trace = alice.home().join("trace.log");
    fs::write(&trace, "the trace").unwrap();
    ends(&alice.run(&["--send", "#inc", "--file", trace.to_str().unwrap()], &[]), 0);
    screen.wait_for(SOON, "trace.log");
    screen.keys("/save ./saved.log\r");
    let saved = wait_until(SOON, "the download", || fs::read(bob.home().join("saved.log")).ok());
    assert_eq!(saved, b"the trace");
    screen.keys("/export inc.md\r");
    wait_until(SOON, "the export", || {
        fs::read_to_string(bob.home().join("inc.md")).ok().filter(|it| it.contains("a restart"))
    });
    assert!(!cluster.done(&["rooms", "members", "inc"]).contains("bob"));

    cluster.done(&["rooms", "set", "inc", "--private", "on"]);
    screen.wait_for(SOON, "you can no longer read #inc");
    wait_until(SOON, "the messages are gone", || (!screen.text().contains("INC-42")).then_some(()));
}

//! The guided tour, in a terminal of 80 columns and 24 rows.

use super::{END, START, dirs, gone, servers};
use crate::harness::Terminal;
use crate::web::assert_link_works_once;
use std::path::PathBuf;
use std::time::{Duration, Instant};
use tempfile::TempDir;

struct Tour {
    terminal: Terminal,
    dir: PathBuf,
    _home: TempDir,
}

impl Tour {
    fn start(user: &str) -> Self {
        let home = TempDir::with_prefix("rustchat-it-").unwrap();
        let terminal = Terminal::run(home.path(), ["demo", "--user", user]);
        terminal.wait_for(START, "Next: type a message and press Enter.");
        Self { terminal, dir: dirs(home.path()).pop().unwrap(), _home: home }
    }

    #[track_caller]
    fn say(&mut self, line: &str, response: &str) {
        self.terminal.keys(&format!("{line}\r"));
        self.sees(response);
    }

    #[track_caller]
    fn sees(&self, text: &str) {
        self.terminal.wait_for(START, text);
    }

    #[track_caller]
    fn lose_majority(&mut self) {
        self.say("!kill", "Next: send another message.");
        self.say("!kill", "No majority (1 of 3");
    }

    /// The number that follows this text on the screen.
    fn number_after(&self, text: &str) -> u64 {
        let screen = self.terminal.text();
        let (_, rest) = screen.rsplit_once(text).expect(&screen);
        rest.split([' ', ',']).next().unwrap().parse().expect(&screen)
    }

    /// The roles in the last table, and the term on which its running servers agree.
    fn roles_and_term(&self) -> (Vec<String>, u64) {
        let screen = self.terminal.text();
        let (_, table) = screen.rsplit_once("TERM  LOG INDEX").expect(&screen);
        let mut roles = Vec::new();
        let mut terms = Vec::new();
        for line in table.lines().skip(1).take(3) {
            let cells: Vec<_> = line.split_once('▎').expect(&screen).1.split_whitespace().collect();
            roles.push(cells[1].to_owned());
            if cells[1] != "stopped" {
                terms.push(cells[2].parse().expect(&screen));
                assert!(cells[3].parse::<u64>().unwrap() > 10, "the incident is in the log");
            }
        }
        terms.dedup();
        assert_eq!(terms.len(), 1, "{screen}");
        (roles, terms[0])
    }

    /// Logs in with the link on the screen, which wraps over two rows.
    fn use_login_link(&self) {
        let screen = self.terminal.text();
        let rows = screen.lines().filter_map(|line| Some(line.split_once('│')?.1.trim()));
        let link: String = rows.skip_while(|row| !row.starts_with("http://")).take(2).collect();
        assert_link_works_once(link.split('/').nth(2).expect(&screen).parse().unwrap(), &link);
    }

    fn quit(mut self) {
        self.terminal.keys("/quit\r");
        assert_eq!(self.terminal.ended(END), 0);
        assert!(!self.dir.exists());
        gone(&self.dir);
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_newcomer_follows_the_whole_tour_in_one_terminal() {
    let mut tour = Tour::start("alice");
    for part in [
        "#incident  Sample data",
        "2 of 4 online",
        "Pinned 1.42 shrinks",
        "alertmanager [bot]",
        "[FIRING] CheckoutErrors",
        "checkout.log",
        "> bob: It began",
        "guide [bot]",
    ] {
        tour.sees(part);
    }
    tour.say("hello", "Next: type `!kill` to kill the Raft leader.");

    let start = Instant::now();
    tour.say("!kill", "Next: send another message.");
    let failover = Duration::from_millis(tour.number_after("Failover took "));
    assert!(!failover.is_zero() && failover <= start.elapsed(), "{failover:?}");
    assert_eq!(servers(&tour.dir), 2);
    let killed = usize::try_from(tour.number_after("I killed the leader, server ")).unwrap();
    let (mut roles, term) = tour.roles_and_term();
    assert_eq!(roles.remove(killed - 1), "stopped");
    roles.sort();
    assert_eq!(roles, ["follower", "leader"]);
    assert!(term > 1, "there was an election");

    tour.say("still here", "Next: type `!kill` to kill a second server.");
    tour.say("!kill", "No majority (1 of 3");
    tour.sees("Next: send one, then type `!restart`");
    assert_eq!(servers(&tour.dir), 1);
    tour.say("anyone there?", "1 queued");
    tour.sees(". anyone there?");

    tour.say("!restart", "Next: type `!page`");
    tour.sees("2 queued messages were sent.");
    assert_eq!(servers(&tour.dir), 3);
    let (mut roles, _) = tour.roles_and_term();
    roles.sort();
    assert_eq!(roles, ["follower", "follower", "leader"]);

    tour.say("!page", "URGENT guide in #incident");
    tour.say("/ack", "The tour is over.");
    tour.sees("Answered: you");
    tour.use_login_link();
    tour.quit();
}

#[test]
#[ignore = "slow: tests/all"]
fn commands_work_out_of_order_and_for_a_user_with_the_name_of_the_bot() {
    let mut tour = Tour::start("guide");
    tour.say("!restart", "All servers are already running.");
    tour.say("!kill", "Next: send another message.");
    tour.say("!web", "#device=");
    tour.say("!restart", "I restarted the stopped server.");
    tour.use_login_link();
    assert_eq!(servers(&tour.dir), 3);
    tour.say("/msg host !page", "URGENT host");
    tour.quit();
}

#[test]
#[ignore = "slow: tests/all"]
fn a_kill_that_was_queued_in_the_outage_is_not_run_after_it() {
    let mut tour = Tour::start("alice");
    tour.lose_majority();
    tour.say("!kill", "1 queued");
    tour.say("!restart", "I ignored the `!kill`");
    tour.say("!restart", "All servers are already running.");
    tour.quit();
}

#[test]
#[ignore = "slow: tests/all"]
fn servers_that_cannot_restart_end_the_demo_with_their_error() {
    let mut tour = Tour::start("alice");
    tour.lose_majority();
    std::fs::write(tour.dir.join("nodes.conf"), "damaged").unwrap();
    tour.terminal.keys("!restart\r");
    assert_eq!(tour.terminal.ended(START), 69);
    assert!(!tour.terminal.is_full_screen());
    tour.sees("nodes.conf");
    gone(&tour.dir);
}

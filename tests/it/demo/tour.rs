//! The guided tour, in a terminal of 80 columns and 24 rows.

use super::{END, START, dirs, gone, servers};
use crate::harness::{Terminal, wait_until};
use crate::web::assert_link_works_once;
use std::fmt;
use std::path::PathBuf;
use std::time::{Duration, Instant};
use tempfile::TempDir;

struct Tour {
    terminal: Terminal,
    dir: PathBuf,
    home: TempDir,
}

impl Tour {
    fn start(user: &str) -> Self {
        let home = TempDir::with_prefix("rustchat-it-").unwrap();
        let terminal = Terminal::run(home.path(), ["demo", "--user", user]);
        terminal.wait_for(START, "Next: type a message and press Enter.");
        Self { terminal, dir: dirs(home.path()).pop().unwrap(), home }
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

    /// Waits until `parse` accepts the screen, which can be half drawn at any one moment.
    #[track_caller]
    fn read<T>(&self, parse: impl Fn(&str) -> Option<T>) -> T {
        let what = fmt::from_fn(|out| write!(out, "a match in:\n{}", self.terminal.text()));
        wait_until(START, &what, || parse(&self.terminal.text()))
    }

    /// The number that follows this text on the screen.
    fn number_after(&self, text: &str) -> u64 {
        self.read(|screen| screen.rsplit_once(text)?.1.split([' ', ',']).next()?.parse().ok())
    }

    /// The roles in the last table, and the term on which its running servers agree.
    fn roles_and_term(&self) -> (Vec<String>, u64) {
        self.read(|screen| {
            let mut rows = screen.rsplit_once("TERM  LOG INDEX")?.1.lines().skip(1);
            let mut roles = Vec::new();
            let mut terms = Vec::new();
            for node_id in 1..=3 {
                let mut cells =
                    rows.next()?.split_once(&format!("▎{node_id}"))?.1.split_whitespace();
                let role = cells.next()?;
                if role != "stopped" {
                    terms.push(cells.next()?.parse().ok()?);
                    // The sample incident alone has more log entries.
                    cells.next()?.parse().ok().filter(|index: &u64| *index > 10)?;
                }
                roles.push(role.to_owned());
            }
            terms.dedup();
            (terms.len() == 1).then(|| (roles, terms[0]))
        })
    }

    /// Logs in with the link on the screen, which wraps over two rows.
    fn use_login_link(&self) {
        let link = self.read(|screen| {
            let rows = screen.lines().filter_map(|line| Some(line.split_once('│')?.1.trim()));
            let link: String = rows.skip_while(|row| !row.starts_with("http://")).take(2).collect();
            Some(link.split_once("&open=")?.0.to_owned())
        });
        assert_link_works_once(link.split('/').nth(2).unwrap().parse().unwrap(), &link);
    }

    fn quit(mut self) {
        self.terminal.keys("/quit\r");
        assert_eq!(self.terminal.ended(END), 0);
        let left: Vec<_> = std::fs::read_dir(self.home.path()).unwrap().collect();
        assert!(left.is_empty(), "{left:?}");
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
    tour.sees("1 queued message was sent.");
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
    tour.say("!restart", "No server is stopped.");
    tour.say("!kill", "Next: send another message.");
    tour.say("!web", "#device=");
    tour.use_login_link();
    tour.say("!restart", "I restarted the stopped server.");
    assert_eq!(servers(&tour.dir), 3);
    tour.say("/kick host", "of 3 online");
    tour.say("/invite host", "2 of 4 online");
    tour.say("!kil", "Unknown command.");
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
    tour.say("!restart", "No server is stopped.");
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

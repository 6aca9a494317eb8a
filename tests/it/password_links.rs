//! People choose their passwords with links: `--links`, `--link`, `user links` and `--out`.

use crate::harness::{Cluster, Stores, Terminal, over_every_store};
use crate::rooms::create;
use std::fs::{self, File};
use std::os::unix::fs::PermissionsExt;
use std::process::Output;
use std::time::Duration;

over_every_store! {
    #[ignore = "slow: tests/all"]
    a_link_works_once_and_a_lost_list_is_made_again,
}

const SOON: Duration = Duration::from_secs(20);
const REFUSED: i32 = 5;
const DATA: i32 = 65;
const IO: i32 = 74;
const AUTH: i32 = 77;
const PASSWORD: &str = "plum anchor violet stairs";

fn with_staff(cluster: Cluster) -> Cluster {
    cluster.newest_format();
    let staff = "email\nann@example.org\nbob@example.org\ncy@example.org\n";
    fs::write(cluster.home().join("staff.csv"), staff).unwrap();
    cluster
}

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

fn links(list: &str) -> Vec<&str> {
    list.lines().skip(1).map(|row| row.rsplit(',').next().unwrap()).collect()
}

/// Logs in on this machine, as a member of #general.
fn log_in(cluster: &Cluster, machine: &str, options: &[&str]) -> Output {
    fs::write(cluster.home().join("password"), PASSWORD).unwrap();
    let line =
        format!("chat --send #general --password-file password --trust-new --state {machine}");
    cluster.rustchat(&[&words(&line), options].concat())
}

/// Whether the link has worked.
#[track_caller]
fn use_link(cluster: &Cluster, machine: &str, link: &str) -> bool {
    let output = log_in(cluster, machine, &["--link", link]);
    let is_explained = String::from_utf8_lossy(&output.stderr).contains("for a new link");
    assert!(
        output.status.success() || (output.status.code() == Some(AUTH) && is_explained),
        "{output:?}"
    );
    output.status.success()
}

fn a_link_works_once_and_a_lost_list_is_made_again(stores: Stores) {
    let mut cluster = with_staff(stores.start(1));
    create(&cluster, &["general", "--default"]);
    assert_eq!(cluster.done(&words("user import staff.csv --links --out links.csv")), "");
    let file = cluster.home().join("links.csv");
    assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);
    assert!(cluster.done(&words("user show ann")).contains("#general"));
    let first = fs::read_to_string(file).unwrap();
    cluster.kill_all();
    cluster.start_all();
    cluster.leader();

    assert!(use_link(&cluster, "desk", links(&first)[0]));
    assert!(!use_link(&cluster, "laptop", links(&first)[0]));
    let server = cluster.address(1).to_string();
    let guest = log_in(&cluster, "laptop", &["--user", "ann@example.org", "--server", &server]);
    assert!(String::from_utf8_lossy(&guest.stderr).contains("give your user name"), "{guest:?}");
    assert!(log_in(&cluster, "laptop", &["--user", "ann", "--server", &server]).status.success());
    assert_eq!(cluster.done(&words("user list")).matches("no password yet").count(), 2);

    cluster.done(&words("user disable cy"));
    cluster.fails(REFUSED, &words("user reset-password cy --link"));
    fs::write(cluster.home().join("two.csv"), "email\nbob@example.net\nbob@example.org\n").unwrap();
    let of_two = cluster.done(&words("user links two.csv"));
    assert!(of_two.contains("\nbob,,bob@example.org,") && !of_two.contains(".net"), "{of_two}");
    fs::write(cluster.home().join("other.csv"), "email\nbob@example.net\n").unwrap();
    cluster.fails(DATA, &words("user links other.csv"));
    let second = cluster.done(&words("user links staff.csv"));
    assert!(second.starts_with("user,full_name,email,link\nbob,,bob@example.org,bob/"), "{second}");
    assert_eq!(links(&second).len(), 1);
    assert!(cluster.done(&words("user enable cy")).contains("link has ended"));
    assert!(use_link(&cluster, "desk", links(&cluster.done(&words("user links --expired")))[0]));
    assert!(!use_link(&cluster, "desk", links(&first)[1]));
    assert!(use_link(&cluster, "desk", links(&second)[0]));

    let reset = cluster.done(&words("user reset-password ann --link --keep-devices"));
    let output = log_in(&cluster, "other", &["--user", "ann", "--server", &server]);
    assert_eq!(output.status.code(), Some(AUTH), "the earlier password has ended");
    assert!(use_link(&cluster, "desk", &reset));
    assert!(!cluster.done(&words("user list")).contains("no password yet"));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_list_that_cannot_be_written_adds_nobody_or_is_saved() {
    let cluster = with_staff(Cluster::start(1));
    for file in ["missing/links.csv", "staff.csv", "."] {
        let error = cluster.fails(IO, &["user", "import", "staff.csv", "--links", "--out", file]);
        assert!(error.contains("list was made"), "{error}");
    }
    let mut import = cluster.program();
    import.args(words("user import staff.csv --links")).env("TMPDIR", cluster.home());
    let output = import.stdout(File::create("/dev/full").unwrap()).output().unwrap();
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(error.contains("3 users are added") && error.contains("is saved in"), "{error}");
    assert!(error.contains("no default room"), "{error}");
}

#[test]
#[ignore = "slow: tests/all"]
fn links_are_made_for_more_people_than_one_request_takes() {
    let cluster = with_staff(Cluster::start(1));
    let last = rustchat_chat::limits::ADDED_USERS;
    let rows: String = (0..=last).map(|number| format!("user{number}\n")).collect();
    fs::write(cluster.home().join("many.csv"), format!("login\n{rows}")).unwrap();
    create(&cluster, &["general", "--default"]);
    assert_eq!(links(&cluster.done(&words("user import many.csv --links"))).len(), last + 1);
    assert!(use_link(&cluster, "desk", links(&cluster.done(&words("user links")))[last]));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_link_is_pasted_in_place_of_the_name_or_the_password() {
    let cluster = with_staff(Cluster::start(1));
    create(&cluster, &["general", "--default"]);
    let link = cluster.done(&words("user add ann --link"));
    let chat = |machine: &str, line: &str, dialogue: &[(&str, &str)]| {
        let mut terminal = Terminal::run(cluster.person(machine).home(), words(line));
        for (question, answer) in dialogue {
            terminal.wait_for(SOON, question);
            terminal.keys(&format!("{}\r", answer.trim()));
        }
        terminal.wait_for(SOON, "connected");
        terminal.wait_for(SOON, "general");
    };
    let dialogue =
        [("Your user name", link.as_str()), ("Password for ann:", PASSWORD), ("Repeat", PASSWORD)];
    chat("desk", "chat", &dialogue);

    let link = cluster.done(&words("user reset-password ann --link"));
    let dialogue = [
        ("Your user name", "Ann@example.org"),
        ("Log in as ann", "yes"),
        ("Password for ann:", link.as_str()),
        ("New password", PASSWORD),
        ("Repeat", PASSWORD),
    ];
    chat("laptop", &format!("chat --server {}", cluster.address(1)), &dialogue);
}

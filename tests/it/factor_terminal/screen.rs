//! The terminal client.

use super::*;
use crate::harness::{Terminal, ends};
use std::fs;
use std::path::Path;

/// Pixels for each side of a module.
const SCALE: usize = 4;

/// Draws the QR code on the screen as a dark terminal would, and has `zbarimg` read its secret.
fn scan(terminal: &Terminal, dir: &Path) -> String {
    terminal.wait_for(SOON, "Code from the app");
    let screen = terminal.text();
    let rows: Vec<Vec<char>> = screen
        .lines()
        .filter(|row| row.starts_with(['█', '▀']))
        .map(|it| it.chars().collect())
        .collect();
    let width = rows[0].len();
    let mut image = format!("P5 {} {} 255\n", width * SCALE, rows.len() * 2 * SCALE).into_bytes();
    for (row, half) in rows.iter().flat_map(|row| [(row, '▀'), (row, '▄')]) {
        let shade = |cell: &char| if ['█', half].contains(cell) { 255 } else { 0 };
        image.extend(
            row.iter().flat_map(|cell| [shade(cell); SCALE]).collect::<Vec<u8>>().repeat(SCALE),
        );
    }
    let file = dir.join("screen.pgm");
    fs::write(&file, image).unwrap();
    let read = Command::new("zbarimg").args(["--raw", "--quiet", "--nodbus"]).arg(file).output();
    let uri = String::from_utf8(read.expect("zbarimg is installed").stdout).unwrap();
    assert!(uri.starts_with("otpauth://totp/"), "{uri:?} in\n{screen}");
    uri.trim().split(['?', '&']).find_map(|it| it.strip_prefix("secret=")).unwrap().to_owned()
}

/// Types a code of this secret, and notes the recovery codes.
fn confirm(terminal: &mut Terminal, secret: String) -> Authenticator {
    terminal.keys(&format!("{}\r", totp(&secret, "now")));
    terminal.wait_for(SOON, "Press Enter to open the chat");
    let screen = terminal.text();
    let recovery_codes: Vec<_> =
        screen.lines().filter_map(|row| row.strip_prefix("    ")).map(str::to_owned).collect();
    assert!(recovery_codes.len() == 10 && screen.contains("irc add"), "{screen}");
    terminal.keys("\r");
    terminal.wait_for(SOON, "connected");
    Authenticator { secret, recovery_codes }
}

/// Types a secret once its prompt is the last line on the screen.
fn answer(terminal: &mut Terminal, prompt: &str, text: &str) {
    crate::harness::wait_until(SOON, prompt, || {
        terminal.text().trim_end().ends_with(prompt).then_some(())
    });
    terminal.keys(&format!("{text}\r"));
}

fn assert_not_stored(dir: &Path, app: &Authenticator) {
    for path in fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path()) {
        if path.is_dir() {
            assert_not_stored(&path, app);
            continue;
        }
        let content = String::from_utf8_lossy(&fs::read(&path).unwrap()).into_owned();
        let mut secrets = app.recovery_codes.iter().chain([&app.secret]);
        assert!(!secrets.any(|secret| content.contains(secret)), "{}", path.display());
    }
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn a_user_enrols_from_the_chat_and_is_told_of_a_new_device_and_of_wrong_codes() {
    let cluster = cluster();
    let alice = registered(&cluster, "alice");
    let mut desk = alice.screen();
    desk.wait_for(SOON, "connected");
    require_factor(&cluster);
    desk.wait_for(SOON, "/factor sets it up");
    desk.keys("/factor\r");
    let secret = scan(&desk, cluster.home());
    let app = confirm(&mut desk, secret);

    let laptop = cluster.person("alice").elsewhere("laptop").known().without_password();
    let mut second = laptop.screen();
    answer(&mut second, "Password for alice:", "the password of alice");
    answer(&mut second, "Code for alice:", &wrong_code(&app.secret));
    crate::harness::wait_until(SOON, "a second prompt", || {
        (second.text().matches("Code for alice").count() == 2).then_some(())
    });
    answer(&mut second, "Code for alice:", &app.recovery_codes[0]);
    second.wait_for(SOON, "connected");

    // The one code has also admitted the spare devices of that machine.
    desk.wait_for(SOON, "3 new on your account");
    desk.keys("/devices\r");
    let thief = cluster.person("alice").elsewhere("thief").known();
    for _ in 0..5 {
        ends(&run(&thief, &format!("devices list --code {}", wrong_code(&app.secret))), AUTH);
    }
    desk.wait_for(SOON, "wrong codes: somebody may have your password");
    for (mut terminal, person) in [(desk, alice), (second, laptop)] {
        terminal.keys("/quit\r");
        assert_eq!(terminal.ended(SOON), 0);
        assert_not_stored(&person.state(), &app);
    }
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn the_other_devices_of_this_machine_are_no_news() {
    let cluster = cluster();
    let alice = cluster.person("alice").without_password();
    let mut desk = alice.screen();
    answer(&mut desk, "Password for alice:", "the password of alice");
    answer(&mut desk, "Repeat it:", "the password of alice");
    desk.wait_for(SOON, "connected");
    // With the two spare devices, the banner would count three.
    cluster.person("alice").elsewhere("laptop").known().send("alice", &["hello"]);
    desk.wait_for(SOON, "New on your account: device");
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn a_first_login_enrols_and_a_logged_out_chat_keeps_its_unsent_messages() {
    let mut cluster = cluster();
    let bob = registered(&cluster, "bob");
    require_factor(&cluster);
    let alice = cluster.person("alice");
    let mut desk = alice.screen();
    let secret = scan(&desk, cluster.home());
    let mut app = confirm(&mut desk, secret);
    desk.keys("/msg bob first\r");
    let inbox = bob.tail();
    inbox.wait_for(1, SOON);
    // A command beside the chat gets a spare device, and needs neither the password nor a code.
    let beside = cluster.person("alice").known().without_password();
    assert_eq!(json(&beside, "devices")["devices"].as_array().unwrap().len(), 3);

    cluster.kill(1);
    desk.keys("written offline\r");
    desk.wait_for(SOON, "1 queued");
    crate::harness::signal(desk.pid(), "STOP");
    cluster.up(1);
    cluster.healthy();
    cluster.done(&["user", "revoke", "alice", "--all"]);
    crate::harness::signal(desk.pid(), "CONT");
    desk.wait_for(SOON, "log in with a code");
    desk.keys("/quit\r");
    answer(&mut desk, "Code for alice:", &app.recovery_code());
    assert_eq!(inbox.wait_for(2, SOON)[1].text, "written offline");
}

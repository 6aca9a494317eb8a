//! Scripts, operators and the library.

use super::*;
use crate::harness::ends;
use rustchat::client::{
    Account, Client, ClientConfig, ClientEvent, Connection, FactorError, Finding, StartOptions,
};

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn a_script_gives_one_code_for_each_new_device_and_token() {
    let cluster = cluster();
    let desk = registered(&cluster, "alice");
    assert!(ends(&run(&desk, "factor"), 0).starts_with("second factor: off"));
    let mut app = set_up(command(&desk, "factor setup --json"), true);
    desk.send("alice", &["a known device needs no code"]);

    let laptop = cluster.person("alice").elsewhere("laptop").known();
    for line in ["chat --send alice", "chat --tail", "export alice", "search x", "devices list"] {
        assert!(ends(&run(&laptop, line), AUTH).contains("--code"), "{line}");
    }
    let code = app.next_code();
    let wrong = wrong_code(&app.secret);
    // Neither a repeat of the wrong code, nor the code behind it, may be sent.
    for _ in 0..4 {
        ends(&run(&laptop, &format!("devices list --code {wrong},{code}")), AUTH);
    }
    assert_eq!(json(&desk, "factor")["wrong_codes"], 0, "fewer than five guesses");
    let with_variable = command(&laptop, "chat --send alice").env("RUSTCHAT_CODE", &code).output();
    ends(&with_variable.unwrap(), 0);

    ends(&run(&laptop, "irc add phone"), AUTH);
    ends(&run(&laptop, &format!("irc add phone --code {code}")), AUTH);
    ends(&run(&laptop, &format!("irc add phone --code {}", app.recovery_code())), 0);
    let tablet = cluster.person("alice").elsewhere("tablet").known();
    let one = run(&tablet, &format!("devices add --code {}", app.recovery_code()));
    assert!(ends(&one, AUTH).contains("one more code"));
    ends(&run(&tablet, &format!("devices add --code {}", app.recovery_code())), 0);
    assert_eq!(json(&desk, "factor")["recovery_codes"], app.recovery_codes.len());

    let replace = format!("factor setup --json --code {}", app.recovery_code());
    let mut new_app = set_up(command(&desk, &replace), false);
    ends(&run(&desk, &format!("factor remove --code {}", app.recovery_code())), AUTH);
    ends(&run(&desk, &format!("factor remove --code {}", new_app.recovery_code())), 0);
    cluster.person("alice").elsewhere("other").known().send("alice", &["the password is enough"]);
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn a_script_registers_where_a_factor_is_required() {
    let cluster = cluster();
    require_factor(&cluster);
    let bob = cluster.person("bob");
    let error = ends(&run(&bob, "chat --send bob"), AUTH);
    assert!(error.contains("rustchat factor setup") && !error.contains("Key"), "{error}");
    let mut app = set_up(command(&bob, "factor setup --json"), true);
    bob.send("bob", &["enrolled"]);
    ends(&run(&bob, &format!("factor remove --code {}", app.recovery_code())), REFUSED);
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn an_operator_signs_with_a_confirmed_device_while_it_is_in_use_and_without_a_majority() {
    let mut cluster = Cluster::start(3);
    cluster.healthy();
    cluster.newest_format();
    let desk = registered(&cluster, "alice");
    cluster.done(&["user", "operator", "alice", "on"]);
    let laptop = cluster.person("alice").elsewhere("laptop").known();
    laptop.send("alice", &["before the enrolment"]);
    let mut app = enrol(&desk);
    let server = cluster.address(1).to_string();
    let operate = |person: &Person, line: &str| {
        let mut command = program(person.home());
        command.args(line.split(' ')).args(["--operator", "alice", "--server", &server]);
        command.args(["--operator-password-file", "password"]).stdin(Stdio::null());
        command.output().unwrap()
    };
    ends(&operate(&desk, "user list"), 0);
    assert!(ends(&operate(&laptop, "user list"), AUTH).contains("rustchat factor confirm"));

    // The first device of the laptop is in use and stays unconfirmed, so a second one must sign.
    let first = laptop.screen();
    first.wait_for(SOON, "connected");
    let mut screen = laptop.screen();
    screen.wait_for(SOON, "Code for alice");
    screen.keys(&format!("{}\r", app.recovery_code()));
    screen.wait_for(SOON, "connected");
    ends(&operate(&laptop, "user list"), 0);
    drop((first, screen));
    let rejections = || cluster.log(1).matches("(operator) refused").count();
    let before = rejections();
    ends(&operate(&laptop, "user list"), 0);
    assert_eq!(rejections(), before, "the confirmed device is tried first");

    cluster.kill(2);
    cluster.kill(3);
    ends(&operate(&laptop, "backup create --out chat.backup --stale-ok"), 0);
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn the_library_takes_a_code_and_says_why_a_login_failed() {
    let cluster = cluster();
    let app = enrol(&registered(&cluster, "alice"));
    let log_in = async |options: StartOptions| {
        let servers = vec![cluster.address(1).to_string()];
        let password = Some("the password of alice".to_owned());
        let config = ClientConfig {
            finding: Finding { servers, ..Finding::default() },
            account: Account { name: "alice".into(), password, register: false, invite: None },
            state_dir: None,
            device: None,
        };
        let (client, mut events) = Client::start_with(config, &options).unwrap();
        loop {
            match tokio::time::timeout(SOON, events.recv()).await.unwrap().unwrap() {
                ClientEvent::Connection(Connection::Ready { .. }) => return Ok(()),
                ClientEvent::Connection(Connection::Failed(why)) => {
                    assert!(why.to_string().contains("code"), "{why}");
                    return Err(client.factor_error().unwrap());
                }
                _ => {}
            }
        }
    };
    let with = |code: &str| StartOptions::new().code(code);
    let code = app.next_code();
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        assert_eq!(log_in(StartOptions::new()).await, Err(FactorError::CodeNeeded));
        assert_eq!(log_in(with(&wrong_code(&app.secret))).await, Err(FactorError::WrongCode));
        assert_eq!(log_in(with(&code)).await, Ok(()));
        assert_eq!(log_in(with(&code)).await, Err(FactorError::CodeUsed));
    });
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn one_recovery_code_logs_a_new_machine_in_and_replaces_the_factor() {
    let cluster = cluster();
    let mut old = enrol(&registered(&cluster, "alice"));
    let machine = |name| cluster.person("alice").elsewhere(name).known();
    let with = |code: String| format!("factor setup --json --code {code}");
    let mut new = set_up(command(&machine("desk"), &with(old.recovery_code())), true);
    assert_ne!(new.secret, old.secret);
    // A code from the app admits the device only.
    let codes = format!("{},{}", new.next_code(), new.recovery_code());
    set_up(command(&machine("laptop"), &with(codes)), false);
}

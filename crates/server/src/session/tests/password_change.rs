//! A client repeats a slow change of its password.

use super::login::{let_in, server, welcomed};
use crate::session::{Output, PasswordChange, QueryResult};
use rustchat_chat::ids::DeviceId;
use rustchat_wire::message::{ChangePassword, Cursor, Reply, Request};
use tokio::time::Instant;

#[test]
fn a_copy_that_its_original_overtakes_is_not_told_that_the_password_is_wrong() {
    let mut server = server(Vec::new());
    let mut session = welcomed(&server, 1);
    let_in(&server, &mut session, 1);
    let device = DeviceId([1; 16]);
    let mut mailbox = server.hub.attach();
    mailbox.finish_login(server.state.read(|r| r.state.owner(device)).unwrap(), device, u64::MAX);
    let now = Instant::now();
    session.on_frame(Request::Resume { cursor: Cursor::default(), have: Vec::new() }, now);
    while session.advance(now) {}

    // Both copies are checked against the old password, and are hashed with different salts.
    for request in [1, 2] {
        let [old, new] = ["old", "new"].map(str::to_owned);
        let change = ChangePassword { request, old, new, keep_devices: true };
        session.on_frame(Request::ChangePassword(change), now);
        let result =
            Ok(PasswordChange::Hashed { passwords: 0, password_hash: request.to_string() });
        session.on_answer(QueryResult::NewPassword { request, keep_devices: true, result }, now);
    }
    for output in session.outputs() {
        if let Output::Submit(command) = output {
            server.append(command);
        }
    }
    while let Some(events) = mailbox.try_next() {
        session.on_events(events, now);
    }
    let outputs = session.outputs();
    assert!(outputs.contains(&Output::Send(Reply::Done { request: 1 })), "{outputs:?}");
    let asks_to_repeat = |output: &Output| match output {
        Output::Send(Reply::RequestRefused { request: 2, refusal, .. }) => refusal.is_temporary(),
        _ => false,
    };
    assert!(outputs.iter().any(asks_to_repeat), "{outputs:?}");
}

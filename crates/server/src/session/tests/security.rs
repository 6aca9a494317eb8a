//! Tests the account security reports that a session sends to its client.

use super::login::{hello, let_in, server, welcomed_after};
use crate::session::{Output, Session};
use rustchat_chat::command::Command;
use rustchat_chat::ids::Format;
use rustchat_chat::users::login_policy::{FactorPolicy, LoginPolicy};
use rustchat_wire::message::{ClientFeatures, Cursor, Hello, Reply, Request, Security};
use tokio::time::Instant;

fn reports_after(session: &mut Session, request: Request) -> Vec<Security> {
    session.on_frame(request, Instant::now());
    while session.advance(Instant::now()) {}
    let report = |output| match output {
        Output::Send(Reply::Security(security)) => Some(security),
        _ => None,
    };
    session.outputs().into_iter().filter_map(report).collect()
}

#[test]
fn a_new_login_policy_is_reported_once_after_a_ping() {
    let mut server = server(vec![Command::SetFormat(Format::CURRENT)]);
    let features = ClientFeatures::SECOND_FACTOR | ClientFeatures::SECURITY_FEED;
    let mut session = welcomed_after(&server, Hello { features, ..hello(1) });
    let_in(&server, &mut session, 1);
    reports_after(&mut session, Request::Resume { cursor: Cursor::default(), have: Vec::new() });
    assert_eq!(reports_after(&mut session, Request::Ping(1)), []);

    let policy =
        LoginPolicy { second_factor: FactorPolicy::Everyone, min_password_chars: 12, version: 1 };
    server.append(Command::SetLoginPolicy(policy));
    let [report] = &reports_after(&mut session, Request::Ping(2))[..] else { panic!("one report") };
    assert_eq!((report.is_required, report.min_password_chars), (true, 12));
    assert_eq!(reports_after(&mut session, Request::Ping(3)), []);
}

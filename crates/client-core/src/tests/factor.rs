//! Tests when a session sends the code of a second factor.

use super::login::{identity, let_in, login_frames, outputs, sent};
use crate::session::{Output, Session};
use crate::{ClientError, LoginFactor};
use rustchat_chat::refusal::Refusal;
use rustchat_wire::message::{Reply, Request};

fn with_code() -> Session {
    let identity = identity(None, Some("secret"), false);
    Session::new(identity).with_factor(LoginFactor::code("123456"))
}

#[track_caller]
fn code_of(frames: &[Request]) -> &str {
    let [Request::Login(credentials)] = frames else { panic!("{frames:?}") };
    &credentials.factor.code.0
}

#[test]
fn a_code_is_repeated_after_a_lost_answer_but_not_after_the_login() {
    let mut session = with_code();
    assert_eq!(code_of(&login_frames(&mut session)), "123456");
    session.on_lost();
    assert_eq!(code_of(&login_frames(&mut session)), "123456");
    let_in(&mut session);
    session.on_lost();
    drop(outputs(&mut session));

    assert!(matches!(login_frames(&mut session)[..], [Request::Token { .. }]));
    let refusal = Refusal::UnknownDevice;
    session.on_reply(4, Reply::SessionRefused { refusal, text: String::new() });
    assert_eq!(code_of(&sent(&mut session)), "");
}

#[test]
fn a_rejected_code_ends_the_client_with_the_text_of_the_server() {
    for refusal in [Refusal::WrongCode, Refusal::CodeUsed, Refusal::CodeDelayed] {
        let mut session = with_code();
        login_frames(&mut session);
        let text = "try again in 30 s".to_owned();
        session.on_reply(2, Reply::SessionRefused { refusal, text: text.clone() });
        assert_eq!(session.pop(), Some(Output::Failed(ClientError::Policy { refusal, text })));
        assert_eq!(session.pop(), None);
    }
}

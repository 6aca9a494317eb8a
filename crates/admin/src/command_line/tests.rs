//! The lines that the declared routes write for requests.

use crate::access::{Audit, Permission};
use crate::recording::describe;
use crate::routes;
use axum::http::{Method, Uri};
use rustchat_admin_api as api;
use serde_json::{Value, json};

/// The audit line of a POST.
fn line_of(uri: &str, body: &Value) -> String {
    let uri: Uri = uri.parse().unwrap();
    let mut routes = routes::all().into_iter();
    let route = routes.find(|route| route.endpoint() == (&Method::POST, uri.path())).unwrap();
    let Permission::Administrators(Audit::Command(line)) = route.permission() else {
        panic!("{uri} is not recorded");
    };
    describe(line, &Method::POST, &uri, body.to_string().as_bytes())
}

#[test]
fn a_line_has_the_spelling_that_was_typed() {
    let invitation = json!({ "code_hash": "", "valid_s": 86_400 });
    let typed_add = format!("{}?{}", api::INVITATIONS, api::TYPED_ADD);
    assert_eq!(line_of(api::INVITATIONS, &invitation), "invite --valid 1d");
    assert_eq!(line_of(&typed_add, &invitation), "invite add --valid 1d");
}

#[test]
fn the_line_of_a_hook_names_those_whom_it_calls() {
    let hook = json!({ "order": "add", "room": "r", "name": "n", "id": "1", "token_hash": "",
            "mention": ["bob"], "urgent": true });
    assert_eq!(line_of(api::HOOKS, &hook), "hook add r --name n --mention bob --urgent");
}

#[test]
fn no_line_has_a_secret() {
    let secret = "S3cret".repeat(6);
    let base = format!("https://ann:{secret}@chat");
    let hook = json!({ "order": "add", "room": "r", "name": "n", "id": "1",
            "token_hash": secret, "base": base });
    let reset = json!({ "user": "bob", "order": "reset_password", "password": secret });
    let revoke = json!({ "user": "bob", "order": "revoke", "device": secret });
    let bot = json!({ "order": "add_bot", "name": "ci", "token": secret });
    let users = json!({ "users": [{ "name": "ann", "password_hash": secret }] });
    let ann = json!([{ "name": "ann", "code_hash": secret }]);
    let linked = json!({ "users": ann, "links_valid_s": 86_400 });
    let links = |reset| json!({ "users": ann, "valid_s": 86_400, "reset": reset });
    for (path, body, line) in [
        (api::ADD_USERS, linked, "user add ann --link --valid 1d"),
        (api::PASSWORD_LINKS, links(true), "user reset-password ann --link --valid 1d"),
        (api::PASSWORD_LINKS, links(false), "user links --valid 1d # 1 users: ann"),
        (api::HOOKS, hook, "hook add r --name n"),
        (api::HOOKS, bot, "bot add ci"),
        (api::HOOKS, json!({ "order": "revoke", "hook": secret }), "hook revoke"),
        (api::HOOKS, json!({ "order": "layout", "hook": secret }), "hook layout"),
        (api::HOOKS, json!({ "order": "set", "hook": secret }), "hook set"),
        (api::HOOK_TEST, json!({ "hook": secret, "body": secret }), "hook test"),
        (api::USERS, reset, "user reset-password bob"),
        (api::USERS, revoke, "user revoke bob"),
        (api::USERS, json!({ "password": secret }), "POST /v1/users"),
        (api::ADD_USERS, users, "user add ann"),
        (api::REVOKE_INVITATION, json!({ "id": &secret[..29] }), "invite revoke"),
    ] {
        assert_eq!(line_of(path, &body), line);
    }
}

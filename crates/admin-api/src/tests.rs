//! The forms that released servers and command lines rely on.

use super::cluster::{AuditQuery, OrderKind, OrderRequest};
use super::rooms::{MemberEntry, RoomEntry, RoomQuery, RoomRequest};
use super::*;
use rustchat_chat::ids::NodeId;

#[test]
fn an_order_has_only_the_keys_of_the_first_release_unless_it_needs_more() {
    let keys = |order: &OrderRequest| {
        let body = Request::post(ORDERS, order).body.unwrap();
        body.as_object().unwrap().keys().cloned().collect::<Vec<_>>().join(" ")
    };
    let drain = OrderRequest::new(OrderKind::Drain, NodeId(2));
    assert_eq!(keys(&drain), "client dry_run host order peer seat");
    assert!(keys(&OrderRequest { force: true, ..drain }).contains("force"));
}

#[test]
fn a_query_has_the_parameters_that_are_set() {
    let members = RoomQuery { members: Some("ops@east".to_owned()), after: None };
    assert_eq!(Request::get(ROOMS, &members).path, "/v1/rooms?members=ops%40east");
    let audit = AuditQuery { node: Some(NodeId(2)), after: 7 };
    assert_eq!(Request::get(AUDIT, &audit).path, "/v1/audit?after=7&node=2");
    assert_eq!(Request::get(HOOKS, &Empty {}).path, "/v1/hooks");
}

#[test]
fn a_page_is_read_and_written_as_released() {
    let text = r#"{"members":[{"role":"owner","user":"ann"}],"next":null,"result":"done"}"#;
    let page: Answer<Page<MemberEntry>> = serde_json::from_str(text).unwrap();
    assert_eq!(json!(page).to_string(), text);
}

#[test]
fn the_answer_of_a_later_version_keeps_its_text() {
    let answer: Answer = serde_json::from_str(r#"{"new":1,"result":"new","text":"why"}"#).unwrap();
    assert_eq!((answer.result, answer.text.as_str()), (ResultCode::Malformed, "why"));
}

#[test]
fn a_request_names_a_later_switch_only_if_it_is_set_and_never_an_unknown_one() {
    let read = |key: &str| {
        serde_json::from_value::<RoomRequest>(json!({ "order": "set", "room": "a", key: true }))
    };
    let released = json!({
        "order": "set", "room": "a", "name": null, "topic": null, "private": null,
        "moderated": null, "shared_history": true, "default": null, "archived": null,
    });
    assert_eq!(json!(read("shared_history").unwrap()), released);
    assert_eq!(json!(read("mention_all").unwrap())["mention_all"], true);
    assert!(read("open_topic").is_err());
    let error = read("privat").unwrap_err().to_string();
    let expected = "unknown field `privat`, expected one of `room`, `name`, `topic`, `private`, \
                    `moderated`, `shared_history`, `default`, `archived`, `mention_all`";
    assert!(error.starts_with(expected), "{error}");
}

#[test]
fn a_room_of_another_version_has_the_switches_of_this_one() {
    let text = r#"{"conversation":"c","topic":"","members":1,"messages":2,"private":true,"new":7}"#;
    let room = json!(serde_json::from_str::<RoomEntry>(text).unwrap());
    assert_eq!(room["private"], true);
    assert_eq!(room["mention_all"], false);
}

//! HTTP requests and answers, without a server.

use crate::caller::Caller;
use crate::route::router;
use crate::routes;
use axum::body::{Body, to_bytes};
use axum::http::{Request, StatusCode};
use rustchat_chat::ids::NodeId;
use rustchat_net::security::Security;
use rustchat_server::Liveness;
use rustchat_server::administration::{AdminState, LastKnown, ServerPhase};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;
use tower::ServiceExt as _;

const HERE: &str = "127.0.0.1";

struct Fixture {
    state: AdminState,
    _ends: (watch::Sender<ServerPhase>, watch::Sender<Liveness>),
}

/// A server that waits for its database, or that has not opened its store yet.
fn state(waiting: bool, beat: Instant) -> Fixture {
    let status = rustchat_wire::status::Status {
        node_id: NodeId(2),
        role: "down".into(),
        ready: Some(false),
        reasons: vec!["storage_unavailable".into()],
        why: "the database is away".into(),
        ..Default::default()
    };
    let now = if waiting {
        let events = std::sync::Arc::new(|_| Vec::new());
        ServerPhase::Unavailable(LastKnown { status: watch::channel(status).1, events })
    } else {
        ServerPhase::Starting
    };
    let liveness = Liveness { at: Some(beat), ..Liveness::default() };
    let (say, now) = watch::channel(now);
    let (beat, beats) = watch::channel(liveness);
    // Nothing listens there.
    Fixture {
        state: AdminState::new(now, beats, "127.0.0.1:1".into(), Security::PLAIN),
        _ends: (say, beat),
    }
}

#[expect(clippy::disallowed_methods, reason = "it needs the kernel's sockets")]
async fn ask(fixture: &Fixture, peer: &str, request: Request<Body>) -> (StatusCode, String) {
    // The caller's user is looked up by its socket.
    let listener = TcpListener::bind((HERE, 0)).unwrap();
    let own = listener.local_addr().unwrap();
    let socket = TcpStream::connect(own).unwrap();
    let peer = SocketAddr::new(peer.parse().unwrap(), socket.local_addr().unwrap().port());
    let answer = router(routes::all(), fixture.state.clone(), Caller::new(peer, own))
        .oneshot(request)
        .await
        .unwrap();
    let code = answer.status();
    let body = to_bytes(answer.into_body(), 1 << 20).await.unwrap();
    (code, String::from_utf8(body.to_vec()).unwrap())
}

fn get(path: &str) -> Request<Body> {
    Request::get(path).body(Body::empty()).unwrap()
}

fn order(host: &str, body: &str) -> Request<Body> {
    let request = Request::post("/v1/orders").header("host", host);
    request.header("content-type", "application/json").body(Body::from(body.to_owned())).unwrap()
}

#[tokio::test]
async fn a_server_that_waits_for_its_database_lives_and_is_not_ready() {
    let fixture = state(true, Instant::now());
    let (code, text) = ask(&fixture, HERE, get("/livez")).await;
    assert_eq!((code, text.as_str()), (StatusCode::OK, "[+]raft_loop ok\n"));
    let (code, text) = ask(&fixture, HERE, get("/readyz")).await;
    assert_eq!(code, StatusCode::SERVICE_UNAVAILABLE);
    assert!(text.contains("[-]storage the database is away\n"), "{text}");
    assert!(text.contains("[-]leader none\n"), "{text}");
    let (_, text) = ask(&fixture, HERE, get("/readyz?local&exclude=storage,voter")).await;
    assert!(!text.contains("leader") && !text.contains("storage"), "{text}");
    let (code, _) = ask(&fixture, HERE, get("/readyz?local&exclude=storage,voter")).await;
    assert_eq!(code, StatusCode::OK);
}

#[tokio::test]
async fn a_server_that_shows_no_sign_of_life_is_not_alive() {
    let Some(long_ago) = Instant::now().checked_sub(Duration::from_secs(60)) else { return };
    let fixture = state(true, long_ago);
    let (code, text) = ask(&fixture, HERE, get("/livez")).await;
    assert_eq!(code, StatusCode::SERVICE_UNAVAILABLE);
    assert!(text.starts_with("[-]raft_loop no response for 6"), "{text}");
}

#[tokio::test]
async fn the_cluster_is_reported_even_if_no_server_answers() {
    let (code, text) = ask(&state(false, Instant::now()), HERE, get("/v1/status")).await;
    assert_eq!(code, StatusCode::OK);
    let json: serde_json::Value = serde_json::from_str(&text).unwrap();
    assert_eq!(json["verdict"], "unreachable");
    assert_eq!(json["nodes"][0]["error_code"], "conn_refused");
}

#[tokio::test]
async fn admin_commands_are_refused_from_other_machines_and_browsers() {
    let fixture = state(true, Instant::now());
    let good = r#"{"order":"remove","seat":3}"#;
    let cases = [
        ("10.0.0.9", "127.0.0.1:7301", good, StatusCode::FORBIDDEN),
        (HERE, "evil.example", good, StatusCode::FORBIDDEN),
        (HERE, "127.0.0.1:7301", r#"{"order":"remove"}"#, StatusCode::BAD_REQUEST),
        (HERE, "127.0.0.1:7301", r#"{"order":"fly"}"#, StatusCode::UNPROCESSABLE_ENTITY),
        (HERE, "localhost:7301", good, StatusCode::SERVICE_UNAVAILABLE),
    ];
    for (peer, host, body, expected) in cases {
        let (code, text) = ask(&fixture, peer, order(host, body)).await;
        assert_eq!(code, expected, "{peer} {host} {body}: {text}");
    }
    let plain = Request::post("/v1/orders").header("host", HERE).body(Body::from(good)).unwrap();
    let (code, _) = ask(&fixture, HERE, plain).await;
    assert_eq!(code, StatusCode::UNSUPPORTED_MEDIA_TYPE, "a form of a page cannot say JSON");
    let form = Request::post("/v1/verify").header("host", HERE).header("origin", "null");
    let (code, _) = ask(&fixture, HERE, form.body(Body::empty()).unwrap()).await;
    assert_eq!(code, StatusCode::FORBIDDEN);
}

#[tokio::test]
async fn only_probes_and_monitoring_are_open_to_other_machines() {
    let fixture = state(true, Instant::now());
    let mut open = Vec::new();
    for route in routes::all() {
        let (method, path) = route.endpoint();
        let request = Request::builder().method(method).uri(path).body(Body::empty()).unwrap();
        let (code, text) = ask(&fixture, "10.0.0.9", request).await;
        let is_unrouted = code == StatusCode::NOT_FOUND && text.is_empty();
        if code != StatusCode::FORBIDDEN && !is_unrouted {
            open.push(path);
        }
    }
    assert_eq!(open, ["/livez", "/readyz", "/metrics", "/v1/status", "/v1/events"]);
}

#[tokio::test]
async fn permission_is_checked_before_the_method_and_the_size() {
    let fixture = state(true, Instant::now());
    let long = " ".repeat(rustchat_chat::limits::ADMIN_BODY + 1);
    let wrong_method = || Request::get("/v1/orders").header("host", HERE).body(Body::empty());
    for (peer, request, expected) in [
        ("10.0.0.9", wrong_method().unwrap(), StatusCode::FORBIDDEN),
        (HERE, wrong_method().unwrap(), StatusCode::METHOD_NOT_ALLOWED),
        ("10.0.0.9", order(HERE, &long), StatusCode::FORBIDDEN),
        (HERE, order(HERE, &long), StatusCode::PAYLOAD_TOO_LARGE),
    ] {
        assert_eq!(ask(&fixture, peer, request).await.0, expected);
    }
}

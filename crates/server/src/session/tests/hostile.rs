//! Clients that send any message in any order.

use super::fixture::{Server, block_on};
use super::login::{hello, register, server};
use crate::placement::Destination;
use crate::session::futile::Checked;
use crate::session::outcomes::outcomes;
use crate::session::{Failure, Output, PasswordChange, Query, QueryResult, Session, Verified};
use bytes::Bytes;
use rand::RngExt;
use rand::rngs::StdRng;
use rustchat_chat::command::Command;
use rustchat_chat::ids::{Format, NodeId, Seq};
use rustchat_chat::limits;
use rustchat_chat::scripts::seeds;
use rustchat_wire::message::{ClusterState, Cursor, Request};
use rustchat_wire::random;
use std::time::Duration;
use tokio::time::Instant;

fn answer(rng: &mut StdRng, server: &Server, query: Query) -> QueryResult {
    let failure = [Failure::Busy(5), Failure::NoQuorum, Failure::NoHolder, Failure::Failed]
        [rng.random_range(0..4)];
    let fine = rng.random_bool(0.9);
    let result = |fine| if fine { Ok(()) } else { Err(failure) };
    match query {
        Query::Destination { .. } => QueryResult::Destination(Destination::Here, None),
        Query::Hash(_) => QueryResult::Hashed(result(fine).map(|()| ("hash".to_owned(), [3; 32]))),
        Query::Verify { name, .. } => QueryResult::Verified(result(fine).map(|()| {
            let user = server.state.read(|r| r.state.user_named(&name).map(|u| u.id));
            user.map(|user| Verified { user, passwords: 0, token: [4; 32] })
        })),
        Query::NewPassword { change, .. } => QueryResult::NewPassword {
            request: change.request,
            keep_devices: change.keep_devices,
            result: result(fine).map(|()| PasswordChange::AlreadySet),
        },
        Query::FactorPassword { request, command, .. } => {
            let verified = Verified { user: command.user, passwords: 0, token: [4; 32] };
            let result = result(fine).map(|()| Some(verified));
            QueryResult::FactorPassword { request, command, result }
        }
        Query::Barrier => QueryResult::Barrier(result(fine)),
        Query::Applied(_) => QueryResult::Applied(fine),
        Query::Page(change) => {
            let page = block_on(server.history.pushes(change));
            QueryResult::Page(change.conversation, page.map_err(|_| failure))
        }
        Query::Outcomes { device, from, to, target } => {
            let found = outcomes(&server.history, &server.state, device, from, to, target);
            QueryResult::Outcomes(block_on(found).map_err(|_| failure))
        }
        Query::UnansweredReports { .. } => QueryResult::UnansweredReports(None),
        Query::Futile(_, changes) => QueryResult::Futile(
            result(fine).map(|()| Checked { futile: changes, ..Checked::default() }),
        ),
        Query::Where
        | Query::Status(_)
        | Query::History(..)
        | Query::Message { .. }
        | Query::Thread(..)
        | Query::ReplyCounts(..)
        | Query::Lookup { .. }
        | Query::Rooms(_)
        | Query::IrcAccess { .. }
        | Query::IrcServers { .. }
        | Query::WebUrls { .. }
        | Query::Upload { .. }
        | Query::File { .. }
        | Query::Certify { .. } => QueryResult::Request(Bytes::new()),
    }
}

/// A correct client's next message, or any other.
fn message(rng: &mut StdRng, k: usize) -> Request {
    let token = Bytes::from(vec![2; 32]);
    match k {
        0 if rng.random_bool(0.9) => Request::Hello(hello(2)),
        1 if rng.random_bool(0.8) => {
            Request::Token { name: "bob".to_owned(), token, signature: Bytes::new() }
        }
        2 if rng.random_bool(0.8) => {
            let cursor = Cursor::default();
            let received =
                random::list(rng, 0, |rng| (random::conversation(rng), Seq(random::number(rng))));
            Request::Resume { cursor, have: received }
        }
        _ => random::request(rng),
    }
}

#[test]
fn nothing_a_client_says_ends_the_server_or_fills_it() {
    let server = server(vec![register("carol", 3), Command::SetFormat(Format::CURRENT)]);
    let mut live = 0;
    seeds(3_000, |rng| {
        let mut now = Instant::now();
        let cluster = ClusterState { leader: Some(NodeId(1)), term: 1, live: 1, voters: 1 };
        let mut session = Session::new(server.context(1), cluster, rng.random(), now);
        for k in 0..30 {
            now += Duration::from_millis(rng.random_range(0..400));
            session.on_frame(message(rng, k), now);
            session.on_tick(now);
            while session.advance(now) {}
            for _ in 0..100 {
                let outputs = session.outputs();
                if outputs.is_empty() {
                    break;
                }
                for output in outputs {
                    match output {
                        Output::Ask(query) => {
                            session.on_answer(answer(rng, &server, query), now);
                        }
                        Output::Submit(command @ Command::Attach(_)) => {
                            server.state.write(|r| r.state.apply(1, &[command]));
                            session.on_behind(now);
                        }
                        _ => {}
                    }
                }
            }
            assert!(session.pending_bytes() <= limits::WINDOW_BYTES as usize);
            live += usize::from(session.is_idle());
        }
    });
    assert!(live > 0 || std::env::var_os("RUSTCHAT_SEED").is_some(), "none got in");
}

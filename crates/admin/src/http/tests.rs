//! Long commands over a real HTTP connection, with a paused clock.

use super::serve_routes;
use crate::caller::Caller;
use crate::progress::{self, read_answer};
use axum::extract::Path;
use axum::http::StatusCode;
use axum::middleware::from_fn;
use axum::routing::get;
use axum::{Extension, Router};
use rustchat_admin_api::progress::{MEDIA_TYPE, Progress};
use rustchat_admin_api::{Answer, ResultCode};
use rustchat_chat::limits::{ADMIN_TIME, BACKUP_TIME};
use rustchat_net::admin::Connection;
use std::future::pending;
use std::io;
use std::time::Duration;
use tokio::time::{Instant, interval_at, timeout};

const HOUR: Duration = Duration::from_secs(3600);

/// Works for this many hours, and then fails.
async fn work(Extension(caller): Extension<Caller>, Path(hours): Path<u64>) -> Answer {
    let mut clock = interval_at(Instant::now() + HOUR, HOUR);
    for hour in 0..hours {
        caller.report(Progress::part("working", hour, hours));
        clock.tick().await;
    }
    Answer::new(ResultCode::Refused, "line\nbreak")
}

async fn hang(Extension(caller): Extension<Caller>, Path(is_long): Path<bool>) {
    if is_long {
        caller.report(Progress::step("hanging"));
    }
    pending().await
}

/// Connects to a server that freezes after `lifetime`, with its connection open.
async fn connect(lifetime: Duration) -> Connection {
    let address = ([127, 0, 0, 1], 1).into();
    let caller = Caller::new(address, address);
    let routes = Router::new()
        .route("/work/{hours}", get(work))
        .route("/hang/{is_long}", get(hang))
        .layer(from_fn(progress::stream))
        .layer(Extension(caller.clone()));
    // The small buffer splits lines.
    let (client, server) = tokio::io::duplex(32);
    tokio::spawn(async move {
        let mut served = Box::pin(serve_routes(server, routes, &caller));
        if timeout(lifetime, &mut served).await.is_err() {
            pending::<()>().await;
        }
    });
    Connection::over(client).await.unwrap()
}

/// The answer, and each value of `done` that was reported.
async fn ask(
    connection: &mut Connection,
    path: &str,
    accept: Option<&str>,
) -> io::Result<(StatusCode, String, Vec<u64>)> {
    let response = connection.send_accepting("127.0.0.1", path, None, accept).await?;
    let mut reported = Vec::new();
    let note = |progress: Progress| {
        reported.push(progress.done);
        reported.dedup();
        Ok(())
    };
    let (status, body) = read_answer(response, note).await?;
    Ok((status, serde_json::from_slice::<Answer>(&body)?.text, reported))
}

#[tokio::test(start_paused = true)]
async fn a_command_that_makes_progress_outlasts_all_time_limits() {
    let hours = BACKUP_TIME.as_secs() / HOUR.as_secs() + 1;
    for (accept, reported) in [(None, Vec::new()), (Some(MEDIA_TYPE), (0..hours).collect())] {
        let mut connection = connect(2 * BACKUP_TIME).await;
        let answer = ask(&mut connection, &format!("/work/{hours}"), accept).await.unwrap();
        assert_eq!(answer, (StatusCode::CONFLICT, "line\nbreak".to_owned(), reported));
        assert!(ask(&mut connection, "/work/0", accept).await.is_err(), "it stays open");
    }
}

#[tokio::test(start_paused = true)]
async fn a_command_without_progress_is_cut_off() {
    for (path, limit) in [("/hang/false", ADMIN_TIME), ("/hang/true", BACKUP_TIME)] {
        let began = Instant::now();
        let mut connection = connect(2 * BACKUP_TIME).await;
        let answer = timeout(2 * limit, ask(&mut connection, path, None)).await;
        assert!(answer.unwrap().is_err());
        assert_eq!(began.elapsed().as_secs(), limit.as_secs());
    }
}

#[tokio::test(start_paused = true)]
async fn a_frozen_server_is_noticed_during_a_long_command() {
    let lifetime = 2 * ADMIN_TIME;
    let mut connection = connect(lifetime).await;
    let began = Instant::now();
    let error = ask(&mut connection, "/work/1", Some(MEDIA_TYPE)).await.unwrap_err();
    assert_eq!(error.kind(), io::ErrorKind::TimedOut);
    assert!((lifetime..lifetime + Duration::from_secs(60)).contains(&began.elapsed()));
}

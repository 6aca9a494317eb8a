//! Many readers of files, and a slow connection to the database.

use crate::harness::{Cluster, Raw, noise};
use crate::support::late_proxy::LateProxy;
use crate::support::mongod::{fresh_name, host_of, in_database, mongo_uri, through_proxy};
use rustchat_chat::limits::{FILE_CHUNK, FILE_PART};

/// Bytes per second. Four parts side by side would outlast the deadline of a request.
const SLOW: usize = 400_000;
const FILES: usize = 8;

#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn downloads_wait_for_a_slow_database_and_texts_go_on() {
    let uri = in_database(mongo_uri(), &fresh_name("downloads"));
    let line = LateProxy::start(host_of(&uri));
    let cluster = Cluster::setup().store(1, &through_proxy(&uri, line.address())).start(1);
    cluster.newest_format();
    let alice = cluster.person("alice");
    let send = |number| {
        let content = noise(FILE_PART as usize + number);
        (alice.send_file("alice", "graph", &content).id, content)
    };
    let files: Vec<_> = (0..FILES).map(send).collect();
    let readers: Vec<_> =
        (0..3 * FILES).map(|_| Raw::of_person(cluster.address(1), "alice")).collect();

    line.slow(Some(SLOW));
    std::thread::scope(|scope| {
        for (number, mut reader) in readers.into_iter().enumerate() {
            let (id, content) = &files[number % FILES];
            let length = [FILE_CHUNK, 3 * FILE_CHUNK, FILE_PART][number / FILES];
            scope.spawn(move || {
                let mut bytes = Vec::new();
                while bytes.len() < content.len() {
                    let part = reader.file_part(id, bytes.len() as u64, length).unwrap();
                    assert!((1..=length).contains(&(part.len() as u64)));
                    bytes.extend_from_slice(&part);
                }
                assert!(bytes == *content);
            });
        }
        alice.send("alice", &["meanwhile"]);
    });
    assert!(cluster.logged(1, "the server stops").is_empty());
}

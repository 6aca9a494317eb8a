//! A sender with one URL, whose host name has the addresses of all servers.

use super::{Hooked, PORT, SOON};
use crate::harness::{Cluster, HungDisks, wait_until};
use std::net::TcpStream;
use std::process::Command;

/// Posts with the manual's command while the disk of the first address hangs.
fn post_past_a_hung_disk(leader: u32) {
    let hung = HungDisks::none();
    let cluster = hung.install(Cluster::setup()).variable("SLOW_FSYNC_HANG_WRITES", "1").of(3);
    let mut hooked = Hooked::start(cluster);
    hooked.cluster.make_leader(leader);
    hooked.cluster.same_state();
    hung.hang(&mut hooked.cluster, 1);

    let hosts = [1, 2, 3].map(|id| hooked.cluster.host(id).to_string()).join(",");
    let mut posted = Vec::new();
    // The server keeps posting until its write buffers are full.
    wait_until(4 * SOON, "the port is closed", || {
        let text = format!("disk {} is full", posted.len());
        let curl = Command::new("curl")
            .args(["-q", "--retry", "5", "--fail-with-body", "-d", &text, "--noproxy", "*"])
            .args(["--resolve", &format!("chat.example:{PORT}:{hosts}")])
            .arg(format!("http://chat.example:{PORT}{}", hooked.path))
            .output()
            .unwrap();
        assert!(curl.status.success(), "{curl:?}");
        posted.push(text);
        TcpStream::connect(hooked.address(1)).err()
    });

    drop(hung);
    wait_until(SOON, "the port is open again", || TcpStream::connect(hooked.address(1)).ok());
    assert_eq!(hooked.texts(1), posted);
}

#[test]
#[ignore = "needs curl: tests/all"]
fn a_sender_gets_past_a_leader_whose_disk_hangs() {
    post_past_a_hung_disk(1);
}

#[test]
#[ignore = "needs curl: tests/all"]
fn a_sender_gets_past_a_follower_whose_disk_hangs() {
    post_past_a_hung_disk(2);
}

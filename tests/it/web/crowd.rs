//! Everybody opens the page at once.

use super::browser::get_and_stay;
use super::{alice, assert_logged_in, forwarded, single};
use crate::harness::nonblocking::allow_files;
use rustchat_wire::message::{Credentials, Request};

const VISITORS: u8 = 200;
/// The connections that a browser opens for the files.
const CONNECTIONS: usize = 6;

fn all_get_the_page_and_log_in(options: &[&str], address_of: fn(u8) -> String) {
    allow_files(8192);
    let (_cluster, server) = single(options);
    let visit = |number: u8| {
        let files = [(); CONNECTIONS].map(|()| get_and_stay(server, "/icon.svg", ""));
        assert!(files.iter().all(|(response, _)| response.status == 200));
        let credentials = Credentials { name: format!("user{number}"), ..alice("a long password") };
        for request in [Request::Register(credentials.clone()), Request::Login(credentials)] {
            assert_logged_in(forwarded(server, &address_of(number), number).ask(&request));
        }
        files
    };
    std::thread::scope(|scope| {
        let visits: Vec<_> = (1..=VISITORS).map(|n| scope.spawn(move || visit(n))).collect();
        let _open: Vec<_> = visits.into_iter().map(|visit| visit.join().unwrap()).collect();
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn an_office_arrives_directly() {
    all_get_the_page_and_log_in(&[], |_| String::new());
}

#[test]
#[ignore = "slow: tests/all"]
fn an_office_and_people_at_home_arrive_through_a_proxy() {
    let options = ["--web-proxies", "127.0.0.0/8"];
    all_get_the_page_and_log_in(&options, |number| format!("192.0.2.{}", number.max(VISITORS / 2)));
}

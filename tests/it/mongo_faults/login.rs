//! Logins that the database refuses for a while, as it does while it restarts.

use crate::harness::{Cluster, wait_until};
use crate::support::late_proxy::LateProxy;
use crate::support::mongod::{fresh_name, host_of, mongo_uri};
use std::time::Duration;

/// Error codes of MongoDB: it is shutting down; the login failed for no given reason.
const SHUTDOWN: i32 = 91;
const FAILED: i32 = 18;
const PASSWORD: &str = "xyzzy-4711";
/// A failure is retried for 5 s. The rest allows for a slow machine.
const GIVES_UP: Duration = Duration::from_secs(20);
const BACK: Duration = Duration::from_secs(30);

/// Why the server is not ready; `None` if it is.
fn why(cluster: &Cluster) -> Option<String> {
    let json = cluster.status().into_iter().next()?.json;
    (json["ready"] == false).then(|| json["why"].as_str().unwrap_or_default().to_owned())
}

#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn a_login_that_fails_for_a_while_ends_nothing() {
    let line = LateProxy::start(host_of(mongo_uri()));
    let address = line.address();
    let name = fresh_name("login");
    let options = "authMechanism=PLAIN&directConnection=true";
    let url = format!("mongodb://bob:{PASSWORD}@{address}/{name}?{options}");
    line.refuse(&[SHUTDOWN, FAILED]);
    let mut cluster = Cluster::setup().store(1, &url).start(1);
    cluster.leader();

    line.lock(Some(FAILED));
    let printed = wait_until(GIVES_UP, "it says that its database is away", || {
        assert!(cluster.node(1).runs(), "it has ended: {}", cluster.node(1).wrote("log"));
        why(&cluster).filter(|why| !why.is_empty())
    });
    assert!(printed.contains("user or password") && !printed.contains(PASSWORD), "{printed}");
    line.lock(None);
    wait_until(BACK, "it is ready again", || {
        assert!(cluster.node(1).runs(), "it has ended: {}", cluster.node(1).wrote("log"));
        cluster.status().iter().any(|node| node.json["ready"] == true).then_some(())
    });
}

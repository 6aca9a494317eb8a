//! A program that was built without MongoDB refuses to open a database, and says what to do.

use crate::harness::Cluster;

/// Exit code: wrong configuration (`EX_CONFIG`).
const CONFIG: i32 = 78;

#[test]
fn every_command_refuses_a_database() {
    let cluster = Cluster::of(1);
    let commands: [&[&str]; 4] = [
        &["serve"],
        &["store", "check"],
        &["recover", "plan"],
        &["backup", "create", "--out", "cluster.backup"],
    ];
    for command in commands {
        let database = ["--node", "1", "--store", "mongodb://127.0.0.1"];
        let printed = cluster.fails(CONFIG, &[command, &database].concat());
        assert!(printed.contains("build it with the default features"), "{command:?}: {printed}");
    }
}

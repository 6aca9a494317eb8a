//! Released clients send a message that starts with the urgent marker and pages nobody.

use super::{SOON, V0_3_0, V0_4_0};
use crate::harness::{Cluster, ends};
use crate::hooks::create_ops;

#[test]
#[ignore = "needs released programs: tests/all"]
fn each_released_client_gets_the_result_that_its_own_servers_gave() {
    let cluster = Cluster::start(1);
    cluster.leader();
    create_ops(&cluster);
    let reader = cluster.person("reader");
    reader.send("#ops", &[]);

    let bob = cluster.person("bob").with_program(&V0_4_0.program());
    ends(&bob.run(&["--send", "#ops", "--urgent"], &["pages nobody"]), 5);
    let alice = cluster.person("alice").with_program(&V0_3_0.program());
    let warning = ends(&alice.run(&["--send", "#ops"], &["[!urgent] a label"]), 0);
    assert!(warning.contains("pages nobody"), "{warning}");
    assert_eq!(reader.tail().wait_for(1, SOON)[0].text, "[!urgent] a label");
}

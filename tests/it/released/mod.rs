//! The releases in `tests/releases` stay compatible: their servers and clients work in one cluster
//! with the current ones, and their stored data can be read. `tests/all` provides their programs.

mod backups;
mod command_line;
mod data;
mod differential;
mod hooks;
mod imports;
mod mixed;
#[cfg(feature = "mongodb")]
mod mongodb;
mod push;
mod threads;
mod upgrade;
mod urgent;

use crate::harness::{Cluster, wait_until};
use crate::support::project;
use std::fmt;
use std::path::{Path, PathBuf};
use std::time::Duration;

const SOON: Duration = Duration::from_secs(20);

/// Has no rooms, edits, presence or user administration.
pub(crate) const V0_1_0: Release = Release([0, 1, 0]);
/// Has no files, pins or full names, and lets nobody read without a majority.
pub(crate) const V0_2_0: Release = Release([0, 2, 0]);
pub(crate) const V0_3_0: Release = Release([0, 3, 0]);
pub(crate) const V0_4_0: Release = Release([0, 4, 0]);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Release([u32; 3]);

impl Release {
    fn parse(version: &str) -> Self {
        let parts: Vec<u32> = version.split('.').map(|part| part.parse().unwrap()).collect();
        Self(parts.try_into().unwrap())
    }

    pub fn program(self) -> PathBuf {
        let program = project().join(format!("target/released/{self}/rustchat"));
        assert!(
            program.exists(),
            "no {program:?}: see docs/internals/testing.md, \"Earlier releases\""
        );
        program
    }
}

impl fmt::Display for Release {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [major, minor, patch] = self.0;
        write!(formatter, "{major}.{minor}.{patch}")
    }
}

/// All releases, oldest first.
fn releases() -> Vec<Release> {
    let lines = include_str!("../../releases").lines().filter(|line| !line.starts_with('#'));
    lines.map(|line| Release::parse(line.split_once(' ').unwrap().0)).collect()
}

/// Turns `fn NAME(Release)` into one test per release, such as `NAME::v0_4_0`. CI selects releases by
/// these names. Each `since` rule adds its own release, and continues with the next one.
macro_rules! per_release {
    ($name:ident) => {
        per_release!($name, since V0_1_0);
    };
    ($name:ident, since $first:ident) => {
        per_release!(
            $name, since $first,
            #[ignore = "needs released programs: tests/all"]
        );
    };
    ($name:ident, since $first:ident, #[$ignore:meta]) => {
        mod $name {
            use crate::released::per_release;
            per_release!(@since $first, $name, #[$ignore]);
        }
    };
    (@since V0_1_0, $name:ident, #[$ignore:meta]) => {
        per_release!(@test v0_1_0, V0_1_0, $name, #[$ignore]);
        per_release!(@since V0_2_0, $name, #[$ignore]);
    };
    (@since V0_2_0, $name:ident, #[$ignore:meta]) => {
        per_release!(@test v0_2_0, V0_2_0, $name, #[$ignore]);
        per_release!(@since V0_3_0, $name, #[$ignore]);
    };
    (@since V0_3_0, $name:ident, #[$ignore:meta]) => {
        per_release!(@test v0_3_0, V0_3_0, $name, #[$ignore]);
        per_release!(@since V0_4_0, $name, #[$ignore]);
    };
    (@since V0_4_0, $name:ident, #[$ignore:meta]) => {
        per_release!(@test v0_4_0, V0_4_0, $name, #[$ignore]);
    };
    (@test $test:ident, $release:ident, $name:ident, #[$ignore:meta]) => {
        #[test]
        #[$ignore]
        fn $test() {
            super::$name(crate::released::$release);
        }
    };
}
pub(crate) use per_release;

/// Restarts a server with another build, and waits until all servers are ready.
pub(crate) fn replace(cluster: &mut Cluster, node_id: u32, binary: &Path) {
    cluster.signal(node_id, "TERM");
    assert!(cluster.node(node_id).ended(SOON).success(), "server {node_id} ends in order");
    cluster.node(node_id).runs_on(binary);
    cluster.up(node_id);
    all_take_part(cluster);
}

fn all_take_part(cluster: &Cluster) {
    wait_until(SOON, "all servers take part again", || {
        let all = cluster.status();
        let serve = |node: &crate::harness::NodeStatus| node.json["ready"] == true;
        (all.len() == cluster.node_ids().len() && all.iter().all(serve)).then_some(())
    });
}

#[test]
fn every_release_has_stored_data_and_a_library_program() {
    let current = Release::parse(env!("CARGO_PKG_VERSION"));
    for release in releases() {
        assert!(release < current, "{release} is released: raise the version in Cargo.toml");
        let name = format!("v{release}").replace('.', "_");
        let has_data = include_str!("data.rs").contains(&format!("check({})", name.to_uppercase()));
        assert!(has_data, "no test opens data of {release}: see tests/it/released/data/README.md");
        let rule = format!("per_release!(@since {},", name.to_uppercase());
        let has_tests = release == V0_1_0 || include_str!("mod.rs").contains(&rule);
        assert!(has_tests, "add {release} to the macro per_release");
        let has_program = include_str!("../library/mod.rs").contains(&format!("\nmod {name};"));
        assert!(has_program, "tests/it/library has no module {name}");
    }
}

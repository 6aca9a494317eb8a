//! Runs the steps with one binary, on clusters of that binary.

use super::outcome::Outcome;
use super::steps::{Preparation, Step, file};
use crate::harness::{Cluster, LEADER, program_at, texts, wait_until};
use crate::push::PushService;
use std::path::Path;

pub struct Run {
    /// Has one server, so that no output depends on an election.
    west: Cluster,
    east: Cluster,
    _push: PushService,
    /// The environment of the steps. In their output, each value is replaced by its name.
    variables: Vec<(&'static str, String)>,
}

impl Run {
    pub fn start(binary: &Path, version: &str, released: &Path) -> Self {
        let push = PushService::start();
        // Released binaries accept and produce only real password hashes.
        let mut west = push.serves(Cluster::setup().real_hashes()).named("west").discovery(0).of(1);
        for (gateway, port) in [("--hooks", 7443), ("--web", 7444), ("--irc", 6667)] {
            let address = format!("{}:{port}", west.host(1));
            west.node(1).option(gateway, &address);
        }
        let mut east = Cluster::setup().named("east").discovery(0).of(3);
        for cluster in [&mut west, &mut east] {
            cluster.node_ids().into_iter().for_each(|id| cluster.node(id).runs_on(binary));
        }
        west.start_all();
        west.leader();
        wait_until(LEADER, "the server uses its newest format", || {
            west.status_of(1).filter(|status| status.format == status.known_format)
        });
        let variables = vec![
            ("BINARY", binary.display().to_string()),
            ("RELEASED", released.display().to_string()),
            ("WEST_HOME", west.home().display().to_string()),
            ("EAST_HOME", east.home().display().to_string()),
            ("WEST_KEY", west.fingerprint()),
            ("EAST_KEY", east.fingerprint()),
            ("PUSH", push.host()),
            ("SPARE", west.host(8).to_string()),
            ("SPARE_2", west.host(9).to_string()),
            ("WEST", west.host(1).to_string()),
            ("EAST", east.host(1).to_string()),
            ("VERSION", version.to_owned()),
        ];
        Self { west, east, _push: push, variables }
    }

    pub fn all(mut self, steps: &[Step], json_flag: &str) -> Vec<Outcome> {
        steps.iter().map(|step| self.step(step, json_flag)).collect()
    }

    fn step(&mut self, step: &Step, json_flag: &str) -> Outcome {
        match step.preparation {
            Some(Preparation::StartEast) => {
                self.east.start_all();
                self.east.leader();
            }
            Some(Preparation::StopWest) => {
                self.west.signal(1, "TERM");
                assert!(self.west.node(1).ended(LEADER).success());
            }
            None => {}
        }
        let mut bash = program_at(Path::new("bash"), self.west.home());
        bash.arg("-c").arg(step.command.replace("[--json]", json_flag));
        bash.env("BASH_ENV", file("helpers.sh")).env("RUSTCHAT_NODES", self.west.conf());
        bash.env_remove("RUSTCHAT_TEST_HASHES");
        let output = bash.envs(self.variables.clone()).output().unwrap();
        let (mut stdout, stderr) = texts(&output);
        for (name, value) in &self.variables {
            stdout = stdout.replace(value, &format!("${name}"));
        }
        Outcome::new(output.status.code().unwrap(), &stdout, &stderr)
    }
}

//! A server's host, with the agent that runs on it.

use super::program::Program;
use crate::files::{BACKUP_TIMER, HostFiles, SERVICE};
use crate::protocol::{ClusterView, HostState, Request, VERSION};
use rustchat_cli_core::config::Node;
use rustchat_cli_core::connection::ssh::{Ssh, SshLogin};
use rustchat_cli_core::console::output::print_lines;
use rustchat_cli_core::outcome::{Failure, Kind};
use serde::de::DeserializeOwned;
use std::io;
use std::path::PathBuf;

pub(super) struct Host {
    pub node: Node,
    /// It is read once, before any change.
    pub state: HostState,
    agent: Ssh,
}

impl Host {
    pub(super) async fn connect(
        node: &Node,
        login: &SshLogin,
        programs: &[Program],
    ) -> Result<Self, Failure> {
        print_lines(&format!("Checking {}", node.host))?;
        let agent = start_agent(node, login, programs).await.map_err(|why| about(node, &why))?;
        let mut host = Self { node: node.clone(), state: HostState::default(), agent };
        host.state = host.ask(Request::Inspect { node_id: node.node_id }).await?;
        Ok(host)
    }

    /// Connects to one after the other, since `ssh` may ask questions.
    pub(super) async fn connect_all(
        nodes: &[Node],
        login: &SshLogin,
        programs: &[Program],
    ) -> Result<Vec<Self>, Failure> {
        let mut hosts = Vec::new();
        for node in nodes {
            hosts.push(Self::connect(node, login, programs).await?);
        }
        Ok(hosts)
    }

    pub(super) async fn ask<T: DeserializeOwned>(
        &mut self,
        request: Request,
    ) -> Result<T, Failure> {
        let answer = self.exchange(&request).await.map_err(|why| about(&self.node, &why))?;
        Ok(serde_json::from_value(answer).map_err(io::Error::from)?)
    }

    async fn exchange(&mut self, request: &Request) -> Result<serde_json::Value, Failure> {
        let line = serde_json::to_string(request).map_err(io::Error::from)? + "\n";
        let answer = self.agent.exchange(line.as_bytes()).await?;
        let answer: Result<_, String> = serde_json::from_str(&answer).map_err(io::Error::from)?;
        answer.map_err(|why| Failure::text(Kind::Again, why))
    }

    pub(super) async fn execute(&mut self, request: Request) -> Result<(), Failure> {
        self.ask(request).await
    }

    pub(super) async fn survey(&mut self) -> Result<ClusterView, Failure> {
        self.ask(Request::Survey).await
    }

    /// The arguments are separated by spaces.
    pub(super) async fn rustchat(&mut self, args: &str) -> Result<(), Failure> {
        self.execute(Request::Rustchat(args.split(' ').map(str::to_owned).collect())).await
    }

    pub(super) async fn systemctl(&mut self, args: &[&str]) -> Result<(), Failure> {
        self.execute(Request::Systemctl(args.iter().map(|&arg| arg.to_owned()).collect())).await
    }

    pub(super) async fn install(&mut self, files: HostFiles, data: PathBuf) -> Result<(), Failure> {
        self.report("installing")?;
        self.execute(Request::InstallProgram).await?;
        self.execute(Request::InstallFiles { files, data }).await
    }

    pub(super) async fn start(&mut self, with_backups: bool) -> Result<(), Failure> {
        if !self.state.is_running {
            self.report("starting")?;
        }
        self.systemctl(&["daemon-reload"]).await?;
        if with_backups {
            self.systemctl(&["enable", "--now", BACKUP_TIMER]).await?;
        }
        // A server may wait without end for a name or a disk.
        self.systemctl(&["enable", "--now", "--no-block", SERVICE]).await
    }

    pub(super) fn report(&self, progress: &str) -> io::Result<()> {
        print_lines(&format!("{}: {progress}", self.node.host))
    }
}

async fn start_agent(node: &Node, login: &SshLogin, programs: &[Program]) -> Result<Ssh, Failure> {
    let (mut ssh, answer) = login.run(&node.host, include_str!("bootstrap.sh")).await?;
    let mut words = answer.split(' ');
    let program = Program::choose(programs, words.next().unwrap_or_default())?;
    let input = if words.next() == Some(&program.sha256) {
        b"installed\n".to_vec()
    } else {
        let header = format!("{} {}\n", program.format, program.bytes.len());
        [header.as_bytes(), &program.bytes].concat()
    };
    let version = ssh.exchange(&input).await.map_err(|why| {
        let advice = format!("--program FILE names another one, such as a release of {VERSION}");
        Failure::text(why.kind, format!("the program does not start there: {why}\n{advice}"))
    })?;
    if version != VERSION {
        return Err(Failure::usage(format!(
            "--program has version {version}: install that on this machine, too, and run this again"
        )));
    }
    Ok(ssh)
}

fn about(node: &Node, failure: &Failure) -> Failure {
    Failure::text(failure.kind, format!("{}: {failure}", node.host))
}

//! A server's host, with the agent that runs on it.

use super::program::Program;
use crate::configuration::Installation;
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
    /// It is read once, and then follows the changes that this command makes.
    pub state: HostState,
    /// `None` until it is read, and for a host without a server of this cluster.
    pub installation: Option<Installation>,
    /// This command has run the nightly backup here, with or without success.
    pub has_backed_up: bool,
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
        let mut host = Self {
            node: node.clone(),
            state: HostState::default(),
            installation: None,
            has_backed_up: false,
            agent,
        };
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
        self.execute(Request::InstallFiles { files, data }).await?;
        self.state = self.ask(Request::Inspect { node_id: self.node.node_id }).await?;
        Ok(())
    }

    pub(super) async fn read_installation(&mut self, cluster_key: &str) -> Result<(), Failure> {
        let HostState { has_settings, has_node_key, cluster_key: own_key, .. } = &self.state;
        if *has_settings && *has_node_key && own_key.as_deref() == Some(cluster_key) {
            self.installation = Some(self.ask(Request::Export).await?);
        }
        Ok(())
    }

    pub(super) async fn test_backup(&mut self) -> Result<(), Failure> {
        self.report("backing up")?;
        self.has_backed_up = true;
        self.execute(Request::TestBackup).await
    }

    pub(super) async fn stop(&mut self) -> Result<(), Failure> {
        self.systemctl(&["stop", SERVICE]).await?;
        self.state.is_running = false;
        Ok(())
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
        self.systemctl(&["enable", "--now", "--no-block", SERVICE]).await?;
        self.state.is_running = true;
        Ok(())
    }

    pub(super) fn report(&self, progress: &str) -> io::Result<()> {
        print_lines(&format!("{}: {progress}", self.node.host))
    }
}

async fn start_agent(node: &Node, login: &SshLogin, programs: &[Program]) -> Result<Ssh, Failure> {
    let (mut ssh, answer) = login.run(&node.host, include_str!("bootstrap.sh")).await?;
    let mut words = answer.split(' ');
    let program = Program::choose(programs, words.next().unwrap_or_default());
    let installed = words.next().filter(|sha256| !sha256.is_empty());
    let input = match &program {
        Ok(program) if installed != Some(&program.sha256) => {
            let header = format!("{} {}\n", program.format, program.bytes.len());
            [header.as_bytes(), &program.bytes].concat()
        }
        Err(why) if installed.is_none() => return Err(Failure::text(why.kind, why)),
        // Without a file for this host, its own binary serves if it has this version.
        _ => b"installed\n".to_vec(),
    };
    let version = ssh.exchange(&input).await.map_err(|why| {
        let advice = format!("--program FILE names another one, such as a release of {VERSION}");
        Failure::text(why.kind, format!("the program does not start there: {why}\n{advice}"))
    })?;
    if version != VERSION {
        program?;
        return Err(Failure::usage(format!(
            "--program has version {version}: install that on this machine, too, and run this again"
        )));
    }
    Ok(ssh)
}

fn about(node: &Node, failure: &Failure) -> Failure {
    Failure::text(failure.kind, format!("{}: {failure}", node.host))
}

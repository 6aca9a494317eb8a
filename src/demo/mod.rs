//! The demo: three servers on this machine and a chat to try. Everything is stopped and
//! removed at the end, unless the data is to be kept.

mod files;
mod guide;
mod restart;
pub(crate) mod servers;

use anyhow::{Context, bail};
use files::{quoted, write_private};
use guide::Welcome;
use rustchat_chat::ids::NodeId;
use rustchat_chat::text::printable;
use rustchat_client_core::{Account, ClientConfig, Finding};
use rustchat_net::security::Security;
use rustchat_net::status::status;
use rustchat_tui::chat::{ChatOptions, Ended};
use servers::Servers;
use std::collections::BTreeSet;
use std::io::{IsTerminal, Write};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::{Duration, Instant};

/// With three servers, the cluster survives the loss of one.
pub(crate) const SERVERS: u32 = 3;
/// The welcome message, with placeholders for names and commands.
const WELCOME: &str = include_str!("../../assets/demo.txt");
/// The guide's text in the room, with a placeholder for the user's name.
const WELCOME_IN_ROOM: &str = "@{user}, this room is yours: /who lists its members, and /topic \
    changes what it is about. An @ before a name makes it stand out.\n\
    Press Tab for my direct message. It says how to add a second user, and how to kill a server.";
/// Time limit for the first election; far more than it needs.
const LEADER_TIMEOUT: Duration = Duration::from_secs(30);
/// Poll interval for a leader, and for requests to restart servers.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Opens the chat of `user` once the servers have a leader. Without a terminal, prints how to join.
pub(crate) async fn show(servers: &mut Servers, user: &str) -> anyhow::Result<()> {
    print_line(&format!("starting {} servers in {}", SERVERS, servers.dir().display()));
    let leader = wait_for_leader(servers).await?;
    let guest = if user == "bob" { "carol" } else { "bob" };
    let guide = if user == "guide" { "host" } else { "guide" };
    let second = command_for(servers, guest)?;
    let dash = dash_command(servers)?;
    let restart = restart::script(servers)?;
    let page = format!("http://{}", servers.web.first().context("the demo has no page")?);
    print_line(&format!("to join in a browser, open {page}"));
    if !(std::io::stdin().is_terminal() && std::io::stdout().is_terminal()) {
        print(&format!("{}\n{second}\n{dash}\n", command_for(servers, user)?))?;
        print_line(&format!("the servers' process IDs: {}", servers.processes(Some(leader))));
        print_line(&format!("to start those that you have killed: {restart}"));
        print_line("the servers are running; press Ctrl-C to stop them");
        return watch(servers).await;
    }
    let config = client_config(servers, user)?;
    let direct = WELCOME
        .replace("{user}", user)
        .replace("{room}", guide::ROOM)
        .replace("{second}", &script(servers, guest, &second)?)
        .replace("{page}", &page)
        .replace("{dash}", &script(servers, "dash", &dash)?)
        .replace("{restart}", &restart)
        .replace("{servers}", &servers.processes(Some(leader)));
    let text = Welcome { direct, room: WELCOME_IN_ROOM.replace("{user}", user) };
    guide::welcome(&config, guide, &text).await.context("writing the welcome")?;
    print_line("to join as another user, run this in a second terminal:");
    print_line(&second);
    let mut chat = Box::pin(rustchat_tui::chat::run(config, ChatOptions::default()));
    let mut poll = tokio::time::interval(POLL_INTERVAL);
    let ended = loop {
        tokio::select! {
            ended = &mut chat => break ended?,
            _ = poll.tick() => restart::answer_request(servers),
        }
    };
    match ended {
        Ended::Quit { .. } => Ok(()),
        Ended::Failed(why) => bail!(why),
    }
}

/// Waits for a leader, and reports progress on standard error. Returns the leader's node ID.
async fn wait_for_leader(servers: &mut Servers) -> anyhow::Result<NodeId> {
    let start = Instant::now();
    let mut up = BTreeSet::new();
    let mut ask = tokio::time::interval(POLL_INTERVAL);
    while start.elapsed() < LEADER_TIMEOUT {
        ask.tick().await;
        servers.check()?;
        for address in &servers.addresses {
            let Ok(now) = status(address, POLL_INTERVAL * 5, Security::of(servers.key)).await
            else {
                continue;
            };
            if up.insert(now.node_id) {
                print_line(&format!("server {} is up", now.node_id));
            }
            if let Some(leader) = now.leader
                && now.cluster_name == servers::CLUSTER
            {
                let after = start.elapsed().as_secs_f64();
                print_line(&format!(
                    "server {leader} leads in term {}, after {after:.1} s",
                    now.term
                ));
                return Ok(leader);
            }
        }
    }
    bail!("no leader within {} s; {} servers answer", LEADER_TIMEOUT.as_secs(), up.len())
}

/// Waits until all servers have stopped.
async fn watch(servers: &mut Servers) -> anyhow::Result<()> {
    let mut poll = tokio::time::interval(POLL_INTERVAL);
    while servers.running() > 0 {
        poll.tick().await;
        restart::answer_request(servers);
    }
    bail!("all servers have stopped")
}

fn client_config(servers: &Servers, user: &str) -> anyhow::Result<ClientConfig> {
    let password = std::fs::read_to_string(password_file(servers, user)?)?;
    Ok(ClientConfig {
        finding: Finding {
            servers: servers.addresses.clone(),
            cluster: None,
            home: None,
            discovery_port: servers.discovery,
            ask: vec![SocketAddr::from(([127, 255, 255, 255], servers.discovery))],
            security: Security::of(servers.key),
            from: None,
        },
        account: Account {
            name: user.into(),
            password: Some(password),
            register: true,
            invite: None,
        },
        state_dir: Some(servers.dir().join("state")),
        device: None,
    })
}

/// The command with which another user joins from a second terminal. Its files stay in the demo's
/// directory.
fn command_for(servers: &Servers, user: &str) -> anyhow::Result<String> {
    // All of them, because the user is invited to kill any.
    let addresses = servers.addresses.join(" --server ");
    Ok(format!(
        "{} chat --user {user} --register --server {addresses} --discovery {} \
         --password-file {} --state {}",
        quoted(&program()?),
        servers.discovery,
        quoted(&password_file(servers, user)?),
        quoted(&servers.dir().join("state")),
    ))
}

fn dash_command(servers: &Servers) -> anyhow::Result<String> {
    let conf = servers.dir().join("nodes.conf");
    Ok(format!("{} dash --nodes {}", quoted(&program()?), quoted(&conf)))
}

/// Writes a command to a script, and returns the short command that runs it and fits on one line of
/// the screen.
fn script(servers: &Servers, name: &str, command: &str) -> anyhow::Result<String> {
    let file = servers.dir().join(name);
    write_private(&file, &format!("exec {command}\n"))?;
    Ok(format!("sh {}", quoted(&file)))
}

/// Writes a script that starts the servers and the chat of `user` again, and says how to run it.
/// The servers stop when the chat ends.
pub(crate) fn keep(servers: &Servers, user: &str) -> anyhow::Result<()> {
    let mut text = String::from("trap 'kill $servers' EXIT\nservers=\n");
    let program = quoted(&program()?);
    let conf = quoted(&servers.conf());
    for (node_id, web) in (1..).map(NodeId).zip(&servers.web) {
        let data = quoted(&servers.data(node_id));
        let log = quoted(&servers.log(node_id));
        text.push_str(&format!(
            "{program} serve --node {node_id} --nodes {conf} --data {data} --web {web} \
             >>{log} 2>&1 &\nservers=\"$servers $!\"\n"
        ));
    }
    text.push_str(&command_for(servers, user)?);
    text.push('\n');
    let file = servers.dir().join("again");
    write_private(&file, &text)?;
    let dir = servers.dir().display();
    print_line(&format!("the demo's data is in {dir}; to start it again: sh {}", quoted(&file)));
    Ok(())
}

fn program() -> anyhow::Result<PathBuf> {
    std::env::current_exe().context("finding this program")
}

/// The file with the user's password, created if missing. Only this user can read it.
fn password_file(servers: &Servers, user: &str) -> anyhow::Result<PathBuf> {
    let file = servers.dir().join(format!("{user}.password"));
    if !file.exists() {
        write_private(&file, &format!("{:032x}", rand::random::<u128>()))?;
    }
    Ok(file)
}

/// Prints progress on standard error.
fn print_line(line: &str) {
    // Ignored: if standard error is closed, there is nowhere left to report to.
    drop(writeln!(std::io::stderr().lock(), "demo: {}", printable(line)));
}

fn print(text: &str) -> std::io::Result<()> {
    let mut out = std::io::stdout().lock();
    out.write_all(text.as_bytes())?;
    out.flush()
}

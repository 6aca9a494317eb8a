//! The demo: three servers on this machine, a sample incident, and a bot that guides a tour of
//! server failures. Everything is stopped and removed at the end, unless the data is to be kept.

mod accounts;
mod bot;
mod cluster_view;
mod files;
mod inbox;
mod incident;
mod outage;
mod participant;
mod ports;
mod restart;
pub(crate) mod servers;
mod tour;
mod web_proxy;

use accounts::{Names, client_config, password_file};
use anyhow::{Context, bail};
use bot::Bot;
use files::{quoted, write_private};
use outage::Recovery;
use rustchat_chat::ids::NodeId;
use rustchat_chat::text::printable;
use rustchat_cli_core::config::StoreUrl;
use rustchat_net::security::Security;
use rustchat_net::status::status;
use rustchat_tui::chat::{Chat, ChatOptions, Ended};
use servers::{Layout, Servers};
use std::collections::BTreeSet;
use std::io::{IsTerminal, Write};
use std::path::PathBuf;
use std::time::{Duration, Instant};
use tokio::sync::{Mutex, watch};
use tokio::time::timeout;
use web_proxy::WebProxy;

/// With three servers, the cluster survives the loss of one.
const SERVERS: usize = 3;
/// Time limit for creating the sample incident; far more than it needs.
const INCIDENT_TIMEOUT: Duration = Duration::from_secs(60);
/// Time limit for the first election; far more than it needs.
const LEADER_TIMEOUT: Duration = Duration::from_secs(30);
/// Poll interval for a leader, and for requests to restart servers.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Starts the servers in a new directory, which is kept at the end if `keep` is set.
pub(crate) fn start_servers(keep: bool) -> anyhow::Result<Servers> {
    let cluster = servers::CLUSTER.to_owned();
    // The tour needs the admin API to add its bot and its webhook.
    let layout = Layout { cluster, web: true, admin: has_terminal(), ..Layout::default() };
    Servers::start_as(&layout, &vec![StoreUrl::Embedded; SERVERS], keep)
}

fn has_terminal() -> bool {
    std::io::stdin().is_terminal() && std::io::stdout().is_terminal()
}

/// Runs the tour once the servers have a leader. Without a terminal, prints how to join instead.
pub(crate) async fn show(servers: &mut Servers, user: &str) -> anyhow::Result<()> {
    print_line(&format!("starting {} servers in {}", SERVERS, servers.dir().display()));
    let leader = wait_for_leader(servers).await?;
    let names = Names::new(user);
    let second = command_for(servers, names.second_user)?;
    let dash = dash_command(servers)?;
    let restart = restart::script(servers)?;
    if has_terminal() {
        let shell_help = format!(
            "To run the dashboard or a second terminal client:\n{}\n{}",
            script(servers, "dash", &dash)?,
            script(servers, names.second_user, &second)?,
        );
        return run_tour(servers, leader, names, shell_help).await;
    }
    let web = servers.web.first().context("the demo has no web UI")?;
    print_line(&format!("to join in a browser, open http://{web}"));
    print(&format!("{}\n{second}\n{dash}\n", command_for(servers, user)?))?;
    print_line(&format!("the servers' process IDs: {}", servers.processes(Some(leader))));
    print_line(&format!("to start those that you have killed: {restart}"));
    print_line("the servers are running; press Ctrl-C to stop them");
    watch(servers).await
}

/// Creates the sample incident, and runs the terminal client and the bot until the user quits.
async fn run_tour(
    servers: &mut Servers,
    leader: NodeId,
    names: Names<'_>,
    shell_help: String,
) -> anyhow::Result<()> {
    let web_proxy = WebProxy::bind(servers).await?;
    print_line("creating the sample incident");
    let incident = incident::create(servers, leader, names, web_proxy.url()?);
    let incident = timeout(INCIDENT_TIMEOUT, incident).await;
    servers.check_errors()?;
    let incident = incident.context("the servers did not create the sample incident in time")??;
    let link = incident.login_links.create().await?;
    print_line(&format!("to join in a browser, open {link}"));

    let config = client_config(servers, names.user)?;
    let servers = Mutex::new(servers);
    let mut bot = Bot::new(&servers, names, incident, shell_help);
    let chat = Chat::start(config, ChatOptions::default())??;
    let client = chat.client().clone();
    let (report_recovery, recoveries) = watch::channel(Recovery::default());
    let ended = tokio::select! {
        ended = Box::pin(chat.run()) => ended?,
        Err(why) = Box::pin(bot.run(&client, recoveries)) => bail!("the demo bot stopped: {why:#}"),
        Err(why) = outage::supervise(&servers, &client, report_recovery) => return Err(why),
        () = web_proxy.run() => bail!("the web UI's proxy stopped"),
    };
    if servers.lock().await.keep {
        bot.say_goodbye().await;
    } else {
        print_line("stopping the servers and deleting their data");
    }
    match ended {
        Ended::Quit { .. } | Ended::FactorSetup => Ok(()),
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
    let state = quoted(servers.dir());
    for (node_id, web) in (1..).map(NodeId).zip(&servers.web) {
        let data = quoted(&servers.data(node_id));
        let log = quoted(&servers.log(node_id));
        text.push_str(&format!(
            "XDG_STATE_HOME={state} {program} serve --node {node_id} --nodes {conf} \
             --data {data} --web {web} >>{log} 2>&1 &\nservers=\"$servers $!\"\n"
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

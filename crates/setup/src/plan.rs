//! The description of a new cluster, from options and questions, and its configuration files.

use super::args::SetupArgs;
use super::directory;
use super::files::NODES;
use super::invitations::parse_count;
use super::server::{self, NODES_END};
use super::values::{parse_on_off, quoted};
use super::web::{Certificate, WebPlan, parse_certificate, parse_name};
use rustchat_chat::ids::{ClusterId, NodeId};
use rustchat_chat::text::printable;
use rustchat_cli_core::config::{self, ConfigError, Nodes, SINGLE_CLIENT_PORT};
use rustchat_cli_core::console::prompt::can_ask;
use rustchat_cli_core::console::shell;
use rustchat_cli_core::machine::archive::failed;
use rustchat_cli_core::outcome::Failure;
use rustchat_net::tls::Fingerprint;
use rustchat_wire::message::host_port;
use std::collections::BTreeSet;
use std::io::{self, IsTerminal, Write};
use std::path::{Path, PathBuf};

const DEFAULT_NAME: &str = "chat";
const DEFAULT_INVITATIONS: usize = 10;
const ABOUT_PUSH: &str = "Push calls people whose chat is closed. For that, the servers post to \
                          Apple,\nGoogle, Mozilla, Microsoft, Goguma or ntfy.sh.";

pub(crate) struct ClusterPlan {
    pub cluster: String,
    /// The servers' hosts, for the node IDs from 1 on.
    pub hosts: Vec<String>,
    pub invitations: usize,
    pub web: WebPlan,
    pub out: PathBuf,
    pub data: PathBuf,
    discovery: u16,
}

impl ClusterPlan {
    /// Asks on the terminal for the values that the options do not give.
    pub(crate) fn of(args: &SetupArgs) -> Result<Self, Failure> {
        let asks = args.cluster.is_none() || args.hosts.is_empty();
        if asks && !io::stdin().is_terminal() {
            return Err(Failure::usage(
                "there is no terminal to ask on: add --cluster NAME --hosts HOST,HOST,HOST",
            ));
        }
        server::check_data(&args.data)?;
        let wrong = |flag: &str, why: String| Failure::usage(format!("{flag}: {why}"));
        let cluster = match &args.cluster {
            Some(given) => name(given).map_err(|why| wrong("--cluster", why))?,
            None => ask("Name of the cluster", DEFAULT_NAME, name)?,
        };
        let hosts = match args.hosts.as_slice() {
            [] => ask("Addresses or host names of the servers (3 survive one failure)", "", hosts)?,
            given => hosts(&given.join(",")).map_err(|why| wrong("--hosts", why))?,
        };
        let question = "Number of invitations (0: anybody may register)";
        let invitations = match args.invitations {
            None if asks => ask(question, &DEFAULT_INVITATIONS.to_string(), parse_count)?,
            given => given.unwrap_or(DEFAULT_INVITATIONS),
        };
        let web = web(args, asks)?;
        hosts.iter().chain(&web.name).try_for_each(|host| web.check_host(host))?;
        let has_shared_host = hosts.iter().collect::<BTreeSet<_>>().len() < hosts.len();
        if has_shared_host && (args.remote.ssh.is_some() || web.acme.is_some()) {
            return Err(Failure::usage("--ssh and --web acme need a host for each server"));
        }
        let out = args.out.clone().unwrap_or_else(|| match args.remote.ssh {
            Some(_) => directory::default_path(&cluster),
            None => format!("rustchat-{cluster}").into(),
        });
        let push = match args.push {
            Some(given) => given,
            None if args.remote.ssh.is_some() && !web.push => push_over_ssh(args, asks, &out)?,
            None => web.push,
        };
        Ok(Self {
            web: WebPlan { push, ..web },
            out,
            data: args.data.clone(),
            discovery: args.discovery,
            cluster,
            hosts,
            invitations,
        })
    }

    /// The servers, before the cluster has its ID.
    pub(crate) fn nodes(&self) -> Result<Nodes, Failure> {
        parse(&self.cluster, &self.hosts).map_err(Failure::usage)
    }

    pub(crate) fn chat_command(&self, key: Fingerprint) -> String {
        let first = self.hosts.first().map(|host| host_port(host, SINGLE_CLIENT_PORT));
        let server = shell::word(&first.unwrap_or_default());
        format!("rustchat chat --server {server} --fingerprint {key}")
    }

    pub(crate) fn nodes_conf(&self, id: ClusterId) -> String {
        format!(
            "# The servers of the cluster: the same file on every one of them.\n\
             cluster = {}\ncluster_id = \"{id}\"\ndiscovery = {}\n{}{NODES_END}",
            quoted(&self.cluster),
            self.discovery,
            node_tables(&self.hosts)
        )
    }
}

fn web(args: &SetupArgs, asks: bool) -> Result<WebPlan, Failure> {
    let question = "Page for browsers: off, acme (certificates by Let's Encrypt), public (with \
                    yours), own (people import one), proxy";
    let offer = "Do you want push? Then add +push to this answer, as in acme+push or off+push.";
    let question = match (args.push, &args.remote.ssh) {
        (None, None) => format!("{ABOUT_PUSH}\n{offer}\n{question}"),
        _ => question.to_owned(),
    };
    let chosen = match args.web {
        None if asks => ask(&question, "off", page_and_push)?,
        given => WebPlan { certificate: given.unwrap_or_default(), ..WebPlan::default() },
    };
    let certificate = chosen.certificate;
    let question = "One host name for all servers, such as chat.example (Enter: none)";
    let name = match args.web_name.clone() {
        None if asks && certificate != Certificate::Off => ask(question, "", parse_name)?,
        given => given.unwrap_or_default(),
    };
    let web = WebPlan { name: (!name.is_empty()).then_some(name), ..chosen };
    if certificate != Certificate::Acme {
        return Ok(web);
    }
    if args.acme == "off" {
        return Err(Failure::usage("--acme names an authority: choose another --web instead"));
    }
    let read = |file| std::fs::read_to_string(file).map_err(|why| failed(file, &why));
    Ok(WebPlan {
        acme: Some(args.acme.clone()),
        acme_email: args.acme_email.clone(),
        https_roots: args.https_roots.as_deref().map(read).transpose()?,
        ..web
    })
}

/// Scripts answer the questions of 0.3.0, and a further one would stop them. So the answer about
/// the page can also choose push.
fn page_and_push(answer: &str) -> Result<WebPlan, String> {
    let before_push = answer.strip_suffix("+push").map(str::trim);
    let certificate = match before_push.unwrap_or(answer) {
        "" => Certificate::Off,
        page => parse_certificate(page)?,
    };
    Ok(WebPlan { certificate, push: before_push.is_some(), ..WebPlan::default() })
}

/// 0.3.0 has no `--ssh`, so with it push gets a question of its own.
fn push_over_ssh(args: &SetupArgs, asks: bool, out: &Path) -> Result<bool, Failure> {
    // A repeated command continues with the earlier answer.
    if out.is_dir() {
        return Ok(WebPlan::read(out)?.push);
    }
    let will_confirm = !args.remote.yes && !args.remote.dry_run && can_ask();
    if asks || will_confirm {
        return ask(&format!("{ABOUT_PUSH} Push: on, off"), "off", parse_on_off);
    }
    Ok(false)
}

fn node_tables(hosts: &[String]) -> String {
    let tables = (1..).map(NodeId).zip(hosts.iter().enumerate());
    tables.map(|(node_id, (at, host))| server::node_table(node_id, host, &hosts[..at])).collect()
}

/// Checks the values with the parser that the servers use.
fn parse(cluster: &str, hosts: &[String]) -> Result<Nodes, String> {
    let text = format!("cluster = {}\n{}", quoted(cluster), node_tables(hosts));
    config::parse(NODES, &text).map_err(|all| match all.first() {
        Some(ConfigError::Line { text, .. }) => text.clone(),
        _ => Failure::from(all).to_string(),
    })
}

fn name(text: &str) -> Result<String, String> {
    parse(text, &["localhost".to_owned()]).map(|_| text.to_owned())
}

fn hosts(text: &str) -> Result<Vec<String>, String> {
    let all = text.split([',', ' ', '\t']).filter(|host| !host.is_empty());
    let all: Vec<String> = all.map(str::to_owned).collect();
    if all.is_empty() {
        return Err("name at least one server, such as 10.0.0.1, 10.0.0.2, 10.0.0.3".to_owned());
    }
    parse(DEFAULT_NAME, &all)?;
    server::check_reachable(&all)?;
    Ok(all)
}

/// Repeats the question until the answer is valid.
fn ask<T>(
    question: &str,
    default: &str,
    parse: fn(&str) -> Result<T, String>,
) -> Result<T, Failure> {
    let mut err = io::stderr().lock();
    let hint = if default.is_empty() { String::new() } else { format!(" [{default}]") };
    loop {
        write!(err, "{question}{hint}: ")?;
        let mut line = String::new();
        if io::stdin().read_line(&mut line)? == 0 {
            return Err(Failure::usage("no answer: nothing was written"));
        }
        match parse(Some(line.trim()).filter(|line| !line.is_empty()).unwrap_or(default)) {
            Ok(answer) => return Ok(answer),
            Err(why) => writeln!(err, "  {}", printable(&why))?,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_answer_about_the_page_turns_push_on_only_if_it_says_so() {
        let read = |answer| page_and_push(answer).ok().map(|web| (web.certificate, web.push));
        assert_eq!(read("own"), Some((Certificate::Own, false)));
        assert_eq!(read("acme +push"), Some((Certificate::Acme, true)));
        assert_eq!(read("+push"), Some((Certificate::Off, true)));
        assert_eq!(read("push off"), None);
    }

    #[test]
    fn hosts_are_checked_and_shared_ones_get_other_ports() {
        for bad in
            ["", ",", "10.0.0.1:7101", "0.0.0.0", "a\"b", "127.0.0.1,10.0.0.2", &"a,".repeat(10)]
        {
            assert!(hosts(bad).is_err(), "{bad}");
        }
        let tables = node_tables(&hosts("a.example, 10.0.0.2 10.0.0.2").unwrap());
        let nodes = config::parse(NODES, &format!("cluster = \"x\"\n{tables}")).unwrap().nodes;
        let found: Vec<_> = nodes.iter().map(|node| (node.listen.as_str(), node.client)).collect();
        assert_eq!(found, [("::", 7101), ("10.0.0.2", 7101), ("10.0.0.2", 7102)]);
    }
}
